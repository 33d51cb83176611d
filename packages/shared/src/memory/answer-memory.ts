/**
 * A process-wide memory limit for responses that clients have not read yet. It is divided so that clients that do not
 * read cannot starve those that do:
 *
 * - A quarter is reserved for small responses to connections that hold no more than one small response already. A
 *   connection that reads what it is sent therefore finds space, however many others do not.
 * - A connection is throttled while it holds more than 1/32 of the limit and either no response has left it for a
 *   quarter of `patienceMs` or its last one was dropped. It then gets one response per quarter of `patienceMs`. More
 *   would only queue, but one of its readers may be faster than the others, and the throttle is lifted once a response
 *   is read.
 * - A connection's allowance starts at 128 KiB, grows to four times the largest response that it has read, and is reset
 *   when one is dropped. Large responses that are never read cost the most, because their memory goes to the garbage
 *   collector.
 * - While less than half of the memory is free, responses that have waited for `patienceMs` are dropped, oldest first.
 *   Their `giveUp` ends the call, which frees the memory. One that its client is still reading stays, because a client
 *   on a slow network would otherwise start it again and again.
 * - One response with a large record may be held beyond the limit. It would otherwise never find space among the small
 *   ones, or would leave them none. It is dropped only for another large response, and after 20 times `patienceMs`.
 *
 * Invariants: `bytes` is the sum of all held responses, and each is released exactly once, whoever releases it.
 */

import { assert } from '../assert.ts';
import { BusySet } from '../collections/busy-collections.ts';
import type { Clock } from '../ports/ports.ts';
import { ordinaryBufferBytesMax } from './large-buffers.ts';

export interface AnswerMemoryOptions {
  readonly bytesMax: number;
  /** A response that has waited for less than this is never dropped. */
  readonly patienceMs: number;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/** The memory reserved for one response until it is released. */
export interface HeldAnswer {
  /**
   * Registers the callback that ends the call. Without one, the response is never evicted. `readAtMs` returns when the
   * client last took a part of it.
   */
  watch(giveUp: () => void, readAtMs?: () => number): void;
  /** Replaces the estimated size with the actual one. Returns false if there is not enough memory. */
  resize(bytes: number): boolean;
  /** Frees the memory once the bytes are sent, or if they never will be. Does nothing after `release` or `drop`. */
  release(): void;
  /** Frees the memory of a response that the client has not read and never will. */
  drop(): void;
}

interface Held {
  bytes: number;
  readonly holder: object;
  readonly sinceMs: number;
  giveUp: (() => void) | undefined;
  readAtMs: (() => number) | undefined;
  isReleased: boolean;
}

/** A connection that holds responses. */
interface Holder {
  bytes: number;
  /** When it started to hold memory, or last finished sending a response. */
  movedAtMs: number;
  hasDropped: boolean;
  /** When it last reserved memory for a response. */
  heldAtMs: number;
  /** The size allowance for its next response. */
  trustBytes: number;
}

/** The reserve serves responses up to this size, on connections that hold no more. It is also the initial allowance. */
const smallBytes = 128 * 1024;
/** Reading a response raises the allowance to this multiple of its size. */
const trustFactor = 4;
const largePatienceFactor = 20;

export class AnswerMemory {
  readonly bytesMax: number;
  readonly #options: AnswerMemoryOptions;
  /** The held responses, oldest first. */
  readonly #held = new BusySet<Held>();
  readonly #byHolder = new WeakMap<object, Holder>();
  #bytes = 0;
  #givenUp = 0;
  /** The large response that does not count against the limit. */
  #exempt: Held | undefined;

