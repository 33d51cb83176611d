/**
 * A log's complete producer state (the producer table and the idempotency window), and the snapshot file that stores it
 * as of one offset. Leaders, followers and recovery all update it through `note`, so they reach the same state.
 *
 * The file's payload (packages/log/README.md has the envelope) is:
 * - The offset.
 * - The producer count, and for each producer its ID, epoch, last append time and batch count. Each batch has its base
 *   sequence, record count, base offset and append time.
 * - The key count, and for each the key, CRC, record count, base offset and append time.
 * - The transactions, if there are any (transactions.ts).
 */
import { attribute, type BatchHeader, readBatchHeader, recordsChecksum, type Trailer } from '@fleetmq/record';
import { type Checksum, DomainError, isDomainError, type Offset, toOffset } from '@fleetmq/shared';
import type { LogConfig } from '../config.ts';
import { newEnvelope, openEnvelope, sealEnvelope } from '../files.ts';
import { UninterruptedTime } from './aging.ts';
import { IdempotencyWindow } from './idempotency.ts';
import { noProducer, type ProducedBatch, ProducerTable, type SequenceCheck } from './producers.ts';
import { TransactionIndex } from './transactions.ts';

const magic = 'FMQP';
/** See `producer_state` in `proto/broker/replication.proto`. */
const exportBytesMax = 7 * 1024 * 1024;
/** This applies to each table. */
const exportedEntriesMax = 200_000;

/** The fields that determine whether a batch is a duplicate. */
export interface IdentifiedBatch extends ProducedBatch {
  readonly idempotencyKey: string;
  readonly crc: number;
}

/** Where a batch was first appended, which is what the response to a retry reports. */
export interface EarlierAppend {
  readonly baseOffset: number;
  readonly recordCount: number;
  readonly appendTimeMs: number;
}

/** The leader epoch and time of a frame's append. */
type FrameStamp = Pick<Trailer, 'leaderEpoch' | 'appendTimeMs'>;

export class ProducerMemory {
  readonly table: ProducerTable;
  readonly keys: IdempotencyWindow;
  readonly transactions: TransactionIndex = new TransactionIndex();
  #config: LogConfig;
  /** Snapshots omit these two, so both counts restart after recovery. */
  #producersTime = new UninterruptedTime();
  #keysTime = new UninterruptedTime();

  constructor(config: LogConfig) {
    this.#config = config;
    this.table = new ProducerTable(config, (producerId) => this.transactions.openOf(producerId) !== undefined);
    this.keys = new IdempotencyWindow(config);
  }

  /**
   * Returns where the batch was previously appended, or undefined if it is new. Throws the errors of the producer
   * table, the idempotency window and the transaction index.
   */
  check(batch: IdentifiedBatch, now: SequenceCheck): EarlierAppend | undefined {
    const earlier = this.#checkSequence(batch, now) ?? this.keys.check(keyOf(batch), batch, now);
    if (earlier === undefined) this.transactions.check(batch, this.#config.transactionsMax);
    return earlier;
  }

  /** The table has only a producer's last few batches. A stream has many more in flight, whose retries only their keys identify. */
  #checkSequence(batch: IdentifiedBatch, now: SequenceCheck): EarlierAppend | undefined {
    try {
      return this.table.check(batch, now);
    } catch (error) {
      const isOutOfOrder = isDomainError(error) && error.code === 'OUT_OF_ORDER_SEQUENCE';
      const keyed = isOutOfOrder ? this.keys.check(keyOf(batch), batch, now) : undefined;
      if (keyed === undefined) throw error;
      return keyed;
    }
  }

