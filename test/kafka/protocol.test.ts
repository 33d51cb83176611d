/** Kafka's data path and connections, request by request. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { decodeResponse } from '@fleetmq/kafka';
import {
  ApiVersions,
  DeleteRecords,
  DescribeConfigs,
  Fetch,
  InitProducerId,
  ListOffsets,
  Metadata,
  Produce,
} from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { createLogger } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { connectWire, errorOf } from './testing/wire-client.ts';

const log = [];
const logger = createLogger({ level: 'debug', destination: { write: (line) => void log.push(JSON.parse(line)) } });
const fleet = await startFleet({
  controllers: 1,
  brokers: 3,
  logger,
  settings: { gateway: { 'kafka.buffer-bytes': '1 MiB' } },
});
const kafka = await connectWire(fleet.url);
after(async () => {
  kafka[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});

const create = (name, config = {}) =>
  fleet.client.admin.topics.create(name, { partitions: 1, config: { 'retention.ms': '-1', ...config } });
const valuesOf = (...values) => values.map((value) => ({ value }));

test("the broker's min.insync.replicas agrees with the one listed broker, and a topic's with its replicas", async () => {
  await create('agreeing');
  const resources = [
    { resourceType: 4, resourceName: '0', configurationKeys: ['min.insync.replicas'] },
    { resourceType: 2, resourceName: 'agreeing', configurationKeys: ['min.insync.replicas'] },
  ];
  const { results } = await kafka.call(DescribeConfigs, { resources });
  assert.deepEqual(
    results.map(({ configs }) => configs[0].value),
    ['1', '2'],
  );
});

test("requests for Confluent's registry API are pointed to the manual", async () => {
  for (const [method, path] of [
    ['GET', '/subjects'],
    ['POST', '/subjects/orders-value'],
    ['POST', '/subjects/orders-value/versions'],
    ['GET', '/schemas/ids/1'],
    ['PUT', '/config'],
  ]) {
    const headers = { 'content-type': 'application/vnd.schemaregistry.v1+json' };
    const response = await fetch(new URL(path, fleet.url), { method, headers, body: method === 'GET' ? null : '{}' });
    assert.equal(response.status, 404);
    assert.match((await response.json()).message, /coming-from-kafka\.html#schema-registries/);
  }
});

test('the cluster is one broker at the address that the client reached, and missing topics are created on request', async () => {
  const ask = (name, allowAutoTopicCreation) => kafka.call(Metadata, { topics: [{ name }], allowAutoTopicCreation });
  const { brokers, topics } = await ask('fresh', false);
  assert.deepEqual(brokers, [{ nodeId: 0, host: '127.0.0.1', port: Number(new URL(fleet.url).port), rack: null }]);
  assert.equal(errorOf(topics[0]), 'UNKNOWN_TOPIC_OR_PARTITION');
  const [{ partitions }] = (await ask('fresh', true)).topics;
  assert.deepEqual(
    partitions.map(({ leaderId, leaderEpoch, replicaNodes }) => [leaderId, leaderEpoch, replicaNodes]),
    [[0, -1, [0, 0, 0]]],
  );
  assert.equal(errorOf((await ask('no spaces', true)).topics[0]), 'INVALID_TOPIC_EXCEPTION');
});

test("Kafka's and FleetMQ's clients read each other's records at the same offsets", async () => {
  await create('shared');
  const headers = [
    ['none', null],
    ['empty', Buffer.of()],
    ['none', Buffer.from('again')],
  ];
  assert.equal(
    await kafka.produce('shared', [
      { key: 'k', value: 'from kafka', headers, timestampMs: 1_000 },
      { key: 'k', value: null },
    ]),
    0,
  );
  await fleet.client.producer({ compression: 'zstd' }).send('shared', 'own '.repeat(500));
  const own = await Array.fromAsync(
    fleet.client.consumer({ topic: 'shared', from: 'earliest', until: 'end', value: codec.string }),
  );
  assert.deepEqual(
    own.map(({ offset, value }) => [Number(offset), value?.slice(0, 10)]),
    [
      [0, 'from kafka'],
      [1, undefined],
      [2, 'own own ow'],
    ],
  );
  const { records } = await kafka.fetch('shared');
  assert.deepEqual(
    [records[0].headers, records[0].timestampMs, records[1].value, records[2].value.length],
    [headers, 1_000, null, 2_000],
  );
});

test('pipelined writes are stored and acknowledged in order, and a retried batch is stored once', async () => {
  await create('ordered');
  const producer = await kafka.call(InitProducerId, { transactionalId: null });
  const write = (baseSequence) => kafka.produce('ordered', valuesOf(`v${baseSequence}`), { ...producer, baseSequence });
  const sequences = Array.from({ length: 200 }, (_, index) => index);
  assert.deepEqual(await Promise.all(sequences.map(write)), sequences);
  assert.deepEqual([await write(198), await write(201)], [198, 'OUT_OF_ORDER_SEQUENCE_NUMBER']);
  assert.deepEqual(
    (await kafka.fetch('ordered')).values,
    sequences.map((each) => `v${each}`),
  );
});

test('a producer continues in a recreated topic, but no batch overtakes one that has failed', async () => {
  await create('reborn');
  const producer = await kafka.call(InitProducerId, { transactionalId: null });
  const write = (baseSequence) => kafka.produce('reborn', valuesOf(`v${baseSequence}`), { ...producer, baseSequence });
  assert.equal(await write(0), 0);
  await fleet.client.admin.topics.delete('reborn');
  assert.equal(await write(1), 'UNKNOWN_TOPIC_OR_PARTITION');
  await create('reborn');
  assert.equal(await write(2), 'NOT_LEADER_OR_FOLLOWER');
  assert.deepEqual(await Promise.all([1, 2, 3, 2].map(write)), [0, 1, 2, 1]);
});

test('a refused batch names all records that are at fault', async () => {
  await create('strict', { 'cleanup.policy': 'compact', 'message.timestamp.after.max.ms': '3600000' });
  const refusalOf = async (bad) => {
    const good = { key: 'k', value: 'v', timestampMs: Date.now() };
    const records = kafkaBatch([good, { ...good, ...bad }, good, { ...good, ...bad }]);
    const request = { acks: -1, transactionalId: null, topicData: [{ name: 'strict', partitionData: [{ records }] }] };
    const [result] = (await kafka.call(Produce, request, 11)).responses[0].partitionResponses;
    return `${errorOf(result)} ${result.recordErrors.map(({ batchIndex }) => batchIndex)}`;
  };
  assert.equal(await refusalOf({ key: null }), 'INVALID_RECORD 1,3');
  assert.equal(await refusalOf({ headers: new Array(100_001).fill(['h', null]) }), 'INVALID_RECORD 1,3');
  assert.equal(await refusalOf({ timestampMs: Date.now() + 86_400_000 }), 'INVALID_TIMESTAMP 1,3');
  assert.equal(await refusalOf({ timestampMs: 2 ** 50 }), 'INVALID_TIMESTAMP 1,3');
});

test('max.message.bytes applies to the size that the client sent', async () => {
  await create('small', { 'max.message.bytes': '10000' });
  const records = (count) => Array.from({ length: count }, () => ({ value: 'v', timestampMs: Date.now() }));
  assert.ok(kafkaBatch(records(1_100)).length < 10_000);
  assert.deepEqual(
    [await kafka.produce('small', records(1_100)), await kafka.produce('small', records(1_200))],
    [0, 'MESSAGE_TOO_LARGE'],
  );
});

test('a fetch continues past offsets without records, and needs a control record only at the end of the log', async () => {
  await create('gaps');
  const producer = fleet.client.transactionalProducer({ transactionalId: 'gaps' });
  const write = (value) => producer.transaction((transaction) => transaction.send('gaps', value));
  await write('a');
  for (let round = 0; round < 3; round++) {
    const failing = producer.transaction(async (transaction) => {
      await transaction.send('gaps', 'aborted');
      throw new Error('on purpose');
    });
    await assert.rejects(failing, /on purpose/);
  }
  await write('b');
  await waitFor('the last marker', async () => (await kafka.fetch('gaps', 8, { isolationLevel: 1 })).nextOffset === 10);
  const read = async (offset) => {
    const { values, nextOffset } = await kafka.fetch('gaps', offset, { isolationLevel: 1, maxBytes: 1 });
    return [...values, nextOffset];
  };
  assert.deepEqual([await read(0), await read(1), await read(9)], [['a', 1], ['b', 9], [10]]);
});

test('a full fetch is served whatever its session ID, and an incremental one is refused', async () => {
  const errorFor = async (sessionId, sessionEpoch) => errorOf(await kafka.call(Fetch, { sessionId, sessionEpoch }, 12));
  assert.deepEqual(
    [await errorFor(-1, -1), await errorFor(123, 0), await errorFor(123, 1)],
    ['NONE', 'NONE', 'FETCH_SESSION_ID_NOT_FOUND'],
  );
});

test('a refused write names its cause', async () => {
  await create('keyed', { 'cleanup.policy': 'compact' });
  const results = [
    await kafka.produce('keyed', valuesOf('no key')),
    await kafka.produce('missing', valuesOf('v')),
    await kafka.produce('keyed', [{ key: 'k', value: 'v' }], { acks: 2 }),
  ];
  assert.deepEqual(results, ['INVALID_RECORD', 'UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_REQUIRED_ACKS']);
  assert.deepEqual(
    [(await kafka.fetch('keyed')).values, (await kafka.fetch('keyed', 5)).error],
    [[], 'OFFSET_OUT_OF_RANGE'],
  );
});

test('with acks=0, writes survive an immediate close, and a failure closes the connection', async () => {
  await create('unacked');
  const request = (name) => ({
    acks: 0,
    topicData: [{ name, partitionData: [{ index: 0, records: kafkaBatch(valuesOf('v')) }] }],
  });
  using hasty = await connectWire(fleet.url);
  for (let count = 0; count < 50; count++) hasty.send(Produce, request('unacked'), 9);
  hasty.socket.end();
  await waitFor('all records', async () => (await kafka.fetch('unacked')).values.length === 50);
  using failing = await connectWire(fleet.url);
  failing.send(Produce, request('missing'), 9);
  await failing.closed;
});

test('a fetch waits for records, and by topic ID never returns those of a recreated topic', async () => {
  await create('polled');
  const [{ topicId }] = (await kafka.call(Metadata, { topics: [{ name: 'polled' }] })).topics;
  using reader = await connectWire(fleet.url);
  const waiting = reader.fetch('polled', 0, { maxWaitMs: 30_000, minBytes: 1 });
  await kafka.produce('polled', valuesOf('late'));
  assert.deepEqual((await waiting).values, ['late']);
  const byId = async () =>
    errorOf(
      (await kafka.call(Fetch, { topics: [{ topicId, partitions: [{ partitionMaxBytes: 1 }] }] })).responses[0]
        .partitions[0],
    );
  assert.equal(await byId(), 'NONE');
  await fleet.client.admin.topics.delete('polled');
  await create('polled');
  assert.equal(await byId(), 'UNKNOWN_TOPIC_ID');
});

test('a partition can be repeated thousands of times in ListOffsets', async () => {
  await create('repeated');
  await kafka.produce('repeated', [{ value: 'v' }]);
  const partitions = Array.from({ length: 6_001 }, (_, index) => ({ timestamp: index % 3 === 0 ? -1n : -2n }));
  const { topics } = await kafka.call(ListOffsets, { topics: [{ name: 'repeated', partitions }] });
  assert.deepEqual(
    topics[0].partitions.map(({ offset }) => offset),
    partitions.map(({ timestamp }) => timestamp + 2n),
  );
});

test('offsets are found by time, and records are deleted', async () => {
  await create('timed');
  await kafka.produce(
    'timed',
    [10, 30, 20].map((seconds) => ({ value: 'v', timestampMs: seconds * 1_000 })),
  );
  const find = async (timestamp) => {
    const [found] = (await kafka.call(ListOffsets, { topics: [{ name: 'timed', partitions: [{ timestamp }] }] }))
      .topics[0].partitions;
    return `${found.offset}@${found.timestamp}`;
  };
  assert.deepEqual(await Promise.all([-1n, -2n, -3n, 15_000n, 31_000n, 2n ** 62n].map(find)), [
    '3@-1',
    '0@-1',
    '1@30000',
    '1@30000',
    '-1@-1',
    '-1@-1',
  ]);
  const { topics } = await kafka.call(DeleteRecords, {
    topics: [{ name: 'timed', partitions: [{ offset: -1n }, { partitionIndex: 4, offset: 1n }] }],
  });
  assert.deepEqual(
    topics[0].partitions.map((each) => [errorOf(each), each.lowWatermark]),
    [
      ['NONE', 3n],
      ['UNKNOWN_TOPIC_OR_PARTITION', -1n],
    ],
  );
});

test('a later version of ApiVersions gets the supported versions', async () => {
  kafka.send(ApiVersions, {}, 99);
  const { body } = decodeResponse(ApiVersions, 0, await kafka.nextFrame());
  assert.deepEqual(
    [errorOf(body), body.apiKeys.find(({ apiKey }) => apiKey === 18).maxVersion],
    ['UNSUPPORTED_VERSION', 4],
  );
});

test('a bad request closes its own connection after the earlier responses, and the log says why', async () => {
  const cases = {
    '7fffffff': /exceeds kafka.request-bytes/,
    '0000000a 0063 0000 00000001 ffff': /API 99 is not supported/,
    '0000000e 0003 0001 00000001 ffff 7fffffff': /array elements/,
    '00000000': /ends inside a field/,
  };
  for (const [hex, reason] of Object.entries(cases)) {
    using client = await connectWire(fleet.url);
    const earlier = client.call(Metadata, { topics: [] });
    client.socket.write(Buffer.from(hex.replaceAll(' ', ''), 'hex'));
    assert.equal((await earlier).controllerId, 0);
    await client.closed;
    assert.match(log.findLast(({ message }) => message === 'Kafka connection closed').reason, reason);
  }
});

test('clients that announce large requests and stall do not hold up others, whose requests may exceed the buffer', async () => {
  await create('large');
  using stack = new DisposableStack();
  const connect = async () => stack.use(await connectWire(fleet.url));
  for (let count = 0; count < 5; count++) {
    const stalled = await connect();
    await stalled.call(ApiVersions, {});
    stalled.socket.write(Buffer.from('05000000ffff', 'hex'));
  }
  const writers = await Promise.all([1, 2, 3, 4].map(connect));
  const offsets = await Promise.all(writers.map((writer) => writer.produce('large', valuesOf(Buffer.alloc(900_000)))));
  assert.deepEqual(offsets.sort(), [0, 1, 2, 3]);
});

test('a partition without a leader is refused without waiting for one', async () => {
  await fleet.client.admin.topics.create('offline', { assignments: [[3]] });
  await fleet.client.admin.topics.create('online', { assignments: [[1]] });
  await fleet.broker(3).kill();
  await fleet.waitForActiveBrokers(2);
  const names = ['offline', 'online'];
  const topicData = names.map((name) => ({ name, partitionData: [{ records: kafkaBatch(valuesOf('v')) }] }));
  const { responses } = await kafka.call(Produce, { acks: -1, timeoutMs: 600_000, topicData }, 11);
  const { topics } = await kafka.call(ListOffsets, { topics: names.map((name) => ({ name, partitions: [{}] })) });
  for (const results of [responses.map((each) => each.partitionResponses[0]), topics.map((each) => each.partitions[0])])
    assert.deepEqual(results.map(errorOf), ['NOT_LEADER_OR_FOLLOWER', 'NONE']);
});

test('kafka.enabled=false closes Kafka connections, and the advertised address can be set', async () => {
  const start = (gateway) => startFleet({ controllers: 1, brokers: 1, logger, settings: { gateway } });
  await using off = await start({ 'kafka.enabled': false });
  using refused = await connectWire(off.url);
  await assert.rejects(refused.call(ApiVersions, {}), /closed/);
  await using named = await start({
    'kafka.advertise.client.host': 'kafka.example',
    'kafka.advertise.client.port': 9092,
  });
  using client = await connectWire(named.url);
  assert.deepEqual((await client.call(Metadata, { topics: [] })).brokers, [
    { nodeId: 0, host: 'kafka.example', port: 9092, rack: null },
  ]);
});
