/**
 * The backoff between rebuilds of a failed log. The first failure is repaired immediately. The delay doubles with each
 * failure that closely follows a rebuild, so that a failing disk does not fill up with the logs that were set aside.
 */

export interface RebuildBounds {
  /** The delay between the first and the second rebuild. */
  readonly rebuildPauseMs: number;
  /** The longest delay. A log that stays intact for longer than this after its delay counts as recovered. */
  readonly rebuildPauseMaxMs: number;
}

export class RebuildPauses {
  readonly #bounds: RebuildBounds;
  /** The time of the last rebuild and the delay that follows it, by log directory. */
  readonly #last = new Map<string, { readonly atMs: number; readonly pauseMs: number }>();

  constructor(bounds: RebuildBounds) {
    this.#bounds = bounds;
  }

  /** Returns whether the log may be rebuilt at the monotonic time `nowMs`. If so, it records a rebuild. */
  begin(folder: string, nowMs: number): boolean {
    const { rebuildPauseMs, rebuildPauseMaxMs } = this.#bounds;
    const last = this.#last.get(folder);
    const elapsedMs = last === undefined ? Number.POSITIVE_INFINITY : nowMs - last.atMs;
    const lastPauseMs = last?.pauseMs ?? 0;
    if (elapsedMs < lastPauseMs) return false;
    const hasRecovered = elapsedMs > lastPauseMs + rebuildPauseMaxMs;
    const pauseMs = hasRecovered ? rebuildPauseMs : Math.min(2 * lastPauseMs, rebuildPauseMaxMs);
    this.#last.set(folder, { atMs: nowMs, pauseMs });
    return true;
  }

  forget(folder: string): void {
    this.#last.delete(folder);
  }
}
