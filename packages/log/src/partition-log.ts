/**
 * The interface through which a partition's leader and followers use its log. log.ts implements it, and open.ts creates
 * one. Errors are DomainErrors, and a method that throws has changed nothing unless the code is STORAGE_FAILED.
 */
import type { Codecs, EndOfTransaction, ValidatedBatch } from '@fleetmq/record';
import type { BufferPool, Checksum, Disk, DomainError, LeaderEpoch, Lease, Offset, Timers } from '@fleetmq/shared';
import type { LogConfig } from './config.ts';
import type { EpochEnd, EpochEntry } from './epochs.ts';
import type { ErasureProgress } from './erasure/progress.ts';
import type { ErasureReport, ErasureRequest, ThinningReport, ThinningRequest } from './erasure/request.ts';
import type { FramePart, FramePartRequest } from './frame-part.ts';
import type { OpenSegments } from './open-segments.ts';
import type { ProducedBatch, ProducerState, SequenceCheck } from './producers/producers.ts';
import type { EndedTransaction, OpenTransaction } from './producers/transactions.ts';
import type { ReadAnswer, ReadRequest } from './reader.ts';
import type { Damage, OffsetRange } from './repair/damage.ts';
import type { RepairRequest } from './repair/repair.ts';
import type { MaintenanceTime, RetentionRequest, SegmentAge } from './retention.ts';
import type { TailMemory } from './tail-memory.ts';

export interface LogOptions {
  readonly disk: Disk;
  /** This log's own directory, relative to the disk's root. It is created if it does not exist. */
  readonly folder: string;
  readonly checksum: Checksum;
  /**
   * Used to look up timestamps inside compressed batches. By default there are none, and such a lookup returns the
   * batch's first offset.
   */
  readonly codecs?: Codecs | undefined;
  /** Schedules checkpoints, retries and the syncs of the `unsafe-interval` flush policy. */
  readonly timers: Pick<Timers, 'after'>;
  /** With these, large reads from disk are verified in slices. */
  readonly bulkTimers?: Timers;
  /** Settings that differ from `defaultLogConfig`. */
  readonly config?: Partial<LogConfig>;
  /** The start offset of a newly created log. Default 0. */
  readonly startOffset?: Offset;
  /** The log has existed before, so if it is missing, report corruption instead of creating it. Default false. */
  readonly mustExist?: boolean | undefined;
  /** An offset below which records were committed. A salvaged log reports those that it lacks as corrupt. Default 0. */
  readonly committedEnd?: number | undefined;
  /** The log must have had everything below `committedEnd`, so it always reports what it lacks. Default false. */
  readonly isOnlyCopy?: boolean | undefined;
  /** The pool that provides memory for read results. By default, each read allocates its own. */
  readonly buffers?: BufferPool | undefined;
  /** Limits the open sealed segments across all the logs that share it. By default, this log has its own limit of 8. */
  readonly openSegments?: OpenSegments | undefined;
  /**
   * A cache of a leader's newest frames for readers that are caught up, shared with other logs. By default there is
   * none, and durable frames are always read from disk.
   */
  readonly tailMemory?: TailMemory | undefined;
  /** Called once per group commit, with the new durable end. It must not throw. */
  readonly onDurable?: (end: Offset) => void;
  /** Called when `damaged` may have grown. Check that once the log is open, too. It must not throw. */
  readonly onDamage?: () => void;
  /** Called once, when the log permanently stops accepting writes (P21). It must not throw. */
  readonly onFailure?: (error: DomainError) => void;
  /**
   * Called when appends have been rolled back because the disk is full (P22) or too many files are open. The log now
   * ends at `end`. It must not throw.
   */
  readonly onRollback?: (end: Offset, error: DomainError) => void;
}

