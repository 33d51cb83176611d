/**
 * Compacts one log by key. Below the high watermark, only each key's newest record is kept, and a tombstone is removed
 * after its grace period. A pass first reads the records added since the last pass into a bounded map of each key's
 * newest offset. It then rewrites the segments up to that point without the superseded records. Whatever does not fit
 * in the map is left for the next pass. A queue's log has no map, and keeps the offsets that its coordinator names.
 *
 * Compaction reads in chunks, concurrently with appends and reads, and locks the log only to swap in finished files
 * (swap.ts). It never changes the active segment, records at or above the high watermark, offsets, leader epochs, or
 * the data from which producer state is rebuilt. It keeps erasure markers, records without a key and batches that it cannot decode (a
 * missing codec or malformed records). It ignores everything above the last stable offset, whose outcome is undecided.
 */
import { noCodecs } from '@fleetmq/record';
import { type Offset, toOffset } from '@fleetmq/shared';
import { saveProducersBefore } from '../maintain.ts';
import type { CompactionReport, CompactionRequest } from '../partition-log.ts';
import type { Segment } from '../segment.ts';
import { afterPass, tombstonesEnd } from './compaction-state.ts';
import { KeyMap } from './key-map.ts';
import { type CompactionAccess, SegmentRewriter } from './rewriter.ts';
import { Thinning } from './thinning.ts';

const keyBytesMin = 16 * 1024 * 1024;

export class Compaction {
  readonly #access: CompactionAccess;
  readonly #request: CompactionRequest;
  readonly #keys: KeyMap;
  readonly #thinning: Thinning;
  readonly #rewriter: SegmentRewriter;
  /** Tombstones below this offset are removed. */
  readonly #tombstonesEnd: Offset;
  #mapEnd = toOffset(0);

