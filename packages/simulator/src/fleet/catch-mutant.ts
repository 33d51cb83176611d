/** Runs seeds with a planted bug of the fleet until an invariant catches it. */
import { type CatchOptions, catchPlanted } from '../mutants/catch.ts';
import type { FleetMutant } from '../mutants/fleet-mutant.ts';
import type { RunResult } from '../run-result.ts';
import { runFleet } from './run.ts';
import { type FleetSeedPart, unchanged } from './seed.ts';

/** Much happens in little time: what is wrong shows early, or in the next seed. */
const dense: FleetSeedPart = {
  faultsMs: 60_000,
  faultEveryMs: 2_000,
  sendEveryMs: 300,
  cleanup: 'none',
  transactionalIds: 0,
  groupMembers: 0,
  groupPrograms: 0,
  ...unchanged,
};

/** The run that failed; undefined when none did. */
export function catchFleetMutant(
  { plant, twists = {}, fixed }: FleetMutant,
  options: CatchOptions,
): Promise<RunResult | undefined> {
  return catchPlanted(plant, options, (seed) => runFleet({ seed, twists, fixed: { ...dense, ...fixed } }));
}
