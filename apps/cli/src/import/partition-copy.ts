/**
 * The copy of one partition. Below the stored end it only compares Kafka's records with FleetMQ's, and from there it appends.
 *
 * Invariants:
 * - Every appended range is read back by its leader, and must have the digest of Kafka's bytes.
 * - After a restart, a failure or a leader change in Kafka, the last stored records are compared before anything is appended,
 *   so a log that Kafka has truncated and written again is never continued.
 * - A compacted partition is compared in full if a tombstone may have been removed before it was copied. Kafka keeps one
 *   for `delete.retention.ms`, so that takes a copy which has been behind for that long.
 */
import { KafkaError } from '@fleetmq/kafka';
import {
  type CopiedRange,
  type CopyPorts,
  type FetchedRecords,
  readRanges,
  type UnstorableRecord,
} from '@fleetmq/kafka/internal';
import { isSameDigest } from '@fleetmq/record/internal';
import { formatTopicPartition, isDomainError } from '@fleetmq/shared';
import { refusal } from './failures.ts';
import type { Extent, SourcePartition } from './kafka-source.ts';
import type { ImportTarget, StoredExtent } from './target.ts';

export interface CopyContext {
  readonly target: Pick<ImportTarget, 'sync' | 'append'>;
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

export class PartitionCopy {
  readonly name: string;
  source: SourcePartition;
  /** Kafka's extent at the last look. */
  extent: Extent | undefined;
  /** The next offset to fetch. */
  position = 0;
  /** The highest offset up to which this run has compared or appended. */
  verifiedOffset = 0;
  /** Compaction has changed records that were copied, so the topic must be copied again. */
  isOutdated = false;
  /** The records that this run has appended and verified. */
  copiedRecords = 0;
  readonly #context: CopyContext;
  readonly #tombstoneMs: number | undefined;
  #storedStart = 0;
  #storedEnd = 0;
  #isSynced: boolean;
  #mayLackTombstones = false;
  #isComparingAll = false;
  #hasComparedAll = false;
  #caughtUpAtMs: number;
  #extentAtMs = 0;
  #maxTimestampMs = 0;

  constructor(source: SourcePartition, options: CopyOptions, context: CopyContext) {
    this.name = formatTopicPartition(source.topic, source.partition);
    this.source = source;
    this.#context = context;
    this.#tombstoneMs = options.tombstoneMs;
    this.#caughtUpAtMs = options.startedAtMs;
    this.#isSynced = options.isEmpty;
  }

  /** Whether fetching can continue. After a failure it cannot, until `sync` has run. */
  get isBehind(): boolean {
    return this.#isSynced && !this.isOutdated && this.position < (this.extent?.stableOffset ?? 0);
  }

  get isCaughtUp(): boolean {
    return (
      this.#isSynced && !this.isOutdated && this.extent !== undefined && !this.isBehind && !this.#mayLackTombstones
    );
  }

