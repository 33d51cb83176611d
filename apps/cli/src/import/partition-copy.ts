/**
 * The copy of one partition. Below the stored end it only compares Kafka's records with FleetMQ's, and from there it appends.
 *
 * Invariants:
 * - Every appended range is read back by its leader, and must have the digest of Kafka's bytes.
 * - After a restart, a failure or a leader change in Kafka, the last stored records are compared before anything is appended,
 *   so a log that Kafka has truncated and written again is never continued.
 * - A compacted partition is compared in full if a tombstone may have been removed before it was copied. Kafka keeps one
 *   for `delete.retention.ms`, so that takes a copy which has been behind for that long.
 * - FleetMQ compacts only records that have been verified.
 */
import {
  type CopiedRange,
  type CopyPorts,
  type FetchedRecords,
  readRanges,
  type UnstorableRecord,
} from '@fleetmq/kafka';
import { isSameDigest } from '@fleetmq/record';
import { assert, formatTopicPartition } from '@fleetmq/shared';
import type { Copy } from './copier.ts';
import { type CopyState, type FullComparison, nextComparison, nextCopyState } from './copy-states.ts';
import { gapRange } from './end-gaps.ts';
import { refusal, unreadable } from './failures.ts';
import type { Extent, SourcePartition } from './kafka-source.ts';
import type { ImportTarget, StoredExtent } from './target.ts';

export interface CopyContext {
  readonly target: Pick<ImportTarget, 'sync' | 'append' | 'largeRecordBytes'>;
  readonly ports: CopyPorts;
  readonly nowMs: () => number;
  /** Throws unless the record may be skipped. */
  readonly onUnstorable: (partition: string, record: UnstorableRecord) => void;
}

export interface CopyOptions {
  /** `delete.retention.ms`, if Kafka compacts the topic. */
  readonly tombstoneMs: number | undefined;
  /** No record was copied before this time. */
  readonly startedAtMs: number;
  readonly isEmpty: boolean;
}

export class PartitionCopy implements Copy {
  readonly name: string;
  source: SourcePartition;
  /** Kafka's extent at the last look. */
  extent: Extent | undefined;
  /** The next offset to fetch. */
  position = 0;
  /** The highest offset up to which this run has compared or appended. */
  verifiedOffset = 0;
  maxTimestampMs = 0;
  /** The records that this run has appended and verified. */
  copiedRecords = 0;
  readonly #context: CopyContext;
  readonly #tombstoneMs: number | undefined;
  #storedStart = 0;
  #storedEnd = 0;
  #state: CopyState;
  #fullComparison: FullComparison = 'unneeded';
  /** Where the next range must start, because everything from the last `sync` up to here has been compared or appended. */
  #checkedOffset = 0;
  /** The stored end when the copy was last caught up. */
  #caughtUpOffset = 0;
  /** The offset of the last `allowCompaction`. The leader decides on `#compactableOffset`, which is lower. */
  #offeredOffset = 0;
  #compactableOffset = 0;
  #caughtUpAtMs: number;
  #extentAtMs = 0;

  constructor(source: SourcePartition, options: CopyOptions, context: CopyContext) {
    this.name = formatTopicPartition(source.topic, source.partition);
    this.source = source;
    this.#context = context;
    this.#tombstoneMs = options.tombstoneMs;
    this.#caughtUpAtMs = options.startedAtMs;
    this.#state = options.isEmpty ? 'synced' : 'unsynced';
  }

  get isOutdated(): boolean {
    return this.#state === 'outdated';
  }

  /** Whether FleetMQ's compaction may have removed records of the copy. */
  get isThinned(): boolean {
    return this.#compactableOffset > this.#storedStart;
  }

  /** Whether the copy has been compared or appended up to Kafka's end, and lacks no tombstone. */
  get isVerified(): boolean {
    return this.isCaughtUp && this.#checkedOffset === this.extent?.endOffset;
  }

  get storedEnd(): number {
    return this.#storedEnd;
  }

  get targetOffset(): number {
    return this.extent?.stableOffset ?? 0;
  }

  /** Whether fetching can continue. After a failure it cannot, until `sync` has run. */
  get isBehind(): boolean {
    return this.#state === 'synced' && this.position < this.targetOffset;
  }

