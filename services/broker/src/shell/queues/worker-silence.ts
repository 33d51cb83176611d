/**
 * Decides what the silence of one queue's workers means. While the coordinator's commits are stalled, no worker can extend a
 * lease, so all leases are renewed, as after a failover. All times are running times, so a pause of the process needs no renewal.
 *
 * Invariant: renewals cannot keep a dead worker's jobs forever. A worker that stays silent after one loses its jobs once the
 * coordinator has been responsive for the length of a lease, however many outages interrupt that time.
 */

import type { SafeQueue } from '@fleetmq/coordinator';
import { type QueueMoment, Suspicions } from '@fleetmq/coordinator';

/** A queue with running jobs is observed every second, so a shorter gap is normal. */
const outageMinMs = 1_500;
/** During a stall, not every request needs to visit every lease. */
const renewalMs = 100;

export class WorkerSilence {
  readonly #queue: SafeQueue;
  /** The workers whose connections were dropped. */
  #dropped = new Suspicions();
  /** The workers that have not called since an outage. */
  readonly #excused = new Suspicions();
  #commitsInFlight = 0;
  #skippedMs = 0;
  #responsiveAtMs: number;
  #renewedAtMs = Number.NEGATIVE_INFINITY;

  constructor(queue: SafeQueue, nowMs: number) {
    this.#queue = queue;
    this.#responsiveAtMs = nowMs;
  }

  /**
   * Call this with every moment before the queue sees it, and at least once a second while jobs are running. `skippedMs` is
   * that of the clock: a test that advances its clock expects leases to expire.
   */
  observe(moment: QueueMoment, skippedMs = 0): void {
    const { runningMs: nowMs, settings } = moment;
    this.#responsiveAtMs = Math.min(nowMs, this.#responsiveAtMs + skippedMs - this.#skippedMs);
    this.#skippedMs = skippedMs;
    if (this.#commitsInFlight === 0) this.#onResponsive(nowMs);
    // Workers extend a lease after a third of its time, so it survives a shorter outage.
    const isOutage = nowMs - this.#responsiveAtMs > Math.max(outageMinMs, settings.leaseMs / 3);
    if (!isOutage || nowMs < this.#renewedAtMs + renewalMs) return;
    this.#renewedAtMs = nowMs;
    this.#queue.renewLeases(moment);
    // A worker may have dropped its connection because it got no response.
    this.#dropped = new Suspicions();
    for (const workerId of this.#queue.index.workers.keys()) this.#excused.suspect(workerId, settings.leaseMs, nowMs);
  }

  onCommitStarted(): void {
    this.#commitsInFlight++;
  }

  /** The moment must have been observed. */
  onCommitEnded({ runningMs }: QueueMoment): void {
    this.#commitsInFlight--;
    this.#onResponsive(runningMs);
  }

  onPoll(workerId: string, nowMs: number): void {
    this.#dropped.clear(workerId);
    this.#dropped.witness(nowMs);
    this.#excused.clear(workerId);
  }

  /** A lease that begins after an outage lasts its full time. */
  onLeased(workerId: string): void {
    this.#excused.clear(workerId);
  }

  onDropped(workerId: string, graceMs: number, { runningMs }: QueueMoment): void {
    if (this.#queue.index.workers.has(workerId)) this.#dropped.suspect(workerId, graceMs, runningMs);
  }

  /** Returns the workers that have been silent for the grace period since their connections were dropped, each only once. */
  takeDropped(nowMs: number, areOthersWaiting: boolean): string[] {
    if (areOthersWaiting) this.#dropped.witness(nowMs);
    return takeOverdue(this.#dropped);
  }

  /** Ends the leases that only repeated renewals have kept. */
  expireExcused(moment: QueueMoment): void {
    for (const workerId of takeOverdue(this.#excused)) this.#queue.expireWorker(workerId, moment);
  }

  #onResponsive(nowMs: number): void {
    this.#responsiveAtMs = nowMs;
    this.#excused.witness(nowMs);
  }
}

function takeOverdue(suspicions: Suspicions): string[] {
  const workerIds = suspicions.overdue();
  for (const workerId of workerIds) suspicions.clear(workerId);
  return workerIds;
}
