/** Traffic, sizes, lag and transactions of a secured two-broker cluster, in its metrics and through the gateway. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { scrape } from './testing/scrape.ts';

let fleet: Fleet;
const value = 'x'.repeat(1_000);
const millisOf = ({ seconds, nanos }) => Number(seconds) * 1_000 + nanos / 1e6;
const brokers = () => scrape(fleet.broker(1).member.listeners.ops, fleet.broker(2).member.listeners.ops);
/** Reads one partition, because a consumer of several may subscribe again and be sent records twice. */
const read = (topic, partition = 0) =>
  Array.fromAsync(fleet.client.consumer({ assignment: [{ topic, partition }], from: 'earliest', until: 'end' }));
const seek = (group, topic, partition, offset) =>
  fleet.client.admin.groups.reset(group, offset, { partitions: [{ topic, partition }] });

before(async () => {
  const topics = { orders: { assignments: [[1], [2]] }, secret: { assignments: [[1, 2]] }, sales: { partitions: 1 } };
  const broker = { 'groups.partitions': 2, 'transactions.partitions': 1 };
  fleet = await startFleet({ secure: true, controllers: 1, brokers: 2, topics, settings: { broker } });
  await using producer = fleet.client.producer({ compression: 'none' });
  // An event time in the past must not count as lag.
  const timestamp = Date.now() - 86_400_000;
  await Promise.all([0, 0, 0, 1, 1].map((partition) => producer.send('orders', value, { partition, timestamp })));
  await producer.send('secret', value);
  for (const partition of [0, 1, 0, 1]) await read('orders', partition);
});

after(() => fleet[Symbol.asyncDispose]());

test('brokers count records and bytes by topic', async () => {
  const metrics = await brokers();
  const of = (name, topic) => metrics.sum(`fleetmq_topic_${name}`, { topic });
  assert.deepEqual([of('records_in_total', 'orders'), of('records_out_total', 'orders')], [5, 10]);
  assert.deepEqual([of('records_in_total', 'secret'), of('records_out_total', 'secret')], [1, 0]);
  const kilobytes = ['bytes_in_total', 'bytes_out_total', 'size_bytes'].map((name) => of(name, 'orders') / 1_000);
  assert.deepEqual(kilobytes.map(Math.floor), [5, 10, 5]);
  assert.equal(Math.floor(of('size_bytes', 'secret') / 1_000), 2, 'both replicas count');
});

test('the gateway adds up the sizes and current rates of topics', async () => {
  const { topics, missingBrokerIds } = await waitFor('a rate', async () => {
    await read('secret');
    const list = await fleet.client.admin.metrics.topics();
    return list.topics.some(({ topic, recordsOutPerSecond }) => topic === 'secret' && recordsOutPerSecond > 0) && list;
  });
  const sizes = topics.map(({ topic, sizeBytes }) => `${topic} ${Math.floor(sizeBytes / 1_000)}`);
  assert.deepEqual([sizes, missingBrokerIds], [['orders 5', 'sales 0', 'secret 1'], []]);
  assert.equal((await fleet.client.admin.metrics.topics({ prefix: 'sa' })).topics.length, 1);
});

test('a caller sees only the topics that it may describe, and throughput only with DESCRIBE on the cluster', async () => {
  const { users, acls } = fleet.client.admin;
  const auth = { username: 'alice', password: 'the password of alice' };
  await users.set(auth.username, auth.password);
  await acls.create({ principal: 'User:alice', operation: 'READ', resourceType: 'topic', resourceName: 'orders' });
  await using alice = await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth });
  const names = async () => (await alice.admin.metrics.topics()).topics.map(({ topic }) => topic);
  await waitFor('the ACL to reach a broker', async () => (await names()).length > 0);
  assert.deepEqual(await names(), ['orders']);
  await assert.rejects(alice.admin.metrics.throughput(), { code: 'UNAUTHORIZED' });
});

