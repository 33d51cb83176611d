/**
 * Idempotence by producer ID (KIP-98, KIP-360). The table holds each producer's epoch and last 5 batches. It is derived
 * from the frames, so it is the same on leader and follower and across restarts, except for how long an expired ID
 * lingers.
 *
 * A batch is checked by its (producer ID, epoch, base sequence):
 * - If it equals one of the last 5, it is a duplicate and gets the original response. The table has no records, so the broker compares them.
 * - If it is next in sequence, it is new. Any other sequence is OUT_OF_ORDER_SEQUENCE. Sequences wrap at 2^31.
 * - An older epoch is PRODUCER_FENCED, and a newer one must start at sequence 0, unless it continues the known epoch.
 *   That is for Kafka clients that do not know that each of their transactions has its own epoch.
 * - An unknown ID must start at sequence 0, or it is UNKNOWN_PRODUCER, unless the caller sets `resumesSequence`.
 *
 * Ages come from append times, never from a clock (aging.ts). Beyond `producerIdsMax`, the table evicts the
 * longest-idle ID if it has been idle long enough. Otherwise it grows, because forgetting an active one could admit a
 * duplicate, and it rejects a new ID only at `producerIdsBurstMax`.
 */
import { attribute, sequenceModulus } from '@fleetmq/record';
import { DomainError, type WireReader, type WireWriter } from '@fleetmq/shared';
import { type Aging, assertRoom, forgetOld, isExpired, type LeaderTime } from './aging.ts';
import type { EntryCodec } from './packed-entries.ts';
import { RecencyMap } from './recency-map.ts';

/** Where a batch was first appended. */
export interface StoredBatch {
  readonly baseSequence: number;
  readonly recordCount: number;
  readonly baseOffset: number;
  readonly appendTimeMs: number;
}

/** The fields of a batch that the table needs. */
export interface ProducedBatch {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  /** The number of earlier epochs whose sequence numbers the batch continues. Absent means 0. */
  readonly continuedEpochs?: number;
  readonly recordCount: number;
  readonly attributes: number;
}

export interface ProducerState {
  readonly producerEpoch: number;
  /** The last 1 to 5 batches, oldest first. It is empty after a marker that does not continue their epoch. */
  readonly batches: readonly StoredBatch[];
  readonly lastAppendTimeMs: number;
}

export interface ProducerBounds {
  readonly producerIdsMax: number;
  readonly producerIdsBurstMax?: number;
  readonly producerExpiryMs: number;
  /**
   * An ID can be evicted from a full table after this long without a batch. A new leader also lets no ID expire for
   * this long.
   */
  readonly producerIdleMs: number;
}

export interface SequenceCheck extends LeaderTime {
  /** Accepts any sequence number from an unknown producer, as Kafka does. Default false. */
  readonly resumesSequence?: boolean | undefined;
}

const batchesKept = 5;
const finishedKeptMs = 60_000;
export const noProducer = 0n;

type TableAging = Aging<ProducerState> & { readonly burstMax: number };

const stateCodec: EntryCodec<bigint, ProducerState> = {
  hash: (producerId) => Number(BigInt.asIntN(32, producerId)),
  write(writer, producerId, state) {
    writer.varint64(producerId).varint(state.producerEpoch).varint(state.lastAppendTimeMs).varint(state.batches.length);
    for (const { baseSequence, recordCount, baseOffset, appendTimeMs } of state.batches) {
      writer.varint(baseSequence).varint(recordCount).varint(baseOffset).varint(appendTimeMs);
    }
  },
  read(reader) {
    const producerId = reader.varint64();
    const producerEpoch = reader.varint();
    const lastAppendTimeMs = reader.varint();
    const batches: StoredBatch[] = [];
    for (let left = reader.varint(); left > 0; left--) {
      const baseSequence = reader.varint();
      const recordCount = reader.varint();
      batches.push({ baseSequence, recordCount, baseOffset: reader.varint(), appendTimeMs: reader.varint() });
    }
    return [producerId, { producerEpoch, batches, lastAppendTimeMs }];
  },
};

const timeCodec: EntryCodec<bigint, number> = {
  hash: stateCodec.hash,
  write: (writer, producerId, timeMs) => writer.varint64(producerId).varint(timeMs),
  read: (reader) => [reader.varint64(), reader.varint()],
};

export class ProducerTable {
  /** The producers, least recently used first. */
  readonly #states = new RecencyMap(stateCodec);
  /** The last append times of those that have no batches, in the same order. */
  readonly #finished = new RecencyMap(timeCodec);
  readonly #isInTransaction: (producerId: bigint) => boolean;
  #aging: TableAging;

  /** A producer is not evicted while `isInTransaction` holds, because its transaction could not continue. */
  constructor(bounds: ProducerBounds, isInTransaction: (producerId: bigint) => boolean = () => false) {
    this.#isInTransaction = isInTransaction;
    this.#aging = agingOf(bounds);
  }

