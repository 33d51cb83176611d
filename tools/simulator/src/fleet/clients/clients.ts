/**
 * A run's clients, which use the production client. Producers send unique values in bursts, and consumers occasionally
 * restart from the beginning or the end. All their calls and responses go into the history.
 */
import type { Client } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import { isDomainError, type Random } from '@fleetmq/shared';
import { type FleetHistory, type SentRecord, textOf, tombstoneHeader } from '../checks/history.ts';
import type { SimAcks } from '../seed.ts';
import { type FleetWorld, topicName } from '../world.ts';
import { openClient } from './open-client.ts';

/** How long a producer tries to deliver a record. */
const deliveryTimeoutMs = 15_000;
/** The fraction of keyed records that are tombstones. */
const tombstoneRate = 0.15;
/** The maximum number of records that a producer has in flight. */
const bufferedMax = 200;

export interface ProducerKind {
  readonly acks: SimAcks;
  readonly viaGateway: boolean;
  readonly compression: 'none' | 'lz4';
}

export class SimProducer {
  readonly #world: FleetWorld;
  readonly #history: FleetHistory;
  readonly #random: Random;
  readonly #process: number;
  readonly #kind: ProducerKind;
  readonly #producer: ReturnType<Client['producer']>;
  #next = 0;
  #open = 0;
  #isOver = false;

  constructor(world: FleetWorld, history: FleetHistory, number: number, kind: ProducerKind) {
    this.#world = world;
    this.#history = history;
    this.#random = world.random(`producer ${number}`);
    this.#process = history.nextProcess();
    this.#kind = kind;
    const { acks, compression } = kind;
    const client = openClient(world, number, kind.viaGateway);
    this.#producer = client.producer({ acks, compression, deliveryTimeoutMs, requestTimeoutMs: 5_000 });
  }

  /** Whether no record is in flight. */
  get isIdle(): boolean {
    return this.#open === 0;
  }

  start(): void {
    this.#later();
  }

  rest(): void {
    this.#isOver = true;
  }

  /** Sends one record to this partition, and resolves with true if it is acknowledged. */
  async probe(partition: number): Promise<boolean> {
    return await this.#send(partition);
  }

  #later(): void {
    const { scheduler, seed } = this.#world;
    const delayMs = exponential(this.#random, seed.sendEveryMs);
    scheduler.time.after(delayMs, () => {
      if (this.#isOver) return;
      this.#burst();
      this.#later();
    });
  }

  #burst(): void {
    const { burstMax, partitions } = this.#world.seed;
    const partition = Math.floor(this.#random.next() * partitions);
    for (let left = 1 + Math.floor(this.#random.next() * burstMax); left > 0 && this.#open < bufferedMax; left--) {
      void this.#send(partition);
    }
  }

  async #send(partition: number): Promise<boolean> {
    const { acks } = this.#kind;
    const value = `${this.#process}-${this.#next++}`;
    const { record, content, headers } = drawRecord(this.#world, this.#random, { partition, value });
    const call = this.#history.sends(this.#process, record, acks);
    this.#open++;
    try {
      const { offset } = await this.#producer.send(topicName, content, { partition, key: record.key, headers });
      call.ok(offset);
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      call.failed(error);
      return false;
    } finally {
      this.#open--;
    }
  }
}

interface DrawnRecord {
  readonly record: SentRecord;
  /** Null for a tombstone. */
  readonly content: string | null;
  readonly headers: Readonly<Record<string, string>> | undefined;
}

/** Generates a record, which has a key if the topic is compacted. */
export function drawRecord(
  { seed: { cleanup, keys } }: FleetWorld,
  random: Random,
  { partition, value }: { readonly partition: number; readonly value: string },
): DrawnRecord {
  const key = cleanup === 'compact' ? `k${Math.floor(random.next() * keys)}` : null;
  const isTombstone = key !== null && random.next() < tombstoneRate;
  return {
    record: { topic: topicName, partition, value, key, isTombstone },
    content: isTombstone ? null : `${value} ${padding}`,
    headers: isTombstone ? { [tombstoneHeader]: value } : undefined,
  };
}

type Beginning = 'earliest' | 'latest';

/** The fraction of restarted consumers that read from the beginning. The others read only new records. */
const readsAllAgainRate = 0.3;

/** Pads the values, whose lengths vary, so that a few of them fill a disk sector. */
const padding = 'x'.repeat(90);

export class SimConsumer {
  readonly #world: FleetWorld;
  readonly #history: FleetHistory;
  readonly #random: Random;
  readonly #client: Client;
  #current: { close(): Promise<void> } | undefined;
  #isOver = false;
  readonly #topic: string;
  /** The records read since the last restart, by partition. */
  readonly read: Map<number, { readonly offset: number; readonly text: string }[]> = new Map();

  constructor(world: FleetWorld, history: FleetHistory, number: number, viaGateway: boolean, topic = topicName) {
    this.#topic = topic;
    this.#world = world;
    this.#history = history;
    this.#random = world.random(`consumer ${number}`);
    this.#client = openClient(world, number, viaGateway);
  }

  start(): void {
    void this.#run();
  }

  rest(): void {
    this.#isOver = true;
    void this.#current?.close();
  }

  /** Reads the topic from its start to its current end. Rejects if an error ends the read early. */
  async readAll(): Promise<void> {
    await this.#read({ from: 'earliest', until: 'end' });
  }

  async #run(): Promise<void> {
    const { scheduler, counts, seed } = this.#world;
    let from: Beginning = 'earliest';
    while (!this.#isOver) {
      const lastsMs = exponential(this.#random, seed.consumerLastsMs);
      const timer = scheduler.time.after(lastsMs, () => void this.#current?.close());
      try {
        await this.#read({ from });
      } catch (error) {
        if (!isDomainError(error)) throw error;
        counts.add(`consumer ended: ${error.code}`);
      }
      timer.cancel();
      from = this.#random.next() < readsAllAgainRate ? 'earliest' : 'latest';
      await scheduler.time.pass(100);
    }
  }

  async #read(options: { readonly from: Beginning; readonly until?: 'end' }): Promise<void> {
    // A read to the end determines what was committed, so it must use read-committed isolation.
    const isCommitted = options.until === 'end' || this.#world.seed.transactionalIds === 0 || this.#random.next() < 0.6;
    const isolation = isCommitted ? 'committed' : 'uncommitted';
    const reader = this.#history.reads({ topic: this.#topic, from: options.from, isolation: `read-${isolation}` });
    const consumer = this.#client.consumer({ topic: this.#topic, heartbeatMs: 5_000, isolation, ...options });
    this.#current = consumer;
    const batches = consumer.batches();
    this.read.clear();
    for (;;) {
      const poll = reader.polls();
      try {
        const { value: batch } = await batches.next();
        if (batch === undefined) {
          poll.ended();
          return;
        }
        poll.ok(batch);
        const read = this.read.get(batch.partition) ?? [];
        this.read.set(batch.partition, read);
        for (const record of batch.records) read.push({ offset: record.offset, text: textOf(record) });
      } catch (error) {
        if (isDomainError(error)) poll.failed(error);
        throw error;
      }
    }
  }
}