test('a group without members has lag in records and in time, in the metrics and in both calls', async () => {
  const { groups } = fleet.client.admin;
  await seek('billing', 'orders', 0, 1);
  await seek('billing', 'orders', 1, 2);
  const earliestMs = Date.now();
  await using producer = fleet.client.producer();
  await producer.send('orders', value, { partition: 1 });
  await seek('recent', 'orders', 1, 2);

  const metrics = await brokers();
  const labels = { group: 'billing', topic: 'orders' };
  assert.equal(metrics.sum('fleetmq_group_lag_records', labels), 3);
  assert.deepEqual(metrics.values('fleetmq_group_members', { group: 'billing' }), [0]);
  const [seconds] = metrics.values('fleetmq_group_lag_seconds', labels);
  assert.ok(seconds > 0 && seconds < process.uptime(), `${seconds}`);

  const [billing, recent] = await groups.list({ lag: true });
  assert.deepEqual([billing.lag, recent.lag], [3n, 1n]);
  assert.ok(millisOf(recent.lagTime) <= Date.now() - earliestMs + 1);
  assert.ok(millisOf(billing.lagTime) >= seconds * 1_000);
  const [older, newer] = (await groups.describe('billing')).lags.map(({ lagTime }) => millisOf(lagTime));
  assert.ok(older > newer, `${older} ${newer}`);
});

test('transactions are counted, and markers and aborted records are not lag in time', async () => {
  await using producer = fleet.client.transactionalProducer({ transactionalId: 'writer' });
  await producer.transaction(async (tx) => {
    await tx.send('sales', value);
    await waitFor('an open transaction', async () => (await brokers()).sum('fleetmq_broker_open_transactions') === 1);
    await waitFor('its age', async () => (await brokers()).sum('fleetmq_broker_oldest_transaction_age_seconds') > 0);
  });
  const failing = producer.transaction(async (tx) => {
    await tx.send('sales', value);
    throw new Error('roll back');
  });
  await assert.rejects(failing, /roll back/);
  await seek('audit', 'sales', 0, 1);

  const metrics = await brokers();
  const counts = ['committed', 'aborted'].map((outcome) =>
    metrics.sum('fleetmq_broker_transactions_total', { outcome }),
  );
  assert.deepEqual([...counts, metrics.sum('fleetmq_broker_open_transactions')], [1, 1, 0]);
  assert.deepEqual(metrics.values('fleetmq_group_lag_records', { group: 'audit' }), [3]);
  assert.deepEqual(metrics.values('fleetmq_group_lag_seconds', { group: 'audit' }), [0]);
});

test('the throughput history accounts for every record of both brokers, but not for internal topics', async () => {
  const { metrics } = fleet.client.admin;
  const nowMs = Date.now();
  const { samples } = await waitFor(
    'the interval to end',
    async () => {
      const throughput = await metrics.throughput();
      return throughput.samples.at(-1).timeMs > nowMs && throughput;
    },
    { intervalMs: 250 },
  );
  assert.equal(samples.length, 180);
  assert.equal(Math.round(samples.reduce((sum, { recordsInPerSecond }) => sum + recordsInPerSecond * 5, 0)), 9);
  await assert.rejects(metrics.throughput({ windowMs: 3_600_001 }), { code: 'INVALID_REQUEST' });
});

test('a deleted topic loses its series', async () => {
  await fleet.client.admin.topics.delete('sales');
  await waitFor('the series to go', async () => !(await brokers()).text.includes('topic="sales"'));
});

test('a broker that is down is named, and the others are still reported', async () => {
  await fleet.broker(2).kill();
  const { topics, missingBrokerIds } = await fleet.client.admin.metrics.topics({ prefix: 'orders' });
  assert.deepEqual([Math.floor(topics[0].sizeBytes / 1_000), missingBrokerIds], [3, [2]]);
  assert.deepEqual((await fleet.client.admin.metrics.throughput()).missingBrokerIds, [2]);
});