export interface AppendOutcome {
  /** `duplicate` means that the batch was already in the log, and the other fields describe the original append. */
  readonly kind: 'appended' | 'duplicate';
  readonly baseOffset: Offset;
  /** The offset after the batch's last record. The batch is durable once `whenDurable(endOffset)` resolves. */
  readonly endOffset: Offset;
  readonly appendTimeMs: number;
}

export interface LeaderStamp extends SequenceCheck {
  /** This must not be below the log's `lastEpoch`. */
  readonly leaderEpoch: LeaderEpoch;
}

export interface RecoveryReport {
  /** Whether the log had been closed cleanly. */
  readonly wasClean: boolean;
  /** The number of bytes truncated from a torn tail. */
  readonly cutBytes: number;
  /** The end offset that the checkpoint recorded as durable. The recovered log is at least this long. */
  readonly recordedEnd: Offset;
}

export interface TimeAnswer {
  /**
   * The offset of the first record at or after the timestamp, or of the first record in its batch if the batch cannot
   * be decompressed.
   */
  readonly offset: Offset;
  readonly timestampMs: number;
}

export interface PartitionLog {
  /** The first offset that can be read. Only `resetTo` can decrease it. */
  readonly startOffset: Offset;
  /**
   * The offset after the last deleted record. The offsets from here to the log start held no records, only entries such
   * as transaction markers, so a consumer positioned among them can resume at the log start. If this offset is unknown,
   * it equals the log start.
   */
  readonly deletedEndOffset: Offset;
  /** The offset after the last appended record. */
  readonly endOffset: Offset;
  /** The offset after the last durable record. */
  readonly durableEndOffset: Offset;
  /** This log's own compaction has changed nothing from this offset on. */
  readonly compactedOffset: Offset;
  /** How far the erasure markers have been applied (erasure/progress.ts). */
  readonly erasures?: Readonly<
    Pick<
      ErasureProgress,
      'appliedTo' | 'completeTo' | 'incomplete' | 'markersEnd' | 'pendingSinceMs' | 'pending' | 'counts' | 'generation'
    >
  >;
  /** The leader epoch of the last frame, or 0 if the log is empty. */
  readonly lastEpoch: LeaderEpoch;
  /**
   * Appends in leader epochs up to this one are rejected, because batches were rolled back in it after they had been
   * read. It is -1 if that has not happened.
   */
  readonly spoiledEpoch: number;
  /**
   * Whether appends were rolled back and `producerState` may still include them. Until it is rebuilt, the log neither
   * accepts appends nor reports duplicates.
   */
  readonly isRestoring: boolean;
  /** Every leader epoch in the log with its first offset, in ascending order. */
  readonly epochs: readonly EpochEntry[];
  /** The total size of the segments. */
  readonly sizeBytes: number;
  /** The number of bytes appended but not yet durable. */
  readonly pendingBytes: number;
  /** The error that made the log stop accepting writes. Durable records can still be read. */
  readonly failure: DomainError | undefined;
  /** The corruption found since the log was opened, in order. The other frames can be read, and appends continue. */
  readonly damaged: readonly Damage[];
  readonly config: LogConfig;
  /** What recovery found when the log was opened. */
  readonly recovery: RecoveryReport;

