/** Writes unique values to every partition of the "servers" scenario, and checks that the acknowledged ones can be read. It also uses a group and a queue. */
import { type Client, codec } from '@fleetmq/client';
import { isDomainError } from '@fleetmq/shared';
import type { FleetWorld } from '../world.ts';

interface Writer {
  readonly topic: string;
  readonly partition: number;
  /** The acknowledged values by offset. */
  readonly acknowledged: Map<number, string>;
}

export class Writers {
  readonly #world: FleetWorld;
  readonly #client: Client;
  readonly #writers: Writer[] = [];
  /** How often the group and the queue have each stored something. */
  readonly #coordinated: { count: number }[] = [];
  #worker: AsyncDisposable | undefined;
  #isOver = false;

  constructor(world: FleetWorld, client: Client) {
    this.#world = world;
    this.#client = client;
  }

  add(topic: string, partition: number): void {
    const writer: Writer = { topic, partition, acknowledged: new Map() };
    this.#writers.push(writer);
    void this.#write(writer);
  }

  /** Starts to commit a group's offset in this topic, and to run jobs. */
  async addCoordinated(topic: string): Promise<void> {
    const { admin } = this.#client;
    await admin.queues.create('jobs', { ifNotExists: true });
    const queue = this.#client.queue('jobs');
    const partitions = [{ topic, partition: 0 }];
    const group = { count: 0 };
    const jobs = { count: 0 };
    this.#coordinated.push(group, jobs);
    this.#worker = queue.work(() => void jobs.count++, { onError: () => undefined });
    void this.#repeat(() => queue.add('job'));
    void this.#repeat(async () => {
      const [result] = await admin.groups.reset('readers', 'latest', { partitions, timeoutMs: 5_000 });
      if (result?.error === undefined) group.count++;
    });
  }

  /** Resolves with true once every partition, group and queue has stored something that was sent after this call. */
  async progress(withinMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    const { time } = this.#world.scheduler;
    const endMs = time.nowMs + withinMs;
    const counts = (): number[] => [
      ...this.#coordinated.map(({ count }) => count),
      ...this.#writers.map(({ acknowledged }) => acknowledged.size),
    ];
    const before = counts();
    const isDone = (): boolean => counts().every((count, index) => count >= (before[index] ?? -2) + 2);
    while (!isDone() && time.nowMs < endMs) await time.pass(100);
    return isDone();
  }

  async verify(): Promise<void> {
    this.#isOver = true;
    void this.#worker?.[Symbol.asyncDispose]();
    for (const [topic, writers] of Map.groupBy(this.#writers, (each) => each.topic)) {
      const missing = new Set(
        writers.flatMap(({ partition, acknowledged }) =>
          Array.from(acknowledged, ([offset, value]) => `${partition}@${offset} ${value}`),
        ),
      );
      const consumer = this.#client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
      for await (const { partition, offset, value } of consumer) {
        missing.delete(`${partition}@${offset} ${value}`);
        this.#world.counts.add('records read');
      }
      const [first] = missing;
      if (first !== undefined) this.#world.fail('safety', 'no acknowledged record is lost', `${topic}/${first}`);
    }
  }

  async #repeat(call: () => Promise<unknown>): Promise<void> {
    while (!this.#isOver) {
      await call().catch((error: unknown) => {
        if (!isDomainError(error)) throw error;
      });
      await this.#world.scheduler.time.pass(500);
    }
  }

  async #write({ topic, partition, acknowledged }: Writer): Promise<void> {
    const producer = this.#client.producer({
      acks: 'all',
      compression: 'none',
      deliveryTimeoutMs: 15_000,
      requestTimeoutMs: 5_000,
    });
    for (let count = 0; !this.#isOver; count++) {
      const value = `${count} `.padEnd(300, '.');
      try {
        const { offset } = await producer.send(topic, value, { partition });
        acknowledged.set(offset, value);
      } catch (error) {
        if (!isDomainError(error)) throw error;
      }
      await this.#world.scheduler.time.pass(this.#world.seed.sendEveryMs);
    }
  }
}
