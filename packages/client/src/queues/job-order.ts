/**
 * Keeps a client's calls about one job in the order in which they were made, although a producer writes the job and the other calls go
 * to the queue's coordinator. A call waits only for earlier ones, so none can wait forever.
 */
import type { Timers } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { jobNameOf, PendingCalls } from '../rpc/pending-calls.ts';
import { withDeadline } from '../rpc/retry.ts';

export class JobOrder {
  /** Until then, `close` has nothing to wait for. */
  hasCancelled = false;
  readonly #timers: Timers;
  /** By `jobNameOf`. */
  readonly #adds = new PendingCalls();
  readonly #cancels = new PendingCalls();
  /** By queue: the writes that have not been passed to their producer yet. */
  readonly #held = new PendingCalls();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Returns what a call about this job has to wait for, if anything. */
  changesOf(queue: string, job: unknown): Promise<unknown> | undefined {
    const name = jobNameOf(queue, job);
    return typeof job === 'string' ? allOf([this.#adds.settled(name), this.#cancels.settled(name)]) : undefined;
  }

  /**
   * Returns what a write of jobs with these IDs has to wait for, if anything. A job that overtook a cancellation could be dropped as a
   * duplicate of the cancelled one, or be cancelled in its place. The queue's later jobs stay behind it.
   */
  blockersOf(queue: string, ids: readonly string[]): Promise<unknown> | undefined {
    if (!this.hasCancelled) return undefined;
    const names = ids.length === 0 ? [] : [jobNameOf(queue), ...ids.map((id) => jobNameOf(queue, id))];
    return allOf([this.#held.settled(queue), ...names.map((name) => this.#cancels.settled(name))]);
  }

  /** Sends once the blockers have ended. */
  hold<Result>(queue: string, blockers: Promise<unknown>, send: () => Promise<Result>): Promise<Result> {
    // The wrapper releases the next write as soon as this one has started.
    const started = blockers.then(() => ({ sent: send() }));
    this.#held.add(queue, started);
    return started.then(({ sent }) => sent);
  }

  noteAdd(queue: string, ids: readonly string[], sent: Promise<unknown>): void {
    for (const id of ids) this.#adds.add(jobNameOf(queue, id), sent);
  }

  noteCancel(queue: string, job: unknown, cancelling: Promise<unknown>): void {
    this.hasCancelled = true;
    this.#cancels.add(jobNameOf(queue, job), cancelling);
  }

  /** Waits for the cancellations, and until the producers have every job. */
  async close(bounds: CallBounds = {}): Promise<void> {
    const pending = Promise.all([this.#cancels.allSettled(), this.#held.allSettled()]);
    await withDeadline(pending, 'cancelling jobs', this.#timers, bounds);
  }
}

function allOf(calls: readonly (Promise<void> | undefined)[]): Promise<unknown> | undefined {
  return calls.some((call) => call !== undefined) ? Promise.all(calls) : undefined;
}
