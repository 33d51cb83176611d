/**
 * Reads segments in chunks, and replaces sealed ones with thinned copies, for compaction and erasing. It runs concurrently
 * with appends and reads, and locks the log only to swap in a finished file (swap.ts).
 */
import { type BatchHeader, emptiedFrame, FrameCursor, readBatchHeader } from '@fleetmq/record';
import { DomainError, nextSlice, StepMeter, type Timers, toOffset } from '@fleetmq/shared';
import type { CompactionRequest } from '../partition-log.ts';
import { readSegment } from '../reader.ts';
import type { Segment } from '../segment.ts';
import type { LogState } from '../state.ts';
import { CleanedFile } from './cleaned-file.ts';
import { swapSegments } from './swap.ts';
import type { Left } from './thinning.ts';

/** The operations that compaction may perform on the log. */
export interface CompactionAccess {
  readonly state: LogState;
  /**
   * Runs a change to the log exclusively. An error fails the log permanently, unless it was only out of disk space or
   * file descriptors.
   */
  change<Result>(change: () => Promise<Result>): Promise<Result>;
  /** Moves the recovery point into the active segment. */
  checkpoint(): Promise<void>;
  /** Seals the active segment if it has records and `isDue` holds for the append time of the first. */
  rollIf(isDue: (firstAppendMs: number) => boolean): Promise<void>;
}

type FrameVisitor<Result> = (cursor: FrameCursor, header: BatchHeader) => Result | Promise<Result>;

/** A pass is paced after each chunk of this size. */
const chunkBytes = 128 * 1024;
const framesPerStep = 32;
const bytesPerStep = 16 * 1024;

export class SegmentRewriter {
  readonly #access: CompactionAccess;
  readonly #pace: ((bytes: number) => Promise<void>) | undefined;
  readonly #timers: Timers | undefined;
  readBytes = 0;
  removedBytes = 0;

  constructor(access: CompactionAccess, { pace, timers }: Pick<CompactionRequest, 'pace' | 'timers'>) {
    this.#access = access;
    this.#pace = pace;
    this.#timers = timers;
  }

  /**
   * Replaces consecutive segments with one file of what is left of their frames. A single segment stays if its size is the
   * same, unless `hasChanged`. Throws NOT_AVAILABLE if the log is truncated meanwhile.
   */
  async rewrite(group: readonly Segment[], leftOf: FrameVisitor<Left>, hasChanged: () => boolean): Promise<void> {
    const { state } = this.#access;
    const { segments } = state.parts;
    const first = group[0] as Segment;
    const { endOffset } = group.at(-1) as Segment;
    const before = group.reduce((total, { size }) => total + size, 0);
    const cleaned = await CleanedFile.create(segments.folder, first.baseOffset, state.config.indexIntervalBytes);
    let isSwapped: boolean | undefined;
    try {
      for (const source of group) await this.#copy(source, cleaned, leftOf);
      await cleaned.finish(endOffset);
      if (group.length === 1 && cleaned.size === before && !hasChanged()) return;
      isSwapped = await this.#access.change(async () => {
        if (!group.every((source) => isUnchanged(source, segments.active))) return false;
        await swapSegments(state.parts, group, cleaned);
        return true;
      });
      if (!isSwapped) throw cutMeanwhile();
      this.removedBytes += before - cleaned.size;
    } finally {
      if (isSwapped !== true) await cleaned.discard();
    }
  }

  async #copy(source: Segment, cleaned: CleanedFile, leftOf: FrameVisitor<Left>): Promise<void> {
    const { folder } = this.#access.state.parts.segments;
    const copy = async (cursor: FrameCursor, header: BatchHeader): Promise<boolean> => {
      const { trailer, bytes, start, end } = cursor;
      const { baseOffset, endOffset, leaderEpoch, appendTimeMs } = trailer;
      const left = await leftOf(cursor, header);
      if (left === 'all') cleaned.add(bytes.subarray(start, end));
      else if (left === 'nothing') cleaned.addGap({ baseOffset, endOffset, leaderEpoch, appendTimeMs });
      else cleaned.add(left === 'identity' ? emptiedFrame(header, trailer, folder.checksum) : left);
      return true;
    };
    await this.eachFrame(source, { from: source.baseOffset }, copy, () => cleaned.flush());
  }

  /**
   * Visits the verified frames of a segment, starting at `from`, until `visit` returns false. The segment must be sealed,
   * unless `committedEnd` limits the frames. `chunkDone` runs before each chunk's memory is released.
   */
  async eachFrame(
    segment: Segment,
    { from, committedEnd }: { readonly from: number; readonly committedEnd?: number },
    visit: FrameVisitor<boolean>,
    chunkDone: () => Promise<void> = async () => undefined,
  ): Promise<void> {
    for (let at = from; at < Math.min(segment.endOffset, committedEnd ?? segment.endOffset);) {
      const { bytes, nextOffset, lease } = await this.#readChunk(segment, at, committedEnd);
      const cursor = new FrameCursor(bytes);
      const meter = new StepMeter(framesPerStep, bytesPerStep);
      while (cursor.next() === 'frame') {
        if (meter.add(cursor.end - cursor.start)) await nextSlice(this.#timers);
        if (!(await visit(cursor, readBatchHeader(bytes, cursor.batchStart, cursor.end)))) return;
      }
      await chunkDone();
      const { length } = bytes;
      lease?.release();
      // The next frame extends past `committedEnd`.
      if (length === 0) return;
      this.readBytes += length;
      await this.#pace?.(length);
      at = nextOffset;
    }
  }

  #readChunk(segment: Segment, from: number, committedEnd: number | undefined) {
    const { parts, config, options } = this.#access.state;
    const means = { intervalBytes: config.indexIntervalBytes, buffers: options.buffers };
    const upTo = toOffset(Math.min(segment.endOffset, committedEnd ?? segment.endOffset));
    const request = { from: toOffset(from), upTo, maxBytes: chunkBytes };
    const read = () => readSegment(parts.segments, segment, request, means);
    return this.reading(segment, read, committedEnd !== undefined);
  }

  /** Runs `read` under the log's read lock, so that no truncation or deletion overlaps it. */
  reading<Result>(segment: Segment, read: () => Promise<Result>, mayBeActive = false): Promise<Result> {
    const { state } = this.#access;
    return state.parts.gate.read(() => {
      state.checkOpen();
      if (!isUnchanged(segment, mayBeActive ? undefined : state.parts.segments.active)) throw cutMeanwhile();
      return read();
    });
  }
}

/** A sealed segment changes only if it is removed, or if a truncation makes it active again. */
function isUnchanged(segment: Segment, active: Segment | undefined): boolean {
  return !segment.isRemoved && segment !== active;
}

export function cutMeanwhile(): DomainError {
  return new DomainError('NOT_AVAILABLE', 'the log was truncated during compaction');
}
