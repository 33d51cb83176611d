/** Runs the rounds of a case on a cluster of its own. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { settleDisk } from '../page-cache.ts';
import { withNodeOptions } from '../processes.ts';
import type { Row } from '../results.ts';
import { say } from '../say.ts';
import type { Case } from '../suite.ts';
import type { Target } from '../targets/target.ts';
import type { Pass } from '../warm-up.ts';
import type { AppCase } from './app-case.ts';

export function onCluster<Cluster extends Target>(
  start: (folder: string) => Promise<Cluster>,
  { name, method, isWarm, prepare }: AppCase<NoInfer<Cluster>, Row>,
): Case {
  const measure: Case['measure'] = async ({ folder, runs, scale, serverNodeOptions }) => {
    const [data, others] = [join(folder, 'cluster'), join(folder, 'others')];
    await using stack = new AsyncDisposableStack();
    for (const directory of [data, others]) await mkdir(directory, { recursive: true });
    const target = stack.use(await withNodeOptions(serverNodeOptions, () => start(data)));
    say(`${name}: ${target.processes.map((server) => `${server.name} has PID ${server.pid}`).join(', ')}`);
    const jvmWarmUp: Pass[] = [];
    const versions: Record<string, string> = {};
    const measureRound = await prepare({
      target,
      folder: others,
      scale,
      stack,
      onJvmWarmUp: (passes) => jvmWarmUp.push(...passes),
      onPeer: (peer, version) => Object.assign(versions, { [peer]: version }),
    });
    const rounds: (readonly Row[])[] = [];
    for (let round = isWarm ? 1 : 0; round <= runs; round++) {
      say(`${name}: ${round === 0 ? 'warm-up' : `round ${round} of ${runs}`}`);
      await settleDisk(folder);
      rounds.push(await measureRound());
    }
    return { versions, jvmWarmUp, rounds: rounds.slice(-runs) };
  };
  return { name, method, measure };
}
