/**
 * Transactional producers, using the production client. Each transactional ID has successive incarnations, and
 * sometimes two at once. A producer may be killed mid-transaction, or paused until it is replaced and then resume as if
 * nothing had happened. The outcome that each one sees for its transactions goes into the history.
 */
import type { Client, Transaction } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import { transactionsTopic } from '@fleetmq/metadata';
import { isDomainError, type Random } from '@fleetmq/shared';
import { SimProcess } from '../../process.ts';
import type { FleetHistory } from '../checks/history.ts';
import type { FleetOperator } from '../operator.ts';
import { type FleetWorld, remadeName, topicName } from '../world.ts';
import { drawRecord } from './clients.ts';
import { openClient } from './open-client.ts';
import { transactedText } from './remade-topic.ts';

/** The probability of each fate. All other transactions try to commit. */
const fates = { aborted: 0.12, overdue: 0.06, killed: 0.06, paused: 0.06, doubled: 0.04 } as const;
type Fate = keyof typeof fates | 'committed';

/** The probability of a pause between two records of a transaction. */
const pauseRate = 0.3;
const coordinatorMovesRate = 0.05;
/** The fraction of transactions that also write to the repeatedly deleted topic, if the run has one. */
const wideRate = 0.3;

/** Thrown to abort a transaction on purpose. */
class Abandoned extends Error {}

/** After this long, no request from an earlier holder of the ID is still in flight. */
export const successionMs = 15_000;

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
  /** When an incarnation last ended. */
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

  /** Each open transaction is ended by its producer, or by the cluster if the producer is killed. */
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

  /** Resolves with false if the producer was fenced. */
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

  /** An older incarnation that has not yet claimed the ID can still fence a newer one, because the last claim wins. */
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
    // That topic may be deleted before the transaction ends, which must not block the other partitions.
    const isWide = seed.remakesTopic && this.#random.next() < wideRate;
    const wide = isWide ? transaction.send(remadeName, transactedText, { partition: 0 }) : undefined;
    if (fate === 'overdue') await this.#pass(seed.transactionTimeoutMs + 3_000, life.process);
    if (fate === 'aborted') throw new Abandoned();
    const offsets = await Promise.all(receipts);
    await wide;
    if (this.#random.next() < coordinatorMovesRate) this.#moveCoordinator();
    return offsets.map(({ offset }) => offset);
  }

  /** Schedules the fault that hits the producer while its transaction is open or ending. */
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
    if (this.#isOver || this.#world.seed.hasSteadyTransactors) return;
    this.#operator.transfer({ topic: transactionsTopic, partition: 0 });
  }

  /** When the last incarnation ends, a successor starts after a delay. */
  #ended(life: Life): void {
    if (!this.#lives.delete(life)) return;
    this.#endedAtMs = this.#world.scheduler.time.nowMs;
    if (this.#lives.size > 0) return;
    this.#world.scheduler.time.after(this.#random.next() * 3_000, () => {
      if (!this.#isOver && this.#lives.size === 0) this.start();
    });
  }

  #fate(): Fate {
    if (this.#world.seed.hasSteadyTransactors) return 'committed';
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
