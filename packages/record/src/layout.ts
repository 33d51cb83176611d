/**
 * The layout of a batch: field numbers, tags and sizes.
 *
 * A batch is a protobuf `RecordBatch` (proto/common/types.proto). Its stored form is a frame, which is byte for byte an
 * entry of field 6 (`batches`) of FetchPartitionResponse. Any run of frames in a log file is therefore the body of a
 * fetch response:
 *
 *     0x32 | varint length, shortest form | batch as its producer sent it | trailer, 43 bytes
 *
 * The leader writes the trailer. Protobuf keeps the last value of a scalar and allows padded varints, so the result is
 * still a valid RecordBatch, with the leader's fields at these distances from the end of the frame:
 *
 *     -43  18        8-byte padded varint   base_offset         (field 3)
 *     -34  20        5-byte padded varint   last_offset_delta   (field 4)
 *     -28  50        5-byte padded varint   record_count        (field 10)
 *     -22  85 01     fixed32                leader_epoch        (field 16)
 *     -16  89 01     fixed64                append_time_ms      (field 17)
 *      -6  95 01     fixed32                batch_checksum      (field 18)
 *
 * For a topic with LogAppendTime, the leader also writes `a0 01 01` (uses_append_time, field 20) before the trailer.
 *
 * `batch_checksum` is the CRC-32 (IEEE) of all bytes of the batch before its own 4 value bytes, including its tag. A
 * frame is never changed after it is stored, and followers store exactly the leader's bytes.
 */

import {
  FetchPartitionResponseTag,
  ProduceRequestTag,
  RecordBatchField,
  RecordBatchTag,
  RecordField,
} from '@fleetmq/gen/fields';

/** Field numbers of RecordBatch. */
export const batchField = RecordBatchField;

/** Field numbers of Record. */
export const recordField = RecordField;

/** Tag of a frame. */
export const frameTag = FetchPartitionResponseTag.batches;
/** Tag of an entry of a batch's `records`. */
export const recordTag = RecordBatchTag.records;
/** Tag of an unbatched record. */
export const looseRecordTag = ProduceRequestTag.records;
export const batchMagic = 1;

export const trailerBytes = 43;
/**
 * The size of the checksum's value. These are the batch's last bytes, and the checksum covers all that precede them.
 */
export const checksumBytes = 4;
/** The size of the smallest frame: its tag and length (2 bytes), one empty record (2 bytes) and the trailer. */
export const frameBytesMin = 2 + 2 + trailerBytes;
/** The size limit of a frame under any settings. A larger declared length means that the data is corrupt. */
export const frameBytesMax: number = 64 * 1024 * 1024;

/** The encoded tags of the trailer's fields. Those from field 16 on have two bytes. */
export const trailerTag = {
  baseOffset: RecordBatchTag.baseOffset,
  lastOffsetDelta: RecordBatchTag.lastOffsetDelta,
  recordCount: RecordBatchTag.recordCount,
  leaderEpoch: twoBytesOf(RecordBatchTag.leaderEpoch),
  appendTimeMs: twoBytesOf(RecordBatchTag.appendTimeMs),
  batchChecksum: twoBytesOf(RecordBatchTag.batchChecksum),
  usesAppendTime: twoBytesOf(RecordBatchTag.usesAppendTime),
} as const;

function twoBytesOf(tag: number): { readonly low: number; readonly high: number } {
  return { low: (tag & 0x7f) | 0x80, high: tag >>> 7 };
}

/** `RecordBatch.compression_type`. */
export const codecId = { none: 0, lz4: 1, zstd: 2, snappy: 3 } as const;

/** The bits of `RecordBatch.attributes`. Only markers use `aborted` (marker.ts). */
export const attribute = { transactional: 1, control: 2, aborted: 4 } as const;

/** The sequence numbers of idempotent producers run from 0 to 2^31-1 and then wrap around to 0. */
export const sequenceModulus: number = 2 ** 31;
