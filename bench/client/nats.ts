/**
 * NATS JetStream, with one file-backed stream per topic. Writes are either single publishes with a limited number in
 * flight, or atomic batches whose last message is acknowledged. Reads use an ordered consumer's callback. Keyed records
 * go to one subject per partition, all in the topic's stream.
 */

import { valuesOf, type Workload } from '../workload.ts';
import type { Driver, Job, PeerSpec, Publisher, See, Sender } from './driver.ts';
import { loadForeign, Window } from './foreign-module.ts';
import { batchPerTurn } from './keyed.ts';

type NatsSpec = Extract<PeerSpec, { kind: 'nats' | 'nats-batch' }>;

interface Connection {
  close(): Promise<void>;
}
interface Message {
  readonly data: Uint8Array;
}
interface Batch {
  add(subject: string, payload: Uint8Array): void;
  commit(subject: string, payload: Uint8Array): Promise<{ readonly count: number }>;
}
interface Messages {
  close(): Promise<unknown>;
}
interface JetStream {
  publish(subject: string, payload: Uint8Array, options: { readonly timeout: number }): Promise<unknown>;
  startBatch(subject: string, payload: Uint8Array): Promise<Batch>;
  readonly consumers: {
    get(stream: string): Promise<{
      consume(options: { readonly max_bytes: number; callback(message: Message): void }): Promise<Messages>;
    }>;
  };
}
interface Manager {
  readonly streams: { add(stream: object): Promise<unknown>; delete(name: string): Promise<unknown> };
}
interface Transport {
  connect(options: object): Promise<Connection>;
}
interface Api {
  jetstream(connection: Connection): JetStream;
  jetstreamManager(connection: Connection): Promise<Manager>;
}

/** Matches the most that our own producer may have in flight, so that the window is not the bottleneck. */
const publishesInFlight = 4_096;
const messagesPerBatch = 1_000;
const batchesInFlight = 4;
const readAheadBytes = 8 << 20;
/** With an fsync per message, a full window takes longer than the client's default timeout of 5 s. */
const patience = { timeout: 60_000 };

export async function openNats({ kind, modules, port }: NatsSpec): Promise<Driver> {
  const { connect } = loadForeign<Transport>(modules, '@nats-io/transport-node');
  const { jetstream, jetstreamManager } = loadForeign<Api>(modules, '@nats-io/jetstream');
  const servers = `127.0.0.1:${port}`;
  const connection = await connect({ servers });
  const manager = await jetstreamManager(connection);
  const js = jetstream(connection);
  return {
    async createTopic(topic, { replication }) {
      const storage = { storage: 'file', num_replicas: replication, allow_atomic: true };
      await manager.streams.add({ name: topic, subjects: [topic, `${topic}.*`], ...storage });
    },
    deleteTopic: async (topic) => void (await manager.streams.delete(topic)),
    produce: (job) => (kind === 'nats-batch' ? produceBatches(js, job) : produce(js, job)),
    consume: (job, see) => consume(js, job, see),
    publish: async (topic) => publish(js, topic),
    subscribe: (topic, _: Workload, see) => subscribe(js, topic, see),
    async openSender() {
      const own = await connect({ servers });
      return { send: sendOf(jetstream(own), kind), [Symbol.asyncDispose]: () => own.close() };
    },
    [Symbol.asyncDispose]: () => connection.close(),
  };
}

async function produce(js: JetStream, { topic, workload, count, begin }: Job): Promise<void> {
  const values = valuesOf(workload);
  const window = new Window(publishesInFlight);
  begin();
  for (let i = 0; i < count; i++) {
    if (window.isFull) await window.room();
    window.add(js.publish(topic, values[i & (values.length - 1)] as Buffer, patience));
  }
  await window.empty();
}

async function produceBatches(js: JetStream, { topic, workload, count, begin }: Job): Promise<void> {
  const values = valuesOf(workload);
  const valueAt = (i: number): Buffer => values[i & (values.length - 1)] as Buffer;
  const write = async (from: number, to: number): Promise<void> => {
    const batch = await js.startBatch(topic, valueAt(from));
    for (let i = from + 1; i < to - 1; i++) batch.add(topic, valueAt(i));
    await batch.commit(topic, valueAt(to - 1));
  };
  const window = new Window(batchesInFlight);
  begin();
  // A batch needs a first and a last message, so never leave a remainder of one.
  for (let at = 0; at < count;) {
    const to = count - at <= messagesPerBatch + 1 ? count : at + messagesPerBatch;
    if (window.isFull) await window.room();
    window.add(write(at, to));
    at = to;
  }
  await window.empty();
}

type Publication = readonly [subject: string, value: Buffer];

/** An atomic batch belongs to one stream, so `nats-batch` can write to only one topic. */
function sendOf(js: JetStream, kind: NatsSpec['kind']): Sender['send'] {
  const publishOne = (publication: Publication): Promise<unknown> => js.publish(...publication, patience);
  const publishAll = async (publications: readonly Publication[]): Promise<unknown> => {
    const [first, last] = [publications[0], publications.at(-1)] as [Publication, Publication];
    if (first === last) return await publishOne(first);
    const batch = await js.startBatch(...first);
    for (const each of publications.slice(1, -1)) batch.add(...each);
    return await batch.commit(...last);
  };
  const add = kind === 'nats-batch' ? batchPerTurn(publishAll) : publishOne;
  return (topic, { partition }, value) => add([`${topic}.${partition}`, value]);
}

async function consume(js: JetStream, { topic, count, begin }: Job, see: See): Promise<void> {
  const consumer = await js.consumers.get(topic);
  const { promise: finished, resolve: finish } = Promise.withResolvers<void>();
  let seen = 0;
  begin();
  const callback = ({ data }: Message): void => {
    see(data);
    if (++seen === count) finish();
  };
  const messages = await consumer.consume({ max_bytes: readAheadBytes, callback });
  await finished;
  await messages.close();
}

function publish(js: JetStream, topic: string): Publisher {
  const window = new Window(Number.POSITIVE_INFINITY);
  return {
    send: (value) => window.add(js.publish(topic, value, patience)),
    close: () => window.empty(),
  };
}

async function subscribe(js: JetStream, topic: string, see: See): Promise<AsyncDisposable> {
  const consumer = await js.consumers.get(topic);
  const messages = await consumer.consume({ max_bytes: readAheadBytes, callback: ({ data }) => see(data) });
  return {
    async [Symbol.asyncDispose]() {
      await messages.close();
    },
  };
}