  /** The offsets that Kafka has and that are not stored yet, including those in flight. */
  get lag(): number {
    const { startOffset = 0, endOffset = 0 } = this.extent ?? {};
    return Math.max(0, endOffset - Math.max(Math.min(this.position, this.#storedEnd), startOffset));
  }

  /** Whether only the last stored records are left to compare, for which a small fetch is enough. */
  get isComparingTail(): boolean {
    return this.position < this.#storedEnd && !this.#isComparingAll;
  }

  relocate(source: SourcePartition): void {
    if (source.leaderId !== this.source.leaderId || source.leaderEpoch !== this.source.leaderEpoch) this.invalidate();
    this.source = source;
  }

  /** Call this after any failure, because the stored end is then unknown. */
  invalidate(): void {
    this.#isSynced = false;
  }

  /** Finds the stored end if it is unknown. Call it before reading Kafka's extent, which another command may be ahead of. */
  async sync(): Promise<void> {
    if (this.#isSynced) return;
    const stored = await this.#context.target.sync(this.source);
    this.#storedStart = stored.startOffset;
    this.#storedEnd = stored.endOffset;
    this.position = this.#isComparingAll ? stored.startOffset : stored.tailOffset;
    this.#isSynced = true;
  }

  /** Takes Kafka's extent, which was requested at `atMs`, and deletes what Kafka has deleted. */
  async follow(extent: Extent, atMs: number): Promise<void> {
    const { startOffset, endOffset } = extent;
    if (!this.#isSynced) return;
    if (endOffset < this.#storedEnd)
      throw this.#diverged(`it ends at offset ${endOffset}, but ${this.#storedEnd} offsets were copied`);
    if (this.position >= this.#storedEnd) this.#isComparingAll = false;
    if (this.isCaughtUp) this.#caughtUpAtMs = this.#extentAtMs || this.#caughtUpAtMs;
    if (this.#mayLackTombstones && !this.isBehind) this.#compareAll(atMs);
    this.extent = extent;
    this.#extentAtMs = atMs;
    if (startOffset > this.#storedEnd) {
      const digest = { recordCount: 0, checksum: 0 };
      await this.store({ fromOffset: this.#storedEnd, toOffset: startOffset, batches: [], digest, plainBytes: 0 });
    }
    if (startOffset > this.#storedStart)
      this.#storedStart = (await this.#context.target.sync(this.source, startOffset)).startOffset;
    this.position = Math.max(this.position, startOffset);
  }

  /** Yields the ranges of a fetch from `position`, which the caller must pass to `store` one at a time. */
  async *read(fetched: FetchedRecords): AsyncGenerator<CopiedRange> {
    const { ports, onUnstorable, nowMs } = this.#context;
    const isCompare = this.position < this.#storedEnd;
    const hasEarlierRecords = this.position > this.#storedStart;
    const isLate = nowMs() - this.#caughtUpAtMs >= (this.#tombstoneMs ?? Number.POSITIVE_INFINITY);
    const request = {
      fromOffset: this.position,
      toOffset: isCompare ? this.#storedEnd : Number.POSITIVE_INFINITY,
      isDigestOnly: isCompare,
      onBatch: ({ maxTimestampMs }: { readonly maxTimestampMs: number }, isCompacted: boolean): void => {
        this.#maxTimestampMs = Math.min(Math.max(this.#maxTimestampMs, maxTimestampMs), Number.MAX_SAFE_INTEGER);
        if (isCompacted && isLate && hasEarlierRecords && !isCompare) this.#mayLackTombstones = true;
      },
      onUnstorable: (record: UnstorableRecord) => onUnstorable(this.name, record),
    };
    try {
      for await (const range of readRanges(fetched, request, ports)) {
        // The first comparison precedes the append, because a later run would not see the same holes. Further ones wait
        // until the copy has caught up, or a short `delete.retention.ms` would cause one for every fetch.
        if (this.#mayLackTombstones && !this.#hasComparedAll) {
          this.#compareAll(nowMs());
          this.invalidate();
          return;
        }
        this.position = range.toOffset;
        yield range;
      }
    } catch (error) {
      if (!isDomainError(error) && !(error instanceof KafkaError)) throw error;
      const advice = `delete these records in Kafka with kafka-delete-records.sh, or run "fleetmq topic delete ${this.source.topic}" and add --exclude-topic`;
      throw refusal(error.code, `${this.name} cannot be read from offset ${this.position}: ${error.message}`, advice);
    }
  }

  /** Appends or compares a range. It does nothing if an earlier range has failed. */
  async store(range: CopiedRange): Promise<void> {
    if (!this.#isSynced || this.isOutdated) return;
    const compareOnly = range.toOffset <= this.#storedEnd;
    const stored = await this.#context.target.append(this.source, range, {
      compareOnly,
      gapTimeMs: this.#maxTimestampMs,
    });
    if (isSameDigest(stored, range.digest)) {
      if (!compareOnly) this.copiedRecords += stored.recordCount;
      this.#storedEnd = Math.max(this.#storedEnd, range.toOffset);
      this.verifiedOffset = Math.max(this.verifiedOffset, range.toOffset);
    } else if (this.#tombstoneMs !== undefined) this.isOutdated = true;
    else
      throw this.#diverged(
        `its records from offset ${range.fromOffset} to ${range.toOffset - 1} differ from those that were copied`,
      );
  }

  /** Returns what is stored, or undefined if that does not end where Kafka's log does. */
  async confirm(): Promise<StoredExtent | undefined> {
    const stored = await this.#context.target.sync(this.source, this.#storedStart);
    if (stored.endOffset === this.extent?.endOffset) return stored;
    this.invalidate();
    return undefined;
  }

  #compareAll(atMs: number): void {
    this.position = this.#storedStart;
    this.#isComparingAll = true;
    this.#hasComparedAll = true;
    this.#mayLackTombstones = false;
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
