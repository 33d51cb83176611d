/** Runs seeds of the controllers scenario with a mutant until the failure that it names occurs. */
import { type CatchOptions, type CatchResult, searchSeeds } from '../mutants/catch.ts';
import type { Mutant } from '../mutants/mutant.ts';
import { calmNetwork, type SeedPart } from '../seed.ts';
import { runControllers } from './run.ts';

/** The quorum that scripts run on: three busy voters on a reliable network. */
const smallQuorum: SeedPart = {
  controllers: 3,
  spares: 0,
  brokers: 2,
  clients: 1,
  operators: 'none',
  network: calmNetwork(),
  clockDrift: 0,
  lockstep: false,
  heartbeatMs: 200,
  electionMs: 1_000,
  operationEveryMs: 100,
  snapshotEntries: 1_000,
  segmentBytes: 1_048_576,
  keptOnPowerLoss: 0,
  healMs: 20_000,
};

export function catchMutant(mutant: Mutant, options: CatchOptions): Promise<CatchResult> {
  const { twists = {}, script } = mutant;
  const fixed = { ...(script && smallQuorum), ...mutant.fixed };
  const control = script && ((seed: number) => runControllers({ seed, fixed, script }));
  return searchSeeds(mutant, options, (seed) => runControllers({ seed, twists, fixed, script }), control);
}
