/**
 * A durable frame in the tail cache. It stays there for seconds, so its objects would reach V8's old generation, and thousands of
 * small frames per second would cause a full garbage collection every few seconds. These objects are therefore reused, and
 * a frame in a slab keeps no other object of its own.
 */
import { type Lease, type Offset, SlabPart, toOffset } from '@fleetmq/shared';

/** What a read needs of a frame in memory. */
export interface HeldFrame {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly byteLength: number;
  /** The frame's bytes, in order. */
  readonly pieces: readonly Uint8Array[];
  /**
   * The lease on the memory of `pieces`. It is released when the frame leaves memory after becoming durable. If the
   * frame is dropped before it is durable, the lease is never released.
   */
  readonly lease?: Lease | undefined;
}

export class CachedFrame implements HeldFrame {
  baseOffset: Offset = toOffset(0);
  endOffset: Offset = toOffset(0);
  byteLength = 0;
  lease: Lease | undefined;
  /** Undefined for a frame in a slab, which is at `#start` in the bytes of `lease`. */
  #pieces: readonly Uint8Array[] | undefined;
  #start = 0;

  get pieces(): readonly Uint8Array[] {
    return this.#pieces ?? [(this.lease as Lease).bytes.subarray(this.#start, this.#start + this.byteLength)];
  }

  /** Takes over a frame and its lease. */
  fill({ baseOffset, endOffset, byteLength, pieces, lease }: HeldFrame): this {
    this.baseOffset = baseOffset;
    this.endOffset = endOffset;
    this.byteLength = byteLength;
    if (lease instanceof SlabPart) {
      this.lease = lease.slab;
      this.#start = lease.start;
      lease.slab.retain();
      lease.release();
    } else {
      this.lease = lease;
      this.#pieces = pieces;
    }
    return this;
  }

  /** Releases the frame's memory. */
  empty(): void {
    this.lease?.release();
    this.lease = undefined;
    this.#pieces = undefined;
  }
}
