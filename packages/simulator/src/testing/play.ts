/** Runs a named case: a small cluster under load on a reliable network, with scripted faults. */
import assert from 'node:assert/strict';
import type { Counts } from '../counts.ts';
import { runFleet } from '../fleet/run.ts';
import { type FleetSeedPart, unchanged } from '../fleet/seed.ts';
import type { FleetScript } from '../fleet/stage.ts';
import { calmNetwork } from '../seed.ts';

const smallFleet: FleetSeedPart = {
  brokers: 3,
  partitions: 1,
  replicationFactor: 3,
  minInsyncReplicas: 2,
  network: calmNetwork(),
  clockDrift: 0,
  keptOnPowerLoss: 0,
  durableWrites: false,
  logSegmentBytes: 8_192,
  lagTimeMaxMs: 1_000,
  sendEveryMs: 150,
  burstMax: 5,
  consumerLastsMs: 60_000,
  producers: [
    { acks: 'all', viaGateway: false, compression: 'none' },
    { acks: 'majority', viaGateway: true, compression: 'none' },
  ],
  consumers: [{ viaGateway: false }, { viaGateway: true }],
  transactionalIds: 0,
  groupMembers: 0,
  groupPrograms: 0,
  ...unchanged,
};

/**
 * Runs the script or, without one, the faults in `fixed`. Asserts that every invariant holds, the cluster converges and
 * every acknowledged record is read. Returns the run's counters.
 */
export async function play(script: FleetScript | undefined, fixed: FleetSeedPart = {}): Promise<Counts> {
  const { failure, counts } = await runFleet({ seed: 1, fixed: { ...smallFleet, ...fixed }, script });
  assert.equal(failure, undefined, JSON.stringify(failure));
  return counts;
}
