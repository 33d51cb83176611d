/** Writes unique values to every partition of the "servers" scenario, and checks that the acknowledged ones can be read. */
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

  /** Resolves once every partition has acknowledged a record that was sent after this call. */
  async progress(): Promise<void> {
    const goals = this.#writers.map(({ acknowledged }) => ({ acknowledged, size: acknowledged.size + 2 }));
    while (goals.some(({ acknowledged, size }) => acknowledged.size < size)) await this.#world.scheduler.time.pass(100);
  }

  async verify(): Promise<void> {
    this.#isOver = true;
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
