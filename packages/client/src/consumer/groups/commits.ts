/**
 * Commits the offsets up to which the application has processed this member's partitions, or the offsets that it names.
 * Each offset is sent once. If the group rejects one because the partition has moved to another member, the caller gets
 * the error.
 */
import { DomainError, formatTopicPartition, isGone, isReplaced } from '@fleetmq/shared';
import type { CallBounds } from '../../options/call-bounds.ts';
import { toClientError } from '../../rpc/errors.ts';
import type { PartitionRef } from '../../rpc/offsets.ts';
import type { PartitionProgress } from '../progress.ts';
import type { RecordReader } from '../reader.ts';
import type { GroupCalls, PartitionOffset } from './calls.ts';
import type { GroupMember } from './group-member.ts';

/** A partition that this member owns. */
export interface HeldPartition {
  readonly ref: PartitionRef;
  /** Resolves when the start offset is known or no longer needed. It never rejects: a failure ends the consumer. */
  placed: Promise<void>;
  progress: PartitionProgress | undefined;
  /**
   * The group's start offset while it is still uncommitted, or -1 once the group has an offset. It must be committed so
   * that the next owner skips no records.
   */
  begin: number;
  /** The highest committed offset, or -1 if there is none. */
  committed: number;
  /** The highest offset sent in a commit, which may still be in flight, or -1 if there is none. */
  named: number;
  isLeaving: boolean;
  /** Whether a commit was rejected, in which case its caller has already received the error. */
  isRefused: boolean;
}

export class GroupCommits {
  readonly #calls: Pick<GroupCalls, 'commit'>;
  readonly #member: Pick<GroupMember, 'ref' | 'beat'>;
  readonly #held: ReadonlyMap<string, HeldPartition>;
  readonly #reader: Pick<RecordReader<unknown, unknown>, 'resolve'>;
  readonly #isTopicLost: (error: DomainError) => boolean;
  /** Set if a partition with delivered records has been lost since the application's last commit. */
  #lostError: DomainError | undefined;

  constructor(
    calls: Pick<GroupCalls, 'commit'>,
    member: Pick<GroupMember, 'ref' | 'beat'>,
    held: ReadonlyMap<string, HeldPartition>,
    reader: Pick<RecordReader<unknown, unknown>, 'resolve'>,
    isTopicLost: (error: DomainError) => boolean = isGone,
  ) {
    this.#calls = calls;
    this.#member = member;
    this.#held = held;
    this.#reader = reader;
    this.#isTopicLost = isTopicLost;
  }

  /** Commits the processed offsets of these partitions (by default all) that are still owned. Throws STALE_EPOCH. */
  settled(bounds: CallBounds, entries?: Iterable<HeldPartition>): Promise<void> {
    return this.#commitHeld(bounds, entries, ({ committed }, { settled }) => (settled > committed ? settled : -1));
  }

