/** What a backup does when its store fails, its objects are damaged or expire, or a second cluster writes to it. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { producerGivingUpOn } from '../../packages/client/src/testing/deadlines.ts';
import { numbered, objectsOf, readAll, restore, startBackedUp, storeDirectory, valuesOf, write } from './cluster.ts';

const eager = { 'broker.retention-check-ms': '100ms', 'broker.compaction-check-ms': '100ms' };
const startOf = async ({ admin }, topic: string) => (await admin.listOffsets(topic, 'earliest'))[0].offset;
const offsetsInName = (path: string) => /-(\d{16})-(\d{16})-/.exec(path).slice(1).map(Number);
const rangesOf = (problems) =>
  problems.map(({ topic, partition, startOffset, endOffset }) => [topic, partition, startOffset, endOffset]);

/** Backs up 50 records in about ten chunks and a tail. */
async function backedUpOrders(directory: string) {
  await using old = await startBackedUp(directory, {
    topics: { orders: {} },
    broker: { 'backup.chunk-bytes': '4 KiB', 'backup.interval-ms': '1h' },
  });
  const values = numbered(0, 50, 800);
  await write(old.client, 'orders', values.slice(0, 49));
  await old.client.admin.backup.sync();
  await write(old.client, 'orders', values.slice(49));
  await old.client.admin.backup.sync();
  return values;
}

test('missing and truncated objects are reported with their offsets, and a partial restore skips them', async () => {
  using store = storeDirectory();
  const values = await backedUpOrders(store.path);
  const [, missing, , truncated] = objectsOf(store.path, 'chunks');
  rmSync(missing);
  truncateSync(truncated, statSync(truncated).size - 10);
  const [lost, cut] = [offsetsInName(missing), offsetsInName(truncated)];

  await using fresh = await startBackedUp(store.path);
  const { backup } = fresh.client.admin;
  const plan = await backup.plan();
  assert.deepEqual(rangesOf(plan.problems), [
    ['orders', 0, ...lost],
    ['orders', 0, ...cut],
  ]);
  assert.ok(rangesOf((await backup.verify()).problems).some((range) => range.join() === ['orders', 0, ...lost].join()));
  await assert.rejects(backup.restore(plan.restoreId), { code: 'BACKUP_CORRUPT' });
  assert.deepEqual(await fresh.client.admin.topics.list(), []);

  const { state, problems } = await backup.restore(plan.restoreId, { partial: true });
  assert.deepEqual(
    [state, rangesOf(problems)],
    [
      'done',
      [
        ['orders', 0, ...lost],
        ['orders', 0, cut[1] - 1, cut[1]],
      ],
    ],
  );
  const kept = [...values.entries()].filter(
    ([offset]) => (offset < lost[0] || offset >= lost[1]) && offset !== cut[1] - 1,
  );
  assert.deepEqual(
    (await readAll(fresh.client, 'orders')).map(({ offset, value }) => [offset, value]),
    kept,
  );
});

test('a log that ends with skipped offsets is not taken for an older disk', async () => {
  using store = storeDirectory();
  await backedUpOrders(store.path);
  for (const path of [...objectsOf(store.path, 'tails'), ...objectsOf(store.path, 'chunks')]) rmSync(path);
  await using fresh = await startBackedUp(store.path);
  await restore(fresh.client, {}, true);
  await fresh.client.admin.backup.sync();
  await fresh.broker(1).stop();
  await fresh.broker(1).start();
  await assert.doesNotReject(fresh.client.admin.backup.sync());
});

