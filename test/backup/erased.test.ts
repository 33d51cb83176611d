/** What has left the brokers leaves the store too, however quiet its topic is, and earlier times stay restorable until then. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { objectsOf, readAll, restore, startBackedUp, storeDirectory, valuesOf } from './cluster.ts';

const broker = { 'backup.chunk-ms': 1_000, 'backup.retention-ms': 4_000, 'broker.compaction-check-ms': 200 };
const erasable = { erasable: 'true', 'retention.ms': '-1', 'max.compaction.lag.ms': '1000' };
const patient = { timeoutMs: 120_000, retryErrors: true };

const holders = (directory, text) =>
  ['chunks', 'tails'].flatMap((kind) => objectsOf(directory, kind)).filter((path) => readFileSync(path).includes(text));
const rewritten = (directory) => objectsOf(directory, 'chunks').filter((path) => path.endsWith('-r'));

test('an erased record, a deleted row and a finished job leave an idle backup, which restores everything else', async () => {
  using store = storeDirectory();
  const topics = { messages: { config: erasable }, todos: { config: { 'cleanup.policy': 'compact' } } };
  const expected = {};
  {
    await using fleet = await startBackedUp(store.path, { broker, topics });
    const { client } = fleet;
    const producer = client.producer({ compression: 'none' });
    for (const topic in topics)
      await producer.send(['ann', 'bob'].map((key) => ({ topic, key, value: `${key} in ${topic}` })));
    await client.admin.queues.create('mail', { partitions: 1 });
    const queue = client.queue('mail');
    await queue.add('ann in a job before');
    await queue.add('bob in a job', { delayMs: 86_400_000 });
    await queue.add('ann in a job after');
    await client.admin.backup.sync();
    for (const text of ['messages', 'todos', 'a job before', 'a job after'])
      assert.notDeepEqual(holders(store.path, `ann in ${text}`), []);

    await client.admin.erase('messages', { key: 'ann' });
    await producer.send('todos', null, { key: 'ann' });
    queue.work(() => undefined);
    const left = () => holders(store.path, 'ann in');
    await waitFor(
      () => `the removal of ${left()}`,
      () => left().length === 0,
      patient,
    );
    for (const topic in topics) expected[topic] = await readAll(client, topic);
    assert.deepEqual((await client.admin.backup.verify()).problems, []);
  }
  await using restored = await startBackedUp(store.path);
  await restore(restored.client);
  for (const topic in topics) assert.deepEqual(await readAll(restored.client, topic), expected[topic]);
  assert.deepEqual(await valuesOf(restored.client, 'mail'), ['bob in a job']);
});

test('only the chunk with an erased record is rewritten, and a restore to an earlier time still has that record', async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, {
    broker: { ...broker, 'backup.retention-ms': 3_600_000 },
    topics: { messages: { config: erasable } },
  });
  const { client } = fleet;
  const keys = ['ann', 'bob', 'cy'];
  for (const [index, key] of keys.entries()) {
    await client.producer().send('messages', key, { key });
    await waitFor('its chunk', () => objectsOf(store.path, 'chunks').length > index);
  }
  const at = new Date(fleet.clock.wallMs());
  await client.admin.backup.sync();
  await client.admin.erase('messages', { key: 'bob' });
  const { erasedAtMs } = await client.admin.erasureStatus('messages');
  const statusOf = () => client.admin.erasureStatus('messages', { erasedAtMs });
  await waitFor('the erasure', async () => (await statusOf()).holders.every(({ kind }) => kind !== 'disk'));
  fleet.clock.advance(900_000);
  await waitFor('the rewrite', () => rewritten(store.path).length > 0);
  for (let round = 0; round < 3; round++) await client.admin.backup.sync();
  assert.deepEqual(
    rewritten(store.path).map((path) => Number(basename(path).split('-')[3])),
    [1],
  );
  await restore(client, { topic: 'messages', as: 'earlier', at });
  assert.deepEqual(await valuesOf(client, 'earlier'), keys);
});
