/** Log sizes in ListOffsets and ListTopicUsage, and consumer lag in ListGroups, through the gateway of a two-broker cluster. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Client, createClient } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { MonitoringService } from '@fleetmq/gen/client/monitoring';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';

let fleet: Fleet;
let transport: LaneTransport;
let consumer: Client<typeof ConsumerService>;

before(async () => {
  // Partition 0 lives only on broker 1, and partition 1 only on broker 2.
  const topics = { orders: { assignments: [[1], [2]] }, idle: {} };
  const settings = { broker: { 'groups.partitions': 1, 'groups.replication-factor': 1 } };
  fleet = await startFleet({ controllers: 1, brokers: 2, topics, settings });
  transport = createLaneTransport({ baseUrl: fleet.url });
  consumer = createClient(ConsumerService, transport);
  await using producer = fleet.client.producer({ compression: 'none' });
  const partitions = [0, 0, 0, 0, 0, 1, 1, 1];
  await Promise.all(partitions.map((partition) => producer.send('orders', 'x'.repeat(1_000), { partition })));

  await commit('both', { 0: 1n, 1: 1n });
  await commit('only-0', { 0: 2n });
  await commit('only-1', { 1: 3n });
  await consumer.joinGroup({ groupId: 'uncommitted', topics: ['orders'] });
});

after(async () => {
  await transport.close();
  await fleet[Symbol.asyncDispose]();
});

function commit(groupId, byPartition) {
  const offsets = Object.entries(byPartition).map(([partition, offset]) => {
    return { topicPartition: { topic: 'orders', partition: Number(partition) }, offset };
  });
  return consumer.commitOffsets({ groupId, offsets });
}

async function lags(options) {
  const groups = await fleet.client.admin.groups.list(options);
  return Object.fromEntries(groups.map(({ groupId, lag }) => [groupId, lag]));
}

test('ListOffsets reports the size of each log at its leader', async () => {
  const targets = [{ topic: 'orders' }, { topic: 'orders', partition: 1 }, { topic: 'idle' }];
  const { partitions } = await consumer.listOffsets({ partitions: targets.map((each) => ({ topicPartition: each })) });
  assert.deepEqual(
    partitions.map(({ sizeBytes }) => sizeBytes / 1_000n),
    [5n, 3n, 0n],
  );
});

test('the group list has lag on request, also for groups without members', async () => {
  assert.deepEqual(await lags({ lag: true }), { both: 6n, 'only-0': 3n, 'only-1': 0n, uncommitted: undefined });
  assert.deepEqual(await lags({ prefix: 'both' }), { both: undefined });
});

test('every page of the group list has its lag', async () => {
  const found = [];
  for (let pageToken = '', page = 0; page < 2; page++) {
    const { groups, nextPageToken } = await consumer.listGroups({ includeLag: true, pageSize: 2, pageToken });
    found.push(groups.map(({ groupId, lag, lagTime }) => `${groupId} ${lag} ${lagTime !== undefined}`));
    pageToken = nextPageToken;
  }
  assert.deepEqual(found, [
    ['both 6 true', 'only-0 3 true'],
    ['only-1 0 true', 'uncommitted undefined false'],
  ]);
});

test('a stopped group lags in the partitions that it will read from the beginning', async (t) => {
  const { admin } = fleet.client;
  const topics = ['grown', 'recreated', 'awaited'];
  t.after(() => Promise.all(topics.map((topic) => admin.topics.delete(topic))));
  t.mock.method(console, 'warn', () => undefined);
  await using producer = fleet.client.producer();
  const create = (topic) => admin.topics.create(topic, { assignments: [[1]] });
  const send = (topic, partition, length) =>
    producer.send(Array.from({ length }, () => ({ topic, partition, value: 'x' })));
  await Promise.all([create('grown'), create('recreated')]);
  await Promise.all([send('grown', 0, 100), send('recreated', 0, 100)]);
  await using member = fleet.client.consumer({ group: 'stopped', topics, from: 'latest' });
  await member.start();
  await member.close();
  assert.deepEqual(await lags({ prefix: 'stopped', lag: true }), { stopped: 0n });

  await Promise.all([admin.topics.addPartitions('grown', 2), admin.topics.delete('recreated')]);
  await Promise.all([create('recreated'), create('awaited')]);
  await Promise.all([send('grown', 1, 20), send('recreated', 0, 3), send('awaited', 0, 1)]);
  await waitFor('the lag is listed', async () => (await lags({ prefix: 'stopped', lag: true })).stopped === 24n);
  const described = (await admin.groups.describe('stopped')).lags;
  assert.deepEqual(
    described.map(({ topicPartition: { topic, partition }, lag }) => `${topic}-${partition} ${lag}`).sort(),
    ['awaited-0 1', 'grown-0 0', 'grown-1 20', 'recreated-0 3'],
  );
  assert.equal((await Array.fromAsync(fleet.client.consumer({ group: 'stopped', topics, until: 'end' }))).length, 24);
  assert.equal((await admin.groups.describe('stopped')).lags.length, 4);
  assert.deepEqual(await lags({ prefix: 'stopped', lag: true }), { stopped: 0n });
  await admin.groups.delete('stopped');
});

test('topic usage is added up across brokers, page by page', async () => {
  const monitoring = createClient(MonitoringService, transport);
  const first = await monitoring.listTopicUsage({ pageSize: 2 });
  const second = await monitoring.listTopicUsage({ pageSize: 2, pageToken: first.nextPageToken });
  assert.deepEqual(
    [first, second].map(({ topics }) => topics.map(({ topic }) => topic)),
    [['__groups', 'idle'], ['orders']],
  );
  assert.deepEqual([second.topics[0].sizeBytes / 1_000n, second.nextPageToken], [8n, '']);
  await assert.rejects(monitoring.getThroughput({ window: { seconds: 3_601n } }), { code: 'INVALID_REQUEST' });
});

test('lag is absent only for the groups that depend on an unreachable leader', async () => {
  const coordinator = await fleet.waitForLeader('__groups', 0);
  await fleet.broker(coordinator === 1 ? 2 : 1).kill();
  const reachable = coordinator === 1 ? { 'only-0': 3n } : { 'only-1': 0n };
  const unknown = { both: undefined, 'only-0': undefined, 'only-1': undefined, uncommitted: undefined };
  assert.deepEqual(await lags({ lag: true }), { ...unknown, ...reachable });
});
