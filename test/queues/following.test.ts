/** Looking up jobs, cancelling them and waiting for their results. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { NonRetriableError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { numbered, startQueue } from './testing/start-queue.ts';

const keepResultsMs = 3_600_000;

test('a result, a final error and a cancellation reach their callers, also after a restart', async (t) => {
  const { fleet, queue, restart } = await startQueue(t, { keepResultsMs });
  const returns = { good: { n: 1 }, nothing: undefined, huge: 'x'.repeat(70_000), map: new Map() };
  const values = ['good', 'good', 'nothing', 'huge', 'map', 'bad', 'unwanted'];
  const added = await queue.addMany(values.map((value) => ({ value, jobId: value })));
  const [good, duplicate, nothing, huge, map, bad, unwanted] = added;
  await assert.rejects(queue.result(good, { timeoutMs: 20 }), { code: 'TIMEOUT' });
  const check = () =>
    Promise.all([
      ...[good, duplicate, 'good'].map(async (job) => assert.deepEqual(await queue.result(job), { n: 1 })),
      queue.result(nothing).then((result) => assert.equal(result, undefined)),
      assert.rejects(queue.result(huge), { state: 'completed', message: /70002 bytes/ }),
      assert.rejects(queue.result(map), { state: 'completed', message: /a Map/ }),
      assert.rejects(queue.result(bad), { state: 'dead', message: 'NonRetriableError: no', stack: /at deliver / }),
      ...[unwanted, 'unwanted'].map((job) => assert.rejects(queue.result(job), { state: 'cancelled' })),
    ]);
  const waiting = check();
  assert.equal(await queue.cancel(unwanted), true);
  const deliver = ({ value }) => (value === 'bad' ? Promise.reject(new NonRetriableError('no')) : returns[value]);
  const warnings = [];
  const worker = queue.work(deliver, { onError: (error) => warnings.push(error) });
  await waiting;
  await worker.close();
  assert.equal(warnings.length, 2);
  await restart();
  await check();
  assert.partialDeepStrictEqual(await queue.job(good), { state: 'completed', attempt: 1, result: { n: 1 } });
  assert.equal(await queue.cancel(good), false);
  fleet.clock.advance(keepResultsMs);
  await assert.rejects(queue.result(good), /keepResultsMs has passed/);
});

test('a client can wait for more results than fit into a request, and a queue without results says so', async (t) => {
  const { client, queue } = await startQueue(t, { partitions: 3 });
  const added = await queue.addMany(numbered(2_500).map((job) => ({ ...job, key: String(job.value) })));
  await assert.rejects(queue.result(added[0]), { code: 'INVALID_CONFIG', message: /keepResultsMs/ });
  await client.admin.queues.configure('q', { keepResultsMs });
  await client.admin.queues.describe('q');
  const results = Promise.all(added.map((job) => queue.result(job)));
  queue.work(({ value }) => ({ value }), { concurrency: 64 });
  assert.deepEqual(await results, numbered(2_500));
});

test('jobs in a backlog can be looked up and cancelled, by receipt or ID', async (t) => {
  const { client, queue, describe, idle, restart } = await startQueue(t);
  for (let batch = 0; batch < 6; batch++) await queue.addMany(Array(500).fill({ value: 'x'.repeat(300) }));
  const late = await queue.add('late', { delayMs: 3_600_000 });
  const [, again] = await queue.addMany(['twice', 'twice', 'kept'].map((value) => ({ value, jobId: value })));
  assert.ok((await describe()).unread > 4);
  assert.partialDeepStrictEqual(await queue.job(late), { state: 'delayed', value: 'late' });
  assert.partialDeepStrictEqual(await queue.job('kept'), { state: 'waiting', offset: 3_003 });
  assert.equal((await client.admin.queues.job('q', late)).state, 'delayed');
  for (const job of [late, again]) assert.equal(await queue.cancel(job), true);
  for (const job of [late, 'twice', 'other', { partition: 0, offset: 3_004 }, { partition: 9, offset: 0 }])
    assert.equal(await queue.cancel(job), false);
  await queue.add('next');
  assert.equal((await describe()).waiting, 3_003);
  await restart();
  const ran = [];
  queue.work(({ value }) => ran.push(value), { concurrency: 200 });
  await idle();
  assert.deepEqual([ran.slice(3_000), (await describe()).delayed], [['kept', 'next'], 0]);
});

test('cancelling a running job aborts it, and frees its key and its slot even if the handler hangs', async (t) => {
  const { fleet, queue } = await startQueue(t);
  const [first] = await queue.addMany(numbered(2).map((job) => ({ ...job, key: 'k' })));
  const started = [];
  queue.work((job) => started.push(job) === 1 && new Promise(() => {}), { onError() {} });
  const { signal } = await waitFor('the first job', () => started[0]);
  await Promise.all([once(signal, 'abort'), queue.cancel(first)]);
  assert.deepEqual([signal.reason.code, started.length], ['CANCELLED', 1]);
  fleet.clock.advance(21_000);
  assert.equal((await waitFor('the second job', () => started[1])).value, 1);
});

test('an open transaction hides no job from a cancellation', async (t) => {
  const { client, queue, idle } = await startQueue(t);
  await queue.add('before', { jobId: 'before' });
  await client.transactionalProducer({ transactionalId: 'p' }).transaction(async (transaction) => {
    await queue.add('inside', { transaction });
    await queue.add('after', { jobId: 'after' });
    for (const id of ['before', 'after', 'other']) assert.equal(await queue.cancel(id), id !== 'other');
    await queue.add('again', { jobId: 'after' });
  });
  const ran = [];
  queue.work(({ value }) => ran.push(value));
  await idle();
  assert.deepEqual(ran, ['inside', 'again']);
});

test('a receipt does not stand for the job of a recreated queue', async (t) => {
  const { fleet, client, queue } = await startQueue(t, { keepResultsMs });
  const old = await queue.add('alice');
  await client.admin.queues.delete('q');
  fleet.clock.advance(1);
  await client.admin.queues.create('q', { keepResultsMs });
  await client.producer().send('q', '"bob"');
  assert.equal(await queue.cancel(old), false);
  queue.work(({ value }) => value);
  await assert.rejects(queue.result(old), { state: 'unknown' });
});
