/**
 * Transactional producers, using the production client. Each transactional ID has successive incarnations, and
 * sometimes two at once. A producer may be killed mid-transaction, or paused until it is replaced and then resume as if
 * nothing had happened. The outcome that each one sees for its transactions goes into the history.
 */
import type { Client, Transaction } from '@fleetmq/client';
import { transactionsTopic } from '@fleetmq/metadata';
import { isDomainError, type Random } from '@fleetmq/shared';
import { exponential } from '@fleetmq/testkit/harness';
import { SimProcess } from '../../process.ts';
import type { FleetHistory } from '../checks/history.ts';
import type { FleetOperator } from '../operator.ts';
import { type FleetWorld, remadeName, topicName } from '../world.ts';
import { drawRecord } from './clients.ts';
import { openClient } from './open-client.ts';
import { transactedText } from './remade-topic.ts';

/** How often it happens to a transaction, of 1; all others are to be committed. */
const fates = { aborted: 0.12, overdue: 0.06, killed: 0.06, paused: 0.06, doubled: 0.04 } as const;
type Fate = keyof typeof fates | 'committed';

/** Between two records of a transaction, of 1. */
const pauseRate = 0.3;
const coordinatorMovesRate = 0.05;
/** Takes in the topic that is deleted again and again, where there is one. */
const wideRate = 0.3;

/** The work of a transaction has come to nothing. */
class Abandoned extends Error {}

/** After so long nothing of those who had the id before is on its way any more. */
const successionMs = 15_000;

interface Life {
  readonly process: SimProcess;
  readonly sinceMs: number;
  readonly number: number;
  readonly producer: ReturnType<Client['transactionalProducer']>;
}

export class SimTransactor {
  readonly #world: FleetWorld;
  readonly #history: FleetHistory;
  readonly #operator: FleetOperator;
  readonly #random: Random;
  readonly #address: number;
  readonly #viaGateway: boolean;
  readonly #lives = new Set<Life>();
  #newest: Life | undefined;
  /** When the last life ended. */
  #endedAtMs = 0;
  #isOver = false;

  constructor(world: FleetWorld, history: FleetHistory, operator: FleetOperator, address: number) {
    this.#world = world;
    this.#history = history;
    this.#operator = operator;
    this.#random = world.random(`transactor ${address}`);
    this.#address = address;
    this.#viaGateway = this.#random.next() < 0.5;
  }

  /** No producer is in the middle of a transaction. */
  get isIdle(): boolean {
    return this.#lives.size === 0;
  }

