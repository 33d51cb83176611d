/**
 * Decides which chunks a restore reads for a range of offsets, and which chunks a restore point still needs.
 * `position.ts` defines chunks, tails, series and bases.
 */
import { type ChunkName, isCopy } from './names.ts';
import type { Position, Range } from './position.ts';

/** Consecutive offsets, and the chunk that holds them. Without a chunk, they are either in tails or missing. */
export interface Span<Chunk> {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly chunk: Chunk | undefined;
}

/**
 * Divides the range into consecutive spans. `chunks` are those of the range's partition, and they can overlap if an
 * upload was retried. For example, with chunks for offsets 0-10 and 5-20, the range 0-25 has the spans 0-10, 10-20, and
 * 20-25 without a chunk.
 */
export function spansOf<Chunk extends ChunkName>(range: Range, chunks: readonly Chunk[]): Span<Chunk>[] {
  const { startOffset, endOffset, series, baseSeries, baseEndOffset } = range;
  const border = Math.min(Math.max(baseEndOffset, startOffset), endOffset);
  const of = (wanted: number): Chunk[] =>
    chunks
      .filter((chunk) => chunk.series === wanted && isInEffect(chunk, range))
      .sort((a, b) => a.startOffset - b.startOffset || b.round - a.round);
  return [...cover(of(baseSeries), startOffset, border), ...cover(of(series), border, endOffset)];
}

/** An earlier point does not use a rewritten chunk, because a restore to its time needs the records that were removed. */
function isInEffect(chunk: ChunkName, { rewrittenRound }: Range): boolean {
  return !isCopy(chunk) || chunk.round <= rewrittenRound;
}

function* cover<Chunk extends ChunkName>(chunks: readonly Chunk[], from: number, to: number): Generator<Span<Chunk>> {
  let next = from;
  for (const chunk of chunks) {
    if (next >= to || chunk.startOffset >= to) break;
    if (chunk.endOffset <= next) continue;
    if (chunk.startOffset > next) yield { startOffset: next, endOffset: chunk.startOffset, chunk: undefined };
    const endOffset = Math.min(chunk.endOffset, to);
    yield { startOffset: Math.max(next, chunk.startOffset), endOffset, chunk };
    next = endOffset;
  }
  if (next < to) yield { startOffset: next, endOffset: to, chunk: undefined };
}

/**
 * Returns whether the restore point with this position, or any later one, can need the chunk. The chunk must be no
 * newer than that point. For example, a chunk that ends at offset 100 is no longer needed once the log starts at 100,
 * or once a base has replaced the offsets up to 100.
 */
export function isNeeded({ series, endOffset }: ChunkName, position: Position | undefined): boolean {
  if (position === undefined || endOffset <= position.startOffset) return false;
  if (series === position.series) return endOffset > position.baseEndOffset;
  return series === position.baseSeries || series === position.nextBaseSeries;
}

/** Returns the same text for a chunk and its rewritten copies. */
export function extentOf({ topicId, partition, series, startOffset, endOffset }: ChunkName): string {
  return `${topicId} ${partition} ${series} ${startOffset} ${endOffset}`;
}

/** Returns whether the point with this position, and every later one, reads one of the chunk's copies instead. */
export function isReplaced(chunk: ChunkName, copyRounds: readonly number[], { rewrittenRound }: Position): boolean {
  return copyRounds.some((round) => chunk.round < round && round <= rewrittenRound);
}
