/**
 * Schedules everything that a log does besides appends and reads: the follow-up to a write, a full disk or a failure,
 * and checkpoints, truncation, deletion and closing. maintain.ts has the steps on disk, and this file runs them one at
 * a time.
 *
 * It cannot deadlock with the writer, because changes wait for the writer but the writer never waits for a change.
 */
import { DomainError, isDomainError, type Offset, type Timer, toOffset } from '@fleetmq/shared';
import { Compaction } from './compaction/compaction.ts';
import type { CompactionAccess } from './compaction/rewriter.ts';
import { endOfRecordsBefore } from './deleted-end.ts';
import { ErasurePass } from './erasure/erasure-pass.ts';
import type { ErasureReport, ErasureRequest, ThinningReport, ThinningRequest } from './erasure/request.ts';
import { removeTrimmed } from './erasure/trimmed-records.ts';
import { endOfExpiredFrames } from './expired-frames.ts';
import { isOutOfRoom } from './files.ts';
import { Serial } from './gate.ts';
import { cutAt, deleteFront, findCut, recordDurableEnd, reset, saveProducersBefore } from './maintain.ts';
import type { CompactionReport, CompactionRequest, RetentionReport } from './partition-log.ts';
import { decodeProducers, type ProducerMemory } from './producers/producer-snapshot.ts';
import { DamagedRangeError } from './repair/damage.ts';
import { findDamage, hasTransactions, type RepairRequest, repairSegment } from './repair/repair.ts';
import { countExpired, type RetentionRequest } from './retention.ts';
import { agesOf } from './segment-ages.ts';
import type { LogState } from './state.ts';
import { deadLog, Writer } from './writer.ts';

/** A producer snapshot is written once the log has grown by this many times the last snapshot's size. */
const snapshotCostRatio = 16;

/** How long to wait before retrying a rebuild of the producer state that failed because too many files were open. */
const restoreRetryMs = 1_000;

/** Rescanning fewer bytes than this costs less than writing a checkpoint. */
const worthwhileBytes = 1024 * 1024;

/** A checkpoint takes about 25 file operations, so a log waits for up to this many times `worthwhileBytes`. */
const worthwhileFactorMax = 7;

/** A checkpoint also writes the active segment's index, which is not worthwhile for less than this fraction of it. */
const worthwhilePart = 1 / 16;

export class Upkeep {
  readonly writer: Writer;
  readonly #state: LogState;
  readonly #changes = new Serial();
  #bytesSinceCheckpoint: number;
  #bytesSinceSnapshot: number;
  #compacting: Promise<CompactionReport> | undefined;
  #erasing: Promise<unknown> | undefined;
  /** Set from the time of a write until its sync starts. */
  #syncTimer: Timer | undefined;
  #checkpointTimer: Timer | undefined;
  /**
   * A number from 0 to 1 that varies the bytes and the delay before this log's checkpoints. A topic's partitions grow at the
   * same rate, and if all of them checkpointed at once, appends would wait behind hundreds of syncs.
   */
  readonly #spread: number;
  #restoreTimer: Timer | undefined;
  /** Whether the files have been closed permanently. */
  #isOver = false;

