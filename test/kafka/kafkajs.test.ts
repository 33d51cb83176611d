/** An unmodified KafkaJS against a test cluster, as an application's own tests would use it. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import kafkajs from 'kafkajs';

const { Kafka, CompressionTypes, ConfigResourceTypes, AssignerProtocol, Partitioners, logLevel } = kafkajs;
const fleet = await startFleet({
  controllers: 1,
  brokers: 1,
  settings: { broker: { 'groups.partitions': 2, 'transactions.partitions': 1 } },
});
const kafka = new Kafka({ brokers: fleet.kafkaBrokers, logLevel: logLevel.NOTHING });
const open = [];
after(async () => {
  await Promise.all(open.map((each) => each.disconnect()));
  await fleet[Symbol.asyncDispose]();
});

async function connected(client) {
  open.push(client);
  await client.connect();
  return client;
}

const admin = await connected(kafka.admin());
const producerOf = (options = {}) =>
  connected(kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, ...options }));

async function consume(groupId, topic, seen) {
  const consumer = await connected(kafka.consumer({ groupId, heartbeatInterval: 100, maxWaitTimeInMs: 100 }));
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void seen.push(String(message.value)) });
  return consumer;
}

test("a group shares partitions, shows in FleetMQ's tools, and leaves its offsets to FleetMQ's own client", async () => {
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 4 }] });
  const seen = [[], []];
  const consumers = await Promise.all(seen.map((each) => consume('billing', 'orders', each)));
  const describe = () => fleet.client.admin.groups.describe('billing');
  await waitFor('an even assignment', async () => {
    const { group, members } = await describe();
    return group.state === 'stable' && members.every(({ assignment }) => assignment.length === 2);
  });
  const producer = await producerOf();
  const messages = Array.from({ length: 100 }, (_, index) => ({ key: `k${index}`, value: `${index}` }));
  await producer.send({ topic: 'orders', messages, compression: CompressionTypes.GZIP });
  await waitFor('all commits', async () => (await describe()).group.lag === 0n && seen.flat().length >= 100);
  assert.deepEqual([new Set(seen.flat()).size, seen.map((each) => each.length > 0)], [100, [true, true]]);

  const own = () => fleet.client.consumer({ group: 'billing', topic: 'orders', until: 'end', value: codec.string });
  await assert.rejects(Array.fromAsync(own()), { code: 'INCONSISTENT_PROTOCOL' });
  await assert.rejects(admin.deleteGroups(['billing']));
  await Promise.all(consumers.map((consumer) => consumer.disconnect()));
  await producer.send({ topic: 'orders', messages: [{ value: 'later' }] });
  assert.deepEqual(
    (await Array.fromAsync(own())).map(({ value }) => value),
    ['later'],
  );
});

test("Kafka's tools see and reset the groups of FleetMQ's own client", async () => {
  await admin.createTopics({ topics: [{ topic: 'events', numPartitions: 2 }] });
  await fleet.client.producer().send('events', 'one', { partition: 0 });
  {
    await using consumer = fleet.client.consumer({ group: 'own', topic: 'events', from: 'earliest' });
    await consumer[Symbol.asyncIterator]().next();
    const [{ state, protocolType, members }] = (await admin.describeGroups(['own'])).groups;
    const { assignment } = AssignerProtocol.MemberAssignment.decode(members[0].memberAssignment);
    assert.deepEqual([state, protocolType, assignment], ['Stable', 'consumer', { events: [0, 1] }]);
  }
  await admin.setOffsets({ groupId: 'own', topic: 'events', partitions: [{ partition: 0, offset: '1' }] });
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'own', topics: ['events'] });
  assert.equal(partitions.find(({ partition }) => partition === 0).offset, '1');
  assert.ok((await admin.listGroups()).groups.some(({ groupId }) => groupId === 'own'));
  await admin.deleteGroups(['own']);
  assert.equal((await admin.describeGroups(['own'])).groups[0].state, 'Dead');
});

test('a consumer gets only the committed transactions of one producer', async () => {
  await admin.createTopics({ topics: [{ topic: 'ledger', numPartitions: 1 }] });
  const producer = await producerOf({ transactionalId: 'ledger', maxInFlightRequests: 1, idempotent: true });
  for (const outcome of ['commit', 'abort', 'commit', 'abort', 'commit']) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'ledger', messages: [{ value: outcome }] });
    await transaction[outcome]();
  }
  const seen = [];
  await consume('auditor', 'ledger', seen);
  await waitFor('three records', () => seen.length >= 3);
  assert.deepEqual(seen, ['commit', 'commit', 'commit']);
});

test('topics and their settings are managed, and a setting that FleetMQ lacks is refused', async () => {
  const entries = (settings) => Object.entries(settings).map(([name, value]) => ({ name, value }));
  const create = (topic, settings) =>
    admin.createTopics({ topics: [{ topic, numPartitions: 1, configEntries: entries(settings) }] });
  const resource = { type: ConfigResourceTypes.TOPIC, name: 'managed' };
  const overrides = async () => {
    const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: false });
    return resources[0].configEntries
      .filter(({ isDefault }) => !isDefault)
      .map(({ configName, configValue }) => `${configName}=${configValue}`);
  };
  assert.equal(
    await create('managed', { 'retention.ms': '9223372036854775807', 'message.timestamp.type': 'CreateTime' }),
    true,
  );
  assert.deepEqual(
    [await create('managed', {}), await overrides()],
    [false, ['message.timestamp.type=CreateTime', 'retention.ms=-1']],
  );
  await assert.rejects(
    create('other', { 'max.decompressed.message.bytes': '1000' }),
    ({ errors }) => errors[0].type === 'INVALID_CONFIG',
  );
  await admin.alterConfigs({ resources: [{ ...resource, configEntries: entries({ 'cleanup.policy': 'compact' }) }] });
  assert.deepEqual(await overrides(), ['cleanup.policy=compact']);
  await admin.createPartitions({ topicPartitions: [{ topic: 'managed', count: 3 }] });
  await assert.rejects(admin.createPartitions({ topicPartitions: [{ topic: 'managed', count: 3 }] }), {
    type: 'INVALID_PARTITIONS',
  });
  assert.equal((await admin.fetchTopicOffsets('managed')).length, 3);
  await admin.deleteTopics({ topics: ['managed'] });
  assert.ok(!(await admin.listTopics()).includes('managed'));
});

test("the broker's settings include the advertised address", async () => {
  const resource = { type: ConfigResourceTypes.BROKER, name: '0', configNames: ['advertised.listeners'] };
  const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: false });
  assert.equal(resources[0].configEntries[0].configValue, `PLAINTEXT://${new URL(fleet.url).host}`);
});

test('an idempotent producer loses nothing after a send that was partly refused', async () => {
  await fleet.client.admin.topics.create('partly', { partitions: 2, config: { 'max.message.bytes': '2048' } });
  const producer = await producerOf({ idempotent: true });
  const send = (...values) =>
    producer.send({ topic: 'partly', messages: values.map((value, partition) => ({ value, partition })) });
  for (const value of 'ab') await assert.rejects(send(value, 'x'.repeat(3_000)));
  for (const value of 'cd') await send(value);
  const stored = fleet.client.consumer({ topic: 'partly', from: 'earliest', until: 'end', value: codec.string });
  assert.deepEqual(await Array.fromAsync(stored, ({ value }) => value), [...'abcd']);
});
