/**
 * Limits a producer's memory: the bytes and records that are accepted but not settled. Callers that find no space wait
 * in a bounded FIFO queue, so small records cannot starve a large one. A waiter is served through a callback, not a
 * promise, so that no other caller can slip in first.
 *
 * Invariant: 0 <= used <= max, except that an empty budget accepts one record of any size.
 */
import { DomainError, Ring, type Timers } from '@fleetmq/shared';
import { cancelled } from '../rpc/errors.ts';

export interface BudgetOptions {
  readonly bytesMax: number;
  readonly recordsMax: number;
  /** The maximum number of waiting callers. Default 100,000. */
  readonly waitersMax?: number;
  readonly timers: Timers;
  /** Schedules the task that serves waiters after space is freed. */
  readonly later: Later;
}

/** Defers a task until pending sends have started, so that filling new batches does not delay full ones. */
export type Later = (run: () => void) => void;

export interface TakeOptions {
  /** The size of each record in bytes. The caller waits once for all of them. */
  readonly sizes: readonly number[];
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

interface Waiter {
  readonly sizes: readonly number[];
  /** The index of the next record to admit. */
  next: number;
  readonly onTurn: (index: number) => void;
  isGone: boolean;
}

export class Budget {
  readonly #options: BudgetOptions;
  readonly #waiters: Ring<Waiter>;
  #bytes = 0;
  #records = 0;
  #isServing = false;

  constructor(options: BudgetOptions) {
    this.#options = options;
    this.#waiters = new Ring(options.waitersMax ?? 100_000);
  }

  get usedBytes(): number {
    return this.#bytes;
  }

  get usedRecords(): number {
    return this.#records;
  }

  get hasWaiters(): boolean {
    return this.#waiters.size > 0;
  }

  /** Reserves space for one record. Returns false if there is not enough or other callers are waiting. */
  tryTake(bytes: number): boolean {
    if (this.#waiters.size > 0 || !this.#hasRoom(bytes)) return false;
    this.#bytes += bytes;
    this.#records++;
    return true;
  }

  /**
   * Waits for space. `onTurn` runs for each record once its space is reserved, and the promise resolves after the last.
   * It rejects with LIMIT_EXCEEDED after `timeoutMs` or if the wait queue is full, and with CANCELLED if the signal
   * aborts. `onTurn` is not called after that.
   */
  take({ sizes, timeoutMs, signal }: TakeOptions, onTurn: (index: number) => void = () => undefined): Promise<void> {
    let taken = 0;
    while (taken < sizes.length && this.tryTake(sizes[taken] as number)) onTurn(taken++);
    if (taken === sizes.length) return Promise.resolve();
    if (signal?.aborted === true) return Promise.reject(cancelled(signal.reason));
    return new Promise((resolve, reject) => {
      const leave = (error: DomainError): void => {
        waiter.isGone = true;
        settle();
        reject(error);
        this.#serve();
      };
      const onAbort = (): void => leave(cancelled(signal?.reason));
      const settle = (): void => {
        timer.cancel();
        signal?.removeEventListener('abort', onAbort);
      };
      const waiter: Waiter = {
        sizes,
        next: taken,
        isGone: false,
        onTurn: (index) => {
          const isLast = index === sizes.length - 1;
          if (isLast) settle();
          onTurn(index);
          if (isLast) resolve();
        },
      };
      const timer = this.#options.timers.after(timeoutMs, () => leave(this.#full(`no space after ${timeoutMs} ms`)));
      signal?.addEventListener('abort', onAbort, { once: true });
      if (!this.#waiters.push(waiter)) leave(this.#full(`${this.#waiters.capacity} calls are already waiting`));
    });
  }

  give(bytes: number, records: number): void {
    this.#bytes -= bytes;
    this.#records -= records;
    if (this.#waiters.size === 0 || this.#isServing) return;
    this.#isServing = true;
    this.#options.later(() => {
      this.#isServing = false;
      this.#serve();
    });
  }

  #serve(): void {
    for (let first = this.#waiters.peek(); first !== undefined; first = this.#waiters.peek()) {
      const bytes = first.sizes[first.next] as number;
      if (!first.isGone && !this.#hasRoom(bytes)) return;
      const index = first.next++;
      if (first.isGone || first.next === first.sizes.length) this.#waiters.shift();
      if (first.isGone) continue;
      this.#bytes += bytes;
      this.#records++;
      first.onTurn(index);
    }
  }

  #hasRoom(bytes: number): boolean {
    if (this.#records === 0) return true;
    return this.#bytes + bytes <= this.#options.bytesMax && this.#records < this.#options.recordsMax;
  }

  #full(why: string): DomainError {
    return new DomainError(
      'LIMIT_EXCEEDED',
      `the producer's buffer is full (${this.#bytes} bytes, ${this.#records} records): ${why}`,
    );
  }
}
