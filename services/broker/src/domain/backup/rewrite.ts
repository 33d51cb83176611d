/**
 * Decides which chunks a leader rewrites, so that the records which its log has lost to erasing, compaction or finished
 * jobs leave the store too. It makes one pass in each period, so that all of a day's removals share their uploads.
 *
 * No object is changed. A rewritten chunk is a new object with the same offsets, which only later restore points use, and
 * its original expires with the last point that needs it. A pass may therefore stop anywhere, and another leader repeat it.
 */
import { assert } from '@fleetmq/shared';
import { extentOf, isNeeded } from './coverage.ts';
import type { ChunkName } from './names.ts';
import type { Position } from './position.ts';

/** What a log has removed, and so what the chunks lack once a pass is complete. */
export type Removals = Pick<Position, 'cleanTimeMs' | 'erasedOffset' | 'thinningChecksum'>;

export interface Offsets {
  readonly fromOffset: number;
  readonly toOffset: number;
}

const periodMaxMs = 86_400_000;

export function rewritePeriodMs(retentionMs: number): number {
  return Math.min(retentionMs / 4, periodMaxMs);
}

/**
 * All partitions' periods begin together, so an idle cluster writes one point for them. That point is needed even if
 * nothing has been removed, because the objects of the newest two points never expire.
 */
export function isPassDue(position: Position, nowMs: number, periodMs: number): boolean {
  if (position.nextBaseSeries !== 0) return false;
  return position.rewriting || Math.floor(nowMs / periodMs) !== Math.floor(position.rewriteTimeMs / periodMs);
}

/** Returns the newest copy of each chunk that the position needs, in the order of their ends. */
export function currentChunks<Chunk extends ChunkName>(listed: readonly Chunk[], position: Position): Chunk[] {
  const needed = listed.filter((chunk) => isNeeded(chunk, position)).sort((left, right) => left.round - right.round);
  const newest = new Map(needed.map((chunk) => [extentOf(chunk), chunk]));
  return [...newest.values()].sort((left, right) => left.endOffset - right.endOffset);
}

/** Returns the chunks that overlap a range. They must be in the order of their ends. */
export function overlapping<Chunk extends ChunkName>(chunks: readonly Chunk[], ranges: readonly Offsets[]): Chunk[] {
  const later = ranges.toSorted((left, right) => right.fromOffset - left.fromOffset);
  let reachedOffset = 0;
  return chunks.filter(({ startOffset, endOffset }) => {
    while ((later.at(-1)?.fromOffset ?? endOffset) < endOffset)
      reachedOffset = Math.max(reachedOffset, (later.pop() as Offsets).toOffset);
    return reachedOffset > startOffset;
  });
}

/**
 * Puts the chunks that were rewritten up to `lastRound` into effect. That takes a later round, because the log may have
 * relied on a commit that the point of `lastRound` lacks. Without `removals`, the next pass looks at the same chunks.
 */
export function afterPass(position: Position, lastRound: number, round: number, removals?: Removals): Position {
  assert(position.rewrittenRound <= lastRound && lastRound < round, 'rewritten chunks take effect in a later round');
  return { ...position, ...removals, rewriting: false, rewrittenRound: lastRound };
}
