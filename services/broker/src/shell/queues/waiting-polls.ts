/**
 * Holds the polls that wait for one queue's jobs, in order of arrival. Each ends exactly once.
 *
 * A watcher is a poll that waits until a job could start, and leases nothing. Each ready job wakes one watcher, so that idle workers
 * do not all ask for it. That watcher's worker may be busy or dead, so a job that it does not lease promptly wakes all the others.
 */
import type { JobReport, Lessee } from '@fleetmq/coordinator';
import { assert, LimitExceeded, type Timers, whenAborted } from '@fleetmq/shared';
import type { JobView } from '../../wire/queue.ts';

export interface Poll extends Lessee {
  readonly reports: readonly JobReport[];
  readonly maxJobs: number;
  readonly maxWaitMs: number;
  /** Replaces `maxWaitMs` if there are reports. Default 0. */
  readonly lingerMs?: number;
  readonly stopsWaiting: boolean;
  /** See `watch` in PollJobsRequest. Default false. */
  readonly watches?: boolean;
}

export function isWatcher({ watches, maxJobs, reports }: Poll): boolean {
  return watches === true && maxJobs === 0 && reports.length === 0;
}

export function wantsJobs(poll: Poll): boolean {
  return poll.maxJobs > 0 || isWatcher(poll);
}

export interface Poller {
  /** Either ends the wait. It is called only if the request has to wait. */
  readonly signals: () => readonly AbortSignal[];
  /** Checked again before a request that has waited gets jobs, in case an ACL was removed meanwhile. */
  readonly isAllowed: () => boolean;
  /** Receives the monotonic time at which the leases of a request that has waited begin. */
  readonly onLeased?: (nowMs: number) => void;
}

interface Waiter {
  readonly poll: Poll;
  readonly poller: Poller;
  readonly end: (jobs: readonly JobView[]) => void;
}

const waitersMax = 10_000;
/** How long the watchers that were woken have to lease the ready jobs. */
const offerMs = 25;

export class WaitingPolls implements Iterable<Waiter> {
  readonly #queueName: string;
  readonly #timers: Timers;
  readonly #waiters = new Set<Waiter>();
  #watcherCount = 0;
  /** The ready jobs for which a watcher has been woken. */
  #offeredCount = 0;
  #offerEndMs = 0;

  constructor(queueName: string, timers: Timers) {
    this.#queueName = queueName;
    this.#timers = timers;
  }

  get size(): number {
    return this.#waiters.size;
  }

  get watcherCount(): number {
    return this.#watcherCount;
  }

  get isFull(): boolean {
    return this.#waiters.size >= waitersMax;
  }

  [Symbol.iterator](): Iterator<Waiter> {
    return this.#waiters.values();
  }

  /** Ends the waits that this poll stops, or of which it is a retry. */
  endReplacedBy({ workerId, requestId, reports, lingerMs, stopsWaiting }: Poll): void {
    // A request that does not wait has no earlier try to replace.
    if (!stopsWaiting && reports.length > 0 && !lingerMs) return;
    for (const { poll, end } of this.#waiters) {
      if (poll.workerId === workerId && (stopsWaiting || poll.requestId === requestId)) end([]);
    }
  }

  endOf(workerId: string | undefined): void {
    for (const { poll, end } of this.#waiters) if (poll.workerId === workerId) end([]);
  }

  /** Ends the waits that skip suspects. Call this while one is ready, so that their workers learn of it. */
  endSkipping(): void {
    for (const { poll, end } of this.#waiters) if (poll.skipsSuspects) end([]);
  }

  /** Wakes watchers for the jobs that could start now. Returns the monotonic time at which to call this again. */
  offer(readyCount: number, nowMs: number): number {
    if (readyCount === 0) {
      this.#offeredCount = 0;
      return Number.POSITIVE_INFINITY;
    }
    if (this.#offeredCount === 0) this.#offerEndMs = nowMs + offerMs;
    for (const { poll, end } of this.#waiters) {
      if (this.#offeredCount >= readyCount && nowMs < this.#offerEndMs) break;
      if (poll.maxJobs > 0) continue;
      this.#offeredCount++;
      end([]);
    }
    return this.#watcherCount > 0 ? this.#offerEndMs : Number.POSITIVE_INFINITY;
  }

  onLeased(count: number): void {
    this.#offeredCount = Math.max(0, this.#offeredCount - count);
  }

  /** Throws LIMIT_EXCEEDED. */
  wait(poll: Poll, poller: Poller, waitMs: number): Promise<readonly JobView[]> {
    if (this.isFull) {
      const text = `${waitersMax} requests are already waiting for jobs of ${this.#queueName}`;
      throw new LimitExceeded(text, { retryAfterMs: 1_000, subject: `queue ${this.#queueName}` });
    }
    const signals = poller.signals();
    if (signals.some(({ aborted }) => aborted)) return Promise.resolve([]);
    return new Promise((resolve) => {
      const end = (jobs: readonly JobView[]): void => {
        const wasWaiting = this.#waiters.delete(waiter);
        assert(wasWaiting || jobs.length === 0, 'jobs were leased to a poll that has stopped waiting');
        if (wasWaiting && poll.maxJobs === 0) this.#watcherCount--;
        timer.cancel();
        for (const stop of stops) stop();
        resolve(jobs);
      };
      const waiter: Waiter = { poll, poller, end };
      const timer = this.#timers.after(waitMs, () => end([]));
      const stops = signals.map((signal) => whenAborted(signal, () => end([])));
      this.#waiters.add(waiter);
      if (poll.maxJobs === 0) this.#watcherCount++;
    });
  }
}
