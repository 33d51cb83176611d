/**
 * Interprets the times of a history's restore points, which every function here takes oldest first. A point is dated by
 * the coordinator's wall clock, so that the backup follows a correction at once. The order of the points is therefore
 * always right, but a time can be too late or too early. A wrong time does not make the points before it expire early.
 */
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
  /** Whether the clock was behind around that time, so that the point may be from much later. */
  readonly wasBehind: boolean;
}

/**
 * Finds the point for a restore to `timeMs`. If the clock passed that time twice, the later pass counts, because that is
 * the corrected clock. With points at 10:00, 15:00, 10:02 and 10:03, a restore to 10:02:30 therefore ends in the last.
 *
 * The exception is a pass in which a clock that was behind jumped over the time. With points at 10:00, 10:01, 7:00 and
 * 10:03, a restore to 10:00:30 ends in the second.
 */
export function pointAt(points: readonly PointName[], timeMs: number, nowMs: number): PointAt {
  const index = points.findLastIndex((point) => point.timeMs <= timeMs);
  const before = points[index];
  if (before === undefined || before.timeMs === timeMs)
    return { point: before ?? (points[0] as PointName), wasBehind: false };
  const earlier = points.slice(0, index + 1);
  const peakMs = earlier.reduce((latestMs, point) => Math.max(latestMs, point.timeMs), 0);
  const after = points[index + 1];
  const hasLeapt = after === undefined ? timeMs > nowMs && timeMs <= peakMs : after.timeMs > peakMs;
  if (!hasLeapt || peakMs - before.timeMs <= clockToleranceMs) return { point: after ?? before, wasBehind: false };
  if (timeMs > peakMs) return { point: after ?? before, wasBehind: true };
  const closest = earlier
    .filter((point) => point.timeMs <= timeMs)
    .reduce((best, point) => (point.timeMs >= best.timeMs ? point : best));
  const next = closest.timeMs === timeMs ? closest : points[points.indexOf(closest) + 1];
  return { point: next ?? closest, wasBehind: false };
}

/** Returns the first point after `from` for which the clock had been set back. */
export function nextSetBack(points: readonly PointName[], from: PointName): PointName | undefined {
  return points.find(
    ({ round, timeMs }, index) => round > from.round && timeMs < (points[index - 1]?.timeMs ?? 0) - clockToleranceMs,
  );
}
