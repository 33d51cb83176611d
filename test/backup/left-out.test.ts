/** Topics with `backup.enable=false`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { numbered, objectsOf, offsetsOf, restore, startBackedUp, storeDirectory, valuesOf, write } from './cluster.ts';

const leftOut = { 'backup.enable': 'false' };
const setBackup = ({ admin }, topic, isOn) =>
  admin.topics.configure(topic, { config: { 'backup.enable': String(isOn) } });

/** Returns a time at which the backup has a point of its own, and which has passed. */
async function sync({ client, clock }) {
  await client.admin.backup.sync();
  const { backupTimeMs } = await client.admin.backup.status();
  await waitFor('a later time', () => clock.wallMs() > backupTimeMs + 10);
  return backupTimeMs;
}

async function assertVerifies({ url }) {
  const { code, out, err } = await commandsFor(url).execute(['backup', 'verify']);
  assert.equal(code, 0, out + err);
}

test('writes leave the store alone, the status names the topic, and a restore creates it empty', async () => {
  using store = storeDirectory();
  {
    await using old = await startBackedUp(store.path, { topics: { beats: { config: leftOut }, orders: {} } });
    const { client } = old;
    const { backup } = client.admin;
    await using producer = client.transactionalProducer({ transactionalId: 'both' });
    await producer.transaction((transaction) =>
      transaction.send(['beats', 'orders'].map((topic) => ({ topic, value: 'together' }))),
    );
    await Array.fromAsync(client.consumer({ topic: 'beats', group: 'g', from: 'earliest', until: 'end' }));
    await sync(old);
    await sync(old);
    const objects = () => ['tails', 'chunks', 'points', 'metadata'].flatMap((kind) => objectsOf(store.path, kind));
    const before = objects();
    const untilMs = old.clock.wallMs() + 1_000;
    await waitFor('rounds with writes', async () => {
      await write(client, 'beats', ['beat']);
      return (await backup.status()).backupTimeMs > untilMs;
    });
    assert.deepEqual(objects(), before);
    assert.partialDeepStrictEqual(await backup.status(), { excludedTopics: ['beats'], laggingPartitionCount: 0 });
    const { out } = await commandsFor(old.url).execute(['backup', 'status']);
    assert.match(out, /up to date.*left out +beats/s);
  }
  await using fresh = await startBackedUp(store.path);
  const { client } = fresh;
  const { restoreId, notes, problems } = await client.admin.backup.plan();
  assert.match(notes.join(), /restored without records: beats\./);
  assert.deepEqual(problems, []);
  await client.admin.backup.restore(restoreId);
  assert.deepEqual([await valuesOf(client, 'beats'), await valuesOf(client, 'orders')], [[], ['together']]);
  assert.deepEqual(await offsetsOf(client, 'g'), { 'beats-0': 0 });
  assert.deepEqual((await client.admin.backup.status()).excludedTopics, ['beats']);
});

test('each time is restored by the setting that it had, and retention waits only while the backup is on', async () => {
  using store = storeDirectory();
  const broker = { 'backup.interval-ms': '1h', 'broker.retention-check-ms': 100 };
  await using fleet = await startBackedUp(store.path, {
    broker,
    topics: { t: { config: { 'segment.bytes': '4096' } } },
  });
  const { client } = fleet;
  let copies = 0;
  const restoredAt = async (timeMs) => {
    const as = `copy-${copies++}`;
    const { restoreId, notes } = await client.admin.backup.plan({ topic: 't', as, at: new Date(timeMs) });
    await client.admin.backup.restore(restoreId);
    return [await valuesOf(client, as), /without records|lack all that was written/.exec(notes.join())?.[0]];
  };
  await write(client, 't', ['saved']);
  const onMs = await sync(fleet);
  await setBackup(client, 't', false);
  await write(client, 't', numbered(0, 3, 3_000));
  await client.admin.topics.configure('t', { config: { 'retention.bytes': '1' } });
  await waitFor('retention, without a round', async () => (await valuesOf(client, 't')).length === 1);
  const offMs = await sync(fleet);
  await write(client, 't', ['meanwhile']);
  const kept = await valuesOf(client, 't');
  await setBackup(client, 't', true);
  const againMs = await sync(fleet);

  assert.deepEqual(await restoredAt(onMs + 1), [['saved'], 'lack all that was written']);
  assert.deepEqual(await restoredAt(offMs + 1), [[], 'without records']);
  assert.deepEqual(await restoredAt(againMs + 1), [kept, undefined]);
  await assertVerifies(fleet);
});

