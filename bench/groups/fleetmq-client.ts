/** FleetMQ's own client. It connects directly to the broker, and uses the gateway only to create topics. */
import { type Client, connect } from '@fleetmq/client/node';
import { untilKnown } from '../client/fleetmq.ts';
import { type GroupClient, type GroupClientSpec, type ProduceJob, transactionRecords } from './client.ts';

type Addresses = Extract<GroupClientSpec, { kind: 'fleetmq' }>;

export async function openFleetmqGroups({ gateway, brokers }: Addresses): Promise<GroupClient> {
  await using stack = new AsyncDisposableStack();
  const viaGateway = stack.use(await connect({ url: gateway }));
  const mq = stack.use(await connect({ brokers }));
  const owned = stack.move();
  return {
    async createTopic(topic, partitions) {
      await viaGateway.admin.createTopic(topic, { partitions, replicationFactor: 1 });
      await untilKnown(async () => {
        await using consumer = mq.consumer({ topic });
        await consumer.start();
      });
    },
    async openTransactions(topic) {
      const producer = mq.transactionalProducer({ transactionalId: `of-${topic}`, lingerMs: 0 });
      return async (values) => {
        await producer.transaction(async (transaction) => {
          for (const value of values) void transaction.send(topic, value, { partition: 0 });
        });
      };
    },
    produce: (job) => produce(mq, job),
    async openCommits(topic) {
      const consumer = mq.consumer({ group: `of-${topic}`, topic, commit: 'manual' });
      await consumer.start();
      return async (offset) => await consumer.commit([{ topic, partition: 0, offset }]);
    },
    async openTicks(topic, partitions) {
      const producer = mq.producer({ lingerMs: 0 });
      const all = Array.from({ length: partitions }, (_, partition) => partition);
      return async () => void (await Promise.all(all.map((partition) => producer.send(topic, 'tick', { partition }))));
    },
    async join(topic, see) {
      const consumer = mq.consumer({ group: `of-${topic}`, topic });
      await consumer.start();
      const reading = (async () => {
        for await (const { partition } of consumer) see(partition);
      })();
      return {
        async [Symbol.asyncDispose]() {
          await consumer.close();
          await reading;
        },
      };
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

async function produce(mq: Client, { topic, mode, values, count }: ProduceJob): Promise<void> {
  function* records(from: number, end: number) {
    for (let i = from; i < end; i++) yield { topic, value: values[i & (values.length - 1)] as Buffer };
  }
  if (mode !== 'transactional') {
    await using producer = mq.producer({ idempotent: mode === 'idempotent' });
    await producer.sendBatch(records(0, count));
    return await producer.flush();
  }
  await using producer = mq.transactionalProducer({ transactionalId: `of-${topic}` });
  for (let from = 0; from < count; from += transactionRecords) {
    const end = Math.min(count, from + transactionRecords);
    await producer.transaction(async (transaction) => void (await transaction.sendBatch(records(from, end))));
  }
}
