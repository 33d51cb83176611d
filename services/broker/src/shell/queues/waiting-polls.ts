/** Holds the polls that wait for one queue's jobs, in order of arrival. Each ends exactly once. */
import type { JobReport, Lessee } from '@fleetmq/coordinator';
import { assert, type Timers, whenAborted } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';
import type { JobView } from '../../wire/queue.ts';

export interface Poll extends Lessee {
  readonly reports: readonly JobReport[];
  readonly maxJobs: number;
  readonly maxWaitMs: number;
  /** Replaces `maxWaitMs` if there are reports. Default 0. */
  readonly lingerMs?: number;
  readonly stopsWaiting: boolean;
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

export class WaitingPolls implements Iterable<Waiter> {
  readonly #queueName: string;
  readonly #timers: Timers;
  readonly #waiters = new Set<Waiter>();

  constructor(queueName: string, timers: Timers) {
    this.#queueName = queueName;
    this.#timers = timers;
  }

  get size(): number {
    return this.#waiters.size;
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
        timer.cancel();
        for (const stop of stops) stop();
        resolve(jobs);
      };
      const waiter: Waiter = { poll, poller, end };
      const timer = this.#timers.after(waitMs, () => end([]));
      const stops = signals.map((signal) => whenAborted(signal, () => end([])));
      this.#waiters.add(waiter);
    });
  }
}
