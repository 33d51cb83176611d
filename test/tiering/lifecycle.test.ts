/** How records move to the store, expire there, and are restored from it. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { numbered, objectsOf, readAll, restore, storeDirectory, valuesOf, write } from '../backup/cluster.ts';
import {
  offsetsOfObject,
  patiently,
  remoteObjects,
  startOf,
  startTiered,
  tiered,
  topic,
  untilOffloaded,
} from './cluster.ts';

const values = numbered(0, 100, 800);

test('an existing topic is tiered, and reads the same by offset and by time', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path, { config: { 'remote.storage.enable': 'false' } });
  const { client } = fleet;
  const times = Array.from({ length: 400 }, (_, i) => Date.now() - 100_000 + 10 * i + ((i * 7_919) % 300));
  await using producer = client.producer();
  for (const timestampMs of times) await producer.send({ topic, value: values[0], timestamp: timestampMs });
  const before = await readAll(client, topic);
  await client.admin.topics.configure(topic, { config: tiered });
  await untilOffloaded(client);
  for (const timestampMs of times.filter((_, i) => i % 7 === 0).reverse()) {
    const [{ offset }] = await client.admin.listOffsets(topic, new Date(timestampMs));
    assert.equal(
      offset,
      times.findIndex((each) => each >= timestampMs),
    );
  }
  assert.deepEqual(await readAll(client, topic), before);
});

test('retention and DeleteRecords apply to the whole log, and only deleted records leave the store', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path, { broker: { 'backup.retention-ms': '1s' } });
  const { client } = fleet;
  await write(client, topic, values);
  await untilOffloaded(client);
  await waitFor("the backup's copies to expire", () => objectsOf(store.path, 'chunks').length <= 3, patiently);
  assert.deepEqual(await valuesOf(client, topic), values);

  await client.admin.deleteRecords([{ topic, partition: 0, beforeOffset: 13 }]);
  assert.deepEqual(await valuesOf(client, topic), values.slice(13));

  await client.admin.topics.configure(topic, { config: { 'retention.bytes': '40000' } });
  await waitFor('the objects to expire', () => offsetsOfObject(remoteObjects(store.path)[0])[0] > 40, patiently);
  const start = await startOf(client);
  assert.ok(start <= 55, `the log starts at ${start}`);
  assert.deepEqual(await valuesOf(client, topic), values.slice(start));

  await client.admin.topics.configure(topic, { config: { 'retention.ms': '1' } });
  await waitFor(
    'an empty log',
    async () => (await startOf(client)) === 100 && remoteObjects(store.path).length === 0,
    patiently,
  );
});

test("a deleted topic's objects expire", async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path, { broker: { 'backup.retention-ms': '1s' } });
  await write(fleet.client, topic, values);
  await untilOffloaded(fleet.client);
  assert.notDeepEqual(remoteObjects(store.path), []);
  await fleet.client.admin.topics.delete(topic);
  await waitFor('the objects to expire', () => objectsOf(store.path, 'remote').length === 0, patiently);
});

test('turning it off needs consent, and then deletes only what has left the disk', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path);
  const { client } = fleet;
  await write(client, topic, values);
  await untilOffloaded(client);
  const off = { 'remote.storage.enable': 'false' };
  for (const change of [{ config: off }, { remove: ['remote.storage.enable'] }])
    await assert.rejects(
      client.admin.topics.configure(topic, change),
      /deletes the records that are only in the store/,
    );
  await client.admin.topics.configure(topic, { config: { ...off, 'remote.log.delete.on.disable': 'true' } });
  await waitFor('the deletion', async () => (await startOf(client)) > 80, patiently);
  assert.deepEqual((await valuesOf(client, topic)).slice(-5), values.slice(-5));
});

test('a restored topic is tiered before it opens, and does not depend on the old objects', async () => {
  using store = storeDirectory();
  const large = numbered(0, 300, 60_000);
  {
    await using old = await startTiered(store.path, {
      config: { 'local.retention.ms': '1', 'segment.bytes': '1 MiB' },
      broker: { 'backup.chunk-bytes': '4 MiB' },
    });
    await write(old.client, topic, large);
    await untilOffloaded(old.client);
    await old.client.admin.deleteRecords([{ topic, partition: 0, beforeOffset: 7 }]);
    await old.client.admin.backup.sync();
  }
  const oldCluster = join(remoteObjects(store.path)[0], '../../..');
  rmSync(join(oldCluster, 'chunks'), { recursive: true });
  const broker = { 'backup.chunk-bytes': '4 MiB', 'backup.interval-ms': '1h', 'broker.retention-check-ms': '1h' };
  await using fresh = await startTiered(store.path, { topics: {}, broker });
  assert.equal((await restore(fresh.client)).state, 'done');
  const [{ sizeBytes }] = await fresh.client.admin.listOffsets(topic, 'latest', { sizes: true });
  assert.ok(sizeBytes < 6_000_000, `${sizeBytes} bytes are local`);
  rmSync(oldCluster, { recursive: true });
  assert.equal(await startOf(fresh.client), 7);
  assert.deepEqual(await valuesOf(fresh.client, topic), large.slice(7));
});

test('a restore can turn tiering on, but not for compacted topics and queues', async () => {
  using store = storeDirectory();
  const topics = {
    [topic]: {},
    jobs: { config: { 'cleanup.policy': 'queue' } },
    users: { config: { 'cleanup.policy': 'compact' } },
  };
  {
    await using old = await startTiered(store.path, { topics });
    await write(old.client, topic, values);
    await old.client.admin.backup.sync();
  }
  await using fresh = await startTiered(store.path, { topics: {} });
  const { plan } = await restore(fresh.client, { config: { ...tiered, 'local.retention.ms': '1' } });
  assert.match(plan.notes.toSorted().join(), /space for them: events\..*jobs is not tiered.*users is not tiered/);
  await untilOffloaded(fresh.client);
  assert.deepEqual(await valuesOf(fresh.client, topic), values);
});

for (const limit of [{ 'local.retention.ms': '1' }, { 'local.retention.bytes': '1 KiB' }]) {
  test(`an idle topic with one large segment leaves the disk by ${Object.keys(limit)}`, async () => {
    using store = storeDirectory();
    await using fleet = await startTiered(store.path, {
      topics: { [topic]: {} },
      broker: { 'backup.chunk-bytes': '16 MiB' },
    });
    const { client } = fleet;
    const large = numbered(0, 30, 100_000);
    await using producer = client.producer();
    for (const value of large) await producer.send({ topic, value });
    await client.admin.backup.sync();
    await client.admin.topics.configure(topic, { config: { 'remote.storage.enable': 'true', ...limit } });
    await untilOffloaded(client);
    assert.deepEqual(await valuesOf(client, topic), large);
  });
}

test('a restore of many small partitions keeps little on the leaders and the followers', async () => {
  using store = storeDirectory();
  {
    await using old = await startTiered(store.path, { topics: { [topic]: { partitions: 40 } } });
    await using producer = old.client.producer();
    for (let partition = 0; partition < 40; partition++)
      await producer.send({ topic, partition, value: 'x'.repeat(900_000) });
    await old.client.admin.backup.sync();
  }
  const broker = { 'backup.interval-ms': '1h', 'broker.retention-check-ms': '1h' };
  await using fresh = await startTiered(store.path, { brokers: 2, topics: {}, broker });
  await fresh.client.admin.backup.sync();
  await restore(fresh.client, { config: { 'remote.storage.enable': 'true', 'local.retention.ms': '1' } });
  const replicas = [...fresh.broker(1).member.partitions.all()].filter((each) => each.topic === topic);
  assert.equal(replicas.length, 40);
  await waitFor('the evictions', () => replicas.filter(({ log }) => log.sizeBytes > 0).length <= 10, patiently);
});