  /** Like `settled`, but commits only past offsets that hold no records. The application commits the rest. */
  withoutRecords(bounds: CallBounds, entries?: Iterable<HeldPartition>): Promise<void> {
    return this.#commitHeld(bounds, entries, ({ begin, committed }, progress) => {
      if (begin >= 0) return begin;
      // These are, for example, aborted transactions. Left uncommitted, they would count as lag forever, and the
      // committed offset would fall out of range once retention passed it.
      const isVoid = progress.kept === committed && !progress.isOwed && progress.position > committed;
      return isVoid ? progress.position : -1;
    });
  }

  /** `offsetOf` returns -1 if there is nothing to commit. */
  async #commitHeld(
    bounds: CallBounds,
    entries: Iterable<HeldPartition> = this.#held.values(),
    offsetOf: (held: HeldPartition, progress: PartitionProgress) => number,
  ): Promise<void> {
    const due = [...entries].flatMap(({ ref, progress }) => {
      const held = this.#held.get(nameOf(ref));
      // The partition may have been reassigned or its topic recreated, and other members may have read further.
      if (progress === undefined || held?.progress !== progress) return [];
      const offset = offsetOf(held, progress);
      return offset < 0 ? [] : [{ ...ref, topicId: progress.topicId, offset }];
    });
    await this.#commit(bounds, due, (error) => !this.#isTopicLost(error));
  }

  /**
   * Commits explicit offsets. Throws STALE_EPOCH if the member no longer owns one of the partitions, and
   * INVALID_REQUEST if an offset is past the end of its partition.
   */
  async named(bounds: CallBounds, offsets: readonly PartitionOffset[]): Promise<void> {
    await this.#checkEnds(bounds, offsets);
    await this.#commit(bounds, offsets, () => true);
  }

  /**
   * Rejects offsets past the end of the log, because records written below them would never be read. It queries the
   * leader only for offsets above the known high watermark.
   */
  async #checkEnds(bounds: CallBounds, offsets: readonly PartitionOffset[]): Promise<void> {
    const doubtful = offsets.filter((entry) => {
      const progress = this.#heldFor(entry)?.progress;
      return progress !== undefined && entry.offset > progress.highWatermark;
    });
    if (doubtful.length === 0) return;
    const places = doubtful.map(({ topic, partition, offset }) => ({ topic, partition, position: offset }));
    const found = await this.#reader.resolve(places, bounds);
    doubtful.forEach((entry, index) => {
      const end = found[index] as number;
      if (entry.offset <= end) return;
      const text = `cannot commit offset ${entry.offset} of ${nameOf(entry)}: the partition ends at ${end}`;
      throw new DomainError('INVALID_REQUEST', text);
    });
  }

  async #commit(
    bounds: CallBounds,
    offsets: readonly PartitionOffset[],
    matters: (error: DomainError) => boolean,
  ): Promise<void> {
    if (offsets.length === 0) return;
    const held = offsets.map((entry) => this.#heldFor(entry));
    const { ref } = this.#member;
    if (ref === undefined) throw new DomainError('STALE_EPOCH', 'the consumer is not currently a member of its group');
    offsets.forEach(({ offset }, index) => {
      const entry = held[index];
      if (entry !== undefined) entry.named = Math.max(entry.named, offset);
    });
    try {
      const results = await this.#calls.commit(ref, offsets, bounds);
      results.forEach(({ error }, index) => {
        const entry = held[index];
        const { offset } = offsets[index] as PartitionOffset;
        if (error !== undefined || entry === undefined) return;
        entry.begin = -1;
        entry.committed = Math.max(entry.committed, offset);
        entry.progress?.keep(offset);
      });
      const error = results.find((result) => result.error !== undefined && matters(result.error))?.error;
      if (error !== undefined) throw error;
    } catch (thrown) {
      const error = refusalOf(thrown);
      if (error.code !== 'STALE_EPOCH') throw error;
      for (const entry of held) if (entry !== undefined) entry.isRefused = true;
      // The next heartbeat reveals whether the member is still in the group.
      this.#member.beat();
      throw error;
    }
  }

  /** An offset of a deleted topic says nothing about the partition that has its name now. */
  #heldFor(entry: PartitionOffset): HeldPartition | undefined {
    const held = this.#held.get(nameOf(entry));
    return isReplaced(entry.topicId ?? '', held?.progress?.topicId ?? '') ? undefined : held;
  }

  /** Records that these partitions were lost. If any had uncommitted records, the application's next commit fails. */
  noteLost(lost: readonly HeldPartition[], error: DomainError): void {
    const isDue = ({ progress, committed, isRefused }: HeldPartition): boolean =>
      progress !== undefined && progress.position > committed && !isRefused;
    if (lost.some(isDue)) this.#lostError = staleError(error.message, error);
  }

  /** Throws the error that `noteLost` recorded, once. */
  checkLost(): void {
    const error = this.#lostError;
    this.#lostError = undefined;
    if (error !== undefined) throw error;
  }
}

/** Returns STALE_EPOCH if the group rejected the member, and otherwise the original error. */
export function refusalOf(thrown: unknown): DomainError {
  const error = toClientError(thrown);
  const isStale = error.code === 'STALE_EPOCH' || error.code === 'UNKNOWN_MEMBER';
  return isStale ? staleError(error.message, error) : error;
}

/** Creates the error which reports that delivered records will be redelivered. */
export function staleError(reason: string, cause?: DomainError): DomainError {
  const text = `not committed: the group reassigned the partitions, and their records will be redelivered (${reason})`;
  return new DomainError('STALE_EPOCH', text, { cause });
}

export function nameOf({ topic, partition }: PartitionRef): string {
  return formatTopicPartition(topic, partition);
}
