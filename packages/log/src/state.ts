/**
 * A log's current state: its offsets, its queue and any reason for rejecting appends. The parts of a log share one
 * instance, and the rules for changing it are here so that its invariants are in one place.
 *
 * Invariants: start <= durable <= end; the queue holds exactly the frames between durable and end; the epochs cover
 * everything below `end`, and so does the producer state unless `undone` marks it for rebuilding. After a failure, the
 * queue is empty and the log ends at its durable end.
 */

import { DomainError, LimitExceeded, type Offset } from '@fleetmq/shared';
import type { LogConfig } from './config.ts';
import type { LogParts } from './maintain.ts';
import type { LogOptions, RecoveryReport } from './partition-log.ts';
import { type PendingFrame, PendingFrames } from './pending.ts';
import { DurabilityWaiters } from './waiters.ts';

/** The state that opening the log has recovered or created. */
export interface OpenState {
  readonly parts: LogParts;
  readonly config: LogConfig;
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  /** The number of bytes that recovery would rescan after a crash immediately after opening. */
  readonly unrecordedBytes: number;
  readonly recovery: RecoveryReport;
}

/** How long a producer is told to wait before retrying when the queue is full. */
const fullQueueRetryMs = 50;

export class LogState {
  readonly options: LogOptions;
  readonly parts: LogParts;
  readonly pending: PendingFrames;
  readonly waiters: DurabilityWaiters = new DurabilityWaiters();
  config: LogConfig;
  start: Offset;
  end: Offset;
  durable: Offset;
  /** Set once the log has permanently stopped accepting writes. */
  failure: DomainError | undefined;
  isTruncating = false;
  /** Set while the producer state still includes appends that were rolled back. */
  undone: DomainError | undefined;
  /** The highest end offset served from memory, possibly before it was durable. Replicas may hold frames up to here. */
  servedEnd = 0;
  /** Offsets that replicas may hold were rolled back in this epoch, so it must not assign them again. */
  spoiledEpoch = -1;

  constructor(options: LogOptions, opened: OpenState) {
    this.options = options;
    this.parts = opened.parts;
    this.pending = new PendingFrames(options.tailMemory);
    this.config = opened.config;
    this.start = opened.startOffset;
    this.end = opened.endOffset;
    this.durable = opened.endOffset;
  }

  /** See `PartitionLog.deletedEndOffset`. */
  get deletedEnd(): Offset {
    const { startOffset, voidOffsets } = this.parts.books.recorded;
    // The checkpoint may briefly be ahead of `start`.
    return Math.min(this.start, startOffset - voidOffsets) as Offset;
  }

  get isClosed(): boolean {
    return this.parts.segments.folder.isClosed;
  }

  checkOpen(): void {
    if (this.isClosed) throw new DomainError('SHUTTING_DOWN', 'the log is closed');
  }

  /** Throws if the log is closed or has failed. */
  checkAlive(): void {
    this.checkOpen();
    if (this.failure !== undefined) throw this.failure;
  }

  checkWritable(): void {
    this.checkAlive();
    if (this.isTruncating) throw new DomainError('NOT_AVAILABLE', 'the log is being truncated');
    if (this.undone !== undefined) throw this.undone;
  }

  /** A leader must not assign one offset to two batches in the same epoch, even if the first was rolled back. */
  checkLeaderEpoch(leaderEpoch: number): void {
    const { last } = this.parts.epochs;
    if (leaderEpoch < last) {
      throw new DomainError(
        'STALE_EPOCH',
        `the log is at leader epoch ${last}, but the append has epoch ${leaderEpoch}`,
      );
    }
    if (leaderEpoch <= this.spoiledEpoch) {
      throw new DomainError(
        'DISK_FULL',
        'batches that replicas may hold were rolled back in leader epoch ' +
          `${leaderEpoch}: only a newer epoch may append`,
      );
    }
  }

  checkRoom(bytes: number): void {
    const { maxPendingBytes } = this.config;
    if (this.pending.bytes + bytes <= maxPendingBytes) return;
    throw new LimitExceeded(
      `the log's write buffer has no space for ${bytes} bytes ` +
        `(${this.pending.bytes} of ${maxPendingBytes} bytes pending)`,
      { retryAfterMs: fullQueueRetryMs, setting: 'limits.pending-bytes-per-log' },
    );
  }

  checkInRange(offset: Offset): void {
    if (offset >= this.start && offset <= this.end) return;
    throw new DomainError(
      'OFFSET_OUT_OF_RANGE',
      `offset ${offset} is outside the log's range, ${this.start} to ${this.end}`,
    );
  }

  queue(frame: PendingFrame): void {
    this.pending.push(frame);
    this.parts.epochs.note(frame.leaderEpoch, frame.baseOffset);
    this.end = frame.endOffset;
  }

  /** Rolls back to the durable end. The caller must restore the producer state and notify the waiters. */
  dropQueue(): void {
    this.pending.clear();
    this.end = this.durable;
    this.parts.epochs.truncateTo(this.durable);
  }

  /** Records that the log now ends at `offset`, and that this is durable. */
  setEnd(offset: Offset): void {
    this.pending.forgetDurable();
    this.end = offset;
    this.durable = offset;
    this.servedEnd = Math.min(this.servedEnd, offset);
    this.undone = undefined;
  }
}
