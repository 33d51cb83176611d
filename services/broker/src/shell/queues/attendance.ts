/**
 * Remembers the workers of one queue that neither hold a lease nor have a waiting request. A worker for many queues is in that state
 * while it knows of ready jobs and has no free slot for them. It then polls every few seconds, and must still be counted.
 */

/** A worker counts for this long after its last poll. */
const attendedMs = 10_000;
/** Further workers are not counted while they have no free slot. */
const workersMax = 10_000;

export class Attendance {
  #polledAtMs = Number.NEGATIVE_INFINITY;
  #sweepAtMs = Number.NEGATIVE_INFINITY;
  /** By worker ID: when it last learned of jobs that it did not lease. */
  readonly #leftJobsAtMs = new Map<string, number>();

  onPoll(workerId: string, nowMs: number, leavesJobs: boolean): void {
    this.#polledAtMs = nowMs;
    if (nowMs >= this.#sweepAtMs) this.#sweep(nowMs);
    if (!leavesJobs) this.#leftJobsAtMs.delete(workerId);
    else if (this.#leftJobsAtMs.size < workersMax) this.#leftJobsAtMs.set(workerId, nowMs);
  }

  /** Whether any worker has polled lately. */
  wasPolled(nowMs: number): boolean {
    return nowMs - this.#polledAtMs <= attendedMs;
  }

  /** Returns the IDs of the workers that are waiting for a free slot. */
  withoutSlot(nowMs: number): Iterable<string> {
    this.#sweep(nowMs);
    return this.#leftJobsAtMs.keys();
  }

  #sweep(nowMs: number): void {
    this.#sweepAtMs = nowMs + attendedMs;
    for (const [workerId, atMs] of this.#leftJobsAtMs)
      if (nowMs - atMs > attendedMs) this.#leftJobsAtMs.delete(workerId);
  }
}
