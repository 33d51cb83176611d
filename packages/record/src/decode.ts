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
  /**
   * The codecs available for decompression. By default there are none, and compressed batches are UNSUPPORTED_CODEC.
   */
  readonly codecs?: Codecs;
  readonly limits?: InflationLimits;
  /** If this is given, the batch's `crc32` is verified against the record bytes. */
  readonly checksum?: Checksum;
}

/** A batch whose records are ready to be iterated. */
export interface OpenBatch {
  readonly header: BatchHeader;
  readonly baseOffset: Offset;
  /** The offset after the last record. */
  readonly endOffset: Offset;
  readonly recordCount: number;
  /** The `records` entries are in `bytes[start, end)`, possibly with other fields between them. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** Caches `bytes.buffer` and `bytes.byteOffset`, because reading them costs as much as creating a view. */
  readonly buffer: ArrayBufferLike;
  readonly byteOffset: number;
}

/**
 * Opens the RecordBatch in `bytes`, which must not include a frame's tag and length. It reads the header, decompresses
 * the records if necessary, and counts them. Throws CORRUPT_BATCH, UNSUPPORTED_CODEC, or RECORD_TOO_LARGE if the
 * decompression limits are exceeded.
 */
export function openBatch(bytes: Uint8Array, options: OpenBatchOptions = {}): OpenBatch {
  const { header, compressed } = readChecked(bytes, options);
  if (compressed === undefined) return openPlain(bytes, header);
  const { codec, carried, limits } = compressed;
  return openInflated(header, inflateRecords(codec, carried, limits), limits);
}

/**
 * Like `openBatch`, but decompresses on another thread if that is worthwhile. Only then does it return a promise, and
 * `bytes` must not change until it settles. Errors found before the handoff are thrown, and later ones reject the
 * promise.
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

/** Performs all the checks that precede decompression. */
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

/**
 * Returns a stored batch's offset range, from the leader's trailer or, if the batch has been re-encoded, from its
 * header. Throws CORRUPT_BATCH.
 */
export function readOffsets(bytes: Uint8Array): { readonly baseOffset: number; readonly endOffset: number } {
  const trailer = new Trailer();
  if (trailer.read(bytes, bytes.length)) return trailer;
  const { baseOffset, lastOffsetDelta, recordCount, recordEntries } = readBatchHeader(bytes);
  return { baseOffset, endOffset: endOffsetOf(baseOffset, lastOffsetDelta, Math.max(recordCount, recordEntries)) };
}

/** A batch from a plain protobuf client may omit `last_offset_delta`. */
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

/**
 * Checks decompressed records and returns their number. The bytes may contain only records, so that no batch field can
 * be smuggled in among them.
 */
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
