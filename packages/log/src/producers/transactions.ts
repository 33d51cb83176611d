/**
 * Tracks a log's open and aborted transactions, and its last stable offset, below which all are decided. Like all
 * producer state, this is derived from the frames, so replicas agree with each other and across restarts.
 *
 * A transaction starts with its first batch and ends with its marker (record/src/marker.ts). A marker above the high
 * watermark can still be truncated, so readers treat its transaction as open.
 *
 * Invariant: the last stable offset never exceeds the high watermark, and neither decreases.
 *
 * Sources: KIP-98 and Kafka's ProducerStateManager.
 */

import { attribute } from '@fleetmq/record';
import type { WireReader, WireWriter } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared';

export interface OpenTransaction {
  readonly producerId: bigint;
  /** The epoch of the transaction's batches. Its marker has a higher one. */
  readonly producerEpoch: number;
  readonly firstOffset: number;
}

export interface EndedTransaction extends OpenTransaction {
  readonly markerOffset: number;
}

interface TransactionalBatch {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly attributes: number;
}

export class TransactionIndex {
  /** The open transactions, ordered by first offset. */
  readonly #open = new Map<bigint, OpenTransaction>();
  /** The aborted transactions. Like `#unsettled`, they are ordered by marker offset. */
  #aborted: EndedTransaction[] = [];
  /** The committed or aborted transactions whose marker may still be above the high watermark. */
  #unsettled: EndedTransaction[] = [];

  get isEmpty(): boolean {
    return this.#open.size + this.#aborted.length + this.#unsettled.length === 0;
  }

  /**
   * The number of open and aborted transactions, which can remain until the log is truncated or records are deleted.
   */
  get size(): number {
    return this.#open.size + this.#aborted.length;
  }

  open(): IterableIterator<OpenTransaction> {
    return this.#open.values();
  }

  openOf(producerId: bigint): OpenTransaction | undefined {
    return this.#open.get(producerId);
  }

