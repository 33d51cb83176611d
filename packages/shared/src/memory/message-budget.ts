/**
 * Admits and counts the memory of messages in flight. A message has one `Claim`, from before it is read until the socket has taken
 * its last byte. A claim gets memory in one of two ways:
 *
 * - `reserve` is for a message that can be read later, or again. It may `wait` for its turn. Reservations fill the limit, and one
 *   connection can take a little over half of it.
 * - `hold` is for a message that exists and cannot be produced again, such as a broadcast. Sending it is the fastest way to free it,
 *   so it never waits, and is refused only at twice the limit. A reserved message is never refused, even if encoding has enlarged it.
 *
 * These rules keep callers that read slowly, or not at all, from harming the others:
 *
 * - The last quarter of the limit is for small messages, and a connection's responses start small and grow as it reads them.
 * - When the limit is reached, the messages that are waiting for their clients move to `SpareMemory`, where no other connection evicts them.
 * - A claim that still finds no capacity evicts the oldest messages of which nothing has been read for `patienceMs`. If its own
 *   connection has unread messages too, it is twice as patient, so that slow readers delay each other instead of resetting each other.
 * - Connections that have read a response wait first. Of the others, the newest and the oldest alternate, so that a crowd which
 *   does not read cannot delay a later caller for long.
 *
 * A large record can exceed the whole limit, so the largest buffer is left out of every comparison with it.
 *
 * Invariant: each claim counts either against the limit or in the spare memory, and in each a shared buffer counts once.
 */

import { assert } from '../assert.ts';
import { whenAborted } from '../async/when-aborted.ts';
import { BusySet } from '../collections/busy-collections.ts';
import { LimitExceeded } from '../conditions/limit-exceeded.ts';
import type { DomainError } from '../errors/errors.ts';
import { deferred } from '../portable.ts';
import type { Clock, Timer, Timers } from '../ports/ports.ts';
import { runningMs } from '../ports/running-time.ts';
import { CountedBuffers, type Span, spanOf, spansOf } from './counted-buffers.ts';
import { ordinaryBufferBytesMax } from './large-buffers.ts';
import { SpareMemory, type SpareSource } from './spare-memory.ts';

export interface MessageBudgetOptions {
  readonly bytesMax: number;
  readonly patienceMs: number;
  readonly clock: Pick<Clock, 'monotonicMs' | 'runningMs'>;
  readonly timers: Pick<Timers, 'after'>;
  /** Without it, slow clients' messages keep counting against the limit. */
  readonly spare?: SpareSource;
  /** Called when a claim starts to wait. */
  readonly onWait?: () => void;
  /** Called when a call is ended to free its memory. */
  readonly onEvict?: () => void;
}

/** The call that a message is sent to. */
export interface Recipient {
  /** When its client last took a part of a message, in running time. */
  readonly readAtMs?: number | undefined;
  readonly giveUp?: ((reason: DomainError) => void) | undefined;
}

/** The memory of one message. It can be used again after it has been released. */
export interface Claim {
  /** The length of its message, including the bytes that it shares. */
  readonly bytes: number;
  /** Replaces its memory. Returns false, and changes nothing, if there is no capacity. */
  reserve(bytes: number): boolean;
  /** Releases its memory, and resolves once it has reserved this much. Rejects with the signal's reason. */
  wait(bytes: number, signal: AbortSignal): Promise<void>;
  /** Replaces its memory with that of the message's buffers. Returns false if there is no capacity. */
  hold(buffers: readonly Uint8Array[]): boolean;
  /** Names the call that an eviction ends. A claim without one only loses its memory, and after twice as long. */
  watch(recipient: Recipient): void;
  /** Frees its memory. A message that `wasRead` raises its connection's allowance, and one that was not resets it. */
  release(wasRead?: boolean): void;
}

interface Connection {
  /** What its claims have added to the total. */
  bytes: number;
  allowanceBytes: number;
  /** When it got its first message, or last left one unread. */
  sinceMs: number;
}

/** The budget's side of a claim's methods. */
interface Ledger {
  reserve(entry: Entry, bytes: number): boolean;
  wait(entry: Entry, bytes: number, signal: AbortSignal): Promise<void>;
  hold(entry: Entry, buffers: readonly Uint8Array[]): boolean;
  release(entry: Entry, wasRead: boolean | undefined): void;
}

class Entry implements Claim {
  readonly connection: Connection;
  /** Later claims have higher numbers. */
  readonly number: number;
  spans: readonly Span[] = [];
  bytes = 0;
  /** The part of `bytes` that no earlier claim had. */
  addedBytes = 0;
  sinceMs = 0;
  isSpare = false;
  recipient: Recipient | undefined;
  readonly #ledger: Ledger;

  constructor(ledger: Ledger, connection: Connection, number: number) {
    this.number = number;
    this.#ledger = ledger;
    this.connection = connection;
  }

