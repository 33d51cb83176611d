/** Makes all queues of a broker one use of the process's memory budget: their pool, and the cache of their jobs' records. */
import { MemoryPool } from '@fleetmq/coordinator';
import type { MemoryBudget, MemoryShare } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { RecordCache } from './job-records.ts';

const recordsBytesMax = 32 * 1_048_576;
/** What a cached record costs in addition to its bytes. */
const entryBytes = 256;
/** The fraction of their budget that all queues may cache, as each one may of `queues.memory-bytes`. */
const cachedShare = 5 / 16;

export class QueuesMemory implements Disposable {
  readonly records: RecordCache = new LRUCache({
    maxSize: recordsBytesMax,
    sizeCalculation: (record) => record.length + entryBytes,
  });
  readonly pool: MemoryPool = new MemoryPool(this);
  readonly #share: MemoryShare;

  /** `bytesMax` is the limit of one queue. */
  constructor(budget: MemoryBudget, bytesMax: number) {
    this.#share = budget.join('queues', {
      bytesMax,
      neededBytes: () => this.pool.neededBytes,
      cachedBytes: () => this.pool.cachedBytes + this.records.calculatedSize,
      shrinkCache: (cachedBytesMax) => this.#shrink(cachedBytesMax),
    });
  }

  [Symbol.dispose](): void {
    this.#share[Symbol.dispose]();
  }

  neededBytesMax(): number {
    return this.#share.neededBytesMax();
  }

  adopt(bytes: number): void {
    this.#share.adopt(bytes);
  }

  /** The pool's part of the cache. It and the records can each claim a half. */
  cachedBytesMax(): number {
    const bytesMax = this.#share.cachedBytesMax();
    const leftBytes = Math.max(bytesMax / 2, bytesMax - this.records.calculatedSize);
    return Math.min(leftBytes, cachedShare * this.neededBytesMax());
  }

  /** The records' part of the cache. */
  recordsBytesMax(bytesMax: number = this.#share.cachedBytesMax()): number {
    return Math.min(this.records.maxSize, Math.max(bytesMax / 2, bytesMax - this.pool.cachedBytes));
  }

  #shrink(bytesMax: number): void {
    this.pool.shrink();
    const leftBytes = this.recordsBytesMax(bytesMax);
    while (this.records.calculatedSize > leftBytes) this.records.pop();
  }
}
