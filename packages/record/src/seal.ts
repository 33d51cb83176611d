/**
 * Turns a validated batch into a frame by adding a length prefix and the leader's trailer (layout.ts). The batch is
 * neither changed nor copied; one vectored write stores the three pieces.
 *
 * Invariant: `nextValidFrame` accepts every frame that `sealFrame` returns.
 */
import { assert, type Checksum, concatBytes, Slabs, varintSize, writePaddedVarint, writeVarint } from '@fleetmq/shared';
import { checksumBytes, frameBytesMax, frameTag, trailerBytes, trailerTag } from './layout.ts';

/** The slabs are small, because a frame in a log's tail keeps its slab in memory. */
const endsMemory = new Slabs(1024);
const usesAppendTimeField = Uint8Array.of(trailerTag.usesAppendTime.low, trailerTag.usesAppendTime.high, 1);

/** The fields that a partition's leader adds to a batch. */
export interface LeaderFields {
  readonly baseOffset: number;
  /** 0 to 2^32-1. */
  readonly leaderEpoch: number;
  /** Milliseconds since 1970-01-01 UTC, by the leader's clock. */
  readonly appendTimeMs: number;
}

export interface SealableBatch {
  readonly bytes: Uint8Array;
  /** This is 0 only for markers and for frames that compaction has emptied. */
  readonly recordCount: number;
  /** Defaults to `recordCount - 1`, which is correct unless the offsets have gaps. */
  readonly lastOffsetDelta?: number;
  /** The CRC-32 of `bytes`, if it is already known. */
  readonly bytesCrc?: number | undefined;
  /** Adds `uses_append_time` after the batch's bytes. */
  readonly usesAppendTime?: boolean | undefined;
}

export interface SealedFrame {
  /** The frame's tag and length. */
  readonly head: Uint8Array;
  /** The batch's own bytes, not a copy. */
  readonly body: Uint8Array;
  readonly trailer: Uint8Array;
  /** The combined length of the three pieces. */
  readonly byteLength: number;
}

/** Returns the length of the frame for a batch of `batchBytes`. */
export function frameSize(batchBytes: number, usesAppendTime = false): number {
  const content = batchBytes + (usesAppendTime ? usesAppendTimeField.length : 0) + trailerBytes;
  return 1 + varintSize(content) + content;
}

/** Builds the frame for `batch`, with the offset, epoch and append time that the leader has assigned. */
export function sealFrame(batch: SealableBatch, fields: LeaderFields, checksum: Checksum): SealedFrame {
  const { bytes: body, recordCount, lastOffsetDelta } = batch;
  const bytesCrc = batch.bytesCrc ?? checksum.crc32(body);
  const measured = { byteLength: body.length, bytesCrc, recordCount, lastOffsetDelta };
  if (batch.usesAppendTime) {
    measured.byteLength += usesAppendTimeField.length;
    measured.bytesCrc = checksum.crc32(usesAppendTimeField, bytesCrc);
  }
  const { head, trailer, byteLength } = frameEnds(measured, fields, checksum);
  return {
    head,
    body,
    trailer: batch.usesAppendTime ? concatBytes([usesAppendTimeField, trailer]) : trailer,
    byteLength,
  };
}

/** A batch described by its size, counts and checksum, without its bytes. */
export interface MeasuredBatch extends Pick<SealableBatch, 'recordCount'> {
  readonly byteLength: number;
  /** The CRC-32 of the batch's bytes. */
  readonly bytesCrc: number;
  readonly lastOffsetDelta: number | undefined;
}

/** Builds the head that precedes a batch's bytes and the trailer that follows them. */
export function frameEnds(batch: MeasuredBatch, fields: LeaderFields, checksum: Checksum): Omit<SealedFrame, 'body'> {
  const content = batch.byteLength + trailerBytes;
  const headBytes = 1 + varintSize(content);
  assertFrameSize(headBytes + content);
  const ends = endsMemory.take(headBytes + trailerBytes);
  ends[0] = frameTag;
  writeVarint(ends, 1, content);
  const trailer = ends.subarray(headBytes);
  writeTrailer(trailer, 0, batch, fields);
  const crc = checksum.crc32(trailer.subarray(0, trailerBytes - checksumBytes), batch.bytesCrc);
  writeUint32(trailer, trailerBytes - checksumBytes, crc);
  return { head: ends.subarray(0, headBytes), trailer, byteLength: headBytes + content };
}

