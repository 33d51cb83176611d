/**
 * Writes the frames that compaction leaves. Offsets never change: a frame that loses records keeps its offset range,
 * and each remaining record carries an `offset_delta` unless that equals its position. There are three forms:
 *
 * - Thinned: some records remain, with the same header fields and codec.
 * - Emptied: no record remains, but the frame keeps its producer ID, epoch and sequence number. Its offset range gives
 *   the original record count, and therefore the next sequence number.
 * - Gap: nothing remains. One gap can replace many frames of one leader epoch, whose boundaries are lost.
 *
 * A batch loses its idempotency key with its first removed record, because its content can no longer be compared. Erasing
 * keeps the key, so that a late retry is refused instead of storing the erased record again.
 */
import { RecordBatchTag } from '@fleetmq/gen/fields';
import {
  type Checksum,
  concatBytes,
  DomainError,
  inSlices,
  type Timers,
  WireReader,
  WireWriter,
  writePaddedVarint,
} from '@fleetmq/shared';
import type { Codec } from './compression.ts';
import type { OpenBatch } from './decode.ts';
import { eachRecordOf } from './each-record.ts';
import { encodeHeader } from './encode.ts';
import type { FrameCursor } from './frames.ts';
import { type BatchHeader, readTrailer, type Trailer } from './header.ts';
import { batchField, batchMagic, checksumBytes, codecId, frameBytesMin, recordField, trailerBytes } from './layout.ts';
import { inflationCap, storedInflationLimits } from './limits.ts';
import type { RecordView } from './record-view.ts';
import { joinFrame, type LeaderFields, sealFrame } from './seal.ts';

/** A range of offsets that have no records and belong to one leader epoch. */
export interface Gap extends LeaderFields {
  readonly endOffset: number;
}

/** The length of a gap's frame, which is shorter than any other frame. */
export const gapBytes: number = frameBytesMin;
/** The maximum number of offsets in one gap. Its `last_offset_delta` is a 5-byte varint of 35 bits (layout.ts). */
export const gapOffsetsMax: number = 2 ** 35;

/** Whether the cursor's current frame is a gap. */
export function isGap({ trailer, start, end }: FrameCursor): boolean {
  return trailer.recordCount === 0 && end - start === gapBytes;
}

export function gapFrame(gap: Gap, checksum: Checksum): Uint8Array {
  const bytes = Uint8Array.of(RecordBatchTag.magic, batchMagic);
  const batch = { bytes, recordCount: 0, lastOffsetDelta: gap.endOffset - gap.baseOffset - 1 };
  return joinFrame(sealFrame(batch, gap, checksum));
}

/**
 * Moves the start of a gap to `baseOffset`, which must be inside the gap. The gap's frame ends at position `end` of
 * `bytes`. It is modified in place and keeps its length.
 */
export function clipGap(bytes: Uint8Array, end: number, baseOffset: number, checksum: Checksum): void {
  const { endOffset } = readTrailer(bytes, end);
  const at = end - trailerBytes;
  writePaddedVarint(bytes, at + 1, baseOffset, 8);
  writePaddedVarint(bytes, at + 10, endOffset - baseOffset - 1, 5);
  const crc = checksum.crc32(bytes.subarray(end - gapBytes + 2, end - checksumBytes));
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(end - checksumBytes, crc, true);
}

/** Returns a frame for the batch without its records, which keeps the producer fields and the offset range. */
export function emptiedFrame(
  header: BatchHeader,
  trailer: Trailer,
  checksum: Checksum,
  idempotencyKey = '',
): Uint8Array {
  const { lastOffsetDelta } = trailer;
  const { producerId, producerEpoch, baseSequence, continuedEpochs, attributes } = header;
  const bytes = encodeHeader({
    producerId,
    producerEpoch,
    baseSequence,
    continuedEpochs,
    attributes,
    lastOffsetDelta,
    compressionType: codecId.none,
    recordCount: 0,
    firstTimestampMs: 0,
    maxTimestampMs: 0,
    crc: 0,
    idempotencyKey,
  });
  return joinFrame(sealFrame({ bytes, recordCount: 0, lastOffsetDelta }, trailer, checksum));
}

/**
 * Returns the frame with only the records that `keep` selects, of which there must be at least one. `codec` is that of
 * the batch, if any. Throws UNSUPPORTED_CODEC if the codec cannot write a frame that readers accept; the batch must
 * then stay intact.
 */
export async function thinnedFrame(
  batch: OpenBatch,
  trailer: Trailer,
  keep: (record: RecordView) => boolean,
  {
    codec,
    checksum,
    idempotencyKey = '',
    timers,
  }: {
    readonly codec: Codec | undefined;
    readonly checksum: Checksum;
    readonly idempotencyKey?: string;
    readonly timers?: Timers | undefined;
  },
): Promise<Uint8Array> {
  const { lastOffsetDelta } = trailer;
  const leader = { ...trailer };
  const kept = await inSlices(timers, collect(batch, keep));
  const carried = codec === undefined ? kept.bytes : await compress(codec, kept.bytes);
  // The remaining records may compress far better than the batch did, and `offset_delta` makes each of them longer.
  if (codec !== undefined && kept.bytes.length > inflationCap(carried.length, storedInflationLimits)) {
    throw new DomainError(
      'UNSUPPORTED_CODEC',
      `the compacted ${codec.name} batch would exceed the decompression limits`,
    );
  }
  const header = encodeHeader({
    ...batch.header,
    ...kept.facts,
    lastOffsetDelta,
    crc: checksum.crc32(carried),
    idempotencyKey,
  });
  const pieces = codec === undefined ? [header, carried] : [header, compressedField(carried), carried];
  const { recordCount } = kept.facts;
  return joinFrame(sealFrame({ bytes: concatBytes(pieces), recordCount, lastOffsetDelta }, leader, checksum));
}

function* collect(batch: OpenBatch, keep: (record: RecordView) => boolean) {
  const writer = new WireWriter(batch.end - batch.start);
  let recordCount = 0;
  let firstTimestampMs = 0;
  let maxTimestampMs = 0;
  yield* eachRecordOf(batch, (record) => {
    if (!keep(record)) return;
    writeRecord(writer, record, record.offset - batch.baseOffset, recordCount);
    recordCount++;
    if (batch.header.maxTimestampMs === 0) return;
    const { timestampMs } = record;
    if (firstTimestampMs === 0) firstTimestampMs = timestampMs;
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
  });
  return { bytes: writer.finish(), facts: { recordCount, firstTimestampMs, maxTimestampMs } };
}

/**
 * Replaces any `offset_delta` that the record already has, because a value that a producer put inside a compressed
 * batch cannot be trusted.
 */
function writeRecord(writer: WireWriter, { bytes }: RecordView, delta: number, position: number): void {
  const record = writer.beginMessage(batchField.records);
  const reader = new WireReader(bytes);
  while (!reader.done) {
    const start = reader.position;
    const field = reader.next();
    reader.skip(reader.wireType);
    if (field !== recordField.offsetDelta) writer.raw(bytes.subarray(start, reader.position));
  }
  if (delta !== position) writer.varintField(recordField.offsetDelta, delta);
  writer.endMessage(record);
}

function compressedField(carried: Uint8Array): Uint8Array {
  return new WireWriter(16).bytesHeader(batchField.compressedRecords, carried.length).finish();
}

function compress(codec: Codec, bytes: Uint8Array): Uint8Array | Promise<Uint8Array> {
  const { background } = codec;
  return background !== undefined && bytes.length >= background.compressFrom
    ? background.compress(bytes)
    : codec.compress(bytes);
}
