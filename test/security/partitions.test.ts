/** Rules and token scopes that name partitions apply on every path. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { QueueService } from '@fleetmq/gen/client/queue';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import * as kafka from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { errorOf } from '../kafka/testing/wire-client.ts';
import { clientListeners, grantOf, outcomeOf, recordFor, startAccessCluster } from './testing/access-cluster.ts';
import { connectWithToken } from './testing/kafka-login.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
const { fleet } = cluster;
const { admin } = fleet.client;
const tls = { ca: fleet.security.ca };
const routes = { gateway: { url: fleet.url }, broker: { brokers: fleet.brokers } };
const deniedPartition = { code: 'UNAUTHORIZED', message: /topic "[^"]+" partition 0/ };
const deniedWhole = { code: 'UNAUTHORIZED', message: /as a whole/ };

let count = 0;
/** Creates a topic with two partitions, and a caller who may use only partition 1. */
async function limitedBy(limit: string, config = {}) {
  const topic = `divided-${count++}`;
  await admin.topics.create(topic, { partitions: 2, config });
  for (const partition of [0, 1]) await fleet.waitForLeader(topic, partition);
  const on = (partition = '') =>
    ['READ', 'WRITE'].map((operation) => `${operation} topic ${topic} ${partition}`.trim());
  const others = ['ALL group *', 'WRITE transactional_id *'];
  if (limit === 'a deny rule') {
    await admin.acls.create(on('0').map((text) => ({ principal: `User:${topic}`, allow: false, ...grantOf(text) })));
  }
  const user = await cluster.user(topic, ...on(limit === 'an allow rule' ? '1' : ''), ...others, 'CREATE token *');
  const scope = [...on('1'), ...others].map(grantOf);
  const { token } = limit === 'a scope' ? await fleet.client.createToken({ scope }) : user;
  return { topic, token, open: (listener = 'gateway') => connect({ ...routes[listener], tls, auth: { token } }) };
}

const read = { from: 'earliest', until: 'end', value: codec.string };
const valuesOf = (records) => Array.fromAsync(records, ({ partition, value }) => `${partition}:${value}`);
const stored = (topic: string) => valuesOf(fleet.client.consumer({ topic, ...read, isolation: 'uncommitted' }));

function callsOn(topic: string, partition: number, listener: string) {
  const topicPartition = { topic, partition };
  const record = { ...recordFor(topic), topicPartition };
  const query = { topics: [topic], partitions: [partition] };
  const header = { topic, partition, format: 'ndjson', loadId: 'raw' };
  const streaming = [
    [StreamingService.method.openQuery, { query }],
    [StreamingService.method.interactiveQuery, { action: { case: 'start', value: query } }],
    [StreamingService.method.subscribe, query],
    [StreamingService.method.loadChunk, { header }],
    [StreamingService.method.bulkLoad, { part: { case: 'header', value: header } }],
  ];
  return [
    [ProducerService.method.produce, record],
    [ProducerService.method.produceStream, record],
    [ConsumerService.method.fetch, { partitions: [{ topicPartition }] }],
    [ConsumerService.method.subscribe, { partitions: [{ topicPartition }] }],
    [ConsumerService.method.commitOffsets, { groupId: topic, offsets: [{ topicPartition }] }],
    ...(listener === 'gateway' ? streaming : []),
  ];
}

