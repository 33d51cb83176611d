/** Priorities, the options of single jobs, progress, and lookups by ID behind a backlog. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, PostponeError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { numbered, startQueue } from './testing/start-queue.ts';

const dayMs = 86_400_000;
/** More than the coordinator reads ahead. */
const backlog = Array.from({ length: 4_000 }, () => ({ value: 'x'.repeat(200) }));

async function drain({ queue, idle }, options = {}) {
  const values = [];
  await using _worker = queue.work(({ value }) => void values.push(value), options);
  await idle();
  return values;
}

test('a priority passes a backlog, also after a restart, and is refused unless the queue has that level', async (t) => {
  const started = await startQueue(t);
  const { client, queue, restart, describe } = started;
  await assert.rejects(queue.add(0, { priority: 1 }), { code: 'INVALID_REQUEST', message: /has no priorities/ });
  await assert.rejects(queue.schedule('s', { everyMs: dayMs }, 0, { priority: 1 }), /has no priorities/);
  await queue.addMany(backlog);
  await client.admin.queues.configure('q', { priorityLevels: 3 });
  await assert.rejects(queue.add(0, { priority: 4 }), /has only 3 levels/);
  await queue.addMany([3, 2, 1, 2].map((priority, index) => ({ value: index, priority })));
  await restart();
  await waitFor('the backlog is read', async () => (await describe()).unread === 0);
  const values = await drain(started, { concurrency: 100 });
  assert.deepEqual([...values.slice(0, 3), values.at(-1), values.length], [2, 1, 3, 0, 4_004]);
  assert.equal((await describe()).throughput.completed, 4_004);
});

test('a job has its own attempts and backoff, and can be delayed or postponed for a year', async (t) => {
  const { fleet, queue, idle, describe } = await startQueue(t, { attempts: 1, backoffMs: dayMs });
  const seen = [];
  await using _worker = queue.work(({ value, attempt, headers }) => {
    if (seen.push(`${value} ${attempt} ${headers.length}`) === 4) throw new PostponeError('', { delayMs: 365 * dayMs });
    if (value === 'fails') throw new Error('no');
  });
  await queue.add('fails', { attempts: 3, backoff: { type: 'exponential', delay: 1 } });
  await waitFor('a dead job', async () => (await describe()).dead === 1);
  await queue.add('reminder', { delayMs: 365 * dayMs });
  for (const count of [3, 4]) {
    fleet.clock.advance(364 * dayMs);
    await idle();
    assert.equal(seen.length, count);
    fleet.clock.advance(2 * dayMs);
    await idle();
  }
  assert.deepEqual(seen, ['fails 1 0', 'fails 2 0', 'fails 3 0', 'reminder 1 0', 'reminder 1 0']);
});

test('ifPending keeps or replaces a job although a backlog is between them, and the ID is then free', async (t) => {
  const started = await startQueue(t);
  const { queue } = started;
  const add = (value, ifPending) => queue.add(value, { jobId: ifPending, ifPending, checkDuplicate: true });
  const receipts = [await add('kept', 'keep'), await add('old', 'replace')];
  await queue.addMany(backlog);
  receipts.push(await add('dropped', 'keep'), await add('new', 'replace'));
  assert.deepEqual(
    receipts.map(({ isDuplicate }) => isDuplicate),
    [false, false, true, false],
  );
  assert.equal((await queue.job('replace')).value, 'new');
  assert.deepEqual(
    (await drain(started, { concurrency: 100 })).filter(({ length }) => length < 9),
    ['kept', 'new'],
  );
  assert.equal((await add('again', 'keep')).isDuplicate, false);
});

test('a caller that waits for an ID gets the result of its replacement, beside many other lookups', async (t) => {
  const { queue } = await startQueue(t, { keepResultsMs: dayMs });
  const old = await queue.add('old', { jobId: 'page', ifPending: 'replace', delayMs: dayMs });
  const result = queue.result('page');
  const jobs = await Promise.all(Array.from({ length: 1_000 }, () => queue.job('page', { timeoutMs: 120_000 })));
  assert.ok(jobs.every(({ value }) => value === 'old'));
  await queue.add('new', { jobId: 'page', ifPending: 'replace' });
  await using _worker = queue.work(({ value }) => value);
  assert.equal(await result, 'new');
  await assert.rejects(queue.result(old), { state: 'cancelled' });
});

