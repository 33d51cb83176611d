/**
 * Memory that the process can spare for the responses of slow clients, so that those neither delay other calls nor are evicted.
 *
 * A server cannot quickly tell a slow client from one that has stopped, because a proxy and the client's own buffers take large parts
 * of a response at long intervals. So both keep their responses while there is memory.
 * A higher limit for all responses would do that too, but would also let a burst of fast calls allocate that much at once.
 *
 * The process's budget treats it as a cache, so it takes nothing from a use that needs memory.
 */
import { CountedBuffers } from './counted-buffers.ts';
import type { MemoryBudget, MemoryShare } from './memory-budget.ts';
import type { MemoryUseName } from './memory-uses.ts';

export interface SpareSource {
  readonly memoryBudget: MemoryBudget;
  readonly use: MemoryUseName;
}

/** A multiple of the limit that it relieves. With four, a crowd that did not read took a server of 512 MiB past its limit. */
const sizeFactor = 2;

export class SpareMemory {
  readonly buffers: CountedBuffers = new CountedBuffers();
  readonly #ownBytesMax: number;
  readonly #share: MemoryShare;

  /** `shrink` is called while it holds more than `bytesMax`. */
  constructor({ memoryBudget, use }: SpareSource, limitBytes: number, shrink: () => void) {
    this.#ownBytesMax = sizeFactor * limitBytes;
    this.#share = memoryBudget.join(use, {
      bytesMax: this.#ownBytesMax,
      cachedBytes: () => this.buffers.bytes,
      shrinkCache: shrink,
    });
  }

  get bytesMax(): number {
    return Math.min(this.#ownBytesMax, this.#share.cachedBytesMax());
  }
}
