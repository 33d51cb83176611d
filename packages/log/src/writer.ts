/**
 * A log's single writer, which implements group commit. It takes everything that is queued, issues one vectored write,
 * syncs once and only then reports it as durable, while the next group accumulates. If the file's writes are
 * synchronous, the write is also the sync, which saves one trip through a busy event loop. It never has two writes in
 * flight, and never writes after an unsynced write.
 *
 * Keyed records on many partitions make one small group each. The journal therefore collects and completes such groups
 * through callbacks, without a promise for each. Every other group, and any that the journal declines, goes to the file.
 *
 * States: idle -> running -> idle, and dead, which is permanent. A failed sync, or any failure other than a full disk
 * or too many open files, kills the writer (P21). After a failed fdatasync, the kernel may mark pages as clean that
 * never reached the disk, so no later sync of that file proves anything.
 *
 * The two recoverable failures are rolled back: the file is truncated to its durable end and synced, and the queue is
 * dropped (P22). Every page that the failed write touched is discarded or rewritten.
 */
import { assert, DomainError, isDomainError, type Offset } from '@fleetmq/shared';
import type { LogConfig } from './config.ts';
import { isOutOfRoom } from './files.ts';
import type { Entry } from './journal/format.ts';
import type { JournalWriter } from './journal/journal.ts';
import { JournaledFile } from './journal/journaled-disk.ts';
import type { PendingFrame, PendingFrames } from './pending.ts';
import type { Segment } from './segment.ts';
import type { Segments } from './segments.ts';

export interface WriterEvents {
  /** Called before the first write, to record that the log is no longer clean. It may be called again. */
  beforeWrite(): Promise<void> | undefined;
  /** Reports that everything below `end` is durable, including `bytes` new bytes since the last call. */
  durable(end: Offset, bytes: number): void;
  /** Reports that the queue could not be written. The handler must drop it and roll back to the durable end. */
  rollBack(error: DomainError): void;
  /** Reports that the writer has failed permanently. */
  failed(error: DomainError): void;
}

interface RollRequest {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

const noFrames: readonly PendingFrame[] = [];

export class Writer implements JournalWriter {
  readonly #segments: Segments;
  readonly #pending: PendingFrames;
  readonly #events: WriterEvents;
  #config: LogConfig;
  #running = false;
  #dead = false;
  /** The segment of the latest write, and its file if that can use the journal. */
  #segment: Segment | undefined;
  #journaledFile: JournaledFile | undefined;
  /** The frames that the journal is writing. */
  #journalGroup = noFrames;
  #rolls: RollRequest[] = [];
  #idle: (() => void)[] = [];

  constructor(segments: Segments, pending: PendingFrames, config: LogConfig, events: WriterEvents) {
    this.#segments = segments;
    this.#pending = pending;
    this.#config = config;
    this.#events = events;
  }

  configure(config: LogConfig): void {
    this.#config = config;
  }

