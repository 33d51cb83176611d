/** A release's queues of `metadata.version` 21 open intact, and also once today's code has stored their state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NonRetriableError } from '@fleetmq/client/node';
import { storeDirectory } from '../backup/cluster.ts';
import { age } from './testing/age.ts';
import {
  dayMs,
  debounced,
  failureOf,
  parkedCounts,
  parkedQueueSettings,
  parkedSettings,
  parkedValues,
} from './testing/contents.ts';
import { releases } from './testing/release.ts';
import { runJobs } from './testing/run-jobs.ts';
import { startFrozen } from './testing/start-frozen.ts';

async function assertParked(client, name, { lastDueMs }) {
  const { queues } = client.admin;
  const { dead, delayed, waiting } = parkedCounts;
  assert.partialDeepStrictEqual(await queues.describe(name), { dead, delayed, waiting, settings: parkedQueueSettings });
  const list = (state, fieldsOf) => Array.fromAsync(queues.jobs(name, { state }), fieldsOf);
  assert.deepEqual(
    await list('dead', ({ id, error, stack }) => [id, error, stack]),
    parkedValues('dead').map((id) => [id, `NonRetriableError: ${failureOf(id).message}`, failureOf(id).stack]),
  );
  assert.deepEqual(
    await list('delayed', ({ id, dueAtMs }) => [id, dueAtMs]),
    parkedValues('delayed').map((id, index) => [id, lastDueMs - 1_000 * index]),
  );

  // A job whose ID was forgotten would run before the last one.
  const ids = [...Object.keys(parkedCounts).flatMap(parkedValues), 'new'];
  await client.queue(name).addMany(ids.map((jobId) => ({ value: jobId, jobId, key: 'busy' })));
  assert.deepEqual(await runJobs(client, name, waiting + 1, 10), [...parkedValues('waiting'), 'new']);
}

/** A concurrent worker has two requests in flight, whose responses can pass each other, so this ignores the order. */
async function assertEachRuns(client, state) {
  const values = await runJobs(client, 'parked', parkedCounts[state], 500);
  assert.deepEqual(values.toSorted(), parkedValues(state).toSorted());
}

for (const { version, parked } of releases().filter((release) => 'parked' in release)) {
  // A restart reads what today's code has stored, which differs most from the oldest state.
  for (const isRestarted of version === '0.6.0' ? [false, true] : [false]) {
    test(`the queues of release ${version}, ${isRestarted ? 'after a restart' : 'at their first start'}`, async (t) => {
      using directory = storeDirectory();
      await using fleet = await startFrozen(t, parked, directory.path, { broker: parkedSettings });
      const { client } = fleet;
      const { queues, backup } = client.admin;
      if (isRestarted) {
        for (const name of ['parked', 'held', 'debounced', 'overdue']) await queues.describe(name);
        await fleet.broker(1).stop();
        await fleet.broker(1).start();
      }

      await t.test('parked jobs keep their states, and every ID is remembered', () =>
        assertParked(client, 'parked', parked),
      );

      await t.test("a change to one of the release's pages survives a crash", async () => {
        const id = parkedValues('dead')[5];
        await queues.retry('parked', [await client.queue('parked').job(id)]);
        {
          await using worker = client.queue('parked').work(() => Promise.reject(new NonRetriableError('again')));
          await new Promise((resolve) => worker.on('dead', resolve));
        }
        await fleet.broker(1).kill();
        await fleet.broker(1).start();
        assert.partialDeepStrictEqual(await client.queue('parked').job(id), {
          state: 'dead',
          error: 'NonRetriableError: again',
        });
      });

      await t.test('a stored plan restores them from the backup', async () => {
        await backup.restore(parked.restoreId);
        await assertParked(client, 'copy', parked);
      });

      await t.test('due times before the append still order their jobs', async () => {
        assert.deepEqual(await runJobs(client, 'overdue', 3), ['2020', '2021', '2022']);
      });

      await t.test('a maximum wait still counts from the first job, and a replaced job stays dead', async () => {
        const queue = client.queue('debounced');
        assert.equal((await queue.job(await queue.add('third', debounced))).dueAtMs, parked.firstAddedMs + dayMs);
        assert.equal((await queues.retry('debounced', 'dead')).count, 0);
        assert.partialDeepStrictEqual(await queues.describe('debounced'), { dead: 1, delayed: 1 });
      });

      await t.test('a hold continues', async () => {
        const [{ dueAtMs }] = await Array.fromAsync(queues.jobs('held', { state: 'delayed' }));
        assert.partialDeepStrictEqual(await queues.describe('held'), { heldUntilMs: dueAtMs, waiting: 1 });
      });

      await t.test('after a year of maintenance, the jobs run with their own or their saved values', async () => {
        await age(fleet, 365);
        assert.deepEqual((await runJobs(client, 'held', 2)).sort(), ['held up', 'saved']);
        await assertEachRuns(client, 'delayed');
        await queues.retry('parked', 'dead');
        await assertEachRuns(client, 'dead');
      });
    });
  }
}
