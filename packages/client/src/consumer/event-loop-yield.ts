/**
 * Decides when a group member lets the event loop run. Buffered records are delivered in microtasks, so a handler that
 * does no I/O would otherwise block heartbeats and commits until the buffer is empty, and the group would evict the
 * member. In browsers `later` is a microtask, so this helps only in Node.
 */
import type { Clock } from '@fleetmq/shared';
import type { Later } from '../producer/budget.ts';

const intervalMs = 100;
/** Reading the clock costs about as much as delivering a record, so fast loops read it only once in this many calls. */
const strideMax = 32;

export class EventLoopYield {
  readonly #clock: Clock;
  readonly #later: Later;
  #stride = 1;
  #countdown = 0;
  #checkedAtMs = 0;
  #yieldedAtMs: number;
  #pending: Promise<void> | undefined;

  constructor(clock: Clock, later: Later) {
    this.#clock = clock;
    this.#later = later;
    this.#yieldedAtMs = clock.monotonicMs();
  }

  /** A promise to await if a yield is due. Concurrent callers share it, so that all of them stop. */
  ifDue(): Promise<void> | undefined {
    if (this.#pending !== undefined || --this.#countdown > 0) return this.#pending;
    const nowMs = this.#clock.monotonicMs();
    this.#stride = nowMs - this.#checkedAtMs < 1 ? Math.min(2 * this.#stride, strideMax) : 1;
    this.#countdown = this.#stride;
    this.#checkedAtMs = nowMs;
    if (nowMs - this.#yieldedAtMs < intervalMs) return undefined;
    this.#pending = new Promise<void>((resolve) => this.#later(resolve)).then(() => {
      this.#pending = undefined;
      this.#yieldedAtMs = this.#clock.monotonicMs();
    });
    return this.#pending;
  }
}
