/**
 * Decides whether a batch from a producer may be stored. Either its bytes are accepted exactly as they are, or a
 * DomainError names the fault and nothing is written.
 *
 * The record count, offset delta and checksum must be correct. The leader epoch, append time, batch checksum and
 * control bit must be absent, because only a leader sets them. `base_offset` is ignored, because the trailer overrides
 * it. The records of a compressed batch are checked separately, by verify.ts.
 */
import { type Checksum, combineCrc32, DomainError } from '@fleetmq/shared';
import { isKnownCodec } from './compression.ts';
import { type BatchHeader, carriedExtent, readBatchHeader, recordsChecksum } from './header.ts';
import { attribute, batchMagic, codecId, sequenceModulus } from './layout.ts';
import { type BatchLimits, corruptBatch } from './limits.ts';
import { checkRecords } from './record-check.ts';
import type { CompressedRecords } from './verify.ts';

/** A batch that may be appended. */
export interface ValidatedBatch {
  /** The bytes exactly as the producer sent them. They must not change until the append is durable. */
  readonly bytes: Uint8Array;
  readonly recordCount: number;
  /** `compression_type`: 0 none, 1 lz4, 2 zstd, 3 snappy. */
  readonly codec: number;
  /** 0 if the sender did not set it. */
  readonly maxTimestampMs: number;
  /** The leader sets this to make the append time the timestamp of every record. */
  readonly usesAppendTime?: boolean;
  /** 0n if there is no producer ID. */
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  /** See `RecordBatch.continued_epochs`. Absent means 0. */
  readonly continuedEpochs?: number;
  readonly attributes: number;
  /** Empty if there is no key. */
  readonly idempotencyKey: string;
  /**
   * The CRC-32 of the record bytes as transmitted. It is 0 if the sender did not compute one and there is no
   * idempotency key that needs one.
   */
  readonly crc: number;
  /** The CRC-32 of `bytes`, if it could be derived cheaply from `crc`. */
  readonly bytesCrc: number | undefined;
  /** Present if the batch is compressed. It must pass `verifyCompressed` before a broker appends it. */
  readonly compressed?: CompressedRecords | undefined;
  /** Whether a record has a `transactional_id`. It is false for a compressed batch, whose records have not been read. */
  readonly namesTransaction?: boolean;
}

/** Below this many record bytes, checksumming them twice is faster and simpler than combining CRCs. */
const combinedFrom = 16_384;

/**
 * Validates the RecordBatch in `bytes`. A caller that has just written its header can pass what `readBatchHeader` would return.
 * It throws:
 * - RECORD_TOO_LARGE if the size or record count exceeds its limit.
 * - UNSUPPORTED_VERSION for an unknown magic, or UNSUPPORTED_CODEC for an unknown compression type.
 * - CORRUPT_BATCH if the batch is malformed or its header does not match its records.
 * - INVALID_REQUEST if it is empty, has contradictory fields, or has fields that only a leader sets.
 */
export function validateProduced(
  bytes: Uint8Array,
  limits: BatchLimits,
  checksum: Checksum,
  knownHeader?: BatchHeader,
): ValidatedBatch {
  if (bytes.length > limits.batchBytesMax) {
    throw new DomainError(
      'RECORD_TOO_LARGE',
      `the batch of ${bytes.length} bytes exceeds max.message.bytes (${limits.batchBytesMax})`,
    );
  }
  const header = knownHeader ?? readBatchHeader(bytes);
  checkOrigin(header, limits);
  checkForm(header);
  const recordCount = checkCount(header, limits);
  const namesTransaction = header.compressedEntries === 0 && checkPlainRecords(bytes, header, limits);
  checkProducer(header, limits);
  const crc = checkCrc(bytes, header, checksum);
  const { compressionType: codec, compressedStart, compressedEnd } = header;
  return {
    bytes,
    recordCount,
    codec,
    maxTimestampMs: header.maxTimestampMs,
    producerId: header.producerId,
    producerEpoch: header.producerEpoch,
    baseSequence: header.baseSequence,
    continuedEpochs: header.continuedEpochs,
    attributes: header.attributes,
    idempotencyKey: header.idempotencyKey,
    crc,
    namesTransaction,
    bytesCrc: crc === 0 ? undefined : crcAround(bytes, header, crc, checksum),
    compressed:
      codec === codecId.none
        ? undefined
        : { codec, bytes: bytes.subarray(compressedStart, compressedEnd), recordCount, headersMax: limits.headersMax },
  };
}

function checkOrigin(header: BatchHeader, limits: BatchLimits): void {
  if (header.magic > batchMagic) {
    throw new DomainError('UNSUPPORTED_VERSION', `unsupported batch magic ${header.magic}: expected ${batchMagic}`);
  }
  if (header.hasLeaderFields) {
    throw new DomainError(
      'INVALID_REQUEST',
      'leader_epoch, append_time_ms, uses_append_time and batch_checksum may be set only by the leader',
    );
  }
  if (header.unknownFields > limits.unknownFieldsMax) {
    throw new DomainError('INVALID_REQUEST', `batch has more than ${limits.unknownFieldsMax} unknown fields`);
  }
}

