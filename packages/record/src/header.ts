/**
 * Reads the header fields of a batch, in any order, and the leader's trailer at the end of a frame. Records are
 * skipped, not decoded, which costs a few nanoseconds per record and one object per batch.
 *
 * This file checks only that the bytes are protobuf with the expected field types; the rules are in validate.ts. As
 * protobuf specifies, the last value of a repeated scalar wins, and the trailer relies on that.
 *
 * Invariant: `recordsStart <= recordsEnd`, and the entries are contiguous exactly when their distance is
 * `recordsBytes`.
 */
import { type Checksum, isDomainError, WireReader, wireBytes, wireFixed32, wireFixed64 } from '@fleetmq/shared';
import { batchField, recordTag, trailerBytes, trailerTag } from './layout.ts';
import { corruptBatch } from './limits.ts';
import { readTimestampMs } from './timestamp.ts';

export interface BatchHeader {
  magic: number;
  compressionType: number;
  baseOffset: number;
  lastOffsetDelta: number;
  /** 0 when absent. */
  firstTimestampMs: number;
  /** 0 when absent, and with `usesAppendTime`. */
  maxTimestampMs: number;
  /** The CRC-32 of the record bytes as transmitted, or 0 if the sender did not compute one. */
  crc: number;
  /** The declared count, or 0 when absent. */
  recordCount: number;
  producerId: bigint;
  producerEpoch: number;
  baseSequence: number;
  continuedEpochs: number;
  attributes: number;
  idempotencyKey: string;
  leaderEpoch: number;
  appendTimeMs: number;
  /** Whether `appendTimeMs` overrides the timestamps of the records. */
  usesAppendTime: boolean;
  /** An encoded Erasure, which counts only in a control batch (erasure.ts). */
  erasure: Uint8Array | undefined;
  /** Whether any field that only a leader sets is present. */
  hasLeaderFields: boolean;
  /** The number of `records` entries actually found. */
  recordEntries: number;
  recordsStart: number;
  recordsEnd: number;
  /** The total size of the entries, including their tags and lengths. */
  recordsBytes: number;
  compressedStart: number;
  compressedEnd: number;
  /** The number of times that `compressed_records` occurs. */
  compressedEntries: number;
  unknownFields: number;
}

export function emptyHeader(): BatchHeader {
  return {
    magic: 0,
    compressionType: 0,
    baseOffset: 0,
    lastOffsetDelta: 0,
    firstTimestampMs: 0,
    maxTimestampMs: 0,
    crc: 0,
    recordCount: 0,
    producerId: 0n,
    producerEpoch: 0,
    baseSequence: 0,
    continuedEpochs: 0,
    attributes: 0,
    idempotencyKey: '',
    leaderEpoch: 0,
    appendTimeMs: 0,
    usesAppendTime: false,
    erasure: undefined,
    hasLeaderFields: false,
    recordEntries: 0,
    recordsStart: 0,
    recordsEnd: 0,
    recordsBytes: 0,
    compressedStart: 0,
    compressedEnd: 0,
    compressedEntries: 0,
    unknownFields: 0,
  };
}

/** `ignoreBOM` preserves a leading U+FEFF, so that keys that differ only in it remain distinct. */
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Reads the header of the RecordBatch in `bytes[start, end)`. Throws CORRUPT_BATCH if the bytes are not valid protobuf
 * or a field has the wrong type.
 */
export function readBatchHeader(bytes: Uint8Array, start = 0, end: number = bytes.length): BatchHeader {
  const header = emptyHeader();
  const reader = new WireReader(bytes, start, end);
  try {
    while (reader.position < end) {
      if (bytes[reader.position] === recordTag) skipRecords(reader, header);
      else readField(reader, header);
    }
  } catch (error) {
    throw asCorruptBatch(error);
  }
  return header;
}

/** Decodes a string field. Throws CORRUPT_BATCH if it is not valid UTF-8. */
export function decodeText(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch (error) {
    throw corruptBatch('a string is not valid UTF-8', error);
  }
}

/** Converts the wire reader's INVALID_REQUEST errors to CORRUPT_BATCH, since the caller is reading a batch. */
export function asCorruptBatch(error: unknown): unknown {
  return isDomainError(error) && error.code === 'INVALID_REQUEST' ? corruptBatch(error.message, error) : error;
}

function skipRecords(reader: WireReader, header: BatchHeader): void {
  const first = reader.position;
  if (header.recordEntries === 0) header.recordsStart = first;
  header.recordEntries += reader.skipRun(recordTag);
  header.recordsEnd = reader.position;
  header.recordsBytes += reader.position - first;
}

