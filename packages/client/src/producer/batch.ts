/**
 * One batch of a producer. It is open (records are added), then closed (its records are fixed), then packed (its bytes
 * are fixed, or packing failed). It is settled once, as written or failed, which can happen in any of these states.
 *
 * The producer identity is appended to the packed bytes on each attempt, so a batch can be resent under another
 * identity without being rebuilt (protobuf takes the last value of a scalar). A refused batch can be split: its halves
 * replace it and settle separately. If its partition is gone, its records are moved to other batches instead.
 */
import type { BatchBuilder, BuiltBatch, ClosedRecords, RecordHeader } from '@fleetmq/record';
import { batchField, looseRecords } from '@fleetmq/record';
import { assert, type DomainError, fieldTag, type Lease, WireWriter, wireVarint } from '@fleetmq/shared';
import type { WindowEntry } from './window.ts';

/** Where a batch lies in its partition. */
export interface BatchPosition {
  readonly baseOffset: number;
  /** Append time at the leader, milliseconds since 1970-01-01 UTC. */
  readonly timestampMs: number;
}

/** The batches that have taken the place of one: the records up to `first.recordCount`, and the others. */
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
  /** Present if the caller chose the partition. */
  readonly partition?: number | undefined;
  /** What it took of the budget. */
  readonly cost: number;
  /** What the caller gave along for the delivery report. */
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
  #contexts: unknown[] | undefined;
  #settling: PromiseWithResolvers<Outcome> | undefined;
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

  /** What its records took of the budget. */
  get cost(): number {
    return this.#cost;
  }

  /** What the callers gave along, by record; undefined when nobody did. */
  get contexts(): readonly unknown[] | undefined {
    return this.#contexts;
  }

  /** Records whose callers hold a promise, and so hear of a failure. */
  get awaitedCount(): number {
    return this.#awaited.length;
  }

  get byteLength(): number {
    return this.#bytes?.length ?? (this.#records ?? this.#builder)?.byteLength ?? 0;
  }

  /** What is to be packed: undefined before the batch is closed, and once it is packed or settled. */
  get records(): ClosedRecords | undefined {
    return this.#records;
  }

  /** Its turn to be sent, or with a `failure` to be given up, may come. */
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
    this.#builder.append(record.key, record.value, record.headers, record.timestampMs);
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

  /** Fixes the records. The builder is free again afterwards. */
  close(): BatchBuilder {
    assert(this.#builder !== undefined, 'a batch is closed twice');
    const builder = this.#builder;
    this.#records = builder.close();
    this.#builder = undefined;
    return builder;
  }

  /** Fixes the bytes, or that there are none. Comes too late when the batch has been settled meanwhile. */
  packed(result: BuiltBatch | DomainError): void {
    if (this.#records === undefined) return;
    this.#records = undefined;
    if ('bytes' in result) ({ bytes: this.#bytes, lease: this.#lease } = result);
    else this.#failure = result;
  }

  /** What it is packed as. */
  get bytes(): Uint8Array {
    assert(this.#bytes !== undefined, 'a batch is sent that is not packed');
    return this.#bytes;
  }

  /** The batch as it is sent in this attempt: its bytes, and its identity behind them. */
  wire(entry: WindowEntry<ProducerBatch>): readonly Uint8Array[] {
    if (entry.identity === undefined) return [this.bytes];
    const identity = WireWriter.transient(32)
      .varint(fieldTag(batchField.producerId, wireVarint))
      .varint64(entry.identity.producerId)
      .varint(fieldTag(batchField.producerEpoch, wireVarint))
      .varint(entry.identity.producerEpoch)
      .varint(fieldTag(batchField.baseSequence, wireVarint))
      .varint(entry.baseSequence);
    return [this.bytes, identity.finish()];
  }

  /** Its records without their batch; undefined when they are compressed. */
  loose(): Uint8Array | undefined {
    return looseRecords(this.bytes);
  }

  /** Its records go on in these two. */
  halve(before: PackedHalf, behind: PackedHalf): Halves {
    const cost = Math.floor((this.#cost * before.recordCount) / this.#recordCount);
    const halves = {
      first: this.#part(before, 0, cost),
      second: this.#part(behind, before.recordCount, this.#cost - cost),
    };
    this.#release();
    if (this.#settling !== undefined) {
      // Who waits for it will ask them; by then they may have settled.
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
    const places = records.map((record, index) => {
      const partition = pinned.has(index) ? this.partition : undefined;
      const cost = costBefore(index + 1) - costBefore(index);
      const batch = place({ ...record, partition, cost, context: this.#contexts?.[index] }, awaited.has(index));
      if (!(batch instanceof ProducerBatch)) return batch;
      batch.settled(); // Callers look at it later, when it may have settled.
      return { batch, index: batch.recordCount - 1 };
    });
    this.#release();
    this.#settling?.resolve({ places });
  }

  /**
   * Somebody has all of the bytes and nobody will look at them again: their memory may be used for others. Not to be called when
   * there was more than one attempt, since what was sent in the first one may still be on its way.
   */
  giveBack(): void {
    this.#lease?.release();
    this.#lease = undefined;
    this.#release();
  }

  /** Settles with the batch, or when it is halved or moved. */
  settled(): Promise<Outcome> {
    if (this.#settling === undefined) {
      this.#settling = Promise.withResolvers();
      this.#settling.promise.catch(() => undefined); // Each derived promise reports for itself.
    }
    return this.#settling.promise;
  }

  /** Resolves when none of its records is on its way any more. */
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
