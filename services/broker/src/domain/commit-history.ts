/**
 * Remembers when a replica's high watermark passed which offsets, by the monotonic clock. That gives a lower bound on
 * the age of records that no wall clock affects, so records still expire after a clock jump has put their append times
 * in the future (P23). It must never overestimate an age.
 */
import { type Offset, toOffset } from '@fleetmq/shared';

/** An age is underestimated by at most this fraction of it, which also limits the number of samples. */
const resolution = 1 / 16;

export interface CommitSample {
  readonly monotonicMs: number;
  readonly leaderEpoch: number;
  readonly highWatermark: Offset;
}

export class CommitHistory {
  /** Oldest first. */
  #samples: CommitSample[] = [];

  /** Records `now`, and returns the offset below which every record was committed more than `ageMs` ago. */
  olderThan(ageMs: number, now: CommitSample): Offset {
    // After an unclean election, the same offsets can hold newer records.
    const isCurrent = (each: CommitSample): boolean =>
      each.leaderEpoch === now.leaderEpoch && each.highWatermark <= now.highWatermark;
    if (!this.#samples.every(isCurrent)) this.#samples = [];
    const last = this.#samples.at(-1);
    const isDue = last === undefined || now.monotonicMs - last.monotonicMs >= ageMs * resolution;
    if (isDue && last?.highWatermark !== now.highWatermark) this.#samples.push(now);
    const newestOld = this.#samples.findLastIndex(({ monotonicMs }) => now.monotonicMs - monotonicMs > ageMs);
    if (newestOld < 0) return toOffset(0);
    this.#samples.splice(0, newestOld);
    return (this.#samples[0] as CommitSample).highWatermark;
  }
}
