/** Plays a case: a small fleet under load on a calm network, with the faults of a script. */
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

/** With the faults of `fixed` where there is no script. Every invariant holds, the fleet converges, and all that was acknowledged is read. What the run has counted. */
export async function play(script: FleetScript | undefined, fixed: FleetSeedPart = {}): Promise<Counts> {
  const { failure, counts } = await runFleet({ seed: 1, fixed: { ...smallFleet, ...fixed }, script });
  assert.equal(failure, undefined, JSON.stringify(failure));
  return counts;
}
