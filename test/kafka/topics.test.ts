/** Topic definitions that were written for Kafka, and automatic creation. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { AdminService } from '@fleetmq/gen/controller/admin';
import {
  AlterConfigs,
  CreateTopics,
  DeleteRecords,
  DeleteTopics,
  DescribeConfigs,
  IncrementalAlterConfigs,
  Metadata,
  Produce,
} from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { createLogger } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { connectWire, errorOf } from './testing/wire-client.ts';

const log = [];
const logger = createLogger({ level: 'warn', destination: { write: (line) => void log.push(JSON.parse(line)) } });
const fleet = await startFleet({
  controllers: 1,
  brokers: 1,
  logger,
  settings: { gateway: { 'kafka.num-partitions': 2 } },
});
const { admin } = fleet.client;
const kafka = await connectWire(fleet.url);
after(async () => {
  kafka[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});

const entriesOf = (settings) => Object.entries(settings).map(([name, value]) => ({ name, value }));
const ownOf = ({ configs }) =>
  Object.fromEntries(configs.filter((each) => each.configSource === 1).map(({ name, value }) => [name, value]));
const resource = (resourceName) => ({ resourceType: 2, resourceName });
const describe = async (name) =>
  (await kafka.call(DescribeConfigs, { resources: [resource(name)], includeDocumentation: true })).results[0];
const use = async (name) =>
  (await kafka.call(Metadata, { topics: [{ name }], allowAutoTopicCreation: true })).topics[0];

async function create(name, settings = {}, { validateOnly = false, ...shape } = {}) {
  const topic = { name, numPartitions: -1, replicationFactor: -1, configs: entriesOf(settings), ...shape };
  return (await kafka.call(CreateTopics, { topics: [topic], validateOnly })).topics[0];
}

test('storage settings are reported back, are shown to have no effect, and can be changed', async () => {
  const settings = { 'compression.type': 'zstd', 'min.cleanable.dirty.ratio': '0.05', 'local.retention.ms': '1000' };
  assert.deepEqual(ownOf(await create('tuned', settings)), settings);
  const described = await describe('tuned');
  assert.deepEqual(ownOf(described), settings);
  assert.match(described.configs.find(({ name }) => name === 'compression.type').documentation, /^no effect/);
  const noted = (await admin.topics.describe('tuned')).config.filter(({ note }) => note.startsWith('no effect'));
  assert.deepEqual(
    noted.map(({ name }) => name),
    Object.keys(settings).sort(),
  );

  const alter = async (api, configs) =>
    errorOf((await kafka.call(api, { resources: [{ ...resource('tuned'), configs }] })).responses[0]);
  assert.equal(await alter(AlterConfigs, described.configs), 'NONE');
  assert.equal(await alter(AlterConfigs, entriesOf({ preallocate: 'true' })), 'NONE');
  const edits = [
    { name: 'preallocate', configOperation: 1 },
    { name: 'cleanup.policy', configOperation: 2, value: 'compact' },
  ];
  assert.equal(await alter(IncrementalAlterConfigs, [...edits, ...edits]), 'NONE');
  assert.deepEqual(ownOf(await describe('tuned')), { 'cleanup.policy': 'compact,delete' });
});

test("a value that another setting implies is not reported as the topic's own, because Kafka would refuse a copy", async () => {
  const settings = { 'flush.ms': '1000', 'message.timestamp.difference.max.ms': '5000' };
  await create('implied', settings);
  const described = await describe('implied');
  assert.deepEqual(ownOf(described), settings);
  assert.equal(described.configs.find(({ name }) => name === 'flush.policy').value, 'fsync');
});

test('an internal topic refuses an unsafe change, and a replacement that leaves out its cleanup policy', async () => {
  await admin.queues.create('jobs');
  await admin.queues.describe('jobs');
  const alter = async (api, configs) =>
    errorOf((await kafka.call(api, { resources: [{ ...resource('__queues~state'), configs }] })).responses[0]);
  const appended = [{ name: 'cleanup.policy', configOperation: 2, value: 'delete' }];
  assert.equal(await alter(IncrementalAlterConfigs, appended), 'INVALID_CONFIG');
  assert.equal(await alter(AlterConfigs, entriesOf({ 'segment.ms': '60000' })), 'INVALID_CONFIG');
  assert.equal(await alter(AlterConfigs, (await describe('__queues~state')).configs), 'NONE');
});

test('a value that Kafka accepts is reported as the nearest one that can apply', async () => {
  const longMax = '9223372036854775807';
  for (const [name, value, expected] of [
    ['max.message.bytes', '50000000', '15728640'],
    ['segment.bytes', '2147483647', '1073741824'],
    ['segment.bytes', '100', '4096'],
    ['segment.ms', '100', '1000'],
    ['segment.ms', longMax, longMax],
    ['segment.ms', '0', 'INVALID_CONFIG'],
    ['retention.ms', '0', '1'],
    ['retention.ms', '9223372036854775000', '-1'],
    ['retention.ms', '-2', 'INVALID_CONFIG'],
    ['retention.bytes', '-2', '-1'],
    ['max.compaction.lag.ms', longMax, longMax],
    ['min.insync.replicas', '2', '1'],
    ['cleanup.policy', 'delete, compact,delete', 'compact,delete'],
    ['cleanup.policy', '', 'delete'],
    ['cleanup.policy', ',', 'INVALID_CONFIG'],
    ['unclean.leader.election.enable', 'TRUE', 'false'],
    ['unclean.leader.election.enable', 'yes', 'INVALID_CONFIG'],
    ['errors.deadletterqueue.group.enable', 'true', 'false'],
  ]) {
    const result = await create('ranges', { [name]: value }, { validateOnly: true });
    assert.equal(result.errorCode === 0 ? ownOf(result)[name] : errorOf(result), expected, `${name}=${value}`);
  }
});

test('an empty cleanup.policy keeps every record, whatever the retention', async () => {
  const unlimited = { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' };
  assert.deepEqual(ownOf(await create('kept', { 'cleanup.policy': '', 'retention.ms': '1000' })), unlimited);

  await create('kept-later', { 'retention.bytes': '1000' });
  const configs = [{ name: 'cleanup.policy', configOperation: 3, value: 'delete' }];
  await kafka.call(IncrementalAlterConfigs, { resources: [{ ...resource('kept-later'), configs }] });
  assert.deepEqual(ownOf(await describe('kept-later')), unlimited);
});

test('a malformed or repeated entry changes nothing', async () => {
  assert.equal(
    errorOf(await create('gap', {}, { assignments: [{ partitionIndex: 1, brokerIds: [0] }] })),
    'INVALID_REPLICA_ASSIGNMENT',
  );
  assert.equal(errorOf(await create('huge', {}, { numPartitions: 100_001 })), 'POLICY_VIOLATION');
  await create('twice');
  const { responses } = await kafka.call(DeleteTopics, {
    topics: [{ name: 'twice' }, { name: 'twice' }, { name: null }],
  });
  assert.deepEqual(responses.map(errorOf), ['INVALID_REQUEST', 'INVALID_REQUEST']);
  assert.equal(errorOf(await describe('twice')), 'NONE');
});

test('a write reports where the log starts', async () => {
  const name = 'trimmed';
  await create(name, { 'retention.ms': '-1' });
  await waitFor('the first write', async () => typeof (await kafka.produce(name, [{ value: 'v' }])) === 'number');
  await kafka.call(DeleteRecords, { timeoutMs: 20_000, topics: [{ name, partitions: [{ offset: 1n }] }] });
  const topicData = [{ name, partitionData: [{ records: kafkaBatch([{ value: 'v' }]) }] }];
  const { responses } = await kafka.call(Produce, { acks: -1, timeoutMs: 20_000, topicData }, 11);
  assert.equal(responses[0].partitionResponses[0].logStartOffset, 1n);
});

test('the settings of more than 10,000 topics fit in one response', async () => {
  await create('many');
  const resources = new Array(10_001).fill({ ...resource('many'), configurationKeys: ['cleanup.policy'] });
  assert.equal((await kafka.call(DescribeConfigs, { resources })).results[10_000].configs[0].value, 'delete');
});

test('num.partitions applies wherever a Kafka client gives no count', async () => {
  assert.equal((await create('declared')).numPartitions, 2);
  assert.equal((await use('used')).partitions.length, 2);
  const resources = [{ resourceType: 4, resourceName: '0', configurationKeys: ['num.partitions'] }];
  assert.equal((await kafka.call(DescribeConfigs, { resources })).results[0].configs[0].value, '2');
});

test('a refusal without settings does not prevent automatic creation', async () => {
  assert.equal(errorOf(await create('three', {}, { replicationFactor: 3 })), 'INVALID_REPLICATION_FACTOR');
  assert.equal(errorOf(await create('zero', {}, { numPartitions: 0 })), 'INVALID_PARTITIONS');
  await assert.rejects(admin.topics.create('native-three', { replicationFactor: 3 }));
  for (const name of ['three', 'zero', 'native-three']) assert.equal(errorOf(await use(name)), 'NONE', name);
});

test('internal topics, and those that were refused with settings, are not created automatically', async () => {
  const misspelled = { 'retension.ms': '-1' };
  await create('misspelled', misspelled);
  await create('empty', { 'retention.ms': '-1' }, { numPartitions: 0 });
  await create('wide', { 'retention.ms': '-1' }, { replicationFactor: 3 });
  await assert.rejects(admin.topics.create('native', { config: misspelled }));
  const assertMissing = async () => {
    for (const name of ['misspelled', 'empty', 'wide', 'native', '__consumer_offsets', '__transactions']) {
      assert.equal(errorOf(await use(name)), 'UNKNOWN_TOPIC_OR_PARTITION', name);
    }
  };
  await assertMissing();
  assert.match(log.find(({ topic }) => topic === 'misspelled').reason, /retension.ms/);

  // Another gateway makes this call, and must learn of a refusal that only this one decided.
  const response = await fetch(`${fleet.url}/${AdminService.typeName}/CreateTopic`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'connect-protocol-version': '1' },
    body: JSON.stringify({ name: 'empty', automatic: true }),
  });
  assert.match((await response.json()).message, /number of partitions must be positive/);

  await create('tried', misspelled, { validateOnly: true });
  assert.equal(errorOf(await use('tried')), 'NONE');
  await create('corrected', misspelled);
  await admin.topics.create('corrected');
  await admin.topics.delete('corrected');
  assert.equal(errorOf(await use('corrected')), 'NONE');

  await fleet.controller(1).stop();
  await fleet.controller(1).start();
  await waitFor('the controller', async () => (await use('later')).errorCode === 0);
  await assertMissing();
});
