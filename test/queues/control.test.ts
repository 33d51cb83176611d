/** Changing jobs, workers and queues while they run: new values, holds, concurrency, draining and purging. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, NonRetriableError, PostponeError, type RunningJob } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { numbered } from './testing/start-queue.ts';
import { plainWorkerTest } from './testing/worker-kinds.ts';

const hourMs = 3_600_000;
const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { queues } = client.admin;
const list = (name, options) => Array.fromAsync(queues.jobs(name, options));
const untilCount = (name, state, count) =>
  waitFor(`${count} ${state} jobs`, async () => (await queues.describe(name))[state] === count);

async function create(name, settings = {}) {
  await queues.create(name, settings);
  return client.queue(name, { value: codec.json() });
}

test('an updated value outlasts its attempt and a restart, even if the handler does not wait for it', async () => {
  const queue = await create('steps', { attempts: 1, keepResultsMs: hourMs });
  const added = await queue.add({ step: 0 });
  const largest = 'x'.repeat(512 * 1024 - 2);
  let ended: RunningJob<string, unknown>;
  {
    await using _ = queue.work(async (job) => {
      await assert.rejects(job.updateValue(`${largest}x`), { code: 'RECORD_TOO_LARGE' });
      for (const invalid of [undefined, 1n])
        await assert.rejects(job.updateValue(invalid), { code: 'INVALID_REQUEST' });
      await job.updateValue(largest);
      assert.equal(job.value, largest);
      for (const step of [1, 2, 3]) void job.updateValue({ step });
      ended = job;
      throw new Error('planned');
    });
    await untilCount('steps', 'dead', 1);
  }
  assert.partialDeepStrictEqual(await queue.job(added), { value: { step: 3 }, error: 'Error: planned' });
  await assert.rejects(ended.updateValue({ step: 4 }), /attempt has ended/);
  await fleet.broker(1).kill();
  await fleet.broker(1).start();
  await queues.retry('steps', 'dead');
  await using _ = queue.work(({ value }) => value);
  assert.deepEqual(await queue.result(added), { step: 3 });
});

test("a cancelled job's value cannot be updated", async () => {
  const queue = await create('cancelled');
  await queue.add(0);
  const outcome = Promise.withResolvers();
  await using _ = queue.work(async (job) => {
    await queue.cancel(job);
    await job.updateValue(1).then(outcome.resolve, outcome.reject);
  });
  await assert.rejects(outcome.promise, { code: 'CANCELLED' });
});

plainWorkerTest('a hold stops every job, also the prefetched ones, until its job is retried', async () => {
  const queue = await create('held');
  const [first] = await queue.addMany(numbered(5));
  const runs = [];
  const handler = async ({ value }) => {
    if (runs.push(value) > 1) return;
    await untilCount('held', 'running', 3);
    throw new PostponeError('429', { delayMs: hourMs, holdQueue: true });
  };
  await using _ = queue.work(handler, { prefetch: 2 });
  await untilCount('held', 'delayed', 1);
  await waitFor('an idle worker', async () => {
    const { running, workers } = await queues.describe('held');
    return running === 0 && workers === 1;
  });
  const { holdsQueue, dueAtMs } = await queue.job(first);
  assert.deepEqual([runs, holdsQueue, (await queues.describe('held')).heldUntilMs], [[0], true, dueAtMs]);
  await queues.retry('held', [first]);
  await fleet.waitForIdleQueue('held');
  assert.deepEqual([runs.toSorted(), (await queues.describe('held')).heldUntilMs], [[0, 0, 1, 2, 3, 4], undefined]);
});

test("a worker's concurrency is raised and lowered, and each start is announced", async () => {
  const queue = await create('scaled');
  const blocked = Promise.withResolvers();
  const active = [];
  let running = 0;
  const handler = async () => {
    running++;
    await blocked.promise;
    await queues.describe('scaled');
    running--;
  };
  await using worker = queue.work(handler);
  worker.on('active', () => active.push(running));
  await untilCount('scaled', 'workers', 1);
  worker.setConcurrency(4);
  await queue.addMany(numbered(8));
  await waitFor('four jobs', () => running === 4);
  assert.throws(() => worker.setConcurrency(0), { code: 'INVALID_REQUEST' });
  assert.equal(worker.concurrency, 4);
  worker.setConcurrency(1);
  blocked.resolve();
  await fleet.waitForIdleQueue('scaled');
  assert.deepEqual(active, [0, 1, 2, 3, 0, 0, 0, 0]);
});

test('a backlog is listed in full, and drained with or without the delayed jobs', async () => {
  const queue = await create('backlog', { partitions: 2 });
  await queue.addMany(numbered(5_000));
  await queue.add('later', { delayMs: hourMs });
  assert.equal((await list('backlog', { state: 'waiting', omitRecords: true })).length, 5_000);
  assert.equal((await list('backlog', { state: 'delayed' })).length, 1);
  assert.deepEqual(await queues.drain('backlog'), { count: 5_000 });
  assert.deepEqual(await queues.drain('backlog', { delayed: true }), { count: 1 });
  assert.deepEqual(await list('backlog'), []);
});

test('completed jobs are listed newest first in pages, and a purge frees their IDs', async () => {
  const queue = await create('done');
  await assert.rejects(list('done', { state: 'completed' }), { code: 'INVALID_CONFIG' });
  await queues.configure('done', { keepResultsMs: hourMs });
  await using _ = queue.work(({ value }) => value * 2);
  for (const value of [1, 2, 3]) await queue.result(await queue.add(value, { jobId: `id-${value}` }));
  const jobs = await list('done', { state: 'completed' });
  assert.deepEqual(
    jobs.map(({ id, state, result }) => `${id} ${state} ${codec.string.decode(result)}`),
    ['id-3 completed 6', 'id-2 completed 4', 'id-1 completed 2'],
  );
  assert.ok(jobs.every(({ addedAtMs, finishedAtMs }) => addedAtMs > 0 && finishedAtMs >= addedAtMs));
  const { next } = await queues.jobPage('done', { state: 'completed', limit: 1 });
  for (const from of [next, jobs[1], { partition: 0, offset: 1 }])
    assert.deepEqual(await list('done', { state: 'completed', from }), jobs.slice(1));

  await queues.purge('done');
  assert.equal(await queue.result(await queue.add(4, { jobId: 'id-1' })), 8);
});

test('only the newest dead jobs are kept, and one that was replaced is not retried', async () => {
  const queue = await create('dying', { keepDeadCount: 2 });
  const options = { jobId: 'page', ifPending: 'replace' };
  await queue.addMany([...numbered(3), { value: 'old', ...options }]);
  {
    await using _ = queue.work(() => Promise.reject(new NonRetriableError('no')));
    await fleet.waitForIdleQueue('dying');
  }
  await untilCount('dying', 'dead', 2);
  await queue.add('new', options);
  const dead = await list('dying', { state: 'dead' });
  assert.deepEqual(
    dead.map(({ offset, isReplaced }) => [offset, isReplaced]),
    [
      [2, undefined],
      [3, true],
    ],
  );
  assert.deepEqual(await queues.retry('dying', dead), { count: 1, skipped: [{ partition: 0, offset: 3 }] });
  assert.equal((await queues.describe('dying')).settings.keepDeadCount, 2);
  await queues.configure('dying', { keepDeadCount: false });
  assert.equal('keepDeadCount' in (await queues.describe('dying')).settings, false);
});

test('maxWaitMs limits debouncing, and is refused elsewhere', async () => {
  const queue = await create('debounced');
  const options = { jobId: 'page', ifPending: 'replace', delayMs: 2 * hourMs, maxWaitMs: hourMs };
  const { addedAtMs } = await queue.job(await queue.add(1, options));
  await queue.add(2, options);
  assert.partialDeepStrictEqual(await queue.job('page'), { value: 2, dueAtMs: addedAtMs + hourMs });
  await assert.rejects(async () => queue.add(3, { maxWaitMs: 1 }), /maxWaitMs needs ifPending/);
});

test('a purge whose coordinator is down removes the jobs, and warns that IDs may remain', async (t) => {
  await using two = await startFleet({
    controllers: 1,
    brokers: 2,
    settings: { broker: { 'groups.replication-factor': 1 } },
  });
  const { admin } = two.client;
  let count = 0;
  const { name, coordinatorId } = await waitFor('a queue whose log is on the other broker', async () => {
    const { name, partitions } = await admin.queues.create(`q${count++}`, { replicationFactor: 1 });
    const queue = await admin.queues.describe(name);
    return queue.coordinatorId !== partitions[0].leaderId && queue;
  });
  await two.client.queue(name).add('x');
  await two.broker(coordinatorId).kill();
  const warn = t.mock.method(console, 'warn', () => {});
  await admin.queues.purge(name, { timeoutMs: 3_000 });
  assert.match(warn.mock.calls[0].arguments[0], /were removed, but the IDs/);
  assert.equal((await admin.listOffsets(name, 'earliest'))[0].offset, 1);
});
