/**
 * Removes the bytes of erased records from one log. A pass waits until the oldest new marker is due, so that many markers
 * share one rewrite. It then reads only the offsets that they cover, and rewrites only the segments with an erased record,
 * sealing the active one if necessary.
 *
 * It applies only committed markers, rewrites only committed segments, and never removes a marker. Unlike compaction, it
 * does not wait for open transactions or idempotency keys, because a thinned frame keeps its identity.
 */
import { type FrameCursor, noCodecs, type RecordView } from '@fleetmq/record';
import { type Erasure, eachRecordOf, erasureOf } from '@fleetmq/record/internal';
import { inSlices } from '@fleetmq/shared/internal';
import { type CompactionAccess, cutMeanwhile, SegmentRewriter } from '../compaction/rewriter.ts';
import { type Left, openFrame } from '../compaction/thinning.ts';
import type { Segment } from '../segment.ts';
import { ErasedRecords } from './erased-records.ts';
import { KeyFilter } from './key-filter.ts';
import type { ErasureProgress } from './progress.ts';
import type { ErasureReport, ErasureRequest } from './request.ts';
import { type FrameMeans, thinFrame } from './thin-frame.ts';

/** The memory for the markers of one pass, and what each takes besides its key. */
const markerBytesMax = 16 * 1024 * 1024;
const markerOverheadBytes = 256;
const intactMax = 100;
/** A batch that could not be thinned is tried again after the markers' delay, but no sooner than this. */
const retryMinMs = 60_000;
/** A rewritten segment is merged with the one before it up to this size, because each pass may seal a small one. */
const mergedBytesMax = 4 * 1024 * 1024;

export class ErasurePass {
  readonly #access: CompactionAccess;
  readonly #request: ErasureRequest;
  readonly #rewriter: SegmentRewriter;
  readonly #progress: ErasureProgress;
  readonly #generation: number;
  readonly #means: FrameMeans;
  readonly #intactOffsets = new Set<number>();
  #removedRecords = 0;
  #hasMore = false;

  constructor(access: CompactionAccess, request: ErasureRequest) {
    const { erasures, segments } = access.state.parts;
    this.#access = access;
    this.#request = request;
    this.#rewriter = new SegmentRewriter(access, request);
    this.#progress = erasures;
    this.#generation = erasures.generation;
    this.#means = { codecs: request.codecs ?? noCodecs, checksum: segments.folder.checksum, timers: request.timers };
  }

  /** Throws NOT_AVAILABLE if the log is truncated or repaired meanwhile, keeping the swaps already completed. */
  async run(): Promise<ErasureReport> {
    const progress = this.#progress;
    const { nowMs, delayMs } = this.#request;
    const { incomplete } = progress;
    if (incomplete !== undefined && Math.abs(nowMs - incomplete.triedAtMs) >= Math.max(delayMs, retryMinMs))
      progress.retry(incomplete);
    if (progress.pendingSinceMs === undefined) await this.#findFirstMarker();
    // An append time in the future came from an incorrect clock, and must not postpone erasing.
    if (progress.pendingSinceMs !== undefined && Math.abs(nowMs - progress.pendingSinceMs) >= delayMs)
      await this.#applyMarkers(progress.pendingSinceMs);
    // The report must show the markers that had to wait for the backup.
    if (progress.pendingSinceMs === undefined) await this.#findFirstMarker();
    // This limits what a restart has to search for markers to about one segment.
    const { segments } = this.#access.state.parts;
    if (progress.stored < Math.min(progress.completeTo, segments.active?.baseOffset ?? 0)) await this.#save();
    return {
      hasMore: this.#hasMore,
      readBytes: this.#rewriter.readBytes,
      removedRecords: this.#removedRecords,
      removedBytes: this.#rewriter.removedBytes,
      pendingSinceMs: progress.pendingSinceMs,
      intactOffsets: progress.incomplete?.intactOffsets ?? [],
    };
  }

  get #committedEnd(): number {
    return Math.min(this.#request.highWatermark(), this.#access.state.durable);
  }

