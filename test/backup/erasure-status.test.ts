/** The status of an erasure names a holder for every file and object that has the data, and keeps its first date. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { objectsOf, restore, startBackedUp, storeDirectory, write } from './cluster.ts';

const hourMs = 3_600_000;
const stepMs = hourMs / 4;
const broker = { 'backup.retention-ms': 4 * hourMs, 'backup.chunk-ms': 2 * stepMs, 'broker.compaction-check-ms': 100 };
const messages = { partitions: 1, config: { erasable: 'true', 'retention.ms': '-1', 'max.compaction.lag.ms': '2h' } };
const todos = { partitions: 1, config: { 'cleanup.policy': 'compact', 'delete.retention.ms': '1h' } };

function filesWith(directory, text) {
  try {
    return readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .filter((path) => readFileSync(path).includes(text));
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
    return filesWith(directory, text);
  }
}

async function writeAndErase(client) {
  const producer = client.producer({ compression: 'none' });
  for (const topic of ['messages', 'todos'])
    await producer.send(['ann', 'bob'].map((key) => ({ topic, key, value: `${key} in ${topic}` })));
  await client.admin.queues.create('mail', { partitions: 1 });
  const queue = client.queue('mail');
  await queue.add('bob in mail', { delayMs: 100 * hourMs });
  await queue.add('ann in mail');
  await client.admin.backup.sync();
  await client.admin.erase('messages', { key: 'ann' });
  await producer.send('todos', null, { key: 'ann' });
  const started = Promise.withResolvers();
  await using _worker = queue.work(() => started.resolve());
  await started.promise;
}

test('on three brokers and across a failover, the data has a holder while it exists, and none by the first date', async () => {
  using store = storeDirectory();
  using data = storeDirectory();
  const options = { brokers: 3, broker, topics: { messages, todos }, storage: { folder: data.path } };
  await using fleet = await startBackedUp(store.path, options);
  const { admin } = fleet.client;
  await writeAndErase(fleet.client);
  const open = new Map();
  for (const topic of ['messages', 'todos', 'mail']) {
    open.set(topic, await admin.erasureStatus(topic));
    assert.ok(open.get(topic).goneByMs < fleet.clock.wallMs() + 16 * hourMs);
    for (const { path } of [store, data]) assert.notDeepEqual(filesWith(path, `ann in ${topic}`), []);
  }

  /** The next step must not pass a holder's date, so this approaches it slowly until the holder is gone. */
  const check = async (topic, { erasedAtMs, goneByMs }) => {
    let holders = [];
    const isDue = ({ kind, untilMs }) => kind !== 'cache' && untilMs < fleet.clock.wallMs() + stepMs;
    await waitFor(
      () => `the removal of ${JSON.stringify(holders)}`,
      async () => {
        ({ holders } = await admin.erasureStatus(topic, { erasedAtMs }));
        const leftMs = Math.min(...holders.filter(isDue).map(({ untilMs }) => untilMs - fleet.clock.wallMs()));
        if (leftMs > 30_000 && leftMs < stepMs) fleet.clock.advance(Math.floor(leftMs / 4));
        return !holders.some(isDue);
      },
    );
    for (const path of filesWith(data.path, `ann in ${topic}`))
      assert.ok(
        holders.some(({ brokerId }) => path.includes(`broker-${brokerId}/`)),
        `${topic}: ${path}`,
      );
    for (const path of filesWith(store.path, `ann in ${topic}`))
      assert.ok(
        holders.some(({ kind }) => kind === 'backup'),
        path,
      );
    for (const { kind, untilMs, description } of holders) {
      const mayBeUnconfirmed = kind === 'disk' && untilMs === undefined && fleet.clock.wallMs() < goneByMs;
      assert.ok(untilMs <= goneByMs || mayBeUnconfirmed, `${topic}: ${description}`);
    }
    if (holders.length === 0) open.delete(topic);
  };
  for (let step = 0; open.size > 0; step++) {
    if (step === 2) {
      await fleet.broker(1).stop();
      const { holders, goneByMs } = await admin.erasureStatus('messages');
      assert.match(holders.find(({ brokerId }) => brokerId === 1).description, /is down/);
      assert.equal(goneByMs, undefined);
      await fleet.broker(1).start();
    }
    for (let round = 0; round < 3; round++) await admin.backup.sync();
    for (const [topic, first] of open) await check(topic, first);
    fleet.clock.advance(stepMs);
  }
});

test('what nothing removes has no date: an earlier backup, a kept log, unknown files and a broken store', async () => {
  using store = storeDirectory();
  using data = storeDirectory();
  {
    await using fleet = await startBackedUp(store.path, { topics: { messages } });
    await write(fleet.client, 'messages', ['ann', 'bob']);
    await fleet.client.admin.backup.sync();
  }
  const earlier = dirname(dirname(objectsOf(store.path, 'points')[0]));
  await using fleet = await startBackedUp(store.path, { storage: { folder: data.path } });
  const { admin } = fleet.client;
  const undated = async () => {
    const { holders } = await admin.erasureStatus('messages');
    assert.doesNotMatch(JSON.stringify(holders), new RegExp(`${basename(store.path)}|${basename(data.path)}`));
    return holders.filter(({ untilMs }) => untilMs === undefined).map(({ kind }) => kind);
  };
  await assert.rejects(undated(), { code: 'TOPIC_NOT_FOUND' });
  await restore(fleet.client);
  await admin.backup.sync();
  assert.deepEqual(await undated(), ['other-backup']);
  rmSync(earlier, { recursive: true });
  assert.deepEqual(await undated(), []);

  const { topicId } = (await admin.topics.describe('messages')).topic;
  mkdirSync(join(data.path, 'broker-1', 'kept', `${topicId}-0.1`), { recursive: true });
  writeFileSync(join(data.path, 'broker-1', 'partitions', `${topicId}-0`, 'segment.bak'), '');
  for (const path of objectsOf(store.path, 'metadata')) rmSync(path);
  assert.deepEqual(await undated(), ['set-aside', 'unknown-file', 'backup']);
});
