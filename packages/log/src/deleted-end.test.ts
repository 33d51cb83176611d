import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toOffset } from '@fleetmq/shared';
import type { PartitionLog } from './partition-log.ts';
import { at, batch, openTestLog } from './testing/batches.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

let producerEpoch = 0;
const mark = (log: PartitionLog) =>
  log.endTransaction({ producerId: 7n, producerEpoch: ++producerEpoch, isAborted: false }, at(1));

test('the log tracks the end of the last deleted record across markers, further deletions and a restart', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { indexIntervalBytes: 1 });
  assert.equal(log.deletedEndOffset, 0);
  log.appendAsLeader(batch(['0', '1']), at(1));
  mark(log);
  mark(log);
  log.appendAsLeader(batch(['4', '5']), at(1));
  const startAt = async (offset: number): Promise<readonly number[]> => {
    await log.advanceStartOffset(toOffset(offset));
    return [log.startOffset, log.deletedEndOffset];
  };
  assert.deepEqual(await startAt(1), [1, 1]);
  assert.deepEqual(await startAt(3), [3, 2]);
  assert.deepEqual(await startAt(4), [4, 2], 'nothing but a marker was deleted since');
  await log.close();
  const again = await openTestLog(disk);
  assert.deepEqual([again.startOffset, again.deletedEndOffset], [4, 2]);
  await again.advanceStartOffset(toOffset(5));
  assert.deepEqual([again.startOffset, again.deletedEndOffset], [5, 5], 'a batch that is deleted in part');
  await again.resetTo(toOffset(9));
  assert.deepEqual([again.startOffset, again.deletedEndOffset], [9, 9]);
  await again.close();
});

test('retention also tracks the end of the last deleted record when it deletes whole segments', async () => {
  const log = await openTestLog(new MemoryDisk(), { retentionMs: 1 });
  log.appendAsLeader(batch(['0']), at(1));
  mark(log);
  await log.flush();
  await log.applyRetention({ nowMs: 1000, highWatermark: log.endOffset });
  assert.deepEqual([log.startOffset, log.deletedEndOffset], [2, 1]);
  await log.close();
});
