/**
 * Iterates over the frames in part of a log: a file, a fetch response or a replication message. One cursor serves the
 * whole iteration, so no object is allocated per frame.
 *
 * A frame is valid only if its tag, its length (in shortest form), its trailer and, in `nextValidFrame`, its checksum
 * are all correct. The cursor never reads outside its range and never trusts a length above `frameBytesMax`.
 */
import { type Checksum, varintSize } from '@fleetmq/shared';
import { Trailer } from './header.ts';
import { checksumBytes, frameBytesMax, frameBytesMin, frameTag } from './layout.ts';
import { corruptBatch } from './limits.ts';

/**
 * The result of advancing a cursor:
 * - `frame`: a frame was found, and the cursor's fields describe it.
 * - `end`: the range is exhausted.
 * - `partial`: the range ends inside what may be a frame.
 * - `bad`: the bytes at the position are not a valid frame.
 */
export type FrameStatus = 'frame' | 'end' | 'partial' | 'bad';

const lengthBytesMax = 4;

export class FrameCursor {
  readonly bytes: Uint8Array;
  /** The position at which `next` reads, which is the end of the current frame. */
  position: number;
  readonly limit: number;
  /**
   * The current frame is `bytes[start, end)`, and its batch is `bytes[batchStart, end)`. After `partial`, `end - start`
   * is the frame's declared length, or 0 if the length itself is truncated.
   */
  start = 0;
  batchStart = 0;
  end = 0;
  readonly trailer: Trailer = new Trailer();

  constructor(bytes: Uint8Array, position = 0, limit: number = bytes.length) {
    this.bytes = bytes;
    this.position = position;
    this.limit = limit;
  }

  /** Advances to the next frame without verifying its checksum. `position` moves only if the result is `frame`. */
  next(): FrameStatus {
    const { bytes, limit } = this;
    const start = this.position;
    if (start >= limit) return 'end';
    if (bytes[start] !== frameTag) return 'bad';
    const length = readLength(bytes, start + 1, limit);
    this.start = start;
    this.end = start;
    if (length < 0) return length === incomplete ? 'partial' : 'bad';
    const batchStart = start + 1 + varintSize(length);
    const end = batchStart + length;
    if (end - start > frameBytesMax || end - start < frameBytesMin) return 'bad';
    this.end = end;
    if (end > limit) return 'partial';
    if (!this.trailer.read(bytes, end)) return 'bad';
    this.batchStart = batchStart;
    this.position = end;
    return 'frame';
  }

  /** Whether the checksum of the current frame matches its bytes. */
  hasValidChecksum(checksum: Checksum): boolean {
    return (
      checksum.crc32(this.bytes.subarray(this.batchStart, this.end - checksumBytes)) === this.trailer.batchChecksum
    );
  }
}

const incomplete = -1;
const malformed = -2;

function readLength(bytes: Uint8Array, position: number, limit: number): number {
  let value = 0;
  for (let i = 0; i < lengthBytesMax; i++) {
    if (position + i >= limit) return incomplete;
    const byte = bytes[position + i] as number;
    value += (byte & 0x7f) * 128 ** i;
    if (byte < 0x80) return i > 0 && byte === 0 ? malformed : value;
  }
  return malformed;
}

/** Advances to the next complete, valid frame. Returns false at the end, and throws CORRUPT_BATCH for anything else. */
export function nextValidFrame(cursor: FrameCursor, checksum: Checksum): boolean {
  const status = cursor.next();
  if (status === 'end') return false;
  if (status !== 'frame')
    throw corruptBatch(`incomplete or invalid frame at byte ${cursor.position} of ${cursor.limit}`);
  if (!cursor.hasValidChecksum(checksum)) throw corruptBatch(`the frame at byte ${cursor.start} fails its checksum`);
  return true;
}

/**
 * Verifies each frame in `bytes` and returns a view of it. This is for tests and tools; the data path uses a cursor.
 */
export function splitFrames(bytes: Uint8Array, checksum: Checksum): Uint8Array[] {
  const frames: Uint8Array[] = [];
  const cursor = new FrameCursor(bytes);
  while (nextValidFrame(cursor, checksum)) frames.push(bytes.subarray(cursor.start, cursor.end));
  return frames;
}

/**
 * Returns the batch without the frame's tag and length. Throws CORRUPT_BATCH unless there is exactly one valid frame.
 */
export function batchOfFrame(frame: Uint8Array, checksum: Checksum): Uint8Array {
  const cursor = new FrameCursor(frame);
  if (!nextValidFrame(cursor, checksum) || cursor.end !== frame.length)
    throw corruptBatch('expected exactly one frame');
  return frame.subarray(cursor.batchStart);
}
