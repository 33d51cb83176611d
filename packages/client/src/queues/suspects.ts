/**
 * Lets a process run only one suspect at a time. A suspect is a job whose lease has expired twice, and that dies if it expires again.
 * If two ran together, the one that crashes the process would kill the other. A coordinator ensures that only within its own queue.
 *
 * A process that serves several queues therefore skips their suspects. If a response says that one is ready, the queue's next
 * request for jobs takes the process's permit, and keeps it until the suspect's last report is confirmed.
 */
import { type Clock, pause, type Timers, whenAborted } from '@fleetmq/shared';
import type { JobPlace, Poll, Polled } from './worker-loop.ts';

type Send<Job> = (poll: Poll) => Promise<Polled<Job>>;

export interface SuspectPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Aborts when the queue is no longer served. */
  readonly signal: AbortSignal;
}

/** A request for an unavailable coordinator keeps the permit for this long. */
const requestMs = 60_000;
/** A coordinator lets no request wait while it skips a suspect, so such a queue asks for its other jobs at this interval. */
const retryMs = 500;

class Permit {
  queueCount = 0;
  /** The requests and jobs that have the permit, each until a time. That frees it if a handler hangs after losing its lease. */
  readonly holders = new Map<object, number>();
  /** Wakes the queues that wait for the permit, oldest first. */
  readonly waiters = new Set<() => void>();

  isFree(nowMs: number): boolean {
    for (const [holder, untilMs] of this.holders) if (nowMs >= untilMs) this.holders.delete(holder);
    return this.holders.size === 0;
  }

  release(holder: object): void {
    if (!this.holders.delete(holder) || this.holders.size > 0) return;
    const [wake] = this.waiters;
    wake?.();
  }
}

/** All clients of a process have the same clock. */
const permits = new WeakMap<Clock, Permit>();

/** Stands between the worker of one queue and its calls. */
export class SuspectGuard<Job extends JobPlace & { readonly isSuspect: boolean }> {
  readonly #send: Send<Job>;
  readonly #ports: SuspectPorts;
  readonly #permit: Permit;
  /** This queue's suspects, until their last reports are confirmed. */
  readonly #jobs = new Set<JobPlace>();
  #hasSuspects = false;

  constructor(send: Send<Job>, ports: SuspectPorts) {
    this.#send = send;
    this.#ports = ports;
    this.#permit = permits.get(ports.clock) ?? new Permit();
    permits.set(ports.clock, this.#permit);
    this.#permit.queueCount++;
    whenAborted(ports.signal, () => {
      this.#permit.queueCount--;
      for (const job of this.#jobs) this.#permit.release(job);
    });
  }

  async poll(poll: Poll): Promise<Polled<Job>> {
    const permit = this.#permit;
    if (this.#hasSuspects && poll.maxWaitMs > 0 && !this.#isFree) await this.#untilReleased();
    const wantsSuspect = this.#hasSuspects && poll.maxJobs > 0 && this.#isFree;
    const skipsSuspects = !wantsSuspect && permit.queueCount > 1;
    // The request of a process's only queue has the permit too, because another worker may start while it waits.
    if (!skipsSuspects && poll.maxJobs > 0) permit.holders.set(poll, this.#ports.clock.monotonicMs() + requestMs);
    try {
      const request = wantsSuspect ? { ...poll, maxWaitMs: 0, mayLinger: false } : { ...poll, skipsSuspects };
      return this.#note(poll, await this.#send(request));
    } finally {
      permit.release(poll);
    }
  }

  get #isFree(): boolean {
    return this.#permit.isFree(this.#ports.clock.monotonicMs());
  }

  #untilReleased(): Promise<void> {
    const { timers, signal } = this.#ports;
    const { waiters } = this.#permit;
    return pause(timers, retryMs, signal, (wake) => {
      waiters.add(wake);
      return () => void waiters.delete(wake);
    });
  }

  #note({ reports }: Poll, polled: Polled<Job>): Polled<Job> {
    const { jobs, sentAtMs, leaseMs, refusedReports, readyCount, hasSuspects = false } = polled;
    const hold = (job: JobPlace): void => {
      this.#jobs.add(job);
      this.#permit.holders.set(job, sentAtMs + leaseMs);
    };
    for (const job of jobs) if (job.isSuspect) hold(job);
    for (const [index, { lease, outcome }] of reports.entries()) {
      if (!this.#jobs.has(lease.job)) continue;
      if (outcome !== 'running') {
        this.#jobs.delete(lease.job);
        this.#permit.release(lease.job);
      } else if (!refusedReports.includes(index)) hold(lease.job);
    }
    this.#hasSuspects = hasSuspects;
    // The coordinator's count leaves out the suspects that were skipped.
    return hasSuspects && readyCount !== undefined && this.#isFree ? { ...polled, readyCount: readyCount + 1 } : polled;
  }
}
