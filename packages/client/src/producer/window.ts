/**
 * Tracks one partition's batches that are sent but not settled, and decides what an idempotent producer may do with
 * them. It is pure: the sender reports events and asks what may be sent.
 *
 * An entry is `sent` (in flight) or `waiting` (for a retry). A batch gets its sequence numbers when it is first sent.
 * While any entry waits, nothing new is sent and retries go out one at a time from the front. That preserves order, and
 * the broker always sees the next sequence (as in Kafka's KIP-98 and its client's Sender).
 *
 * The identity (producer ID and epoch) breaks when its sequence cannot continue: either a batch was permanently refused
 * after later ones were numbered, or the broker lacks what preceded the first entry. Once every request has returned,
 * the waiting batches are renumbered from 0 under the next identity.
 *
 * Only batches that can never be stored under the broken identity are sent again: one whose every attempt was refused,
 * and all later ones, since the broker accepts no gaps. An earlier batch with an unknown outcome may be in the log, or
 * may still get there along with an abandoned batch until the next identity has written. It is failed rather than
 * duplicated. (Kafka's producer resends it, and trusts that no request is that late.)
 *
 * A batch that is split continues as two that share its sequence numbers, so they are what the broker expects and later
 * batches keep their numbers. If an attempt of the whole batch is still in flight, either it or the halves are refused.
 *
 * Invariants: while the identity is intact, entries are in sequence order without gaps. No batch is first sent
 * `maxInFlight` or more batches ahead of the oldest unsettled one, even if those between have settled: a broker
 * recognizes only its last five, so a retry of the oldest must never find five newer ones stored.
 */
import { assert, DomainError } from '@fleetmq/shared';
import { isOutcomeUnknown } from '../rpc/errors.ts';

export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/**
 * This is a class because V8 allocates all objects of a literal in its old generation once many of them have survived a
 * collection, as they do in a burst. Each entry would then keep its batch and its promises until a full garbage collection.
 */
export class WindowEntry<Batch> {
  readonly batch: Batch;
  readonly recordCount: number;
  /** Increases with each batch of the partition, and is never reset. */
  ordinal: number;
  identity: ProducerIdentity | undefined;
  baseSequence = 0;
  state: 'sent' | 'waiting' = 'sent';
  attempts = 1;
  /** A waiting entry is not sent before this time. */
  retryAtMs = 0;
  /** Some attempt may have been written. */
  outcomeUnknown = false;
  lastError: DomainError | undefined;

  constructor(batch: Batch, recordCount: number, ordinal: number) {
    this.batch = batch;
    this.recordCount = recordCount;
    this.ordinal = ordinal;
  }
}

export interface WindowOptions {
  /** 1 to 5: brokers remember the last five batches of a producer. */
  readonly maxInFlight: number;
  readonly idempotent: boolean;
}

const sequenceModulus = 2 ** 31;

export class InFlightWindow<Batch> {
  readonly #options: WindowOptions;
  readonly #entries: WindowEntry<Batch>[] = [];
  #identity: ProducerIdentity | undefined;
  #nextSequence = 0;
  #nextOrdinal = 0;
  /** Whether the broker is missing the batches before the first entry. */
  #isCutOff = false;
  /** The ordinal of the first permanently rejected batch that left a sequence gap. No later batch can be stored. */
  #gapAt = Number.POSITIVE_INFINITY;

  constructor(options: WindowOptions) {
    assert(
      Number.isInteger(options.maxInFlight) && options.maxInFlight >= 1 && options.maxInFlight <= 5,
      `maxInFlight is ${options.maxInFlight}, expected 1 to 5`,
    );
    this.#options = options;
  }

  get size(): number {
    return this.#entries.length;
  }

  get entries(): readonly WindowEntry<Batch>[] {
    return this.#entries;
  }

  get identity(): ProducerIdentity | undefined {
    return this.#identity;
  }

