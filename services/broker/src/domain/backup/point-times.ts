/**
 * Interprets the times of a history's restore points, which every function here takes oldest first. A point is dated by
 * the coordinator's wall clock, so that the backup follows a correction at once. The order of the points is therefore
 * always right, but a time can be too late or too early. A wrong time does not make the points before it expire early.
 * If the times allow two readings, a restore gets the one with more records.
 */
import { assert } from '@fleetmq/shared';
import type { PointName } from './names.ts';

/** Times that disagree by less than this are put down to clock skew between brokers, or to a slow round. */
export const clockToleranceMs = 5_000;

/**
 * Returns the last point that was certainly written before `timeMs`. It ignores the time of a point that is dated after
 * `horizonMs` or before one of its predecessors, so such a point counts as old once a later point does.
 */
export function lastPointBefore(
  points: readonly PointName[],
  timeMs: number,
  horizonMs: number = Number.POSITIVE_INFINITY,
): PointName | undefined {
  let last: PointName | undefined;
  for (const point of points) {
    if (point.timeMs > horizonMs || point.timeMs < (last?.timeMs ?? 0)) continue;
    if (point.timeMs >= timeMs) break;
    last = point;
  }
  return last;
}

export interface PointAt {
  /** The point that has the records up to the time, which is the newest one if the backup ends earlier. */
  readonly point: PointName;
  /** The point whose records are restored whatever their dates. Any points between the two are dated ahead. */
  readonly before: PointName | undefined;
  /** The latest time at which `point` can have been written. */
  readonly writtenByMs: number;
  /** Whether the clock may have been behind around that time, so that `before` may be from much later. */
  readonly wasBehind: boolean;
}

/**
 * Finds the points for a restore to `timeMs`. It starts from the last point that is dated up to that time, and ends in
 * the next one that is not known to be dated ahead. With points at 10:00, 15:00, 10:02 and 10:03, a restore to 10:01
 * therefore ends in the third, and one to 10:02:30 or 15:30 in the last.
 *
 * The exception is a clock that fell behind and then jumped back over the time. With points at 10:00, 10:01, 7:00 and
 * 10:03, a restore to 10:00:30 ends in the second.
 */
export function pointAt(points: readonly PointName[], timeMs: number, nowMs: number): PointAt {
  const newest = points.at(-1);
  assert(newest !== undefined, 'a restore needs a point');
  const index = points.findLastIndex((point) => point.timeMs <= timeMs);
  const last = points[index] ?? (points[0] as PointName);
  if (last.timeMs >= timeMs)
    return { point: last, before: points[index - 1], writtenByMs: last.timeMs, wasBehind: false };

  // If the requested time is itself in the future, this broker's clock may be the wrong one.
  const horizonMs = timeMs <= nowMs ? nowMs : Number.POSITIVE_INFINITY;
  const point = firstNotAhead(points.slice(index + 1), horizonMs) ?? newest;
  const peak = points.slice(0, index + 1).reduce((latest, each) => (each.timeMs >= latest.timeMs ? each : latest));
  const isBelowPeak = last.timeMs < peak.timeMs - clockToleranceMs;
  const hasReturned = point === points[index + 1] && point.timeMs > peak.timeMs;
  if (isBelowPeak && hasReturned && point.timeMs <= nowMs + clockToleranceMs) {
    const firstPass = points.slice(0, points.indexOf(peak) + 1);
    const hasTime = timeMs <= peak.timeMs && firstPass.some((each) => each.timeMs <= timeMs);
    if (hasTime && !mayHaveJumpedAhead(firstPass, points[firstPass.length] as PointName))
      return pointAt(firstPass, timeMs, nowMs);
  }
  return {
    point,
    before: point === last ? points[index - 1] : last,
    writtenByMs: Math.min(point.timeMs, horizonMs),
    wasBehind: isBelowPeak && (hasReturned || (timeMs > nowMs && timeMs <= peak.timeMs)),
  };
}

/** Returns the first point that is dated neither after `horizonMs` nor after one of its successors. */
function firstNotAhead(points: readonly PointName[], horizonMs: number): PointName | undefined {
  let first: PointName | undefined;
  let limitMs = horizonMs;
  for (const point of points.toReversed()) {
    if (point.timeMs <= limitMs + clockToleranceMs) first = point;
    limitMs = Math.min(limitMs, point.timeMs);
  }
  return first;
}

/** Whether the points have a gap so long that setting the clock back to `next` may have corrected a jump. */
function mayHaveJumpedAhead(points: readonly PointName[], next: PointName): boolean {
  const setBackMs = (points.at(-1) as PointName).timeMs - next.timeMs;
  return points.some(({ timeMs }, index) => timeMs - (points[index - 1]?.timeMs ?? timeMs) >= setBackMs);
}

/** Returns the first point after `from` for which the clock had been set back. */
export function nextSetBack(points: readonly PointName[], from: PointName): PointName | undefined {
  return points.find(
    ({ round, timeMs }, index) => round > from.round && timeMs < (points[index - 1]?.timeMs ?? 0) - clockToleranceMs,
  );
}
