/**
 * Schedules everything that a log does besides appends and reads: the follow-up to a write, a full disk or a failure,
 * and checkpoints, truncation, deletion and closing. maintain.ts has the steps on disk, and this file runs them one at
 * a time.
 *
 * It cannot deadlock with the writer, because changes wait for the writer but the writer never waits for a change.
 */
import { DomainError, isDomainError, type Offset, type Timer, toOffset } from '@fleetmq/shared';
import { Compaction } from './compaction/compaction.ts';
import { endOfRecordsBefore } from './deleted-end.ts';
import { isOutOfRoom } from './files.ts';
import { Serial } from './gate.ts';
import { cutAt, deleteFront, findCut, recordDurableEnd, reset, saveProducersBefore } from './maintain.ts';
import type { CompactionReport, CompactionRequest, RetentionReport } from './partition-log.ts';
import { decodeProducers, type ProducerMemory } from './producers/producer-snapshot.ts';
import { countExpired, type MaintenanceTime } from './retention.ts';
import { agesOf } from './segment-ages.ts';
import type { LogState } from './state.ts';
import { deadLog, Writer } from './writer.ts';

/** A producer snapshot is written once the log has grown by so many times its size. */
const snapshotCostRatio = 16;

/** So long after there were too many open files for it, the producers are computed again. */
const restoreRetryMs = 1_000;

/** To scan less than this again costs less than a checkpoint. */
const worthwhileBytes = 1024 * 1024;

/** A checkpoint writes the index of the active segment, too: so small a part of it is not worth that. */
const worthwhilePart = 1 / 16;

export class Upkeep {
  readonly writer: Writer;
  readonly #state: LogState;
  readonly #changes = new Serial();
  #bytesSinceCheckpoint: number;
  #bytesSinceSnapshot: number;
  #compacting: Promise<CompactionReport> | undefined;
  /** Set from a write until its sync begins. */
  #syncTimer: Timer | undefined;
  #checkpointTimer: Timer | undefined;
  #restoreTimer: Timer | undefined;
  /** The files are closed, and stay so. */
  #isOver = false;

