/**
 * A consumer's progress in one partition. Pure. It tracks four offsets: `fetched` is the next one to request, `delivered` is
 * the next one for the application (the records between them are buffered), `settled` ends the processed records, and `kept`
 * ends the committed ones. A generation ties buffered batches to the state in which they were fetched. A seek, a pause or a
 * reset starts a new generation and drops older batches, except that a short pause carries its batches over.
 *
 * Invariants: settled <= delivered <= fetched, and only `moveTo` and `rewind` decrease them. A batch is accepted only if it
 * extends past `fetched`, so each offset is delivered once, across any number of reconnects. The partition is finished when
 * delivered >= end.
 */
import { assert, type DomainError, type Offset, toOffset } from '@fleetmq/shared';
import { LazyAbortController } from './signals.ts';

export class PartitionProgress {
  readonly topic: string;
  readonly partition: number;
  /** Of the topic that the offsets are of: one that is made anew under the name is not read on. Empty: not known. */
  readonly topicId: string;
  #fetched: number;
  #delivered: number;
  #settled: number;
  #handed: number;
  #kept: number;
  #hands = 0;
  #waiting: (() => void)[] = [];
  /** First offset that is not wanted any more; undefined: no end. */
  end: number | undefined;
  isPaused = false;
  /** Paused a moment ago, and still fetched. */
  isParked = false;
  /** Nothing is fetched of it for the moment, whether it is paused or not. */
  isHeldBack = false;
  /** Rises with every jump: ties buffered batches to the state that they were fetched under. */
  generation = 0;
  /** Rises with every jump to another place: what was handed over before it says nothing of what is settled since. */
  jumps = 0;
  readonly #stopping = new LazyAbortController();
  readonly #interrupting = new LazyAbortController();
  /** The consumer no longer waits for this partition's handlers, so a handler that returns now may have stopped early. */
  isAbandoned = false;
  /** Rises when the partition must be subscribed to anew: after a jump, and after an error. */
  subscription = 0;
  /** Not asked for before this time (after an error), on the monotonic clock. */
  retryAtMs = 0;
  /** Errors since the last answer. */
  failures = 0;
  /** `run` sets it: the offset after the furthest record whose handler has started, or 0 if none has. */
  started: number | undefined;
  /** Offset after the last committed record, as far as the leader has said. */
  highWatermark = 0;
  /** The end of the log that the caller began at, until a record has been handed over. */
  origin: 'earliest' | 'latest' | undefined;

  constructor(topic: string, partition: number, start: number, origin?: 'earliest' | 'latest', topicId = '') {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.#fetched = toOffset(start);
    this.#delivered = this.#fetched;
    this.#settled = this.#fetched;
    this.#handed = this.#fetched;
    this.#kept = this.#fetched;
    this.origin = origin;
  }

  /** The next offset to ask for. */
  get fetched(): Offset {
    return this.#fetched as Offset;
  }

  /** The next offset that the caller gets. */
  get position(): Offset {
    return this.#delivered as Offset;
  }

  /** How far the application has seen the partition. Under `run`, the position also covers records that are only queued. */
  get received(): number {
    return this.started === undefined ? this.#delivered : Math.max(this.#settled, this.started);
  }

  /** All below it may be committed. */
  get settled(): Offset {
    return this.#settled as Offset;
  }

  /** Behind the last record that the caller got; the position may be further, where no records were. */
  get handed(): Offset {
    return this.#handed as Offset;
  }

  /** Everything below it counts as done: it is committed, or lies before the place where the reading began. */
  get kept(): Offset {
    return this.#kept as Offset;
  }

  /** The caller got records that do not count as done. */
  get isOwed(): boolean {
    return this.#handed > this.#kept;
  }