  /**
   * Appends a producer's batch as the partition's leader: checks its sequence number, assigns its offsets and queues
   * the write. `lease` covers the batch's memory, and the log retains it until the batch is durable. It throws:
   * - OUT_OF_ORDER_SEQUENCE, PRODUCER_FENCED, UNKNOWN_PRODUCER or DUPLICATE_REQUEST from the producer checks.
   * - STALE_EPOCH if `leaderEpoch` is below `lastEpoch`.
   * - LIMIT_EXCEEDED if the queue or a table is full, or too many files are open.
   * - DISK_FULL after a rollback of batches that replicas may hold, until there is a newer leader epoch.
   * - NOT_AVAILABLE while the log is being truncated.
   * - RECORD_TOO_LARGE, STORAGE_FAILED or SHUTTING_DOWN.
   */
  appendAsLeader(batch: ValidatedBatch, at: LeaderStamp, lease?: Lease): AppendOutcome;
  /**
   * Returns what `appendAsLeader` would if the batch is a duplicate, and otherwise undefined. It appends nothing, and
   * throws if the log is not writable or the producer checks fail.
   */
  findDuplicate(batch: ValidatedBatch, at: LeaderStamp): AppendOutcome | undefined;
  /**
   * Appends frames exactly as the leader sent them, either all or none, and returns the new end offset. `lease` works
   * as in `appendAsLeader`. Throws CORRUPT_BATCH, OFFSET_OUT_OF_RANGE (the frames do not start at this log's end),
   * STALE_EPOCH (an epoch decreases), RECORD_TOO_LARGE, LIMIT_EXCEEDED, DISK_FULL, NOT_AVAILABLE, STORAGE_FAILED or
   * SHUTTING_DOWN.
   */
  appendAsFollower(frames: Uint8Array, lease?: Lease): Offset;
  /**
   * Resolves once everything below `end` is durable. It rejects with:
   * - STORAGE_FAILED if the outcome is unknown.
   * - DISK_FULL if the appends were rolled back.
   * - LIMIT_EXCEEDED if they were rolled back because too many files are open, or if there are too many waiters.
   * - OFFSET_OUT_OF_RANGE if `end` is past the end of the log.
   * - The signal's reason if it aborts.
   */
  whenDurable(end: Offset, signal?: AbortSignal): Promise<void>;
  /**
   * Reads complete frames, starting with the one that contains `from`. The first is returned even if it exceeds
   * `maxBytes` (unless `mustFit` is set), and none ends above `upTo`. A read covers only one segment, so it may return
   * less than is available. It is empty if `from == upTo`. Frames that are not yet durable are served from memory if
   * `upTo` allows, so that a leader can replicate while its own sync is running.
   *
   * Rejects with OFFSET_OUT_OF_RANGE (below the start or past the end), LIMIT_EXCEEDED (too many open files),
   * STORAGE_FAILED (a disk read failed) or CORRUPT_LOG, which is a DamagedRangeError if the offsets are known.
   */
  read(request: ReadRequest): Promise<ReadAnswer>;
  /**
   * A synchronous `read` for bytes that are sent or copied soon. Returns undefined unless the frames are in memory, and whenever
   * `read` would wait or fail.
   */
  readRecent(request: Omit<ReadRequest, 'fromDisk'>): ReadAnswer | undefined;
  /**
   * Reads unverified bytes from a frame that is larger than `indexIntervalBytes`, for a caller that knows their checksum.
   * Returns undefined if the frame is not on disk.
   */
  readPart(request: FramePartRequest): Promise<FramePart | undefined>;
  /**
   * Returns the largest leader epoch that is not above `epoch`, and its end offset (KIP-101). If there is none, it
   * returns epoch 0 and the log start.
   */
  endOffsetForEpoch(epoch: LeaderEpoch): EpochEnd;
  /** Finds the first record below `upTo` whose timestamp is `timestampMs` or later. */
  offsetForTime(timestampMs: number, upTo: Offset): Promise<TimeAnswer | undefined>;
  producerState(producerId: bigint): ProducerState | undefined;
  /**
   * Returns the producers by ID, starting with the one that has been idle longest. Beyond the 10,000 most recent, it may
   * list only those with an open transaction.
   */
  producerStates(): Iterable<[bigint, ProducerState]>;

