/**
 * Rewrites archived frames for the log that they are restored into. Offsets, append times and records stay as they are.
 *
 * A frame gets the current leader epoch, so that replication and failover treat it as any other append. Its producer ID
 * is shifted, because a live producer whose sequence numbers the log already knew would have its records discarded as
 * duplicates.
 */
import {
  batchField,
  FrameCursor,
  frameEnds,
  gapFrame,
  gapOffsetsMax,
  type LeaderFields,
  readBatchHeader,
  trailerBytes,
} from '@fleetmq/record';
import { type Checksum, concatBytes, WireWriter } from '@fleetmq/shared';

export interface Restamp {
  readonly leaderEpoch: number;
  readonly producerIdShift: bigint;
  readonly checksum: Checksum;
}

const producerIdMax = 2n ** 63n - 1n;

/** Kafka's protocol needs producer IDs below 2^63, and 0 means that a batch has none. */
export function shiftProducerId(producerId: bigint, shift: bigint): bigint {
  return ((producerId + shift) % producerIdMax) + 1n;
}

/** Returns the shift that has the effect of both. */
export function combineShifts(first: bigint | undefined, second: bigint): bigint {
  return first === undefined ? second : (first + second + 1n) % producerIdMax;
}

/** `frames` must have been verified, because they get new checksums. */
export function restamp(frames: Uint8Array, { leaderEpoch, producerIdShift, checksum }: Restamp): Uint8Array {
  const pieces: Uint8Array[] = [];
  const cursor = new FrameCursor(frames);
  while (cursor.next() === 'frame') {
    const { baseOffset, appendTimeMs, recordCount, lastOffsetDelta } = cursor.trailer;
    const batch = frames.subarray(cursor.batchStart, cursor.end - trailerBytes);
    const { producerId } = readBatchHeader(batch);
    // Protobuf keeps the last value of a field.
    const writer = WireWriter.transient(16);
    if (producerId !== 0n) writer.varint64Field(batchField.producerId, shiftProducerId(producerId, producerIdShift));
    const override = writer.finish();
    const bytesCrc = override.length === 0 ? checksum.crc32(batch) : checksum.crc32(override, checksum.crc32(batch));
    const measured = { byteLength: batch.length + override.length, bytesCrc, recordCount, lastOffsetDelta };
    const { head, trailer } = frameEnds(measured, { baseOffset, leaderEpoch, appendTimeMs }, checksum);
    pieces.push(head, batch, override, trailer);
  }
  return concatBytes(pieces);
}

/** Returns frames without records for the offsets from `baseOffset` to `endOffset`. */
export function gapFrames(fields: LeaderFields, endOffset: number, checksum: Checksum): Uint8Array {
  const frames: Uint8Array[] = [];
  for (let baseOffset = fields.baseOffset; baseOffset < endOffset; baseOffset += gapOffsetsMax) {
    frames.push(
      gapFrame({ ...fields, baseOffset, endOffset: Math.min(endOffset, baseOffset + gapOffsetsMax) }, checksum),
    );
  }
  return concatBytes(frames);
}
