/**
 * Removes chosen records from a log's segments. It rewrites only the committed segments that have one, and seals the active one if
 * necessary. It never removes a marker. Unlike compaction, it does not wait for open transactions or idempotency keys, because a
 * thinned frame keeps its identity.
 */
import { type BatchHeader, eachRecordOf, type FrameCursor, noCodecs, type RecordView } from '@fleetmq/record';
import { inSlices } from '@fleetmq/shared';
import { type CompactionAccess, SegmentRewriter } from '../compaction/rewriter.ts';
import { type Left, openFrame } from '../compaction/thinning.ts';
import type { Segment } from '../segment.ts';
import { KeyFilter } from './key-filter.ts';
import type { ThinningReport, ThinningRequest } from './request.ts';
import { type FrameMeans, thinFrame, withoutRecords } from './thin-frame.ts';

/** The records to remove. All are between the two offsets, of which the second is exclusive. */
export interface Removed {
  readonly fromOffset: number;
  readonly toOffset: number;
  /** Whether every record between them is removed. */
  readonly isComplete?: boolean;
  has(record: RecordView): boolean;
  mayHave(fromOffset: number, toOffset: number): boolean;
}

const intactMax = 100;
/** A rewritten segment is merged with the one before it up to this size, because each pass may seal a small one. */
const mergedBytesMax = 4 * 1024 * 1024;

export class SegmentThinner {
  readonly rewriter: SegmentRewriter;
  readonly #intactOffsets = new Set<number>();
  readonly #access: CompactionAccess;
  readonly #request: ThinningRequest;
  readonly #means: FrameMeans;
  #removedRecords = 0;

  constructor(access: CompactionAccess, request: ThinningRequest) {
    const { checksum } = access.state.parts.segments.folder;
    this.rewriter = new SegmentRewriter(access, request);
    this.#access = access;
    this.#request = request;
    this.#means = { codecs: request.codecs ?? noCodecs, checksum, timers: request.timers };
  }