  constructor(access: CompactionAccess, request: CompactionRequest) {
    this.#access = access;
    this.#request = request;
    this.#rewriter = new SegmentRewriter(access, request);
    const { parts, config } = access.state;
    const { cleanedTo } = parts.books.compaction;
    const newOffsets = request.highWatermark - Math.max(cleanedTo, parts.segments.list[0]?.baseOffset ?? 0);
    this.#keys = new KeyMap(
      Math.max(request.keyBytesMax ?? keyBytesMin, keyBytesMin),
      request.isNeeded ? 0 : newOffsets,
    );
    this.#tombstonesEnd = toOffset(Math.min(cleanedTo, tombstonesEnd(parts.books.compaction, request)));
    this.#thinning = new Thinning({
      keys: this.#keys,
      isNeeded: request.isNeeded,
      codecs: request.codecs ?? noCodecs,
      checksum: parts.segments.folder.checksum,
      timers: request.timers,
      nowMs: request.nowMs,
      idempotencyWindowMs: config.idempotencyWindowMs,
      maxFrameBytes: config.maxFrameBytes,
      identities: parts.producers.table.baseOffsets(),
      producers: parts.producers,
      tombstonesEnd: this.#tombstonesEnd,
    });
  }

  /** Runs one pass. Throws NOT_AVAILABLE if the log is truncated meanwhile, keeping the swaps already completed. */
  run(): Promise<CompactionReport> {
    return this.#pass().finally(() => this.#keys.release());
  }

  async #pass(): Promise<CompactionReport> {
    const { state, checkpoint } = this.#access;
    const { books } = state.parts;
    const { cleanedTo } = books.compaction;
    if (this.#request.maxLagMs !== undefined) await this.#access.rollIf((timeMs) => this.#isOverdue(timeMs));
    const cleanable = await this.#cleanable();
    const isForced = this.#isTombstoneDue || this.#request.isForced === true;
    const isDue = isForced || this.#isWorthwhile(cleanable) || (await this.#hasOverdue(cleanable));
    if (!isDue) return this.#report(cleanedTo, false);
    await checkpoint();
    const end = await this.#mapKeys(cleanable);
    if (this.#mapEnd <= cleanedTo && !isForced) return this.#report(cleanedTo, false);
    const sources = cleanable.filter(({ baseOffset }) => baseOffset < this.#mapEnd);
    const rewrittenEnd = sources.at(-1)?.endOffset ?? 0;
    if (this.#tombstonesEnd > 0) await this.#noteProducersAt(rewrittenEnd);
    await this.#rewrite(sources);
    // Clear the tail cache, so that it no longer serves the removed records.
    state.pending.forgetDurable();
    const pass = {
      cleanedTo: toOffset(Math.max(cleanedTo, this.#mapEnd)),
      nowMs: this.#request.latestMs ?? this.#request.nowMs,
      isComplete: this.#thinning.isComplete,
      hasTombstones: this.#thinning.hasTombstones,
      droppedTo: this.#tombstonesEnd,
    };
    await this.#access.change(() => books.saveCompaction(afterPass(books.compaction, pass)));
    // No records of aborted transactions remain in the rewritten range, and any earlier read of them has already looked
    // up their transactions.
    state.parts.producers.transactions.forgetBelow(rewrittenEnd);
    const report = this.#report(pass.cleanedTo, this.#mapEnd < end);
    return this.#request.isNeeded && pass.isComplete ? { ...report, thinnedTo: this.#mapEnd } : report;
  }

  /**
   * Returns the sealed segments below the last stable offset, oldest first. It stops at the first uncompacted segment
   * that is younger than `minLagMs` and ends above `agedOffset`.
   */
  async #cleanable(): Promise<Segment[]> {
    const { parts, durable } = this.#access.state;
    const { nowMs, minLagMs, agedOffset = 0 } = this.#request;
    const { cleanedTo } = parts.books.compaction;
    const stableEnd = parts.producers.transactions.lastStableOffset(Math.min(this.#request.highWatermark, durable));
    const cleanable: Segment[] = [];
    for (const segment of parts.segments.list.slice(0, -1)) {
      if (segment.endOffset > stableEnd) break;
      if (minLagMs > 0 && segment.endOffset > Math.max(cleanedTo, agedOffset)) {
        const lastAppendMs = await this.#rewriter.reading(segment, () =>
          parts.segments.with(segment, async (_, index) => index.lastAppendMs),
        );
        if (nowMs - lastAppendMs < minLagMs) break;
      }
      cleanable.push(segment);
    }
    return cleanable;
  }

  get #isTombstoneDue(): boolean {
    const { hasTombstones, droppedTo } = this.#access.state.parts.books.compaction;
    return hasTombstones && this.#tombstonesEnd > droppedTo;
  }

  /** An append time in the future came from an incorrect clock, and must not postpone compaction. */
  #isOverdue(appendTimeMs: number): boolean {
    const { nowMs, latestMs = nowMs, maxLagMs = Number.POSITIVE_INFINITY } = this.#request;
    return Math.abs(latestMs - appendTimeMs) >= maxLagMs;
  }

  async #hasOverdue(cleanable: readonly Segment[]): Promise<boolean> {
    const { books, segments } = this.#access.state.parts;
    const oldest = cleanable.find(({ endOffset }) => endOffset > books.compaction.cleanedTo);
    if (oldest === undefined || this.#request.maxLagMs === undefined) return false;
    return this.#rewriter.reading(oldest, () =>
      segments.with(oldest, async (_, index) => this.#isOverdue(index.firstAppendMs)),
    );
  }

  #isWorthwhile(cleanable: readonly Segment[]): boolean {
    const { cleanedTo } = this.#access.state.parts.books.compaction;
    let total = 0;
    let dirty = 0;
    for (const { size, endOffset } of cleanable) {
      total += size;
      if (endOffset > cleanedTo) dirty += size;
    }
    return dirty > 0 && dirty >= total * (this.#request.dirtyRatioMin ?? 0.5);
  }

  /**
   * Fills the key map and sets `#mapEnd`, up to which the map has every key. Returns the end of the compactable range.
   */
  async #mapKeys(cleanable: readonly Segment[]): Promise<Offset> {
    const { cleanedTo } = this.#access.state.parts.books.compaction;
    this.#mapEnd = toOffset(Math.min(cleanedTo, cleanable.at(-1)?.endOffset ?? 0));
    for (const segment of cleanable) {
      if (segment.endOffset <= cleanedTo) continue;
      let isOpen = true;
      await this.#rewriter.eachFrame(
        segment,
        { from: Math.max(cleanedTo, segment.baseOffset) },
        async (cursor, header) => {
          isOpen &&= !this.#keys.isFull && !this.#thinning.isKeyed(header, cursor.trailer);
          if (!isOpen) return false;
          if (this.#request.isNeeded === undefined) await this.#thinning.mapFrame(cursor, header);
          this.#mapEnd = toOffset(cursor.trailer.endOffset);
          return true;
        },
      );
      if (isOpen) continue;
      // A batch whose idempotency key is still remembered is left uncompacted, and so is everything after it.
      return this.#keys.isFull ? (cleanable.at(-1) as Segment).endOffset : this.#mapEnd;
    }
    return this.#mapEnd;
  }

  /**
   * Snapshots the producers at `offset` before markers below it are removed. An older snapshot could show a transaction
   * as open, and no later marker would then end it.
   */
  #noteProducersAt(offset: number): Promise<void> {
    const { parts } = this.#access.state;
    return this.#access.change(async () => {
      const next = parts.segments.list.find(({ baseOffset }) => baseOffset >= offset);
      if (next !== undefined) await saveProducersBefore(parts, next);
    });
  }

  /** Rewrites the segments, merging small ones, and swaps in each new file as soon as it is complete. */
  async #rewrite(sources: readonly Segment[]): Promise<void> {
    const { config } = this.#access.state;
    let group: Segment[] = [];
    let bytes = 0;
    for (const source of sources) {
      // Group as many segments as would fit in one even if nothing were removed.
      if (group.length > 0 && bytes + source.size > config.segmentBytes) {
        await this.#rewriteGroup(group);
        group = [];
        bytes = 0;
      }
      group.push(source);
      bytes += source.size;
    }
    if (group.length > 0) await this.#rewriteGroup(group);
  }

  async #rewriteGroup(group: readonly Segment[]): Promise<void> {
    const droppedBefore = this.#thinning.droppedRecords;
    await this.#rewriter.rewrite(
      group,
      (cursor, header) => this.#thinning.whatIsLeft(cursor, header, this.#mapEnd),
      () => this.#thinning.droppedRecords > droppedBefore,
    );
  }

  #report(cleanedTo: Offset, hasMore: boolean): CompactionReport {
    const { start } = this.#access.state;
    return {
      cleanedTo: toOffset(Math.max(cleanedTo, start)),
      hasMore,
      readBytes: this.#rewriter.readBytes,
      removedRecords: this.#thinning.droppedRecords,
      removedBytes: this.#rewriter.removedBytes,
    };
  }
}
