/**
 * A memory limit, shared by many logs, for caching their newest durable frames. Followers and consumers that are caught
 * up read from this cache, without a disk read or a second checksum. Frames are evicted in the order in which they
 * became durable.
 *
 * A frame retains the whole buffer that holds it, which is charged once for all of its frames. Small frames are packed into
 * slabs, so that the requests in which they arrived are free at once, and the cache's memory is reused.
 */
import { assert, type BufferPool, type Lease, Ring } from '@fleetmq/shared';
import { LeasedSlabs } from '@fleetmq/shared/internal';

/** An owner of cached frames. */
export interface TailKeeper {
  /** Evicts this owner's oldest frame. */
  dropOldest(): void;
}

interface Charge {
  readonly buffer: object | undefined;
  readonly bytes: number;
  frames: number;
}

interface Kept {
  readonly keeper: TailKeeper;
  readonly charge: Charge;
}

/** The maximum number of cached frames, however small they are. */
const framesMax = 16_384;
const slabBytes = 64 * 1024;

export class TailMemory {
  readonly #bytesMax: number;
  readonly #kept: Ring<Kept> = new Ring(framesMax);
  readonly #charges = new Map<object | undefined, Charge>();
  readonly #frameSlabs: LeasedSlabs | undefined;
  readonly #readSlabs: LeasedSlabs | undefined;
  #bytes = 0;

  /** A `bytesMax` of 0 disables the cache. Without `buffers`, nothing is packed. */
  constructor(bytesMax: number, buffers?: BufferPool) {
    this.#bytesMax = bytesMax;
    this.#frameSlabs = buffers && slabBytes <= bytesMax / 4 ? new LeasedSlabs(buffers, slabBytes) : undefined;
    this.#readSlabs = buffers && new LeasedSlabs(buffers, slabBytes);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Returns memory for a new frame, or undefined if it should stay where it is. */
  takeForFrame(length: number): Lease | undefined {
    return this.#frameSlabs?.take(length);
  }

  /** Returns memory for the result of a small read. */
  takeForRead(length: number): Lease | undefined {
    return this.#readSlabs?.take(length);
  }

  /**
   * Accounts for a new frame that retains `bytes`, evicting older ones as needed. Frames that name the same `buffer` share
   * those bytes. Returns false if the frame alone would take more than a quarter of the limit.
   */
  keep(keeper: TailKeeper, bytes: number, buffer?: object): boolean {
    if (bytes > this.#bytesMax / 4) return false;
    const charge = this.#charges.get(buffer) ?? { buffer, bytes, frames: 0 };
    if (charge.frames++ === 0) {
      this.#bytes += bytes;
      if (buffer !== undefined) this.#charges.set(buffer, charge);
    }
    while (this.#kept.size === framesMax || this.#bytes > this.#bytesMax) this.#dropOldest();
    this.#kept.push({ keeper, charge });
    return true;
  }

  #dropOldest(): void {
    const oldest = this.#kept.shift();
    assert(oldest !== undefined, 'the tail cache is full but has no entries');
    const { keeper, charge } = oldest;
    if (--charge.frames === 0) {
      this.#bytes -= charge.bytes;
      this.#charges.delete(charge.buffer);
    }
    keeper.dropOldest();
  }
}
