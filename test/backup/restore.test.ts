/** Restoring whole clusters and single topics from a directory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { numbered, offsetsOf, readAll, restore, startBackedUp, storeDirectory, valuesOf, write } from './cluster.ts';

test('a secured single node is restored into a cluster, with records, settings, groups and access rules', async () => {
  using store = storeDirectory();
  const old = await startBackedUp(store.path, {
    secure: true,
    broker: { 'backup.chunk-bytes': '8 KiB', 'backup.interval-ms': '1h' },
  });
  const partitionRule = {
    principal: 'User:berlin',
    operation: 'READ',
    resourceType: 'topic',
    resourceName: 'orders',
    partitions: [0, 2],
  };
  let orders: Awaited<ReturnType<typeof readAll>>;
  {
    await using _ = old;
    const { client } = old;
    await client.admin.clusterConfig.alter({ config: { 'retention.ms': '30d' } });
    await client.admin.topics.create('orders', { partitions: 3, config: { 'max.message.bytes': '2 MiB' } });
    await client.admin.topics.create('empty', { partitions: 2 });
    await client.admin.users.set('billing', 'a long enough password');
    await client.admin.acls.create({
      principal: 'User:billing',
      operation: 'READ',
      resourceType: 'topic',
      resourceName: 'orders',
    });
    await client.admin.acls.create(partitionRule);
    await client.admin.quotas.set({ user: 'billing', consumeBytesPerSecond: 1_000_000 });
    await using producer = client.producer({ compression: 'lz4' });
    for (const [i, value] of numbered(0, 300, 200).entries()) {
      await producer.send({
        topic: 'orders',
        key: `key-${i}`,
        value,
        headers: { trace: `t${i}` },
        timestamp: Date.now() - i,
      });
      if (i % 100 === 50) await client.admin.backup.sync();
    }
    await client.admin.deleteRecords([{ topic: 'orders', partition: 1, beforeOffset: 7 }]);
    await client.admin.groups.reset('billing', 20, {
      partitions: [0, 1].map((partition) => ({ topic: 'orders', partition })),
    });
    orders = await readAll(client, 'orders');
    // The last records reach the store only because the node shuts down.
    await old.broker(1).stop();
  }

  await using fresh = await startBackedUp(store.path, { secure: true, brokers: 3 });
  const { admin } = fresh.client;
  const plan = await admin.backup.plan();
  assert.deepEqual(
    plan.topics.map(({ name, replicationFactor, offsetCount }) => [name, replicationFactor, offsetCount]),
    [
      ['empty', 3, 0],
      ['orders', 3, 293],
    ],
  );
  assert.deepEqual([plan.groupCount, plan.userCount, plan.aclCount, plan.quotaCount, plan.problems], [1, 1, 2, 1, []]);
  assert.deepEqual(await admin.topics.list(), []);
  assert.equal((await admin.backup.restore(plan.restoreId)).state, 'done');

  assert.deepEqual(await readAll(fresh.client, 'orders'), orders);
  assert.deepEqual(await offsetsOf(fresh.client, 'billing'), { 'orders-0': 20, 'orders-1': 20 });
  const settings = Object.fromEntries(
    (await admin.topics.describe('orders')).config.map(({ name, value }) => [name, value]),
  );
  assert.deepEqual(
    [settings['max.message.bytes'], settings['retention.ms']],
    [String(2 * 2 ** 20), String(30 * 86_400_000)],
  );
  assert.equal((await admin.quotas.list())[0]?.consumeBytesPerSecond, 1_000_000);
  assert.deepEqual((await admin.acls.list({ principal: 'User:berlin' }))[0]?.partitions, [0, 2]);
  await using billing = await connect({
    url: fresh.url,
    tls: { ca: fresh.security.ca },
    auth: { username: 'billing', password: 'a long enough password' },
  });
  assert.equal((await readAll(billing, 'orders')).length, 293);
  await assert.rejects(billing.admin.backup.plan({ topic: 'orders', as: 'mine' }), { code: 'UNAUTHORIZED' });
  await assert.rejects(admin.backup.plan(), { code: 'TOPIC_ALREADY_EXISTS' });

  await fresh.broker(await fresh.waitForLeader('orders', 1)).kill();
  await fresh.waitForActiveBrokers(2);
  assert.deepEqual(await readAll(fresh.client, 'orders'), orders);
});

test("a deleted topic is restored with its group's offsets, and a producer that outlived it loses nothing", async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, { topics: { orders: {} } });
  const { client } = fleet;
  await using producer = client.producer();
  await producer.send('orders', 'first');
  await client.admin.groups.reset('billing', 'latest', { partitions: [{ topic: 'orders', partition: 0 }] });
  await client.admin.backup.sync();
  await assert.rejects(client.admin.backup.plan({ topic: 'orders' }), { code: 'TOPIC_ALREADY_EXISTS' });
  await client.admin.topics.delete('orders');
  await client.admin.backup.sync();
  const [{ topics }] = await client.admin.backup.list();
  assert.deepEqual(
    topics.map(({ name, offsetCount, deletedTimeMs }) => [name, offsetCount, deletedTimeMs > 0]),
    [['orders', 1, true]],
  );

  await restore(client, { topic: 'orders' });
  await producer.send('orders', 'second');
  assert.deepEqual(await valuesOf(client, 'orders'), ['first', 'second']);
  assert.deepEqual(await offsetsOf(client, 'billing'), { 'orders-0': 1 });
  await assert.rejects(client.admin.backup.plan({ topic: 'other' }), { code: 'BACKUP_NOT_FOUND' });
});

test('a topic is restored to a time between two rounds, before its records were deleted', async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, {
    topics: { orders: {} },
    broker: { 'backup.interval-ms': '1h' },
  });
  const { client, clock } = fleet;
  await write(client, 'orders', numbered(0, 3));
  await client.admin.backup.sync();
  await write(client, 'orders', numbered(3, 5));
  const at = (await readAll(client, 'orders')).at(-1).timestampMs + 500;
  clock.advance(1_000);
  await write(client, 'orders', numbered(5, 9));
  await client.admin.topics.configure('orders', { config: { 'retention.ms': '-1' } });
  await client.admin.backup.sync();
  await client.admin.deleteRecords([{ topic: 'orders', partition: 0, beforeOffset: 8 }]);
  await client.admin.backup.sync();

  const { plan } = await restore(client, { topic: 'orders', as: 'then', at });
  assert.match(plan.notes.join(), /settings, users or access rules changed between/);
  await restore(client, { topic: 'orders', as: 'now' });
  assert.deepEqual(await valuesOf(client, 'then'), numbered(0, 5));
  assert.deepEqual(await readAll(client, 'now'), await readAll(client, 'orders'));
  await assert.rejects(client.admin.backup.plan({ topic: 'orders', as: 'never', at: 1_000 }), {
    code: 'BACKUP_NOT_FOUND',
  });
});

test("a time before this cluster's backup selects the backup of the cluster that it was restored from", async () => {
  using store = storeDirectory();
  let [clusterId, at] = ['', 0];
  {
    await using old = await startBackedUp(store.path, { topics: { orders: {} } });
    await write(old.client, 'orders', ['old']);
    at = await old.client.admin.backup.sync();
    [{ clusterId }] = await old.client.admin.backup.list();
  }
  await using fresh = await startBackedUp(store.path);
  fresh.clock.advance(60_000);
  const { backup } = fresh.client.admin;
  await restore(fresh.client);
  await backup.sync();
  assert.equal((await backup.plan({ topic: 'orders', as: 'copy', at })).clusterId, clusterId);
  const latest = await backup.plan({ topic: 'orders', as: 'copy' });
  assert.notEqual(latest.clusterId, clusterId);
  assert.ok(latest.notes.join().includes(clusterId));
});

test('an open transaction is aborted with its offsets, and its topics are readable at once', async () => {
  using store = storeDirectory();
  await using old = await startBackedUp(store.path, { topics: { in: {}, out: {} } });
  await write(old.client, 'in', numbered(0, 2));
  await using producer = old.client.transactionalProducer({ transactionalId: 'copier' });
  const copy = (offset: number, then = async () => {}) =>
    producer.transaction(async (transaction) => {
      await transaction.send('out', String(offset));
      await transaction.commitOffsets('copiers', [{ topic: 'in', partition: 0, offset: offset + 1 }]);
      await then();
    });
  await copy(0);
  let at = 0;
  await copy(1, async () => {
    at = await old.client.admin.backup.sync();
    await waitFor('the next millisecond', () => Date.now() > at + 1);
  });
  await old.client.admin.backup.sync();

  await using fresh = await startBackedUp(store.path);
  await restore(fresh.client, { at });
  await write(fresh.client, 'out', ['afterward']);
  assert.deepEqual(await valuesOf(fresh.client, 'out'), ['0', 'afterward']);
  assert.deepEqual(await offsetsOf(fresh.client, 'copiers'), { 'in-0': 1 });
});

test('a restore survives the loss of its coordinator, and a waiting group resumes at its restored offset', async () => {
  using store = storeDirectory();
  const values = numbered(0, 400, 50_000);
  {
    await using old = await startBackedUp(store.path, { topics: { orders: {} } });
    await write(old.client, 'orders', values);
    await old.client.admin.groups.reset('billing', 398, { partitions: [{ topic: 'orders', partition: 0 }] });
    await old.client.admin.backup.sync();
  }
  await using fresh = await startBackedUp(store.path, { brokers: 3 });
  const { backup } = fresh.client.admin;
  const { restoreId } = await backup.plan();
  const interrupted = new AbortController();
  await assert.rejects(
    backup.restore(restoreId, { signal: interrupted.signal, onProgress: () => interrupted.abort() }),
  );
  await fresh.broker(1).kill();
  const consumer = fresh.client.consumer({
    topic: 'orders',
    group: 'billing',
    from: 'latest',
    until: { count: 2 },
    value: codec.string,
  });
  assert.deepEqual(await Array.fromAsync(consumer, ({ value }) => value), values.slice(398));
  assert.equal((await backup.progress(restoreId)).state, 'done');
  assert.deepEqual(await valuesOf(fresh.client, 'orders'), values);
});
