/**
 * The rules for produce requests that need no log: limits on the request, and building a batch from unbatched records.
 *
 * Unbatched records are not decoded. A record is the same message in ProduceRequest (field 4) as in RecordBatch (field
 * 7), so building the batch is one copy with a different tag byte per record. Only timestamps are read, because the
 * batch header holds the largest. Malformed records are caught afterwards, when the batch is validated.
 */
import { attribute, looseRecordTag, recordTag } from '@fleetmq/record';
import { DomainError, encodeMs, transientBytes, type WireReader, WireWriter } from '@fleetmq/shared';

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
  readonly baseSequence: number;
  readonly idempotencyKey: Uint8Array | undefined;
  readonly transactional: boolean;
}

const timestampTag = 0x22;

/** Summarizes the unbatched records of a request. `entries` is their number. */
export interface LooseRecords {
  readonly entries: number;
  /** The size of all entries, including their tags and lengths. */
  readonly bytes: number;
  /** The first record's timestamp and the largest timestamp, in milliseconds. Both are 0 if no record has one. */
  readonly firstTimestampMs: number;
  readonly maxTimestampMs: number;
  /** Whether a record has no timestamp. Such a record gets the append time. */
  readonly hasUndated: boolean;
}

/**
 * Builds a RecordBatch from the records in field 4 of `reader`'s message. `records` describes them, and `nowMs` is the
 * append time.
 */
export function buildLooseBatch(
  reader: WireReader,
  records: LooseRecords,
  fields: LooseBatchFields,
  nowMs: number,
): Uint8Array {
  const header = encodeBatchHeader(records, fields, nowMs);
  const batch = transientBytes(header.length + records.bytes);
  batch.set(header);
  copyRetagged(reader, batch, header.length);
  return batch;
}

function encodeBatchHeader(records: LooseRecords, fields: LooseBatchFields, nowMs: number): Uint8Array {
  const { maxTimestampMs, hasUndated } = records;
  const writer = WireWriter.transient(128);
  writer.varintField(1, 1);
  if (records.firstTimestampMs > 0) writer.bytesField(5, encodeMs(records.firstTimestampMs));
  if (maxTimestampMs > 0) writer.bytesField(6, encodeMs(hasUndated ? Math.max(maxTimestampMs, nowMs) : maxTimestampMs));
  writer.varintField(10, records.entries);
  writer.varint64Field(11, fields.producerId);
  writer.varintField(12, fields.producerEpoch);
  writer.varintField(13, fields.baseSequence);
  if (fields.transactional) writer.varintField(14, attribute.transactional);
  if (fields.idempotencyKey !== undefined) writer.bytesField(15, fields.idempotencyKey);
  return writer.finish();
}

/** Copies each entry and replaces its tag. The entries need not be adjacent. */
function copyRetagged(reader: WireReader, target: Uint8Array, position: number): void {
  const { bytes } = reader;
  let at = position;
  reader.position = 0;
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
export function peekTimestampMs(reader: WireReader, end: number): number {
  let timestampMs = 0;
  while (reader.position < end) {
    const tag = reader.varint();
    if (tag === timestampTag) timestampMs = readTimestampMs(reader);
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
    if (tag === 0x08) seconds = reader.signedVarint();
    else if (tag === 0x10) nanos = reader.signedVarint();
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
