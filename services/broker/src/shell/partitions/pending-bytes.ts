/**
 * Tracks one log's bytes that are waiting for the disk. They are charged to the budget shared by all logs, and are also
 * used to detect a stalled disk.
 */
import type { ByteBudget } from '../byte-budget.ts';

/** No disk that is well takes so long, however busy it is. */
const patienceMs = 5_000;

export class PendingBytes {
  readonly #budget: ByteBudget;
  readonly #monotonicMs: () => number;
  #bytes = 0;
  /** When the disk last took something, or began to have something to take, or `restart` was called. */
  #heardAtMs = 0;

  constructor(budget: ByteBudget, monotonicMs: () => number) {
    this.#budget = budget;
    this.#monotonicMs = monotonicMs;
  }

  /** So many wait now. */
  charge(bytes: number): void {
    if (this.#bytes === 0 || bytes < this.#bytes) this.#heardAtMs = this.#monotonicMs();
    this.#budget.adjust(bytes - this.#bytes);
    this.#bytes = bytes;
  }

  /** The patience with the disk begins anew. */
  restart(): void {
    this.#heardAtMs = this.#monotonicMs();
  }

  /** The disk neither takes what waits for it nor fails. */
  get isStuck(): boolean {
    return this.#bytes > 0 && this.#monotonicMs() - this.#heardAtMs > patienceMs;
  }
}
