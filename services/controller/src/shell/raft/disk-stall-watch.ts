/**
 * Gives up leadership when the leader's disk hangs. The other controllers can commit without it, but it applies only
 * entries that are on its own disk, so no command would complete. Heartbeats need no disk, so no other controller would
 * start an election either.
 */
import type { Logger, Timer, Timers } from '@fleetmq/shared';

export interface DiskStallWatchOptions {
  /** How long the in-flight write has taken so far. */
  readonly writeMs: () => number;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Transfers leadership if this node is the leader. */
  readonly handOver: () => Promise<unknown>;
}

/** A healthy disk never takes this long, however busy it is. */
const patienceMs = 5_000;

export class DiskStallWatch implements Disposable {
  readonly #options: DiskStallWatchOptions;
  readonly #ticker: Timer;
  #isHandingOver = false;

  constructor(options: DiskStallWatchOptions) {
    this.#options = options;
    this.#ticker = options.timers.every(1_000, () => void this.#look());
  }

  [Symbol.dispose](): void {
    this.#ticker.cancel();
  }

  async #look(): Promise<void> {
    const { writeMs, handOver, logger } = this.#options;
    if (this.#isHandingOver || writeMs() < patienceMs) return;
    this.#isHandingOver = true;
    logger.warn({ writeMs: writeMs() }, 'disk not responding');
    await handOver();
    this.#isHandingOver = false;
  }
}