  async #findFirstMarker(): Promise<void> {
    const committedEnd = this.#committedEnd;
    let pendingSinceMs: number | undefined;
    const reached = await this.#eachMarker(committedEnd, (_, { trailer }) => {
      pendingSinceMs = trailer.appendTimeMs;
      return false;
    });
    const hasPassedAll = pendingSinceMs === undefined && this.#progress.markersEnd <= reached;
    this.#advance(hasPassedAll ? committedEnd : reached);
    this.#progress.pendingSinceMs = pendingSinceMs;
  }

  /** Visits the new markers below `end` until `visit` returns false. Returns the offset of the first frame that it has not passed. */
  async #eachMarker(end: number, visit: (erasure: Erasure, cursor: FrameCursor) => boolean): Promise<number> {
    const committedEnd = Math.min(end, this.#progress.markersEnd);
    let reached = Math.max(this.#progress.appliedTo, this.#access.state.parts.segments.list[0]?.baseOffset ?? 0);
    let isOpen = true;
    for (const segment of this.#segmentsIn(reached, committedEnd)) {
      const from = Math.max(reached, segment.baseOffset);
      await this.#rewriter.eachFrame(segment, { from, committedEnd }, (cursor, header) => {
        const erasure = erasureOf(header);
        isOpen = erasure === undefined || visit(erasure, cursor);
        if (isOpen) reached = cursor.trailer.endOffset;
        return isOpen;
      });
      if (!isOpen || reached < segment.endOffset) break;
    }
    return reached;
  }

  async #applyMarkers(sinceMs: number): Promise<void> {
    const { removableEnd = Number.POSITIVE_INFINITY, removeCopies, nowMs } = this.#request;
    const offset = this.#progress.appliedTo;
    const erasures: Erasure[] = [];
    let bytes = 0;
    const reached = await this.#eachMarker(Math.min(this.#committedEnd, removableEnd), (erasure) => {
      if (bytes >= markerBytesMax) return false;
      bytes += markerOverheadBytes + erasure.key.length;
      erasures.push({ ...erasure, key: Uint8Array.from(erasure.key) });
      return true;
    });
    if (reached <= this.#progress.appliedTo) return;
    const { fromOffset, toOffset } = new ErasedRecords(erasures);
    for (const segment of this.#segmentsIn(fromOffset, toOffset)) {
      const erased = new ErasedRecords(this.#erasuresFor(segment, erasures));
      if (!(await this.#hasAny(segment, erased))) continue;
      if (!(await this.#seal(segment))) return;
      await this.#rewrite(segment, erased);
    }
    await removeCopies?.();
    this.#advance(reached);
    if (this.#intactOffsets.size > 0)
      this.#progress.incomplete ??= { offset, sinceMs, triedAtMs: nowMs, intactOffsets: [...this.#intactOffsets] };
    await this.#save();
    this.#hasMore = bytes >= markerBytesMax;
  }

  /** Looks each segment up when it is needed, because the pass and retention change the list. */
  *#segmentsIn(from: number, end: number): Generator<Segment> {
    const { segments } = this.#access.state.parts;
    for (let at = from; at < end; ) {
      const segment = segments.find(Math.max(at, segments.list[0]?.baseOffset ?? 0));
      if (segment === undefined || segment.baseOffset >= end) return;
      yield segment;
      at = segment.endOffset;
    }
  }

  #erasuresFor(segment: Segment, erasures: readonly Erasure[]): Erasure[] {
    const filter = this.#progress.filters.get(segment);
    return erasures
      .filter(({ fromOffset, toOffset }) => fromOffset < segment.endOffset && toOffset > segment.baseOffset)
      .filter(({ key }) => key.length === 0 || (filter?.mayHave(key) ?? true));
  }

  /** Whether the segment has an erased record. If it has none, and the markers span all of it, this also builds its filter. */
  async #hasAny(segment: Segment, erased: ErasedRecords): Promise<boolean> {
    const { filters } = this.#progress;
    const committedEnd = this.#committedEnd;
    const isSealed = segment !== this.#access.state.parts.segments.active;
    const isSpanned = erased.fromOffset <= segment.baseOffset && segment.endOffset <= erased.toOffset;
    let filter = isSealed && isSpanned ? new KeyFilter(segment.size, this.#means.checksum) : undefined;
    let hasAny = false;
    const from = Math.max(erased.fromOffset, segment.baseOffset);
    await this.#rewriter.eachFrame(segment, { from, committedEnd }, async (cursor) => {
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
    return segment.endOffset <= this.#committedEnd;
  }

  async #rewrite(segment: Segment, erased: ErasedRecords): Promise<void> {
    const { parts, pending } = this.#access.state;
    const { filters } = this.#progress;
    const filter = filters.get(segment);
    const group = await this.#groupOf(segment);
    await this.#rewriter.rewrite(
      group,
      (cursor) => this.#leftOf(cursor, erased),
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
      this.#rewriter.reading(each, () => parts.segments.with(each, async (_, index) => index));
    const { firstAppendMs } = await indexOf(previous);
    const { lastAppendMs } = await indexOf(segment);
    return lastAppendMs - firstAppendMs <= config.segmentMs ? [previous, segment] : [segment];
  }

  async #leftOf(cursor: FrameCursor, erased: ErasedRecords): Promise<Left> {
    const batch = await this.#open(cursor, erased);
    if (batch === undefined) return 'all';
    const { frame, removedRecords } = await thinFrame(cursor, batch, (record) => erased.has(record), this.#means);
    if (frame !== undefined) this.#removedRecords += removedRecords;
    else if (removedRecords > 0) this.#noteIntact(cursor);
    return frame ?? 'all';
  }

  /** Returns undefined if the batch has no records in the markers' range, or they cannot be decoded. */
  async #open(cursor: FrameCursor, erased: ErasedRecords) {
    const { recordCount, baseOffset, endOffset } = cursor.trailer;
    if (recordCount === 0 || !erased.mayHave(baseOffset, endOffset)) return undefined;
    const batch = await openFrame(cursor, this.#means.codecs);
    if (batch === undefined) this.#noteIntact(cursor);
    return batch;
  }

  #noteIntact({ trailer }: FrameCursor): void {
    if (this.#intactOffsets.size < intactMax) this.#intactOffsets.add(trailer.baseOffset);
  }

  #advance(offset: number): void {
    if (this.#progress.generation !== this.#generation) throw cutMeanwhile();
    this.#progress.advance(offset);
  }

  #save(): Promise<void> {
    return this.#access.change(() => this.#progress.save());
  }
}
