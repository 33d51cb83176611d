/**
 * Scans a file's frames in order and verifies that each has a valid checksum, a contiguous offset and an epoch that
 * does not decrease. It keeps one chunk in memory at a time, and leaves decisions about what it finds to tail.ts and
 * open.ts.
 */
import { FrameCursor, readBatchHeader } from '@fleetmq/record';
import type { Checksum, DiskFile } from '@fleetmq/shared';
import type { IndexedFrame } from './sparse-index.ts';

export interface ScanRange {
  /** The byte position to start at, which must be the start of a frame. */
  readonly position: number;
  /** The byte position to stop at. Nothing beyond it is read. */
  readonly end: number;
  /** The offset that the first frame must have. */
  readonly offset: number;
  /** No frame may have a lower leader epoch. Default 0. */
  readonly leaderEpoch?: number;
}

export interface ScanEnd {
  /** The byte position after the last valid frame, which is the range's `end` if every frame was valid. */
  readonly position: number;
  /** The offset after the last valid frame. */
  readonly offset: number;
  readonly leaderEpoch: number;
  /** The fault that stopped the scan before the end of its range, or undefined if there was none. */
  readonly fault: string | undefined;
}

/** Receives the cursor and file position of each valid frame. Returning false ends the scan before that frame. */
export type FrameVisitor = (cursor: FrameCursor, position: number) => boolean;

const chunkBytes = 1024 * 1024;

/** Scans the frames in `range`. It throws only disk errors, and reports invalid bytes in its result. */
export async function scanFrames(
  file: DiskFile,
  range: ScanRange,
  checksum: Checksum,
  visit: FrameVisitor,
): Promise<ScanEnd> {
  const walk = new Walk(range, checksum, visit);
  let wanted = chunkBytes;
  while (walk.position < range.end && !walk.stopped) {
    const bytes = await file.read(walk.position, Math.min(wanted, range.end - walk.position));
    if (bytes.length === 0) return { ...walk.place, fault: 'the file has shrunk' };
    const outcome = walk.through(bytes);
    if (outcome.fault !== undefined) return { ...walk.place, fault: outcome.fault };
    // A short read means that the range ends here, or that the file has been truncated externally.
    if (outcome.partialBytes > 0 && bytes.length < wanted) return { ...walk.place, fault: 'incomplete frame' };
    wanted = Math.max(chunkBytes, outcome.frameBytes);
  }
  return { ...walk.place, fault: undefined };
}

/** Describes how a chunk ended. */
interface ChunkEnd {
  readonly fault: string | undefined;
  /** The number of bytes that the chunk holds of an incomplete last frame. */
  readonly partialBytes: number;
  /** That frame's declared length, or 0 if it is unknown. */
  readonly frameBytes: number;
}

const wholeChunk: ChunkEnd = { fault: undefined, partialBytes: 0, frameBytes: 0 };

class Walk {
  readonly #checksum: Checksum;
  readonly #visit: FrameVisitor;
  position: number;
  stopped = false;
  #offset: number;
  #leaderEpoch: number;

  constructor(range: ScanRange, checksum: Checksum, visit: FrameVisitor) {
    this.#checksum = checksum;
    this.#visit = visit;
    this.position = range.position;
    this.#offset = range.offset;
    this.#leaderEpoch = range.leaderEpoch ?? 0;
  }

  get place(): Omit<ScanEnd, 'fault'> {
    return { position: this.position, offset: this.#offset, leaderEpoch: this.#leaderEpoch };
  }

  /** Visits the frames of a chunk that starts at `position`, and advances `position` past the last complete one. */
  through(bytes: Uint8Array): ChunkEnd {
    const cursor = new FrameCursor(bytes);
    const base = this.position;
    for (;;) {
      const status = cursor.next();
      if (status === 'end') return wholeChunk;
      if (status === 'bad') return { ...wholeChunk, fault: 'invalid frame' };
      if (status === 'partial') {
        return { fault: undefined, partialBytes: bytes.length - cursor.start, frameBytes: cursor.end - cursor.start };
      }
      const fault = frameFault(cursor, { offset: this.#offset, leaderEpoch: this.#leaderEpoch }, this.#checksum);
      if (fault !== undefined) return { ...wholeChunk, fault };
      if (!this.#visit(cursor, base + cursor.start)) {
        this.stopped = true;
        return wholeChunk;
      }
      this.position = base + cursor.end;
      this.#offset = cursor.trailer.endOffset;
      this.#leaderEpoch = cursor.trailer.leaderEpoch;
    }
  }
}

/** Returns why the cursor's current frame is invalid or does not match `expected`, or undefined if it is valid. */
function frameFault(
  cursor: FrameCursor,
  expected: { readonly offset: number; readonly leaderEpoch: number },
  checksum: Checksum,
): string | undefined {
  const { baseOffset, leaderEpoch } = cursor.trailer;
  if (!cursor.hasValidChecksum(checksum)) return 'frame checksum mismatch';
  if (baseOffset !== expected.offset) return `a frame has offset ${baseOffset}, expected ${expected.offset}`;
  if (leaderEpoch < expected.leaderEpoch) return `epoch ${leaderEpoch} comes after epoch ${expected.leaderEpoch}`;
  return undefined;
}

/** Returns the fields that the index needs from the cursor's current frame. */
export function indexedFrame(cursor: FrameCursor): IndexedFrame {
  const { trailer, start, end } = cursor;
  const { maxTimestampMs } = readBatchHeader(cursor.bytes, cursor.batchStart, end);
  return {
    baseOffset: trailer.baseOffset,
    endOffset: trailer.endOffset,
    byteLength: end - start,
    timeMs: frameTime(maxTimestampMs, trailer.appendTimeMs),
    appendTimeMs: trailer.appendTimeMs,
  };
}

/** Returns a frame's timestamp for the index: its records' highest timestamp, or its append time if they have none. */
export function frameTime(maxTimestampMs: number, appendTimeMs: number): number {
  return maxTimestampMs > 0 ? maxTimestampMs : appendTimeMs;
}
