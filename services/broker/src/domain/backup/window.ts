/**
 * Decides which part of a partition a restore can take from the two restore points around its time. For example, if the
 * high watermark was 100 at the earlier point and 150 at the later one, the offsets below 100 are always restored. The
 * offsets from 100 to 150 are the window, in which `cut.ts` looks for the partition's end.
 */
import { neverComplete, type Position, type Range, rangeOf } from './position.ts';

export interface PositionAt {
  readonly position: Position | undefined;
  readonly round: number;
}

export interface Source {
  readonly position: Position;
  /** All offsets that the restore could take, including those after the window. */
  readonly range: Range;
  /** The records before this offset are always restored. */
  readonly windowOffset: number;
  /** The records from this offset on are restored only to complete a transaction. */
  readonly cutOffset: number;
  /**
   * Whether a new series of uploads began between the points. If so, the records between `cutOffset` and the requested
   * time cannot be restored.
   */
  readonly isInterrupted?: boolean;
}

/**
 * Returns the partition's restorable offsets, or undefined if it has none. `isLatest` means that the restore goes all
 * the way to `after`, and not to an earlier time.
 */
export function sourceOf(before: PositionAt, after: PositionAt, isLatest: boolean): Source | undefined {
  const [earlier, later] = [before.position, after.position];
  // The earlier point is not used if it has only an unfinished first upload, because the later upload has more records.
  const isWorthUsing = later === undefined ? earlier?.endOffset !== 0 : earlier?.behindSinceMs !== neverComplete;
  // The series ended between the points, for example because the topic was deleted or had an unclean election. Only the
  // earlier point then has the records as they were at the requested time.
  if (!isLatest && earlier !== undefined && isWorthUsing && earlier.series !== later?.series) {
    const { cutOffset } = earlier;
    const range = rangeOf(earlier, before.round);
    return { position: earlier, range, windowOffset: cutOffset, cutOffset, isInterrupted: later !== undefined };
  }
  if (later === undefined) return undefined;
  const { cutOffset } = later;
  const own = rangeOf(later, after.round);
  // The range starts from the earlier point's base, because a later base may have been compacted after the time. If a key
  // was overwritten at 10:04, for example, a restore to 10:02 still needs its old value.
  const range =
    isLatest || earlier?.series !== later.series
      ? own
      : { ...rangeOf(earlier, before.round), endOffset: own.endOffset, lastRound: own.lastRound };
  // A restored partition's first point has no earlier high watermark, so the window would cover the whole log. The
  // remote log (the tiered records) can be left out, because all of its transactions ended before that round.
  const settledOffset = earlier?.cutOffset || (isLatest ? (later.remote?.endOffset ?? 0) : 0);
  const windowOffset = Math.max(range.startOffset, Math.min(settledOffset, cutOffset));
  return { position: later, range, windowOffset, cutOffset };
}
