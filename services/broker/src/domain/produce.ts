/**
 * The rules for produce requests that need no log: limits on the request, and building a batch from unbatched records.
 *
 * Unbatched records are not decoded. A record is the same message in ProduceRequest (field 4) as in RecordBatch (field
 * 7), so building the batch is one copy with a different tag byte per record. Only timestamps are read, because the
 * batch header holds the largest. Malformed records are caught afterwards, when the batch is validated.
 */
import { RecordBatchField, RecordTag, TimestampTag } from '@fleetmq/gen/fields';
import { attribute, type BatchHeader, decodeText, emptyHeader, looseRecordTag, recordTag } from '@fleetmq/record';
import type { Span } from '@fleetmq/shared';
import { DomainError, encodeMs, transientBytes, WireReader, WireWriter, writeText } from '@fleetmq/shared';

export interface ProduceBounds {
  /** Applies when a request specifies no timeout. Default 30 s. */
  readonly timeoutDefaultMs: number;
  /** The longest wait for acknowledgments. Default 10 min. */
  readonly timeoutMaxMs: number;
  /** The maximum number of entries in one ProduceBatch. Default 1,000. */
  readonly partitionsMax: number;
}

export const defaultProduceBounds: ProduceBounds = {
  timeoutDefaultMs: 30_000,
  timeoutMaxMs: 600_000,
  partitionsMax: 1_000,
};

/** Returns the requested timeout, capped by the limit and by the call's deadline. */
export function ackTimeoutMs(askedMs: number | undefined, callMs: number | undefined, bounds: ProduceBounds): number {
  const wanted = askedMs === undefined || askedMs <= 0 ? bounds.timeoutDefaultMs : askedMs;
  // Respond shortly before the deadline, because a call that has expired can no longer report TIMEOUT in its body.
  const call = callMs === undefined ? Number.POSITIVE_INFINITY : Math.max(1, callMs - Math.min(100, callMs / 10));
  return Math.min(wanted, bounds.timeoutMaxMs, call);
}

export interface TimestampBounds {
  readonly timestampBeforeMaxMs: number | undefined;
  readonly timestampAfterMaxMs: number | undefined;
}

/** The bounds of the true time (`BoundedWall`), in milliseconds since 1970-01-01 UTC. */
export interface ClockReadings {
  readonly earliestMs: number;
  readonly latestMs: number;
}

/**
 * Throws INVALID_REQUEST if the batch's largest timestamp is further from both bounds than the topic allows (KIP-937).
 * A wrong clock jump therefore refuses nothing at first, and a correction takes effect immediately.
 */
export function assertTimestamp(maxTimestampMs: number, clock: ClockReadings, bounds: TimestampBounds): void {
  if (maxTimestampMs === 0) return;
  const { timestampAfterMaxMs: after, timestampBeforeMaxMs: before } = bounds;
  const aheadMs = maxTimestampMs - clock.latestMs;
  if (after !== undefined && aheadMs > after) {
    throw wrongTime(maxTimestampMs, `${aheadMs} ms ahead of`, `message.timestamp.after.max.ms is ${after}`);
  }
  const behindMs = clock.earliestMs - maxTimestampMs;
  if (before !== undefined && behindMs > before) {
    throw wrongTime(maxTimestampMs, `${behindMs} ms behind`, `message.timestamp.before.max.ms is ${before}`);
  }
}

/** This exceeds the time for which a producer retries by default, so a correct clock rarely reaches it. */
const defaultTimeLagMaxMs = 180_000;

/** Whether a timestamp that the application did not choose must have come from a wrong clock. */
export function isFromSlowClock(maxTimestampMs: number, clock: ClockReadings): boolean {
  return maxTimestampMs !== 0 && clock.latestMs - maxTimestampMs > defaultTimeLagMaxMs;
}

function wrongTime(maxTimestampMs: number, distance: string, bound: string): DomainError {
  return new DomainError(
    'INVALID_REQUEST',
    `timestamp ${maxTimestampMs} is ${distance} the broker's clock, and ${bound}; nothing was written. ` +
      "Correct the producer's or the broker's clock, or change the topic setting",
  );
}

/**
 * Throws INVALID_REQUEST if a request names a transaction but its records are not marked as transactional. Such records
 * would be visible whatever the transaction's outcome.
 */
export function assertPartOfTransaction(transactionalId: string, attributes: number): void {
  if (transactionalId === '' || (attributes & attribute.transactional) !== 0) return;
  throw new DomainError(
    'INVALID_REQUEST',
    `transactional_id is "${transactionalId.slice(0, 260)}", but the records are not marked as transactional; nothing was written`,
  );
}

/** The header fields of the batch that is built from unbatched records. */
export interface LooseBatchFields {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly baseSequence: number | undefined;
  readonly idempotencyKey: Uint8Array | undefined;
  readonly transactional: boolean;
}

/** Summarizes the unbatched records of a request. `entries` is their number. */
export interface LooseRecords {
  readonly span: Span;
  readonly entries: number;
  /** The size of all entries, including their tags and lengths. */
  readonly bytes: number;
  /** The first record's timestamp and the largest timestamp, in milliseconds. Both are 0 if no record has one. */
  readonly firstTimestampMs: number;
  readonly maxTimestampMs: number;
  /** Whether a record has no timestamp. Such a record gets the append time. */
  readonly hasUndated: boolean;
}

