import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PartitionQueue } from './partition-queue.ts';

test('closedCount counts the full batches, but not the open one', () => {
  const limits = { batchBytes: 1_024, batchRecords: 2, maxInFlight: 1 };
  const queue = new PartitionQueue('t', 0, { ...limits, packer: { pack() {} }, clock: { monotonicMs: () => 0 } });
  const counts = Array.from({ length: 5 }, () => {
    queue.append({ value: Uint8Array.of(1), headerBytes: 0, timestampMs: 0, cost: 1 }, false);
    return queue.closedCount;
  });
  assert.deepEqual(counts, [0, 0, 1, 1, 2]);
});
