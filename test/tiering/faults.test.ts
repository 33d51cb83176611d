/** The only copy survives a failing store, repairs of the backup, unclean elections, older disks and a new URL. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { Restorer } from '../../services/broker/src/shell/backup/restoring/restorer.ts';
import { DiskHeadroom } from '../../services/broker/src/shell/disk-headroom.ts';
import { DirectoryStore } from '../../services/broker/src/stores/directory-store.ts';
import { numbered, objectsOf, readAll, restore, storeDirectory, valuesOf, write } from '../backup/cluster.ts';
import { offsetsOfObject, patiently, remoteObjects, startOf, startTiered, topic, untilOffloaded } from './cluster.ts';
import { breakStore } from './testing/old-records.ts';

const values = numbered(0, 60, 800);

async function fill({ client }, some = values) {
  await write(client, topic, some);
  await untilOffloaded(client);
  await client.admin.backup.sync();
}

test('one damaged response for each index and part does not stop a consumer', async (t) => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path);
  await fill(fleet);
  const { get } = DirectoryStore.prototype;
  const damaged = new Set();
  t.mock.method(DirectoryStore.prototype, 'get', async function (key, signal, range) {
    const bytes = await get.call(this, key, signal, range);
    if (range === undefined || !key.includes('/remote/') || damaged.has(key + range.start)) return bytes;
    damaged.add(key + range.start);
    return bytes.fill(0, -20);
  });
  assert.deepEqual(await valuesOf(fleet.client, topic), values);
  assert.ok(damaged.size > 2);
});

test('a corrupt or missing object is reported with its offsets, and is read once it is back', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path);
  await fill(fleet);
  const [, corrupt, , missing] = remoteObjects(store.path);
  const intact = new Map([corrupt, missing].map((path) => [path, readFileSync(path)]));
  writeFileSync(corrupt, readFileSync(corrupt).fill('?', 0, 1));
  rmSync(missing);
  const { problems } = await fleet.client.admin.backup.verify();
  assert.deepEqual(
    problems.map(({ startOffset, endOffset }) => [startOffset, endOffset]),
    [corrupt, missing].map(offsetsOfObject),
  );
  for (const [path, bytes] of intact) {
    const [start, end] = offsetsOfObject(path);
    const names = (error) =>
      error.code === 'BACKUP_CORRUPT' && error.message.includes(`offsets ${start} to ${end - 1} `);
    await waitFor(`the error for ${path}`, () => valuesOf(fleet.client, topic).then(() => false, names), patiently);
    writeFileSync(path, bytes);
  }
  assert.deepEqual(await waitFor('the records', () => valuesOf(fleet.client, topic), patiently), values);
});

test('a backup that starts again after losing its chunks and points still restores the remote log', async () => {
  using store = storeDirectory();
  {
    await using old = await startTiered(store.path);
    await fill(old);
    await old.broker(1).stop();
    for (const kind of ['chunks', 'tails', 'points']) for (const path of objectsOf(store.path, kind)) rmSync(path);
    await old.broker(1).start();
    await old.client.admin.backup.resume();
  }
  await using fresh = await startTiered(store.path, { topics: {} });
  await restore(fresh.client);
  assert.deepEqual(await valuesOf(fresh.client, topic), values);
});

test('an unclean election keeps the remote log, and ends the transaction whose marker was lost', async () => {
  using store = storeDirectory();
  const broker = { 'transactions.replication-factor': 1 };
  await using fleet = await startTiered(store.path, {
    brokers: 2,
    replicationFactor: 2,
    config: { 'min.insync.replicas': '1' },
    broker,
  });
  const { client } = fleet;
  const [ahead, behind] = (await client.admin.topics.describe(topic)).topic.partitions[0].replicas;
  await write(client, topic, values.slice(0, 1));
  await fleet.broker(behind).stop();
  {
    await using producer = client.transactionalProducer({ transactionalId: 'writer' });
    await producer.transaction(async (transaction) => {
      for (const value of values.slice(1)) await transaction.send({ topic, value });
    });
  }
  await untilOffloaded(client);
  await fleet.broker(ahead).stop();
  await fleet.broker(behind).start();
  const elect = () => client.admin.leaders.elect([{ topic, partition: 0, leaderId: behind, unsafeLoseRecords: true }]);
  await waitFor('the election', async () => (await elect())[0].leaderId === behind, patiently);
  const kept = await valuesOf(client, topic);
  assert.deepEqual(kept, values.slice(0, Math.max(45, kept.length)));

  await fleet.broker(ahead).start();
  const later = numbered(100, 130, 800);
  await fill(fleet, later);
  assert.deepEqual(await valuesOf(client, topic), [...kept, ...later]);
  await restore(client, { topic, as: 'copy' });
  assert.deepEqual(await readAll(client, 'copy'), await readAll(client, topic));
});

test('a cluster that continues from older disks never reads the objects of the history that it lost', async () => {
  using root = storeDirectory();
  const [store, folder, snapshot] = ['store', 'data', 'snapshot'].map((name) => join(root.path, name));
  for (const some of [values, numbered(100, 160, 500)]) {
    if (some !== values) cpSync(folder, snapshot, { recursive: true });
    await using fleet = await startTiered(store, { storage: { folder } });
    await fill(fleet, some);
  }
  await using older = await startTiered(store, { storage: { folder: snapshot } });
  await older.client.admin.backup.resume();
  const later = numbered(200, 260, 800);
  await fill(older, later);
  assert.deepEqual(await valuesOf(older.client, topic), [...values, ...later]);
});

test('a new backup.url is refused until it has the old records', async () => {
  using root = storeDirectory();
  const [oldStore, newStore, folder] = ['old', 'new', 'data'].map((name) => join(root.path, name));
  {
    await using fleet = await startTiered(oldStore, { storage: { folder } });
    await fill(fleet);
  }
  await using fleet = await startTiered(newStore, { storage: { folder } });
  const { client } = fleet;
  const later = numbered(100, 130, 800);
  await write(client, topic, later);
  for (const call of ['sync', 'resume'])
    await assert.rejects(
      client.admin.backup[call](),
      /lacks the only copy of records of events-0 before offset \d+\. They were written to file:.*old, so copy .* keep its own backup\.url/,
    );
  assert.equal(await startOf(client), 0);

  const [clusterId] = readdirSync(oldStore).filter((name) => !name.startsWith('.'));
  cpSync(join(oldStore, clusterId, 'remote'), join(newStore, clusterId, 'remote'), { recursive: true });
  renameSync(oldStore, `${oldStore}-gone`);
  await untilOffloaded(client);
  assert.deepEqual(await valuesOf(client, topic), [...values, ...later]);
});

test('offloading continues after a deposed coordinator has announced its term', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path);
  const { backup } = fleet.client.admin;
  await backup.sync();
  writeFileSync(join(store.path, (await backup.list())[0].clusterId, 'term'), '1');
  await fill(fleet);
  assert.deepEqual(await valuesOf(fleet.client, topic), values);
});

test('after a move, the backup uploads again what the copy missed', async () => {
  using root = storeDirectory();
  const [oldStore, newStore, folder] = ['old', 'new', 'data'].map((name) => join(root.path, name));
  {
    await using fleet = await startTiered(oldStore, { storage: { folder } });
    await fleet.client.admin.topics.create('orders', { partitions: 1, config: { 'segment.bytes': '4096' } });
    await write(fleet.client, 'orders', values);
    await fill(fleet);
  }
  cpSync(oldStore, newStore, { recursive: true, filter: (path) => !path.includes('/chunks/') });
  await using fleet = await startTiered(newStore, { storage: { folder } });
  const { backup } = fleet.client.admin;
  await backup.sync();
  await restore(fleet.client, { topic: 'orders', as: 'copy' });
  assert.deepEqual(await valuesOf(fleet.client, 'copy'), values);
});

/** Writes all values, and then gives the controller the disk that it had after the first `known`. */
async function withOlderController(root, known) {
  const [store, folder, copy] = ['store', 'data', 'copy'].map((name) => join(root, name));
  const controller = join(folder, 'controller-1');
  for (const [index, some] of [values.slice(0, known), values.slice(known)].entries()) {
    if (index === 1) cpSync(controller, copy, { recursive: true });
    await using fleet = await startTiered(store, { storage: { folder } });
    await fill(fleet, some);
  }
  rmSync(controller, { recursive: true });
  renameSync(copy, controller);
  return { store, folder };
}

