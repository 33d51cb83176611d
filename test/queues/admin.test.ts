/** `client.admin.queues`. The tests of the command line and the console cover its everyday use. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 2, settings: { broker: { 'queues.memory-bytes': '1MiB' } } });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { queues } = client.admin;
const positionsIn = async (...args) =>
  (await Array.fromAsync(queues.jobs(...args))).map(({ partition, offset }) => ({ partition, offset }));

test('more jobs than fit in one call are listed, retried and discarded, across partitions', async () => {
  await queues.create('many', { partitions: 3 });
  const jobs = Array.from({ length: 2_100 }, (_, index) => ({ value: 'x', key: `${index}`, delayMs: 3_600_000 }));
  const added = (await client.queue('many').addMany(jobs))
    .map(({ partition, offset }) => ({ partition, offset }))
    .sort((a, b) => a.partition - b.partition || a.offset - b.offset);
  assert.deepEqual(await positionsIn('many'), added);
  assert.deepEqual(
    await positionsIn('many', { from: added[5], limit: 1_001, omitRecords: true }),
    added.slice(5, 1_006),
  );

  const missing = { partition: 0, offset: 9_999 };
  assert.deepEqual(await queues.retry('many', [...added.slice(1), missing]), { count: 2_099, skipped: [missing] });
  assert.deepEqual(await positionsIn('many', { state: 'delayed' }), [added[0]]);
  assert.deepEqual(await queues.discard('many', added.slice(0, 1_001)), { count: 1_001, skipped: [] });
  assert.equal(await queues.job('many', added[1_000]), undefined);
  assert.equal((await queues.job('many', added[1_001])).state, 'waiting');
  await queues.purge('many');
  assert.deepEqual(await positionsIn('many'), []);
});

test('pages that end at their size limit lose no job', async () => {
  await queues.create('large');
  await client.queue('large').addMany(Array.from({ length: 5 }, () => ({ value: new Uint8Array(600_000) })));
  const jobs = await Array.fromAsync(queues.jobs('large'));
  assert.deepEqual(
    jobs.map(({ offset, value }) => [offset, value.length]),
    [0, 1, 2, 3, 4].map((offset) => [offset, 600_000]),
  );
});

test('a client of the brokers finds the coordinator of each queue', async () => {
  for (const name of ['a', 'b', 'c', 'd']) await queues.create(name);
  await using direct = await connect({ brokers: fleet.brokers });
  const listed = await direct.admin.queues.list();
  assert.deepEqual(
    listed.map(({ name, error }) => error ?? name),
    ['a', 'b', 'c', 'd', 'large', 'many'],
  );
  assert.equal(new Set(listed.map(({ coordinatorId }) => coordinatorId)).size, 2);
});

test('a queue that has filled its memory names the setting', async () => {
  await queues.create('full');
  // Even an evicted job keeps about 30 bytes for its key, so only about 35,000 of these fit.
  const jobs = Array.from({ length: 60_000 }, (_, index) => ({ value: 'x', key: `${index % 200}` }));
  await client.queue('full').addMany(jobs);
  // A queue can also be full for a moment, until a commit lets it evict jobs. Each `describe` commits.
  const full = await waitFor('the queue stops reading', async () => {
    const before = await queues.describe('full');
    const after = await queues.describe('full');
    return after.problem !== undefined && after.unread === before.unread && after;
  });
  assert.match(full.problem, /1048576 bytes of memory \(see queues.memory-bytes\)/);
  assert.equal(full.waiting, 60_000);
  assert.ok(full.unread > 0);
  await queues.delete('full');
});

test('mistakes are refused, and change nothing', async () => {
  await client.admin.topics.create('plain');
  const refused = [
    [() => queues.create('plain', { ifNotExists: true }), 'TOPIC_ALREADY_EXISTS', /not a queue/],
    [() => queues.delete('plain'), 'INVALID_CONFIG', /not a queue/],
    [() => queues.purge('plain'), 'INVALID_CONFIG', /not a queue/],
    [() => queues.create('new', { config: { 'cleanup.policy': 'delete' } }), 'INVALID_REQUEST', /expected queue/],
    [() => queues.create('new', { attempts: 2, config: { 'queue.attempts': '3' } }), 'INVALID_REQUEST', /both given/],
    [() => queues.create('new', { backoff: 5 }), 'INVALID_REQUEST', /did you mean backoffMs/],
    [() => queues.create('new', { leaseMs: 5 }), 'INVALID_CONFIG', /queue.lease.ms/],
    [() => queues.configure('large', {}), 'INVALID_REQUEST', /no setting/],
    [() => queues.purge('large', { dryRun: true }), 'INVALID_REQUEST', /no dry run/],
    [() => queues.discard('large', 'waiting'), 'INVALID_REQUEST', /expected 'dead' or a list/],
    [() => queues.discard('large', [{ offset: 0 }]), 'INVALID_REQUEST', /expected 'dead' or a list/],
    [() => queues.jobs('large', { state: 'failed' }).next(), 'INVALID_REQUEST', /or dead/],
  ];
  for (const [call, code, message] of refused) await assert.rejects(call, { code, message });
  await queues.create('new', { validateOnly: true });
  await assert.rejects(queues.describe('new'), { code: 'TOPIC_NOT_FOUND' });
  assert.equal((await queues.describe('large')).waiting, 5);
});

test('no job runs after a purge has returned', async () => {
  await queues.create('purged');
  const queue = client.queue('purged');
  await queue.add('old');
  assert.equal((await queues.describe('purged')).waiting, 1);
  await queues.purge('purged');
  const first = Promise.withResolvers();
  await using _worker = queue.work(({ offset }) => first.resolve(offset));
  await waitFor('the worker', async () => (await queues.describe('purged')).workers === 1);
  const { offset } = await queue.add('new');
  assert.equal(await first.promise, offset);
});
