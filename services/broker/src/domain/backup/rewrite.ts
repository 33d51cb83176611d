/**
 * Decides which chunks a leader rewrites, so that the records which its log has lost to erasing, compaction or finished
 * jobs leave the store too. It makes one pass in each period, so that all of a day's removals share their uploads.
 *
 * No object is changed. A rewritten chunk is a copy with the same offsets, which only later restore points use, and
 * its original expires with the last point that needs it. A pass may therefore stop anywhere, and another leader repeat it.
 */
import { assert, type Checksum } from '@fleetmq/shared';
import { extentOf, isNeeded } from './coverage.ts';
import { type ChunkName, isCopy } from './names.ts';
import { neverComplete, type Position } from './position.ts';

/** What the leader's log has removed when a pass begins. */
export interface LogRemovals {
  readonly cleanTimeMs: number;
  /** The erasure markers below this offset have been applied. */
  readonly erasedOffset: number;
  /** The markers from this offset on will be applied again, because a batch could not be rewritten. */
  readonly retryOffset?: number | undefined;
  /** The log has no erasure marker from this offset on. */
  readonly markersEnd: number;
  readonly compactedOffset: number;
  /** The sizes of the segments below `compactedOffset`, which change whenever compaction removes a record. */
  readonly compactedSizes: readonly number[];
}

export interface Offsets {
  readonly fromOffset: number;
  /** Exclusive. */
  readonly toOffset: number;
}

const periodMaxMs = 86_400_000;

export function rewritePeriodMs(retentionMs: number): number {
  return Math.min(retentionMs / 4, periodMaxMs);
}

/**
 * All partitions' periods begin together, so an idle cluster writes one point for them. A pass waits for a base or a first
 * upload, because it would miss their remaining chunks.
 */
export function isPassDue(position: Position, nowMs: number, periodMs: number): boolean {
  if (position.nextBaseSeries !== 0 || position.behindSinceMs === neverComplete) return false;
  return position.rewriting || Math.floor(nowMs / periodMs) !== Math.floor(position.rewriteTimeMs / periodMs);
}

/**
 * One pass over the chunks of a partition. It runs from the last chunk to the first, because an erasure marker covers only
 * earlier offsets. One reading of the log then serves both to find the markers and to compare the chunks.
 */
export class RewritePass<Chunk extends ChunkName = ChunkName> {
  /** What the position says once every affected chunk has been compared. */
  readonly #outcome: Pick<Position, 'cleanTimeMs' | 'erasedOffset' | 'thinningChecksum'>;
  /** The offsets that trimming or compaction has changed, and those that may have new erasure markers. */
  readonly #changed: readonly Offsets[];
  /** The chunks that the pass has not left behind, in the order of their ends. Undefined until they have been listed. */
  #chunks: Chunk[] | undefined;
  readonly #affected = new Set<Chunk>();
  #lastCopyRound: number;
  #hasFailed = false;

  constructor(position: Position, log: LogRemovals, checksum: Checksum) {
    // The chunk with the batch in which the log starts may be written later, and must still count as a change then.
    const trimmedOffset = position.startOffset < position.chunkEndOffset ? position.startOffset : 0;
    const thinning = [trimmedOffset, log.compactedOffset, ...log.compactedSizes];
    const thinningChecksum = checksum.crc32(new TextEncoder().encode(thinning.join()));
    const isThinner = thinningChecksum !== position.thinningChecksum;
    const erasedOffset = Math.min(log.erasedOffset, position.chunkEndOffset);
    const completeOffset = Math.min(erasedOffset, log.retryOffset ?? erasedOffset);
    this.#outcome = { cleanTimeMs: log.cleanTimeMs, erasedOffset: completeOffset, thinningChecksum };
    this.#changed = [
      { fromOffset: 0, toOffset: isThinner ? Math.max(trimmedOffset, log.compactedOffset) : 0 },
      { fromOffset: position.erasedOffset, toOffset: Math.min(erasedOffset, log.markersEnd) },
    ].filter(({ fromOffset, toOffset }) => fromOffset < toOffset);
    this.#lastCopyRound = position.rewrittenRound;
    if (this.#changed.length === 0) this.#chunks = [];
  }

  get needsListing(): boolean {
    return this.#chunks === undefined;
  }

  /** Takes the newest version of each chunk, which may be a copy that an interrupted pass has written. */
  onListed(listed: readonly Chunk[], position: Position): void {
    const needed = listed.filter((chunk) => isNeeded(chunk, position)).sort((left, right) => left.round - right.round);
    const newest = new Map(needed.map((chunk) => [extentOf(chunk), chunk]));
    this.#chunks = [...newest.values()].sort((left, right) => left.endOffset - right.endOffset);
    this.onCopied(needed.findLast(isCopy)?.round ?? 0);
    this.#affect(this.#changed);
  }

  /** Returns the chunk to compare with the log. It skips those that have been trimmed away meanwhile, which simply expire. */
  next(position: Position): Chunk | undefined {
    const chunks = this.#chunks ?? [];
    chunks.length = chunks.findLastIndex((chunk) => this.#affected.has(chunk) && isNeeded(chunk, position)) + 1;
    return chunks.at(-1);
  }

  /** Takes the ranges of the new erasure markers in the current chunk. */
  onMarkers(erased: readonly Offsets[]): void {
    if (erased.length > 0) this.#affect(erased);
  }

  onCopied(round: number): void {
    this.#lastCopyRound = Math.max(this.#lastCopyRound, round);
  }

  /** After a chunk that is not clean, the other copies still take effect, but the next pass looks at the same chunks. */
  onCompared(chunk: Chunk, isClean: boolean): void {
    assert(chunk === this.#chunks?.at(-1), 'chunks must be compared from the last to the first');
    this.#affected.delete(chunk);
    this.#hasFailed ||= !isClean;
  }

  /**
   * Returns the position for the point of this round. Copies take effect only in a later round than their own, because the log
   * may have relied on a commit that the point of their own round lacks.
   */
  positionAt(position: Position, round: number): Position {
    const isOver = !this.needsListing && this.next(position) === undefined && this.#lastCopyRound < round;
    if (!isOver) return { ...position, rewriting: true };
    const rewrittenRound = Math.max(position.rewrittenRound, this.#lastCopyRound);
    return { ...position, ...(!this.#hasFailed && this.#outcome), rewriting: false, rewrittenRound };
  }

  #affect(ranges: readonly Offsets[]): void {
    const later = ranges.toSorted((left, right) => right.fromOffset - left.fromOffset);
    let reachedOffset = 0;
    for (const chunk of this.#chunks ?? []) {
      while ((later.at(-1)?.fromOffset ?? chunk.endOffset) < chunk.endOffset)
        reachedOffset = Math.max(reachedOffset, (later.pop() as Offsets).toOffset);
      if (reachedOffset > chunk.startOffset) this.#affected.add(chunk);
    }
  }
}
