/** Starts a cluster below the newest feature level, for which the product has no setting. */
import { Proposals } from '@fleetmq/controller/sim';
import { method } from '../mutants/mutant.ts';
import type { FleetSeed } from './seed.ts';

export function startAtLevel(upgrade: FleetSeed['upgrade']): Disposable | undefined {
  if (upgrade === undefined) return undefined;
  const features = new Map([['metadata.version', upgrade.fromLevel]]);
  const undo = method(Proposals.prototype, 'propose').withArguments(([command, ...rest]) => [
    command.kind === 'set-cluster-id' ? { ...command, features } : command,
    ...rest,
  ]);
  return { [Symbol.dispose]: undo };
}