  get isCaughtUp(): boolean {
    return this.#state === 'synced' && this.extent !== undefined && !this.isBehind && this.#fullComparison !== 'due';
  }

  /** The offsets that Kafka has and that are not stored yet, including those in flight. */
  get lag(): number {
    const { startOffset = 0, endOffset = 0 } = this.extent ?? {};
    return Math.max(0, endOffset - Math.max(Math.min(this.position, this.#storedEnd), startOffset));
  }

  /** Whether only the last stored records are left to compare, for which a small fetch is enough. */
  get isComparingTail(): boolean {
    return this.position < this.#storedEnd && this.#fullComparison !== 'running';
  }

  relocate(source: SourcePartition): void {
    if (source.leaderId !== this.source.leaderId || source.leaderEpoch !== this.source.leaderEpoch) this.invalidate();
    this.source = source;
  }

  /** Call this after any failure, because the stored end is then unknown. */
  invalidate(): void {
    this.#state = nextCopyState(this.#state, 'invalidate');
  }

  /** Finds the stored end if it is unknown. Call it before reading Kafka's extent, which another command may be ahead of. */
  async sync(): Promise<void> {
    if (this.#state !== 'unsynced') return;
    const stored = await this.#context.target.sync(this.source);
    this.#storedStart = stored.startOffset;
    this.#storedEnd = stored.endOffset;
    this.position = this.#fullComparison === 'running' ? stored.startOffset : stored.tailOffset;
    this.#checkedOffset = this.position;
    this.#compactableOffset = stored.compactableOffset;
    this.#state = nextCopyState(this.#state, 'sync');
  }

  /** Takes Kafka's extent, which was requested at `atMs`, and deletes what Kafka has deleted. */
  async follow(extent: Extent, atMs: number): Promise<void> {
    const { startOffset, endOffset } = extent;
    if (this.#state !== 'synced') return;
    if (endOffset < this.#storedEnd)
      throw this.#diverged(`it ends at offset ${endOffset}, but ${this.#storedEnd} offsets were copied`);
    if (this.#fullComparison === 'running' && this.position >= this.#storedEnd)
      this.#fullComparison = nextComparison(this.#fullComparison, 'pass');
    if (this.isCaughtUp) {
      this.#caughtUpAtMs = this.#extentAtMs || this.#caughtUpAtMs;
      this.#caughtUpOffset = this.#checkedOffset;
    }
    if (this.#fullComparison === 'due' && !this.isBehind) this.#compareAll(atMs);
    this.extent = extent;
    this.#extentAtMs = atMs;
    // What Kafka has deleted can no longer be compared.
    this.#checkedOffset = Math.max(this.#checkedOffset, Math.min(startOffset, this.#storedEnd));
    if (startOffset > this.#storedEnd) await this.store(gapRange(this.#storedEnd, startOffset));
    if (startOffset > this.#storedStart)
      this.#storedStart = (await this.#context.target.sync(this.source, startOffset)).startOffset;
    this.position = Math.max(this.position, startOffset);
  }

  /** Yields the ranges of a fetch from `position`, which the caller must pass to `store` one at a time. */
  async *read(fetched: FetchedRecords): AsyncGenerator<CopiedRange> {
    const { ports, onUnstorable } = this.#context;
    const isCompare = this.position < this.#storedEnd;
    const areHolesSuspect = this.#mayMissTombstones;
    let hasHoles = false;
    const request = {
      fromOffset: this.position,
      toOffset: isCompare ? this.#storedEnd : Number.POSITIVE_INFINITY,
      isDigestOnly: isCompare,
      largeRecordBytes: this.#context.target.largeRecordBytes,
      onBatch: ({ maxTimestampMs }: { readonly maxTimestampMs: number }, isCompacted: boolean): void => {
        this.maxTimestampMs = Math.min(Math.max(this.maxTimestampMs, maxTimestampMs), Number.MAX_SAFE_INTEGER);
        hasHoles ||= isCompacted;
      },
      onUnstorable: (record: UnstorableRecord) => onUnstorable(this.name, record),
    };
    try {
      for await (const range of readRanges(fetched, request, ports)) {
        if (!this.#advance(range, hasHoles && areHolesSuspect)) return;
        yield range;
      }
    } catch (error) {
      const alternative = `run "fleetmq topic delete ${this.source.topic}" and add --exclude-topic`;
      throw unreadable(error, this.name, this.position, alternative);
    }
  }

  /** Like `read`, for a log that has no records from `position` to `targetOffset`. */
  *readGap(): Generator<CopiedRange> {
    while (this.isBehind) {
      const limit = this.position < this.#storedEnd ? this.#storedEnd : this.targetOffset;
      const range = gapRange(this.position, Math.min(limit, this.targetOffset));
      if (this.#advance(range, this.#mayMissTombstones)) yield range;
    }
  }

  /** Whether a hole at `position` could be a removed tombstone of a record that is stored. */
  get #mayMissTombstones(): boolean {
    const isLate = this.#context.nowMs() - this.#caughtUpAtMs >= (this.#tombstoneMs ?? Number.POSITIVE_INFINITY);
    return isLate && this.position > this.#storedStart && this.position >= this.#storedEnd;
  }

  /** Returns false if the range must not be stored yet. */
  #advance(range: CopiedRange, mayLackTombstones: boolean): boolean {
    assert(range.fromOffset === this.position, 'the ranges of a partition must be contiguous');
    // The first comparison precedes the append, because a later run would not see the same holes. Further ones wait
    // until the copy has caught up, or a short `delete.retention.ms` would cause one for every fetch.
    if (mayLackTombstones && this.#fullComparison === 'unneeded') {
      this.#compareAll(this.#context.nowMs());
      this.invalidate();
      return false;
    }
    if (mayLackTombstones) this.#fullComparison = nextComparison(this.#fullComparison, 'defer');
    this.position = range.toOffset;
    return true;
  }

  /** Appends or compares a range. It does nothing if an earlier range has failed. */
  async store(range: CopiedRange): Promise<void> {
    if (this.#state !== 'synced') return;
    assert(range.fromOffset === this.#checkedOffset, 'a range must follow the last one that was verified');
    const compareOnly = range.toOffset <= this.#storedEnd;
    assert(compareOnly || range.fromOffset === this.#storedEnd, 'the stored tail must be compared before an append');
    const stored = await this.#context.target.append(this.source, range, {
      compareOnly,
      gapTimeMs: this.maxTimestampMs,
    });
    if (isSameDigest(stored, range.digest)) {
      if (!compareOnly) this.copiedRecords += stored.recordCount;
      this.#storedEnd = Math.max(this.#storedEnd, range.toOffset);
      this.#checkedOffset = range.toOffset;
      this.verifiedOffset = Math.max(this.verifiedOffset, range.toOffset);
    } else if (this.#tombstoneMs !== undefined) this.#state = nextCopyState(this.#state, 'mismatch');
    else
      throw this.#diverged(
        `its records from offset ${range.fromOffset} to ${range.toOffset - 1} differ from those that were copied`,
      );
  }

  /** Lets FleetMQ compact what the copy had when it was last caught up. That would spoil a full comparison, so it waits for one. */
  async allowCompaction(): Promise<void> {
    const offset = this.#caughtUpOffset;
    if (offset <= this.#offeredOffset || this.#fullComparison === 'running' || this.#fullComparison === 'due') return;
    this.#compactableOffset = (await this.#context.target.sync(this.source, 0, offset)).compactableOffset;
    this.#offeredOffset = offset;
  }

  /** Returns what is stored, or undefined if that does not end where Kafka's log does. */
  async confirm(): Promise<StoredExtent | undefined> {
    const stored = await this.#context.target.sync(this.source, this.#storedStart);
    this.#compactableOffset = stored.compactableOffset;
    if (stored.endOffset === this.extent?.endOffset) return stored;
    this.invalidate();
    return undefined;
  }

  #compareAll(atMs: number): void {
    assert(this.#tombstoneMs !== undefined, 'only a compacted partition is compared in full');
    this.position = this.#storedStart;
    this.#checkedOffset = this.#storedStart;
    this.#fullComparison = nextComparison(this.#fullComparison, 'start');
    this.#caughtUpAtMs = atMs;
  }

  #diverged(how: string): Error {
    return refusal(
      'SOURCE_CHANGED',
      `${this.name} has been truncated or replaced in Kafka: ${how}`,
      `delete the copy with "fleetmq topic delete ${this.source.topic}", and run this again`,
    );
  }
}
