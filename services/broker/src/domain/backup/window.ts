/**
 * Decides which part of a partition a restore takes from the two restore points around its time. The records between
 * the points' first readings are the window, in which `cut.ts` looks for the end.
 */
import { neverComplete, type Position, type Range, rangeOf } from './position.ts';

export interface PositionAt {
  readonly position: Position | undefined;
  readonly round: number;
}

export interface Source {
  readonly position: Position;
  /** Everything that may be restored. */
  readonly range: Range;
  /** The records before this offset are always restored. */
  readonly windowOffset: number;
  /** The records from this offset on are restored only to complete a transaction. */
  readonly cutOffset: number;
  /** The series ended, so the records from `cutOffset` up to the time cannot be restored. */
  readonly isInterrupted?: boolean;
}

/** `isLatest` means that the restore goes up to `after`, rather than to a time before it. */
export function sourceOf(before: PositionAt, after: PositionAt, isLatest: boolean): Source | undefined {
  const [earlier, later] = [before.position, after.position];
  // A first upload that had not finished has less than the one that replaced it.
  const isWorthUsing = later === undefined ? earlier?.endOffset !== 0 : earlier?.behindSinceMs !== neverComplete;
  // The later point does not have the records as they were at the time: they were deleted or replaced.
  if (!isLatest && earlier !== undefined && isWorthUsing && earlier.series !== later?.series) {
    const { cutOffset } = earlier;
    const range = rangeOf(earlier, before.round);
    return { position: earlier, range, windowOffset: cutOffset, cutOffset, isInterrupted: later !== undefined };
  }
  if (later === undefined) return undefined;
  const { cutOffset } = later;
  const own = rangeOf(later, after.round);
  // A later base may lack records that were superseded only after the time.
  const range =
    isLatest || earlier?.series !== later.series
      ? own
      : { ...rangeOf(earlier, before.round), endOffset: own.endOffset, lastRound: own.lastRound };
  // A restored partition's first point has its whole history, but the remote log's transactions ended before that round.
  const settledOffset = earlier?.cutOffset || (isLatest ? (later.remote?.endOffset ?? 0) : 0);
  const windowOffset = Math.max(range.startOffset, Math.min(settledOffset, cutOffset));
  return { position: later, range, windowOffset, cutOffset };
}
