/**
 * Commits the offsets up to which the application has processed this member's partitions, or the offsets that it names. Each
 * offset is sent once. If the group rejects one because the partition has moved to another member, the caller gets the error.
 */
import { DomainError, formatTopicPartition, isGone, isReplaced } from '@fleetmq/shared';
import type { CallBounds } from '../../metadata.ts';
import type { PartitionRef } from '../../offsets.ts';
import { toClientError } from '../../rpc/errors.ts';
import type { PartitionProgress } from '../progress.ts';
import type { RecordReader } from '../reader.ts';
import type { GroupCalls, PartitionOffset } from './calls.ts';
import type { GroupMember } from './group-member.ts';

/** A partition that this member has. */
export interface HeldPartition {
  readonly ref: PartitionRef;
  /** Resolves when its place is known, or nobody wants to know any more. Never rejects: a failure ends the consumer. */
  placed: Promise<void>;
  progress: PartitionProgress | undefined;
  /** Where the group begins, as long as nothing is committed: who takes over must not leave anything out. -1: it has an offset. */
  begin: number;
  /** The highest offset that is committed; -1: none. */
  committed: number;
  /** The highest offset that a commit has named, which may still be on its way; -1: none. */
  named: number;
  isLeaving: boolean;
  /** A commit has been refused: whoever asked for it knows. */
  isRefused: boolean;
}

export class GroupCommits {
  readonly #calls: Pick<GroupCalls, 'commit'>;
  readonly #member: Pick<GroupMember, 'ref' | 'beat'>;
  readonly #held: ReadonlyMap<string, HeldPartition>;
  readonly #reader: Pick<RecordReader<unknown, unknown>, 'resolve'>;
  readonly #isTopicLost: (error: DomainError) => boolean;
  /** Records that were handed over have been lost since the caller's last commit. */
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

  /** What the program has finished with, of these partitions or all, as far as they are still there. STALE_EPOCH. */
  settled(bounds: CallBounds, entries?: Iterable<HeldPartition>): Promise<void> {
    return this.#commitHeld(bounds, entries, ({ committed }, { settled }) => (settled > committed ? settled : -1));
  }

  /** As `settled`, but only what holds no record of the program: the rest is its own matter. */
  withoutRecords(bounds: CallBounds, entries?: Iterable<HeldPartition>): Promise<void> {
    return this.#commitHeld(bounds, entries, ({ begin, committed }, progress) => {
      if (begin >= 0) return begin;
      // Aborted transactions, say. Else they would count as lag for ever, and the place before them be out of range once retention has passed it.
      const isVoid = progress.kept === committed && !progress.isOwed && progress.position > committed;
      return isVoid ? progress.position : -1;
    });
  }

  /** `offsetOf`: -1 if there is nothing to commit. */
  async #commitHeld(
    bounds: CallBounds,
    entries: Iterable<HeldPartition> = this.#held.values(),
    offsetOf: (held: HeldPartition, progress: PartitionProgress) => number,
  ): Promise<void> {
    const due = [...entries].flatMap(({ ref, progress }) => {
      const held = this.#held.get(nameOf(ref));
      // What has come back since is another hold, or another topic: others may be further by now.
      if (progress === undefined || held?.progress !== progress) return [];
      const offset = offsetOf(held, progress);
      return offset < 0 ? [] : [{ ...ref, topicId: progress.topicId, offset }];
    });
    await this.#commit(bounds, due, (error) => !this.#isTopicLost(error));
  }

  /** STALE_EPOCH: some of it is not this member's any more. INVALID_REQUEST: an offset is beyond the end of its partition. */
  async named(bounds: CallBounds, offsets: readonly PartitionOffset[]): Promise<void> {
    await this.#checkEnds(bounds, offsets);
    await this.#commit(bounds, offsets, () => true);
  }

  /** What is written up to such an offset would never be read. The leader is asked only about what is above the end that is known. */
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
      // The next heartbeat tells what has become of the membership.
      this.#member.beat();
      throw error;
    }
  }

  /** An offset of a deleted topic says nothing about the partition that has its name now. */
  #heldFor(entry: PartitionOffset): HeldPartition | undefined {
    const held = this.#held.get(nameOf(entry));
    return isReplaced(entry.topicId ?? '', held?.progress?.topicId ?? '') ? undefined : held;
  }

  /** The group has taken these partitions without asking: the next commit of the caller says so, if there was something to commit. */
  noteLost(lost: readonly HeldPartition[], error: DomainError): void {
    const isDue = ({ progress, committed, isRefused }: HeldPartition): boolean =>
      progress !== undefined && progress.position > committed && !isRefused;
    if (lost.some(isDue)) this.#lostError = staleError(error.message, error);
  }

  /** Throws once what `noteLost` has noted. */
  checkLost(): void {
    const error = this.#lostError;
    this.#lostError = undefined;
    if (error !== undefined) throw error;
  }
}

/** STALE_EPOCH when the group has refused the member, else what was thrown. */
export function refusalOf(thrown: unknown): DomainError {
  const error = toClientError(thrown);
  const isStale = error.code === 'STALE_EPOCH' || error.code === 'UNKNOWN_MEMBER';
  return isStale ? staleError(error.message, error) : error;
}

/** Records that were handed over come again. */
export function staleError(reason: string, cause?: DomainError): DomainError {
  const text = `not committed: the group reassigned the partitions, and their records will be redelivered (${reason})`;
  return new DomainError('STALE_EPOCH', text, { cause });
}

export function nameOf({ topic, partition }: PartitionRef): string {
  return formatTopicPartition(topic, partition);
}
