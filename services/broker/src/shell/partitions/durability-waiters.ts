/**
 * Callers waiting for a follower's log to be durable up to an offset, ordered by offset. Each is notified exactly once,
 * of success or of an error.
 */
import type { DomainError } from '@fleetmq/shared';

export type TellDurable = (error: DomainError | undefined) => void;

interface Waiter {
  readonly endOffset: number;
  readonly done: TellDurable;
}

export class DurabilityWaiters {
  #waiters: Waiter[] = [];

  get isEmpty(): boolean {
    return this.#waiters.length === 0;
  }

  add(endOffset: number, done: TellDurable): void {
    this.#waiters.push({ endOffset, done });
  }

  /** Notifies the waiters that are satisfied now that the log is durable up to `end`. */
  tell(end: number): void {
    let told = 0;
    while (told < this.#waiters.length && (this.#waiters[told] as Waiter).endOffset <= end) told++;
    if (told === 0) return;
    for (const { done } of this.#waiters.splice(0, told)) done(undefined);
  }

  /** Completes the waiters at or below `durableEnd`, which stays durable, and fails all others with `error`. */
  fail(durableEnd: number, error: DomainError): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const { endOffset, done } of waiters) done(endOffset <= durableEnd ? undefined : error);
  }
}