function readField(reader: WireReader, header: BatchHeader): void {
  const tag = reader.varint();
  const field = Math.floor(tag / 8);
  const wireType = tag & 7;
  switch (field) {
    case batchField.magic:
      header.magic = uint32(reader, wireType, 'magic');
      return;
    case batchField.compressionType:
      header.compressionType = uint32(reader, wireType, 'compression_type');
      return;
    case batchField.baseOffset:
      header.baseOffset = uint53(reader, wireType, 'base_offset');
      return;
    case batchField.lastOffsetDelta:
      header.lastOffsetDelta = uint53(reader, wireType, 'last_offset_delta');
      return;
    case batchField.firstTimestamp:
      header.firstTimestampMs = timestamp(reader, wireType, 'first_timestamp');
      return;
    case batchField.maxTimestamp:
      header.maxTimestampMs = timestamp(reader, wireType, 'max_timestamp');
      return;
    case batchField.crc32:
      header.crc = uint32(reader, wireType, 'crc32');
      return;
    case batchField.compressedRecords:
      readCompressed(reader, header, wireType);
      return;
    case batchField.recordCount:
      header.recordCount = uint32(reader, wireType, 'record_count');
      return;
    case batchField.producerId:
      expectType(wireType, 0, 'producer_id');
      header.producerId = reader.varint64();
      return;
    case batchField.producerEpoch:
      header.producerEpoch = uint32(reader, wireType, 'producer_epoch');
      return;
    case batchField.baseSequence:
      header.baseSequence = uint32(reader, wireType, 'base_sequence');
      return;
    case batchField.attributes:
      header.attributes = uint32(reader, wireType, 'attributes');
      return;
    case batchField.idempotencyKey:
      expectType(wireType, wireBytes, 'idempotency_key');
      header.idempotencyKey = decodeText(reader.view());
      return;
    default:
      readRareField(reader, header, field, wireType);
  }
}

function readRareField(reader: WireReader, header: BatchHeader, field: number, wireType: number): void {
  switch (field) {
    case 0:
      throw corruptBatch(`invalid field number 0 at byte ${reader.position}`);
    case batchField.records:
      throw corruptBatch(`records has wire type ${wireType}`);
    case batchField.continuedEpochs:
      header.continuedEpochs = uint32(reader, wireType, 'continued_epochs');
      return;
    case batchField.leaderEpoch:
      expectType(wireType, wireFixed32, 'leader_epoch');
      header.leaderEpoch = reader.fixed32();
      header.hasLeaderFields = true;
      return;
    case batchField.appendTimeMs:
      expectType(wireType, wireFixed64, 'append_time_ms');
      header.appendTimeMs = Number(reader.fixed64());
      header.hasLeaderFields = true;
      return;
    case batchField.usesAppendTime:
      // Earlier releases stored a producer's unknown fields, whatever their type.
      if (wireType === 0) header.usesAppendTime = reader.varint64() !== 0n;
      else reader.skip(wireType);
      header.hasLeaderFields ||= wireType !== 0 || header.usesAppendTime;
      if (header.usesAppendTime) header.maxTimestampMs = 0;
      return;
    case batchField.batchChecksum:
      expectType(wireType, wireFixed32, 'batch_checksum');
      reader.skip(wireFixed32);
      header.hasLeaderFields = true;
      return;
    case batchField.erasure:
      // Earlier releases stored a producer's unknown fields, whatever their type.
      header.unknownFields++;
      if (wireType === wireBytes) header.erasure = reader.view();
      else reader.skip(wireType);
      return;
    default:
      header.unknownFields++;
      reader.skip(wireType);
  }
}

function readCompressed(reader: WireReader, header: BatchHeader, wireType: number): void {
  expectType(wireType, wireBytes, 'compressed_records');
  const length = reader.varint();
  if (length > reader.end - reader.position) throw corruptBatch('compressed_records is longer than the batch');
  header.compressedEntries++;
  header.compressedStart = reader.position;
  header.compressedEnd = reader.position + length;
  reader.position = header.compressedEnd;
}

function expectType(actual: number, expected: number, name: string): void {
  if (actual !== expected) throw corruptBatch(`${name} has wire type ${actual}, expected ${expected}`);
}

function uint53(reader: WireReader, wireType: number, name: string): number {
  expectType(wireType, 0, name);
  return reader.varint();
}

function uint32(reader: WireReader, wireType: number, name: string): number {
  const value = uint53(reader, wireType, name);
  if (value > 0xffff_ffff) throw corruptBatch(`${name} ${value} does not fit in 32 bits`);
  return value;
}

function timestamp(reader: WireReader, wireType: number, name: string): number {
  expectType(wireType, wireBytes, name);
  const length = reader.varint();
  const end = reader.position + length;
  if (end > reader.end) throw corruptBatch(`${name} is longer than the batch`);
  return readTimestampMs(reader, end);
}

