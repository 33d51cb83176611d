/** Queues whose jobs exceed `queues.memory-bytes` many times over. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, NonRetriableError } from '@fleetmq/client/node';
import { chunksOf } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { numbered, startQueue } from './testing/start-queue.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker: { 'queues.memory-bytes': '1MiB' } } });
after(() => fleet[Symbol.asyncDispose]());
const { queues } = fleet.client.admin;
const hourMs = 3_600_000;
const valuesIn = async (name, state, { admin } = fleet.client) =>
  (await Array.fromAsync(admin.queues.jobs(name, { state }))).map(({ value }) =>
    JSON.parse(Buffer.from(value).toString()),
  );
const untilCounts = (name, counts) =>
  waitFor(`the counts ${JSON.stringify(counts)}`, async () => {
    const description = await queues.describe(name);
    return Object.entries(counts).every(([state, count]) => description[state] === count);
  });

async function create(name, settings = {}) {
  await queues.create(name, settings);
  return fleet.client.queue(name, { value: codec.json() });
}

async function restart() {
  await fleet.broker(1).kill();
  await fleet.broker(1).start();
}

test('reminders and dead jobs hold up no new job, and every call still finds them after a restart', async () => {
  const queue = await create('parked', { keepResultsMs: hourMs });
  let fails = true;
  const handle = ({ value }) => {
    if (fails && value !== 'new') throw new NonRetriableError(`${value}`.padEnd(1_000, '.'));
    return 'done';
  };
  await using _worker = queue.work(handle, { concurrency: 500, onError: () => undefined });
  const dead = await queue.addMany(numbered(2_000));
  await queue.addMany(numbered(10_000).map(({ value }) => ({ value, jobId: `r-${value}`, delayMs: 100 * hourMs })));
  await untilCounts('parked', { dead: 2_000, delayed: 10_000 });
  await restart();
  assert.equal(await queue.result(await queue.add('new')), 'done');
  assert.partialDeepStrictEqual(await queues.describe('parked'), { dead: 2_000, delayed: 10_000, problem: undefined });

  assert.equal((await queue.add(0, { jobId: 'r-300', checkDuplicate: true })).isDuplicate, true);
  assert.partialDeepStrictEqual(await queue.job('r-4000'), { state: 'delayed', value: 4_000 });
  await assert.rejects(queue.result(dead[700]), { state: 'dead', message: /700\.\.\./ });
  assert.equal(await queue.cancel('r-9999'), true);
  assert.deepEqual(await valuesIn('parked', 'delayed'), [...Array(9_999).keys()]);
  assert.deepEqual(await valuesIn('parked', 'dead'), [...Array(2_000).keys()]);

  fails = false;
  assert.equal((await queues.retry('parked', 'dead')).count, 2_000);
  await untilCounts('parked', { dead: 0, waiting: 0, running: 0 });
  await queues.purge('parked');
  assert.equal((await queues.describe('parked')).delayed, 0);
});

test("one key's backlog holds up no other key, and runs in order", async () => {
  const queue = await create('keyed');
  await queue.addMany(numbered(20_000).map(({ value }) => ({ value, key: 'hot' })));
  await queue.add('other', { key: 'other' });
  const other = Promise.withResolvers();
  const ran = [];
  const handle = ({ key, value }) =>
    key === 'other' ? other.resolve() : other.promise.then(() => void ran.push(value));
  await using _worker = queue.work(handle, { concurrency: 2 });
  await waitFor('two pages of jobs', () => ran.length >= 300);
  assert.deepEqual(ran.slice(0, 300), [...Array(300).keys()]);
});

test('overdue jobs of many pages run by due time', async () => {
  const queue = await create('overdue');
  const minutes = Array.from({ length: 1_500 }, (_, index) => 60 + ((index * 7_919) % 1_500));
  await queue.addMany(minutes.map((value) => ({ value, delayMs: value * 60_000 })));
  await untilCounts('overdue', { delayed: 1_500 });
  await fleet.broker(1).kill();
  fleet.clock.advance(40 * hourMs);
  await fleet.broker(1).start();
  const ran = [];
  await using _worker = queue.work(({ value }) => void ran.push(value));
  await waitFor('the jobs', () => ran.length === 1_500);
  assert.deepEqual(
    ran,
    minutes.toSorted((a, b) => a - b),
  );
});

test('a listing includes the unread jobs, but not their duplicates or those that are cancelled', async (t) => {
  const { queue, client, describe } = await startQueue(t);
  // The coordinator reads a whole batch at a time.
  for (const some of chunksOf(numbered(12_000), 500))
    await queue.addMany(some.map(({ value }) => ({ value, jobId: `${value}` })));
  await queue.addMany(['5', '11000'].map((jobId) => ({ value: 'duplicate', jobId })));
  await queue.add('reminder', { delayMs: hourMs });
  await queue.cancel('11999');
  assert.ok((await describe()).unread > 1_000);
  assert.deepEqual(await valuesIn('q', 'waiting', client), [...Array(11_999).keys()]);
  assert.deepEqual(await valuesIn('q', 'delayed', client), ['reminder']);
});

test('a job behind a backlog can be retried, and replaces one that was added without ifPending', async (t) => {
  const { client, queue } = await startQueue(t);
  await queue.add('old', { jobId: 'reminder' });
  await queue.addMany(numbered(30_000));
  const delayed = await queue.add('delayed', { delayMs: hourMs });
  assert.equal((await client.admin.queues.retry('q', [delayed])).count, 1);

  await queue.addMany(numbered(30_000));
  await queue.add('new', { jobId: 'reminder', ifPending: 'replace' });
  await waitFor('the replacement', async () => (await queue.job('reminder')).value === 'new');
});

test('overdue jobs that are scattered over evicted pages start by due time', async () => {
  const settings = { broker: { 'queues.memory-bytes': '8MiB' } };
  await using roomy = await startFleet({ controllers: 1, brokers: 1, settings });
  await roomy.client.admin.queues.create('scattered');
  const queue = roomy.client.queue('scattered', { value: codec.json() });
  const hoursOf = (value) => (value % 128 === 0 ? 1 + (((value / 128) * 37) % 100) : 1_000);
  const jobs = numbered(12_800).map(({ value }) => ({ value, jobId: `${value}`, delayMs: hoursOf(value) * hourMs }));
  await queue.addMany(jobs);
  await waitFor(
    'the jobs to be read',
    async () => (await roomy.client.admin.queues.describe('scattered')).unread === 0,
  );
  await roomy.broker(1).kill();
  roomy.clock.advance(200 * hourMs);
  await roomy.broker(1).start();
  const hours = [];
  await using _worker = queue.work(({ value }) => void hours.push(hoursOf(value)), { onError: () => undefined });
  await waitFor('the overdue jobs', () => hours.length === 100);
  assert.deepEqual(
    hours,
    numbered(100).map(({ value }) => value + 1),
  );
});
