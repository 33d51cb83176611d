/**
 * One batch of a producer. It is open (records are added), then closed (its records are fixed), then packed (its bytes
 * are fixed, or packing failed). It is settled once, as written or failed, which can happen in any of these states.
 *
 * The producer identity is appended to the packed bytes on each attempt, so a batch can be resent under another
 * identity without being rebuilt (protobuf takes the last value of a scalar). A refused batch can be split: its halves
 * replace it and settle separately. If its partition is gone, its records are moved to other batches instead.
 */
import { RecordBatchTag } from '@fleetmq/gen/fields';
import type { BatchBuilder, BuiltBatch, ClosedRecords, RecordHeader } from '@fleetmq/record';
import { looseRecords } from '@fleetmq/record';
import { assert, type Deferred, type DomainError, deferred, type Lease, WireWriter } from '@fleetmq/shared';
import type { WindowEntry } from './window.ts';

/** Where a batch is stored in its partition. */
export interface BatchPosition {
  readonly baseOffset: number;
  /** Append time at the leader, milliseconds since 1970-01-01 UTC. */
  readonly timestampMs: number;
}

/** The two batches that replace a split one. `first` has its leading records, and `second` has the rest. */
export interface Halves {
  readonly first: ProducerBatch;
  readonly second: ProducerBatch;
}

/** A record's slot in a batch. */
export interface Placed {
  readonly batch: ProducerBatch;
  readonly index: number;
}

/** For each record of a batch whose partition is gone: its new slot, or the reason why it has none. */
export interface Moved {
  readonly places: readonly (Placed | DomainError)[];
}

type Outcome = BatchPosition | Halves | Moved;

export interface PackedHalf {
  readonly built: BuiltBatch;
  readonly recordCount: number;
}

export interface OutgoingRecord {
  readonly key: Uint8Array | undefined;
  readonly value: Uint8Array | undefined;
  readonly headers: readonly RecordHeader[] | undefined;
  readonly headerBytes: number;
  readonly timestampMs: number;
  /** Whether the caller chose the timestamp. */
  readonly hasOwnTime?: boolean;
  /** Whether to leave the timestamp out, so that the record gets its append time. */
  readonly isUndated?: boolean;
  /** Present if the caller chose the partition. */
  readonly partition?: number | undefined;
  /** The bytes that the record reserves in the budget. */
  readonly cost: number;
  /** The caller's value for the delivery report. */
  readonly context: unknown;
}

export class ProducerBatch {
  readonly topic: string;
  readonly partition: number;
  /** On the monotonic clock. */
  readonly createdAtMs: number;
  readonly deadlineMs: number;
  #builder: BatchBuilder | undefined;
  #records: ClosedRecords | undefined;
  #bytes: Uint8Array | undefined;
  #failure: DomainError | undefined;
  #lease: Lease | undefined;
  #recordCount = 0;
  #cost = 0;
  #hasDefaultTimes = true;
  #isUndated = false;
  #contexts: unknown[] | undefined;
  #settling: Deferred<Outcome> | undefined;
  /** The indexes of the records whose callers hold a promise. */
  #awaited: number[] = [];
  /** The indexes of the records whose callers chose the partition. */
  #pinned: number[] | undefined;

  constructor(
    at: { topic: string; partition: number; nowMs: number; deliveryTimeoutMs: number },
    builder?: BatchBuilder,
  ) {
    this.topic = at.topic;
    this.partition = at.partition;
    this.createdAtMs = at.nowMs;
    this.deadlineMs = at.nowMs + at.deliveryTimeoutMs;
    this.#builder = builder;
  }

  get recordCount(): number {
    return this.#recordCount;
  }

  /** The bytes that the batch's records reserve in the budget. */
  get cost(): number {
    return this.#cost;
  }

  /** Whether the callers chose none of the timestamps. */
  get hasDefaultTimes(): boolean {
    return this.#hasDefaultTimes;
  }

