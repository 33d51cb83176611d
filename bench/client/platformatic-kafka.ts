/**
 * Kafka through @platformatic/kafka. Its producer sends one request per call, so this driver builds batches of about
 * 256 KiB and keeps several in flight. Its consumer is a stream of messages.
 */

import { type AckLevel, valuesOf, type Workload } from '../workload.ts';
import type { Driver, Fail, Job, PeerSpec, Pipeline, Publisher, See } from './driver.ts';
import { loadForeign, recordsPerRequest, Window } from './foreign-module.ts';
import { batchPerTurn } from './keyed.ts';

type KafkaSpec = Extract<PeerSpec, { kind: 'platformatic-kafka' | 'confluent-kafka' }>;

interface Closable {
  close(force?: boolean): Promise<void>;
}
interface Admin extends Closable {
  createTopics(options: object): Promise<unknown>;
  deleteTopics(options: { readonly topics: readonly string[] }): Promise<unknown>;
}
interface Producer extends Closable {
  send(options: { readonly messages: readonly object[] }): Promise<unknown>;
}
interface MessageStream extends Closable {
  on(event: 'data', listener: (message: { readonly value: Buffer }) => void): void;
  on(event: 'error', listener: (error: Error) => void): void;
}
interface Consumer extends Closable {
  consume(options: object): Promise<MessageStream>;
}
interface Kafka {
  readonly Admin: new (options: object) => Admin;
  readonly Producer: new (options: object) => Producer;
  readonly Consumer: new (options: object) => Consumer;
}

const requestsInFlight = 8;
/** At a fixed rate, a smaller window makes larger batches. */
const steadyRequestsInFlight = 5;
const commitIntervalMs = 5_000;
const messagesPerRequest = 4_000;
const ackNumbers = { none: 0, leader: 1, majority: -1, all: -1 } as const satisfies Record<AckLevel, number>;

export async function openPlatformaticKafka(spec: KafkaSpec): Promise<Driver> {
  const kafka = loadForeign<Kafka>(spec.modules, '@platformatic/kafka');
  const base = { clientId: 'bench', bootstrapBrokers: spec.brokers, timeout: 60_000 };
  const configs = Object.entries(spec.topicConfig).map(([name, value]) => ({ name, value }));
  const admin = new kafka.Admin(base);
  const openProducer = ({ acks, codec }: Workload): Producer =>
    new kafka.Producer({ ...base, acks: ackNumbers[acks], compression: codec });
  return {
    async createTopic(topic, { partitions, replication }) {
      await admin.createTopics({ topics: [topic], partitions, replicas: replication, configs });
    },
    deleteTopic: async (topic) => void (await admin.deleteTopics({ topics: [topic] })),
    produce: (job) => produce(openProducer(job.workload), job),
    async consume({ topic, count, begin }, see) {
      const { promise: finished, resolve: finish } = Promise.withResolvers<void>();
      let seen = 0;
      await using reader = await read(new kafka.Consumer({ ...base, groupId: `read-${topic}` }), topic);
      begin();
      reader.start((value) => {
        see(value);
        if (++seen === count) finish();
      });
      await finished;
    },
    publish: async (topic, workload) => publish(openProducer(workload), topic),
    async subscribe(topic, _, see) {
      const reader = await read(new kafka.Consumer({ ...base, groupId: `tail-${topic}` }), topic);
      reader.start(see);
      return reader;
    },
    async openSender(workload) {
      const producer = openProducer(workload);
      const add = batchPerTurn<object>((messages) => producer.send({ messages }));
      return {
        send: (topic, { text }, value) => add({ topic, key: Buffer.from(text), value }),
        [Symbol.asyncDispose]: () => producer.close(),
      };
    },
    async openPipeline(topic, { acks }, see, fail) {
      // The leaders of a new topic take several seconds to load its partitions.
      const options = { ...base, retries: 30 };
      const reader = await read(new kafka.Consumer({ ...options, groupId: `live-${topic}` }), topic, commitIntervalMs);
      reader.start(see, fail);
      return pipelineOf(new kafka.Producer({ ...options, acks: ackNumbers[acks] }), reader, topic, fail);
    },
    [Symbol.asyncDispose]: () => admin.close(),
  };
}

async function produce(producer: Producer, { topic, workload, count, begin, end }: Job): Promise<void> {
  const values = valuesOf(workload);
  const perRequest = recordsPerRequest(workload.size, messagesPerRequest);
  const window = new Window(requestsInFlight);
  // The first record opens the connections.
  await producer.send({ messages: [{ topic, value: values[0] as Buffer, partition: 0 }] });
  begin();
  for (let at = 1, partition = 0; at < count; at += perRequest, partition = (partition + 1) % workload.partitions) {
    const messages: object[] = [];
    for (let i = at; i < Math.min(count, at + perRequest); i++) {
      messages.push({ topic, value: values[i & (values.length - 1)] as Buffer, partition });
    }
    if (window.isFull) await window.room();
    window.add(producer.send({ messages }));
  }
  await window.empty();
  end?.();
  await producer.close();
}

/** Each `send` of the client is one request, so records that arrive while the window is full share the next one. */
function publish(producer: Producer, topic: string): Publisher {
  const window = new Window(requestsInFlight);
  let waiting: object[] = [];
  const flush = (): void => {
    if (waiting.length === 0 || window.isFull) return;
    const messages = waiting;
    waiting = [];
    window.add(producer.send({ messages }));
  };
  return {
    send(value) {
      const isIdle = waiting.length === 0;
      waiting.push({ topic, value, partition: 0 });
      if (isIdle) void window.room().then(flush, () => {}); // `close` throws the failure.
    },
    async close() {
      while (waiting.length > 0) {
        await window.room();
        flush();
      }
      await window.empty();
      await producer.close();
    },
  };
}

/** Records that become due together, or while the window is full, share a request. */
function pipelineOf(producer: Producer, reader: Reader, topic: string, fail: Fail): Pipeline {
  const window = new Window(steadyRequestsInFlight);
  const waiting: object[] = [];
  let sending = Promise.resolve();
  const sendWaiting = async (): Promise<void> => {
    while (waiting.length > 0) {
      await window.room();
      window.add(producer.send({ messages: waiting.splice(0, messagesPerRequest) }).catch(fail));
    }
  };
  return {
    send(key, value) {
      if (waiting.push({ topic, key: Buffer.from(key), value }) === 1) sending = sendWaiting().catch(fail);
    },
    async flush() {
      await sending;
      await window.empty();
    },
    async [Symbol.asyncDispose]() {
      await producer.close();
      await reader[Symbol.asyncDispose]();
    },
  };
}

interface Reader extends AsyncDisposable {
  /** Without `fail`, an error ends the process. */
  start(see: See, fail?: Fail): void;
}

/** Joins a single-member group before reading starts. `autocommit` is an interval in milliseconds. */
async function read(consumer: Consumer, topic: string, autocommit: number | false = false): Promise<Reader> {
  const limits = {
    maxBytes: 16 << 20,
    maxBytesPerPartition: 4 << 20,
    maxWaitTime: 500,
    minBytes: 1,
    highWaterMark: 65_536,
  };
  const stream = await consumer.consume({ topics: [topic], mode: 'earliest', autocommit, ...limits });
  return {
    start(see, fail) {
      stream.on('error', (error) => {
        if (fail === undefined) throw error;
        fail(error);
      });
      stream.on('data', ({ value }) => see(value));
    },
    async [Symbol.asyncDispose]() {
      await stream.close();
      await consumer.close(true);
    },
  };
}
