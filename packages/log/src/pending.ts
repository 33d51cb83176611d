/**
 * The in-memory tail of a log, in log order. It holds the newest durable frames, as many as `TailMemory` allows,
 * followed by the frames that are not yet durable. The writer takes the latter from here, and replication reads them
 * before the leader's own sync has finished.
 *
 * It keeps the callers' buffers and copies them only into the result of a read. No code but the writer therefore
 * references them, and their memory is free as soon as they are dropped.
 *
 * Invariant: each frame starts where the previous one ends. The caller limits the bytes that are not durable
 * (`maxPendingBytes`).
 */
import { type BufferPool, CountedLease, type LeaderEpoch, type Lease, type Offset } from '@fleetmq/shared';
import { emptyAnswer, type ReadAnswer, type ReadRequest } from './reader.ts';
import type { IndexedFrame } from './sparse-index.ts';
import type { TailKeeper, TailMemory } from './tail-memory.ts';

export interface PendingFrame extends IndexedFrame {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly leaderEpoch: LeaderEpoch;
  /** The frame's bytes, in order. */
  readonly pieces: readonly Uint8Array[];
  /** A use of the memory of `pieces`, let go with the durable frame. A frame that is dropped before lets go of nothing. */
  readonly lease?: Lease | undefined;
  /** Others will read it soon: it is a leader's. */
  readonly isWanted: boolean;
}

/** Empty slots at the front are given back once there are so many of them. */
const compactAt = 1024;

export class PendingFrames implements TailKeeper {
  readonly #memory: TailMemory | undefined;
  /** Slots before `#head` are empty: a frame that is gone must not keep its memory. */
  #frames: (PendingFrame | undefined)[] = [];
  /** The first frame that is in memory. */
  #head = 0;
  /** The first one that is not durable. */
  #next = 0;
  /** Frames that `#memory` still counts and this no longer has. */
  #forgotten = 0;
  /** The result of the latest large read, while it is in use. All followers usually read the same frames at the same time. */
  #sharedCopy: { readonly first: PendingFrame; readonly last: PendingFrame; readonly lease: Lease } | undefined;
  /** Of frames that are not durable. */
  bytes = 0;

  constructor(memory?: TailMemory) {
    this.#memory = memory;
  }

  /** Frames that are not durable. */
  get count(): number {
    return this.#frames.length - this.#next;
  }

  push(frame: PendingFrame): void {
    this.#frames.push(frame);
    this.bytes += frame.byteLength;
  }

  /** The first frame that is not durable. */
  first(): PendingFrame | undefined {
    return this.#frames[this.#next];
  }

  /** The frames for one write: as many from the first as `fits` takes, and at least that one. They stay in the queue. */
  front(fits: (frame: PendingFrame) => boolean): PendingFrame[] {
    let end = this.#next + 1;
    while (end < this.#frames.length && fits(this.#frames[end] as PendingFrame)) end++;
    return this.#frames.slice(this.#next, end) as PendingFrame[];
  }

  /** The first `count` frames that were not durable are so now. */
  release(count: number): void {
    for (let i = 0; i < count; i++) {
      const frame = this.#frames[this.#next] as PendingFrame;
      this.bytes -= frame.byteLength;
      const isKept = frame.isWanted && this.#memory?.keep(this, heldBytes(frame)) === true;
      // What is kept has no holes.
      if (!isKept) this.forgetDurable();
      this.#next++;
      if (!isKept) this.#drop();
    }
    this.#compact();
  }

  /** Called by the memory when it is full. */
  dropOldest(): void {
    if (this.#forgotten > 0) this.#forgotten--;
    else this.#drop();
    this.#compact();
  }

  /** Durable frames are read from the disk from now on. */
  forgetDurable(): void {
    this.#forgotten += this.#next - this.#head;
    while (this.#head < this.#next) this.#drop();
  }

  /** Drops what is not durable. */
  clear(): void {
    this.#frames.length = this.#next;
    this.#sharedCopy = undefined;
    this.bytes = 0;
  }

  /** As a read of the disk would answer; undefined when the queue does not hold `from`. */
  read(request: ReadRequest, buffers?: BufferPool): ReadAnswer | undefined {
    const start = this.#find(request.from);
    const first = this.#frames[start];
    if (first === undefined || first.endOffset > request.upTo) return undefined;
    if (request.mustFit && first.byteLength > request.maxBytes) return emptyAnswer(request.from);
    let end = start + 1;
    let total = first.byteLength;
    for (; end < this.#frames.length; end++) {
      const frame = this.#frames[end] as PendingFrame;
      if (frame.endOffset > request.upTo || total + frame.byteLength > request.maxBytes) break;
      total += frame.byteLength;
    }
    const last = this.#frames[end - 1] as PendingFrame;
    const shared = this.#sharedCopy;
    const range = { baseOffset: first.baseOffset, nextOffset: last.endOffset };
    if (shared?.first === first && shared.last === last) {
      shared.lease.retain();
      return { bytes: shared.lease.bytes, ...range, lease: shared.lease };
    }
    const pooled = buffers?.take(total);
    const lease = pooled && this.#share(first, last, pooled);
    const bytes = lease?.bytes ?? new Uint8Array(total);
    this.#copy(start, end, bytes);
    return { bytes, ...range, lease };
  }

  /** The first frame that is not durable and whose time is `timeMs` or later. */
  firstOfTime(timeMs: number, upTo: Offset): PendingFrame | undefined {
    for (let i = this.#next; i < this.#frames.length; i++) {
      const frame = this.#frames[i] as PendingFrame;
      if (frame.endOffset > upTo) return undefined;
      if (frame.timeMs >= timeMs) return frame;
    }
    return undefined;
  }

  #share(first: PendingFrame, last: PendingFrame, pooled: Lease): Lease {
    const lease = new CountedLease(pooled.bytes, () => {
      if (this.#sharedCopy?.lease === lease) this.#sharedCopy = undefined;
      pooled.release();
    });
    this.#sharedCopy = { first, last, lease };
    return lease;
  }

  #drop(): void {
    if (this.#sharedCopy?.first === this.#frames[this.#head]) this.#sharedCopy = undefined;
    this.#frames[this.#head]?.lease?.release();
    this.#frames[this.#head++] = undefined;
  }

  #compact(): void {
    if (this.#head < compactAt && this.#head < this.#frames.length) return;
    this.#frames.splice(0, this.#head);
    this.#next -= this.#head;
    this.#head = 0;
  }

  #copy(start: number, end: number, target: Uint8Array): void {
    let at = 0;
    for (let i = start; i < end; i++) {
      for (const piece of (this.#frames[i] as PendingFrame).pieces) {
        target.set(piece, at);
        at += piece.length;
      }
    }
  }

  /** Index of the frame that holds `offset`; the length of the array when none does. */
  #find(offset: number): number {
    let low = this.#head;
    let high = this.#frames.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#frames[middle] as PendingFrame).endOffset <= offset) low = middle + 1;
      else high = middle;
    }
    const found = this.#frames[low];
    return found === undefined || found.baseOffset > offset ? this.#frames.length : low;
  }
}

/** The memory that does not become free while the frame is here. */
function heldBytes({ byteLength, pieces, lease }: PendingFrame): number {
  if (lease !== undefined) return lease.bytes.buffer.byteLength;
  return pieces.reduce((most, { buffer }) => Math.max(most, buffer.byteLength), byteLength);
}
