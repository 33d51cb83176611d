/**
 * Holds batches while something is found out about them, and releases those with the same key in the order of their arrival.
 * Batches with other keys do not wait for them. Whatever is refused here has not been written.
 */
import { assert, type Lease, LimitExceeded } from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import { ByteBudget } from '../byte-budget.ts';

export interface WaitingBatch<Result> {
  readonly key: string;
  readonly bytes: number;
  /** Covers the batch's memory, and is retained until `proceed` has returned. */
  readonly lease: Lease | undefined;
  /** Starts at once, and must not reject. `owner` is the same for all batches that wait under one key. */
  readonly work: (owner: object) => Promise<Result> | Result;
  readonly proceed: (result: Result) => void;
}

interface Line {
  size: number;
  /** Resolves when the newest batch has left. */
  last: Promise<void>;
}

const waitingBytesMax = (): number => scaleToMemory(32, 16) * 1024 * 1024;

export class WaitingBatches {
  readonly #purpose: string;
  readonly #perKeyMax: number;
  readonly #lines = new Map<string, Line>();
  readonly #waiting: ByteBudget;

  /** `purpose` says what the batches wait for. */
  constructor(purpose: string, perKeyMax: number) {
    this.#purpose = purpose;
    this.#perKeyMax = perKeyMax;
    this.#waiting = new ByteBudget(`batches waiting for ${purpose}`, waitingBytesMax());
  }

  get isEmpty(): boolean {
    return this.#lines.size === 0;
  }

  has(key: string): boolean {
    return !this.isEmpty && this.#lines.has(key);
  }

  /** Throws LIMIT_EXCEEDED if too much is waiting. */
  add<Result>({ key, bytes, lease, work, proceed }: WaitingBatch<Result>): void {
    const line = this.#lines.get(key) ?? { size: 0, last: Promise.resolve() };
    if (line.size >= this.#perKeyMax || !this.#waiting.fits(bytes)) {
      const text = `too many batches are waiting for ${this.#purpose} (${this.#waiting.bytes} bytes; ${line.size} batches for ${key})`;
      throw new LimitExceeded(text, { retryAfterMs: 50 });
    }
    this.#lines.set(key, line);
    line.size++;
    this.#waiting.adjust(bytes);
    lease?.retain();
    line.last = Promise.all([work(line), line.last]).then(([result]) => {
      this.#waiting.release(bytes);
      proceed(result);
      lease?.release();
      assert(this.#lines.get(key) === line, 'a line stays until its last batch has left');
      if (--line.size === 0) this.#lines.delete(key);
    });
  }
}
