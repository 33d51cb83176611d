/**
 * Removes the bytes of erased records from one log. A pass waits until the oldest new marker is due, so that many markers
 * share one rewrite. It then reads only the offsets that they cover. It applies only committed markers.
 */
import type { FrameCursor } from '@fleetmq/record';
import { type Erasure, erasureOf } from '@fleetmq/record';
import { type CompactionAccess, cutMeanwhile } from '../compaction/rewriter.ts';
import type { Segment } from '../segment.ts';
import { ErasedRecords } from './erased-records.ts';
import type { ErasureProgress } from './progress.ts';
import type { ErasureReport, ErasureRequest } from './request.ts';
import { SegmentThinner } from './segment-thinner.ts';

/** The memory for the markers of one pass, and what each takes besides its key. */
const markerBytesMax = 16 * 1024 * 1024;
const markerOverheadBytes = 256;
/** A batch that could not be thinned is tried again after the markers' delay, but no sooner than this. */
const retryMinMs = 60_000;

export class ErasurePass {
  readonly #access: CompactionAccess;
  readonly #request: ErasureRequest;
  readonly #thinner: SegmentThinner;
  readonly #progress: ErasureProgress;
  readonly #generation: number;
  #hasMore = false;

  constructor(access: CompactionAccess, request: ErasureRequest) {
    const { erasures } = access.state.parts;
    this.#access = access;
    this.#request = request;
    this.#thinner = new SegmentThinner(access, request);
    this.#progress = erasures;
    this.#generation = erasures.generation;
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
      ...this.#thinner.report,
      hasMore: this.#hasMore,
      pendingSinceMs: progress.pendingSinceMs,
      intactOffsets: progress.incomplete?.intactOffsets ?? [],
    };
  }

  async #findFirstMarker(): Promise<void> {
    const committedEnd = this.#thinner.committedEnd;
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
    for (const segment of this.#thinner.segmentsIn(reached, committedEnd)) {
      const from = Math.max(reached, segment.baseOffset);
      await this.#thinner.rewriter.eachFrame(segment, { from, committedEnd }, (cursor, header) => {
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
    const markerOffsets: number[] = [];
    let bytes = 0;
    const reached = await this.#eachMarker(Math.min(this.#thinner.committedEnd, removableEnd), (erasure, cursor) => {
      if (bytes >= markerBytesMax) return false;
      bytes += markerOverheadBytes + erasure.key.length;
      erasures.push({ ...erasure, key: Uint8Array.from(erasure.key) });
      markerOffsets.push(cursor.trailer.baseOffset);
      return true;
    });
    if (reached <= this.#progress.appliedTo) return;
    const { fromOffset, toOffset } = new ErasedRecords(erasures);
    for (const segment of this.#thinner.segmentsIn(fromOffset, toOffset)) {
      const erased = new ErasedRecords(this.#erasuresFor(segment, erasures));
      if (!(await this.#thinner.thin(segment, erased))) return;
    }
    await removeCopies?.();
    this.#advance(reached);
    for (const markerOffset of markerOffsets) this.#progress.counts.add(markerOffset);
    const { intactOffsets } = this.#thinner.report;
    if (intactOffsets.length > 0) this.#progress.incomplete ??= { offset, sinceMs, triedAtMs: nowMs, intactOffsets };
    await this.#save();
    this.#hasMore = bytes >= markerBytesMax;
  }

  #erasuresFor(segment: Segment, erasures: readonly Erasure[]): Erasure[] {
    const filter = this.#progress.filters.get(segment);
    return erasures
      .filter(({ fromOffset, toOffset }) => fromOffset < segment.endOffset && toOffset > segment.baseOffset)
      .filter(({ key }) => key.length === 0 || (filter?.mayHave(key) ?? true));
  }

  #advance(offset: number): void {
    if (this.#progress.generation !== this.#generation) throw cutMeanwhile();
    this.#progress.advance(offset);
  }

  #save(): Promise<void> {
    return this.#access.change(() => this.#progress.save());
  }
}