for (const limit of ['an allow rule', 'a deny rule', 'a scope']) {
  describe(`a caller limited by ${limit}`, () => {
    for (const listener of clientListeners) {
      test(`writes and reads only its partition at a ${listener}`, async () => {
        const { topic, open } = await limitedBy(limit);
        await using client = await open(listener);
        const producer = client.producer();
        const transactional = client.transactionalProducer({ transactionalId: topic });
        const writes = [
          (partition) => client.append(topic, partition, [{ value: 'a' }], { expectedOffset: 0 }),
          (partition) => producer.send({ topic, partition, value: 'b' }),
          (partition) => transactional.transaction((each) => each.send({ topic, partition, value: 'c' })),
        ];
        for (const write of writes) {
          await assert.rejects(write(0), deniedPartition);
          await write(1);
        }
        const expected = ['1:a', '1:b', '1:c'];
        assert.deepEqual(await stored(topic), expected);
        await fleet.client.append(topic, 0, [{ value: 'secret' }], { expectedOffset: 0 });
        const own = { ...read, assignment: [{ topic, partition: 1 }], isolation: 'uncommitted' };
        assert.deepEqual(await valuesOf(client.consumer(own)), expected);
        await assert.rejects(valuesOf(client.consumer({ ...read, topic })), deniedPartition);
        await assert.rejects(valuesOf(client.consumer({ topic, group: topic })), deniedWhole);
      });

      test(`is checked in each RPC at a ${listener}`, async () => {
        const { topic, token } = await limitedBy(limit);
        const { transport } = cluster.dial(listener, { token });
        for (const [method, request] of callsOn(topic, 1, listener)) {
          assert.doesNotMatch(await outcomeOf(transport, method, request), /^[A-Z]|errorCode/, method.name);
        }
        for (const [method, request] of callsOn(topic, 0, listener)) {
          assert.match(await outcomeOf(transport, method, request), /UNAUTHORIZED.*partition 0/, method.name);
        }
        const { pollJobs, listJobs, retryJobs } = QueueService.method;
        const { fetchBatch, deleteOffsets } = ConsumerService.method;
        for (const method of [pollJobs, listJobs, retryJobs, fetchBatch, deleteOffsets]) {
          const request = { topic, topics: [topic], queue: topic, groupId: topic };
          assert.match(await outcomeOf(transport, method, request), /UNAUTHORIZED.*as a whole/, method.name);
        }
      });
    }

    test('loads, queries and follows only its partition', async () => {
      const { topic, open } = await limitedBy(limit);
      await using client = await open();
      const options = { format: 'ndjson', loadId: 'same', key: 'text' };
      const load = (partition) => client.load(topic, Buffer.from('1\n2\n3\n'), { ...options, partition });
      await fleet.client.load(topic, Buffer.from('9\n'), { ...options, partition: 0 });
      await assert.rejects(load(undefined), deniedWhole);
      assert.deepEqual([(await load(1)).earlierRecords, (await load(1)).earlierRecords], [0, 3]);
      const query = (partitions) => valuesOf(client.query({ topic, partitions, value: codec.string }));
      assert.deepEqual(await query([1]), ['1:1', '1:2', '1:3']);
      await assert.rejects(query([1, 0]), deniedPartition);
      await assert.rejects(query(undefined), deniedWhole);
      await assert.rejects(Array.fromAsync(client.events({ topic })), deniedWhole);
      await using feed = client.events({ topic, partitions: [1], from: 'earliest' });
      const events = feed[Symbol.asyncIterator]();
      await events.next();
      assert.equal((await events.next()).value.record.partition, 1);
    });

    test('cannot add a job, whose ID would affect other partitions', async () => {
      const { topic, open } = await limitedBy(limit, { 'cleanup.policy': 'queue' });
      await using client = await open();
      await assert.rejects(client.producer().send({ topic, partition: 1, value: 'job' }), deniedWhole);
    });

    test('cannot open a table, and can check its own permissions', async () => {
      const { topic, open } = await limitedBy(limit, { 'cleanup.policy': 'compact' });
      await using client = await open();
      await assert.rejects(client.table(topic), deniedPartition);
      const extents = [{}, { partitions: [1, 0] }, { partitions: [1] }, { anyPartition: true }];
      const read = { operation: 'READ', resourceType: 'topic', resourceName: topic };
      const checks = extents.map((extent) => ({ ...read, ...extent }));
      assert.deepEqual(await client.checkPermissions(checks), [false, false, true, true]);
    });

    test("has the same limits in Kafka's protocol", async () => {
      const { topic: name, token } = await limitedBy(limit);
      using client = await connectWithToken(fleet, token);
      const partitions = [0, 1].map((index) => ({
        index,
        partition: index,
        partitionIndex: index,
        records: kafkaBatch([{ value: 'v' }]),
      }));
      const request = {
        acks: -1,
        timeoutMs: 20_000,
        transactionalId: null,
        groupId: name,
        topicData: [{ name, partitionData: partitions }],
        topics: [{ name, topic: name, partitions, partitionIndexes: [0, 1] }],
      };
      for (const api of [kafka.Produce, kafka.Fetch, kafka.OffsetCommit, kafka.OffsetDelete, kafka.DescribeProducers]) {
        // Later versions name topics by their IDs.
        const { responses, topics } = await client.call(api, request, Math.min(api.maxVersion, 8));
        const [result] = responses ?? topics;
        assert.deepEqual(
          (result.partitions ?? result.partitionResponses).map(errorOf),
          ['TOPIC_AUTHORIZATION_FAILED', api === kafka.Produce ? 'TOPIC_AUTHORIZATION_FAILED' : 'NONE'],
          api.name,
        );
      }
      await client.call(kafka.Produce, { ...request, topicData: [{ name, partitionData: [partitions[1]] }] }, 8);
      const enlist = { v3AndBelowTransactionalId: name, v3AndBelowTopics: [{ name, partitions: [0, 1] }] };
      const [{ resultsByPartition }] = (await client.call(kafka.AddPartitionsToTxn, enlist, 3))
        .resultsByTopicV3AndBelow;
      assert.deepEqual(
        resultsByPartition.map((each) => errorOf({ errorCode: each.partitionErrorCode })),
        ['TOPIC_AUTHORIZATION_FAILED', 'OPERATION_NOT_ATTEMPTED'],
      );
      assert.deepEqual(await stored(name), ['1:v']);
      const { topics } = await client.call(kafka.Metadata, {
        topics: [{ name }],
        includeTopicAuthorizedOperations: true,
      });
      const describeOnly = (1 << 8) | (1 << 10);
      assert.equal(topics[0].topicAuthorizedOperations, describeOnly);
    });
  });
}

