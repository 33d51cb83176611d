/** Opens the paths that a single message takes from its sender to its receiver, on FleetMQ and on the systems beside it. */
import { type Client, codec } from '@fleetmq/client/node';
import type { Driver } from '../client/driver.ts';
import { openRedis, type RedisSpec } from '../client/redis.ts';
import { loadBullMq } from '../peers/bullmq.ts';
import { plainWorkload } from '../workload.ts';

/** Sends one message, and resolves with the time at which it was delivered. */
export type Path = () => Promise<number>;

export type Paths = Readonly<Record<'record' | 'chat' | 'job', Path>>;

const size = 200;
const concurrency = 16;

/** Matches each delivery with its message, whose text is a padded number. */
class Messages {
  readonly #waiting = new Map<number, (atMs: number) => void>();
  #count = 0;

  readonly deliver = (text: unknown): void => {
    this.#waiting.get(Number(text))?.(performance.now());
    this.#waiting.delete(Number(text));
  };

  path(send: (text: string) => unknown): Path {
    return async () => {
      const number = this.#count++;
      const delivery = new Promise<number>((resolve) => this.#waiting.set(number, resolve));
      await send(String(number).padEnd(size));
      return await delivery;
    };
  }
}

export async function fleetPaths(client: Client): Promise<Paths> {
  const messages = new Messages();
  const value = codec.string;
  for (const options of [
    { topic: 'orders', group: 'billing' },
    { topic: 'chat', onlyKeys: ['room'] },
  ]) {
    await client.admin.topics.create(options.topic, { partitions: 12 });
    const consumer = client.consumer({ ...options, from: 'earliest', value });
    await consumer.start();
    void (async () => {
      for await (const record of consumer) messages.deliver(record.value);
    })();
  }
  await client.admin.queues.create('mail');
  const queue = client.queue('mail', { value });
  queue.work((job) => messages.deliver(job.value), { concurrency });
  const producer = client.producer();
  return {
    record: messages.path((text) => producer.send('orders', text, { key: text.trim() })),
    chat: messages.path((text) => producer.send('chat', text, { key: 'room' })),
    job: messages.path((text) => queue.add(text)),
  };
}

/** A single stream with one waiting reader, which is the shortest path that these systems have. */
export async function streamPath(driver: Driver, stack: AsyncDisposableStack): Promise<Path> {
  const messages = new Messages();
  const workload = { ...plainWorkload, size };
  stack.use(await driver.subscribe('chat', workload, (value) => messages.deliver(Buffer.from(value).toString())));
  const publisher = await driver.publish('chat', workload);
  stack.defer(() => publisher.close());
  return messages.path((text) => publisher.send(Buffer.from(text)));
}

export async function redisPaths(spec: RedisSpec, stack: AsyncDisposableStack): Promise<Paths> {
  const stream = await streamPath(stack.use(await openRedis({ ...spec, kind: 'ioredis' })), stack);
  const { Queue, Worker } = loadBullMq(spec.modules);
  const messages = new Messages();
  const connection = { host: '127.0.0.1', port: spec.port };
  const queue = new Queue('mail', { connection, defaultJobOptions: { removeOnComplete: true } });
  stack.defer(() => queue.close());
  const worker = new Worker('mail', async ({ data }) => messages.deliver(data), { connection, concurrency });
  stack.defer(() => worker.close());
  return { record: stream, chat: stream, job: messages.path((text) => queue.add('job', text)) };
}
