/** A release's queues of `metadata.version` 22 open intact. The clock starts at the time when they were frozen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { QueueCoordinator } from '../../packages/coordinator/src/queues/coordinator.ts';
import { partNameOf } from '../../packages/coordinator/src/queues/storage/change-codec.ts';
import { restore, storeDirectory } from '../backup/cluster.ts';
import { age } from './testing/age.ts';
import { backlogValues, changedIds, dayMs, parkedSettings, resultIds, resultOf } from './testing/contents.ts';
import { releases } from './testing/release.ts';
import { runJobs } from './testing/run-jobs.ts';
import { startFrozen } from './testing/start-frozen.ts';

const [deadId, , promotedId, ...delayedIds] = changedIds;

async function assertChanged({ admin }, name) {
  const jobs = await Array.fromAsync(admin.queues.jobs(name), ({ id, state, error }) => [id, state, error || '']);
  assert.deepEqual(jobs, [
    [deadId, 'dead', 'NonRetriableError: no such address'],
    [promotedId, 'waiting', ''],
    ...delayedIds.map((id) => [id, 'delayed', '']),
  ]);
}

async function assertResults({ admin }, name, ids) {
  const completed = admin.queues.jobs(name, { state: 'completed' });
  const results = await Array.fromAsync(completed, ({ id, result }) => [id, JSON.parse(Buffer.from(result))]);
  assert.deepEqual(results.sort(), ids.map((id) => [id, resultOf(id)]).sort());
}

for (const { version, changed } of releases().filter((release) => 'changed' in release)) {
  test(`the changed queues of release ${version}`, async (t) => {
    const replay = t.mock.method(QueueCoordinator.prototype, 'apply');
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, changed, directory.path, { broker: parkedSettings });
    const { client } = fleet;
    const { admin } = client;

    await t.test('a page has the changes that were stored after it', async () => {
      await assertChanged(client, 'changes');
      const replayed = replay.mock.calls.map((call) => call.arguments[0]).filter(({ slot, value }) => slot && value);
      replay.mock.restore();
      assert.ok(replayed.some(({ value }) => partNameOf(value)?.isChange));
    });

    await t.test('every result is kept, although they exceed the memory', async () => {
      await assertResults(client, 'results', resultIds);
      assert.equal(await client.queue('results').result(resultIds[1]), resultOf(resultIds[1]));
    });

    await t.test('the backup has the changes and the results', async () => {
      for (const topic of ['changes', 'results']) await restore(client, { topic, as: `copied-${topic}` });
      await assertChanged(client, 'copied-changes');
      await assertResults(client, 'copied-results', resultIds);
    });

    await t.test('a result keeps its subject, by which it can be erased', async () => {
      await admin.erase('results', { subject: 'ann' });
      await assertResults(client, 'results', resultIds.slice(1));
    });

    await t.test('a job keeps the time that it was meant for, so a new one for that time waits for it', async () => {
      const queue = client.queue('timed');
      const [first] = await Array.fromAsync(admin.queues.jobs('timed'));
      await queue.add('second', { key: 'k', at: new Date(changed.intendedMs) });
      await waitFor('the new job to be read', async () => (await admin.queues.describe('timed')).delayed === 2);
      assert.ok(first.dueAtMs > changed.intendedMs);
      assert.deepEqual(await Array.fromAsync(admin.queues.jobs('timed'), ({ dueAtMs }) => dueAtMs), [
        first.dueAtMs,
        first.dueAtMs,
      ]);
    });

    await t.test('neither an erased job of the backlog nor the duplicate of a discarded one runs', async () => {
      // Unlike a completed job's ID, the discarded one's applies only to the backlog of that moment.
      await admin.queues.configure('backlog', { deduplicationMs: dayMs });
      await client.queue('backlog').add('new', { jobId: 'once' });
      const values = await runJobs(client, 'backlog', backlogValues.length + 1, 500);
      assert.deepEqual(values.sort(), [...backlogValues, 'new'].sort());
    });

    await t.test('after an upgrade and a year of maintenance, the jobs start in their order', async () => {
      await admin.features.update();
      await age(fleet, 365);
      assert.equal((await admin.queues.describe('added')).settings.order, 'added');
      assert.deepEqual(await runJobs(client, 'added', 2), ['first', 'second']);
      assert.deepEqual(await runJobs(client, 'timed', 2), ['first', 'second']);
      assert.deepEqual(await runJobs(client, 'changes', delayedIds.length + 1), [promotedId, ...delayedIds]);
      await assertResults(client, 'results', []);
    });
  });
}