/** Reads the sizes and timestamps of the records in this part of a request. Throws INVALID_REQUEST. */
export function findLooseRecords(request: Uint8Array, span: Span): LooseRecords {
  const records = { span, entries: 0, bytes: 0, firstTimestampMs: 0, maxTimestampMs: 0, hasUndated: false };
  const reader = new WireReader(request, span.start, span.end);
  while (!reader.done) {
    const start = reader.position;
    const tag = reader.varint();
    if (tag !== looseRecordTag) {
      reader.skip(tag & 7);
      continue;
    }
    const length = reader.varint();
    const timestampMs = peekTimestampMs(reader, reader.position + length);
    if (records.entries === 0) records.firstTimestampMs = timestampMs;
    if (timestampMs > records.maxTimestampMs) records.maxTimestampMs = timestampMs;
    if (timestampMs === 0) records.hasUndated = true;
    records.entries++;
    records.bytes += reader.position - start;
  }
  return records;
}

export interface UncheckedBatch {
  readonly bytes: Uint8Array;
  /** Present if this broker has written the header, and need not read it back. */
  readonly header?: BatchHeader;
}

/** Builds a RecordBatch from a request's unbatched records. `nowMs` is the append time. Throws CORRUPT_BATCH for an invalid key. */
export function buildLooseBatch(
  request: Uint8Array,
  records: LooseRecords,
  fields: LooseBatchFields,
  nowMs: number,
): UncheckedBatch {
  const header = headerOf(records, fields, nowMs);
  const encoded = encodeBatchHeader(header);
  const bytes = transientBytes(encoded.length + records.bytes);
  bytes.set(encoded);
  copyRetagged(new WireReader(request, records.span.start, records.span.end), bytes, encoded.length);
  if (records.entries > 0) {
    header.recordsStart = encoded.length;
    header.recordsEnd = bytes.length;
  }
  return { bytes, header };
}

function headerOf(records: LooseRecords, fields: LooseBatchFields, nowMs: number): BatchHeader {
  const { maxTimestampMs, hasUndated } = records;
  const header = emptyHeader();
  header.magic = 1;
  header.firstTimestampMs = records.firstTimestampMs;
  header.maxTimestampMs = maxTimestampMs > 0 && hasUndated ? Math.max(maxTimestampMs, nowMs) : maxTimestampMs;
  header.recordCount = records.entries;
  header.recordEntries = records.entries;
  header.recordsBytes = records.bytes;
  header.producerId = fields.producerId;
  header.producerEpoch = fields.producerEpoch;
  header.baseSequence = fields.baseSequence ?? 0;
  if (fields.transactional) header.attributes = attribute.transactional;
  if (fields.idempotencyKey !== undefined) header.idempotencyKey = decodeText(fields.idempotencyKey);
  return header;
}

function encodeBatchHeader(header: BatchHeader): Uint8Array {
  const { firstTimestampMs, maxTimestampMs } = header;
  const writer = WireWriter.transient(128);
  writer.varintField(RecordBatchField.magic, header.magic);
  if (maxTimestampMs > 0) {
    const max = encodeMs(maxTimestampMs);
    if (firstTimestampMs > 0)
      writer.bytesField(
        RecordBatchField.firstTimestamp,
        firstTimestampMs === maxTimestampMs ? max : encodeMs(firstTimestampMs),
      );
    writer.bytesField(RecordBatchField.maxTimestamp, max);
  }
  writer.varintField(RecordBatchField.recordCount, header.recordCount);
  writer.varint64Field(RecordBatchField.producerId, header.producerId);
  writer.varintField(RecordBatchField.producerEpoch, header.producerEpoch);
  writer.varintField(RecordBatchField.baseSequence, header.baseSequence);
  writer.varintField(RecordBatchField.attributes, header.attributes);
  return writeText(writer, RecordBatchField.idempotencyKey, header.idempotencyKey).finish();
}

/** Copies each entry and replaces its tag. The entries need not be adjacent. */
function copyRetagged(reader: WireReader, target: Uint8Array, position: number): void {
  const { bytes } = reader;
  let at = position;
  while (!reader.done) {
    const start = reader.position;
    const tag = reader.varint();
    reader.skip(tag & 7);
    if (tag !== looseRecordTag) continue;
    target.set(bytes.subarray(start, reader.position), at);
    target[at] = recordTag;
    at += reader.position - start;
  }
}

/**
 * Returns the timestamp of the record between the reader's position and `end`, or 0 if it has none. Leaves the reader
 * at `end`.
 */
function peekTimestampMs(reader: WireReader, end: number): number {
  let timestampMs = 0;
  while (reader.position < end) {
    const tag = reader.varint();
    if (tag === RecordTag.timestamp) timestampMs = readTimestampMs(reader);
    else reader.skip(tag & 7);
  }
  if (reader.position !== end) throw new DomainError('INVALID_REQUEST', 'a record exceeds its declared length');
  return timestampMs;
}

/** Returns 0 for an invalid timestamp or one before 1970. The record itself keeps its timestamp. */
function readTimestampMs(reader: WireReader): number {
  const length = reader.varint();
  const end = reader.position + length;
  let seconds = 0;
  let nanos = 0;
  while (reader.position < end) {
    const tag = reader.varint();
    if (tag === TimestampTag.seconds) seconds = reader.signedVarint();
    else if (tag === TimestampTag.nanos) nanos = reader.signedVarint();
    else reader.skip(tag & 7);
  }
  if (reader.position !== end) throw new DomainError('INVALID_REQUEST', 'a timestamp exceeds its declared length');
  if (seconds < 0 || seconds > 253_402_300_799 || nanos < 0 || nanos > 999_999_999) return 0;
  return seconds * 1_000 + Math.floor(nanos / 1_000_000);
}

/** Throws INVALID_REQUEST unless a ProduceBatch has 1 to 1,000 entries. */
export function assertEntryCount(count: number): void {
  const { partitionsMax } = defaultProduceBounds;
  if (count >= 1 && count <= partitionsMax) return;
  throw new DomainError('INVALID_REQUEST', `${count} entries in one call; 1 to ${partitionsMax} are allowed`);
}
