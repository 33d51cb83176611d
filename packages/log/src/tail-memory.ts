/**
 * A memory limit, shared by many logs, for caching their newest durable frames. Followers and consumers that are caught
 * up read from this cache, without a disk read or a second checksum. Frames are evicted in the order in which they
 * became durable.
 *
 * A frame retains the whole buffer that holds it, which is charged once for all of its frames. Small frames are packed into
 * slabs, so that the requests in which they arrived are free at once, and the cache's memory is reused.
 */
import { assert, type BufferPool, BusyMap, type Lease, LeasedSlabs, Ring } from '@fleetmq/shared';
import { CachedFrame, type HeldFrame } from './cached-frame.ts';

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

/** The maximum number of cached frames, however small they are. */
const framesMax = 16_384;
const slabBytes = 64 * 1024;

export class TailMemory {
  readonly #bytesMax: number;
  /** The owner and the charge of each cached frame, oldest first. */
  readonly #keepers = new Ring<TailKeeper>(framesMax);
  readonly #frameCharges = new Ring<Charge>(framesMax);
  readonly #charges = new BusyMap<object | undefined, Charge>();
  /** The objects of evicted frames. Together with those in use, they are at most `framesMax`. */
  readonly #spares: CachedFrame[] = [];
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
    while (this.#keepers.size === framesMax || this.#bytes > this.#bytesMax) this.#dropOldest();
    this.#keepers.push(keeper);
    this.#frameCharges.push(charge);
    return true;
  }

  /** Returns the object that replaces a frame which `keep` has accepted. */
  adopt(frame: HeldFrame): CachedFrame {
    return (this.#spares.pop() ?? new CachedFrame()).fill(frame);
  }

  /** Releases the memory of a frame from `adopt`, which must not be used again. */
  recycle(frame: CachedFrame): void {
    frame.empty();
    this.#spares.push(frame);
  }

  #dropOldest(): void {
    const keeper = this.#keepers.shift();
    const charge = this.#frameCharges.shift();
    assert(keeper !== undefined && charge !== undefined, 'the tail cache is full but has no entries');
    if (--charge.frames === 0) {
      this.#bytes -= charge.bytes;
      this.#charges.delete(charge.buffer);
    }
    keeper.dropOldest();
  }
}
