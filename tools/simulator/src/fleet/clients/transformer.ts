/**
 * A consume-transform-produce pipeline. A member copies what it reads to another topic and commits its offsets in the
 * same transaction, so every input must appear in the output exactly once, whatever fails.
 */
import type { Client, Transaction } from '@fleetmq/client';
import { isDomainError, type Random } from '@fleetmq/shared';
import type { GroupLedger, MemberRef } from '../checks/group-ledger.ts';
import { type FleetHistory, type ReadBatch, textOf } from '../checks/history.ts';
import { outputName, type PartitionId } from '../world.ts';
import { groupId } from './group-calls.ts';

export interface TransformerParts {
  readonly client: Client;
  readonly transactionalId: string;
  readonly timeoutMs: number;
  readonly ledger: GroupLedger;
  readonly history: FleetHistory;
  readonly random: Random;
}

/** The fraction of batches whose transaction is aborted. */
const abandonedRate = 0.1;

class Abandoned extends Error {}

export class Transformer {
  readonly #parts: TransformerParts;
  readonly #process: number;
  #producer: ReturnType<Client['transactionalProducer']>;
  /** One transaction at a time. */
  #turn: Promise<unknown> = Promise.resolve();
  #count = 0;

  constructor(parts: TransformerParts) {
    this.#parts = parts;
    this.#process = parts.history.nextProcess();
    this.#producer = this.#open();
  }

  /**
   * Resolves with false if the offsets were not committed or the outcome is unknown. `holder` is called when the
   * batch's turn comes. It returns undefined if the partition has been revoked, in which case another member may own it
   * and the records are redelivered.
   */
  handle(
    place: PartitionId,
    batch: ReadBatch,
    nextOffset: number,
    holder: () => MemberRef | undefined,
  ): Promise<boolean> {
    const turn = this.#turn.then(() => {
      const member = holder();
      return member !== undefined && this.#transact(place, batch, nextOffset, member);
    });
    this.#turn = turn;
    return turn;
  }

  async #transact(place: PartitionId, { records }: ReadBatch, nextOffset: number, member: MemberRef): Promise<boolean> {
    const { history, ledger } = this.#parts;
    const { partition } = place;
    const made = records.map((record) => {
      // Each attempt writes a unique value. The part before the `@` identifies the input.
      return {
        topic: outputName,
        partition,
        key: null,
        isTombstone: false,
        value: `${textOf(record)}@${this.#process}-${this.#count++}`,
      };
    });
    const call = history.transacts(this.#process, made);
    const asked = ledger.commits(member, place, nextOffset);
    try {
      const offsets = await this.#producer.transaction((transaction) =>
        this.#work(
          transaction,
          made.map(({ value }) => value),
          { ...place, offset: nextOffset },
          member,
        ),
      );
      call.ok(offsets);
      asked.answered(nextOffset);
      return true;
    } catch (error) {
      if (!isDomainError(error) && !(error instanceof Abandoned)) throw error;
      call.failed(isDomainError(error) ? error : undefined);
      if (isDomainError(error) && error.code === 'PRODUCER_FENCED') this.#producer = this.#open();
      return false;
    }
  }

  async #work(
    transaction: Transaction,
    values: readonly string[],
    progress: PartitionId & { readonly offset: number },
    member: MemberRef,
  ): Promise<readonly number[]> {
    const { partition } = progress;
    const receipts = values.map((value) => transaction.send(outputName, `${value} `, { partition }));
    await transaction.commitOffsets(groupId, [progress], member);
    if (this.#parts.random.next() < abandonedRate) throw new Abandoned();
    return (await Promise.all(receipts)).map(({ offset }) => offset);
  }

  #open(): ReturnType<Client['transactionalProducer']> {
    const { client, transactionalId, timeoutMs } = this.#parts;
    return client.transactionalProducer({
      transactionalId,
      transactionTimeoutMs: timeoutMs,
      deliveryTimeoutMs: 10_000,
      requestTimeoutMs: 4_000,
    });
  }
}
