/**
 * A memory limit, shared by many logs, for caching their newest durable frames. Followers and consumers that are caught
 * up read from this cache, without a disk read or a second checksum. Frames are evicted in the order in which they
 * became durable.
 *
 * A frame is charged for all the memory that it retains, which may be a larger message or a socket's slab.
 */
import { assert, Ring } from '@fleetmq/shared';

/** Who keeps frames. */
export interface TailKeeper {
  /** Lets go of the oldest frame that it keeps. */
  dropOldest(): void;
}

interface Kept {
  readonly keeper: TailKeeper;
  readonly bytes: number;
}

/** More frames are not kept, however short they are. */
const framesMax = 16_384;

export class TailMemory {
  readonly #bytesMax: number;
  readonly #kept: Ring<Kept> = new Ring(framesMax);
  #bytes = 0;

  /** 0: nothing is kept. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Takes note of one frame more, and has older ones dropped for it. False when it would fill more than a quarter of the memory. */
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
