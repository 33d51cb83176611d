/** Decides which chunks a range of offsets is read from, and which chunks a restore point still needs. */
import type { ChunkName } from './names.ts';
import type { Position, Range } from './position.ts';

/** Offsets of a range, and the chunk that holds them. Without a chunk, they are in tails or nowhere. */
export interface Span<Chunk> {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly chunk: Chunk | undefined;
}

/** Divides the range into consecutive spans. `chunks` are the partition's, and may overlap after a repeated upload. */
export function spansOf<Chunk extends ChunkName>(range: Range, chunks: readonly Chunk[]): Span<Chunk>[] {
  const { startOffset, endOffset, series, baseSeries, baseEndOffset } = range;
  const border = Math.min(Math.max(baseEndOffset, startOffset), endOffset);
  const of = (wanted: number): Chunk[] =>
    chunks
      .filter((chunk) => chunk.series === wanted)
      .sort((a, b) => a.startOffset - b.startOffset || b.round - a.round);
  return [...cover(of(baseSeries), startOffset, border), ...cover(of(series), border, endOffset)];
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

/** Whether a point with this position, or any later point, can need a chunk that existed at the time. */
export function isNeeded({ series, endOffset }: ChunkName, position: Position | undefined): boolean {
  if (position === undefined || endOffset <= position.startOffset) return false;
  if (series === position.series) return endOffset > position.baseEndOffset;
  return series === position.baseSeries || series === position.nextBaseSeries;
}