  reserve(bytes: number): boolean {
    return bytes === this.bytes || this.#ledger.reserve(this, bytes);
  }

  wait(bytes: number, signal: AbortSignal): Promise<void> {
    return this.#ledger.wait(this, bytes, signal);
  }

  hold(buffers: readonly Uint8Array[]): boolean {
    return this.#ledger.hold(this, buffers);
  }

  watch(recipient: Recipient): void {
    this.recipient = recipient;
  }

  release(wasRead?: boolean): void {
    if (this.bytes > 0) this.#ledger.release(this, wasRead);
  }
}

interface Waiter {
  readonly entry: Entry;
  readonly bytes: number;
  readonly grant: () => void;
}

type Size = 'small' | 'ordinary' | 'large';
/** Which limit a claim has exceeded. */
type Shortage = 'total' | 'connection';

const firstAllowanceBytes = 128 * 1024;
/** A response that was limited to the first allowance is still small with its headers. */
const smallBytesMax = 160 * 1024;
/** Reading a response raises the allowance to this multiple of its size. */
const allowanceGrowth = 4;
/** A large record may be broadcast in several encodings at once. */
const heldLargeBytes = 48 * 1024 * 1024;
/** Multiples of `patienceMs`. A message that cannot wait evicts sooner, because its own call would fail otherwise. */
const longPatience = 2;
const heldPatience = 1 / 5;
const checksPerPatience = 50;

