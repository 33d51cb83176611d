/** Jobs and results that are gone leave every file and every object of the backup, however idle their queue is. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { codec, NonRetriableError } from '@fleetmq/client/node';
import { QueueService } from '@fleetmq/gen/client/queue';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, startBackedUp, storeDirectory } from '../backup/cluster.ts';
import { startQueue } from './testing/start-queue.ts';

const hourMs = 3_600_000;
const yearMs = 365 * 24 * hourMs;
const selector = { subjects: ['ann'], keyPrefixes: [Buffer.from('ann/')] };
const quiet = { onError: () => undefined };

async function erase({ admin }, validateOnly = false) {
  let count = 0;
  for (let cursor = []; ;) {
    const request = { queue: 'q', selector, validateOnly, cursor };
    const step = await admin.callIdempotent(QueueService.method.eraseJobs, request, { timeoutMs: 100_000 });
    assert.equal(step.errorMessage, '');
    count += step.count;
    cursor = step.cursor;
    if (cursor.length === 0) return { count, notErased: step.notErased };
  }
}

function holders({ path }, text) {
  const files = readdirSync(path, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((file) => readFileSync(file).includes(text));
}

const listed = ({ admin }, options) =>
  Array.fromAsync(admin.queues.jobs('q', options), ({ offset, state, value, error, result }) =>
    [offset, state, error, Buffer.from(value ?? result)].join(),
  );
const contentsOf = async (client) => [...(await listed(client)), ...(await listed(client, { state: 'completed' }))];

/** Gives two users a job in every state, and returns the function that ends the running ones. */
async function fill(client) {
  await client.admin.queues.create('q', { partitions: 1, keepResultsMs: 7 * 24 * hourMs, leaseMs: hourMs });
  const queue = client.queue('q', { value: codec.string });
  const released = Promise.withResolvers();
  let savedCount = 0;
  const handle = async (job) => {
    const { value } = job;
    await job.updateValue(`${value} saved`);
    savedCount++;
    if (value.endsWith('dies')) throw new NonRetriableError(`${value} error`);
    if (value.endsWith('runs')) await released.promise;
    return `${value} result`;
  };
  const worker = queue.work(handle, { ...quiet, concurrency: 8 });
  for (const user of ['ann', 'bob']) {
    const text = `text of ${user}`;
    await queue.add(`${text} returns`, { headers: { 'fleetmq-subject': user } });
    await queue.add(`${text} dies`, { key: `${user}/1` });
    await queue.add(`${text} is delayed`, { key: `${user}/2`, delayMs: yearMs });
    await queue.schedule(user, { everyMs: yearMs }, `${text} is scheduled`, { key: `${user}/3` });
  }
  await queue.add('text of ann runs', { key: 'ann/4' });
  await waitFor('the jobs', async () => savedCount === 5 && (await client.admin.queues.describe('q')).running === 1);
  await client.admin.queues.pause('q');
  await queue.add('text of ann waits', { key: 'ann/5' });
  for (let batch = 0; batch < 4; batch++)
    await queue.addMany(Array.from({ length: 1_000 }, () => ({ value: 'text of bob'.padEnd(100) })));
  await queue.addMany(['ann', 'bob'].map((user) => ({ value: `text of ${user} is unread`, key: `${user}/6` })));
  return async () => {
    released.resolve();
    await worker.close();
  };
}

/** Nothing is erased here: a result expires, and a dead job is discarded from a page that stays. */
async function fillUntouched(client) {
  await client.admin.queues.create('idle', { partitions: 1, keepResultsMs: 600_000 });
  const queue = client.queue('idle', { value: codec.string });
  await queue.addMany(Array.from({ length: 100 }, (_, n) => ({ value: 'stays', jobId: `${n}`, delayMs: yearMs })));
  const handle = ({ value }) => (value.endsWith('dies') ? Promise.reject(new NonRetriableError(value)) : value);
  await using _worker = queue.work(handle, quiet);
  const { partition, offset } = await queue.add('text of cy dies');
  await queue.result(await queue.add('text of cy expires'));
  await client.admin.queues.discard('idle', [{ partition, offset }]);
}

test('erased, discarded and expired data leaves the disk and the store after a restart, and the rest is restored', async () => {
  using store = storeDirectory();
  using data = storeDirectory();
  let expected = [];
  {
    const broker = { 'backup.retention-ms': 4 * hourMs, 'broker.compaction-check-ms': 200 };
    await using fleet = await startBackedUp(store.path, { broker, storage: { folder: data.path } });
    const { client } = fleet;
    const release = await fill(client);
    await fillUntouched(client);
    await client.admin.backup.sync();
    for (const text of ['returns result', 'dies error', 'runs saved', 'is scheduled', 'is unread'])
      for (const place of [data, store])
        await waitFor(text, () => holders(place, `text of ann ${text}`).length > 0, { retryErrors: true });
    expected = (await contentsOf(client)).filter((job) => !job.includes('text of ann'));
    assert.ok((await client.admin.queues.describe('q')).unread > 0);

    assert.deepEqual(await erase(client, true), { count: 7, notErased: [] });
    assert.deepEqual(await erase(client), { count: 7, notErased: [] });
    await release();
    assert.deepEqual(await erase(client, true), { count: 0, notErased: [] });
    await fleet.broker(1).kill();
    await fleet.broker(1).start();
    const left = () =>
      [data, store].flatMap((place) => ['ann', 'cy'].flatMap((user) => holders(place, `text of ${user}`)));
    const isGone = async () => {
      fleet.clock.advance(hourMs / 4);
      await client.admin.backup.sync();
      return left().length === 0;
    };
    await waitFor(() => `the removal of ${left()}`, isGone, { retryErrors: true, intervalMs: 300 });
    assert.deepEqual(await contentsOf(client), expected);
  }
  await using restored = await startBackedUp(store.path);
  await restore(restored.client);
  assert.deepEqual(await contentsOf(restored.client), expected);
  const { waiting, delayed, dead, schedules } = await restored.client.admin.queues.describe('q');
  assert.deepEqual([waiting, delayed, dead, schedules], [4_001, 1, 1, 1]);
});

test('a result whose job was read before the queue kept results is reported with its expiry', async (t) => {
  const { client, queue, describe } = await startQueue(t);
  const receipt = await queue.add(1, { key: 'ann/1' });
  await describe();
  await client.admin.queues.configure('q', { keepResultsMs: hourMs });
  await describe();
  queue.work(() => 'done');
  await queue.result(receipt);
  const { count, notErased } = await erase(client);
  assert.equal(count, 0);
  assert.match(notErased.join(), /for 1 of its results.* expire by 2\d{3}-/);
});

test('more unread jobs are erased than a queue can have tombstones', async (t) => {
  const { client, queue, describe } = await startQueue(t, { partitions: 1 });
  const jobsOf = (user) => Array.from({ length: 10_000 }, () => ({ value: 0, headers: { 'fleetmq-subject': user } }));
  for (const user of ['bob', ...Array(6).fill('ann'), 'bob']) await queue.addMany(jobsOf(user));
  assert.deepEqual(await erase(client), { count: 60_000, notErased: [] });
  assert.equal((await erase(client, true)).count, 0);
  assert.equal((await describe()).waiting, 20_000);
});