  /** Whether a new identity is needed and it is safe to `adopt` one. */
  get needsIdentity(): boolean {
    if (!this.#options.idempotent) return false;
    if (this.#identity === undefined) return true;
    return this.#isBroken && !this.#hasSent();
  }

  /** The current identity if its sequence is broken, and otherwise undefined. */
  get brokenIdentity(): ProducerIdentity | undefined {
    return this.#isBroken ? this.#identity : undefined;
  }

  /** Switches to a new identity, and returns the entries that had to be abandoned. */
  adopt(identity: ProducerIdentity): WindowEntry<Batch>[] {
    assert(this.needsIdentity, 'an identity comes when none is needed');
    const unsafe = this.#takeUnsafe();
    this.#identity = identity;
    this.#isCutOff = false;
    this.#gapAt = Number.POSITIVE_INFINITY;
    this.#nextSequence = 0;
    for (const entry of this.#entries) {
      entry.outcomeUnknown = false;
      this.#number(entry);
    }
    return unsafe;
  }

  /** Whether a new batch may be sent now, if `others` new batches are sent before it. */
  canTake(others = 0): boolean {
    const oldest = this.#entries[0]?.ordinal ?? this.#nextOrdinal;
    if (this.#nextOrdinal + others - oldest >= this.#options.maxInFlight) return false;
    if (this.#hasWaiting()) return false;
    return !this.#options.idempotent || (this.#identity !== undefined && !this.#isBroken);
  }

  /** Adds a batch in the `sent` state. */
  take(batch: Batch, recordCount: number): WindowEntry<Batch> {
    assert(this.canTake(), 'the window takes no batch now');
    const entry = new WindowEntry(batch, recordCount, this.#nextOrdinal++);
    this.#number(entry);
    this.#entries.push(entry);
    return entry;
  }

  /** Returns the entry to `resend` now, or undefined if none is due or other requests are still in flight. */
  dueRetry(nowMs: number): WindowEntry<Batch> | undefined {
    const first = this.#entries[0];
    if (first === undefined || first.state !== 'waiting' || first.retryAtMs > nowMs || this.#hasSent())
      return undefined;
    return !this.#isBroken && (!this.#options.idempotent || this.#identity !== undefined) ? first : undefined;
  }

  /** When `dueRetry` can next return an entry, or undefined if that depends on an event rather than on time. */
  get nextRetryMs(): number | undefined {
    const first = this.#entries[0];
    return first?.state === 'waiting' && !this.#hasSent() && !this.#isBroken ? first.retryAtMs : undefined;
  }

  resend(entry: WindowEntry<Batch>): void {
    assert(entry.state === 'waiting' && this.#entries[0] === entry, 'only the first waiting entry is sent again');
    entry.state = 'sent';
    entry.attempts++;
  }

  /** Records that the batch was written. */
  succeed(entry: WindowEntry<Batch>): void {
    this.#remove(entry);
  }

  /**
   * Records a failed attempt. Returns true if the entry is abandoned, and otherwise schedules a retry for `retryAtMs`.
   * `isFinal` means that there is no time left for another attempt.
   */
  fail(
    entry: WindowEntry<Batch>,
    error: DomainError,
    next: { readonly retryAtMs: number; readonly isFinal: boolean },
  ): boolean {
    entry.lastError = error;
    if (isOutcomeUnknown(error)) entry.outcomeUnknown = true;
    entry.retryAtMs = next.retryAtMs;
    const isOfSequence = this.#options.idempotent && isSequenceError(error);
    if (next.isFinal || !(error.retriable || isOfSequence)) {
      this.#drop(entry);
      return true;
    }
    entry.state = 'waiting';
    if (isOfSequence && this.#entries[0] === entry) this.#isCutOff = true;
    return false;
  }

  /**
   * Replaces a rejected batch with two waiting halves, the first of which has `recordCount` records. Both get
   * `lastError`, and both have an unknown outcome if the whole batch had one.
   */
  halve(
    entry: WindowEntry<Batch>,
    [first, second]: readonly [Batch, Batch],
    recordCount: number,
    lastError: DomainError,
  ): void {
    const at = this.#entries.indexOf(entry);
    assert(at >= 0 && entry.state === 'sent', 'only what has come back is halved');
    for (const later of this.#entries.slice(at + 1)) later.ordinal++;
    if (this.#gapAt > entry.ordinal) this.#gapAt++;
    this.#nextOrdinal++;
    const whole = { ...entry, state: 'waiting' as const, attempts: 0, retryAtMs: 0, lastError };
    const before = { ...whole, batch: first, recordCount };
    const behind = {
      ...whole,
      batch: second,
      recordCount: entry.recordCount - recordCount,
      ordinal: entry.ordinal + 1,
      baseSequence: sequenceAfter(before),
    };
    this.#entries.splice(at, 1, before, behind);
  }

  /** Abandons a waiting entry. */
  expire(entry: WindowEntry<Batch>): void {
    assert(entry.state === 'waiting', 'an entry expires only while no request is under way');
    this.#drop(entry);
  }

  #drop(entry: WindowEntry<Batch>): void {
    this.#remove(entry);
    if (!this.#options.idempotent || entry.outcomeUnknown) return;
    // Only the last batch's sequence numbers can be reused. A later, abandoned batch may still be in flight, and the
    // broker would accept it after this one's replacement.
    if (this.#nextSequence === sequenceAfter(entry)) this.#nextSequence = entry.baseSequence;
    else this.#gapAt = Math.min(this.#gapAt, entry.ordinal);
  }

  get #isBroken(): boolean {
    return this.#isCutOff || this.#gapAt < (this.#entries[0]?.ordinal ?? this.#nextOrdinal);
  }

  /** Removes and returns the entries that may be stored under the broken identity. */
  #takeUnsafe(): WindowEntry<Batch>[] {
    const safeFrom = this.#entries.findIndex(({ ordinal, outcomeUnknown }) => !outcomeUnknown || ordinal > this.#gapAt);
    return this.#entries.splice(0, safeFrom < 0 ? this.#entries.length : safeFrom);
  }

  #number(entry: WindowEntry<Batch>): void {
    if (!this.#options.idempotent) return;
    entry.identity = this.#identity;
    entry.baseSequence = this.#nextSequence;
    this.#nextSequence = sequenceAfter(entry);
  }

  #remove(entry: WindowEntry<Batch>): void {
    const at = this.#entries.indexOf(entry);
    assert(at >= 0, 'an entry is settled twice');
    this.#entries.splice(at, 1);
  }

  #hasSent(): boolean {
    return this.#entries.some(({ state }) => state === 'sent');
  }

  #hasWaiting(): boolean {
    return this.#entries.some(({ state }) => state === 'waiting');
  }
}

function sequenceAfter({ baseSequence, recordCount }: WindowEntry<unknown>): number {
  return (baseSequence + recordCount) % sequenceModulus;
}

function isSequenceError({ code }: DomainError): boolean {
  return code === 'OUT_OF_ORDER_SEQUENCE' || code === 'UNKNOWN_PRODUCER';
}

/**
 * Returns the error for the caller. A batch that may have been written gets a TIMEOUT with an unknown outcome, which is
 * not retriable because the broker would treat resent records as new. Sequence errors are internal to the producer, so
 * a batch that was blocked by an earlier failed one gets NOT_AVAILABLE.
 */
export function finalError(entry: WindowEntry<unknown>, error: DomainError): DomainError {
  if (entry.outcomeUnknown) {
    const text = `the outcome of the write is unknown; last error: ${error.code}: ${error.message}`;
    return new DomainError('TIMEOUT', text, { retriable: false, cause: error });
  }
  if (entry.identity === undefined || !isSequenceError(error)) return error;
  const text = `not written before the deadline, because earlier records were not written either: ${error.message}`;
  return new DomainError('NOT_AVAILABLE', text, { cause: error });
}