for (const known of [0, 30]) {
  test(`controllers whose metadata is from before offset ${known} learn of the later objects again`, async () => {
    using root = storeDirectory();
    const { store, folder } = await withOlderController(root.path, known);
    await using fleet = await startTiered(store, { storage: { folder } });
    await waitFor('the old start', async () => (await startOf(fleet.client)) === 0, patiently);
    assert.deepEqual(await valuesOf(fleet.client, topic), values);
  });
}

test('if one of those objects is gone, readers skip only its offsets once deletions are resumed', async () => {
  using root = storeDirectory();
  const { store, folder } = await withOlderController(root.path, 30);
  const gone = remoteObjects(store).find((path) => offsetsOfObject(path)[1] > 32);
  const [start, end] = offsetsOfObject(gone);
  rmSync(gone);
  await using fleet = await startTiered(store, { storage: { folder } });
  await fleet.client.admin.backup.resume();
  rmSync(join(folder, 'broker-1', 'deletion-paused'));
  assert.deepEqual(await valuesOf(fleet.client, topic), values.toSpliced(start, end - start));
});

test('the backup does not resume in an emptied store until the lost records have been given up', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path);
  const { admin } = fleet.client;
  await fill(fleet);
  await fleet.broker(1).stop();
  rmSync(join(remoteObjects(store.path)[0], '../../..'), { recursive: true });
  await fleet.broker(1).start();
  await assert.rejects(admin.backup.resume(), /lacks the only copy.*remote\.log\.delete\.on\.disable=true/);
  await admin.topics.configure(topic, {
    config: { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' },
  });
  await waitFor('the backup', () => admin.backup.resume(), patiently);
  assert.deepEqual(await valuesOf(fleet.client, topic), values.slice(await startOf(fleet.client)));
});