  /** Records behind the position that are committed, as far as the leader has said. */
  get lag(): number {
    return Math.max(0, this.highWatermark - this.#delivered);
  }

  get isFetched(): boolean {
    return this.end !== undefined && this.#fetched >= this.end;
  }

  get isFinished(): boolean {
    return this.end !== undefined && this.#delivered >= this.end;
  }

  /** Goes on at this offset; forgets what was fetched. */
  moveTo(offset: number, origin?: 'earliest' | 'latest'): void {
    this.#fetched = toOffset(offset);
    this.#delivered = this.#fetched;
    this.#settled = this.#fetched;
    this.#handed = this.#fetched;
    this.#kept = this.#fetched;
    this.started &&= 0;
    this.generation++;
    this.jumps++;
    this.subscription++;
    this.origin = origin;
    this.retryAtMs = 0;
  }

  /** Hands over nothing more for now. What is fetched has to be kept under the new generation. */
  park(): void {
    this.generation++;
    this.isPaused = true;
    this.isParked = true;
  }

  /** Forgets what is fetched and not delivered. */
  rewind(): void {
    this.isParked = false;
    this.generation++;
    this.subscription++;
    this.#fetched = this.#delivered;
  }

  /**
   * A batch of offsets [base, end) has come. False: it holds nothing new. It may begin below the next offset (then its first
   * records are skipped) or above it, where records were compacted away.
   */
  take(base: number, end: number): boolean {
    assert(end > base, `a batch of ${base} to ${end} is empty`);
    return this.skipTo(end);
  }

  /** The server says that nothing more lies before this offset. False: that was known. */
  skipTo(offset: number): boolean {
    if (offset <= this.#fetched) return false;
    this.#fetched = offset;
    return true;
  }

  /** Offsets below `offset` have been handed over; `handed` is behind the last record among them, or 0 if there was none. */
  deliver(offset: number, handed: number = offset): void {
    assert(offset <= this.#fetched, `offset ${offset} is delivered before it is fetched`);
    if (offset > this.#delivered) this.#delivered = offset;
    if (handed > this.#handed) this.#handed = handed;
    this.origin = undefined;
  }

  /** Everything below `offset` counts as done from now on. */
  keep(offset: number): void {
    if (offset > this.#kept) this.#kept = offset;
  }

  /** The caller has done with everything below `offset`; by default with all that it got. */
  settle(offset: number = this.#delivered): void {
    assert(offset <= this.#delivered, `offset ${offset} is settled before it is delivered`);
    if (offset > this.#settled) this.#settled = offset;
  }

  /** Nothing to hand over lies before `offset`: who has done with all that came before has done with that, too. */
  pass(offset: number): void {
    const isSettled = this.#settled === this.#delivered;
    this.deliver(offset, 0);
    if (isSettled) this.settle();
  }

  /** Aborts when it is not read any more. */
  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  get isStopped(): boolean {
    return this.#stopping.isAborted;
  }

  /** Nothing more of it is handed over, for good. */
  stop(): void {
    this.rewind();
    this.#stopping.abort();
  }

  /** The signal that this partition's handlers receive. */
  get interrupted(): AbortSignal {
    return this.#interrupting.signal;
  }

  /** Asks running handlers to stop. A record whose handler still returns counts as processed. */
  interrupt(reason: DomainError): void {
    this.#interrupting.abort(reason);
  }

  /** Asks running handlers to stop. Their records are redelivered whatever they do. */
  abandon(reason: DomainError): void {
    this.isAbandoned = true;
    this.interrupt(reason);
  }

  /** The caller has records of it in hand, until as many `letGo`. */
  hold(): void {
    this.#hands++;
  }

  letGo(): void {
    if (--this.#hands > 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }

  get isFree(): boolean {
    return this.#hands === 0;
  }

  /** Resolves when the caller has no record of it in hand. */
  async free(): Promise<void> {
    if (this.#hands > 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }
}

/** Where a consumer stops. An offset or a `Date` is exclusive: the consumer stops before it. */
export type Until = 'end' | number | Date | { readonly count: number };

/** How many records are wanted: Infinity when `until` is no count. */
export function countOf(until: Until | undefined): number {
  return typeof until === 'object' && 'count' in until ? until.count : Number.POSITIVE_INFINITY;
}