  constructor(options: AnswerMemoryOptions) {
    this.#options = options;
    this.bytesMax = options.bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of responses evicted so far. */
  get givenUp(): number {
    return this.#givenUp;
  }

  /**
   * Returns the bytes available for a connection's next response, or 0 while it is throttled. If memory is low, it
   * first evicts old responses.
   */
  roomFor(holder: object): number {
    const half = this.bytesMax / 2;
    if (this.#freeBytes < half) this.#giveUpOld(half);
    return this.#isStuck(holder) ? 0 : this.#room(holder, 0);
  }

  /** Returns the size allowance for a connection's next response, based on what it has read so far. */
  trustIn(holder: object): number {
    return this.#byHolder.get(holder)?.trustBytes ?? smallBytes;
  }

  /** Reserves memory for an actual or expected response. Returns undefined if there is not enough. */
  hold(bytes: number, holder: object): HeldAnswer | undefined {
    const sinceMs = this.#options.clock.monotonicMs();
    const held: Held = { bytes, holder, sinceMs, giveUp: undefined, readAtMs: undefined, isReleased: false };
    if (!this.#admit(held, bytes, 0)) return undefined;
    this.#held.add(held);
    this.#count(holder, bytes).heldAtMs = sinceMs;
    return {
      watch: (giveUp, readAtMs) => {
        held.giveUp = giveUp;
        held.readAtMs = readAtMs;
      },
      resize: (next) => {
        if (held.isReleased) return true;
        if (next > held.bytes && !this.#admit(held, next, held.bytes)) return false;
        this.#count(holder, next - held.bytes);
        held.bytes = next;
        return true;
      },
      release: () => this.#release(held, false),
      drop: () => this.#release(held, true),
    };
  }

  get #freeBytes(): number {
    return this.bytesMax - this.#bytes + (this.#exempt?.bytes ?? 0);
  }

  /** `own` is the memory already reserved for this response. A response always fits if it is the only one. */
  #admit(held: Held, bytes: number, own: number): boolean {
    if (held === this.#exempt || bytes <= this.#room(held.holder, own)) return true;
    if (bytes <= ordinaryBufferBytesMax) return this.#freeBytes + own === this.bytesMax;
    if (this.#exempt !== undefined) this.#giveUpIfUnread(this.#exempt, largePatienceFactor * this.#options.patienceMs);
    this.#exempt ??= held;
    return this.#exempt === held;
  }

  #room(holder: object, own: number): number {
    const free = Math.max(0, this.#freeBytes + own);
    const isLight = (this.#byHolder.get(holder)?.bytes ?? 0) - own <= smallBytes;
    return Math.max(free - this.bytesMax / 4, isLight ? Math.min(free, smallBytes) : 0);
  }

  #isStuck(holder: object): boolean {
    const holding = this.#byHolder.get(holder);
    if (holding === undefined || holding.bytes <= this.bytesMax / 32) return false;
    const nowMs = this.#options.clock.monotonicMs();
    const pauseMs = this.#options.patienceMs / 4;
    return (holding.hasDropped || nowMs - holding.movedAtMs > pauseMs) && nowMs - holding.heldAtMs < pauseMs;
  }

  #giveUpOld(freeBytes: number): void {
    const before = this.#options.clock.monotonicMs() - this.#options.patienceMs;
    for (const held of this.#held) {
      if (held.sinceMs > before || this.#freeBytes >= freeBytes) return;
      if (held !== this.#exempt) this.#giveUpIfUnread(held, this.#options.patienceMs);
    }
  }

  #giveUpIfUnread(held: Held, patienceMs: number): void {
    const before = this.#options.clock.monotonicMs() - patienceMs;
    if (held.giveUp === undefined || Math.max(held.sinceMs, held.readAtMs?.() ?? before) > before) return;
    this.#givenUp++;
    this.#release(held, true);
    held.giveUp();
  }

  #release(held: Held, isDropped: boolean): void {
    if (held.isReleased) return;
    held.isReleased = true;
    this.#held.delete(held);
    if (held === this.#exempt) this.#exempt = undefined;
    const holding = this.#count(held.holder, -held.bytes);
    holding.hasDropped = isDropped;
    holding.trustBytes = isDropped ? smallBytes : Math.max(holding.trustBytes, trustFactor * held.bytes);
    if (!isDropped) holding.movedAtMs = this.#options.clock.monotonicMs();
  }

  #count(holder: object, change: number): Holder {
    let holding = this.#byHolder.get(holder);
    if (holding === undefined) {
      holding = { bytes: 0, movedAtMs: 0, hasDropped: false, heldAtMs: 0, trustBytes: smallBytes };
      this.#byHolder.set(holder, holding);
    }
    if (holding.bytes === 0) holding.movedAtMs = this.#options.clock.monotonicMs();
    this.#bytes += change;
    holding.bytes += change;
    assert(holding.bytes >= 0, 'more response bytes were released than were held');
    return holding;
  }
}