test('a corrupt record blocks the restore, which resumes once the object is back', async () => {
  using store = storeDirectory();
  const values = await backedUpOrders(store.path);
  const chunk = objectsOf(store.path, 'chunks')[2];
  const intact = readFileSync(chunk);
  writeFileSync(chunk, Buffer.from(intact).fill('?', intact.length - 100, intact.length - 99));
  const last = offsetsInName(chunk)[1] - 1;

  await using fresh = await startBackedUp(store.path);
  const { backup } = fresh.client.admin;
  assert.deepEqual(rangesOf((await backup.verify()).problems), [['orders', 0, last, last + 1]]);
  const { state, problems, plan } = await restore(fresh.client);
  assert.deepEqual([state, rangesOf(problems)], ['blocked', [['orders', 0, last, last + 1]]]);
  const { restoreIds, blockedRestoreIds } = await backup.status();
  assert.deepEqual([restoreIds, blockedRestoreIds], [[plan.restoreId], [plan.restoreId]]);
  await using stack = new AsyncDisposableStack();
  const producer = await producerGivingUpOn(stack, fresh.url, 'NOT_AVAILABLE');
  await assert.rejects(producer.send('orders', 'too early'), /being restored/);

  writeFileSync(chunk, intact);
  assert.equal((await backup.restore(plan.restoreId)).state, 'done');
  assert.deepEqual(await valuesOf(fresh.client, 'orders'), values);
});

test('after verification finds corruption, a cluster uploads the corrupt partition and the metadata again', async () => {
  using store = storeDirectory();
  const values = numbered(0, 50, 800);
  {
    await using old = await startBackedUp(store.path, {
      topics: { orders: {}, intact: {} },
      broker: { 'backup.chunk-bytes': '4 KiB', 'backup.interval-ms': '1h' },
    });
    const { admin } = old.client;
    for (const topic of ['orders', 'intact']) await write(old.client, topic, values);
    await admin.backup.sync();
    const chunksOf = async (topic: string) => {
      const { topicId } = (await admin.topics.describe(topic)).topic;
      return objectsOf(store.path, 'chunks').filter((path) => path.includes(topicId));
    };
    const untouched = await chunksOf('intact');
    const chunk = (await chunksOf('orders'))[2];
    for (const path of [chunk, ...objectsOf(store.path, 'metadata')]) {
      const bytes = readFileSync(path);
      writeFileSync(path, bytes.fill('?', bytes.length - 20, bytes.length - 19));
    }
    assert.notDeepEqual((await admin.backup.verify()).problems, []);
    await admin.backup.sync();
    assert.deepEqual(await chunksOf('intact'), untouched);
  }
  await using fresh = await startBackedUp(store.path);
  assert.equal((await restore(fresh.client)).state, 'done');
  assert.deepEqual(await valuesOf(fresh.client, 'orders'), values);
});

test('while the store is down, writes succeed and retention waits', async () => {
  using parent = storeDirectory();
  const store = join(parent.path, 'store');
  const config = { 'segment.bytes': '4 KiB', 'retention.bytes': '4 KiB' };
  await using fleet = await startBackedUp(store, {
    topics: { orders: { config }, control: { config: { ...config, 'retention.bytes': '-1' } } },
    broker: eager,
  });
  const { client } = fleet;
  await write(client, 'control', numbered(0, 20, 800));
  // A broker learns what it may delete in the round after the upload.
  for (let round = 0; round < 2; round++) await client.admin.backup.sync();

  renameSync(store, `${store}.away`);
  writeFileSync(store, 'not a directory');
  await waitFor('the problem', async () => (await client.admin.backup.status()).problem?.includes(store));
  await write(client, 'orders', numbered(0, 20, 800));
  await assert.rejects(client.admin.backup.sync(), { code: 'BACKUP_STORE_FAILED' });
  // This shows that retention has run since.
  await client.admin.topics.configure('control', { config: { 'retention.bytes': '1' } });
  await waitFor('retention of what was backed up', async () => (await startOf(client, 'control')) > 0);
  assert.equal(await startOf(client, 'orders'), 0);

  rmSync(store);
  renameSync(`${store}.away`, store);
  await waitFor('retention after the outage', async () => (await startOf(client, 'orders')) > 0);
  const [{ topics }] = await client.admin.backup.list();
  assert.equal(topics.length, 2);
  assert.deepEqual((await client.admin.backup.verify()).problems, []);
});

