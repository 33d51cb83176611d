/**
 * Opens a batch for reading: parses its header, verifies its checksum and record count, and decompresses it if
 * necessary. `record-view.ts` then reads the records one by one.
 *
 * Invariant: a batch has exactly as many records as its header declares. Anything else is CORRUPT_BATCH, and no record
 * is exposed before that check.
 */
import { type Checksum, type Offset, toOffset } from '@fleetmq/shared';
import {
  type Codec,
  type Codecs,
  inflateRecords,
  inflateRecordsInBackground,
  inflatesInBackground,
  noCodecs,
  requireCodec,
} from './compression.ts';
import { type BatchHeader, readBatchHeader, recordsChecksum, Trailer } from './header.ts';
import { corruptBatch, defaultInflationLimits, type InflationLimits } from './limits.ts';
import { checkRecords } from './record-check.ts';

export interface OpenBatchOptions {
  /** Codecs that compressed batches may have. Default: none, compressed batches are UNSUPPORTED_CODEC. */
  readonly codecs?: Codecs;
  readonly limits?: InflationLimits;
  /** When given, `crc32` is checked against the record bytes. */
  readonly checksum?: Checksum;
}

/** A batch whose records can be walked. */
export interface OpenBatch {
  readonly header: BatchHeader;
  readonly baseOffset: Offset;
  /** The offset after the last record. */
  readonly endOffset: Offset;
  readonly recordCount: number;
  /** The entries lie in `bytes[start, end)`; other fields may stand between them. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The memory of `bytes`, and where they begin in it: to ask `bytes` for these costs as much as to make a view. */
  readonly buffer: ArrayBufferLike;
  readonly byteOffset: number;
}

/**
 * Prepares the RecordBatch in `bytes` (without the head of a frame): reads its header, inflates it if need be, counts.
 * Errors: CORRUPT_BATCH, UNSUPPORTED_CODEC, RECORD_TOO_LARGE (over the inflation limits).
 */
export function openBatch(bytes: Uint8Array, options: OpenBatchOptions = {}): OpenBatch {
  const { header, compressed } = readChecked(bytes, options);
  if (compressed === undefined) return openPlain(bytes, header);
  const { codec, carried, limits } = compressed;
  return openInflated(header, inflateRecords(codec, carried, limits), limits);
}

/**
 * `openBatch`, with the inflation on another thread where that is worth it: only then the answer is a promise. `bytes` must not
 * change before it settles. Errors that are seen before the inflation are thrown, the others reject.
 */
export function openBatchInBackground(
  bytes: Uint8Array,
  options: OpenBatchOptions = {},
): OpenBatch | Promise<OpenBatch> {
  const { header, compressed } = readChecked(bytes, options);
  if (compressed === undefined) return openPlain(bytes, header);
  const { codec, carried, limits } = compressed;
  if (!inflatesInBackground(codec, carried.length)) {
    return openInflated(header, inflateRecords(codec, carried, limits), limits);
  }
  return inflateRecordsInBackground(codec, carried, limits).then((inflated) => openInflated(header, inflated, limits));
}

interface CheckedBatch {
  readonly header: BatchHeader;
  readonly compressed:
    | { readonly codec: Codec; readonly carried: Uint8Array; readonly limits: InflationLimits }
    | undefined;
}

/** Everything that is checked before an inflation. */
function readChecked(bytes: Uint8Array, options: OpenBatchOptions): CheckedBatch {
  const header = readBatchHeader(bytes);
  const { checksum, codecs = noCodecs, limits = defaultInflationLimits } = options;
  if (checksum !== undefined && header.crc !== 0 && recordsChecksum(bytes, header, checksum) !== header.crc) {
    throw corruptBatch('crc32 does not match the record bytes');
  }
  if (header.compressedEntries === 0) return { header, compressed: undefined };
  if (header.recordEntries > 0) throw corruptBatch('batch has both records and compressed_records');
  const carried = bytes.subarray(header.compressedStart, header.compressedEnd);
  return { header, compressed: { codec: requireCodec(codecs, header.compressionType), carried, limits } };
}

function openPlain(bytes: Uint8Array, header: BatchHeader): OpenBatch {
  const { recordsStart: start, recordsEnd: end, recordEntries: recordCount } = header;
  return toOpenBatch(header, { bytes, start, end, recordCount });
}

function openInflated(header: BatchHeader, inflated: Uint8Array, limits: InflationLimits): OpenBatch {
  const recordCount = checkInflated(inflated, limits);
  return toOpenBatch(header, { bytes: inflated, start: 0, end: inflated.length, recordCount });
}

/** Where a stored batch lies in its partition: read from the leader's trailer, or, if it was encoded anew, from its header. CORRUPT_BATCH. */
export function readOffsets(bytes: Uint8Array): { readonly baseOffset: number; readonly endOffset: number } {
  const trailer = new Trailer();
  if (trailer.read(bytes, bytes.length)) return trailer;
  const { baseOffset, lastOffsetDelta, recordCount, recordEntries } = readBatchHeader(bytes);
  return { baseOffset, endOffset: endOffsetOf(baseOffset, lastOffsetDelta, Math.max(recordCount, recordEntries)) };
}

/** A batch of a plain client may lack `last_offset_delta`. */
function endOffsetOf(baseOffset: number, lastOffsetDelta: number, recordCount: number): number {
  return baseOffset + Math.max(lastOffsetDelta, recordCount - 1) + 1;
}

function toOpenBatch(header: BatchHeader, held: Pick<OpenBatch, 'bytes' | 'start' | 'end' | 'recordCount'>): OpenBatch {
  if (header.recordCount !== 0 && header.recordCount !== held.recordCount) {
    throw corruptBatch(`record_count is ${header.recordCount}, but the batch has ${held.recordCount} records`);
  }
  const baseOffset = toOffset(header.baseOffset);
  const endOffset = toOffset(endOffsetOf(baseOffset, header.lastOffsetDelta, held.recordCount));
  const { buffer, byteOffset } = held.bytes;
  return { ...held, header, baseOffset, endOffset, buffer, byteOffset };
}

/** Inflated bytes hold records and nothing else: no field of a batch can be smuggled in. Returns their number. */
export function checkInflated(inflated: Uint8Array, limits: InflationLimits): number {
  const rules = {
    headersMax: limits.recordsMax,
    unknownFieldsMax: 32,
    offsetDeltaAllowed: true,
    otherFieldsAllowed: false,
  };
  const count = checkRecords(inflated, 0, inflated.length, rules);
  if (count > limits.recordsMax)
    throw corruptBatch(`the batch has ${count} records; the limit is ${limits.recordsMax}`);
  return count;
}
