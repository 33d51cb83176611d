/**
 * Schedules an open loop's records at a fixed rate, regardless of what happened to earlier ones. Latency counts from
 * the due time rather than the send, so a stall is charged to every record that it delays. This avoids coordinated
 * omission.
 */
export interface OpenLoopOptions {
  readonly startMs: number;
  readonly perSecond: number;
  readonly count: number;
}

export class OpenLoop {
  readonly #options: OpenLoopOptions;
  #next = 0;

  constructor(options: OpenLoopOptions) {
    if (!(options.perSecond > 0)) throw new Error(`a rate is more than 0, not ${options.perSecond}`);
    this.#options = options;
  }

  get isDone(): boolean {
    return this.#next >= this.#options.count;
  }

  /** Yields the due time of each record that has become due since the last call, in order, however late it is. */
  *take(nowMs: number): Iterable<number> {
    const { startMs, perSecond, count } = this.#options;
    while (this.#next < count) {
      const dueMs = startMs + (this.#next * 1000) / perSecond;
      if (dueMs > nowMs) return;
      this.#next++;
      yield dueMs;
    }
  }
}
