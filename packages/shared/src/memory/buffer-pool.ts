/**
 * A pool of buffers for large messages. Fresh memory costs page faults and triggers a garbage collection every few
 * megabytes. A buffer is leased with a reference count and returns to the pool when its last user releases it.
 *
 * Releasing is never required for correctness, because an unreleased lease is garbage-collected. Code that is not
 * certain that the bytes are unused (after a failed write or a stream reset) should simply drop the lease.
 *
 * Invariants: a buffer has one lease at a time, and idle buffers total at most `idleBytesMax`.
 */

import { assert } from '../assert.ts';
import { BusyMap } from '../collections/busy-collections.ts';
import type { Detachable } from '../portable.ts';

/** A reference-counted buffer. The count starts at 1. */
export interface Lease {
  readonly bytes: Uint8Array;
  /** Adds a reference. */
  retain(): void;
  /** Removes a reference. After the last one, the bytes may be reused by someone else. */
  release(): void;
}

export interface BufferPoolOptions {
  /**
   * The maximum total size of idle buffers. Above it, buffers of the least recently used size are left to the garbage
   * collector. Default 32 MiB.
   */
  readonly idleBytesMax?: number;
  /** Allocates a buffer, which need not be initialized. Default: a zeroed one. */
  readonly allocate?: ((length: number) => Uint8Array) | undefined;
  /** Called whenever the pool keeps a released buffer, so that its owner can schedule `freeUnused`. */
  readonly onIdle?: (() => void) | undefined;
  /** Called with each released buffer that the pool does not keep. By default, it is left to the garbage collector. */
  readonly onDrop?: ((buffer: Uint8Array) => void) | undefined;
  /** Overwrites released buffers, so that tests detect a use after release. Default false. */
  readonly poison?: boolean | undefined;
}

/** A run of this byte is never a valid tag, length or text. */
export const poisonByte = 0xdb;

/** Smaller buffers are cheaper to allocate than to pool. */
const sharedFrom = 32 * 1024;
/** Larger buffers are rare, and a few would fill the pool. */
const sharedTo = 16 * 1024 * 1024;

export class BufferPool {
  readonly #idleBytesMax: number;
  readonly #allocate: (length: number) => Uint8Array;
  readonly #poison: boolean;
  readonly #onIdle: (() => void) | undefined;
  readonly #onDrop: ((buffer: Uint8Array) => void) | undefined;
  /**
   * The idle buffers by size. Each list is LIFO, because the most recently used buffer is still in the CPU cache. The
   * sizes are in LRU order, so that buffers from a past workload do not crowd out those of the current one.
   */
  readonly #idle = new BusyMap<number, Uint8Array[]>();
  /**
   * The latest lease of each buffer, by its memory and its position there. An entry for each lease would outlive it until
   * the next full garbage collection.
   */
  readonly #leases = new WeakMap<ArrayBufferLike, Map<number, Lease>>();
  /** The buffers that have been idle since the last `freeUnused`. */
  readonly #unused = new WeakSet<Uint8Array>();
  #idleBytes = 0;

  constructor(options: BufferPoolOptions = {}) {
    this.#idleBytesMax = options.idleBytesMax ?? 32 * 1024 * 1024;
    this.#allocate = options.allocate ?? ((length) => new Uint8Array(length));
    this.#poison = options.poison ?? false;
    this.#onIdle = options.onIdle;
    this.#onDrop = options.onDrop;
  }

  get idleBytes(): number {
    return this.#idleBytes;
  }

  /**
   * Leases `length` uninitialized bytes. Returns undefined if that length is not pooled, so the caller must allocate.
   */
  take(length: number): Lease | undefined {
    if (length < sharedFrom || length > sharedTo) return undefined;
    const size = sizeFor(length);
    const idle = this.#use(size).pop();
    if (idle !== undefined) this.#idleBytes -= size;
    const buffer = idle ?? this.#allocate(size);
    this.#unused.delete(buffer);
    const lease = new CountedLease(buffer.subarray(0, length), () => this.#giveBack(buffer));
    const leases = this.#leases.get(buffer.buffer) ?? new Map<number, Lease>();
    this.#leases.set(buffer.buffer, leases.set(buffer.byteOffset, lease));
    return lease;
  }

  /**
   * Finds the lease of a `Lease.bytes` array. Returns undefined for any other array, including views of leased bytes.
   */
  leaseOf(bytes: Uint8Array): Lease | undefined {
    const lease = bytes.length < sharedFrom ? undefined : this.#leases.get(bytes.buffer)?.get(bytes.byteOffset);
    return lease?.bytes === bytes ? lease : undefined;
  }

  /**
   * Frees the buffers that have been idle since the previous call, which a garbage collection might do only much later. Any
   * view of them then has a length of 0.
   */
  freeUnused(): void {
    for (const [size, buffers] of this.#idle) {
      // The longest idle are first.
      const count = buffers.findLastIndex((buffer) => this.#unused.has(buffer)) + 1;
      for (const { buffer } of buffers.splice(0, count)) (buffer as Detachable).transfer(0);
      this.#idleBytes -= count * size;
      for (const buffer of buffers) this.#unused.add(buffer);
    }
  }

  #giveBack(buffer: Uint8Array): void {
    const size = buffer.length;
    if (this.#poison) buffer.fill(poisonByte);
    if (size <= this.#idleBytesMax) this.#makeRoom(size);
    if (this.#idleBytes + size > this.#idleBytesMax) {
      this.#onDrop?.(buffer);
      return;
    }
    this.#idleBytes += size;
    this.#use(size).push(buffer);
    this.#onIdle?.();
  }

  /** Returns the idle buffers of this size, and marks the size as most recently used. */
  #use(size: number): Uint8Array[] {
    const same = this.#idle.get(size) ?? [];
    this.#idle.delete(size);
    this.#idle.set(size, same);
    return same;
  }

  /** Evicts idle buffers of other sizes, starting with the least recently used size. */
  #makeRoom(size: number): void {
    for (const [other, buffers] of this.#idle) {
      while (this.#idleBytes + size > this.#idleBytesMax && other !== size && buffers.length > 0) {
        buffers.pop();
        this.#idleBytes -= other;
      }
      if (this.#idleBytes + size <= this.#idleBytesMax) return;
      if (buffers.length === 0 && other !== size) this.#idle.delete(other);
    }
  }
}

/** Runs `onFree` when the last reference is released. */
export class CountedLease implements Lease {
  readonly bytes: Uint8Array;
  readonly #onFree: () => void;
  #users = 1;

  constructor(bytes: Uint8Array, onFree: () => void) {
    this.bytes = bytes;
    this.#onFree = onFree;
  }

  retain(): void {
    assert(this.#users > 0, 'a buffer was used after its release');
    this.#users++;
  }

  release(): void {
    assert(this.#users > 0, 'a buffer was released twice');
    if (--this.#users === 0) this.#onFree();
  }
}

/** Rounds up to 1, 1.25, 1.5 or 1.75 times a power of two, so that at most 20% of a buffer is unused. */
function sizeFor(length: number): number {
  const step = 2 ** (Math.floor(Math.log2(length)) - 2);
  return Math.ceil(length / step) * step;
}
