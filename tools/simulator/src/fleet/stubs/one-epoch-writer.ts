/**
 * A caller that never reads the next epoch from a commit or abort. Its writes name their transaction only in their records, and it
 * ends every transaction with the epoch that InitTransaction returned. Each round has new values, so it never redoes one.
 *
 * A delayed copy of its commit or abort can end its next transaction. It therefore aborts, and expects its rounds to be atomic, only
 * in a seed that delays no calls. A round whose commit succeeded must be stored in every seed.
 */

import { asStubError, type Stubs } from '@fleetmq/faults/stub-caller';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import type { Random } from '@fleetmq/shared';
import type { FleetWorld } from '../world.ts';
import { transactionSeconds } from './transport.ts';

export const roundsTopic = 'rounds';
export const roundsRule = 'the commits of a caller that keeps its epoch are stored';

const transactionalId = 'one epoch';
const writesMax = 3;
const abortRate = 0.2;
const utf8 = new TextEncoder();

export interface OneEpochWriterOptions {
  readonly stubs: Stubs;
  readonly random: Random;
  readonly partitions: number;
  readonly isOrderly: boolean;
}

export class OneEpochWriter {
  readonly #world: FleetWorld;
  readonly #options: OneEpochWriterOptions;
  readonly #committed = new Set<string>();
  #identity = { transactionalId, producerId: 0n, producerEpoch: 0 };
  #clientId = '';
  #names = 0;

  constructor(world: FleetWorld, options: OneEpochWriterOptions) {
    this.#world = world;
    this.#options = options;
  }

  /** Resolves when the faults have ended, and no failed round has left its transaction open. */
  async run(): Promise<void> {
    let mustInit = true;
    while (mustInit || !this.#world.isHealed) {
      try {
        if (mustInit) await this.#init();
        mustInit = false;
        await this.#round();
      } catch (thrown) {
        const { code } = asStubError(thrown);
        if (code === ErrorCode.PRODUCER_FENCED) this.#identity = { ...this.#identity, producerId: 0n };
        mustInit = true;
      }
      await this.#world.scheduler.time.pass(this.#options.random.next() * 1_000);
    }
  }

  /** Takes the topic's committed values, and describes one that breaks the rule. */
  findWrong(stored: readonly string[]): string | undefined {
    const counts = Map.groupBy(stored, (value) => value);
    for (const value of this.#committed) {
      const count = counts.get(value)?.length ?? 0;
      if (count !== 1) return `${value} was committed, and is stored ${count} times`;
    }
    const extra = stored.find((value) => !this.#committed.has(value));
    return extra !== undefined && this.#options.isOrderly ? `${extra} is stored, but was not committed` : undefined;
  }

  /** The new client ID keeps a write with an unknown outcome out of the next transaction. */
  async #init(): Promise<void> {
    const { stubs, isOrderly } = this.#options;
    this.#clientId = `writer ${this.#names++}`;
    const timeout = isOrderly ? undefined : { seconds: BigInt(transactionSeconds) };
    const request = { ...this.#identity, clientId: this.#clientId, incarnationId: this.#clientId, timeout };
    const { producerId, producerEpoch } = await stubs.call((call) => stubs.producer.initTransaction(request, call));
    this.#identity = { transactionalId, producerId, producerEpoch };
  }

  async #round(): Promise<void> {
    const { stubs, random, isOrderly } = this.#options;
    const values = Array.from({ length: 1 + Math.floor(random.next() * writesMax) }, () => `value ${this.#names++}`);
    for (const value of values) await this.#write(value);
    if (isOrderly && random.next() < abortRate) {
      await stubs.call((call) => stubs.producer.abortTransaction(this.#identity, call));
      return;
    }
    const next = await stubs.call((call) => stubs.producer.commitTransaction(this.#identity, call));
    for (const value of values) this.#committed.add(value);
    if (next.producerEpoch > this.#identity.producerEpoch + 1)
      this.#world.counts.add('stubs: commits with an old epoch');
  }

  async #write(value: string): Promise<void> {
    const { stubs, random, partitions } = this.#options;
    const topicPartition = { topic: roundsTopic, partition: Math.floor(random.next() * partitions) };
    const records = [{ value: utf8.encode(value), transactionalId: utf8.encode(transactionalId) }];
    await stubs.producer.produce({ topicPartition, records, clientId: this.#clientId }, stubs.callOptions);
  }
}