  /** `unrecordedBytes` is the amount that recovery would rescan after a crash immediately after opening. */
  constructor(state: LogState, unrecordedBytes: number) {
    this.#state = state;
    this.#spread = state.options.checksum.crc32(new TextEncoder().encode(state.options.folder)) / 2 ** 32;
    this.#bytesSinceCheckpoint = unrecordedBytes;
    this.#bytesSinceSnapshot = unrecordedBytes;
    this.#checkpointWhenDue();
    const { books, segments } = state.parts;
    segments.onUnsavedIndex = (segment) => {
      this.#inBackground(async () => {
        // The segment may have been deleted meanwhile, and an orphaned index could be mistaken for another segment's.
        // An index that has left memory is not rebuilt here, because a failed disk read must not fail the log.
        if (!segment.isRemoved && segment.index !== undefined) await segments.saveIndex(segment);
      });
    };
    this.writer = new Writer(segments, state.pending, state.config, {
      beforeWrite: () => (books.recorded.clean ? books.record({}) : undefined),
      durable: (end, bytes) => this.#onDurable(end, bytes),
      rollBack: (error) => this.#onRollBack(error),
      failed: (error) => {
        this.#onFailed(error);
        if (state.config.flushPolicy === 'fsync') this.#recordFailure();
      },
    });
  }

  /** See `PartitionLog.truncateTo`. */
  truncateTo(offset: Offset): Promise<void> {
    return this.#changeWithoutAppends(async () => {
      const state = this.#state;
      if (offset < state.start) state.checkInRange(offset);
      if (offset >= state.end) return;
      const cut = await findCut(state.parts.segments, offset);
      // A frame that starts below the log start and extends past `offset` is removed entirely, which leaves only the
      // producer state.
      if (cut.offset < state.start) return this.#reset(state.start, await this.#producersAt(cut.offset));
      await this.#orFail(() => cutAt(state.parts, cut));
      state.setEnd(cut.offset);
    });
  }

  /** See `PartitionLog.resetTo`. */
  resetTo(offset: Offset, producers?: Uint8Array): Promise<void> {
    return this.#changeWithoutAppends(() => {
      const memory = this.#state.parts.producers.emptyCopy();
      const { checksum } = this.#state.parts.segments.folder;
      if (producers !== undefined && !decodeProducers(producers, undefined, memory, checksum)) {
        throw new DomainError('INVALID_REQUEST', `invalid producer state (${producers.length} bytes)`);
      }
      return this.#reset(offset, memory.copyBelow(offset));
    });
  }

  /** See `PartitionLog.advanceStartOffset`. */
  advanceStartOffset(offset: Offset): Promise<void> {
    return this.#change(async () => {
      const state = this.#state;
      if (offset > state.end) state.checkInRange(offset);
      if (offset <= state.start) return;
      await this.#untilDurable(offset);
      await this.#makingRoom(offset, () => this.#deleteFront(offset));
    });
  }

  /** See `PartitionLog.roll`. */
  roll(): Promise<void> {
    return this.#change(() => this.writer.roll());
  }

  /** See `PartitionLog.applyRetention`. */
  applyRetention(at: RetentionRequest): Promise<RetentionReport> {
    return this.#change(async () => {
      const state = this.#state;
      // This call prunes the settled transactions. A log that nobody reads, such as a follower's, would otherwise
      // remember them forever.
      const stableEnd = state.parts.producers.transactions.lastStableOffset(at.highWatermark);
      const ages = agesOf(state.parts.segments);
      // The caller's limit protects records, and those below the log start are already deleted.
      const limit = toOffset(Math.max(at.highWatermark, state.start));
      const count = await countExpired(ages, { ...at, highWatermark: limit, startOffset: state.start }, state.config);
      let end = Math.max(ages[count - 1]?.endOffset ?? 0, state.start);
      if (at.expiresFrames) {
        const highWatermark = toOffset(Math.min(stableEnd, state.durable));
        end = await endOfExpiredFrames(state.parts.segments, end, { ...at, highWatermark }, state.config.retentionMs);
      }
      if (count === 0 && end === state.start) return { deletedSegments: 0, deletedBytes: 0 };
      return this.#makingRoom(toOffset(end), async () => {
        // The active segment must be sealed before it can be deleted. If it has grown in the meantime, it is kept.
        if (count === ages.length) await this.writer.roll();
        return this.#deleteFront(toOffset(end));
      });
    });
  }

  /** See `PartitionLog.compact`. */
  compact(request: CompactionRequest): Promise<CompactionReport> {
    this.#compacting ??= this.#compact(request).finally(() => {
      this.#compacting = undefined;
    });
    return this.#compacting;
  }

  /** See `PartitionLog.applyErasures`. */
  applyErasures(request: ErasureRequest): Promise<ErasureReport> {
    return this.#erase(() => new ErasurePass(this.#access(), request).run());
  }

  /** See `PartitionLog.removeTrimmed`. */
  removeTrimmed(request: ThinningRequest): Promise<ThinningReport> {
    return this.#erase(() => removeTrimmed(this.#access(), request));
  }

  async #erase<Report>(pass: () => Promise<Report>): Promise<Report> {
    this.#state.checkAlive();
    if (this.#compacting !== undefined || this.#erasing !== undefined) throw passIsRunning();
    const running = pass().finally(() => {
      this.#erasing = undefined;
    });
    this.#erasing = running;
    return running;
  }

  /** See `PartitionLog.repair`. */
  async repair(request: RepairRequest): Promise<string> {
    const path = await this.#change(async () => {
      const { parts, pending } = this.#state;
      const [segment, { isMissing }] = findDamage(parts, request);
      const { folder } = parts.segments;
      // An earlier process may have saved a producer state without the missing frames.
      if (isMissing)
        folder.producersLackFrom = Math.min(request.startOffset, folder.producersLackFrom ?? request.startOffset);
      if (segment === parts.segments.active) await this.writer.roll();
      // The recovery point is a byte position, so it must not be in a file that is replaced.
      if (parts.books.recorded.recovery.segment <= segment.baseOffset)
        await this.#orFail(() => this.#checkpoint(false));
      const keptPath = await repairSegment(parts, request, (steps) => this.#orFail(steps));
      pending.forgetDurable();
      return keptPath;
    });
    const { producersLackFrom = Number.POSITIVE_INFINITY } = this.#state.parts.segments.folder;
    if (producersLackFrom < request.endOffset && request.frames !== undefined && hasTransactions(request.frames))
      await this.#changeWithoutAppends(() => this.#relearnProducers(producersLackFrom));
    return path;
  }

  /** See `PartitionLog.verifySegment`. */
  verifySegment(path: string): Promise<void> {
    return this.#change(async () => {
      const { parts, config } = this.#state;
      const segment = parts.segments.list.find((each) => each.path === path);
      if (segment === undefined) return;
      if (segment === parts.segments.active) await this.writer.roll();
      // Recovery would stop at the lost bytes, or take them for a torn write.
      if (parts.books.recorded.recovery.segment <= segment.baseOffset)
        await this.#orFail(() => this.#checkpoint(false));
      await parts.segments.with(segment, () => segment.rebuildIndex(config.indexIntervalBytes));
    });
  }

  /** Without the repaired frames, the producer state would not hide the records of their aborted transactions. */
  async #relearnProducers(from: number): Promise<void> {
    const { parts, start, end } = this.#state;
    try {
      await parts.segments.active?.syncRest();
      await parts.books.rebuildProducersFrom(
        parts.producers,
        Math.max(from, parts.segments.list[0]?.baseOffset ?? 0),
        end,
      );
      parts.producers.transactions.forgetBelow(Math.max(start, parts.books.compaction.cleanedTo));
    } catch (error) {
      // The repair of the other range will try again.
      if (!(error instanceof DamagedRangeError)) throw error;
    }
  }

  /** Makes everything durable, records a clean shutdown and closes the files. */
  async close(): Promise<void> {
    const state = this.#state;
    // The log is now closed, so a running compaction stops at its next chunk.
    await this.#compacting?.catch(() => undefined);
    if (this.#erasing !== undefined) await this.#erasing.catch(() => undefined);
    await this.writer.idle();
    this.#syncTimer?.cancel();
    this.#checkpointTimer?.cancel();
    this.#restoreTimer?.cancel();
    await this.#changes.run(async () => {
      // If nothing has been written since the last clean shutdown, the checkpoint is still marked as clean.
      if (state.failure === undefined && !state.parts.books.recorded.clean) {
        try {
          await this.#checkpoint(true);
        } catch (error) {
          // Without a clean checkpoint, the next open scans more but loses nothing.
          this.#failUnlessFull(error);
        }
      }
      await state.parts.gate.change(() => state.parts.segments.close());
      state.pending.forgetDurable();
      this.#isOver = true;
    });
  }

  async #compact(request: CompactionRequest): Promise<CompactionReport> {
    this.#state.checkAlive();
    if (this.#erasing !== undefined) throw passIsRunning();
    return new Compaction(this.#access(), request).run();
  }

  #access(): CompactionAccess {
    const state = this.#state;
    const { books, segments } = state.parts;
    return {
      state,
      change: (steps) => this.#change(() => this.#orFail(steps)),
      rollIf: (isDue) =>
        this.#change(async () => {
          const { active } = segments;
          if (active === undefined || active.size === 0) return;
          if (await segments.with(active, async (_, index) => isDue(index.firstAppendMs))) await this.writer.roll();
        }),
      checkpoint: () =>
        this.#change(async () => {
          if (books.recorded.recovery.segment !== segments.active?.baseOffset) await this.#checkpoint(false);
        }),
    };
  }

  #onDurable(end: Offset, bytes: number): void {
    const state = this.#state;
    state.durable = end;
    this.#bytesSinceCheckpoint += bytes;
    this.#bytesSinceSnapshot += bytes;
    state.waiters.release(end);
    state.options.onDurable?.(end);
    if (state.config.flushPolicy === 'unsafe-interval') this.#syncLater();
    this.#checkpointWhenDue();
  }

  /** Checkpoints immediately after many new bytes, or after a delay for fewer, even if no more arrive. */
  #checkpointWhenDue(): void {
    const { config, options, parts } = this.#state;
    const ownBytes = worthwhileBytes * (1 + (worthwhileFactorMax - 1) * this.#spread);
    const leastBytes = Math.max(ownBytes, (parts.segments.active?.size ?? 0) * worthwhilePart);
    if (this.#bytesSinceCheckpoint >= config.checkpointBytes) this.#checkpointNow();
    else if (this.#bytesSinceCheckpoint >= leastBytes) {
      const delayMs = config.checkpointMs * (1 - this.#spread / 2);
      this.#checkpointTimer ??= options.timers.after(delayMs, () => this.#checkpointNow());
    }
  }

  #checkpointNow(): void {
    this.#checkpointTimer?.cancel();
    this.#checkpointTimer = undefined;
    this.#bytesSinceCheckpoint = 0;
    this.#inBackground(() => this.#checkpoint(false));
  }

  /** Schedules a sync for the writes that the flush policy has already reported as durable. */
  #syncLater(): void {
    const { config, options, parts } = this.#state;
    this.#syncTimer ??= options.timers.after(config.flushIntervalMs, () => {
      this.#inBackground(async () => {
        // Writes from now on may miss this sync, so they schedule another.
        this.#syncTimer = undefined;
        await parts.segments.active?.syncRest();
      });
    });
  }

  #onRollBack(error: DomainError): void {
    const state = this.#state;
    if (state.servedEnd > state.durable) state.spoiledEpoch = state.parts.epochs.last;
    state.servedEnd = Math.min(state.servedEnd, state.durable);
    state.undone = new DomainError(error.code, error.message, { cause: error });
    state.dropQueue();
    state.waiters.fail(state.undone);
    this.#restoreSoon();
    state.options.onRollback?.(state.durable, state.undone);
  }

  /** Rebuilds the producer state in the background. Appends are rejected until it matches the log again. */
  #restoreSoon(): void {
    this.#inBackground(async () => {
      try {
        await this.#restoreProducers();
      } catch (error) {
        const { isClosed, options } = this.#state;
        this.#restoreTimer?.cancel();
        if (!isClosed) this.#restoreTimer = options.timers.after(restoreRetryMs, () => this.#restoreSoon());
        throw error;
      }
    });
  }

  #onFailed(error: DomainError): void {
    const state = this.#state;
    if (state.failure !== undefined) return;
    state.failure = error;
    this.writer.stop();
    state.dropQueue();
    state.waiters.fail(error);
    state.options.onFailure?.(error);
  }

  /** Records in the checkpoint that the next restart must not trust anything above the durable end. */
  #recordFailure(): void {
    const { books } = this.#state.parts;
    const recovery = books.durablePoint();
    const recorded = this.#changes.run(() => books.record({ recovery, failed: true }));
    // The disk has just failed, so this write may fail too. The next open then relies on the bytes that it finds.
    recorded.catch(() => undefined);
  }

  async #reset(offset: Offset, seed: ProducerMemory): Promise<void> {
    const { parts, end } = this.#state;
    await this.#makingRoom(end, () => this.#orFail(() => reset(parts, offset, seed.isEmpty ? undefined : seed)));
    this.#state.start = offset;
    this.#state.setEnd(offset);
  }

  /**
   * Runs a deletion that must succeed even on a full disk, although it first has to write a few small files. On
   * DISK_FULL, this frees space by removing the indexes below `offset`, which can be rebuilt, and runs `remove` again.
   */
  async #makingRoom<Result>(offset: Offset, remove: () => Promise<Result>): Promise<Result> {
    try {
      return await remove();
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'DISK_FULL') throw error;
      await this.#state.parts.segments.removeIndexesBelow(offset);
      return remove();
    }
  }

  async #deleteFront(offset: Offset): Promise<RetentionReport> {
    const state = this.#state;
    await this.#restoreProducers();
    const { segments } = state.parts;
    const kept = segments.list.find((segment) => segment.endOffset > offset || segment === segments.active);
    // A snapshot preserves the producer state from the deleted segments.
    if (kept !== undefined && kept !== segments.list[0]) await saveProducersBefore(state.parts, kept);
    const found = await endOfRecordsBefore(segments, offset);
    const deletedEnd = found > state.start ? found : state.deletedEnd;
    const deleted = await this.#orFail(() => {
      return deleteFront(state.parts, { startOffset: offset, deletedEnd, kept }, () => {
        state.start = offset;
      });
    });
    state.parts.producers.transactions.forgetBelow(offset);
    return { deletedSegments: deleted.segments, deletedBytes: deleted.bytes };
  }

  async #checkpoint(clean: boolean): Promise<void> {
    const state = this.#state;
    await this.#restoreProducers();
    const leastBytes = Math.min(state.config.checkpointBytes, worthwhileBytes);
    const interval = Math.max(leastBytes, snapshotCostRatio * state.parts.books.snapshotBytes);
    if (clean || this.#bytesSinceSnapshot >= interval) await this.#saveProducers();
    await recordDurableEnd(state.parts, clean);
  }

  async #saveProducers(): Promise<void> {
    const { end, parts } = this.#state;
    this.#bytesSinceSnapshot = 0;
    const bytes = parts.books.encodeProducers(parts.producers, end);
    await this.#untilDurable(end);
    await parts.segments.active?.syncRest();
    await parts.books.saveProducers(end, bytes);
  }

  async #producersAt(offset: Offset): Promise<ProducerMemory> {
    const { producers, books } = this.#state.parts;
    const memory = producers.emptyCopy();
    await books.rebuildProducers(memory, offset);
    return memory;
  }

  /** After a rollback, rebuilds the producer state from the log and accepts appends again. */
  async #restoreProducers(): Promise<void> {
    const { parts, undone, durable } = this.#state;
    if (undone === undefined) return;
    await this.#orFail(() => parts.books.rebuildProducers(parts.producers, durable));
    this.#state.undone = undefined;
  }

  async #untilDurable(end: Offset): Promise<void> {
    const state = this.#state;
    if (state.failure !== undefined) throw state.failure;
    if (end > state.durable) await state.waiters.add(end, Number.POSITIVE_INFINITY);
  }

  #change<Result>(change: () => Promise<Result>): Promise<Result> {
    return this.#changes.run(async () => {
      this.#state.checkAlive();
      return change();
    });
  }

  /** Runs a change once all earlier appends are on disk, and rejects new appends until it is done. */
  #changeWithoutAppends(change: () => Promise<void>): Promise<void> {
    return this.#change(async () => {
      const state = this.#state;
      state.isTruncating = true;
      try {
        await this.writer.idle();
        state.checkAlive();
        await change();
      } finally {
        state.isTruncating = false;
      }
    });
  }

  /** Runs a change that no caller waits for. */
  #inBackground(job: () => Promise<void>): void {
    const done = this.#changes.run(async () => {
      if (this.#state.failure === undefined && !this.#isOver) await job();
    });
    // A corrupt frame does not affect writes, and is reported to whichever reader requests it.
    done.catch((error) =>
      isDomainError(error) && error.code === 'CORRUPT_LOG' ? undefined : this.#failUnlessFull(error),
    );
  }

  /**
   * Runs steps that must complete once started. An error fails the log, unless it ran out of disk space or file
   * descriptors before the first step took effect.
   */
  async #orFail<Result>(steps: () => Promise<Result>): Promise<Result> {
    try {
      return await steps();
    } catch (error) {
      this.#failUnlessFull(error);
      throw error;
    }
  }

  #failUnlessFull(error: unknown): void {
    if (!isDomainError(error)) throw error;
    if (isOutOfRoom(error)) return;
    this.#onFailed(deadLog(error));
  }
}

/** Two passes would write the same files. */
function passIsRunning(): DomainError {
  return new DomainError('NOT_AVAILABLE', 'the log is already being thinned');
}
