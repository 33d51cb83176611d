/**
 * Verifies the records of a compressed batch before a broker stores it, so that whatever is acknowledged can be read.
 * The records must decompress within `storedInflationLimits` and follow the same rules as those of an uncompressed
 * batch. The decompressed bytes are discarded.
 */
import { type Codecs, inflateRecords, requireCodec } from './compression.ts';
import { corruptBatch, defaultBatchLimits, inflationCap, storedInflationLimits } from './limits.ts';
import { checkRecords, type RecordRules } from './record-check.ts';

export interface CompressedRecords {
  /** The batch's `compression_type`. */
  readonly codec: number;
  /** The content of `compressed_records`. */
  readonly bytes: Uint8Array;
  /** The number of records that the batch declares. */
  readonly recordCount: number;
  /** The maximum number of headers in a record. Default 1,000. */
  readonly headersMax?: number;
}

const rules: RecordRules = { ...defaultBatchLimits, offsetDeltaAllowed: false, otherFieldsAllowed: false };

/**
 * Returns an upper bound on the decompressed size without decompressing. Throws the errors of `verifyCompressed` that
 * the frame's headers are enough to establish.
 */
export function inspectCompressed({ codec, bytes }: CompressedRecords, codecs: Codecs): number {
  return requireCodec(codecs, codec).sizeBound(bytes, inflationCap(bytes.length, storedInflationLimits));
}

/** Returns the decompressed size. Throws CORRUPT_BATCH, RECORD_TOO_LARGE or UNSUPPORTED_CODEC. */
export function verifyCompressed(compressed: CompressedRecords, codecs: Codecs): number {
  const { codec, bytes, recordCount, headersMax = rules.headersMax } = compressed;
  const decoder = requireCodec(codecs, codec);
  const records = inflateRecords(decoder, bytes, storedInflationLimits);
  decoder.checkPortable?.(bytes);
  const count = checkRecords(records, 0, records.length, { ...rules, headersMax });
  if (count !== recordCount) throw corruptBatch(`record_count is ${recordCount}, but the batch has ${count} records`);
  return records.length;
}
