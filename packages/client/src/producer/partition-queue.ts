/**
 * One partition's open batch, its closed batches, and the window of those in flight. Records leave in arrival order, so
 * a closed batch that is not packed yet holds up the later ones.
 *
 * The open batch is closed when it is full, its linger time is over, a flush is requested, or the sender skips the
 * linger. While the window is full, it keeps growing instead. The producer's budget limits all queues together.
 */
import { BatchBuilder } from '@fleetmq/record';
import { type BufferPool, type Clock, DomainError, Ring } from '@fleetmq/shared';
import { type OutgoingRecord, ProducerBatch } from './batch.ts';
import type { Space } from './budget.ts';
import type { Packer } from './packer.ts';
import { finalError, InFlightWindow, type WindowEntry } from './window.ts';

export interface QueueOptions {
  readonly batchBytes: number;
  readonly batchRecords: number;
  /** The size limit for a record that exceeds `batchBytes`, which gets a batch of its own. */
  readonly recordBytesMax: number;
  readonly lingerMs: number;
  readonly deliveryTimeoutMs: number;
  readonly maxInFlight: number;
  readonly idempotent: boolean;
  readonly packer: Packer;
  /** Called when a batch has been packed in the background, and may be ready to send. */
  readonly onPacked: (queue: PartitionQueue) => void;
  /** Called when `isHeldUp` becomes true. */
  readonly onHeldUp: (queue: PartitionQueue) => void;
  readonly clock: Clock;
  /** Supplies the memory for batches. */
  readonly buffers: Pick<BufferPool, 'take'>;
}

/** An open batch counts as held up this long after its linger time ends. */
const heldUpAfterMs = 250;
/** A partition counts as stalled if a batch is unsettled this long after its linger time. */
const stalledAfterMs = 1000;

