/**
 * Bounds the true time when the wall clock may have jumped (P23). A broker cannot tell a correct jump, such as the one
 * after a suspend, from a wrong one. It therefore also keeps a steady clock, which advances with the monotonic clock
 * and follows a jump at no more than 5% of the elapsed time, and assumes that the true time is between the two.
 *
 * Store `latestMs`, and decide what is old enough to delete by `earliestMs`. An age is then never overestimated, even
 * when it is measured after a restart or on another broker.
 *
 * The first reading is trusted, because a starting broker has nothing to compare it with.
 */
import type { Clock } from '@fleetmq/shared';

const slewRatio = 0.05;
/** A smaller step is treated as drift. */
const jumpMinMs = 1_000;

export interface WallReading {
  readonly monotonicMs: number;
  readonly earliestMs: number;
  readonly latestMs: number;
}

/** All times are whole milliseconds since 1970-01-01 UTC. */
export class BoundedWall {
  readonly #clock: Clock;
  #readAtMs: number;
  #wallMs: number;
  #steadyMs: number;
  #jumpedAtMs = Number.NEGATIVE_INFINITY;
  #setBackAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#readAtMs = clock.monotonicMs();
    this.#wallMs = clock.wallMs();
    this.#steadyMs = this.#wallMs;
  }

  /** Reads both clocks once, for a step that needs several of these. */
  now(): WallReading {
    this.#read();
    const earliestMs = Math.floor(Math.min(this.#wallMs, this.#steadyMs));
    const latestMs = Math.floor(Math.max(this.#wallMs, this.#steadyMs));
    return { monotonicMs: this.#readAtMs, earliestMs, latestMs };
  }

  earliestMs(): number {
    return this.now().earliestMs;
  }

  latestMs(): number {
    return this.now().latestMs;
  }

  /** The monotonic time of the last reading at which the wall clock had jumped forward. */
  get jumpedAtMs(): number {
    return this.#jumpedAtMs;
  }

  /**
   * Returns the time after which a stored time must have come from a clock that was ahead. A clock that was set back is
   * believed once it has run for `settleMs` without another jump.
   */
  horizonMs(settleMs: number): number {
    const latestMs = this.latestMs();
    const isSettled = this.#readAtMs - Math.max(this.#jumpedAtMs, this.#setBackAtMs) > settleMs;
    return isSettled ? Math.floor(this.#wallMs) : latestMs;
  }

  /** Returns whether the wall clock was set back and then, within the last `withinMs`, forward again. */
  hasReturned(withinMs: number): boolean {
    this.#read();
    const wasSetBack = Number.isFinite(this.#setBackAtMs) && this.#setBackAtMs < this.#jumpedAtMs;
    return wasSetBack && this.#readAtMs - this.#jumpedAtMs <= withinMs;
  }

  #read(): void {
    const monotonicMs = this.#clock.monotonicMs();
    const wallMs = this.#clock.wallMs();
    const elapsedMs = monotonicMs - this.#readAtMs;
    const stepMs = wallMs - this.#wallMs - elapsedMs;
    if (stepMs > jumpMinMs) this.#jumpedAtMs = monotonicMs;
    if (stepMs < -jumpMinMs) this.#setBackAtMs = monotonicMs;
    const slewMs = elapsedMs * slewRatio;
    const expectedMs = this.#steadyMs + elapsedMs;
    this.#readAtMs = monotonicMs;
    this.#wallMs = wallMs;
    this.#steadyMs = Math.min(Math.max(wallMs, expectedMs - slewMs), expectedMs + slewMs);
  }
}
