/** Runs a named case: a small cluster under load on a reliable network, with scripted faults. */
import assert from 'node:assert/strict';
import type { Counts } from '../counts.ts';
import { runFleet } from '../fleet/run.ts';
import { type FleetSeedPart, smallFleet } from '../fleet/seed.ts';
import type { FleetScript } from '../fleet/stage.ts';

/**
 * Runs the script or, without one, the faults in `fixed`. Asserts that every invariant holds, the cluster converges and
 * every acknowledged record is read. Returns the run's counters.
 */
export async function play(script: FleetScript | undefined, fixed: FleetSeedPart = {}): Promise<Counts> {
  const { failure, counts } = await runFleet({ seed: 1, fixed: { ...smallFleet, ...fixed }, script });
  assert.equal(failure, undefined, JSON.stringify(failure));
  return counts;
}