for (const listener of clientListeners) {
  test(`a new deny rule ends only the streams of its partition at a ${listener}`, async () => {
    const { topic, token } = await limitedBy('nothing');
    const { consumer } = cluster.dial(listener, { token });
    const append = (partition, expectedOffset) =>
      fleet.client.append(topic, partition, [{ value: 'v' }], { expectedOffset });
    const streams = [];
    for (const partition of [0, 1]) {
      await append(partition, 0);
      const stream = consumer
        .subscribe({ partitions: [{ topicPartition: { topic, partition } }] })
        [Symbol.asyncIterator]();
      streams.push(stream);
      await nextBatch(stream);
    }
    const deny = (partition) =>
      admin.acls.create({ principal: `User:${topic}`, allow: false, ...grantOf(`READ topic ${topic} ${partition}`) });
    await deny(0);
    await assert.rejects(nextBatch(streams[0]), /partition 0: a deny rule applies/);
    await append(1, 1);
    await nextBatch(streams[1]);
    await deny(1);
    await assert.rejects(nextBatch(streams[1]), /partition 1: a deny rule applies/);
  });
}

async function nextBatch(stream): Promise<void> {
  for (;;) {
    const [result] = (await stream.next()).value.partitions;
    if (result?.errorMessage) throw new Error(result.errorMessage);
    if (result?.batches.length > 0) return;
  }
}

test("a token for a whole topic has only its creator's partitions", async () => {
  const { topic, open } = await limitedBy('an allow rule');
  await using creator = await open();
  const { token } = await creator.createToken({ scope: [grantOf(`WRITE topic ${topic}`)] });
  await using client = await connect({ url: fleet.url, tls, auth: { token } });
  await client.producer().send({ topic, partition: 1, value: 'v' });
  await assert.rejects(client.producer().send({ topic, partition: 0, value: 'v' }), deniedPartition);
  assert.ok(cluster.audit({ resourceName: topic, partition: 0 }).length > 0);
});

test("neither an older client nor Kafka's tools take a rule for partitions for a whole topic", async () => {
  const principal = 'User:listed';
  const whole = { principal, host: '*', allow: true, ...grantOf('READ topic listed') };
  await admin.acls.create([{ ...whole, partitions: [10, 2, 2] }, whole]);
  const limited = { ...whole, partitions: [2, 10] };
  assert.deepEqual(await admin.acls.list({ principal, resourceType: 'topic' }), [limited, whole]);

  const [sent] = (await cluster.root.admin.listAcls({ principal })).acls;
  assert.equal(sent.resourceType, 'partition');
  for (const call of ['createAcls', 'deleteAcls']) {
    await assert.rejects(cluster.root.admin[call]({ acls: [{ ...sent, partitions: [] }] }), /needs partitions/);
  }

  using tools = await connectWithToken(fleet, await cluster.login(fleet.security.user, fleet.security.password));
  const any = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
  const filter = { ...any, resourceNameFilter: null, hostFilter: null, principalFilter: principal };
  assert.equal((await tools.call(kafka.DeleteAcls, { filters: [filter] })).filterResults[0].matchingAcls.length, 1);
  assert.deepEqual((await tools.call(kafka.DescribeAcls, filter)).resources, []);
  assert.deepEqual(await admin.acls.list({ principal }), [limited]);
  assert.equal(await admin.acls.delete(limited), 1);
});

test('a mistake in the partitions is refused, instead of granting the whole topic', async () => {
  const mistakes = [
    [{ partitions: [] }, /one or more/],
    [{ partitions: new Set([0]) }, /one or more/],
    [{ partitions: [-1] }, /one or more/],
    [{ partitions: 0 }, /one or more/],
    [{ partition: 0 }, /use partitions/],
    [{ partitionId: 1 }, /use partitions/],
    [{ partitionIds: [0] }, /use partitions/],
    [{ partitions: Array.from({ length: 257 }, (_, index) => index) }, /256 partitions/],
    [{ partitions: [0], operation: 'ALL' }, /READ or WRITE/],
  ];
  for (const [fields, message] of mistakes) {
    const grant = { ...grantOf('READ topic orders'), ...fields };
    await assert.rejects(admin.acls.create({ principal: 'User:a', ...grant }), { code: 'INVALID_REQUEST', message });
    await assert.rejects(fleet.client.createToken({ scope: [grant] }), { code: 'INVALID_REQUEST', message });
  }
});
