/**
 * A group consumer's position as part of a transaction. The delivered records are committed together with the
 * transaction's output, or else they are redelivered, here or to the partition's next owner (KIP-447).
 *
 * Invariants: a transaction covers every record delivered since the previous one, or it fails. A partition is released
 * during an open transaction only after `rebalanceTimeoutMs`, and never once that transaction has sent its offsets.
 */
import { type Deferred, DomainError, deferred, isGone } from '@fleetmq/shared';
import type { CallBounds } from '../../options/call-bounds.ts';
import type { RecordReader } from '../reader.ts';
import type { GroupCalls, TransactionRef } from './calls.ts';
import { type HeldPartition, refusalOf, staleError } from './commits.ts';
import type { GroupMember } from './group-member.ts';

/** `unknown` means that the commit was sent but its result was never received. */
export type TransactionOutcome = 'committed' | 'aborted' | 'unknown';

type Reader = Pick<RecordReader<unknown, unknown>, 'abort' | 'move' | 'pulls'>;

/** @internal */
export class TransactedPosition {
  readonly #calls: Pick<GroupCalls, 'commit'>;
  readonly #member: Pick<GroupMember, 'ref' | 'beat'>;
  readonly #held: ReadonlyMap<string, HeldPartition>;
  readonly #reader: Reader;
  /** The offset that the open transaction commits for each partition. */
  readonly #taken = new Map<HeldPartition, number>();
  #open: Deferred<void> | undefined;
  /** Whether a partition moved to another member before a transaction covered its delivered records. */
  #isGone = false;
  /** The reader's pull count when a transaction failed. The application holds its records until the next pull. */
  #failedAt = -1;

  constructor(
    calls: Pick<GroupCalls, 'commit'>,
    member: Pick<GroupMember, 'ref' | 'beat'>,
    held: ReadonlyMap<string, HeldPartition>,
    reader: Reader,
  ) {
    this.#calls = calls;
    this.#member = member;
    this.#held = held;
    this.#reader = reader;
  }

  /** Throws INVALID_REQUEST if the consumer is already in a transaction. */
  begin(): void {
    if (this.#open !== undefined) {
      throw new DomainError('INVALID_REQUEST', 'the consumer is already part of an open transaction');
    }
    this.#open = deferred();
  }

  /** Adds the offsets of all delivered records to the transaction. Throws STALE_EPOCH if a partition has been lost. */
  async commitIn(transaction: TransactionRef, bounds: CallBounds): Promise<void> {
    if (this.#failedAt === this.#reader.pulls) {
      const text =
        'the records of the failed transaction will be redelivered: read them from the consumer again instead of reusing them';
      throw new DomainError('INVALID_REQUEST', text);
    }
    const { ref } = this.#member;
    if (this.#isGone || ref === undefined) throw staleError('they now belong to other members');
    for (const entry of this.#held.values()) {
      const { progress, committed } = entry;
      if (progress !== undefined && progress.position > committed) this.#taken.set(entry, progress.position);
    }
    if (this.#taken.size === 0) return;
    const offsets = [...this.#taken].map(([{ ref: place, progress }, offset]) => {
      return { ...place, topicId: progress?.topicId ?? '', offset };
    });
    try {
      const results = await this.#calls.commit(ref, offsets, bounds, transaction);
      // A deleted topic cannot redeliver its records, so the output derived from them is committed.
      for (const { error } of results) if (error !== undefined && !isGone(error)) throw error;
    } catch (error) {
      throw refusalOf(error);
    }
  }

  /** Only the first call after `begin` has an effect. */
  end(outcome: TransactionOutcome): void {
    const open = this.#open;
    if (open === undefined) return;
    this.#open = undefined;
    if (outcome === 'committed') this.#keep();
    else if (outcome === 'aborted') this.#takeBack();
    else this.#reader.abort(unknownOutcome());
    this.#taken.clear();
    open.resolve();
  }

  /** Whether the open transaction has sent its offsets. */
  get isCommitting(): boolean {
    return this.#taken.size > 0;
  }

  /** Resolves when no transaction is open. */
  async ended(): Promise<void> {
    while (this.#open !== undefined) await this.#open.promise;
  }

  /** Records that the member no longer owns these partitions. */
  noteGone(entries: readonly HeldPartition[]): void {
    this.#isGone ||= entries.some((entry) => {
      const { progress } = entry;
      return progress?.isOwed === true && progress.handed > (this.#taken.get(entry) ?? 0);
    });
  }

  #keep(): void {
    for (const [entry, offset] of this.#taken) {
      entry.committed = Math.max(entry.committed, offset);
      entry.progress?.keep(offset);
    }
  }

  #takeBack(): void {
    // This includes partitions lost after their offsets were sent, whose records the application may still hold.
    const owed = [...new Set([...this.#held.values(), ...this.#taken.keys()])].flatMap(({ progress }) =>
      progress?.isOwed === true ? [progress] : [],
    );
    if (owed.length > 0 || this.#isGone) this.#failedAt = this.#reader.pulls;
    for (const progress of owed) this.#reader.move(progress, progress.kept, undefined);
    this.#isGone = false;
    // If the group rejected the commit, the next heartbeat reveals whether the member is still in it.
    this.#member.beat();
  }
}

function unknownOutcome(): DomainError {
  const text =
    'the outcome of the last transaction is unknown: create a new consumer, which resumes from the committed offsets';
  return new DomainError('TIMEOUT', text, { retriable: false });
}