/** Writes what `joinFrame(sealFrame(...))` returns into `target`, which must have the frame's size, without any pieces in between. */
export function sealInto(target: Uint8Array, batch: SealableBatch, fields: LeaderFields, checksum: Checksum): void {
  const { bytes, usesAppendTime } = batch;
  const content = bytes.length + (usesAppendTime ? usesAppendTimeField.length : 0) + trailerBytes;
  assertFrameSize(target.length);
  target[0] = frameTag;
  const start = writeVarint(target, 1, content);
  assert(start + content === target.length, 'a frame must fill its memory');
  target.set(bytes, start);
  if (usesAppendTime) target.set(usesAppendTimeField, start + bytes.length);
  writeTrailer(target, target.length - trailerBytes, batch, fields);
  const end = target.length - checksumBytes;
  const unchecked = batch.bytesCrc === undefined ? start : start + bytes.length;
  writeUint32(target, end, checksum.crc32(target.subarray(unchecked, end), batch.bytesCrc));
}

function assertFrameSize(byteLength: number): void {
  assert(byteLength <= frameBytesMax, 'a frame must not exceed frameBytesMax');
}

/** Copies a frame into contiguous memory of its length, which is allocated by default. */
export function joinFrame(frame: SealedFrame, bytes: Uint8Array = new Uint8Array(frame.byteLength)): Uint8Array {
  bytes.set(frame.head);
  bytes.set(frame.body, frame.head.length);
  bytes.set(frame.trailer, frame.head.length + frame.body.length);
  return bytes;
}

/** Writes the whole trailer except for the checksum's value. */
function writeTrailer(
  target: Uint8Array,
  at: number,
  batch: Pick<MeasuredBatch, 'recordCount'> & Partial<Pick<MeasuredBatch, 'lastOffsetDelta'>>,
  { baseOffset, leaderEpoch, appendTimeMs }: LeaderFields,
): void {
  const { recordCount, lastOffsetDelta = recordCount - 1 } = batch;
  assert(
    recordCount >= 0 && lastOffsetDelta >= Math.max(0, recordCount - 1),
    'a frame needs an offset for each record',
  );
  assert(leaderEpoch >= 0 && leaderEpoch <= 0xffff_ffff, 'a leader epoch must fit 32 bits');
  assert(Number.isSafeInteger(appendTimeMs) && appendTimeMs >= 0, 'an append time must be a whole number from 0');
  target[at] = trailerTag.baseOffset;
  writePaddedVarint(target, at + 1, baseOffset, 8);
  target[at + 9] = trailerTag.lastOffsetDelta;
  writePaddedVarint(target, at + 10, lastOffsetDelta, 5);
  target[at + 15] = trailerTag.recordCount;
  writePaddedVarint(target, at + 16, recordCount, 5);
  target[at + 21] = trailerTag.leaderEpoch.low;
  target[at + 22] = trailerTag.leaderEpoch.high;
  writeUint32(target, at + 23, leaderEpoch);
  target[at + 27] = trailerTag.appendTimeMs.low;
  target[at + 28] = trailerTag.appendTimeMs.high;
  writeUint32(target, at + 29, appendTimeMs >>> 0);
  writeUint32(target, at + 33, Math.floor(appendTimeMs / 2 ** 32));
  target[at + 37] = trailerTag.batchChecksum.low;
  target[at + 38] = trailerTag.batchChecksum.high;
}

function writeUint32(target: Uint8Array, at: number, value: number): void {
  target[at] = value & 0xff;
  target[at + 1] = (value >>> 8) & 0xff;
  target[at + 2] = (value >>> 16) & 0xff;
  target[at + 3] = (value >>> 24) & 0xff;
}
