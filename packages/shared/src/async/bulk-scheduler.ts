/**
 * Decides when the bulk work of a process runs. All of it shares at most one slice in each turn of the event loop, and
 * the tasks take turns in order of arrival. Each waits here at most once, so the limits on calls also bound the queue.
 *
 * One small request needs several turns in a row, to be read, handled and answered. A slice in every turn would delay each
 * of them, so a slice waits for a turn in which nothing else ran. A fixed slice would starve bulk work on a saturated
 * server, so that wait is limited, and the slice after it grows with the time that other work has taken.
 */
import type { Clock } from '../ports/ports.ts';

/** The last step of a slice ends later than this. */
const sliceMs = 0.5;
/** A turn that takes less has served no request. */
const idleTurnMs = 0.05;
const waitMaxMs = 2;
/** Bulk work gets a fifth of a saturated event loop. */
const otherWorkRatio = 4;
/** Limits the slice after a pause of the whole process. */
const sliceMaxMs = 20;

export class BulkScheduler {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #later: (run: () => void) => void;
  readonly #waiting: (() => void)[] = [];
  /** Whether a turn is scheduled, or tasks are being resumed. */
  #isActive = false;
  #sliceEndMs = Number.NEGATIVE_INFINITY;

  /** `later` runs a function after the event loop has polled for I/O. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, later: (run: () => void) => void) {
    this.#clock = clock;
    this.#later = later;
  }

  /** Implements `Timers.slice`. */
  slice(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#sliceEndMs) return undefined;
    if (!this.#isActive) this.#awaitIdleTurn(nowMs, nowMs);
    this.#isActive = true;
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #awaitIdleTurn(waitingSinceMs: number, turnStartMs: number): void {
    this.#later(() => {
      const nowMs = this.#clock.monotonicMs();
      const waitedMs = nowMs - waitingSinceMs;
      if (nowMs - turnStartMs >= idleTurnMs && waitedMs < waitMaxMs) return this.#awaitIdleTurn(waitingSinceMs, nowMs);
      this.#sliceEndMs = nowMs + Math.min(sliceMaxMs, Math.max(sliceMs, waitedMs / otherWorkRatio));
      void this.#runSlice();
    });
  }

  async #runSlice(): Promise<void> {
    let nowMs: number;
    do {
      this.#waiting.shift()?.();
      // The task runs until its next `await`, and the next task gets what it leaves of the slice.
      await Promise.resolve();
      nowMs = this.#clock.monotonicMs();
    } while (this.#waiting.length > 0 && nowMs < this.#sliceEndMs);
    this.#isActive = this.#waiting.length > 0;
    if (this.#isActive) this.#awaitIdleTurn(nowMs, nowMs);
  }
}