test('a short response is retried, and counts as a truncation only if the listing agrees', async (t) => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path);
  await fill(fleet);
  const truncated = remoteObjects(store.path)[3];
  truncateSync(truncated, 20);
  const { get } = DirectoryStore.prototype;
  let shortResponses = 2;
  t.mock.method(DirectoryStore.prototype, 'get', async function (key, signal, range) {
    return range && shortResponses-- > 0 ? new Uint8Array(5) : get.call(this, key, signal, range);
  });
  await assert.rejects(valuesOf(fleet.client, topic), {
    code: 'BACKUP_CORRUPT',
    offset: offsetsOfObject(truncated)[0],
  });
});

test('while the store refuses uploads, the retries of a restore take no more of the disk', async (t) => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path, { topics: { [topic]: { partitions: 20 } } });
  const { client } = fleet;
  await using producer = client.producer();
  for (let partition = 0; partition < 20; partition++)
    await producer.send({ topic, partition, value: 'x'.repeat(900_000) });
  await client.admin.backup.sync();
  t.mock.getter(DiskHeadroom.prototype, 'freeBytes', () => 6_000_000);
  const polls = t.mock.method(Restorer.prototype, 'poll').mock;
  const copied = () =>
    [...fleet.broker(1).member.partitions.all()].filter((each) => each.topic === 'copy' && each.log?.endOffset > 0)
      .length;
  using outage = breakStore('is down');
  const restoring = restore(client, {
    topic,
    as: 'copy',
    config: { 'remote.storage.enable': 'true', 'local.retention.ms': '1' },
  });
  await waitFor('retries', () => copied() > 10 || (copied() === 10 && polls.callCount() > 15), patiently);
  assert.equal(copied(), 10);
  outage[Symbol.dispose]();
  assert.equal((await restoring).state, 'done');
});
