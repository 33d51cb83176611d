/**
 * A client process with default options, whose arguments are a URL and a role. A producer creates the topic, prints `ready`,
 * sends each line of its input, and prints it once it is acknowledged. A reader prints each record, and `rebalance` when
 * its partitions change. `KafkaClient.java` does the same.
 */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { codec, connect } from '@fleetmq/client/node';
import { plainWorkload, valuesOf } from '../workload.ts';

const [url = '', role = ''] = process.argv.slice(2);
const topic = 'events';
const shape = { partitions: 12, replicationFactor: 3 };
const client = await connect({ url });
const queue = client.queue(topic, { value: codec.string });

function print(line: unknown): void {
  process.stdout.write(`${line}\n`);
}

async function sendLines(send: (line: string) => Promise<unknown>): Promise<void> {
  print('ready');
  for await (const line of createInterface(process.stdin)) void send(line).then(() => print(line));
}

async function read(): Promise<void> {
  const consumer = client.consumer({ topic, group: role, from: 'earliest', value: codec.string });
  consumer.on('rebalance', () => print('rebalance'));
  for await (const { value } of consumer) print(value);
}

/** Writes and reads another topic as fast as possible, and prints a line per MiB. Deleting keeps the disk from filling. */
async function flood(): Promise<void> {
  await client.admin.topics.create('flood', { ...shape, config: { 'segment.bytes': String(16 << 20) } });
  const records = valuesOf(plainWorkload).map((value) => ({ topic: 'flood', value }));
  const [producer, consumer] = [client.producer(), client.consumer({ topic: 'flood', from: 'earliest' })];
  const write = async (): Promise<never> => {
    for (;;) await producer.sendBatch(records);
  };
  void write();
  for await (const { partition, offset } of consumer) {
    if (offset % 1024 === 1023) print('MiB');
    if (offset % 16_384 === 16_383)
      void client.admin.deleteRecords([{ topic: 'flood', partition, beforeOffset: offset }]);
  }
}

const roles: Readonly<Record<string, () => Promise<unknown>>> = {
  async producer() {
    await client.admin.topics.create(topic, shape);
    const producer = client.producer();
    await sendLines((line) => producer.send(topic, line, { key: line }));
  },
  async adder() {
    await client.admin.queues.create(topic, shape);
    await sendLines((line) => queue.add(line, { key: line }));
  },
  member: read,
  auditor: read,
  // A job takes a while, so that a killed worker holds some.
  worker: () => queue.work(async ({ value }) => print(await sleep(100, value)), { concurrency: 32 }).done,
  flood,
};
await roles[role]?.();