  get report(): Omit<ThinningReport, 'hasMore'> {
    const { readBytes, removedBytes } = this.rewriter;
    return { readBytes, removedBytes, removedRecords: this.#removedRecords, intactOffsets: [...this.#intactOffsets] };
  }

  get committedEnd(): number {
    return Math.min(this.#request.highWatermark(), this.#access.state.durable);
  }

  /** Looks each segment up when it is needed, because the pass and retention change the list. */
  *segmentsIn(from: number, end: number): Generator<Segment> {
    const { segments } = this.#access.state.parts;
    for (let at = from; at < end;) {
      const segment = segments.find(Math.max(at, segments.list[0]?.baseOffset ?? 0));
      if (segment === undefined || segment.baseOffset >= end) return;
      yield segment;
      at = segment.endOffset;
    }
  }

  /** Returns false if the segment has records to remove, and cannot be rewritten yet. */
  async thin(segment: Segment, erased: Removed): Promise<boolean> {
    if (!(await this.#hasAny(segment, erased))) return true;
    if (!(await this.#seal(segment))) return false;
    await this.#rewrite(segment, erased);
    return true;
  }

  /** Whether the segment has an erased record. If it has none, and the markers span all of it, this also builds its filter. */
  async #hasAny(segment: Segment, erased: Removed): Promise<boolean> {
    const { filters } = this.#access.state.parts.erasures;
    const committedEnd = this.committedEnd;
    const isSealed = segment !== this.#access.state.parts.segments.active;
    const isSpanned = erased.fromOffset <= segment.baseOffset && segment.endOffset <= erased.toOffset;
    let filter = isSealed && isSpanned ? new KeyFilter(segment.size, this.#means.checksum) : undefined;
    let hasAny = false;
    const from = Math.max(erased.fromOffset, segment.baseOffset);
    await this.rewriter.eachFrame(segment, { from, committedEnd }, async (cursor) => {
      hasAny = isWhollyRemoved(cursor, erased);
      if (hasAny) return false;
      const batch = await this.#open(cursor, erased);
      if (batch === undefined && cursor.trailer.recordCount > 0) filter = undefined;
      const note = (record: RecordView): void => {
        hasAny ||= erased.has(record);
        if (record.key !== undefined) filter?.add(record.key);
      };
      if (batch !== undefined) await inSlices(this.#request.timers, eachRecordOf(batch, note));
      return !hasAny && cursor.trailer.endOffset < erased.toOffset;
    });
    if (filter !== undefined && !hasAny) filters.set(segment, filter);
    return hasAny;
  }

  /** Returns false if the segment cannot be rewritten yet, because its last records are not committed. */
  async #seal(segment: Segment): Promise<boolean> {
    const { segments } = this.#access.state.parts;
    if (segment === segments.active) await this.#access.rollIf(() => segment === segments.active);
    await this.#access.checkpoint();
    return segment.endOffset <= this.committedEnd;
  }

  async #rewrite(segment: Segment, erased: Removed): Promise<void> {
    const { parts, pending } = this.#access.state;
    const { filters } = this.#access.state.parts.erasures;
    const filter = filters.get(segment);
    const group = await this.#groupOf(segment);
    await this.rewriter.rewrite(
      group,
      (cursor, header) => this.#leftOf(cursor, header, erased),
      () => true,
    );
    // Clear the tail cache, so that it no longer serves the removed records.
    pending.forgetDurable();
    const replacement = parts.segments.find(segment.baseOffset);
    if (filter !== undefined && replacement !== undefined && group.length === 1) filters.set(replacement, filter);
  }

  /** A merged segment spans no more than `segmentMs`, because retention deletes whole segments. */
  async #groupOf(segment: Segment): Promise<Segment[]> {
    const { parts, config } = this.#access.state;
    const previous = parts.segments.find(segment.baseOffset - 1);
    if (previous === undefined || previous.damaged.length > 0) return [segment];
    if (previous.size + segment.size > Math.min(mergedBytesMax, config.segmentBytes)) return [segment];
    const indexOf = (each: Segment) =>
      this.rewriter.reading(each, () => parts.segments.with(each, async (_, index) => index));
    const { firstAppendMs } = await indexOf(previous);
    const { lastAppendMs } = await indexOf(segment);
    return lastAppendMs - firstAppendMs <= config.segmentMs ? [previous, segment] : [segment];
  }

  async #leftOf(cursor: FrameCursor, header: BatchHeader, erased: Removed): Promise<Left> {
    if (isWhollyRemoved(cursor, erased)) {
      this.#removedRecords += cursor.trailer.recordCount;
      return withoutRecords(cursor, header, this.#means.checksum);
    }
    const batch = await this.#open(cursor, erased);
    if (batch === undefined) return 'all';
    const { frame, removedRecords } = await thinFrame(cursor, batch, (record) => erased.has(record), this.#means);
    if (frame !== undefined) this.#removedRecords += removedRecords;
    else if (removedRecords > 0) this.#noteIntact(cursor);
    return frame ?? 'all';
  }

  /** Returns undefined if the batch has no records in the markers' range, or they cannot be decoded. */
  async #open(cursor: FrameCursor, erased: Removed) {
    const { recordCount, baseOffset, endOffset } = cursor.trailer;
    if (recordCount === 0 || !erased.mayHave(baseOffset, endOffset)) return undefined;
    const batch = await openFrame(cursor, this.#means.codecs);
    if (batch === undefined) this.#noteIntact(cursor);
    return batch;
  }

  #noteIntact({ trailer }: FrameCursor): void {
    if (this.#intactOffsets.size < intactMax) this.#intactOffsets.add(trailer.baseOffset);
  }
}

/** Such a frame need not be decoded. */
function isWhollyRemoved({ trailer }: FrameCursor, { isComplete, fromOffset, toOffset }: Removed): boolean {
  if (isComplete !== true || trailer.recordCount === 0) return false;
  return fromOffset <= trailer.baseOffset && trailer.endOffset <= toOffset;
}
