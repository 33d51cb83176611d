/**
 * The calls that read a topic from a cursor, or whose partitions the server fills in. Each `read` yields the partition of every
 * record that it receives, and `denied` for a partition that is refused alone.
 */
import { once } from 'node:events';
import { get } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { createClient } from '@connectrpc/connect';
import { KeyService } from '@fleetmq/gen/client/keys';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import * as kafka from '@fleetmq/kafka/messages';
import { errorOf } from '../../kafka/testing/wire-client.ts';
import type { AccessCluster } from './access-cluster.ts';
import { connectWithToken } from './kafka-login.ts';

export const key = 'k';
const selection = { keys: [Buffer.from(key)] };

export function stubsOf(cluster: AccessCluster, token: string) {
  const { transport, consumer } = cluster.dial('gateway', { token });
  return {
    fleet: cluster.fleet,
    token,
    consumer,
    brokerConsumer: cluster.dial('broker', { token }).consumer,
    messages: createClient(MessageService, transport),
    keys: createClient(KeyService, transport),
    streaming: createClient(StreamingService, transport),
  };
}

async function firstOf(stream) {
  for await (const response of stream) return response;
  throw new Error('the stream has ended without a response');
}

/** Returns a cursor of each kind at the start of a topic, which must be empty and have one partition. */
export async function cursorsAtStart({ messages, consumer, streaming }, topic: string) {
  return {
    watch: (await messages.history({ topic })).newer,
    pull: (await messages.pull({ topic, wait: {} })).cursor,
    fetchBatch: (await consumer.fetchBatch({ topics: [topic] })).cursor,
    subscribe: (await firstOf(consumer.subscribe({ partitions: entriesOf(topic, [0]) }))).cursor,
    events: (await firstOf(streaming.subscribe({ topics: [topic] }))).cursor,
  };
}

function entriesOf(topic: string, partitions: number[]) {
  return partitions.map((partition) => ({ topicPartition: { topic, partition } }));
}

const partitionsOf = ({ messages }) => messages.map(({ partition }) => partition);

export async function* watch({ messages, topic, signal }, feed, options = {}) {
  for await (const { updates } of messages.watch({ feeds: [{ topic, ...feed }], ...options }, { signal })) {
    for (const update of updates) {
      if (update.error !== undefined) throw update.error;
      yield* partitionsOf(update);
    }
  }
}

export async function* serverSentEvents({ fleet, token, topic, signal }, lastEventId: string) {
  const url = `${fleet.url}/fleetmq.v1.MessageService/Watch?topic=${topic}&keys=${key}`;
  const headers = { authorization: `Bearer ${token}`, 'last-event-id': lastEventId };
  const request = get(url, { ca: fleet.security.ca, headers, signal });
  const [response] = await once(request, 'response');
  request.on('error', () => undefined);
  if (response.statusCode !== 200) throw await json(response);
  for await (const line of createInterface(response).on('error', () => undefined)) {
    if (!line.startsWith('data: ')) continue;
    const data = JSON.parse(line.slice('data: '.length));
    if (data.code !== undefined) throw data;
    yield* partitionsOf(data);
  }
}

async function* pull({ messages, topic, signal }, request) {
  for (let { cursor } = request; ;) {
    const response = await messages.pull({ topic, ...request, cursor }, { signal });
    cursor = response.cursor;
    yield* partitionsOf(response);
  }
}

async function* history({ messages, topic }, request) {
  yield* partitionsOf(await messages.history({ topic, keys: [key], ...request }));
}

/** Takes a stream of responses with `FetchPartitionResponse` entries, or a list of promises for them. */
async function* fetched(responses) {
  for await (const { partitions } of responses) {
    for (const { topicPartition, errorCode, batches } of partitions) {
      if (errorCode === ErrorCode.UNAUTHORIZED) yield 'denied';
      if (batches.length > 0) yield topicPartition.partition;
    }
  }
}

async function* subscribeInGroup({ consumer, topic, partitions, signal }) {
  const groupId = `${topic}-subscribe-${partitions.length}`;
  const { memberId, memberEpoch } = await consumer.joinGroup({ groupId, topics: [topic] });
  yield* fetched(consumer.subscribe({ groupId, memberId, memberEpoch }, { signal }));
}

async function* findLast({ keys, topic, partitions }) {
  const { offsets } = await keys.findLast({ topic, selection, partitions, count: 10 });
  yield* partitions.filter((_, index) => offsets[index] === 0n);
}

export async function* followQuery({ streaming, topic, signal }, partitions: number[] = []) {
  const query = { topics: [topic], partitions, follow: true };
  for await (const { part } of streaming.openQuery({ query }, { signal })) {
    if (part.part.case === 'match') yield part.part.value.kind.value.topicPartition.partition;
  }
}