  /** `unrecordedBytes`: what a crash right after opening would have to scan again. */
  constructor(state: LogState, unrecordedBytes: number) {
    this.#state = state;
    this.#bytesSinceCheckpoint = unrecordedBytes;
    this.#bytesSinceSnapshot = unrecordedBytes;
    this.#checkpointWhenDue();
    const { books, segments } = state.parts;
    segments.onUnsavedIndex = (segment) => {
      this.#inBackground(async () => {
        // It may have been deleted meanwhile; an index without its segment could pass for that of another one. One that is no longer in
        // memory is not made for this: a disk that fails to read must not end the log.
        if (!segment.isRemoved && segment.index !== undefined) await segments.saveIndex(segment);
      });
    };
    this.writer = new Writer(segments, state.pending, state.config, {
      beforeWrite: async () => {
        if (books.recorded.clean) await books.record({});
      },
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
      // A frame that begins below the log start and reaches above `offset` goes whole, so nothing stays but the producers.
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

  /** See `PartitionLog.applyRetention`. */
  applyRetention(at: MaintenanceTime): Promise<RetentionReport> {
    return this.#change(async () => {
      const state = this.#state;
      // Of transactions that are decided for good a log would else remember those that nobody has read, as a follower's.
      state.parts.producers.transactions.lastStableOffset(at.highWatermark);
      const ages = agesOf(state.parts.segments);
      const count = await countExpired(ages, { ...at, startOffset: state.start }, state.config);
      const end = ages[count - 1]?.endOffset;
      if (end === undefined) return { deletedSegments: 0, deletedBytes: 0 };
      return this.#makingRoom(toOffset(end), async () => {
        // The active segment only goes once it is sealed; what came to it meanwhile keeps it.
        if (count === ages.length) await this.writer.roll();
        return this.#deleteFront(toOffset(Math.max(end, state.start)));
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

  /** Makes everything durable, records a clean end, closes the files. */
  async close(): Promise<void> {
    const state = this.#state;
    // A compaction ends at its next chunk, now that the log is closed.
    await this.#compacting?.catch(() => undefined);
    await this.writer.idle();
    this.#syncTimer?.cancel();
    this.#checkpointTimer?.cancel();
    this.#restoreTimer?.cancel();
    await this.#changes.run(async () => {
      // Of a log that nobody has written to since it was closed in order, that is still recorded.
      if (state.failure === undefined && !state.parts.books.recorded.clean) {
        try {
          await this.#checkpoint(true);
        } catch (error) {
          // Without a clean end the next open scans more; it loses nothing.
          this.#failUnlessFull(error);
        }
      }
      await state.parts.gate.change(() => state.parts.segments.close());
      state.pending.forgetDurable();
      this.#isOver = true;
    });
  }

  async #compact(request: CompactionRequest): Promise<CompactionReport> {
    const state = this.#state;
    const { books, segments } = state.parts;
    state.checkAlive();
    const compaction = new Compaction(
      {
        state,
        change: (steps) => this.#change(() => this.#orFail(steps)),
        checkpoint: () =>
          this.#change(async () => {
            if (books.recorded.recovery.segment !== segments.active?.baseOffset) await this.#checkpoint(false);
          }),
      },
      request,
    );
    return compaction.run();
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

  /** At once after many bytes, and after some time for fewer, also when nothing more comes. */
  #checkpointWhenDue(): void {
    const { config, options, parts } = this.#state;
    const leastBytes = Math.max(worthwhileBytes, (parts.segments.active?.size ?? 0) * worthwhilePart);
    if (this.#bytesSinceCheckpoint >= config.checkpointBytes) this.#checkpointNow();
    else if (this.#bytesSinceCheckpoint >= leastBytes) {
      this.#checkpointTimer ??= options.timers.after(config.checkpointMs, () => this.#checkpointNow());
    }
  }

  #checkpointNow(): void {
    this.#checkpointTimer?.cancel();
    this.#checkpointTimer = undefined;
    this.#bytesSinceCheckpoint = 0;
    this.#inBackground(() => this.#checkpoint(false));
  }

  /** What a policy has called durable on the operating system's word becomes so. */
  #syncLater(): void {
    const { config, options, parts } = this.#state;
    this.#syncTimer ??= options.timers.after(config.flushIntervalMs, () => {
      this.#inBackground(async () => {
        // What is written from now on may miss this sync, and gets another one.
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

  /** Appends are refused until the producers stand for the log again. */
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

  /** Notes for the next life that nothing above the durable end is to be believed. */
  #recordFailure(): void {
    const { books } = this.#state.parts;
    const recovery = books.durablePoint();
    const recorded = this.#changes.run(() => books.record({ recovery, failed: true }));
    // The disk has just failed: this may fail as well, and then the next open judges by the bytes.
    recorded.catch(() => undefined);
  }

  async #reset(offset: Offset, seed: ProducerMemory): Promise<void> {
    const { parts, end } = this.#state;
    await this.#makingRoom(end, () => this.#orFail(() => reset(parts, offset, seed.isEmpty ? undefined : seed)));
    this.#state.start = offset;
    this.#state.setEnd(offset);
  }

  /**
   * A full disk must not wait for what a deletion frees: indexes can be made again, so those of what is to go, below `offset`, make room for
   * its notes, and `remove` is run again.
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
    // What the deleted segments said about producers lives on in a snapshot.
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

  /** After appends were undone: computes the producers from the log, and lets appends in again. */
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

  /** With everything that was appended on disk, and nothing appended meanwhile. */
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

  /** A change that no caller waits for. */
  #inBackground(job: () => Promise<void>): void {
    const done = this.#changes.run(async () => {
      if (this.#state.failure === undefined && !this.#isOver) await job();
    });
    // A damaged frame that was met on the way is reported to whoever reads it; it harms no write.
    done.catch((error) =>
      isDomainError(error) && error.code === 'CORRUPT_LOG' ? undefined : this.#failUnlessFull(error),
    );
  }

  /** Runs steps that, once begun, must end: only where there was no room before the first of them the log stays alive. */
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
