/**
 * A consumer's progress in one partition. Pure. It tracks four offsets: `fetched` is the next one to request,
 * `delivered` is the next one for the application (the records between them are buffered), `settled` ends the processed
 * records, and `kept` ends the committed ones. A generation ties buffered batches to the state in which they were
 * fetched. A seek, a pause or a reset starts a new generation and drops older batches, except that a short pause
 * carries its batches over.
 *
 * Invariants: settled <= delivered <= fetched, and only `moveTo` and `rewind` decrease them. A batch is accepted only
 * if it extends past `fetched`, so each offset is delivered once, across any number of reconnects. The partition is
 * finished when delivered >= end.
 */
import { assert, type DomainError, type Offset, toOffset } from '@fleetmq/shared';
import { LazyAbortController } from '../rpc/signals.ts';
import type { Cut } from './cut.ts';

export class PartitionProgress {
  readonly topic: string;
  readonly partition: number;
  /** The ID of the topic that the offsets belong to, or empty if unknown. A recreated topic is not read with them. */
  readonly topicId: string;
  #fetched: number;
  #delivered: number;
  #settled: number;
  #handed: number;
  #kept: number;
  #hands = 0;
  #waiting: (() => void)[] = [];
  /** The exclusive end offset, or undefined to read indefinitely. */
  end: number | undefined;
  /** With `onlyKeys`, only the records between these are delivered. */
  startCut: Cut | undefined;
  endCut: Cut | undefined;
  /** With `onlyKeys`, the server reports at once that it has passed this offset, instead of with a heartbeat. */
  awaited = 0;
  isPaused = false;
  /** Whether the partition was paused recently and is still being fetched. */
  isParked = false;
  /** Whether fetching is temporarily suspended, independently of any pause. */
  isHeldBack = false;
  /** Increases whenever buffered batches become stale. Each batch records the generation that it was fetched in. */
  generation = 0;
  /** Increases with every seek or reset. Records delivered before it must not advance the settled offset. */
  jumps = 0;
  readonly #stopping = new LazyAbortController();
  readonly #interrupting = new LazyAbortController();
  /**
   * The consumer no longer waits for this partition's handlers, so a handler that returns now may have stopped early.
   */
  isAbandoned = false;
  /** Increases whenever the partition needs a new subscription: after a change of position or an error. */
  subscription = 0;
  /** The earliest time for a retry after an error, on the monotonic clock. */
  retryAtMs = 0;
  /** The number of errors since the last successful response. */
  failures = 0;
  /** `run` sets it: the offset after the furthest record whose handler has started, or 0 if none has. */
  started: number | undefined;
  /** The offset after the last committed record, as last reported by the leader. */
  highWatermark = 0;
  /** The end of the log at which reading started. The first delivery clears it. */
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

  /** The next offset to fetch. */
  get fetched(): Offset {
    return this.#fetched as Offset;
  }

  /** The next offset to deliver. */
  get position(): Offset {
    return this.#delivered as Offset;
  }

  /**
   * How far the application has seen the partition. Under `run`, the position also covers records that are only queued.
   */
  get received(): number {
    return this.started === undefined ? this.#delivered : Math.max(this.#settled, this.started);
  }

  /** All offsets below this one may be committed. */
  get settled(): Offset {
    return this.#settled as Offset;
  }

  /** The offset after the last delivered record. The position may be higher, past offsets without records. */
  get handed(): Offset {
    return this.#handed as Offset;
  }

  /** All offsets below this one are committed, or precede the start position. */
  get kept(): Offset {
    return this.#kept as Offset;
  }

  /** Whether any delivered records are uncommitted. */
  get isOwed(): boolean {
    return this.#handed > this.#kept;
  }

  /** The distance from the position to the last reported high watermark. */
  get lag(): number {
    return Math.max(0, this.highWatermark - this.#delivered);
  }

  get isFetched(): boolean {
    return this.end !== undefined && this.#fetched >= this.end;
  }

  get isFinished(): boolean {
    return this.end !== undefined && this.#delivered >= this.end;
  }

  /** Moves to this offset, and discards everything fetched. */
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
    this.startCut = undefined;
    this.retryAtMs = 0;
  }

  /** Suspends delivery. The caller must carry the fetched batches over to the new generation. */
  park(): void {
    this.generation++;
    this.isPaused = true;
    this.isParked = true;
  }

  /** Discards the records that were fetched but not delivered. */
  rewind(): void {
    this.isParked = false;
    this.generation++;
    this.subscription++;
    this.#fetched = this.#delivered;
  }

  /**
   * Accepts a batch with the offsets [base, end), and returns false if it holds nothing new. It may start below the
   * next offset, in which case its first records are skipped, or above it if compaction removed records.
   */
  take(base: number, end: number): boolean {
    assert(end > base, `a batch of ${base} to ${end} is empty`);
    return this.skipTo(end);
  }

  /** Advances the fetch offset, because the server has no more records before it. Returns false if it did not move. */
  skipTo(offset: number): boolean {
    if (offset <= this.#fetched) return false;
    this.#fetched = offset;
    return true;
  }

  /** Marks the offsets below `offset` as delivered. `handed` is the offset after their last record, or 0 if none. */
  deliver(offset: number, handed: number = offset): void {
    assert(offset <= this.#fetched, `offset ${offset} is delivered before it is fetched`);
    if (offset > this.#delivered) this.#delivered = offset;
    if (handed > this.#handed) this.#handed = handed;
    this.origin = undefined;
  }

  /** Marks the offsets below `offset` as committed. */
  keep(offset: number): void {
    if (offset > this.#kept) this.#kept = offset;
  }

  /** Marks the offsets below `offset` as processed. The default is everything delivered. */
  settle(offset: number = this.#delivered): void {
    assert(offset <= this.#delivered, `offset ${offset} is settled before it is delivered`);
    if (offset > this.#settled) this.#settled = offset;
  }

  /** Skips offsets that hold no records. They count as processed if everything before them does. */
  pass(offset: number): void {
    const isSettled = this.#settled === this.#delivered;
    this.deliver(offset, 0);
    if (isSettled) this.settle();
  }

  /** Aborts when the consumer stops reading the partition. */
  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  get isStopped(): boolean {
    return this.#stopping.isAborted;
  }

  /** Stops delivery permanently. */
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

  /** Records that the application is working on this partition's records. Each call needs a matching `letGo`. */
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

  /** Resolves when the application holds none of this partition's records. */
  async free(): Promise<void> {
    if (this.#hands > 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }
}

/** Where a consumer stops. An offset or a `Date` is exclusive: the consumer stops before it. */
export type Until = 'end' | number | Date | { readonly count: number };

/** Returns the number of records to read, which is Infinity unless `until` is a count. */
export function countOf(until: Until | undefined): number {
  return typeof until === 'object' && 'count' in until ? until.count : Number.POSITIVE_INFINITY;
}