  get size(): number {
    return this.#states.size;
  }

  entries(): IterableIterator<[bigint, ProducerState]> {
    return this.#states.entries();
  }

  /** The most recently used producers, which are at most 11,000. */
  get recent(): ReadonlyMap<bigint, ProducerState> {
    return this.#states.recent;
  }

  /** Returns the base offsets of the recent producers' batches. */
  baseOffsets(): Set<number> {
    const offsets = new Set<number>();
    for (const { batches } of this.recent.values()) for (const { baseOffset } of batches) offsets.add(baseOffset);
    return offsets;
  }

  /**
   * Returns each producer's state as of `offset`, as far as the remembered batches show it, least recently used first.
   * It leaves out the `skipped` oldest, except those with an open transaction.
   */
  entriesBelow(offset: number, skipped = 0): [bigint, ProducerState][] {
    const entries: [bigint, ProducerState][] = [];
    let index = 0;
    for (const [producerId, state] of this.entries()) {
      if (!startsBelow(state, offset) || (index++ < skipped && !this.#isInTransaction(producerId))) continue;
      const batches = state.batches.filter(({ baseOffset }) => baseOffset < offset);
      const lastAppendTimeMs = batches.at(-1)?.appendTimeMs ?? state.lastAppendTimeMs;
      entries.push([producerId, { ...state, batches, lastAppendTimeMs }]);
    }
    return entries.sort(([, a], [, b]) => lastOffset(a) - lastOffset(b));
  }

  countBelow(offset: number): number {
    let count = 0;
    for (const [, state] of this.entries()) if (startsBelow(state, offset)) count++;
    return count;
  }

  get(producerId: bigint): ProducerState | undefined {
    return this.#states.get(producerId);
  }

  /** Returns where this batch was previously appended, or undefined if it is new and valid. It changes nothing. */
  check(batch: ProducedBatch, now: SequenceCheck): StoredBatch | undefined {
    if (batch.producerId === noProducer) return undefined;
    const state = this.#states.get(batch.producerId);
    if (state === undefined || isExpired(state, now, this.#aging)) {
      this.assertRoom(batch.producerId, now.appendTimeMs);
      return now.resumesSequence ? undefined : expectFirst(batch, 'UNKNOWN_PRODUCER', 'is unknown');
    }
    if (batch.producerEpoch < state.producerEpoch) {
      throw new DomainError(
        'PRODUCER_FENCED',
        `producer ${batch.producerId} is at epoch ${state.producerEpoch}, ` +
          `but the batch has epoch ${batch.producerEpoch}`,
      );
    }
    if (!continues(batch, state)) {
      return expectFirst(batch, 'OUT_OF_ORDER_SEQUENCE', `starts epoch ${batch.producerEpoch}`);
    }
    return findDuplicate(batch, state);
  }

  /** Throws LIMIT_EXCEEDED if the ID is new, the table is full and no other ID can be evicted yet. */
  assertRoom(producerId: bigint, nowMs: number): void {
    if (
      this.size < this.#aging.burstMax ||
      this.get(producerId) !== undefined ||
      this.#oldestFinished(nowMs) !== undefined
    )
      return;
    assertRoom(this.#states, nowMs, this.#aging, 'producer IDs');
  }

  /**
   * A producer whose epoch a marker has ended has no batch to deduplicate, and its coordinator fences a late one. It can
   * therefore be evicted sooner, which matters for programs that take a new ID for each transaction.
   */
  #oldestFinished(nowMs: number): bigint | undefined {
    for (const [producerId, timeMs] of this.#finished.entries())
      return nowMs - timeMs < finishedKeptMs ? undefined : producerId;
    return undefined;
  }

  /** Records a batch without validating it, because it is already in the log. */
  record(batch: ProducedBatch, baseOffset: number, at: LeaderTime): void {
    if (batch.producerId === noProducer) return;
    const { appendTimeMs } = at;
    const isControl = (batch.attributes & attribute.control) !== 0;
    const batches = this.#batchesBefore(batch, appendTimeMs);
    const { baseSequence, recordCount } = batch;
    const stored: StoredBatch = { baseSequence, recordCount, baseOffset, appendTimeMs };
    this.restore(batch.producerId, {
      producerEpoch: batch.producerEpoch,
      batches: isControl ? batches : withNewest(batches, stored),
      lastAppendTimeMs: appendTimeMs,
    });
    this.#evict(at);
  }

  /** Sets an entry, after the existing entries. */
  restore(producerId: bigint, state: ProducerState): void {
    this.#states.set(producerId, state);
    this.#noteFinished(producerId, state);
  }

  clear(): void {
    this.#states.clear();
    this.#finished.clear();
  }

  replaceWith(other: ProducerTable): void {
    this.#states.replaceWith(other.#states);
    this.#finished.replaceWith(other.#finished);
  }

  write(writer: WireWriter): void {
    this.#states.write(writer);
  }

  read(reader: WireReader): void {
    this.#states.read(reader, (producerId, state) => this.#noteFinished(producerId, state));
  }

  configure(bounds: ProducerBounds): void {
    this.#aging = agingOf(bounds);
  }

  #noteFinished(producerId: bigint, { batches, lastAppendTimeMs }: ProducerState): void {
    if (batches.length === 0) this.#finished.set(producerId, lastAppendTimeMs);
    else if (this.#finished.size > 0) this.#finished.delete(producerId);
  }

  #evict(at: LeaderTime): void {
    const finished = this.size > this.#aging.max ? this.#oldestFinished(at.appendTimeMs) : undefined;
    if (finished !== undefined) {
      this.#states.delete(finished);
      this.#finished.delete(finished);
    }
    const kept: [bigint, ProducerState][] = [];
    forgetOld(this.#states, at, this.#aging, (producerId, state) => {
      this.#finished.delete(producerId);
      if (this.#isInTransaction(producerId) && !isExpired(state, at, this.#aging)) kept.push([producerId, state]);
    });
    for (const [producerId, state] of kept) this.restore(producerId, state);
  }

  /**
   * Returns the earlier batches to keep, which is none if the producer is starting over. The sequence number shows
   * whether the leader treated an old ID as expired, so every replica reaches the same result.
   */
  #batchesBefore(batch: ProducedBatch, appendTimeMs: number): readonly StoredBatch[] {
    const state = this.#states.get(batch.producerId);
    if (state === undefined || !continues(batch, state)) return [];
    // A marker has no sequence number, and its producer does not start over, even if the leader's clock has jumped.
    if ((batch.attributes & attribute.control) !== 0 && batch.continuedEpochs) return state.batches;
    const goesOn = batch.baseSequence === nextSequence(state) || !isExpired(state, { appendTimeMs }, this.#aging);
    return goesOn ? state.batches : [];
  }
}

/** Returns a new list, because callers may hold the old one. It is allocated once, at its exact size. */
function withNewest(batches: readonly StoredBatch[], newest: StoredBatch): StoredBatch[] {
  const count = Math.min(batches.length, batchesKept - 1);
  const kept = new Array<StoredBatch>(count + 1);
  for (let index = 0; index < count; index++) kept[index] = batches[batches.length - count + index] as StoredBatch;
  kept[count] = newest;
  return kept;
}

/** Whether the batch's sequence numbers follow those that the state remembers. */
function continues({ producerEpoch, continuedEpochs = 0 }: ProducedBatch, state: ProducerState): boolean {
  // A replica that was reset can already know a later epoch than that of the frame that it copies.
  return continuedEpochs === 0
    ? state.producerEpoch === producerEpoch
    : state.producerEpoch >= producerEpoch - continuedEpochs;
}

function startsBelow({ batches }: ProducerState, offset: number): boolean {
  return (batches[0]?.baseOffset ?? -1) < offset;
}

function agingOf(bounds: ProducerBounds): TableAging {
  const { producerIdsMax: max, producerExpiryMs: longMs, producerIdleMs: shortMs } = bounds;
  const graceMs = Math.min(longMs, shortMs);
  const burstMax = Math.max(max, bounds.producerIdsBurstMax ?? 0);
  return { max, burstMax, longMs, shortMs, graceMs, timeOf: ({ lastAppendTimeMs }) => lastAppendTimeMs };
}

function nextSequence({ batches }: ProducerState): number {
  const last = batches.at(-1);
  return last === undefined ? 0 : (last.baseSequence + last.recordCount) % sequenceModulus;
}

function lastOffset(state: ProducerState): number {
  return state.batches.at(-1)?.baseOffset ?? -1;
}

function expectFirst(batch: ProducedBatch, code: 'UNKNOWN_PRODUCER' | 'OUT_OF_ORDER_SEQUENCE', why: string): undefined {
  if (batch.baseSequence === 0) return undefined;
  throw new DomainError(
    code,
    `producer ${batch.producerId} ${why}, but its batch has sequence ${batch.baseSequence} instead of 0 in base_sequence`,
  );
}

function findDuplicate(batch: ProducedBatch, state: ProducerState): StoredBatch | undefined {
  const { baseSequence, recordCount } = batch;
  const expected = nextSequence(state);
  if (baseSequence === expected) return undefined;
  const first = state.batches.find((old) => old.baseSequence === baseSequence && old.recordCount === recordCount);
  if (first !== undefined) return first;
  const text = `producer ${batch.producerId} sent sequence ${baseSequence} (${recordCount} records), expected ${expected} in base_sequence`;
  const hint = baseSequence < expected ? '. If this is a retry, the records before that number are already stored' : '';
  throw new DomainError('OUT_OF_ORDER_SEQUENCE', text + hint);
}