  /** Throws LIMIT_EXCEEDED if the log cannot track this producer or another transaction. */
  assertRoom(batch: ProducedBatch, nowMs: number): void {
    this.table.assertRoom(batch.producerId, nowMs);
    this.transactions.check(batch, this.#config.transactionsMax);
  }

  /**
   * Whether all of the producer's transactions before this epoch have ended in this log. The epoch alone does not show
   * that, because a replica that was reset may have learned it from a marker that its leader had but never sent.
   */
  hasEnded({ producerId, producerEpoch }: Pick<ProducedBatch, 'producerId' | 'producerEpoch'>): boolean {
    const open = this.transactions.openOf(producerId);
    if (open !== undefined && open.producerEpoch < producerEpoch) return false;
    return (this.table.get(producerId)?.producerEpoch ?? -1) >= producerEpoch;
  }

  note(batch: IdentifiedBatch, baseOffset: number, { leaderEpoch, appendTimeMs }: FrameStamp): void {
    const ledMs = this.#producersTime.advance(leaderEpoch, appendTimeMs, this.#config.producerExpiryMs);
    const keysLedMs = this.#keysTime.advance(leaderEpoch, appendTimeMs, this.#config.idempotencyWindowMs);
    const { crc, recordCount } = batch;
    this.table.record(batch, baseOffset, { appendTimeMs, ledMs });
    this.keys.record(keyOf(batch), { crc, recordCount, baseOffset, appendTimeMs }, keysLedMs);
    this.transactions.note(batch, baseOffset);
  }

  clear(): void {
    this.table.clear();
    this.keys.clear();
    this.transactions.clear();
    this.#producersTime = new UninterruptedTime();
    this.#keysTime = new UninterruptedTime();
  }

  get isEmpty(): boolean {
    return this.table.size + this.keys.size === 0 && this.transactions.isEmpty;
  }

  /** Returns an empty state with the same limits. */
  emptyCopy(): ProducerMemory {
    return new ProducerMemory(this.#config);
  }

  /** Returns the state of the batches that start below `offset`, except the evicted and the `skipped` oldest entries. */
  copyBelow(offset: Offset, skipped = { producers: 0, keys: 0 }): ProducerMemory {
    const copy = this.emptyCopy();
    for (const [producerId, state] of this.table.entriesBelow(offset, skipped.producers))
      copy.table.restore(producerId, state);
    let index = 0;
    for (const [key, keyed] of this.keys.entriesBelow(offset))
      if (index++ >= skipped.keys) copy.keys.restore(key, keyed);
    copy.transactions.copyBelow(this.transactions, offset);
    return copy;
  }

  /** Replaces this state with a copy of `other`. */
  replaceWith(other: ProducerMemory): void {
    this.clear();
    this.table.replaceWith(other.table);
    this.keys.replaceWith(other.keys);
    this.transactions.copyBelow(other.transactions, Number.POSITIVE_INFINITY);
  }

  configure(config: LogConfig): void {
    this.#config = config;
    this.table.configure(config);
    this.keys.configure(config);
  }
}

/** A key ends with its transaction. Otherwise, redoing an aborted write would count as a retry of it. */
function keyOf({ idempotencyKey, attributes, producerId, producerEpoch }: IdentifiedBatch): string {
  if (idempotencyKey === '' || (attributes & attribute.transactional) === 0) return idempotencyKey;
  return `${idempotencyKey} (in transaction ${producerEpoch} of producer ${producerId})`;
}

/** Returns a stored batch's identity, or undefined if it has none, as most batches do not. */
export function identify(
  bytes: Uint8Array,
  header: BatchHeader,
  trailer: Trailer,
  checksum: Checksum,
): IdentifiedBatch | undefined {
  const { producerId, producerEpoch, baseSequence, continuedEpochs, attributes, idempotencyKey } = header;
  if (producerId === noProducer && idempotencyKey === '') return undefined;
  const crc = idempotencyKey === '' ? 0 : recordsChecksum(bytes, header, checksum);
  // Use the count that the producer sent, since compaction may have left fewer records.
  const recordCount = trailer.lastOffsetDelta + 1;
  return { producerId, producerEpoch, baseSequence, continuedEpochs, attributes, idempotencyKey, crc, recordCount };
}

/** Updates `memory` with a verified frame, whose batch is `bytes[batchStart, end)`. */
export function noteFrame(
  memory: ProducerMemory,
  frame: { readonly bytes: Uint8Array; readonly batchStart: number; readonly end: number; readonly trailer: Trailer },
  checksum: Checksum,
): void {
  const { bytes, trailer } = frame;
  const header = readBatchHeader(bytes, frame.batchStart, frame.end);
  const batch = identify(bytes, header, trailer, checksum);
  if (batch !== undefined) memory.note(batch, trailer.baseOffset, trailer);
}

export function encodeProducers(memory: ProducerMemory, offset: Offset, checksum: Checksum): Uint8Array {
  const writer = newEnvelope(magic).varint(offset);
  memory.table.write(writer);
  memory.keys.write(writer);
  if (!memory.transactions.isEmpty) memory.transactions.write(writer);
  return sealEnvelope(writer, checksum);
}

/** Encodes the state below `offset` for another replica. The oldest entries are omitted if it would exceed one message. */
export function exportProducers(
  memory: ProducerMemory,
  offset: Offset,
  checksum: Checksum,
): { readonly bytes: Uint8Array; readonly omitted: number } {
  const producers = memory.table.countBelow(offset);
  let keys = 0;
  for (const _ of memory.keys.entriesBelow(offset)) keys++;
  for (let kept = Math.min(Math.max(producers, keys), exportedEntriesMax); ;) {
    const skipped = { producers: Math.max(0, producers - kept), keys: Math.max(0, keys - kept) };
    const bytes = encodeProducers(memory.copyBelow(offset, skipped), offset, checksum);
    if (bytes.length <= exportBytesMax || kept === 0) return { bytes, omitted: skipped.producers + skipped.keys };
    kept = Math.floor((0.9 * kept * exportBytesMax) / bytes.length);
  }
}

/**
 * Decodes a snapshot into `memory`, which must be empty. Returns false and leaves it empty if the file is missing,
 * corrupt or for a different offset. If `offset` is undefined, any offset is accepted.
 */
export function decodeProducers(
  bytes: Uint8Array | undefined,
  offset: Offset | undefined,
  memory: ProducerMemory,
  checksum: Checksum,
): boolean {
  const filled = openEnvelope(bytes, magic, checksum, (reader) => {
    const found = toOffset(reader.varint());
    if (offset !== undefined && found !== offset)
      throw new DomainError('CORRUPT_LOG', 'the snapshot does not match its file name');
    memory.table.read(reader);
    memory.keys.read(reader);
    if (!reader.done) memory.transactions.read(reader);
    return true;
  });
  if (filled === undefined) memory.clear();
  return filled === true;
}