test('checkDuplicate is right for read and unread jobs, and an ID means its newest job', async (t) => {
  const started = await startQueue(t, { deduplicationMs: dayMs });
  const { fleet, queue } = started;
  const add = async (...jobIds) => {
    const receipts = await queue.addMany(
      jobIds.map((jobId, value) => ({ value, jobId })),
      { checkDuplicate: true },
    );
    return receipts.map(({ isDuplicate }) => isDuplicate);
  };
  assert.deepEqual(await add('a', 'a', undefined), [false, true, false]);
  await drain(started);
  assert.deepEqual(await add('a'), [true]);
  await queue.addMany(backlog);
  assert.deepEqual(await add('a', 'a', 'b', 'b'), [true, true, false, true]);
  assert.deepEqual([(await queue.job('a')).state, (await queue.job('b')).value], ['completed', 2]);
  fleet.clock.advance(2 * dayMs);
  assert.deepEqual(await add('c', 'a', 'a'), [false, false, true]);
  const { state, value } = await queue.job('a');
  assert.deepEqual([state, value], ['waiting', 1]);
  assert.equal(await queue.cancel('a'), true);
  assert.equal((await queue.job('a')).state, 'cancelled');
  assert.deepEqual(await add('a'), [false]);
  assert.deepEqual((await drain(started, { concurrency: 100 })).slice(backlog.length), [2, 0, 0]);
});

test('a backend finds an ID that does not fit in the index', async () => {
  await using fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    settings: { broker: { 'queues.memory-bytes': '1 MiB' } },
  });
  await fleet.client.admin.queues.create('q');
  const queue = fleet.client.queue('q', { value: codec.json() });
  await queue.addMany(numbered(30_000).map(({ value }) => ({ value, jobId: `job-${value}` })));
  const found = await Promise.all([29_999, 10_000, 29_000, 30_000].map((n) => queue.job(`job-${n}`)));
  assert.deepEqual(
    found.map((job) => job?.value),
    [29_999, 10_000, 29_000, undefined],
  );
});

test('progress is visible once it is awaited, returns after a restart, and cannot fail a job', async (t) => {
  const { client, queue, restart } = await startQueue(t, { leaseMs: 6_000 });
  const [reported, released] = [Promise.withResolvers(), Promise.withResolvers()];
  const errors = [];
  await queue.add(0, { jobId: 'export' });
  const handle = async ({ updateProgress }) => {
    for (const value of [10, { rows: 5 }, 1n, 'x'.repeat(5_000)]) await updateProgress(value);
    reported.resolve();
    await released.promise;
  };
  await using _worker = queue.work(handle, { onError: ({ message }) => errors.push(message) });
  using _release = { [Symbol.dispose]: released.resolve };
  await reported.promise;
  assert.deepEqual((await queue.job('export')).progress, { rows: 5 });
  assert.equal(errors.filter((text) => text.includes('invalid progress')).length, 2);
  await restart();
  await waitFor('the progress', async () => (await queue.job('export')).progress?.rows === 5);
  const [listed] = await Array.fromAsync(client.admin.queues.jobs('q', { omitRecords: true }));
  assert.deepEqual([listed.id, listed.progress], ['export', { rows: 5 }]);
});

test('workers share the running limit, and settings can be removed again', async (t) => {
  const { client, queue, idle, describe } = await startQueue(t, { runningLimit: 3, keepDeadMs: 0 });
  const released = Promise.withResolvers();
  await queue.addMany(numbered(8));
  for (let worker = 0; worker < 2; worker++) queue.work(() => released.promise, { concurrency: 4 });
  using _release = { [Symbol.dispose]: released.resolve };
  await waitFor('both workers', async () => (await describe()).workers === 2);
  const { running, settings } = await describe();
  assert.deepEqual([running, settings.runningLimit, settings.keepDeadMs], [3, 3, 0]);
  await client.admin.queues.configure('q', { runningLimit: 0, keepDeadMs: false });
  await waitFor('all jobs', async () => (await describe()).running === 8);
  assert.equal('keepDeadMs' in (await describe()).settings, false);
  released.resolve();
  await idle();
});

test('a schedule skips while its last job waits, even unread and across a restart, and continues after a purge', async (t) => {
  const started = await startQueue(t);
  const { fleet, client, queue, restart, describe } = started;
  await queue.addMany(backlog);
  assert.equal((await queue.schedule('s', { everyMs: dayMs }, 'sync', { skipIfPending: true })).skipIfPending, true);
  const waitingAfterADay = async () => {
    fleet.clock.advance(dayMs);
    await waitFor('the occurrence', async () => (await queue.schedules())[0].nextAtMs > fleet.clock.wallMs());
    return (await describe()).waiting;
  };
  assert.deepEqual([await waitingAfterADay(), await waitingAfterADay()], [4_001, 4_001]);
  await restart();
  assert.equal(await waitingAfterADay(), 4_001);
  await client.admin.queues.purge('q');
  assert.deepEqual([await waitingAfterADay(), await waitingAfterADay()], [1, 1]);
  assert.deepEqual(await drain(started), ['sync']);
  assert.equal(await waitingAfterADay(), 1);
});
