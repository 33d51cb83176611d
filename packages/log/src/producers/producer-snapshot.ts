/**
 * A log's complete producer state (the producer table and the idempotency window), and the snapshot file that stores it
 * as of one offset. Leaders, followers and recovery all update it through `note`, so they reach the same state.
 *
 * The file's payload (docs/internals/storage-format.md has the envelope) is:
 * - The offset.
 * - The producer count, and for each producer its ID, epoch, last append time and batch count. Each batch has its base
 *   sequence, record count, base offset and append time.
 * - The key count, and for each the key, CRC, record count, base offset and append time.
 * - The transactions, if there are any (transactions.ts).
 */
import { type BatchHeader, readBatchHeader, recordsChecksum, type Trailer } from '@fleetmq/record';
import { type Checksum, DomainError, type Offset, toOffset, type WireReader, type WireWriter } from '@fleetmq/shared';
import type { LogConfig } from '../config.ts';
import { newEnvelope, openEnvelope, sealEnvelope } from '../files.ts';
import { UninterruptedTime } from './aging.ts';
import { IdempotencyWindow } from './idempotency.ts';
import { noProducer, type ProducedBatch, ProducerTable, type SequenceCheck, type StoredBatch } from './producers.ts';
import { TransactionIndex } from './transactions.ts';

const magic = 'FMQP';
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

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
    this.table = new ProducerTable(config);
    this.keys = new IdempotencyWindow(config);
  }

  /**
   * Returns where the batch was previously appended, or undefined if it is new. Throws the errors of the producer
   * table, the idempotency window and the transaction index.
   */
  check(batch: IdentifiedBatch, now: SequenceCheck): EarlierAppend | undefined {
    const earlier = this.table.check(batch, now) ?? this.keys.check(batch.idempotencyKey, batch, now);
    if (earlier === undefined) this.transactions.check(batch, this.#config.transactionsMax);
    return earlier;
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
    this.keys.record(batch.idempotencyKey, { crc, recordCount, baseOffset, appendTimeMs }, keysLedMs);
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

  /** Returns the state of the batches that start below `offset`, except those that later batches have evicted. */
  copyBelow(offset: Offset): ProducerMemory {
    const copy = this.emptyCopy();
    for (const [producerId, state] of this.table.entriesBelow(offset)) copy.table.restore(producerId, state);
    for (const [key, keyed] of this.keys.entries()) if (keyed.baseOffset < offset) copy.keys.restore(key, keyed);
    copy.transactions.copyBelow(this.transactions, offset);
    return copy;
  }

  /** Replaces this state with a copy of `other`. */
  replaceWith(other: ProducerMemory): void {
    this.clear();
    for (const [producerId, state] of other.table.entries()) this.table.restore(producerId, state);
    for (const [key, keyed] of other.keys.entries()) this.keys.restore(key, keyed);
    this.transactions.copyBelow(other.transactions, Number.POSITIVE_INFINITY);
  }

  configure(config: LogConfig): void {
    this.#config = config;
    this.table.configure(config);
    this.keys.configure(config);
  }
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
  const writer = newEnvelope(magic).varint(offset).varint(memory.table.size);
  for (const [producerId, state] of memory.table.entries()) {
    writer.varint64(producerId).varint(state.producerEpoch).varint(state.lastAppendTimeMs).varint(state.batches.length);
    for (const { baseSequence, recordCount, baseOffset, appendTimeMs } of state.batches) {
      writer.varint(baseSequence).varint(recordCount).varint(baseOffset).varint(appendTimeMs);
    }
  }
  writer.varint(memory.keys.size);
  for (const [key, batch] of memory.keys.entries()) writeKey(writer, key, batch);
  if (!memory.transactions.isEmpty) memory.transactions.write(writer);
  return sealEnvelope(writer, checksum);
}

function writeKey(writer: WireWriter, key: string, batch: EarlierAppend & { readonly crc: number }): void {
  const bytes = new TextEncoder().encode(key);
  writer.varint(bytes.length).raw(bytes);
  writer.varint(batch.crc).varint(batch.recordCount).varint(batch.baseOffset).varint(batch.appendTimeMs);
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
    const producers = reader.varint();
    for (let i = 0; i < producers; i++) readProducer(reader, memory);
    const keys = reader.varint();
    for (let i = 0; i < keys; i++) readKey(reader, memory);
    if (!reader.done) memory.transactions.read(reader);
    return true;
  });
  if (filled === undefined) memory.clear();
  return filled === true;
}

function readProducer(reader: WireReader, memory: ProducerMemory): void {
  const producerId = reader.varint64();
  const producerEpoch = reader.varint();
  const lastAppendTimeMs = reader.varint();
  const count = reader.varint();
  const batches: StoredBatch[] = [];
  for (let i = 0; i < count; i++) {
    const baseSequence = reader.varint();
    const recordCount = reader.varint();
    batches.push({ baseSequence, recordCount, baseOffset: reader.varint(), appendTimeMs: reader.varint() });
  }
  memory.table.restore(producerId, { producerEpoch, batches, lastAppendTimeMs });
}

function readKey(reader: WireReader, memory: ProducerMemory): void {
  const key = utf8.decode(reader.view());
  const crc = reader.varint();
  const recordCount = reader.varint();
  memory.keys.restore(key, { crc, recordCount, baseOffset: reader.varint(), appendTimeMs: reader.varint() });
}