function checkForm(header: BatchHeader): void {
  const { compressionType, compressedEntries, recordEntries } = header;
  if (!isKnownCodec(compressionType)) {
    throw new DomainError('UNSUPPORTED_CODEC', `unknown compression type ${compressionType}`);
  }
  if (compressedEntries > 1) throw corruptBatch('compressed_records appears more than once');
  if (compressedEntries > 0 && recordEntries > 0) {
    throw new DomainError('INVALID_REQUEST', 'batch has both records and compressed_records');
  }
  if (recordEntries === 0 && header.compressedStart === header.compressedEnd) {
    throw new DomainError('INVALID_REQUEST', 'batch is empty');
  }
  if ((compressionType === codecId.none) !== (compressedEntries === 0)) {
    const held = compressedEntries === 0 ? 'records' : 'compressed_records';
    throw new DomainError('INVALID_REQUEST', `compression type ${compressionType} cannot be used with ${held}`);
  }
}

function checkCount(header: BatchHeader, limits: BatchLimits): number {
  const compressed = header.compressedEntries > 0;
  const count = compressed ? header.recordCount : header.recordEntries;
  if (count === 0) throw new DomainError('INVALID_REQUEST', 'a compressed batch must carry record_count');
  if (count > limits.recordsMax) {
    throw new DomainError('RECORD_TOO_LARGE', `the batch has ${count} records; the limit is ${limits.recordsMax}`);
  }
  if (header.recordCount !== 0 && header.recordCount !== count) {
    throw corruptBatch(`record_count is ${header.recordCount}, but the batch has ${count} records`);
  }
  if (header.lastOffsetDelta !== 0 && header.lastOffsetDelta !== count - 1) {
    throw corruptBatch(`last_offset_delta is ${header.lastOffsetDelta}, but must be ${count - 1} for ${count} records`);
  }
  return count;
}

/** Returns whether a record has a `transactional_id`. */
function checkPlainRecords(bytes: Uint8Array, header: BatchHeader, limits: BatchLimits): boolean {
  const { headersMax, unknownFieldsMax } = limits;
  const rules = {
    headersMax,
    unknownFieldsMax,
    offsetDeltaAllowed: false,
    otherFieldsAllowed: true,
    namesTransaction: false,
  };
  checkRecords(bytes, header.recordsStart, header.recordsEnd, rules);
  return rules.namesTransaction;
}

function checkProducer(header: BatchHeader, limits: BatchLimits): void {
  if ((header.attributes & attribute.control) !== 0) {
    throw new DomainError('INVALID_REQUEST', 'only brokers can write control batches');
  }
  if (header.attributes > attribute.transactional) {
    throw new DomainError('INVALID_REQUEST', `attributes ${header.attributes} has unknown bits set`);
  }
  if (header.attributes === attribute.transactional && header.producerId === 0n) {
    throw new DomainError('INVALID_REQUEST', 'a transactional batch needs a producer ID');
  }
  if (header.attributes === attribute.transactional && header.idempotencyKey !== '' && !limits.allowsTransactionalKey) {
    throw new DomainError('INVALID_REQUEST', 'a transactional batch with an idempotency_key needs a transactional_id');
  }
  if (header.baseSequence >= sequenceModulus) {
    throw new DomainError('INVALID_REQUEST', `base_sequence ${header.baseSequence} is outside 0..2^31-1`);
  }
  // A UTF-16 code unit takes at most 3 bytes in UTF-8, so most keys pass without being encoded.
  const key = header.idempotencyKey;
  const short = key.length * 3 <= limits.idempotencyKeyBytesMax;
  if (!short && new TextEncoder().encode(key).length > limits.idempotencyKeyBytesMax) {
    throw new DomainError('INVALID_REQUEST', `idempotency_key is longer than ${limits.idempotencyKeyBytesMax} bytes`);
  }
}

function checkCrc(bytes: Uint8Array, header: BatchHeader, checksum: Checksum): number {
  if (header.crc === 0 && header.idempotencyKey === '') return 0;
  const actual = recordsChecksum(bytes, header, checksum);
  if (header.crc !== 0 && header.crc !== actual) {
    throw corruptBatch(`crc32 is ${hex(header.crc)}, but the CRC-32 of the record bytes is ${hex(actual)}`);
  }
  return actual;
}

/** Derives the CRC-32 of the whole batch from that of its record bytes and the bytes around them. */
function crcAround(bytes: Uint8Array, header: BatchHeader, crc: number, checksum: Checksum): number | undefined {
  const extent = carriedExtent(header);
  if (extent === undefined || extent.end - extent.start < combinedFrom) return undefined;
  const before = checksum.crc32(bytes.subarray(0, extent.start));
  return checksum.crc32(bytes.subarray(extent.end), combineCrc32(before, crc, extent.end - extent.start));
}

function hex(crc: number): string {
  return `0x${crc.toString(16).padStart(8, '0')}`;
}
