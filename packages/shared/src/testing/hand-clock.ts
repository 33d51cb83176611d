/** A manually advanced clock and its timers, for tests. */
import type { Clock, Timers } from '../ports/ports.ts';

export class HandClock {
  nowMs = 0;
  readonly #set = new Set<{ readonly atMs: number; readonly run: () => void }>();
  readonly clock: Clock = { monotonicMs: () => this.nowMs, wallMs: () => this.nowMs };
  readonly timers: Timers = {
    after: (delayMs, run) => {
      const timer = { atMs: this.nowMs + delayMs, run };
      this.#set.add(timer);
      return { cancel: () => this.#set.delete(timer) };
    },
    every: () => {
      throw new Error('a clock that is moved by hand has no periods');
    },
  };

  get timerCount(): number {
    return this.#set.size;
  }

  /** Sets the time and runs the timers that are due. */
  moveTo(nowMs: number): void {
    this.nowMs = nowMs;
    for (const timer of [...this.#set]) {
      if (timer.atMs > nowMs) continue;
      this.#set.delete(timer);
      timer.run();
    }
  }
}
