/**
 * Every streaming RPC that clients can call, and each kind of feed of Watch. A row has these parts, which get the `place`: a user,
 * topic and queue that only this row uses.
 *
 *   request   The first request. It may prepare the place.
 *   query     The same for server-sent events.
 *   act       Makes a text pass through the streams, which it gets as its last argument.
 *   lacks     The rules that do not apply to it, with the reason.
 */
import { randomUUID } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { create, toBinary } from '@bufbuild/protobuf';
import { PostponeError } from '@fleetmq/client/node';
import { BackupService } from '@fleetmq/gen/client/backup';
import { CallService } from '@fleetmq/gen/client/calls';
import { ConsumerService, SubscribeRequestSchema } from '@fleetmq/gen/client/consumer';
import { FeedService } from '@fleetmq/gen/client/feeds';
import { KeyService, SubscribeKeysRequestSchema } from '@fleetmq/gen/client/keys';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { Health } from '@fleetmq/gen/grpc/health/v1/health';
import { ServerReflection } from '@fleetmq/gen/grpc/reflection/v1/reflection';
import { ServerReflection as AlphaReflection } from '@fleetmq/gen/grpc/reflection/v1alpha/reflection';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { partitionOf, recordFor } from '../../security/testing/access-cluster.ts';

const key = 'k';
const { watch } = MessageService.method;
const encoded = (schema, message) => toBinary(schema, create(schema, message));
const subscribe = ({ topic }) => ({ partitions: [{ topicPartition: partitionOf(topic) }] });
const subscribeKeys = ({ topic }) => ({ topic, selection: { keys: [Buffer.from(key)] }, partitions: [{}] });
const followed = ({ topic }) => ({ topics: [topic], follow: true, limit: 1_000 });
const write = ({ client, topic }, text, _streams, partition = 0) =>
  client.producer().send(topic, text, { key, partition });
const reads = (method, request, more = {}) => ({ method, request, act: write, quota: 'consume', ...more });

function feed(name, fields, query, more = {}) {
  const request = (place) => ({ feeds: [{ topic: place.topic, ...fields }], asText: true });
  return reads(watch, request, { name: `Watch of ${name}`, query: ({ topic }) => ({ topic, ...query }), ...more });
}

const job = {
  async prepare(place) {
    const { client, topic, queue } = place;
    await client.admin.queues.create(queue, { keepResultsMs: 600_000, streamTopic: topic, leaseMs: 600_000 });
    await client.queue(queue).add('x'.repeat(place.payloadBytes ?? 1), { jobId: 'j' });
    const running = Promise.withResolvers();
    const over = Promise.withResolvers();
    const worker = client.queue(queue).work(
      (each) => {
        running.resolve(each);
        return over.promise;
      },
      { onError: () => undefined },
    );
    // The job then waits to run again, so its streams stay open.
    place.stopWorker = () => {
      over.reject(new PostponeError('later', { delayMs: 600_000 }));
      return worker.close();
    };
    place.stack.defer(place.stopWorker);
    place.job = await running.promise;
  },
  request: ({ queue }) => ({ feeds: [{ topic: queue, job: { jobId: 'j', chunks: true } }], asText: true }),
  query: ({ queue }) => ({ topic: queue, job_id: 'j', chunks: true }),
  act: (place, text) => place.job.write(text),
  lacks: { growth: 'its reader needs no right to the stream topic' },
};

const room = {
  act: ({ stub, topic }, text) =>
    stub.setPresence({ topic, room: key, tab: { id: 'tab', subject: 'ann', state: JSON.stringify(text) } }),
  bytesMax: 900,
  lacks: { growth: 'it needs the whole topic', memory: 'its watchers share one list of members' },
};

const writes = {
  quota: 'produce',
  lacks: { growth: 'it reads nothing', memory: 'it reads nothing', limits: 'end users cannot call it' },
};
const produceStream = {
  ...writes,
  method: ProducerService.method.produceStream,
  request: ({ topic }) => recordFor(topic),
  act({ topic }, text, streams) {
    for (const stream of streams) stream.send(recordFor(topic, text));
  },
};
const bulkLoad = {
  ...writes,
  method: StreamingService.method.bulkLoad,
  request: ({ topic }) => ({
    part: {
      case: 'header',
      value: { topic, format: 'ndjson', loadId: randomUUID(), acks: AcknowledgmentLevel.ACK_ALL },
    },
  }),
  act(_place, text, streams) {
    const data = Buffer.from(`${JSON.stringify({ text })}\n`);
    for (const stream of streams) {
      const position = stream.position ?? 0;
      stream.send({ part: { case: 'chunk', value: { position: BigInt(position), data, crc32: crc32(data) } } });
      stream.position = position + data.length;
    }
  },
  lacks: { ...writes.lacks, proxies: 'nginx reads a whole request before it passes it on' },
};

const lacking = (reason, ...rules) => Object.fromEntries(rules.map((rule) => [rule, reason]));
const hasNoRecords = lacking('it carries no records', 'rights', 'growth', 'quota', 'limits', 'memory');
const reflection = (service) => ({
  method: service.method.serverReflectionInfo,
  request: () => ({ messageRequest: { case: 'listServices', value: '' } }),
  act(_place, host, streams) {
    for (const stream of streams) stream.send({ host, messageRequest: { case: 'listServices', value: '' } });
  },
  lacks: hasNoRecords,
});

export const rows = [
  feed('keys', { keys: [key] }, { keys: key }),
  feed('the last messages', { keys: [key], last: 50 }, { keys: key, last: 50 }),
  feed('all keys', { allKeys: true }, { all_keys: true }),
  feed('a room', { room: { name: key } }, { room: key }, room),
  feed("a job's chunks", {}, {}, job),
  reads(ConsumerService.method.subscribe, subscribe),
  reads(KeyService.method.subscribeKeys, subscribeKeys),
  ...[
    ['subscribe', (place) => encoded(SubscribeRequestSchema, subscribe(place))],
    ['subscribeKeys', (place) => encoded(SubscribeKeysRequestSchema, subscribeKeys(place))],
  ].map(([kind, encode]) =>
    reads(FeedService.method.openFeeds, (place) => ({ calls: [{ request: { case: kind, value: encode(place) } }] }), {
      name: `OpenFeeds with ${kind}`,
      // The call on the stream has the error, and the stream ends with its last call.
      statusOnLoss: 'OK',
    }),
  ),
  reads(StreamingService.method.subscribe, ({ topic }) => ({ topics: [topic] })),
  reads(StreamingService.method.openQuery, (place) => ({ query: followed(place) })),
  reads(StreamingService.method.interactiveQuery, (place) => ({ action: { case: 'start', value: followed(place) } })),
  produceStream,
  bulkLoad,
  reflection(ServerReflection),
  reflection(AlphaReflection),
  { method: Health.method.watch, request: () => ({}), lacks: hasNoRecords },
  {
    method: CallService.method.streamCalls,
    request: () => ({ id: 1n, method: '/no.Such/Method' }),
    lacks: {
      ...lacking('each call on it obeys its own rules', 'rights', 'growth', 'quota', 'limits', 'memory'),
      timeouts: 'it needs no login, so its contract ends it after limits.request-ms',
    },
  },
  {
    method: BackupService.method.verifyBackup,
    lacks: {
      ...hasNoRecords,
      ...lacking('it ends when its work is done', 'timeouts', 'shutdown', 'proxies'),
    },
  },
].map((row) => ({ name: `${row.method.parent.typeName}/${row.method.name}`, lacks: {}, ...row }));
