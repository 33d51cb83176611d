/** The bulk work of the `neighbors` case. Each kind runs until its process ends, and calls `count` with what it has done. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Client, connect } from '@fleetmq/client/node';
import { appWorkload } from '../apps/app-case.ts';
import { openRedis, type RedisSpec } from '../client/redis.ts';
import { loadBullMq } from '../peers/bullmq.ts';

export interface Servers {
  readonly url: string;
  readonly redis: RedisSpec;
  /** The number of records that each has in `events`. */
  readonly eventCount: number;
}

type Work = (servers: Servers, count: (amount: number) => void) => Promise<unknown>;

export interface Neighbor {
  readonly title: string;
  readonly unit: string;
  readonly fleet: Work;
  readonly redis?: Work;
}

const userCount = 50_000;
const batchSize = 5_000;
const jobsPerAdd = 2_000;
const value = 'x'.repeat(appWorkload.size);

function recordsOf(topic: string, first: number, length: number = batchSize) {
  return Array.from({ length }, (_, index) => ({ topic, key: `user-${(first + index) % userCount}`, value }));
}

function streamJob(topic: string, count: number) {
  return { topic, count, workload: appWorkload, begin: () => undefined };
}

/** Creates what the neighbors read and write. */
export async function prepareNeighbors(client: Client, { redis, eventCount }: Servers): Promise<void> {
  for (const topic of ['events', 'sink']) await client.admin.topics.create(topic, { partitions: 12 });
  await client.admin.queues.create('newsletter');
  await using producer = client.producer();
  for (let first = 0; first < eventCount; first += batchSize) await producer.sendBatch(recordsOf('events', first));
  await using driver = await openRedis(redis);
  await driver.produce(streamJob('events', eventCount));
}

/** Each caller repeats the step, which gets a different number every time. */
function repeat(callers: number, step: (number: number) => Promise<void>): Promise<unknown> {
  let number = 0;
  const loop = async (): Promise<never> => {
    for (;;) await step(number++);
  };
  return Promise.all(Array.from({ length: callers }, loop));
}

/** The control uses as much CPU time as any neighbor, but no server. */
const spin: Work = () => repeat(1, () => nextTurn());

export const neighborKinds: readonly Neighbor[] = [
  { title: 'No neighbor', unit: '', fleet: spin, redis: spin },
  {
    title: 'A bulk producer',
    unit: 'records/s',
    async fleet({ url }, count) {
      const producer = (await connect({ url })).producer();
      const records = recordsOf('sink', 0);
      await repeat(1, () => producer.sendBatch(records).then(() => count(batchSize)));
    },
    async redis({ redis }, count) {
      const driver = await openRedis(redis);
      await repeat(1, () => driver.produce(streamJob('sink', batchSize)).then(() => count(batchSize)));
    },
  },
  {
    title: 'A replay',
    unit: 'records/s',
    async fleet({ url }, count) {
      const client = await connect({ url });
      await repeat(1, async () => {
        await using consumer = client.consumer({ topic: 'events', from: 'earliest', until: 'end' });
        for await (const { records } of consumer.batches()) count(records.length);
      });
    },
    async redis({ redis, eventCount }, count) {
      const driver = await openRedis(redis);
      await repeat(1, () => driver.consume(streamJob('events', eventCount), () => count(1)));
    },
  },
  {
    title: 'A replay by a Kafka consumer',
    unit: 'records/s',
    fleet: ({ url }, count) =>
      repeat(1, async () => {
        const args = ['-b', new URL(url).host, '-C', '-t', 'events', '-e', '-q', '-f', '.'];
        const kcat = spawn('kcat', args, { stdio: ['ignore', 'pipe', 'ignore'] });
        for await (const dots of kcat.stdout) count(dots.length);
      }),
  },
  {
    title: 'Four callers that publish JSON',
    unit: 'records/s',
    async fleet({ url }, count) {
      const messages = recordsOf('sink', 0, 1_000).map(({ key }) => ({ key, text: value }));
      const body = JSON.stringify({ topic: 'sink', messages });
      const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
      await repeat(4, async () => {
        const response = await fetch(`${url}/fleetmq.v1.MessageService/Publish`, request);
        const text = await response.text();
        if (!response.ok) throw new Error(text);
        count(messages.length);
      });
    },
  },
  {
    title: 'Eight readers of history',
    unit: 'pages/s',
    async fleet({ url }, count) {
      const client = await connect({ url });
      await repeat(8, async (number) => {
        await client.history({ topic: 'events', onlyKeys: [`user-${(101 * number) % userCount}`], limit: 20 });
        count(1);
      });
    },
  },
  {
    title: 'Bulk jobs',
    unit: 'jobs/s',
    async fleet({ url }, count) {
      const queue = (await connect({ url })).queue('newsletter');
      queue.work(() => count(1), { concurrency: 64 });
      await repeat(1, async () => {
        await queue.addMany(Array.from({ length: jobsPerAdd }, () => ({ value, jobId: randomUUID() })));
      });
    },
    async redis({ redis }, count) {
      const { Queue, Worker } = loadBullMq(redis.modules);
      const connection = { host: '127.0.0.1', port: redis.port };
      const queue = new Queue('newsletter', { connection, defaultJobOptions: { removeOnComplete: true } });
      new Worker('newsletter', async () => count(1), { connection, concurrency: 64 });
      const job = () => ({ name: 'job', data: value, opts: { jobId: randomUUID() } });
      await repeat(1, async () => {
        await queue.addBulk(Array.from({ length: jobsPerAdd }, job));
      });
    },
  },
];
