/**
 * A wall clock with bounded jumps, for measuring ages (P23). It advances with the monotonic clock and follows any jump
 * of the system clock slowly, at no more than 5% of the elapsed time.
 *
 * It has two readings:
 * - `nowMs` decides what is old enough to delete. It follows a backward jump, or a system clock that lags, immediately,
 *   because deleting late is always safe.
 * - `steadyMs` is the append time of batches, by which idempotency keys and producers expire. Both ends of such an age
 *   come from this reading, so it ignores all jumps. A forward jump would expire them immediately, and a backward jump
 *   would make new batches look too old once the clock was corrected.
 *
 * The first reading is trusted, because a starting broker has nothing to compare it with.
 */
import type { Clock } from '@fleetmq/shared';

const slewRatio = 0.05;

export class BoundedWall {
  readonly #clock: Clock;
  #readAtMs: number;
  #trustedMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#readAtMs = clock.monotonicMs();
    this.#trustedMs = clock.wallMs();
  }

  /** Milliseconds since 1970-01-01 UTC, whole. */
  nowMs(): number {
    const wallMs = this.#clock.wallMs();
    return Math.floor(Math.min(wallMs, this.#advance(wallMs)));
  }

  /** Milliseconds since 1970-01-01 UTC, whole. Never falls; between two readings lies what has passed, within a twentieth. */
  steadyMs(): number {
    return Math.floor(this.#advance(this.#clock.wallMs()));
  }

  #advance(wallMs: number): number {
    const monotonicMs = this.#clock.monotonicMs();
    const elapsedMs = monotonicMs - this.#readAtMs;
    const slewMs = elapsedMs * slewRatio;
    const expectedMs = this.#trustedMs + elapsedMs;
    this.#readAtMs = monotonicMs;
    this.#trustedMs = Math.min(Math.max(wallMs, expectedMs - slewMs), expectedMs + slewMs);
    return this.#trustedMs;
  }
}