export async function* eventFeed({ streaming, topic, signal }, cursor: Uint8Array) {
  for await (const { kind } of streaming.subscribe({ topics: [topic], cursor }, { signal })) {
    if (kind.case === 'record') yield kind.value.topicPartition.partition;
  }
}

async function* kafkaFetch({ fleet, token, topic, partitions }) {
  using client = await connectWithToken(fleet, token);
  const entries = partitions.map((partition) => ({ partition, partitionMaxBytes: 65_536 }));
  const { responses } = await client.call(kafka.Fetch, { topics: [{ topic, partitions: entries }] }, 8);
  for (const result of responses[0].partitions) {
    if (errorOf(result) === 'TOPIC_AUTHORIZATION_FAILED') yield 'denied';
    if (result.records?.length > 0) yield result.partitionIndex;
  }
}

const fetchBatch = (stub, { topic, cursors }) =>
  fetched([stub.fetchBatch({ topics: [topic], cursor: cursors.fetchBatch })]);
const subscribe = (stub, { topic, partitions, cursors, signal }) =>
  fetched(stub.subscribe({ partitions: entriesOf(topic, partitions), cursor: cursors.subscribe }, { signal }));

/**
 * Each row has a name, what the call needs, and its `read`, which gets the stubs, the `topic`, all its `partitions`, the
 * `cursors` from when it had one, and a `signal`. A key grant allows only these reads.
 */
export const keyReads = [
  [
    'Watch of keys from a cursor',
    'every partition',
    (call) => watch(call, { keys: [key], cursor: call.cursors.watch }),
  ],
  [
    'Watch of prefixes that continues on errors',
    'every partition',
    (call) => watch(call, { keyPrefixes: [key], cursor: call.cursors.watch }, { continueOnError: true }),
  ],
  ['server-sent events with Last-Event-ID', 'every partition', (call) => serverSentEvents(call, call.cursors.watch)],
  ['Watch of the last messages', 'the whole topic', (call) => watch(call, { keys: [key], last: 10 })],
  ['History', 'the whole topic', (call) => history(call, {})],
  ['History per key', 'the whole topic', (call) => history(call, { perKey: true })],
  ['History from a cursor', "the cursor's partitions", (call) => history(call, { before: call.cursors.older })],
  [
    'History per key from a cursor',
    "the cursor's partitions",
    (call) => history(call, { before: call.cursors.older, perKey: true }),
  ],
  ['KeyService.History', 'the whole topic', ({ keys, topic }) => fetched([keys.history({ topic, selection })])],
  [
    'KeyService.History from offsets',
    "the cursor's partitions",
    ({ keys, topic }) => fetched([keys.history({ topic, selection, endOffsets: [1n] })]),
  ],
  ['FindLast', 'every partition', findLast],
  [
    'SubscribeKeys',
    'every partition',
    ({ keys, topic, partitions, signal }) =>
      fetched(
        keys.subscribeKeys(
          { topic, selection, partitions: partitions.map((partition) => ({ partition })) },
          { signal },
        ),
      ),
  ],
];

export const otherReads = [
  [
    'Watch of all keys from a cursor',
    'every partition',
    (call) => watch(call, { allKeys: true, cursor: call.cursors.watch }),
  ],
  ['Watch of the last messages of all keys', 'the whole topic', (call) => watch(call, { allKeys: true, last: 10 })],
  ['Pull from a cursor', 'the whole topic', (call) => pull(call, { cursor: call.cursors.pull })],
  [
    'Pull in a group',
    'the whole topic',
    (call) => pull(call, { group: `${call.topic}-pull-${call.partitions.length}` }),
  ],
  [
    'Fetch',
    'each partition alone',
    ({ consumer, topic, partitions }) => fetched([consumer.fetch({ partitions: entriesOf(topic, partitions) })]),
  ],
  ['FetchBatch from a cursor', 'the whole topic', (call) => fetchBatch(call.consumer, call)],
  ['FetchBatch from a cursor at a broker', 'the whole topic', (call) => fetchBatch(call.brokerConsumer, call)],
  ['Subscribe from a cursor', 'each partition alone', (call) => subscribe(call.consumer, call)],
  ['Subscribe from a cursor at a broker', 'each partition alone', (call) => subscribe(call.brokerConsumer, call)],
  ['Subscribe in a group', 'the whole topic', subscribeInGroup],
  ['a query that follows', 'the whole topic', (call) => followQuery(call)],
  ['a query that follows its partitions', 'every partition', (call) => followQuery(call, call.partitions)],
  ['an event feed from a cursor', 'the whole topic', (call) => eventFeed(call, call.cursors.events)],
  ["Kafka's Fetch", 'each partition alone', kafkaFetch],
];
