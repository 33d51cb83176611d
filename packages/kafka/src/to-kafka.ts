/**
 * Transcodes stored batches into the records of a Kafka fetch response. They are uncompressed, because not every client
 * has every codec, and have no producer IDs, because brokers have already hidden the aborted transactions. Consecutive
 * batches can therefore share one Kafka batch, which saves its 61-byte header for small writes.
 *
 * Invariant: every record keeps its offset, and the result never leads a consumer past a record that it leaves out.
 */
import { HeaderTag, RecordTag } from '@fleetmq/gen/fields';
import { type OpenBatch, openBatchInBackground, RecordCursor, readTimestampMs } from '@fleetmq/record';
import {
  inSlices,
  isDomainError,
  StepMeter,
  type Steps,
  varintSize,
  viewOf,
  WireReader,
  writeVarint,
} from '@fleetmq/shared';
import {
  attributeBits,
  copyRange,
  ensureCapacity,
  header,
  magic,
  recordsPerStep,
  type TranscodingPorts,
} from './batch-layout.ts';

export interface ToKafkaOptions {
  /** Records before this offset are left out. */
  readonly fetchOffset: number;
  /**
   * Leads the consumer to this offset, after those that the batches were read for, even if the last ones have no records.
   * That takes a control batch, which kafka-go delivers as a record, so omit it while a later record can do the same.
   */
  readonly nextOffset?: number | undefined;
  /** The result ends before the record that would exceed this size. */
  readonly bytesMax: number;
  /** No further stored batch is opened once the result has this size. Default: `bytesMax`. */
  readonly targetBytes?: number;
  /**
   * Replaces `bytesMax` for the first stored batch of a response, so that a consumer always advances. As in Kafka, that
   * batch may also take as much as it does in storage, and its first record is returned whatever its size.
   */
  readonly firstBytesMax?: number | undefined;
}

export interface KafkaRecords {
  readonly records: Uint8Array;
  /** False if records of the batches may have been left out. */
  readonly isComplete: boolean;
}

/** A new Kafka batch starts when offsets are this far apart, which keeps their deltas within 3 bytes. */
const offsetDeltaMax = 2 ** 20 - 1;
/** An upper bound on how much longer a record becomes, whose timestamp and offset may have been implicit. */
const recordGrowthMax = 24;
/** A commit marker: no attributes or deltas, a key of version 0 and type 1, a value of version 0 and epoch 0, no headers. */
const controlRecord = Uint8Array.of(32, 0, 0, 0, 8, 0, 0, 0, 1, 12, 0, 0, 0, 0, 0, 0, 0);

/** `batches` are encoded RecordBatch messages in offset order. Rejects with CORRUPT_BATCH if the first is unreadable. */
export async function toKafkaRecords(
  batches: readonly Uint8Array[],
  { fetchOffset, nextOffset = fetchOffset, bytesMax, targetBytes = bytesMax, firstBytesMax }: ToKafkaOptions,
  ports: TranscodingPorts,
): Promise<KafkaRecords> {
  const writer = new BatchWriter(
    ports,
    fetchOffset,
    batches.reduce((sum, batch) => sum + batch.length, 0),
  );
  const partial = (): KafkaRecords => ({ records: writer.finish(fetchOffset), isComplete: false });
  for (const bytes of batches) {
    try {
      const isFirst = firstBytesMax !== undefined && writer.length === 0;
      if (!isFirst && writer.length >= Math.min(bytesMax, targetBytes)) return partial();
      const opened = openBatchInBackground(bytes, ports);
      const limit = isFirst ? Math.max(firstBytesMax, bytes.length + header.records) : bytesMax;
      const batch = opened instanceof Promise ? await opened : opened;
      const adding = inSlices(ports.timers, writer.add(batch, limit, isFirst));
      if (!(adding instanceof Promise ? await adding : adding)) return partial();
    } catch (error) {
      // The consumer gets the intact records first, and the error with its next fetch.
      if (!isDomainError(error) || writer.length === 0) throw error;
      return partial();
    }
  }
  const hasRoom = writer.length + header.records + controlRecord.length <= bytesMax;
  const mustAdvance = firstBytesMax !== undefined && writer.length === 0;
  return { records: writer.finish(hasRoom || mustAdvance ? nextOffset : fetchOffset), isComplete: true };
}

class BatchWriter {
  length = 0;
  readonly #ports: TranscodingPorts;
  readonly #meter = new StepMeter(recordsPerStep);
  #bytes: Uint8Array;
  /** The offset after the last record that was written. */
  #nextOffset: number;
  /** The Kafka batch in progress, which exists if it has records. */
  #batch = { start: 0, recordCount: 0, baseOffset: 0, baseTimestampMs: 0, maxTimestampMs: 0 };
  /** Present if the batch in progress has LogAppendTime, which gives all its records one timestamp. */
  #appendTimeMs: number | undefined;