  /** Whether the records have no timestamps. They are not mixed with others, whose timestamps would date them in searches by time. */
  get isUndated(): boolean {
    return this.#isUndated;
  }

  /** The callers' contexts by record index, or undefined if no record has one. */
  get contexts(): readonly unknown[] | undefined {
    return this.#contexts;
  }

  /** The number of records whose callers hold a promise, through which they learn of a failure. */
  get awaitedCount(): number {
    return this.#awaited.length;
  }

  get byteLength(): number {
    return this.#bytes?.length ?? (this.#records ?? this.#builder)?.byteLength ?? 0;
  }

  /** The records to pack. Undefined before the batch is closed, and after it is packed or settled. */
  get records(): ClosedRecords | undefined {
    return this.#records;
  }

  /** Whether packing has finished, so that the batch can be sent or, if it has a `failure`, rejected. */
  get isPacked(): boolean {
    return this.#bytes !== undefined || this.#failure !== undefined;
  }

  /** Why it could not be packed. */
  get failure(): DomainError | undefined {
    return this.#failure;
  }

  hasRoomFor(keyBytes: number, valueBytes: number, headerBytes: number): boolean {
    return this.#builder?.hasRoomFor(keyBytes, valueBytes, headerBytes) === true;
  }

  append(record: OutgoingRecord, isAwaited: boolean): void {
    assert(this.#builder !== undefined, 'a record comes to a closed batch');
    const { key, value, headers, timestampMs, hasOwnTime, isUndated = false } = record;
    assert(this.#recordCount === 0 || isUndated === this.#isUndated, 'a batch mixes dated and undated records');
    this.#builder.append(key, value, headers, isUndated ? undefined : timestampMs);
    this.#hasDefaultTimes &&= hasOwnTime === false;
    this.#isUndated = isUndated;
    this.count(record, isAwaited);
  }

  /** Accounts for a record without encoding it, which is all that the report of a published record needs. */
  count(record: OutgoingRecord, isAwaited: boolean): void {
    this.#cost += record.cost;
    if (isAwaited) this.#awaited.push(this.#recordCount);
    if (record.partition !== undefined) {
      this.#pinned ??= [];
      this.#pinned.push(this.#recordCount);
    }
    if (record.context !== undefined) {
      this.#contexts ??= [];
      this.#contexts[this.#recordCount] = record.context;
    }
    this.#recordCount++;
  }

  /** Seals the records, and returns the builder for reuse. */
  close(): BatchBuilder {
    assert(this.#builder !== undefined, 'a batch is closed twice');
    const builder = this.#builder;
    this.#records = builder.close();
    this.#builder = undefined;
    return builder;
  }

  /** Stores the packed bytes or the packing error. It has no effect if the batch has already been settled. */
  packed(result: BuiltBatch | DomainError): void {
    if (this.#records === undefined) return;
    this.#records = undefined;
    if ('bytes' in result) ({ bytes: this.#bytes, lease: this.#lease } = result);
    else this.#failure = result;
  }

  /** The packed bytes. */
  get bytes(): Uint8Array {
    assert(this.#bytes !== undefined, 'a batch is sent that is not packed');
    return this.#bytes;
  }

  /** Returns the batch as this attempt sends it: the packed bytes, followed by the producer identity. */
  wire(entry: WindowEntry<ProducerBatch>): readonly Uint8Array[] {
    if (entry.identity === undefined) return [this.bytes];
    const identity = WireWriter.transient(32)
      .varint(RecordBatchTag.producerId)
      .varint64(entry.identity.producerId)
      .varint(RecordBatchTag.producerEpoch)
      .varint(entry.identity.producerEpoch)
      .varint(RecordBatchTag.baseSequence)
      .varint(entry.baseSequence);
    return [this.bytes, identity.finish()];
  }

  /** Returns the records in unbatched form, or undefined if they are compressed. */
  loose(): Uint8Array | undefined {
    return looseRecords(this.bytes);
  }

  /** Replaces this batch with its two halves. */
  halve(before: PackedHalf, behind: PackedHalf): Halves {
    const cost = Math.floor((this.#cost * before.recordCount) / this.#recordCount);
    const halves = {
      first: this.#part(before, 0, cost),
      second: this.#part(behind, before.recordCount, this.#cost - cost),
    };
    this.#release();
    if (this.#settling !== undefined) {
      // The promises are created now, because the halves may settle before this batch's waiters ask for them.
      halves.first.settled();
      halves.second.settled();
      this.#settling.resolve(halves);
    }
    return halves;
  }

  #part({ built, recordCount }: PackedHalf, from: number, cost: number): ProducerBatch {
    const { topic, partition, createdAtMs: nowMs, deadlineMs } = this;
    const part = new ProducerBatch({ topic, partition, nowMs, deliveryTimeoutMs: deadlineMs - nowMs });
    part.#bytes = built.bytes;
    part.#recordCount = recordCount;
    part.#cost = cost;
    part.#hasDefaultTimes = this.#hasDefaultTimes;
    part.#isUndated = this.#isUndated;
    part.#contexts = this.#contexts?.slice(from, from + recordCount);
    const within = (indexes: number[]): number[] =>
      indexes.map((index) => index - from).filter((index) => index >= 0 && index < recordCount);
    part.#awaited = within(this.#awaited);
    part.#pinned = this.#pinned && within(this.#pinned);
    return part;
  }

  /** Moves its records, given in order, to other batches. Each takes its context and its share of the cost along. */
  move(
    records: readonly Pick<OutgoingRecord, 'key' | 'value' | 'headers' | 'headerBytes' | 'timestampMs'>[],
    place: (record: OutgoingRecord, isAwaited: boolean) => ProducerBatch | DomainError,
  ): void {
    const [awaited, pinned] = [new Set(this.#awaited), new Set(this.#pinned)];
    const costBefore = (index: number): number => Math.floor((this.#cost * index) / this.#recordCount);
    const times = { hasOwnTime: !this.#hasDefaultTimes, isUndated: this.#isUndated };
    const places = records.map((record, index) => {
      const partition = pinned.has(index) ? this.partition : undefined;
      const cost = costBefore(index + 1) - costBefore(index);
      const batch = place(
        { ...record, ...times, partition, cost, context: this.#contexts?.[index] },
        awaited.has(index),
      );
      if (!(batch instanceof ProducerBatch)) return batch;
      batch.settled(); // Callers look at it later, when it may have settled.
      return { batch, index: batch.recordCount - 1 };
    });
    this.#release();
    this.#settling?.resolve({ places });
  }

  /**
   * Returns the batch's memory to the pool once the server has received all of it. Do not call it after a retry,
   * because the first attempt may still be sending those bytes.
   */
  giveBack(): void {
    this.#lease?.release();
    this.#lease = undefined;
    this.#release();
  }

  /** Settles with the batch, or when it is halved or moved. */
  settled(): Promise<Outcome> {
    if (this.#settling === undefined) {
      this.#settling = deferred();
      this.#settling.promise.catch(() => undefined); // Each derived promise reports its own rejection.
    }
    return this.#settling.promise;
  }

  /** Resolves when all of the batch's records have settled, even if it was split or moved. */
  async ended(): Promise<void> {
    const settled = await this.settled().catch(() => undefined);
    if (settled === undefined || 'baseOffset' in settled) return;
    const successors =
      'first' in settled
        ? [settled.first, settled.second]
        : new Set(settled.places.flatMap((place) => ('batch' in place ? place.batch : [])));
    await Promise.all(Array.from(successors, (batch) => batch.ended()));
  }

  resolve(place: BatchPosition): void {
    this.#release();
    this.#settling?.resolve(place);
  }

  reject(error: DomainError): void {
    this.#release();
    this.#settling?.reject(error);
  }

  #release(): void {
    this.#lease = undefined;
    this.#bytes = undefined;
    this.#records = undefined;
    this.#builder = undefined;
  }
}
