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
import { CachedFrame, type HeldFrame } from './cached-frame.ts';
import { emptyAnswer, type ReadAnswer, type ReadRequest } from './reader.ts';
import type { IndexedFrame } from './sparse-index.ts';
import type { TailKeeper, TailMemory } from './tail-memory.ts';

export interface PendingFrame extends IndexedFrame, HeldFrame {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly leaderEpoch: LeaderEpoch;
  /** Whether the frame is likely to be read soon, which is the case on a leader. */
  readonly isWanted: boolean;
}

/** The array is compacted once it has this many empty slots at the front. */
const compactAt = 1024;

export class PendingFrames implements TailKeeper {
  readonly #memory: TailMemory | undefined;
  /** The slots before `#head` are cleared, and those from `#next` onward have `PendingFrame`s. */
  #frames: (HeldFrame | undefined)[] = [];
  /** The index of the first frame that is still in memory. */
  #head = 0;
  /** The index of the first frame that is not durable. */
  #next = 0;
  /** The number of frames that have been dropped here but that `#memory` still counts. */
  #forgotten = 0;
  /**
   * The result of the latest large read, while it is in use. All followers usually read the same frames at the same
   * time.
   */
  #sharedCopy: { readonly baseOffset: Offset; readonly nextOffset: Offset; readonly lease: Lease } | undefined;
  /** The total size of the frames that are not durable. */
  bytes = 0;

  constructor(memory?: TailMemory) {
    this.#memory = memory;
  }

  /** The number of frames that are not durable. */
  get count(): number {
    return this.#frames.length - this.#next;
  }

  push(frame: PendingFrame): void {
    this.#frames.push(frame);
    this.bytes += frame.byteLength;
  }

  /** The first frame that is not durable. */
  first(): PendingFrame | undefined {
    return this.#frames[this.#next] as PendingFrame | undefined;
  }

  /**
   * Returns the frames for one write: the first non-durable frame, and those after it for as long as `fits` accepts
   * them. They remain in the queue.
   */
  front(fits: (frame: PendingFrame) => boolean): PendingFrame[] {
    let end = this.#next + 1;
    while (end < this.#frames.length && fits(this.#frames[end] as PendingFrame)) end++;
    return this.#frames.slice(this.#next, end) as PendingFrame[];
  }

  /** Marks the next `count` frames as durable. */
  release(count: number): void {
    for (let i = 0; i < count; i++) {
      const frame = this.#frames[this.#next] as PendingFrame;
      this.bytes -= frame.byteLength;
      const isKept = frame.isWanted && this.#keep(frame);
      // The cached frames must be contiguous, so a frame that is not cached evicts all the earlier ones.
      if (isKept) this.#frames[this.#next] = this.#memory?.adopt(frame);
      else this.forgetDurable();
      this.#next++;
      if (!isKept) this.#drop();
    }
    this.#compact();
  }

  /** Called by `TailMemory` when it is full. */
  dropOldest(): void {
    if (this.#forgotten > 0) this.#forgotten--;
    else this.#drop();
    this.#compact();
  }

  /** Drops the cached durable frames, which are read from disk from now on. */
  forgetDurable(): void {
    this.#forgotten += this.#next - this.#head;
    while (this.#head < this.#next) this.#drop();
  }

  /** Drops the frames that are not durable. */
  clear(): void {
    this.#frames.length = this.#next;
    this.#sharedCopy = undefined;
    this.bytes = 0;
  }

  /**
   * Returns the same result as a read from disk would, or undefined if `from` is not in memory. A small result shares its
   * memory with others if `isBrief` promises that it is released soon.
   */
  read(request: ReadRequest, buffers?: BufferPool, isBrief = false): ReadAnswer | undefined {
    const start = this.#find(request.from);
    const first = this.#frames[start];
    if (first === undefined || first.endOffset > request.upTo) return undefined;
    if (request.mustFit && first.byteLength > request.maxBytes) return emptyAnswer(request.from);
    let end = start + 1;
    let total = first.byteLength;
    for (; end < this.#frames.length; end++) {
      const frame = this.#frames[end] as HeldFrame;
      if (frame.endOffset > request.upTo || total + frame.byteLength > request.maxBytes) break;
      total += frame.byteLength;
    }
    const last = this.#frames[end - 1] as HeldFrame;
    const shared = this.#sharedCopy;
    const range = { baseOffset: first.baseOffset, nextOffset: last.endOffset };
    if (shared?.baseOffset === range.baseOffset && shared.nextOffset === range.nextOffset) {
      shared.lease.retain();
      return { bytes: shared.lease.bytes, ...range, lease: shared.lease };
    }
    const pooled = buffers?.take(total);
    const lease = pooled ? this.#share(range, pooled) : isBrief ? this.#memory?.takeForRead(total) : undefined;
    const bytes = lease?.bytes ?? new Uint8Array(total);
    this.#copy(start, end, bytes);
    return { bytes, ...range, lease };
  }

  /** Returns the first non-durable frame whose timestamp is `timeMs` or later. */
  firstOfTime(timeMs: number, upTo: Offset): PendingFrame | undefined {
    for (let i = this.#next; i < this.#frames.length; i++) {
      const frame = this.#frames[i] as PendingFrame;
      if (frame.endOffset > upTo) return undefined;
      if (frame.timeMs >= timeMs) return frame;
    }
    return undefined;
  }

  #keep(frame: PendingFrame): boolean {
    const buffer = heldBuffer(frame);
    return this.#memory?.keep(this, Math.max(buffer.byteLength, frame.byteLength), buffer) === true;
  }

  #share({ baseOffset, nextOffset }: Pick<ReadAnswer, 'baseOffset' | 'nextOffset'>, pooled: Lease): Lease {
    const lease = new CountedLease(pooled.bytes, () => {
      if (this.#sharedCopy?.lease === lease) this.#sharedCopy = undefined;
      pooled.release();
    });
    this.#sharedCopy = { baseOffset, nextOffset, lease };
    return lease;
  }

  #drop(): void {
    const frame = this.#frames[this.#head];
    if (this.#sharedCopy?.baseOffset === frame?.baseOffset) this.#sharedCopy = undefined;
    if (frame instanceof CachedFrame) this.#memory?.recycle(frame);
    else frame?.lease?.release();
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
      for (const piece of (this.#frames[i] as HeldFrame).pieces) {
        target.set(piece, at);
        at += piece.length;
      }
    }
  }

  /** Returns the index of the frame that contains `offset`, or the array's length if there is none. */
  #find(offset: number): number {
    let low = this.#head;
    let high = this.#frames.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#frames[middle] as HeldFrame).endOffset <= offset) low = middle + 1;
      else high = middle;
    }
    const found = this.#frames[low];
    return found === undefined || found.baseOffset > offset ? this.#frames.length : low;
  }
}

/** Returns the memory that cannot be freed while the frame is cached. The batch is between its head and its trailer. */
function heldBuffer({ pieces, lease }: PendingFrame): ArrayBufferLike {
  return (lease?.bytes ?? (pieces[pieces.length >> 1] as Uint8Array)).buffer;
}
