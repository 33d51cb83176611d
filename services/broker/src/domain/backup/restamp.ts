/**
 * Rewrites a backup's frames (stored record batches) so that a restore can append them to a new log. Offsets, append
 * times and records do not change.
 *
 * Each frame gets the current leader epoch, so that replication and failover treat it like any other append. Its producer
 * ID is shifted too. Suppose that a restored log had sequence numbers up to 50 from producer 7, and that a running producer
 * with the same ID then sent number 50. Without the shift, the log would discard that new batch as a duplicate.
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

/**
 * Returns `producerId + shift + 1`, wrapped into the range 1 to 2^63 - 1. The ID 0 would mean that a batch has no
 * producer, and Kafka's protocol allows no higher IDs.
 */
export function shiftProducerId(producerId: bigint, shift: bigint): bigint {
  return ((producerId + shift) % producerIdMax) + 1n;
}

/**
 * Returns one shift with the effect of both, which is needed to restore the backup of a restored cluster.
 * `shiftProducerId` adds the shift plus 1. Shifts of 10 and then 20 therefore add 11 + 21 = 32, as does a single shift
 * of 31.
 */
export function combineShifts(first: bigint | undefined, second: bigint): bigint {
  return first === undefined ? second : (first + second + 1n) % producerIdMax;
}

/**
 * Returns the rewritten frames. The caller must have verified `frames`, because their new checksums would hide any
 * corruption.
 */
export function restamp(frames: Uint8Array, { leaderEpoch, producerIdShift, checksum }: Restamp): Uint8Array {
  const pieces: Uint8Array[] = [];
  const cursor = new FrameCursor(frames);
  while (cursor.next() === 'frame') {
    const { baseOffset, appendTimeMs, recordCount, lastOffsetDelta } = cursor.trailer;
    const batch = frames.subarray(cursor.batchStart, cursor.end - trailerBytes);
    const { producerId } = readBatchHeader(batch);
    // The new ID is appended to the batch. Protobuf uses a field's last value, so the batch need not be encoded again.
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

/** Returns empty frames that fill the offsets from `fields.baseOffset` up to, but excluding, `endOffset`. */
export function gapFrames(fields: LeaderFields, endOffset: number, checksum: Checksum): Uint8Array {
  const frames: Uint8Array[] = [];
  for (let baseOffset = fields.baseOffset; baseOffset < endOffset; baseOffset += gapOffsetsMax) {
    frames.push(
      gapFrame({ ...fields, baseOffset, endOffset: Math.min(endOffset, baseOffset + gapOffsetsMax) }, checksum),
    );
  }
  return concatBytes(frames);
}
