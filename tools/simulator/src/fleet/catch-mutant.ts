/** Runs seeds of the fleet scenario with a mutant until the failure that it names occurs. */
import { type CatchOptions, type CatchResult, searchSeeds } from '../mutants/catch.ts';
import type { FleetMutant } from '../mutants/fleet-mutant.ts';
import { runFleet } from './run.ts';
import { type FleetSeedPart, noJournal, smallFleet, unchanged } from './seed.ts';

/** Short runs with frequent faults, so that a mutant shows early or in the next seed. */
const dense: FleetSeedPart = {
  faultsMs: 60_000,
  faultEveryMs: 2_000,
  sendEveryMs: 300,
  cleanup: 'none',
  transactionalIds: 0,
  groupMembers: 0,
  groupPrograms: 0,
  // The journal would hide the mutants of a segment's own writes. Its mutants enable it.
  journal: noJournal,
  ...unchanged,
};

export function catchFleetMutant(mutant: FleetMutant, options: CatchOptions): Promise<CatchResult> {
  const { twists = {}, script } = mutant;
  const fixed = { ...dense, ...(script && smallFleet), ...mutant.fixed };
  const control = script && ((seed: number) => runFleet({ seed, fixed, script }));
  return searchSeeds(mutant, options, (seed) => runFleet({ seed, twists, fixed, script }), control);
}