/** Returns the range of the record bytes, or undefined if other fields are interleaved with them. */
export function carriedExtent(header: BatchHeader): { readonly start: number; readonly end: number } | undefined {
  if (header.compressedEntries > 0) return { start: header.compressedStart, end: header.compressedEnd };
  const { recordsStart, recordsEnd, recordsBytes } = header;
  return recordsEnd - recordsStart === recordsBytes ? { start: recordsStart, end: recordsEnd } : undefined;
}

/**
 * Returns the CRC-32 of the record bytes as transmitted: the content of `compressed_records`, or the `records` entries
 * in order.
 */
export function recordsChecksum(bytes: Uint8Array, header: BatchHeader, checksum: Checksum): number {
  const extent = carriedExtent(header);
  if (extent !== undefined) return checksum.crc32(bytes.subarray(extent.start, extent.end));
  const reader = new WireReader(bytes, header.recordsStart, header.recordsEnd);
  let crc = 0;
  while (!reader.done) {
    const start = reader.position;
    const tag = reader.varint();
    reader.skip(tag & 7);
    if (tag === recordTag) crc = checksum.crc32(bytes.subarray(start, reader.position), crc);
  }
  return crc;
}

/**
 * The fields that the leader writes at the end of a frame. One instance is reused, so that iterating over a log
 * allocates no object per frame.
 */
export class Trailer {
  baseOffset = 0;
  lastOffsetDelta = 0;
  recordCount = 0;
  leaderEpoch = 0;
  appendTimeMs = 0;
  batchChecksum = 0;

  /** The offset after the last record. */
  get endOffset(): number {
    return this.baseOffset + this.lastOffsetDelta + 1;
  }

  /**
   * Reads the 43 bytes before `end`, without verifying the checksum. Returns false if they are not a valid trailer, in
   * which case the fields are unspecified.
   */
  read(bytes: Uint8Array, end: number): boolean {
    const at = end - trailerBytes;
    if (at < 0 || end > bytes.length || !hasTrailerTags(bytes, at)) return false;
    this.baseOffset = readPadded(bytes, at + 1, 8);
    this.lastOffsetDelta = readPadded(bytes, at + 10, 5);
    this.recordCount = readPadded(bytes, at + 16, 5);
    // A record count of 0 is valid, because compaction can remove all the records and keep the offsets.
    if (
      this.baseOffset < 0 ||
      this.lastOffsetDelta < 0 ||
      this.recordCount < 0 ||
      this.lastOffsetDelta < this.recordCount - 1
    )
      return false;
    this.leaderEpoch = readUint32(bytes, at + 23);
    this.appendTimeMs = readUint32(bytes, at + 29) + readUint32(bytes, at + 33) * 2 ** 32;
    this.batchChecksum = readUint32(bytes, at + 39);
    return Number.isSafeInteger(this.appendTimeMs) && Number.isSafeInteger(this.endOffset);
  }
}

/** Reads the trailer of the frame that ends at `end`. Throws CORRUPT_BATCH if there is none. */
export function readTrailer(bytes: Uint8Array, end: number = bytes.length): Trailer {
  const trailer = new Trailer();
  if (!trailer.read(bytes, end)) throw corruptBatch("the batch lacks the leader's trailer");
  return trailer;
}

function hasTrailerTags(bytes: Uint8Array, at: number): boolean {
  return (
    bytes[at] === trailerTag.baseOffset &&
    bytes[at + 9] === trailerTag.lastOffsetDelta &&
    bytes[at + 15] === trailerTag.recordCount &&
    bytes[at + 21] === trailerTag.leaderEpoch.low &&
    bytes[at + 22] === trailerTag.leaderEpoch.high &&
    bytes[at + 27] === trailerTag.appendTimeMs.low &&
    bytes[at + 28] === trailerTag.appendTimeMs.high &&
    bytes[at + 37] === trailerTag.batchChecksum.low &&
    bytes[at + 38] === trailerTag.batchChecksum.high
  );
}

/** Reads a varint that is padded to exactly `width` bytes. Returns -1 if it has any other width. */
function readPadded(bytes: Uint8Array, position: number, width: number): number {
  let value = 0;
  let scale = 1;
  for (let i = 0; i < width; i++) {
    const byte = bytes[position + i] as number;
    if (byte >= 0x80 !== i < width - 1) return -1;
    value += (byte & 0x7f) * scale;
    scale *= 128;
  }
  return value;
}

function readUint32(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
  return (low | ((bytes[at + 3] as number) << 24)) >>> 0;
}
