import { type Client, connect, type ProducerRecord } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { valuesOf, type Workload } from '../workload.ts';
import type { Driver, DriverSpec, Fail, Job, Pipeline, Publisher, See } from './driver.ts';

export async function openFleetmq(spec: Extract<DriverSpec, { kind: 'fleetmq' }>): Promise<Driver> {
  await using stack = new AsyncDisposableStack();
  const { gateway: url, brokers, credentials } = spec;
  const options = { ...(brokers.length === 0 ? { url } : { brokers }), ...credentials };
  const viaGateway = stack.use(await connect({ url, ...credentials }));
  const mq = brokers.length === 0 ? viaGateway : stack.use(await connect(options));
  const owned = stack.move();
  return {
    async createTopic(topic, workload) {
      await createTopic(viaGateway, topic, workload, spec.topicConfig);
      await untilKnown(async () => {
        await using consumer = mq.consumer({ topic, from: 'earliest' });
        await consumer.start();
      });
    },
    deleteTopic: (topic) => viaGateway.admin.topics.delete(topic),
    produce: (job) => produce(mq, job),
    consume: (job, see) => consume(mq, job, see),
    publish: (topic, workload) => publish(mq, topic, workload),
    subscribe: (topic, _, see) => subscribe(mq, topic, see),
    async openSender({ acks, codec }) {
      const client = await connect(options);
      const producer = client.producer({ acks, compression: codec });
      return {
        send: (topic, { text }, value) => producer.send(topic, value, { key: text }),
        [Symbol.asyncDispose]: () => client.close(),
      };
    },
    openPipeline: (topic, _, see, fail) => openPipeline(mq, topic, see, fail),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

async function createTopic(
  mq: Client,
  topic: string,
  { partitions, replication }: Workload,
  config: Readonly<Record<string, string>>,
): Promise<void> {
  await mq.admin.topics.create(topic, { partitions, replicationFactor: replication, config });
}

/** Waits for a new topic. Brokers learn of it shortly after its creation, so another client may not see it at first. */
async function untilKnown(touch: () => Promise<void>): Promise<void> {
  await waitFor('the topic is known', () => touch().then(() => true), { intervalMs: 20, retryErrors: true });
}

async function produce(mq: Client, { topic, workload, count, begin, end }: Job): Promise<void> {
  const values = valuesOf(workload);
  let acknowledged = 0;
  await using producer = mq.producer({
    acks: workload.acks,
    compression: workload.codec,
    onDelivery: ({ recordCount, error }) => {
      if (error !== undefined) throw error;
      acknowledged += recordCount;
    },
  });
  await producer.send(topic, values[0] as Buffer); // Loads the metadata and connects before the clock starts.
  function* records(): Iterable<ProducerRecord> {
    for (let i = 1; i < count; i++) yield { topic, value: values[i & (values.length - 1)] as Buffer };
  }
  begin();
  await producer.sendBatch(records());
  await producer.flush();
  end?.();
  if (acknowledged !== count) throw new Error(`${acknowledged} of ${count} records were acknowledged`);
}

async function consume(mq: Client, { topic, count, begin }: Job, see: See): Promise<void> {
  begin();
  for await (const { records } of mq.consumer({ topic, from: 'earliest', until: { count } }).batches()) {
    for (const { valueBytes } of records) if (valueBytes !== undefined) see(valueBytes);
  }
}

/** Creates a producer that does not linger. */
function promptProducer(mq: Client, { acks, codec }: Workload) {
  return mq.producer({ lingerMs: 0, acks, compression: codec });
}

async function publish(mq: Client, topic: string, workload: Workload): Promise<Publisher> {
  const producer = promptProducer(mq, workload);
  return {
    send(value) {
      if (!producer.trySend(topic, value)) throw new Error('the buffer of the producer is full');
    },
    close: () => producer.close(),
  };
}

async function subscribe(mq: Client, topic: string, see: See): Promise<AsyncDisposable> {
  const consumer = mq.consumer({ topic, from: 'earliest' });
  await consumer.start();
  const reading = (async () => {
    for await (const { valueBytes } of consumer) if (valueBytes !== undefined) see(valueBytes);
  })();
  return {
    async [Symbol.asyncDispose]() {
      await consumer.close();
      await reading;
    },
  };
}

/** The producer and the consumer have the default options. */
async function openPipeline(mq: Client, topic: string, see: See, fail: Fail): Promise<Pipeline> {
  const producer = mq.producer();
  const consumer = mq.consumer({ topic, group: 'live', from: 'earliest' });
  await consumer.start();
  const reading = (async () => {
    for await (const { records } of consumer.batches()) {
      for (const { valueBytes } of records) if (valueBytes !== undefined) see(valueBytes);
    }
  })().catch(fail);
  return {
    send: (key, value) => void producer.send(topic, value, { key }).catch(fail),
    flush: () => producer.flush(),
    async [Symbol.asyncDispose]() {
      await producer.close();
      await consumer.close();
      await reading;
    },
  };
}
