/** What the calls that cover a whole backlog do when it cannot be read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultQueueLimits, jobOfRecord, Queue, QueueCoordinator } from '@fleetmq/coordinator';
import { drainQueue } from './emptying.ts';
import { listJobs } from './listing.ts';
import { Pager } from './pager.ts';

/** A runner that has read one job, and reads no further. Its clock advances with each attempt to catch up. */
function stalledRunner(findEnd) {
  const moment = { nowMs: 0, runningMs: 0, wallMs: 1, settings: {} };
  const queue = new Queue(new QueueCoordinator().open('t'), defaultQueueLimits, moment, () => undefined);
  queue.add(jobOfRecord(0, { offset: 0, key: undefined, headers: [] }, 1));
  queue.table.setCursor(0, 1);
  return {
    queue,
    topic: { name: 'q' },
    readers: [{ findEnd, highWatermark: 1 }],
    pager: new Pager({ queue }),
    moment: () => moment,
    catchUp: async () => moment.nowMs++,
    commit: async () => undefined,
    wake: () => undefined,
    view: (job) => ({ job, status: 'waiting', error: '', stack: '' }),
  };
}

test('a drain that cannot read on returns its count without spinning, and its next call fails', async () => {
  const runner = stalledRunner(async () => 5);
  assert.deepEqual(await drainQueue(runner, false, []), { count: 1, isDone: false, ends: [5] });
  assert.equal(runner.moment().nowMs, 2);
  await assert.rejects(drainQueue(runner, false, [5]), { code: 'NOT_AVAILABLE' });
});

test("a listing does not end before it knows the partition's end, even if no read has failed yet", async () => {
  const runner = stalledRunner(() => Promise.reject(new Error('the leader is slow')));
  const query = { start: { partition: 0, offset: 0 }, limit: 10, omitsRecords: true };
  await assert.rejects(listJobs(runner, query), /the leader is slow/);
});
