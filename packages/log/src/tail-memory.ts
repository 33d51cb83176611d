/**
 * A memory limit, shared by many logs, for caching their newest durable frames. Followers and consumers that are caught
 * up read from this cache, without a disk read or a second checksum. Frames are evicted in the order in which they
 * became durable.
 *
 * A frame is charged for all the memory that it retains, which may be a larger message or a socket's slab.
 */
import { assert, Ring } from '@fleetmq/shared';

/** An owner of cached frames. */
export interface TailKeeper {
  /** Evicts this owner's oldest frame. */
  dropOldest(): void;
}

interface Kept {
  readonly keeper: TailKeeper;
  readonly bytes: number;
}

/** The maximum number of cached frames, however small they are. */
const framesMax = 16_384;

export class TailMemory {
  readonly #bytesMax: number;
  readonly #kept: Ring<Kept> = new Ring(framesMax);
  #bytes = 0;

  /** A `bytesMax` of 0 disables the cache. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Accounts for a new frame, evicting older ones as needed. Returns false if the frame alone would take more than a
   * quarter of the limit.
   */
  keep(keeper: TailKeeper, bytes: number): boolean {
    if (bytes > this.#bytesMax / 4) return false;
    while (this.#kept.size === framesMax || this.#bytes + bytes > this.#bytesMax) this.#dropOldest();
    this.#kept.push({ keeper, bytes });
    this.#bytes += bytes;
    return true;
  }

  #dropOldest(): void {
    const oldest = this.#kept.shift();
    assert(oldest !== undefined, 'the tail cache is full but has no entries');
    this.#bytes -= oldest.bytes;
    oldest.keeper.dropOldest();
  }
}
