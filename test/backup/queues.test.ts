/** A restored queue continues where the original was: finished jobs stay finished, and the others keep their state. */

import assert from 'node:assert/strict';
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Client, codec, NonRetriableError, PostponeError } from '@fleetmq/client/node';
import { chunksOf } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, startBackedUp, storeDirectory } from './cluster.ts';

const statesOf = ({ admin }: Client, queue: string) =>
  Array.fromAsync(admin.queues.jobs(queue), ({ offset, state, attempt, error }) => [offset, state, attempt, error]);

/** Runs the jobs that are due, and returns their values and attempts. */
async function drain(client: Client, name: string) {
  const seen = [];
  await using _ = client.queue(name, { value: codec.string }).work(({ value, attempt }) => seen.push([value, attempt]));
  await waitFor('an idle queue', async () => {
    const { waiting, running } = await client.admin.queues.describe(name);
    return waiting + running === 0;
  });
  return seen;
}

test('a queue is restored with its attempts, delays, dead jobs and job IDs, also alone and to an earlier time', async () => {
  using store = storeDirectory();
  {
    await using old = await startBackedUp(store.path);
    const { client } = old;
    const { queues, backup } = client.admin;
    await queues.create('jobs', { backoffMs: 3_600_000 });
    const queue = client.queue('jobs', { value: codec.string });
    await queue.add('delayed', { delayMs: 3_600_000 });
    await queue.addMany(['dead', 'failing', 'done', 'running'].map((value) => ({ value, jobId: value })));
    const [started, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const worker = queue.work(async ({ value }) => {
      if (value === 'dead') throw new NonRetriableError('never');
      if (value === 'failing') throw new Error('later');
      if (value !== 'running') return;
      started.resolve();
      await released.promise;
    });
    await started.promise;
    await queue.add('waiting');
    const { backupTimeMs: timeMs } = await backup.sync().then(() => backup.status());
    const closing = worker.close();
    await waitFor('a later time', () => Date.now() > timeMs + 10);
    released.resolve();
    await closing;
    await backup.sync();

    await restore(client, { topic: 'jobs', as: 'earlier', at: new Date(timeMs) });
    assert.deepEqual(await drain(client, 'earlier'), [
      ['running', 2],
      ['waiting', 1],
    ]);
    await queues.delete('earlier');
    await backup.sync();
  }

  await using fresh = await startBackedUp(store.path, { brokers: 3 });
  const { client } = fresh;
  await restore(client);
  assert.deepEqual(await statesOf(client, 'jobs'), [
    [0, 'delayed', 0, undefined],
    [1, 'dead', 1, 'NonRetriableError: never'],
    [2, 'delayed', 1, 'Error: later'],
    [5, 'waiting', 0, undefined],
  ]);
  await client.queue('jobs').addMany(['done', 'new'].map((value) => ({ value, jobId: value })));
  await client.admin.queues.retry('jobs', [{ partition: 0, offset: 2 }]);
  assert.deepEqual(await drain(client, 'jobs'), [
    ['failing', 2],
    ['waiting', 1],
    ['new', 1],
  ]);
});

test('the records of finished jobs are deleted only after the backup has them', async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, {
    broker: { 'backup.interval-ms': '1h', 'backup.chunk-bytes': '4 KiB' },
  });
  const { client } = fleet;
  const startOffset = async () => Number((await client.admin.listOffsets('jobs', 'earliest'))[0].offset);
  await client.admin.queues.create('jobs');
  await client.queue('jobs').add('fills a chunk'.padEnd(5_000));
  await client.admin.backup.sync();
  await client.admin.backup.sync();
  await client.queue('jobs').add('not yet');
  assert.equal((await drain(client, 'jobs')).length, 2);
  await fleet.clock.advance(11_000);
  await waitFor('the deletion', async () => (await startOffset()) > 0);
  assert.equal(await startOffset(), 1);
  await client.admin.backup.sync();
  assert.deepEqual((await client.admin.backup.verify()).problems, []);
});

test('schedules and results are restored', async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path);
  const { client } = fleet;
  await client.admin.queues.create('jobs', { keepResultsMs: 86_400_000 });
  const [queue, copy] = ['jobs', 'copy'].map((name) => client.queue(name, { value: codec.string }));
  const schedule = await queue.schedule('hourly', { everyMs: 3_600_000 }, 'tick');
  const added = await queue.add('a');
  await drain(client, 'jobs');
  await client.admin.backup.sync();
  await restore(client, { topic: 'jobs', as: 'copy' });
  assert.deepEqual([await copy.schedules(), await copy.result(added)], [[schedule], 1]);
  fleet.clock.advance(3_600_000);
  await waitFor('the scheduled job', async () => (await statesOf(client, 'copy')).length === 1);
});

