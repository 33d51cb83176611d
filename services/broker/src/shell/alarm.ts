/**
 * A timer that runs only while something is waiting, so that idle state costs no timer. Each waiter requests a time,
 * the alarm fires at the earliest one, and it stops when its owner reports that nothing is waiting.
 *
 * Invariant: the alarm is set whenever a requested time has not yet arrived.
 */
import type { Clock, Timer, Timers } from '@fleetmq/shared';

export interface AlarmOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /**
   * Runs whatever is due and returns the monotonic time at which to fire next. Infinity stops the alarm until the next
   * request.
   */
  readonly onRing: (nowMs: number) => number;
}

export class Alarm implements Disposable {
  readonly #options: AlarmOptions;
  #timer: Timer | undefined;
  #atMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(options: AlarmOptions) {
    this.#options = options;
  }

  /** Makes the alarm fire no later than this monotonic time. */
  at(atMs: number): void {
    if (atMs >= this.#atMs || this.#isStopped) return;
    const { clock, timers } = this.#options;
    this.#timer?.cancel();
    this.#atMs = atMs;
    this.#timer = timers.after(Math.max(0, atMs - clock.monotonicMs()), () => this.#ring());
  }

  /** Makes the alarm fire within `delayMs`. */
  within(delayMs: number): void {
    this.at(this.#options.clock.monotonicMs() + delayMs);
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #ring(): void {
    const { clock, onRing } = this.#options;
    this.#atMs = Number.POSITIVE_INFINITY;
    this.at(onRing(clock.monotonicMs()));
  }
}