test('a row that is deleted and compacted away between two rounds does not return', async () => {
  using store = storeDirectory();
  const broker = { 'backup.interval-ms': '1h', 'broker.compaction-check-ms': 100 };
  const config = { 'cleanup.policy': 'compact', 'delete.retention.ms': '0', 'max.compaction.lag.ms': '100' };
  await using fleet = await startBackedUp(store.path, { broker, topics: { rows: { config } } });
  const { client } = fleet;
  await using producer = client.producer();
  // This row keeps the log's start in place, whose move would begin a new series anyway.
  await producer.send('rows', 'kept', { key: 'first' });
  await producer.send('rows', 'deleted', { key: 'ann' });
  await waitFor('a chunk with both rows', async () => {
    await sync(fleet);
    return objectsOf(store.path, 'chunks').some((path) => readFileSync(path).includes('deleted'));
  });
  await setBackup(client, 'rows', false);
  await producer.send('rows', null, { key: 'ann' });
  await waitFor('the tombstone to go', async () => {
    await producer.send('rows', 'kept', { key: 'bob' });
    return (await valuesOf(client, 'rows')).every((value) => value === 'kept');
  });
  await setBackup(client, 'rows', true);
  await sync(fleet);
  await restore(client, { topic: 'rows', as: 'copy' });
  assert.deepEqual(new Set(await valuesOf(client, 'copy')), new Set(['kept']));
});

test('earlier records expire from the store, and the status of an erasure lists the backup until then', async () => {
  using store = storeDirectory();
  const config = { erasable: 'true', 'max.compaction.lag.ms': '10min', 'segment.bytes': '4096' };
  const broker = { 'backup.retention-ms': '1h', 'backup.chunk-ms': '10min', 'broker.compaction-check-ms': 100 };
  await using fleet = await startBackedUp(store.path, { broker, topics: { t: { config } } });
  const { client } = fleet;
  const { topicId } = (await client.admin.topics.describe('t')).topic;
  const chunks = () => objectsOf(store.path, 'chunks').filter((path) => path.includes(topicId));
  await write(client, 't', numbered(0, 3, 3_000));
  await sync(fleet);
  await setBackup(client, 't', false);
  const { erasedAtMs } = await client.admin.erasureStatus('t');
  assert.notDeepEqual(chunks(), []);
  await waitFor('the backup to be no holder', async () => {
    fleet.clock.advance(600_000);
    await client.admin.backup.sync();
    const { holders } = await client.admin.erasureStatus('t', { erasedAtMs });
    return holders.every(({ kind }) => kind !== 'backup');
  });
  assert.deepEqual(chunks(), []);
  await assertVerifies(fleet);
});

test('the setting is refused where it cannot work', async () => {
  using store = storeDirectory();
  const tiered = { 'remote.storage.enable': 'true' };
  await using fleet = await startBackedUp(store.path, {
    topics: { beats: { config: leftOut }, old: { config: tiered } },
  });
  const { client } = fleet;
  const { admin } = client;
  await admin.queues.create('jobs');
  await admin.backup.sync();
  for (const [call, message] of [
    [() => setBackup(client, 'jobs', false), /does not apply to a queue/],
    [() => admin.queues.create('new', { config: leftOut }), /does not apply to a queue/],
    [() => setBackup(client, '__queues~state', false), /is an internal topic/],
    [() => setBackup(client, 'old', false), /conflicts with remote.storage.enable/],
    [() => admin.topics.configure('beats', { config: tiered }), /conflicts with remote.storage.enable/],
    [() => admin.backup.plan({ topic: 'old', as: 'copy', config: leftOut }), /conflicts with remote.storage.enable/],
    [() => admin.clusterConfig.alter({ config: leftOut }), /cannot be a cluster-wide default/],
  ])
    await assert.rejects(call(), { code: 'INVALID_CONFIG', message });
});