  constructor(ports: TranscodingPorts, fetchOffset: number, expectedBytes: number) {
    this.#ports = ports;
    this.#nextOffset = fetchOffset;
    this.#bytes = ports.allocate(expectedBytes === 0 ? 0 : expectedBytes + 2 * header.records);
  }

  /** Returns false if not all records fit. */
  *add(batch: OpenBatch, bytesMax: number, mustAdvance: boolean): Steps<boolean> {
    const cursor = new RecordCursor(batch);
    const fields = new RecordFields(batch);
    const appendTimeMs = batch.header.usesAppendTime ? batch.header.appendTimeMs : undefined;
    if (appendTimeMs !== this.#appendTimeMs) this.#close(0);
    this.#appendTimeMs = appendTimeMs;
    while (cursor.next()) {
      if (cursor.offset < this.#nextOffset) continue;
      if (this.#meter.add(cursor.end - cursor.start)) yield;
      fields.read(cursor.start, cursor.end);
      if (appendTimeMs !== undefined) fields.timestampMs = appendTimeMs;
      if (cursor.offset - this.#batch.baseOffset > offsetDeltaMax) this.#close(0);
      this.#reserve(header.records + cursor.end - cursor.start + recordGrowthMax + fields.headerCount * 2);
      const start = this.length;
      if (this.#batch.recordCount === 0) this.#open(cursor.offset, fields.timestampMs);
      if (this.#write(fields, cursor.offset, mustAdvance && start === 0 ? this.#bytes.length : bytesMax)) continue;
      this.length = start;
      return false;
    }
    return true;
  }

  /**
   * Offsets without records at the end are covered by a control batch. An empty batch would break librdkafka and
   * KafkaJS.
   */
  finish(endOffset: number): Uint8Array {
    this.#close(0);
    if (endOffset > this.#nextOffset) {
      this.#reserve(header.records + controlRecord.length);
      this.#appendTimeMs = undefined;
      this.#open(endOffset - 1, 0);
      this.length = copyRange(controlRecord, 0, controlRecord.length, this.#bytes, this.length);
      this.#batch.recordCount = 1;
      this.#nextOffset = endOffset;
      this.#close(attributeBits.control | attributeBits.transactional);
    }
    return this.#bytes.subarray(0, this.length);
  }

  #reserve(more: number): void {
    this.#bytes = ensureCapacity(this.#ports, this.#bytes, this.length, this.length + more);
  }

  #open(baseOffset: number, timestampMs: number): void {
    const start = this.length;
    this.#batch = { start, recordCount: 0, baseOffset, baseTimestampMs: timestampMs, maxTimestampMs: timestampMs };
    this.length += header.records;
  }

  #write(fields: RecordFields, offset: number, bytesMax: number): boolean {
    const target = this.#bytes;
    const batch = this.#batch;
    const { bytes, timestampMs, keyStart, keyEnd, valueStart, valueEnd, headers, headerCount } = fields;
    const timestampDelta = zigzag(timestampMs - batch.baseTimestampMs);
    const offsetDelta = 2 * (offset - batch.baseOffset);
    let length = 1 + varintSize(timestampDelta) + varintSize(offsetDelta) + varintSize(2 * headerCount);
    length += rangeSize(keyStart, keyEnd) + rangeSize(valueStart, valueEnd);
    for (let i = 0; i < 4 * headerCount; i += 2) length += rangeSize(headers[i] as number, headers[i + 1] as number);

    let at = writeVarint(target, this.length, 2 * length);
    if (at + length > bytesMax) return false;
    target[at++] = 0;
    at = writeVarint(target, writeVarint(target, at, timestampDelta), offsetDelta);
    at = writeRange(target, writeRange(target, at, bytes, keyStart, keyEnd), bytes, valueStart, valueEnd);
    at = writeVarint(target, at, 2 * headerCount);
    for (let i = 0; i < 4 * headerCount; i += 2) {
      at = writeRange(target, at, bytes, headers[i] as number, headers[i + 1] as number);
    }
    this.length = at;
    this.#nextOffset = offset + 1;
    batch.recordCount++;
    if (timestampMs > batch.maxTimestampMs) batch.maxTimestampMs = timestampMs;
    return true;
  }

  #close(attributes: number): void {
    const { start, recordCount, baseOffset, baseTimestampMs, maxTimestampMs } = this.#batch;
    if (recordCount === 0) return;
    const bytes = this.#bytes.subarray(start, this.length);
    const view = viewOf(bytes);
    // The leader epoch and the producer's fields are -1.
    bytes.fill(0xff, 0, header.records);
    view.setBigInt64(header.baseOffset, BigInt(baseOffset));
    view.setInt32(header.length, bytes.length - header.leaderEpoch);
    view.setInt8(header.magic, magic);
    view.setInt16(header.attributes, attributes | (this.#appendTimeMs === undefined ? 0 : attributeBits.logAppendTime));
    view.setInt32(header.lastOffsetDelta, this.#nextOffset - 1 - baseOffset);
    view.setBigInt64(header.baseTimestamp, BigInt(baseTimestampMs));
    view.setBigInt64(header.maxTimestamp, BigInt(maxTimestampMs));
    view.setInt32(header.recordCount, recordCount);
    view.setUint32(header.crc, this.#ports.crc32c(bytes.subarray(header.attributes)));
    this.#batch.recordCount = 0;
  }
}

/** Locates the fields of a Record message in one pass. A range that starts at -1 is null. */
class RecordFields {
  readonly bytes: Uint8Array;
  keyStart = -1;
  keyEnd = -1;
  valueStart = -1;
  valueEnd = -1;
  timestampMs = 0;
  headerCount = 0;
  /** The start and end of the name, then of the value, for each header. */
  readonly headers: number[] = [];
  readonly #reader: WireReader;
  readonly #appendTimeMs: number;
  /** The last timestamp that was decoded, and where its bytes are. */
  readonly #last = { start: 0, length: -1, timestampMs: 0 };

  constructor({ bytes, start, end, header: { appendTimeMs } }: OpenBatch) {
    this.bytes = bytes;
    this.#reader = new WireReader(bytes, start, end);
    this.#appendTimeMs = appendTimeMs;
  }

  read(start: number, end: number): void {
    const reader = this.#reader;
    this.keyStart = -1;
    this.valueStart = -1;
    this.timestampMs = this.#appendTimeMs;
    this.headerCount = 0;
    reader.position = start;
    while (reader.position < end) {
      const tag = reader.varint();
      if (
        tag !== RecordTag.key &&
        tag !== RecordTag.value &&
        tag !== RecordTag.headers &&
        tag !== RecordTag.timestamp
      ) {
        reader.skip(tag & 7);
        continue;
      }
      const fieldEnd = reader.varint() + reader.position;
      if (tag === RecordTag.value) {
        this.valueStart = reader.position;
        this.valueEnd = fieldEnd;
      } else if (tag === RecordTag.key) {
        this.keyStart = reader.position;
        this.keyEnd = fieldEnd;
      } else if (tag === RecordTag.timestamp) this.timestampMs = this.#readTimestamp(fieldEnd);
      else this.#readHeader(fieldEnd);
      reader.position = fieldEnd;
    }
  }

  /** Consecutive records usually have the same timestamp, and comparing its bytes is faster than decoding them. */
  #readTimestamp(end: number): number {
    const { bytes } = this;
    const last = this.#last;
    const start = this.#reader.position;
    let isSame = last.length === end - start;
    for (let i = 0; isSame && i < last.length; i++) isSame = bytes[start + i] === bytes[last.start + i];
    if (!isSame) {
      last.timestampMs = readTimestampMs(this.#reader, end);
      last.start = start;
      last.length = end - start;
    }
    return last.timestampMs;
  }

  #readHeader(end: number): void {
    const reader = this.#reader;
    const { headers } = this;
    const at = 4 * this.headerCount++;
    for (let i = at; i < at + 4; i++) headers[i] = 0;
    let isNull = false;
    while (reader.position < end) {
      const tag = reader.varint();
      if (tag === HeaderTag.key || tag === HeaderTag.value) {
        const slot = tag === HeaderTag.key ? at : at + 2;
        const length = reader.varint();
        headers[slot] = reader.position;
        reader.position += length;
        headers[slot + 1] = reader.position;
      } else if (tag === HeaderTag.nullValue) isNull = reader.varint() !== 0;
      else reader.skip(tag & 7);
    }
    if (isNull && headers[at + 2] === headers[at + 3]) headers[at + 2] = -1;
  }
}

function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value;
}

function rangeSize(start: number, end: number): number {
  return start < 0 ? 1 : varintSize(2 * (end - start)) + end - start;
}

function writeRange(target: Uint8Array, at: number, source: Uint8Array, start: number, end: number): number {
  if (start < 0) return writeVarint(target, at, zigzag(-1));
  return copyRange(source, start, end, target, writeVarint(target, at, 2 * (end - start)));
}
