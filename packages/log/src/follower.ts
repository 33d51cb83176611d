/**
 * Splits the bytes that a leader replicated into complete frames, in order, and verifies them all before any is queued.
 * The bytes are left unchanged, and each frame allocates only one small object.
 */
import { corruptBatch, FrameCursor, gapFrame, isErasureMarker, isGap, readBatchHeader } from '@fleetmq/record';
import { type Checksum, DomainError, type LeaderEpoch, type Lease, toOffset } from '@fleetmq/shared';
import type { PendingFrame } from './pending.ts';
import { type IdentifiedBatch, identify } from './producers/producer-snapshot.ts';
import { frameTime } from './scan.ts';

export interface ReceivedFrame {
  readonly frame: PendingFrame;
  /** Undefined if the batch has neither a producer ID nor an idempotency key. */
  readonly batch: IdentifiedBatch | undefined;
  readonly isErasure: boolean;
}

export interface FollowerEnd {
  /** The offset that the first frame must have. */
  readonly offset: number;
  /** The lowest leader epoch that a frame may have. */
  readonly leaderEpoch: number;
  readonly maxFrameBytes: number;
}

/**
 * Returns every frame in `bytes`, whose memory belongs to `lease`. Throws CORRUPT_BATCH, OFFSET_OUT_OF_RANGE,
 * STALE_EPOCH or RECORD_TOO_LARGE for the first frame that cannot be appended.
 */
export function takeFrames(bytes: Uint8Array, end: FollowerEnd, checksum: Checksum, lease?: Lease): ReceivedFrame[] {
  const received: ReceivedFrame[] = [];
  const cursor = new FrameCursor(bytes);
  let { offset, leaderEpoch } = end;
  for (let status = cursor.next(); status !== 'end'; status = cursor.next()) {
    if (status !== 'frame') throw corruptBatch(`incomplete frame at byte ${cursor.position} of ${bytes.length}`);
    if (!cursor.hasValidChecksum(checksum))
      throw corruptBatch(`checksum mismatch in the frame at byte ${cursor.start}`);
    const gap = clippedGap(cursor, offset, checksum);
    if (gap === undefined) checkPlace(cursor, { ...end, offset, leaderEpoch });
    received.push(gap ?? takeFrame(cursor, checksum, lease));
    offset = cursor.trailer.endOffset;
    leaderEpoch = cursor.trailer.leaderEpoch;
  }
  return received;
}

/**
 * If the frame is a gap that spans `offset`, returns the part from `offset` onward. This happens when the follower
 * still has records that the leader has compacted away.
 */
function clippedGap(cursor: FrameCursor, offset: number, checksum: Checksum): ReceivedFrame | undefined {
  const { trailer } = cursor;
  if (trailer.recordCount > 0 || trailer.baseOffset >= offset || trailer.endOffset <= offset || !isGap(cursor)) return;
  const { leaderEpoch, appendTimeMs, endOffset } = trailer;
  const part = new FrameCursor(gapFrame({ baseOffset: offset, endOffset, leaderEpoch, appendTimeMs }, checksum));
  part.next();
  return takeFrame(part, checksum, undefined);
}

function checkPlace(cursor: FrameCursor, end: FollowerEnd): void {
  const { baseOffset, leaderEpoch } = cursor.trailer;
  if (baseOffset !== end.offset) {
    throw new DomainError(
      'OFFSET_OUT_OF_RANGE',
      `the log ends at ${end.offset}, but the frame starts at ${baseOffset}`,
    );
  }
  if (leaderEpoch < end.leaderEpoch) {
    throw new DomainError(
      'STALE_EPOCH',
      `the log is at leader epoch ${end.leaderEpoch}, but the frame has epoch ${leaderEpoch}`,
    );
  }
  if (cursor.end - cursor.start > end.maxFrameBytes) {
    throw new DomainError(
      'RECORD_TOO_LARGE',
      `a frame of ${cursor.end - cursor.start} bytes exceeds the limit of ${end.maxFrameBytes}`,
    );
  }
}

function takeFrame(cursor: FrameCursor, checksum: Checksum, lease: Lease | undefined): ReceivedFrame {
  const { bytes, trailer } = cursor;
  const header = readBatchHeader(bytes, cursor.batchStart, cursor.end);
  const frame: PendingFrame = {
    baseOffset: toOffset(trailer.baseOffset),
    endOffset: toOffset(trailer.endOffset),
    leaderEpoch: trailer.leaderEpoch as LeaderEpoch,
    appendTimeMs: trailer.appendTimeMs,
    timeMs: frameTime(header.maxTimestampMs, trailer.appendTimeMs),
    byteLength: cursor.end - cursor.start,
    pieces: [bytes.subarray(cursor.start, cursor.end)],
    lease,
    isWanted: false,
  };
  return { frame, batch: identify(bytes, header, trailer, checksum), isErasure: isErasureMarker(header) };
}