  /**
   * Ends a producer's open transaction, as the partition's leader. If the producer already has this epoch, the
   * transaction has already ended, so nothing is appended and the result is `duplicate` with the log's end offset.
   * Throws the errors of `appendAsLeader`, except for those of the producer checks.
   */
  endTransaction(end: EndOfTransaction, at: LeaderStamp): AppendOutcome;
  /** Returns the open transactions, oldest first. */
  openTransactions(): Iterable<OpenTransaction>;
  /**
   * Whether the batch would be its transaction's first in this log. Throws LIMIT_EXCEEDED if the log cannot track
   * another transaction. If the partition joined the transaction anyway, it would receive a marker, and markers bypass
   * the limits.
   */
  opensTransaction(batch: ProducedBatch, nowMs: number): boolean;
  /**
   * Returns the offset below which every transaction's outcome is final, given `highWatermark`. READ_COMMITTED readers
   * stop there. It never exceeds `highWatermark`.
   */
  lastStableOffset(highWatermark: number): number;
  /** Returns the aborted transactions that overlap [from, to), in the order of their markers. */
  abortedTransactions(from: number, to: number): readonly EndedTransaction[];

  /**
   * Truncates the log at the last frame boundary at or below `offset`, and resolves once that is durable. It does
   * nothing if `offset` is at or past the end, and rejects with OFFSET_OUT_OF_RANGE if it is below the log start.
   * Appends fail with NOT_AVAILABLE in the meantime.
   */
  truncateTo(offset: Offset): Promise<void>;
  /**
   * Exports the producer state and idempotency keys of the batches that start below the log start, which another
   * replica cannot learn from the remaining records. That replica passes the result to `resetTo`.
   */
  exportProducers(): ProducerExport;
  /**
   * Discards everything, leaving an empty log that starts at `offset`, and resolves once that is durable. The producer
   * state is taken from the batches below `offset` in `producers`, which is another replica's export, and is empty if
   * that is omitted. Rejects with INVALID_REQUEST, changing nothing, if `producers` is not a valid export.
   */
  resetTo(offset: Offset, producers?: Uint8Array): Promise<void>;
  /**
   * Implements DeleteRecords: nothing below `offset` can be read any longer. It resolves once that is durable, and
   * rejects with OFFSET_OUT_OF_RANGE if `offset` is past the end.
   */
  advanceStartOffset(offset: Offset): Promise<void>;
  /** Seals the active segment, unless it is empty. */
  roll(): Promise<void>;
  /**
   * Deletes whole segments, oldest first, that exceed the age or size limit. It never deletes a record at or above
   * `highWatermark`.
   */
  applyRetention(at: RetentionRequest): Promise<RetentionReport>;

  /** Describes the segments, oldest first, for a caller that decides about retention itself. */
  segmentAges(): readonly (SegmentAge & { readonly baseOffset: number })[];
  /**
   * Runs one compaction pass (compaction.ts), which keeps only each key's newest record below `highWatermark`, at its
   * original offset. It runs concurrently with appends and reads. A call made during a pass returns that pass's result.
   *
   * Rejects with NOT_AVAILABLE (truncated meanwhile), CORRUPT_LOG (a corrupt frame), DISK_FULL (no space for the
   * compacted file), STORAGE_FAILED or SHUTTING_DOWN. None of these loses a record that the log must keep.
   */
  compact(request: CompactionRequest): Promise<CompactionReport>;
  /**
   * Removes the records that erasure markers cover, once those are due (erasure-pass.ts). It rejects like `compact`, and with
   * NOT_AVAILABLE during another pass of either kind.
   */
  applyErasures(request: ErasureRequest): Promise<ErasureReport>;
  /** Removes the bytes of the records before `startOffset` from the segments that stay. It rejects like `applyErasures`. */
  removeTrimmed(request: ThinningRequest): Promise<ThinningReport>;
  /**
   * Returns the frames that can replace `range`, given another copy's frames from its start on, or from the log start.
   * Returns undefined if that copy is incomplete or corrupt, has diverged, or has records that were compacted away here.
   * `isCommitted` says that the copy cannot have diverged. Throws NOT_AVAILABLE unless the range is in `damaged`.
   */
  replacementFrom(range: OffsetRange, copy: Uint8Array, isCommitted?: boolean): Uint8Array | undefined;
  /**
   * Durably replaces all or part of a `damaged` range, by copying its segment, and resolves with the path of the file that
   * keeps the corrupt bytes, or '' if the segment was missing.
   * Appends and reads continue meanwhile. Rejects with NOT_AVAILABLE (the range is not in
   * `damaged`), CORRUPT_BATCH (`replacementFrom` refuses the frames), DISK_FULL, LIMIT_EXCEEDED, STORAGE_FAILED or
   * SHUTTING_DOWN.
   */
  repair(request: RepairRequest): Promise<string>;
  /**
   * Scans the segment at this path, whose file something else has deleted or truncated, so that `damaged` lists what it has
   * lost. An active segment is sealed first. Does nothing if the log has no such segment.
   */
  verifySegment(path: string): Promise<void>;
  /** Applies new settings. If it throws INVALID_CONFIG, the old settings remain. */
  configure(settings: Partial<LogConfig>): void;
  /** Resolves once everything that was appended before the call is durable. */
  flush(): Promise<void>;
  /** Makes everything durable, records a clean shutdown and closes the files. It is idempotent. */
  close(): Promise<void>;
}

