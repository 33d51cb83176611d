/**
 * Tracks one log's bytes that are waiting for the disk. They are charged to the budget shared by all logs, and are also
 * used to detect a stalled disk.
 */
import type { ByteBudget } from '../byte-budget.ts';

/** A healthy disk never takes this long, however busy it is. */
const patienceMs = 5_000;

export class PendingBytes {
  readonly #budget: ByteBudget;
  readonly #monotonicMs: () => number;
  #bytes = 0;
  /** The last time at which the disk made progress, bytes began to wait for it, or `restart` was called. */
  #heardAtMs = 0;

  constructor(budget: ByteBudget, monotonicMs: () => number) {
    this.#budget = budget;
    this.#monotonicMs = monotonicMs;
  }

  /** Sets the number of bytes that are waiting. */
  charge(bytes: number): void {
    if (bytes > 0 && (this.#bytes === 0 || bytes < this.#bytes)) this.#heardAtMs = this.#monotonicMs();
    this.#budget.adjust(bytes - this.#bytes);
    this.#bytes = bytes;
  }

  /** Restarts the stall timeout. */
  restart(): void {
    this.#heardAtMs = this.#monotonicMs();
  }

  /** Whether the disk has stalled, neither completing nor failing the pending writes. */
  get isStuck(): boolean {
    return this.#bytes > 0 && this.#monotonicMs() - this.#heardAtMs > patienceMs;
  }
}
