/** Lets the common kinds of cache join the memory budget. */
import type { BufferPool } from './buffer-pool.ts';
import type { MemoryUser } from './memory-budget.ts';

/** An `LRUCache` whose sizes are bytes. */
interface SizedCache {
  readonly maxSize: number;
  readonly calculatedSize: number;
  pop(): unknown;
}

export function lruUser(cache: SizedCache): MemoryUser {
  return {
    bytesMax: cache.maxSize,
    cachedBytes: () => cache.calculatedSize,
    shrinkCache(bytesMax) {
      while (cache.calculatedSize > bytesMax) cache.pop();
    },
  };
}

/** The pool keeps the buffers that it is still reusing, as their replacements would take the same memory. */
export function idleBufferUser(buffers: BufferPool, bytesMax: number): MemoryUser {
  return { bytesMax, cachedBytes: () => buffers.idleBytes, shrinkCache: () => buffers.freeUnused() };
}
