/**
 * The backoff between rebuilds of a failed log. The first failure is repaired immediately. The delay doubles with each
 * failure that closely follows a rebuild, so that a failing disk does not fill up with the logs that were set aside.
 */

export interface RebuildBounds {
  /** Between the first rebuild and the second. */
  readonly rebuildPauseMs: number;
  /** Longest pause; a log that held for longer than this after its pause has recovered. */
  readonly rebuildPauseMaxMs: number;
}

export class RebuildPauses {
  readonly #bounds: RebuildBounds;
  /** By folder: when it was rebuilt, and how long it is then left alone. */
  readonly #last = new Map<string, { readonly atMs: number; readonly pauseMs: number }>();

  constructor(bounds: RebuildBounds) {
    this.#bounds = bounds;
  }

  /** Whether this log may be rebuilt now, by the monotonic clock; it is taken to be, if so. */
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