  start(): void {
    const { scheduler, seed } = this.#world;
    const process = new SimProcess({ name: `transactor-${this.#address}`, time: scheduler.time });
    const client = openClient(this.#world, this.#address, this.#viaGateway, process);
    const producer = client.transactionalProducer({
      transactionalId: `id-${this.#address}`,
      transactionTimeoutMs: seed.transactionTimeoutMs,
      deliveryTimeoutMs: 10_000,
      requestTimeoutMs: 4_000,
    });
    const life: Life = { process, producer, number: this.#history.nextProcess(), sinceMs: scheduler.time.nowMs };
    this.#lives.add(life);
    this.#newest = life;
    void this.#live(life).then(() => this.#ended(life));
  }

  /** What is open is brought to its end: by its producer, or, where that one is gone for good, by the cluster. */
  rest(): void {
    this.#isOver = true;
    for (const life of this.#lives) {
      if (this.#random.next() < 0.5) this.#kill(life);
      else life.process.resume();
    }
  }

  async #live(life: Life): Promise<void> {
    for (let count = 0; !this.#isOver; count++) {
      await this.#pass(exponential(this.#random, this.#world.seed.sendEveryMs), life.process);
      if (this.#isOver) return;
      if (!(await this.#transact(life, count))) return;
    }
  }

  /** False: another producer has the id. */
  async #transact(life: Life, count: number): Promise<boolean> {
    const { seed, counts } = this.#world;
    const drawn = Array.from({ length: 1 + Math.floor(this.#random.next() * (seed.burstMax + 2)) }, (_, index) => {
      const partition = Math.floor(this.#random.next() * seed.partitions);
      return drawRecord(this.#world, this.#random, { partition, value: `${life.number}-${count}-${index}` });
    });
    const fate = this.#fate();
    counts.add(`transactions to be ${fate}`);
    const call = this.#history.transacts(
      life.number,
      drawn.map(({ record }) => record),
    );
    try {
      const offsets = await life.producer.transaction((transaction) => this.#work(transaction, drawn, fate, life));
      call.ok(offsets);
      return true;
    } catch (error) {
      if (!isDomainError(error) && !(error instanceof Abandoned)) throw error;
      call.failed(isDomainError(error) ? error : undefined);
      if (!isDomainError(error) || error.code !== 'PRODUCER_FENCED') return true;
      this.#judgeFencing(life, error.message);
      return false;
    }
  }

  /** Also an older life may take the id, as long as it has not: whoever asks last has it. */
  #judgeFencing(life: Life, text: string): void {
    const { scheduler, fail } = this.#world;
    const isAlone = life === this.#newest && this.#lives.size === 1;
    const aloneSinceMs = Math.max(life.sinceMs, this.#endedAtMs);
    if (!isAlone || scheduler.time.nowMs - aloneSinceMs < successionMs) return;
    fail('safety', 'no producer is fenced without a successor', text);
  }

  async #work(
    transaction: Transaction,
    drawn: readonly ReturnType<typeof drawRecord>[],
    fate: Fate,
    life: Life,
  ): Promise<readonly number[]> {
    const { seed } = this.#world;
    const receipts: Promise<{ readonly offset: number }>[] = [];
    this.#befall(fate, life);
    for (const { record, content, headers } of drawn) {
      const { partition, key } = record;
      receipts.push(transaction.send(topicName, content, { partition, key, headers }));
      if (this.#random.next() < pauseRate) await this.#pass(this.#random.next() * 300, life.process);
      if (this.#random.next() < coordinatorMovesRate) this.#moveCoordinator();
    }
    // That topic may be gone by the end, which must not keep the others waiting.
    const isWide = seed.remakesTopic && this.#random.next() < wideRate;
    const wide = isWide ? transaction.send(remadeName, transactedText, { partition: 0 }) : undefined;
    if (fate === 'overdue') await this.#pass(seed.transactionTimeoutMs + 3_000, life.process);
    if (fate === 'aborted') throw new Abandoned();
    const offsets = await Promise.all(receipts);
    await wide;
    if (this.#random.next() < coordinatorMovesRate) this.#moveCoordinator();
    return offsets.map(({ offset }) => offset);
  }

  /** What happens to the producer while its transaction is open, or while it is being ended. */
  #befall(fate: Fate, life: Life): void {
    const { time } = this.#world.scheduler;
    const soonMs = this.#random.next() * 400;
    if (fate === 'killed') {
      time.after(soonMs, () => this.#kill(life));
    } else if (fate === 'paused') {
      time.after(soonMs, () => {
        if (this.#isOver) return;
        life.process.pause();
        this.#world.network.paused(life.process);
        this.start();
        time.after(this.#random.next() * 10_000, () => life.process.resume());
      });
    } else if (fate === 'doubled') {
      time.after(soonMs, () => {
        if (!this.#isOver) this.start();
      });
    }
  }

  #kill(life: Life): void {
    life.process.kill();
    this.#world.network.ended(life.process, this.#random.next() < 0.5);
    this.#ended(life);
  }

  #moveCoordinator(): void {
    if (!this.#isOver) this.#operator.transfer({ topic: transactionsTopic, partition: 0 });
  }

  /** The last one has a successor, after a while. */
  #ended(life: Life): void {
    if (!this.#lives.delete(life)) return;
    this.#endedAtMs = this.#world.scheduler.time.nowMs;
    if (this.#lives.size > 0) return;
    this.#world.scheduler.time.after(this.#random.next() * 3_000, () => {
      if (!this.#isOver && this.#lives.size === 0) this.start();
    });
  }

  #fate(): Fate {
    let left = this.#random.next();
    for (const [fate, rate] of Object.entries(fates)) {
      left -= rate;
      if (left < 0) return fate as Fate;
    }
    return 'committed';
  }

  #pass(ms: number, process: SimProcess): Promise<void> {
    return new Promise((resolve) => process.after(ms, resolve));
  }
}
