/**
 * Callers waiting for the log to be durable up to an offset, ordered by offset. There is one promise per waiter and
 * none per batch. Every waiter settles: when its offset is durable, when the write fails or when its signal aborts.
 */

import type { Offset } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared';

interface Waiter {
  readonly end: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class DurabilityWaiters {
  /** The waiters in ascending order of `end`. Those before `#head` have settled, and are removed in bulk. */
  #waiters: Waiter[] = [];
  #head = 0;

  /**
   * Resolves when `release` is called with `end` or more. Rejects with LIMIT_EXCEEDED if there are already `waitersMax`
   * waiters, or with the signal's reason if it aborts.
   */
  add(end: Offset, waitersMax: number, signal?: AbortSignal): Promise<void> {
    if (this.#waiters.length - this.#head >= waitersMax) {
      return Promise.reject(new LimitExceeded(`too many callers are waiting for this log (limit ${waitersMax})`));
    }
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        this.#remove(waiter);
        reject(signal?.reason);
      };
      const waiter: Waiter = {
        end,
        resolve: () => {
          signal?.removeEventListener('abort', onAbort);
          resolve();
        },
        reject: (error) => {
          signal?.removeEventListener('abort', onAbort);
          reject(error);
        },
      };
      signal?.addEventListener('abort', onAbort, { once: true });
      this.#insert(waiter);
    });
  }

  /** Resolves the waiters for offsets up to `end`. */
  release(end: number): void {
    if (this.#waiters.length === 0) return;
    while (this.#head < this.#waiters.length && (this.#waiters[this.#head] as Waiter).end <= end) {
      (this.#waiters[this.#head++] as Waiter).resolve();
    }
    if (this.#head < this.#waiters.length && this.#head < 1024) return;
    this.#waiters.splice(0, this.#head);
    this.#head = 0;
  }

  /** Rejects all the remaining waiters with `error`. */
  fail(error: unknown): void {
    const waiters = this.#waiters.slice(this.#head);
    this.#waiters = [];
    this.#head = 0;
    for (const waiter of waiters) waiter.reject(error);
  }

  /** Searches from the end, because callers usually wait for what they have just appended. */
  #insert(waiter: Waiter): void {
    let at = this.#waiters.length;
    while (at > this.#head && (this.#waiters[at - 1] as Waiter).end > waiter.end) at--;
    if (at === this.#waiters.length) this.#waiters.push(waiter);
    else this.#waiters.splice(at, 0, waiter);
  }

  #remove(waiter: Waiter): void {
    const at = this.#waiters.indexOf(waiter, this.#head);
    if (at >= 0) this.#waiters.splice(at, 1);
  }
}