test("a compacted topic's backup stays small, and a deleted topic's objects expire", async () => {
  using store = storeDirectory();
  const config = { 'cleanup.policy': 'compact', 'segment.bytes': '4 KiB' };
  const broker = { ...eager, 'backup.retention-ms': '1s', 'backup.interval-ms': '100ms' };
  await using fleet = await startBackedUp(store.path, {
    topics: { prices: { config }, gone: { config: { 'segment.bytes': '4 KiB' } } },
    broker,
  });
  const { client } = fleet;
  await write(client, 'gone', numbered(0, 20, 800));
  await using producer = client.producer();
  for (const [i, value] of numbered(0, 300, 500).entries())
    await producer.send({ topic: 'prices', key: `key-${i % 3}`, value });
  await client.admin.backup.sync();
  const { topicId } = (await client.admin.topics.describe('gone')).topic;
  assert.ok(objectsOf(store.path, 'chunks').some((path) => path.includes(topicId)));
  await client.admin.topics.delete('gone');

  const isSmall = () => {
    const chunks = objectsOf(store.path, 'chunks');
    const bytes = chunks.reduce((sum, path) => sum + Number(path.split('-').at(-1)), 0);
    return bytes < 30_000 && !chunks.some((path) => path.includes(topicId));
  };
  await waitFor('expiry', isSmall);
  assert.deepEqual((await client.admin.backup.verify()).problems, []);
  await assert.rejects(client.admin.backup.plan({ topic: 'gone' }), { code: 'BACKUP_NOT_FOUND' });
  await restore(client, { topic: 'prices', as: 'copy' });
  const latest = new Map((await readAll(client, 'copy')).map(({ key, offset }) => [key, offset]));
  assert.deepEqual(Object.fromEntries(latest), { 'key-0': 297, 'key-1': 298, 'key-2': 299 });
});

test('the backup continues without the controllers', async () => {
  using store = storeDirectory();
  {
    await using old = await startBackedUp(store.path, { brokers: 2, topics: { orders: {} } });
    await using producer = old.client.producer();
    await producer.send('orders', 'before');
    await old.controller(1).kill();
    await producer.send('orders', 'after');
    await old.client.admin.backup.sync();
  }
  await using fresh = await startBackedUp(store.path);
  await restore(fresh.client);
  assert.deepEqual(await valuesOf(fresh.client, 'orders'), ['before', 'after']);
});

test('a copy of a node stops backing up, and the original is restored', async () => {
  using directory = storeDirectory();
  const [store, original, copy] = ['store', 'original', 'copy'].map((name) => join(directory.path, name));
  {
    await using first = await startBackedUp(store, { storage: { folder: original }, topics: { orders: {} } });
    await write(first.client, 'orders', ['shared']);
  }
  cpSync(original, copy, { recursive: true });
  await using fleet = await startBackedUp(store, { storage: { folder: original } });
  await write(fleet.client, 'orders', ['original']);
  await fleet.client.admin.backup.sync();

  await using twin = await startBackedUp(store, { storage: { folder: copy } });
  await write(twin.client, 'orders', ['copy']);
  await waitFor('the copy to stop', async () =>
    /backup.url of its own/.test((await twin.client.admin.backup.status()).problem),
  );
  await write(fleet.client, 'orders', ['later']);
  await fleet.client.admin.backup.sync();
  await restore(fleet.client, { topic: 'orders', as: 'restored' });
  assert.deepEqual(await valuesOf(fleet.client, 'restored'), ['shared', 'original', 'later']);
});

test('turning backup on uploads what exists, with as many objects for 200 partitions as for 2', async () => {
  const counts = [];
  for (const partitions of [2, 200]) {
    using directory = storeDirectory();
    const [store, storage] = [join(directory.path, 'store'), { folder: join(directory.path, 'data') }];
    {
      await using before = await startBackedUp(store, { storage, settings: {}, topics: { orders: { partitions } } });
      assert.equal(await before.client.admin.backup.status(), undefined);
      await assert.rejects(before.client.admin.backup.list(), { code: 'INVALID_CONFIG' });
      await before.client
        .producer()
        .send(numbered(0, 200).map((value, i) => ({ topic: 'orders', partition: i % partitions, value })));
    }
    await using fleet = await startBackedUp(store, { storage, broker: { 'backup.interval-ms': '1h' } });
    await fleet.client.admin.backup.sync();
    assert.equal((await fleet.client.admin.backup.list())[0].topics[0].offsetCount, 200);
    counts.push([objectsOf(store, 'chunks').length, objectsOf(store, 'tails').length <= 3]);
  }
  assert.deepEqual(counts, [
    [0, true],
    [0, true],
  ]);
});
