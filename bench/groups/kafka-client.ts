/** Kafka through @platformatic/kafka, its fastest Node client in most `peers` cases. Groups use KIP-848. */
import { loadForeign, recordsPerRequest, Window } from '../client/foreign-module.ts';
import { type GroupClient, type ProduceJob, transactionRecords } from './client.ts';

interface Closable {
  close(force?: boolean): Promise<void>;
}
interface Admin extends Closable {
  createTopics(options: object): Promise<unknown>;
}
interface Sender {
  send(options: { readonly messages: readonly object[] }): Promise<unknown>;
}
interface Transaction extends Sender {
  commit(): Promise<void>;
}
interface Producer extends Closable, Sender {
  beginTransaction(): Promise<Transaction>;
}
interface MessageStream extends Closable {
  on(event: 'data', listener: (message: { readonly partition: number }) => void): void;
  on(event: 'error', listener: (error: Error) => void): void;
}
interface Consumer extends Closable {
  consume(options: object): Promise<MessageStream>;
  commit(options: { readonly offsets: readonly object[] }): Promise<void>;
}
interface Kafka {
  readonly Admin: new (options: object) => Admin;
  readonly Producer: new (options: object) => Producer;
  readonly Consumer: new (options: object) => Consumer;
}

/** The number of batches that a Kafka broker remembers per idempotent producer. */
const requestsInFlight = 5;
const messagesPerRequest = 4_000;
const allInSync = -1;

export async function openKafkaGroups(brokers: readonly string[], modules: string): Promise<GroupClient> {
  const kafka = loadForeign<Kafka>(modules, '@platformatic/kafka');
  // Kafka rejects a new transaction while the previous one is still ending. Retry promptly, as the Java client does.
  const patience = { retries: 10_000, retryDelay: 2 };
  const base = { clientId: 'bench', bootstrapBrokers: brokers, timeout: 60_000, ...patience };
  let producers = 0;
  const admin = new kafka.Admin(base);
  const openProducer = (options: object): Producer => new kafka.Producer({ ...base, acks: allInSync, ...options });
  const openMember = async (topic: string): Promise<{ consumer: Consumer; stream: MessageStream }> => {
    const consumer = new kafka.Consumer({ ...base, groupId: `of-${topic}`, groupProtocol: 'consumer' });
    const position = { mode: 'committed', fallbackMode: 'latest', maxWaitTime: 500, minBytes: 1 };
    return { consumer, stream: await consumer.consume({ topics: [topic], autocommit: 5_000, ...position }) };
  };
  return {
    createTopic: async (topic, partitions) =>
      void (await admin.createTopics({ topics: [topic], partitions, replicas: 1 })),
    async openTransactions(topic) {
      const producer = openProducer({ idempotent: true, transactionalId: `of-${topic}` });
      return async (values) => {
        const transaction = await producer.beginTransaction();
        await transaction.send({ messages: values.map((value) => ({ topic, value, partition: 0 })) });
        await transaction.commit();
      };
    },
    async produce(job) {
      const isIdempotent = job.mode !== 'plain';
      const transactionalId = job.mode === 'transactional' ? { transactionalId: `of-${job.topic}-${++producers}` } : {};
      const producer = openProducer({ idempotent: isIdempotent, ...transactionalId });
      await produce(producer, job);
      await producer.close();
    },
    async openCommits(topic) {
      const { consumer } = await openMember(topic);
      return async (offset) => {
        await consumer.commit({ offsets: [{ topic, partition: 0, offset: BigInt(offset), leaderEpoch: 0 }] });
      };
    },
    async openTicks(topic, partitions) {
      const producer = openProducer({ idempotent: true });
      const messages = Array.from({ length: partitions }, (_, partition) => {
        return { topic, partition, value: Buffer.from('tick') };
      });
      return async () => void (await producer.send({ messages }));
    },
    async join(topic, see) {
      const { consumer, stream } = await openMember(topic);
      stream.on('error', (error) => {
        throw error;
      });
      stream.on('data', ({ partition }) => see(partition));
      return {
        async [Symbol.asyncDispose]() {
          await stream.close();
          await consumer.close(true);
        },
      };
    },
    [Symbol.asyncDispose]: () => admin.close(),
  };
}

async function produce(producer: Producer, { topic, mode, values, count }: ProduceJob): Promise<void> {
  const perTransaction = mode === 'transactional' ? transactionRecords : count;
  for (let from = 0; from < count; from += perTransaction) {
    const transaction = mode === 'transactional' ? await producer.beginTransaction() : undefined;
    await sendAll(transaction ?? producer, topic, values, Math.min(perTransaction, count - from));
    await transaction?.commit();
  }
}

/** Sends requests of about 256 KiB, with several in flight. */
async function sendAll(sender: Sender, topic: string, values: readonly Buffer[], count: number): Promise<void> {
  const perRequest = recordsPerRequest(values[0]?.length ?? 1, messagesPerRequest);
  const window = new Window(requestsInFlight);
  for (let at = 0; at < count; at += perRequest) {
    const messages = Array.from({ length: Math.min(perRequest, count - at) }, (_, index) => {
      return { topic, value: values[(at + index) & (values.length - 1)] as Buffer, partition: 0 };
    });
    if (window.isFull) await window.room();
    window.add(sender.send({ messages }));
  }
  await window.empty();
}