export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  readonly window: InFlightWindow<ProducerBatch>;
  /** Nothing is sent before this time; set by the sender while there is no leader. */
  blockedUntilMs = 0;
  blockedAttempts = 0;
  readonly #options: QueueOptions;
  readonly #closed: Ring<ProducerBatch> = new Ring(2 ** 31);
  #batchBytes: number;
  #open: ProducerBatch | undefined;
  #spare: BatchBuilder | undefined;
  #isFlushing = false;
  #isHeldUp = false;

  constructor(topic: string, partition: number, options: QueueOptions) {
    this.topic = topic;
    this.partition = partition;
    this.#options = options;
    this.#batchBytes = options.batchBytes;
    this.window = new InFlightWindow({ maxInFlight: options.maxInFlight, idempotent: options.idempotent });
  }

  get isIdle(): boolean {
    return this.#open === undefined && this.#closed.size === 0 && this.window.size === 0;
  }

  get hasUnsent(): boolean {
    return this.#open !== undefined || this.#closed.size > 0;
  }

  get isBetweenBatches(): boolean {
    return this.#open === undefined;
  }

  /** Sets the size limit for subsequent batches. */
  limitBatches(batchBytes: number): void {
    if (batchBytes === this.#batchBytes) return;
    this.#batchBytes = batchBytes;
    this.#spare = undefined;
  }

  /** Whether this record would open a new batch; a sticky partitioner then moves on. */
  opensBatchWith({ key, value, headerBytes, isUndated = false }: OutgoingRecord): boolean {
    const open = this.#open;
    return (
      open === undefined ||
      open.byteLength >= this.#batchBytes ||
      open.isUndated !== isUndated ||
      !open.hasRoomFor(key?.length ?? 0, value?.length ?? 0, headerBytes)
    );
  }

  /**
   * Appends a record to the open batch or a new one, and returns that batch. `isAwaited` means that the caller holds a
   * promise for it. Throws RECORD_TOO_LARGE above `recordBytesMax`.
   */
  append(record: OutgoingRecord, isAwaited: boolean): ProducerBatch {
    if (this.opensBatchWith(record)) {
      if (this.#open !== undefined) this.#closeOpen();
      const recordBytes = (record.key?.length ?? 0) + (record.value?.length ?? 0) + record.headerBytes;
      this.#open = this.#newBatch(recordBytes, this.#options.clock.monotonicMs());
      this.#isFlushing = false;
    }
    const batch = this.#open as ProducerBatch;
    try {
      batch.append(record, isAwaited);
      return batch;
    } finally {
      if (batch.recordCount === 0) this.#open = undefined;
    }
  }

  /** Makes the open batch skip its remaining linger time. */
  flush(): void {
    this.#isFlushing = this.#open !== undefined;
  }

  get openedAtMs(): number | undefined {
    return this.#open?.createdAtMs;
  }

  /** When the open batch is due, on the monotonic clock. */
  get openDueMs(): number | undefined {
    return this.#open === undefined
      ? undefined
      : this.#isFlushing
        ? 0
        : this.#open.createdAtMs + this.#options.lingerMs;
  }

  /** Whether the open batch is long overdue, in which case keyless records should go to another partition. */
  get isHeldUp(): boolean {
    return this.#isHeldUp;
  }

  isStalled(nowMs: number): boolean {
    const oldest = this.window.entries[0]?.batch ?? this.#closed.peek() ?? this.#open;
    return oldest !== undefined && nowMs - oldest.createdAtMs >= this.#options.lingerMs + stalledAfterMs;
  }

  holdsLessThan({ bytes, records }: Space): boolean {
    for (const { cost, recordCount } of this.batches()) {
      bytes -= cost;
      records -= recordCount;
      if (bytes <= 0 || records <= 0) return false;
    }
    return true;
  }

  /** Updates `isHeldUp` after all sendable batches have been sent, and returns when to check again. */
  watchOpen(nowMs: number): number {
    const { lingerMs, onHeldUp } = this.#options;
    const lateAtMs = (this.#open?.createdAtMs ?? Number.POSITIVE_INFINITY) + lingerMs + heldUpAfterMs;
    const wasHeldUp = this.#isHeldUp;
    this.#isHeldUp = lateAtMs <= nowMs;
    if (this.#isHeldUp && !wasHeldUp) onHeldUp(this);
    return this.#isHeldUp ? Number.POSITIVE_INFINITY : lateAtMs;
  }

  /**
   * Returns the next batch to send (or to reject, if it has a `failure`), if one is due and packed. It stays at the
   * front until `shiftReady`.
   */
  peekReady(nowMs: number, skipsLinger: boolean): ProducerBatch | undefined {
    const first = this.#closed.peek();
    if (first?.isPacked === true) return first;
    if (!this.#isOpenDue(nowMs, skipsLinger)) return undefined;
    this.#closeOpen();
    const next = this.#closed.peek();
    return next?.isPacked === true ? next : undefined;
  }

  /** Whether to close the open batch. Batches that are still being packed take window slots before it does. */
  #isOpenDue(nowMs: number, skipsLinger: boolean): boolean {
    if (this.#open === undefined || !this.canTakeOpen) return false;
    const isFull = this.#open.byteLength >= this.#batchBytes;
    return skipsLinger || isFull || (this.openDueMs as number) <= nowMs;
  }

  /** Whether the window has room for the open batch and everything before it. */
  get canTakeOpen(): boolean {
    return this.window.canTake(this.#closed.size);
  }

  shiftReady(): void {
    this.#closed.shift();
  }

  /** Every batch that is not settled, oldest first. */
  *batches(): Generator<ProducerBatch> {
    for (const { batch } of this.window.entries) yield batch;
    yield* this.unsent();
  }

  /** The batches that were never sent, oldest first. */
  *unsent(): Generator<ProducerBatch> {
    for (let i = 0; i < this.#closed.size; i++) yield this.#closed.at(i) as ProducerBatch;
    if (this.#open !== undefined) yield this.#open;
  }

  /** Removes and returns the oldest unsent batch if its deadline has passed. */
  takeExpired(nowMs: number): ProducerBatch | undefined {
    const first = this.#closed.peek() ?? this.#open;
    if (first === undefined || first.deadlineMs > nowMs) return undefined;
    if (first === this.#open) this.#open = undefined;
    else this.#closed.shift();
    return first;
  }

  /** Removes and returns the oldest unsent batch. */
  takeUnsent(): ProducerBatch | undefined {
    return this.takeExpired(Number.POSITIVE_INFINITY);
  }

  /**
   * Replaces a refused batch with its halves. Returns false if it has one record, or the refusal applies to all of
   * them.
   */
  halve(entry: WindowEntry<ProducerBatch>, refusal: DomainError): boolean {
    const { packer } = this.#options;
    // A timestamp is the only fault of a single record that brokers refuse with this code, so equal timestamps mean
    // that every record would be refused. A producer with a wrong clock should not spend two requests on each to learn
    // that.
    if (refusal.code === 'INVALID_REQUEST') {
      const times = new Set(packer.unpack(entry.batch)?.map(({ timestampMs }) => timestampMs));
      if (times.size === 1) return false;
    }
    const halves = packer.halve(entry.batch);
    if (halves === undefined) return false;
    // Callers get this error if the halves expire before they are sent.
    const text = `the deadline passed while a refused batch was being split and resent: ${refusal.message}`;
    const unsent = new DomainError('NOT_AVAILABLE', text, { cause: refusal });
    this.window.halve(entry, [halves.first, halves.second], halves.first.recordCount, unsent);
    return true;
  }

  /** Closes the open batch, and returns whether all batches are packed and none is in flight. */
  seal(): boolean {
    if (this.#open !== undefined) this.#closeOpen();
    const isInFlight = this.window.entries.some(({ state }) => state === 'sent');
    return !isInFlight && [...this.unsent()].every(({ isPacked }) => isPacked);
  }

  /** Fails every batch that is not in flight. */
  abandon(error: DomainError, onSettled: (batch: ProducerBatch, error: DomainError) => void): void {
    for (const entry of [...this.window.entries]) {
      if (entry.state !== 'waiting') continue;
      this.window.expire(entry);
      onSettled(entry.batch, finalError(entry, error));
    }
    for (let batch = this.takeUnsent(); batch !== undefined; batch = this.takeUnsent()) {
      onSettled(batch, batch.failure ?? error);
    }
  }

  #newBatch(recordBytes: number, nowMs: number): ProducerBatch {
    const { topic, partition } = this;
    const { batchRecords, recordBytesMax, deliveryTimeoutMs, buffers } = this.#options;
    const batchBytes = this.#batchBytes;
    const isLarge = recordBytes + 64 > batchBytes;
    let builder = isLarge ? undefined : this.#spare;
    if (builder === undefined) {
      builder = new BatchBuilder({
        recordBytesMax: isLarge ? recordBytesMax : batchBytes,
        recordsMax: batchRecords,
        // A builder remembers the size of its recent batches, so only a producer of small batches starts this small.
        initialBytes: 512,
        buffers,
      });
    } else {
      this.#spare = undefined;
    }
    return new ProducerBatch({ topic, partition, nowMs, deliveryTimeoutMs }, builder);
  }

  #closeOpen(): void {
    const batch = this.#open as ProducerBatch;
    const { packer, onPacked } = this.#options;
    const builder = batch.close();
    if (builder.recordBytesMax === this.#batchBytes) this.#spare = builder;
    this.#open = undefined;
    this.#closed.push(batch);
    packer.pack(batch, () => onPacked(this));
  }
}