export class MessageBudget {
  readonly bytesMax: number;
  /** The number of calls that were ended to free their memory. */
  evictions = 0;
  readonly #options: MessageBudgetOptions;
  /** The memory that counts against the limit. */
  readonly #buffers = new CountedBuffers();
  readonly #spare: SpareMemory | undefined;
  /** The claims that have memory, oldest first. */
  readonly #entries = new BusySet<Entry>();
  readonly #connections = new WeakMap<object, Connection>();
  readonly #waiters = new Set<Waiter>();
  /** The sizes for which a waiter has found no capacity. Later claims of such a size must not pass it. */
  readonly #blocked = new Set<Size>();
  readonly #ledger: Ledger = {
    reserve: (entry, bytes) => this.#reserve(entry, bytes) === undefined,
    wait: (entry, bytes, signal) => this.#wait(entry, bytes, signal),
    hold: (entry, buffers) => this.#hold(entry, spansOf(buffers)),
    release: (entry, wasRead) => this.#release(entry, wasRead),
  };
  #claimCount = 0;
  #prefersNewest = false;
  #dividesAtMs = 0;
  #check: { readonly timer: Timer; readonly delayMs: number } | undefined;

  constructor(options: MessageBudgetOptions) {
    this.#options = options;
    this.bytesMax = options.bytesMax;
    this.#spare = options.spare && new SpareMemory(options.spare, options.bytesMax, () => this.#shrink());
  }

  /** The memory of all claims. */
  get bytes(): number {
    return this.#buffers.bytes + (this.#spare?.buffers.bytes ?? 0);
  }

  /** The number of claims that wait for memory. */
  get waiting(): number {
    return this.#waiters.size;
  }

  /** `owner` is the caller's connection, or any object that stands for it. */
  claim(owner: object): Claim {
    return new Entry(this.#ledger, this.#connectionOf(owner), this.#claimCount++);
  }

  /** Returns how large a connection's next response should be. Responses shrink as the memory fills, so that few have to wait. */
  allowanceOf(owner: object): number {
    return Math.min(this.#connections.get(owner)?.allowanceBytes ?? firstAllowanceBytes, this.allowanceMax);
  }

  /** The allowance of a connection that is known to read. */
  get allowanceMax(): number {
    return Math.max(firstAllowanceBytes, Math.floor(this.#freeBytes / 8));
  }

  /** Returns whether half of the memory is free, after evicting what it can for that. */
  freeHalf(): boolean {
    const isHalfFree = (): boolean => this.#freeBytes >= this.bytesMax / 2;
    if (isHalfFree()) return true;
    this.#divideIfDue();
    return isHalfFree() || this.#evictUntil(isHalfFree, 1, ({ isSpare }) => !isSpare);
  }

  get #freeBytes(): number {
    return this.bytesMax - this.#buffers.bytes + this.#buffers.largestBytes;
  }

  #connectionOf(owner: object): Connection {
    const known = this.#connections.get(owner);
    if (known !== undefined) return known;
    const connection = { bytes: 0, allowanceBytes: firstAllowanceBytes, sinceMs: runningMs(this.#options.clock) };
    this.#connections.set(owner, connection);
    return connection;
  }

  /** Returns undefined if it has succeeded. */
  #reserve(entry: Entry, bytes: number): Shortage | undefined {
    const grows = bytes > entry.bytes;
    if (grows && this.#blocked.has(sizeClassOf(bytes))) return 'total';
    const before = entry.spans;
    this.#count(entry, [spanOf(bytes)]);
    const shortage = grows ? this.#makeCapacity(entry, () => this.#shortageOfReserved(entry), 1) : undefined;
    if (shortage !== undefined) this.#count(entry, before);
    if (!grows && this.#waiters.size > 0) this.#checkAfter(0);
    return shortage;
  }

  #shortageOfReserved({ bytes, connection }: Entry): Shortage | undefined {
    const largestBytes = Math.max(this.#buffers.largestBytes, this.#spare?.buffers.largestBytes ?? 0);
    const connectionBytes = connection.bytes >= largestBytes ? connection.bytes - largestBytes : connection.bytes;
    const connectionMax = this.bytesMax * (bytes > smallBytesMax ? 1 / 2 : 5 / 8);
    if (connectionBytes > Math.max(bytes, connectionMax)) return 'connection';
    return this.#buffers.bytes === bytes || this.#freeBytes >= this.#keptFrom(bytes) ? undefined : 'total';
  }

  #hold(entry: Entry, spans: readonly Span[]): boolean {
    const wasAdmitted = entry.bytes > 0;
    this.#count(entry, spans);
    if (wasAdmitted || this.#makeCapacity(entry, () => this.#shortageOfHeld(entry), heldPatience) === undefined)
      return true;
    this.#count(entry, []);
    return false;
  }

  #shortageOfHeld({ addedBytes }: Entry): Shortage | undefined {
    const { largeBytes, largestBytes } = this.#buffers;
    const exemptBytes = Math.max(Math.min(largeBytes, heldLargeBytes), largestBytes);
    const freeBytes = 2 * this.bytesMax - this.#buffers.bytes + exemptBytes;
    return this.#buffers.bytes === addedBytes || freeBytes >= this.#keptFrom(addedBytes) ? undefined : 'total';
  }

  /** Returns the memory that a message of this size must leave for small ones. */
  #keptFrom(bytes: number): number {
    return bytes > smallBytesMax ? this.bytesMax / 4 : 0;
  }

  /** Moves or evicts other claims while `shortageOf` reports a shortage. Returns the one that remains. */
  #makeCapacity(entry: Entry, shortageOf: () => Shortage | undefined, patience: number): Shortage | undefined {
    if (shortageOf() === undefined) return undefined;
    this.#divideIfDue();
    const shortage = shortageOf();
    if (shortage === undefined) return undefined;
    const { connection } = entry;
    const isSlowItself = connection.bytes - entry.addedBytes > smallBytesMax;
    const helps = (other: Entry): boolean =>
      other !== entry && (shortage === 'total' ? !other.isSpare : other.connection === connection);
    this.#evictUntil(() => shortageOf() === undefined, isSlowItself ? longPatience : patience, helps);
    return shortageOf();
  }

  #divideIfDue(): void {
    if (runningMs(this.#options.clock) >= this.#dividesAtMs) this.#divide();
  }

  /**
   * Fills the spare memory with the messages that are waiting for their clients. The oldest connections come first, so a crowd
   * that does not read cannot displace the slow readers that were there before it.
   */
  #divide(): void {
    const spare = this.#spare;
    if (spare === undefined) return;
    const nowMs = runningMs(this.#options.clock);
    const checkMs = this.#options.patienceMs / checksPerPatience;
    this.#dividesAtMs = nowMs + checkMs / 2;
    const slow = [...this.#entries].filter(({ recipient, sinceMs }) => recipient && nowMs - sinceMs >= checkMs);
    slow.sort((left, right) => left.connection.sinceMs - right.connection.sinceMs);
    const bytesMax = spare.bytesMax;
    for (const entry of slow) this.#move(entry, false);
    for (const entry of slow) {
      this.#move(entry, true);
      if (spare.buffers.bytes > bytesMax) this.#move(entry, false);
    }
  }

  #move(entry: Entry, isSpare: boolean): void {
    this.#buffersOf(entry).remove(entry.spans);
    entry.isSpare = isSpare;
    this.#buffersOf(entry).add(entry.spans);
  }

  #buffersOf({ isSpare }: Entry): CountedBuffers {
    return isSpare && this.#spare !== undefined ? this.#spare.buffers : this.#buffers;
  }

  /** The process needs spare memory back. What does not fit in the limit either is evicted, unless it is being read. */
  #shrink(): void {
    this.#divide();
    const fits = (): boolean => this.#freeBytes >= 0;
    if (!fits()) this.#evictUntil(fits, 1, ({ isSpare }) => !isSpare);
  }

  #evictUntil(isEnough: () => boolean, factor: number, helps: (entry: Entry) => boolean): boolean {
    const { clock, patienceMs } = this.#options;
    const nowMs = runningMs(clock);
    for (const entry of this.#entries) {
      if (nowMs - entry.sinceMs < factor * patienceMs) return false;
      const { recipient, sinceMs } = entry;
      const unreadMs = nowMs - Math.max(sinceMs, recipient?.readAtMs ?? sinceMs);
      if (!helps(entry) || unreadMs < (needsLongPatience(entry) ? longPatience : factor) * patienceMs) continue;
      this.#release(entry, false);
      if (recipient !== undefined) this.#endCall(recipient);
      if (isEnough()) return true;
    }
    return false;
  }

  #endCall(recipient: Recipient): void {
    this.evictions++;
    this.#options.onEvict?.();
    recipient.giveUp?.(notTaken());
  }

  async #wait(entry: Entry, bytes: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    entry.release();
    if (this.#reserve(entry, bytes) === undefined) return;
    const { promise, resolve, reject } = deferred<void>();
    const waiter = { entry, bytes, grant: resolve };
    const stopListening = whenAborted(signal, () => {
      this.#waiters.delete(waiter);
      this.#checkAfter(0);
      reject(signal.reason);
    });
    this.#waiters.add(waiter);
    this.#options.onWait?.();
    this.#checkAfter(0);
    await promise.finally(stopListening);
  }

  #checkAfter(delayMs: number): void {
    if (this.#check !== undefined && this.#check.delayMs <= delayMs) return;
    this.#check?.timer.cancel();
    this.#check = { delayMs, timer: this.#options.timers.after(delayMs, () => this.#serveWaiters()) };
  }

  #serveWaiters(): void {
    this.#check = undefined;
    this.#blocked.clear();
    for (const waiter of this.#waitersInOrder()) {
      // An eviction may have ended its call.
      if (!this.#waiters.has(waiter)) continue;
      const shortage = this.#reserve(waiter.entry, waiter.bytes);
      if (shortage === 'total') this.#blocked.add(sizeClassOf(waiter.bytes));
      if (shortage !== undefined) continue;
      this.#waiters.delete(waiter);
      if (!hasRead(waiter)) this.#prefersNewest = !this.#prefersNewest;
      waiter.grant();
    }
    if (this.#waiters.size > 0) this.#checkAfter(this.#options.patienceMs / checksPerPatience);
  }

  *#waitersInOrder(): Generator<Waiter> {
    const all = [...this.#waiters];
    const unknown = all.filter((waiter) => !hasRead(waiter));
    // The calls of a crowd may start to wait long after they have arrived, and must not count as new then.
    unknown.sort((left, right) => left.entry.number - right.entry.number);
    yield* all.filter(hasRead);
    let [oldest, newest] = [0, unknown.length - 1];
    while (oldest <= newest) yield unknown[this.#prefersNewest ? newest-- : oldest++] as Waiter;
  }

  #release(entry: Entry, wasRead: boolean | undefined): void {
    const { connection, bytes } = entry;
    if (wasRead === true) connection.allowanceBytes = Math.max(connection.allowanceBytes, allowanceGrowth * bytes);
    if (wasRead === false) {
      connection.allowanceBytes = firstAllowanceBytes;
      connection.sinceMs = runningMs(this.#options.clock);
    }
    entry.recipient = undefined;
    this.#count(entry, []);
    if (this.#waiters.size > 0) this.#checkAfter(0);
  }

  /** Replaces what the claim counts. */
  #count(entry: Entry, spans: readonly Span[]): void {
    const { connection } = entry;
    this.#buffersOf(entry).remove(entry.spans);
    entry.isSpare = false;
    connection.bytes -= entry.addedBytes;
    assert(connection.bytes >= 0, 'a connection has released more bytes than it had');
    entry.spans = spans;
    entry.bytes = spans.reduce((sum, { bytes }) => sum + bytes, 0);
    entry.addedBytes = this.#buffers.add(spans);
    connection.bytes += entry.addedBytes;
    this.#entries.delete(entry);
    if (entry.bytes === 0) return;
    entry.sinceMs = runningMs(this.#options.clock);
    this.#entries.add(entry);
  }
}

function sizeClassOf(bytes: number): Size {
  if (bytes <= smallBytesMax) return 'small';
  return bytes <= ordinaryBufferBytesMax ? 'ordinary' : 'large';
}

function hasRead({ entry }: Waiter): boolean {
  return entry.connection.allowanceBytes > firstAllowanceBytes;
}

function needsLongPatience({ recipient, bytes }: Entry): boolean {
  return recipient === undefined || sizeClassOf(bytes) === 'large';
}

function notTaken(): DomainError {
  const text = 'the client is not reading its response, and other calls need the memory (see limits.answer-bytes)';
  return new LimitExceeded(text, { setting: 'limits.answer-bytes' });
}
