/**
 * Leases arrays that are too small for a `BufferPool` as consecutive parts of its buffers. V8 counts every new ArrayBuffer
 * toward its next full collection, so a steady flow of small ones causes a collection every second or two.
 *
 * A slab returns to the pool once all of its parts are released. Its parts should therefore have similar lifetimes.
 */
import { type BufferPool, CountedLease, type Lease } from './buffer-pool.ts';

/** A lease on a part of a slab, which holds one reference to the slab. */
export class SlabPart extends CountedLease {
  readonly slab: Lease;
  /** The part's position in the slab. */
  readonly start: number;

  constructor(slab: Lease, start: number, length: number) {
    super(slab.bytes.subarray(start, start + length), () => slab.release());
    slab.retain();
    this.slab = slab;
    this.start = start;
  }
}

export class LeasedSlabs {
  readonly #buffers: BufferPool;
  readonly #slabBytes: number;
  #slab: Lease | undefined;
  #used = 0;

  constructor(buffers: BufferPool, slabBytes: number) {
    this.#buffers = buffers;
    this.#slabBytes = slabBytes;
  }

  /** Leases `length` uninitialized bytes. Returns undefined above half a slab, or if the pool has no such slabs. */
  take(length: number): Lease | undefined {
    if (length > this.#slabBytes / 2) return undefined;
    if (this.#slab === undefined || this.#used + length > this.#slabBytes) {
      const lease = this.#buffers.take(this.#slabBytes);
      if (lease === undefined) return undefined;
      this.#slab?.release();
      this.#slab = lease;
      this.#used = 0;
    }
    const part = new SlabPart(this.#slab, this.#used, length);
    this.#used += length;
    return part;
  }
}
