/** Clients that merely wait make their coordinators write records, but cause no uploads. Real changes still do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import kafkajs from 'kafkajs';
import { objectsOf, offsetsOf, restore, startBackedUp, storeDirectory, write } from './cluster.ts';

test('waiting clients of every kind upload nothing, and a new offset or job is uploaded without a sync', async () => {
  using store = storeDirectory();
  const broker = { 'backup.interval-ms': '500ms', 'groups.session-timeout-ms': '3s', 'groups.heartbeat-ms': '200ms' };
  const topics = { orders: {}, stock: { config: { 'cleanup.policy': 'compact' } } };
  await using fleet = await startBackedUp(store.path, { brokers: 3, topics, broker });
  await using clients = new AsyncDisposableStack();
  const { client } = fleet;
  const { admin } = client;
  await write(client, 'orders', ['a', 'b']);
  await admin.queues.create('emails');
  const emails = client.queue('emails');
  await emails.add('later', { delayMs: 3_600_000 });
  await emails.schedule('digest', { cron: '0 0 29 2 *' }, 'digest');
  clients.use(emails.work(() => undefined));
  clients.use(await client.table('stock'));
  const producer = clients.use(client.transactionalProducer({ transactionalId: 'billing-1' }));
  await producer.transaction((transaction) => transaction.send('orders', 'c'));
  const member = client.consumer({ topic: 'orders', group: 'billing', from: 'earliest' });
  const consumed = Array.fromAsync(member);
  clients.defer(() => member.close().then(() => consumed));

  const kafka = new kafkajs.Kafka({ brokers: fleet.kafkaBrokers, logLevel: kafkajs.logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'legacy', heartbeatInterval: 200, maxWaitTimeInMs: 200 });
  clients.defer(() => consumer.disconnect());
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({ autoCommit: false, eachMessage: async () => undefined });
  const commit = (offset) => consumer.commitOffsets([{ topic: 'orders', partition: 0, offset }]);

  const cursors = {};
  const call = async (method, request) => {
    const body = JSON.stringify({ ...request, wait: '0.1s', cursor: cursors[method] });
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${fleet.url}/fleetmq.v1.MessageService/${method}`, { method: 'POST', headers, body });
    const result = await response.json();
    assert.equal(response.status, 200, JSON.stringify(result));
    cursors[method] = result.cursor;
  };
  const poll = () =>
    Promise.all([
      call('Work', { queue: 'emails' }),
      call('Pull', { topic: 'orders', group: 'web' }),
      commit('1'),
      producer.transaction(async () => undefined),
    ]);
  const pollUntilBackupTime = async (afterMs) => {
    const timeMs = (await admin.backup.status()).backupTimeMs + afterMs;
    await waitFor('more rounds', async () => (await poll()) && (await admin.backup.status()).backupTimeMs > timeMs);
  };
  const uploads = () => [...objectsOf(store.path, 'tails'), ...objectsOf(store.path, 'chunks')];

  await waitFor('the offsets of all groups', async () => {
    await poll();
    const offsets = await Promise.all(['billing', 'web'].map((group) => offsetsOf(client, group)));
    return offsets.every((each) => each['orders-0'] >= 3);
  });
  await admin.backup.sync();
  await pollUntilBackupTime(2_000);
  const before = uploads();
  const points = objectsOf(store.path, 'points').length;
  await pollUntilBackupTime(4_000);
  assert.deepEqual(uploads(), before);
  // One point in 60 intervals is written in any case.
  assert.ok(objectsOf(store.path, 'points').length <= points + 1);

  await commit('2');
  await emails.add('also later', { delayMs: 3_600_000 });
  const changedAtMs = Date.now();
  await waitFor('the next round', async () => (await admin.backup.status()).backupTimeMs > changedAtMs);
  await restore(client, { topic: 'orders', as: 'copy' });
  await restore(client, { topic: 'emails', as: 'letters' });
  assert.equal((await offsetsOf(client, 'legacy'))['copy-0'], 2);
  await waitFor('both jobs', async () => (await admin.queues.describe('letters')).delayed === 2);
});