  /** Starts writing unless the writer is already running. Call this after queueing a frame. */
  kick(): void {
    if (this.#running || this.#dead) return;
    this.#running = true;
    this.#continue();
  }

  /** Seals the active segment and starts a new one, unless it is empty. */
  roll(): Promise<void> {
    if (this.#dead) return Promise.reject(deadLog());
    const rolled = new Promise<void>((resolve, reject) => {
      this.#rolls.push({ resolve, reject });
    });
    this.kick();
    return rolled;
  }

  /** Resolves once nothing is queued or being written, or once the writer is dead. */
  idle(): Promise<void> {
    if (!this.#running) return Promise.resolve();
    return new Promise((resolve) => this.#idle.push(resolve));
  }

  /** Stops all further writes, because of a failure detected elsewhere. */
  stop(): void {
    this.#dead = true;
  }

  takeEntry(): Entry | undefined {
    if (this.#dead || !this.#fitsJournal()) return undefined;
    const segment = this.#segment as Segment;
    const group = this.#groupFor(segment);
    this.#journalGroup = group;
    let length = 0;
    for (const { byteLength } of group) length += byteLength;
    const buffers = group.length === 1 ? (group[0] as PendingFrame).pieces : buffersOf(group);
    return { path: segment.path, position: segment.size, buffers, length };
  }

  onJournaled(outcome: boolean | DomainError): void {
    const group = this.#journalGroup;
    this.#journalGroup = noFrames;
    if (this.#dead) this.#continue();
    else if (outcome === false) void this.#writeToFile();
    else {
      if (outcome === true) this.#account(this.#segment as Segment, group);
      else this.#fail(outcome);
      this.#continue();
    }
  }

  /** Starts the next write, or becomes idle. */
  #continue(): void {
    if (this.#dead || (this.#pending.count === 0 && this.#rolls.length === 0)) this.#becomeIdle();
    else if (this.#fitsJournal()) this.#journaledFile?.enqueue(this);
    else void this.#writeToFile();
  }

  #becomeIdle(): void {
    this.#running = false;
    while (this.#rolls.length > 0) this.#rolls.shift()?.reject(deadLog());
    while (this.#idle.length > 0) this.#idle.shift()?.();
  }

  /** Whether the queued frames continue the segment of the latest write, and the journal would take them. */
  #fitsJournal(): boolean {
    const segment = this.#segment;
    if (segment === undefined || segment !== this.#segments.active || this.#config.flushPolicy !== 'fsync')
      return false;
    const isJournaled = this.#journaledFile?.isJournaled(segment.size, this.#pending.bytes) === true;
    return isJournaled && !this.#wantsRoll(segment, this.#pending.first());
  }

  /** Disk failures are handled here, so a rejection means a broken invariant and ends the process. */
  async #writeToFile(): Promise<void> {
    // Yield once, so that appends made in the same turn of the event loop form one group.
    await Promise.resolve();
    try {
      if (!this.#dead) await this.#step();
    } catch (error) {
      await this.#handle(error);
    }
    this.#continue();
  }

  async #step(): Promise<void> {
    // A failure elsewhere can drop the queue during any await, so check `#dead` after each.
    const preparing = this.#events.beforeWrite();
    if (preparing !== undefined) await preparing;
    if (this.#dead) return;
    const first = this.#pending.first();
    const { active } = this.#segments;
    const staysActive = active !== undefined && !this.#wantsRoll(active, first);
    const segment = staysActive ? active : await this.#nextSegment(first);
    if (first === undefined || this.#dead) return;
    const group = this.#groupFor(segment);
    const file = await segment.file();
    this.#segment = segment;
    this.#journaledFile = file instanceof JournaledFile ? file : undefined;
    await file.write(buffersOf(group), segment.size);
    if (this.#config.flushPolicy !== 'fsync') segment.noteUnsynced();
    else if (file.writesAreDurable !== true) await segment.sync();
    if (!this.#dead) this.#account(segment, group);
  }

  /** Rolls the active segment unless it is empty, and returns the one that is active then. */
  async #nextSegment(first: PendingFrame | undefined): Promise<Segment> {
    const active = this.#segments.active;
    if (active === undefined) {
      assert(first !== undefined, 'an empty log must not be rolled');
      return this.#segments.roll(first.baseOffset);
    }
    const segment = active.size > 0 ? await this.#segments.roll(active.endOffset) : active;
    for (const { resolve } of this.#rolls.splice(0)) resolve();
    return segment;
  }

  /** Whether a roll was requested or the next frame requires one. */
  #wantsRoll(active: Segment, frame: PendingFrame | undefined): boolean {
    if (this.#rolls.length > 0 || frame === undefined) return this.#rolls.length > 0;
    const { segmentBytes, segmentMs } = this.#config;
    // The difference is negative if the segment was started while the clock was ahead.
    const age = Math.abs(frame.appendTimeMs - (active.index?.firstAppendMs ?? frame.appendTimeMs));
    return active.size + frame.byteLength > segmentBytes || age > segmentMs;
  }

  #groupFor(segment: Segment): PendingFrame[] {
    const first = this.#pending.first() as PendingFrame;
    let bytes = first.byteLength;
    const firstAppendMs = segment.size === 0 ? first.appendTimeMs : (segment.index?.firstAppendMs ?? 0);
    return this.#pending.front((frame) => {
      bytes += frame.byteLength;
      const fits = bytes <= this.#config.maxWriteBytes && segment.size + bytes <= this.#config.segmentBytes;
      return fits && Math.abs(frame.appendTimeMs - firstAppendMs) <= this.#config.segmentMs;
    });
  }

  #account(segment: Segment, group: readonly PendingFrame[]): void {
    let bytes = 0;
    for (const frame of group) {
      segment.index?.note(frame, this.#config.indexIntervalBytes);
      bytes += frame.byteLength;
    }
    const last = group.at(-1) as PendingFrame;
    segment.size += bytes;
    segment.endOffset = last.endOffset;
    this.#pending.release(group.length);
    this.#events.durable(last.endOffset, bytes);
  }

  async #handle(error: unknown): Promise<void> {
    if (!isDomainError(error)) throw error;
    if (this.#dead) return;
    let cause = error;
    if (isOutOfRoom(error)) {
      try {
        if (this.#pending.count > 0) {
          await this.#cutBack();
          this.#events.rollBack(error);
        }
        // Do not retry a roll automatically, because its caller may be the deletion that would free up space.
        for (const { reject } of this.#rolls.splice(0)) reject(error);
        return;
      } catch (second) {
        if (!isDomainError(second)) throw second;
        cause = second;
      }
    }
    this.#fail(cause);
  }

  #fail(cause: DomainError): void {
    this.#dead = true;
    this.#events.failed(deadLog(cause));
  }

  /** Rolls back a write that did not fit. The sync ensures that its partial data cannot reappear after a crash. */
  async #cutBack(): Promise<void> {
    const active = this.#segments.active;
    if (active === undefined) return;
    await (await active.file()).truncate(active.size);
    await active.sync();
  }
}

/** Creates the STORAGE_FAILED error of a log that has failed, with the original cause. */
export function deadLog(cause?: DomainError): DomainError {
  const why = cause === undefined ? '' : `: ${cause.message}`;
  return new DomainError('STORAGE_FAILED', `the log no longer accepts writes${why}`, { cause });
}

/** Merges pieces that are adjacent in memory, as a follower's frames are, into one buffer. */
function buffersOf(group: readonly PendingFrame[]): Uint8Array[] {
  const buffers: Uint8Array[] = [];
  for (const frame of group) {
    for (const piece of frame.pieces) {
      const last = buffers.at(-1);
      const joins = last?.buffer === piece.buffer && last.byteOffset + last.byteLength === piece.byteOffset;
      if (joins)
        buffers[buffers.length - 1] = new Uint8Array(piece.buffer, last.byteOffset, last.length + piece.length);
      else if (piece.length > 0) buffers.push(piece);
    }
  }
  return buffers;
}