export interface CompactionRequest extends MaintenanceTime {
  /** The latest that the true time can be, from which the retention of tombstones counts. Defaults to `nowMs`. */
  readonly latestMs?: number;
  /** How long a tombstone is kept after the records that it deletes are gone. Infinity keeps it forever. */
  readonly deleteRetentionMs: number;
  /** Records are kept for at least this long after their append, even if they are superseded. */
  readonly minLagMs: number;
  /** Once an uncompacted record is this old, its segment is sealed and `dirtyRatioMin` does not apply. Default: never. */
  readonly maxLagMs?: number | undefined;
  /** A pass runs only if this fraction (0 to 1) of the compactable bytes is new since the last one. Default 0.5. */
  readonly dirtyRatioMin?: number;
  /** The key map's memory limit. The default and minimum is 16 MiB, which always holds one batch's keys. */
  readonly keyBytesMax?: number;
  /** Replaces the keys: a record is kept only if this holds for its offset. `endOffset` is exclusive. */
  readonly isNeeded?: (startOffset: number, endOffset: number) => boolean;
  /** Runs a pass even if nothing is new, because fewer records are needed than in the last one. */
  readonly isForced?: boolean;
  /** By default there are none, and compressed batches are left unchanged. */
  readonly codecs?: Codecs;
  /** Called after each chunk with its size. Compaction continues when it resolves, or by default immediately. */
  readonly pace?: (bytes: number) => Promise<void>;
  /** With these, the pass runs in slices. */
  readonly timers?: Timers;
}

export interface CompactionReport {
  /** Each key has at most one record below this offset. */
  readonly cleanedTo: Offset;
  /** With `isNeeded`: this pass has removed every unneeded record below this offset. Absent if it had to leave a batch intact. */
  readonly thinnedTo?: Offset;
  /** Whether the key map filled up before the end of the compactable range. If so, run another pass immediately. */
  readonly hasMore: boolean;
  readonly readBytes: number;
  readonly removedRecords: number;
  readonly removedBytes: number;
}

/** See `PartitionLog.exportProducers`. */
export interface ProducerExport {
  /**
   * The log start at the time of the export. A replica that is reset to a different offset lacks the state of the
   * batches in between.
   */
  readonly offset: Offset;
  /**
   * The encoded state, which takes at most 140 bytes per producer ID, 30 per idempotency key plus the key itself, and
   * 30 per open transaction.
   */
  readonly bytes: Uint8Array;
  /** How many of the oldest producer IDs and keys were left out to stay within 7 MiB. */
  readonly omitted?: number;
}

export interface RetentionReport {
  readonly deletedSegments: number;
  readonly deletedBytes: number;
}
