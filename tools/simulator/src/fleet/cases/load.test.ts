/** Bugs from other systems (docs/internals/named-cases.md): what clients observe over time, with few or no faults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { play } from '../../testing/play.ts';

const faultsOften = { faultsMs: 30_000, faultEveryMs: 1_500, faultLastsMs: 1_500, sendEveryMs: 300 };

test('J10: brokers are paused and killed, and all readers see one value at each offset', async () => {
  const fleetFaults = ['pause', 'pause-leader', 'kill'] as const;
  const counts = await play(undefined, { ...faultsOften, faultLastsMs: 5_000, fleetFaults });
  assert.ok(counts.get('leaders elected') > 0 && counts.get('records read') > 500);
});

test('J11: every acknowledged record is read when brokers and controllers are killed during reassignments', async () => {
  const fleetFaults = ['kill', 'controller-kill', 'reassign', 'reassign'] as const;
  const counts = await play(undefined, { ...faultsOften, brokers: 4, fleetFaults });
  assert.ok(counts.get('partitions moved') > 0 && counts.get('history: acknowledged') > 200);
});

test('J19: a long quiet period changes no leader or ISR, and a light fault after it stops no consumer', async () => {
  const counts = await play(
    async (stage) => {
      const { leaderEpoch, partitionEpoch } = stage.partition;
      await stage.pass(180_000);
      assert.deepEqual([stage.partition.leaderEpoch, stage.partition.partitionEpoch], [leaderEpoch, partitionEpoch]);
      stage.pause(stage.leader);
      await stage.pass(500);
      stage.resume(stage.leader);
      await stage.pass(5_000);
    },
    { sendEveryMs: 2_000, consumerLastsMs: 3_600_000 },
  );
  assert.equal(counts.entries().filter(([name]) => name.startsWith('consumer ended')).length, 0);
});

test('J29: batches that time out while in flight do not appear in another partition', async () => {
  const counts = await play(
    async (stage) => {
      await stage.pass(2_000);
      stage.muteForProducers();
      // This exceeds the producers' delivery timeout.
      await stage.pass(17_000);
      stage.reconnect();
      await stage.pass(2_000);
    },
    { partitions: 3 },
  );
  assert.ok(counts.entries().some(([name]) => name.startsWith('records of unknown outcome')));
});
