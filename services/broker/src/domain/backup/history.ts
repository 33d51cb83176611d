/**
 * Derives a backup's history from the names of its restore points. It decides which objects belong to that history, and
 * which points expiry keeps.
 *
 * A term is one coordinator's time in office, and each of its rounds can write one point. A deposed coordinator may
 * still finish a round after its successor has taken over. For example, term 2 continues from round 7 of term 1, and
 * term 1 then writes its own round 8. Each point names the point that its term continues from, so the history is the
 * newest point and its ancestors. Round 8 of term 1 is not among them, and its objects are ignored.
 */
import type { PointName, Stamp } from './names.ts';
import { lastPointBefore, type PointAt, pointAt } from './point-times.ts';

/**
 * The age up to which every point is kept. Older points are thinned out to one per `sparseMs`, which only makes a
 * restore to a time between them scan more records.
 */
const denseMs = 3_600_000;
const sparseMs = 5 * 60_000;

export class History {
  /** The points that belong to the history, oldest first. */
  readonly points: readonly PointName[];
  /** The rounds of each term that belong to the history, by term. They run from `after + 1` to `last`, inclusive. */
  readonly #terms = new Map<number, { readonly after: number; readonly last: number }>();
  /**
   * The point from which the oldest listed term began. Expiry has already deleted all earlier objects that were outside
   * the history.
   */
  readonly #root: Stamp;

  /** `listed` must be sorted newest first, which is the order in which the store lists points. */
  constructor(listed: readonly PointName[]) {
    let next: Stamp = { term: listed[0]?.term ?? 0, round: Number.POSITIVE_INFINITY };
    for (const { term, parentTerm, parentRound } of listed) {
      if (term !== next.term) continue;
      this.#terms.set(term, { after: parentRound, last: next.round });
      next = { term: parentTerm, round: parentRound };
    }
    this.#root = next;
    this.points = listed.filter((point) => this.includes(point)).reverse();
  }

  get newest(): PointName | undefined {
    return this.points.at(-1);
  }

  get lastComplete(): PointName | undefined {
    return this.points.findLast(({ isComplete }) => isComplete);
  }

  /** The earliest time that can be restored. It skips first points that are dated after the newest one. */
  get firstMs(): number {
    const newestMs = this.newest?.timeMs ?? 0;
    return this.points.find(({ timeMs }) => timeMs <= newestMs)?.timeMs ?? 0;
  }

  includes({ term, round }: Stamp): boolean {
    const rounds = this.#terms.get(term);
    if (rounds !== undefined) return round > rounds.after && round <= rounds.last;
    return term <= this.#root.term && round <= this.#root.round;
  }

  /**
   * Returns whether an object is certainly outside the history. If the newest point is of term 2, for example, an object of
   * term 3 is neither included nor excluded, because that term may be about to write its first point.
   */
  excludes(stamp: Stamp): boolean {
    return stamp.term <= (this.newest?.term ?? 0) && !this.includes(stamp);
  }

  /** Finds the point in which a restore to `timeMs` ends. The history must have a point. */
  at(timeMs: number, nowMs: number): PointAt {
    return pointAt(this.points, timeMs, nowMs);
  }

  previous(point: PointName): PointName | undefined {
    return this.points[this.points.indexOf(point) - 1];
  }

  /**
   * Returns the points to keep, oldest first. Every time from `oldestMs` on must stay restorable, so with points at
   * 9:58 and 10:03 and an `oldestMs` of 10:00, both are kept. If the last complete point is older still, it and its
   * predecessor are kept too. Thinning never removes the point just before or just after a change of edition (a new
   * version of the metadata). A point that is dated after `horizonMs` expires with the first correctly dated one after it.
   */
  kept(oldestMs: number, nowMs: number, horizonMs?: number): PointName[] {
    const { points } = this;
    const lastOld = lastPointBefore(points, oldestMs, horizonMs);
    const firstRecent = lastOld === undefined ? 0 : points.indexOf(lastOld) + 1;
    const lastComplete = points.findLastIndex(({ isComplete }) => isComplete);
    const needed = [firstRecent, lastComplete, points.length - 1].filter((index) => index >= 0);
    const first = Math.max(0, Math.min(...needed) - 1);
    const slotOf = (point: PointName | undefined): number => Math.floor((point?.timeMs ?? 0) / sparseMs);
    return points.filter((point, index) => {
      if (index <= first) return index === first;
      const [before, after] = [points[index - 1], points[index + 1]];
      const isBorder = before?.edition !== point.edition || after?.edition !== point.edition;
      // Otherwise, what an idle cluster has rewritten would expire only with the next period's point.
      const precedesPause = slotOf(after) > slotOf(point) + 1;
      return isBorder || precedesPause || point.timeMs >= nowMs - denseMs || slotOf(before) !== slotOf(point);
    });
  }
}
