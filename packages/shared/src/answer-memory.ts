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
 *   Their `giveUp` ends the call, which frees the memory.
 *
 * Invariants: `bytes` is the sum of all held responses, and each is released exactly once, whoever releases it.
 */
import { assert } from './assert.ts';
import type { Clock } from './ports.ts';

export interface AnswerMemoryOptions {
  readonly bytesMax: number;
  /** What waits for less is never given up. */
  readonly patienceMs: number;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/** Bytes of an answer, until they are let go of. */
export interface HeldAnswer {
  /** Its caller, and how to end its call. Without it the answer is never given up. */
  watch(giveUp: () => void): void;
  /** What was an estimate before there was an answer is as long as the answer now. False: for that there is no room. */
  resize(bytes: number): boolean;
  /** The bytes have left, or will never be sent. Doing it twice, or after `drop`, changes nothing. */
  release(): void;
  /** The caller has not taken them, and will not. */
  drop(): void;
}

interface Held {
  bytes: number;
  readonly holder: object;
  readonly sinceMs: number;
  giveUp: (() => void) | undefined;
  isReleased: boolean;
}

/** A connection that holds answers. */
interface Holder {
  bytes: number;
  /** When it began to hold something, or the last of its answers left. */
  movedAtMs: number;
  hasDropped: boolean;
  /** When it got its last answer. */
  heldAtMs: number;
  /** What its next answer may come to. */
  trustBytes: number;
}

/** The reserve is for answers up to this size, of connections that hold no more than this; each begins with such a one. */
const smallBytes = 128 * 1024;
/** An answer that was taken lets others be so many times as long. */
const trustFactor = 4;

export class AnswerMemory {
  readonly bytesMax: number;
  readonly #options: AnswerMemoryOptions;
  /** In the order of their beginning. */
  readonly #held = new Set<Held>();
  readonly #byHolder = new WeakMap<object, Holder>();
  #bytes = 0;
  #givenUp = 0;

  constructor(options: AnswerMemoryOptions) {
    this.#options = options;
    this.bytesMax = options.bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Answers that were given up so far. */
  get givenUp(): number {
    return this.#givenUp;
  }

  /** Bytes that the next answer of this connection may have, 0 while it takes nothing; makes room first if there is little. */
  roomFor(holder: object): number {
    const half = this.bytesMax / 2;
    if (this.bytesMax - this.#bytes < half) this.#giveUpOld(half);
    return this.#isStuck(holder) ? 0 : this.#room(holder, 0);
  }

  /** Bytes that the next answer of this connection should not exceed, by what it has taken so far. */
  trustIn(holder: object): number {
    return this.#byHolder.get(holder)?.trustBytes ?? smallBytes;
  }

  /** Notes an answer that is there, or may come. Undefined: there is no room for it. */
  hold(bytes: number, holder: object): HeldAnswer | undefined {
    if (!this.#fits(bytes, holder, 0)) return undefined;
    const sinceMs = this.#options.clock.monotonicMs();
    const held: Held = { bytes, holder, sinceMs, giveUp: undefined, isReleased: false };
    this.#held.add(held);
    this.#count(holder, bytes).heldAtMs = sinceMs;
    return {
      watch: (giveUp) => {
        held.giveUp = giveUp;
      },
      resize: (next) => {
        if (held.isReleased) return true;
        if (next > held.bytes && !this.#fits(next, holder, held.bytes)) return false;
        this.#count(holder, next - held.bytes);
        held.bytes = next;
        return true;
      },
      release: () => this.#release(held, false),
      drop: () => this.#release(held, true),
    };
  }

  /** `own`: bytes that are held for the same answer already. The only answer always fits. */
  #fits(bytes: number, holder: object, own: number): boolean {
    return bytes <= this.#room(holder, own) || this.#bytes === own;
  }

  #room(holder: object, own: number): number {
    const free = Math.max(0, this.bytesMax - this.#bytes + own);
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
      if (held.sinceMs > before || this.bytesMax - this.#bytes >= freeBytes) return;
      if (held.giveUp === undefined) continue;
      this.#givenUp++;
      this.#release(held, true);
      held.giveUp();
    }
  }

  #release(held: Held, isDropped: boolean): void {
    if (held.isReleased) return;
    held.isReleased = true;
    this.#held.delete(held);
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
