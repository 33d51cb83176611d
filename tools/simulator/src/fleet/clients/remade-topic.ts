/**
 * A topic that is repeatedly deleted and recreated under the same name, while one producer keeps writing to it and a
 * consumer reads it. At the end, the records that its last incarnation acknowledged must appear once and in order, and
 * none from earlier incarnations may reappear.
 */
import type { Client } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import { isDomainError, type Random } from '@fleetmq/shared';
import { insist } from '../operations.ts';
import { clientNumberOf, type FleetWorld, remadeName } from '../world.ts';
import { openClient } from './open-client.ts';

const timeoutMs = 5_000;
const retryMs = 300;
/** No record stays in flight for longer than this. */
const deliveryTimeoutMs = 6_000;
const lastsMs = 10_000;
/** Shorter than the convergence deadline, because convergence waits for this period to end. */
const lastsMaxMs = 40_000;

/** The value of the records that transactions write to this topic, in addition to their other writes. */
export const transactedText = 'transacted';

export class RemadeTopic {
  readonly #world: FleetWorld;
  readonly #random: Random;
  readonly #owner: Client;
  readonly #writer: ReturnType<Client['producer']>;
  readonly #readers: Client;
  /** When the latest incarnation of the topic was known to exist, or infinity before the first one. */
  #madeAtMs = Number.POSITIVE_INFINITY;
  /** The last time at which the previous incarnation certainly existed. */
  #deletedAtMs = Number.NEGATIVE_INFINITY;
  /** The send and acknowledgment times of each value, in send order. */
  readonly #sent: { readonly sentMs: number; ackedMs: number }[] = [];
  #open = 0;
  #isOver = false;
  #isDone = false;

  constructor(world: FleetWorld) {
    this.#world = world;
    this.#random = world.random('remade topic');
    this.#owner = openClient(world, clientNumberOf('remade topic: owner'), true);
    this.#readers = openClient(world, clientNumberOf('remade topic: reader'), this.#random.next() < 0.5);
    const client = openClient(world, clientNumberOf('remade topic: writer'), this.#random.next() < 0.5);
    this.#writer = client.producer({ deliveryTimeoutMs, requestTimeoutMs: 2_000 });
  }

  start(): void {
    void this.#remake().then(() => {
      this.#isDone = true;
    });
    this.#write();
    void this.#follow();
  }

  rest(): void {
    this.#isOver = true;
  }

  /** Whether the topic's final incarnation exists and no record is in flight. */
  get isIdle(): boolean {
    return this.#isDone && this.#open === 0;
  }

  /** Reads and checks the whole topic. Rejects if it cannot be read. */
  async readAll(): Promise<void> {
    const values: number[] = [];
    const decoder = new TextDecoder();
    for await (const { value } of this.#readers.consumer({ topic: remadeName, from: 'earliest', until: 'end' })) {
      const text = decoder.decode(value ?? undefined);
      if (text !== transactedText) values.push(Number(text));
    }
    const read = new Set(values);
    // Brokers with stale metadata still accept records for the old topic, so the check starts at the new topic's first
    // record.
    const [first = Number.POSITIVE_INFINITY] = values;
    const lost = this.#sent.findIndex(
      ({ sentMs, ackedMs }, value) => value > first && sentMs > this.#madeAtMs && ackedMs > 0 && !read.has(value),
    );
    const old = values.find((value) => {
      const { ackedMs = 0 } = this.#sent[value] ?? {};
      return ackedMs > 0 && ackedMs < this.#deletedAtMs;
    });
    const disordered = values.find((value, index) => value <= (values[index - 1] ?? -1));
    this.#world.counts.add('records of a remade topic', values.length);
    const wrong = Object.entries({ lost: lost < 0 ? undefined : lost, old, disordered }).filter(
      ([, value]) => value !== undefined,
    );
    if (wrong.length === 0) return;
    this.#world.fail('safety', 'a recreated topic has only its own records', `${JSON.stringify(wrong)} of ${values}`);
  }

  async #remake(): Promise<void> {
    const { admin } = this.#owner;
    const { replicationFactor } = this.#world.seed;
    for (;;) {
      await this.#insist(() => admin.topics.create(remadeName, { replicationFactor, ifNotExists: true, timeoutMs }));
      this.#madeAtMs = this.#world.scheduler.time.nowMs;
      this.#world.counts.add('topics made anew');
      await this.#world.scheduler.time.pass(Math.min(exponential(this.#random, lastsMs), lastsMaxMs));
      if (this.#isOver) return;
      this.#deletedAtMs = this.#world.scheduler.time.nowMs;
      await this.#insist(() => admin.topics.delete(remadeName, { timeoutMs }));
    }
  }

  /** Retries until the work is done. TOPIC_NOT_FOUND means that an earlier deletion attempt succeeded. */
  #insist(work: () => Promise<unknown>): Promise<void> {
    return insist(this.#world, work, 'TOPIC_NOT_FOUND');
  }

  #write(): void {
    const { scheduler, seed } = this.#world;
    scheduler.time.after(exponential(this.#random, seed.sendEveryMs), () => {
      if (this.#isOver) return;
      for (let left = 1 + Math.floor(this.#random.next() * seed.burstMax); left > 0; left--) void this.#send();
      this.#write();
    });
  }

  async #send(): Promise<void> {
    const { scheduler, counts } = this.#world;
    const sent = { sentMs: scheduler.time.nowMs, ackedMs: 0 };
    const value = String(this.#sent.push(sent) - 1);
    this.#open++;
    try {
      await this.#writer.send(remadeName, value, { partition: 0 });
      sent.ackedMs = scheduler.time.nowMs;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      counts.add(`records of a remade topic: ${error.code}`);
    }
    this.#open--;
  }

  /** Runs a consumer that follows the topic. */
  async #follow(): Promise<void> {
    while (!this.#isOver) {
      const consumer = this.#readers.consumer({ topic: remadeName, from: 'earliest', heartbeatMs: 5_000 });
      const timer = this.#world.scheduler.time.after(20_000, () => void consumer.close());
      try {
        for await (const _ of consumer) this.#world.counts.add('records of a remade topic that were followed');
      } catch (error) {
        if (!isDomainError(error)) throw error;
        this.#world.counts.add(`followers of a remade topic ended: ${error.code}`);
      }
      timer.cancel();
      await this.#world.scheduler.time.pass(retryMs);
    }
  }
}
