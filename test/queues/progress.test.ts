/** `queue.result` with `onProgress`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

test("each change of a job's progress is reported once, and the listener's error ends only the wait", async () => {
  await using fleet = await startFleet({ brokers: 1, controllers: 1 });
  await fleet.client.admin.queues.create('exports', { keepResultsMs: 600_000 });
  const queue = fleet.client.queue('exports');
  const steps = [0, { rows: 5 }, null];
  const seen = [];
  queue.work(async (job) => {
    for (const [index, progress] of steps.entries()) {
      await job.updateProgress(progress);
      await waitFor('the report', () => seen.length > index);
    }
    return 'done';
  });
  const job = await queue.add('all', { jobId: 'export' });
  await assert.rejects(queue.result(job, { onProgress: () => assert.fail('broken') }), /broken/);
  await assert.rejects(queue.result(job, { onProgress() {}, signal: AbortSignal.abort() }), { code: 'CANCELLED' });
  assert.equal(await queue.result('export', { onProgress: (progress) => seen.push(progress) }), 'done');
  assert.deepEqual(seen, steps);
});
