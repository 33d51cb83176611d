/** A release's queues of `metadata.version` 23 open intact. The clock starts at the time when they were frozen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { raised } from '../health/conditions.ts';
import { age } from './testing/age.ts';
import { keptMs, paymentIds, spilledSettings, streamed } from './testing/contents.ts';
import { releases } from './testing/release.ts';
import { runJobs } from './testing/run-jobs.ts';
import { startFrozen } from './testing/start-frozen.ts';

/** The queue reads its jobs in order, so any duplicate would run before the new job. */
async function assertIdsAreTaken(client, name) {
  const duplicates = paymentIds.map((jobId) => ({ value: 'duplicate', jobId }));
  await client.queue(name).addMany([...duplicates, { value: 'new', jobId: 'new' }]);
  assert.deepEqual(await runJobs(client, name, 1), ['new']);
}

for (const { version, spilled } of releases().filter((release) => 'spilled' in release)) {
  test(`the spilled queues of release ${version}`, async (t) => {
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, spilled, directory.path, { broker: spilledSettings });
    const { client } = fleet;
    const { admin } = client;

    await t.test('the backup has the IDs that were moved to disk', async () => {
      await restore(client, { topic: 'payments', as: 'copy' });
      await assertIdsAreTaken(client, 'copy');
    });

    await t.test('every ID is still taken, and finds its job', async () => {
      assert.equal((await admin.queues.describe('payments')).keptIdsMs, undefined);
      for (const id of [paymentIds[0], paymentIds.at(-1)])
        assert.equal((await client.queue('payments').job(id)).state, 'completed');
      await assertIdsAreTaken(client, 'payments');
    });

    await t.test('a queue still reports that it has dropped results early', async () => {
      assert.ok((await admin.queues.describe('reports')).keptResultsMs < keptMs);
      assert.equal((await raised(client, 'QUEUE_FORGETS_EARLY')).subject, 'queue reports');
      const kept = await Array.fromAsync(admin.queues.jobs('reports', { state: 'completed' }), ({ id }) => id);
      assert.deepEqual(kept, ['last']);
    });

    await t.test("a job's output can be read, and a new job writes to the same topic", async () => {
      const queue = client.queue('answers');
      assert.deepEqual(await Array.fromAsync(queue.stream('question')), [
        ...streamed.chunks.map((chunk) => ({ type: 'chunk', chunk })),
        { type: 'result', result: streamed.result },
      ]);
      await using _worker = queue.work((job) => job.write('more'));
      await queue.result(await queue.add('what else?'));
      assert.deepEqual(await valuesOf(client, 'answers-output'), [null, ...streamed.chunks, null, 'more']);
    });

    await t.test('after an upgrade and a year of maintenance, the IDs are free and the loss is over', async () => {
      await admin.features.update();
      await age(fleet, 365);
      const queue = client.queue('payments');
      await waitFor('the expiry of the IDs', async () => (await queue.job(paymentIds[0])) === undefined);
      await queue.add('again', { jobId: paymentIds[0] });
      assert.ok((await runJobs(client, 'payments', 1)).includes('again'));
      assert.equal((await admin.queues.describe('reports')).keptResultsMs, undefined);
    });
  });
}