test('streamed answers and spilled job IDs are restored', async () => {
  using store = storeDirectory();
  const options = { broker: { 'queues.memory-bytes': '1MiB' } };
  const jobs = Array.from({ length: 20_000 }, (_, n) => ({ value: 'old', jobId: `order-${n}` }));
  {
    await using old = await startBackedUp(store.path, options);
    const { client } = old;
    await client.admin.topics.create('chunks');
    await client.admin.queues.create('answers', { streamTopic: 'chunks', keepResultsMs: 86_400_000 });
    await client.admin.queues.create('orders');
    await using _answers = client.queue('answers').work((job) => job.write('hello'));
    await using _orders = client.queue('orders').work(() => undefined, { concurrency: 1_000 });
    await client.queue('answers').result(await client.queue('answers').add('question', { jobId: 'turn' }));
    for (const some of chunksOf(jobs, 1_000)) await client.queue('orders').addMany(some);
    const first = { partition: 0, offset: 0 };
    await waitFor(
      'every job',
      async () => (await client.admin.queues.describe('orders')).throughput?.completed === jobs.length,
    );
    await waitFor('a spill', async () => (await client.queue('orders').job(first)) === undefined);
    await client.admin.backup.sync();
  }
  await using fresh = await startBackedUp(store.path, options);
  const { client } = fresh;
  await restore(client);
  assert.equal((await Array.fromAsync(client.queue('answers').stream('turn')))[0].chunk, 'hello');
  await client.queue('orders').addMany([...jobs.filter((_, n) => n % 50 === 0), { value: 'new', jobId: 'order-new' }]);
  assert.deepEqual(await drain(client, 'orders'), [['new', 1]]);
});

test('queues whose states are too large for the plan only together each get their own back', async () => {
  using store = storeDirectory();
  const options = { broker: { 'groups.partitions': 1 } };
  const names = ['a', 'b', 'c', 'd'];
  const ids = Array.from({ length: 45 }, (_, n) => `${n}`);
  const resultOf = (name, id) => id.padEnd(60_000, name);
  {
    await using fleet = await startBackedUp(store.path, options);
    const { client } = fleet;
    for (const name of names) {
      await client.admin.queues.create(name, { keepResultsMs: 3_600_000 });
      await client.queue(name).addMany(ids.map((jobId) => ({ value: 'x', jobId })));
    }
    for (const name of names) client.queue(name).work(({ id }) => resultOf(name, id), { concurrency: 4 });
    for (const name of names) await fleet.waitForIdleQueue(name);
    await client.admin.backup.sync();
  }
  await using fleet = await startBackedUp(store.path, options);
  await restore(fleet.client);
  for (const name of names) {
    for (const id of ids) assert.ok((await fleet.client.queue(name).result(id)) === resultOf(name, id), name + id);
  }
});

test('a state that is too large for the plan is read from the backup, and restored without loading it all', async () => {
  using store = storeDirectory();
  using data = storeDirectory();
  await using fleet = await startBackedUp(store.path, {
    storage: { folder: data.path },
    broker: { 'queues.memory-bytes': '1 MiB' },
  });
  const { client } = fleet;
  const { queues, backup } = client.admin;
  await queues.create('jobs');
  const queue = client.queue('jobs', { value: codec.string });
  const count = 1_500;
  const fail = ({ value }) => {
    throw Object.assign(new NonRetriableError(value.padEnd(900)), { stack: value.padEnd(3_000, '.') });
  };
  await queue.addMany(Array.from({ length: count }, (_, n) => ({ value: `${n}`, jobId: `id-${n}` })));
  {
    await using _ = queue.work(fail, { concurrency: 500 });
    await waitFor('the dead jobs', async () => (await queues.describe('jobs')).dead === count);
  }
  await queues.discard('jobs', [{ partition: 0, offset: 700 }]);
  await backup.sync();
  await restore(client, { topic: 'jobs', as: 'copy' });
  assert.deepEqual(await statesOf(client, 'copy'), await statesOf(client, 'jobs'));
  assert.partialDeepStrictEqual(await client.queue('copy').job('id-5'), { stack: '5'.padEnd(3_000, '.') });
  const plans = globSync(join(data.path, '**/*.plan'));
  assert.ok(plans.length > 0 && plans.every((path) => statSync(path).size < 10_000), `${plans}`);
});

test("a job's run has a greater number after each restore, although the lost cluster ran it after its backup", async () => {
  using store = storeDirectory();
  const runs = [0];
  let clusterId: string | undefined;
  while (runs.length <= 15) {
    await using fleet = await startBackedUp(store.path);
    const { client } = fleet;
    if (clusterId !== undefined) await restore(client, { clusterId });
    else await client.admin.queues.create('jobs').then(() => client.queue('jobs').add('repeats'));
    ({ clusterId } = await client.ping());
    await client.admin.backup.sync();
    const countMax = runs.length + 5;
    client.queue('jobs').work(({ run }) => {
      if (runs.length < countMax) runs.push(run);
      throw new PostponeError('again', { delayMs: 10 });
    });
    await waitFor('five runs', () => runs.length === countMax);
  }
  assert.deepEqual(
    runs,
    [...new Set(runs)].sort((a, b) => a - b),
  );
});
