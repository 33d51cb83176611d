/**
 * One simulated process. Its scheduled work waits while it is paused (as under SIGSTOP) and never runs once it is dead.
 *
 * Its clock starts at an arbitrary value and may run slightly fast or slow, and its wall clock may jump. Timers follow
 * the monotonic clock. As in Node, a delayed periodic timer fires once, not once for each missed period.
 */
import type { Clock, Timer, Timers } from '@fleetmq/shared';
import type { Scheduled, VirtualTime } from './clock.ts';

export interface ProcessOptions {
  readonly name: string;
  readonly time: VirtualTime;
  /** The speed of the process's clock relative to the run's time. Default 1. */
  readonly rate?: number;
  /** The initial value of its monotonic clock. Default 0. */
  readonly originMs?: number;
}

/** The wall clock of a run begins here: 2026-01-01. */
export const wallStartMs = Date.UTC(2026, 0, 1);

export class SimProcess {
  readonly name: string;
  readonly #time: VirtualTime;
  readonly #rate: number;
  readonly #originMs: number;
  #isAlive = true;
  #isPaused = false;
  #pausedAtMs = 0;
  /** The total length of the pauses that have ended, in the run's time. */
  #pausedMs = 0;
  #held: (() => void)[] = [];
  #wallSkewMs = 0;
  #turns = 0;

  constructor({ name, time, rate = 1, originMs = 0 }: ProcessOptions) {
    this.name = name;
    this.#time = time;
    this.#rate = rate;
    this.#originMs = originMs;
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** The number of callbacks that have run in the process. While it stays the same, so does the process's state. */
  get turns(): number {
    return this.#turns;
  }

  /** Schedules work in this process after `delayMs` of the run's time, regardless of clock drift. */
  after(delayMs: number, run: () => void): Scheduled {
    let isCancelled = false;
    const fire = (): void => {
      if (!isCancelled) run();
    };
    const scheduled = this.#time.after(delayMs, () => this.run(fire));
    return {
      cancel: () => {
        isCancelled = true;
        scheduled.cancel();
      },
    };
  }

  /** Runs `work` now or, if the process is paused, when it resumes. */
  run(work: () => void): void {
    if (!this.#isAlive) return;
    if (this.#isPaused) {
      this.#held.push(work);
      return;
    }
    this.#turns++;
    work();
  }

  pause(): void {
    if (!this.#isPaused) this.#pausedAtMs = this.#time.nowMs;
    this.#isPaused = true;
  }

  /** Runs the deferred work in order, each item as a separate event. */
  resume(): void {
    if (this.#isPaused) this.#pausedMs += this.#time.nowMs - this.#pausedAtMs;
    this.#isPaused = false;
    const held = this.#held;
    this.#held = [];
    for (const work of held) this.#time.after(0, () => this.run(work));
  }

  /** Stops the process permanently. */
  kill(): void {
    this.#isAlive = false;
    this.#held = [];
  }

  jumpWallClock(byMs: number): void {
    this.#wallSkewMs += byMs;
  }

  /** Sets the wall clock's skew, replacing any earlier jumps. */
  setWallClock(skewMs: number): void {
    this.#wallSkewMs = skewMs;
  }

  readonly clock: Clock = {
    monotonicMs: () => this.#originMs + this.#time.nowMs * this.#rate,
    runningMs: () =>
      this.#originMs + ((this.#isPaused ? this.#pausedAtMs : this.#time.nowMs) - this.#pausedMs) * this.#rate,
    wallMs: () => wallStartMs + this.#wallSkewMs + this.#time.suspendedMs + this.#time.nowMs * this.#rate,
  };

  readonly timers: Timers = {
    after: (delayMs: number, callback: () => void): Timer => this.after(atLeast(delayMs) / this.#rate, callback),
    every: (periodMs: number, callback: () => void): Timer => {
      const delayMs = periodMs / this.#rate;
      let next: Scheduled;
      const fire = (): void => {
        next = this.after(delayMs, fire);
        callback();
      };
      next = this.after(delayMs, fire);
      return { cancel: () => next.cancel() };
    },
  };
}

/** A remaining delay below the clock's resolution would never elapse. */
function atLeast(delayMs: number): number {
  return delayMs > 0 ? Math.max(delayMs, 1e-3) : delayMs;
}