  /** Throws LIMIT_EXCEEDED if the batch starts a transaction and the index is full. */
  check({ producerId, attributes }: TransactionalBatch, transactionsMax: number): void {
    if ((attributes & attribute.transactional) === 0 || this.size < transactionsMax) return;
    if (this.#open.has(producerId)) return;
    const text =
      `the log already tracks ${this.size} open and aborted transactions, and ` +
      'accepts no more until old records are deleted';
    throw new LimitExceeded(text, {
      retryAfterMs: 1_000,
      isFull: true,
      remedy: "delete old records, or lower the topic's retention",
    });
  }

  /** Records a batch that is in the log. */
  note({ producerId, producerEpoch, attributes }: TransactionalBatch, baseOffset: number): void {
    if ((attributes & attribute.transactional) === 0) return;
    const open = this.#open.get(producerId);
    if ((attributes & attribute.control) === 0) {
      if (open === undefined) this.#open.set(producerId, { producerId, producerEpoch, firstOffset: baseOffset });
      return;
    }
    if (open === undefined) return;
    this.#open.delete(producerId);
    const ended = { ...open, markerOffset: baseOffset };
    this.#unsettled.push(ended);
    if ((attributes & attribute.aborted) !== 0) this.#aborted.push(ended);
  }

  /** Returns the offset below which every transaction has ended and has its marker below the high watermark. */
  lastStableOffset(highWatermark: number): number {
    if (this.#open.size === 0 && this.#unsettled.length === 0) return highWatermark;
    const settled = this.#unsettled.findIndex(({ markerOffset }) => markerOffset >= highWatermark);
    // The high watermark never decreases, so a settled transaction stays settled.
    this.#unsettled.splice(0, settled < 0 ? this.#unsettled.length : settled);
    let stable = highWatermark;
    for (const { firstOffset } of this.#unsettled) stable = Math.min(stable, firstOffset);
    for (const { firstOffset } of this.#open.values()) return Math.min(stable, firstOffset);
    return stable;
  }

  /** Returns the aborted transactions that overlap [from, to), in the order of their markers. */
  abortedIn(from: number, to: number): readonly EndedTransaction[] {
    if (this.#aborted.length === 0) return this.#aborted;
    const first = firstEndedAt(this.#aborted, from);
    const found: EndedTransaction[] = [];
    for (let i = first; i < this.#aborted.length; i++) {
      const transaction = this.#aborted[i] as EndedTransaction;
      if (transaction.firstOffset < to) found.push(transaction);
    }
    return found;
  }

  /** Returns a snapshot of all the aborted transactions. */
  abortedRanges(): AbortedRanges {
    return new AbortedRanges(this.#aborted);
  }

  /** Forgets the aborted transactions that ended before `offset`, once the log no longer has their records. */
  forgetBelow(offset: number): void {
    if (this.#aborted.length > 0) this.#aborted.splice(0, firstEndedAt(this.#aborted, offset));
  }

  /** Replaces this index with the state that `other` had when the log ended at `offset`. */
  copyBelow(other: TransactionIndex, offset: number): void {
    this.clear();
    const ended = new Set([...other.#aborted, ...other.#unsettled]);
    const open = [...ended].filter(({ markerOffset }) => markerOffset >= offset);
    const before = [...other.#open.values(), ...open].filter(({ firstOffset }) => firstOffset < offset);
    for (const { producerId, producerEpoch, firstOffset } of before.sort((a, b) => a.firstOffset - b.firstOffset)) {
      this.#open.set(producerId, { producerId, producerEpoch, firstOffset });
    }
    this.#aborted = other.#aborted.filter(({ markerOffset }) => markerOffset < offset);
    this.#unsettled = other.#unsettled.filter(({ markerOffset }) => markerOffset < offset);
  }

  clear(): void {
    this.#open.clear();
    this.#aborted = [];
    this.#unsettled = [];
  }

  /** Writes three length-prefixed lists: the open, aborted and unsettled transactions. */
  write(writer: WireWriter): void {
    writer.varint(this.#open.size);
    for (const transaction of this.#open.values()) writeOpen(writer, transaction);
    for (const list of [this.#aborted, this.#unsettled]) {
      writer.varint(list.length);
      for (const transaction of list) writeOpen(writer, transaction).varint(transaction.markerOffset);
    }
  }

  read(reader: WireReader): void {
    for (const transaction of readList(reader, readOpen)) this.#open.set(transaction.producerId, transaction);
    this.#aborted = readList(reader, readEnded);
    this.#unsettled = readList(reader, readEnded);
  }
}

/**
 * Determines which batches belong to aborted transactions. There can be as many transactions as batches, so a linear
 * search would be too slow. One producer's transactions never overlap, which allows a binary search among them.
 */
export class AbortedRanges {
  readonly #byProducer: ReadonlyMap<bigint, readonly EndedTransaction[]>;

  /** `aborted` must be ordered by marker offset. */
  constructor(aborted: readonly EndedTransaction[]) {
    this.#byProducer = Map.groupBy(aborted, ({ producerId }) => producerId);
  }

  /** Whether this producer's transactional batch at `offset` belongs to an aborted transaction. */
  has(producerId: bigint, offset: number): boolean {
    const ended = this.#byProducer.get(producerId);
    const next = ended?.[firstEndedAt(ended, offset)];
    return next !== undefined && next.firstOffset <= offset;
  }
}

/** Returns the index of the first transaction whose marker is at `offset` or later. */
function firstEndedAt(ended: readonly EndedTransaction[], offset: number): number {
  let low = 0;
  let high = ended.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ended[middle] as EndedTransaction).markerOffset < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

function writeOpen(writer: WireWriter, { producerId, producerEpoch, firstOffset }: OpenTransaction): WireWriter {
  return writer.varint64(producerId).varint(producerEpoch).varint(firstOffset);
}

function readOpen(reader: WireReader): OpenTransaction {
  return { producerId: reader.varint64(), producerEpoch: reader.varint(), firstOffset: reader.varint() };
}

function readEnded(reader: WireReader): EndedTransaction {
  return { ...readOpen(reader), markerOffset: reader.varint() };
}

function readList<Value>(reader: WireReader, read: (reader: WireReader) => Value): Value[] {
  const list: Value[] = [];
  for (let left = reader.varint(); left > 0; left--) list.push(read(reader));
  return list;
}
