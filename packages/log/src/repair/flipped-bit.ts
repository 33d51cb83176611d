/**
 * Works out what a frame was if it differs from a valid one in a single bit. Every bit of a batch changes its CRC-32 in
 * a different way, so the mismatch identifies the bit.
 *
 * The result only tells the log what the frame's offsets, epoch and producer were. Its records must never be served,
 * because wider corruption of a large frame can produce the same mismatch as one bit.
 */
import { checksumBytes, FrameCursor, frameBytesMax, frameBytesMin, frameTag } from '@fleetmq/record';
import { type Checksum, varintSize, writeVarint } from '@fleetmq/shared';

const polynomial = 0xedb88320;

/** Returns a cursor on a corrected copy of `bytes`, or undefined unless exactly one bit keeps them from being a frame. */
export function withoutFlippedBit(bytes: Uint8Array, checksum: Checksum): FrameCursor | undefined {
  const headBytes = [2, 3, 4, 5].find((size) => 1 + varintSize(Math.max(0, bytes.length - size)) === size);
  if (headBytes === undefined || bytes.length < frameBytesMin || bytes.length > frameBytesMax) return undefined;
  const frame = new Uint8Array(bytes);
  frame[0] = frameTag;
  writeVarint(frame, 1, frame.length - headBytes);
  const view = new DataView(frame.buffer);
  const end = frame.length - checksumBytes;
  const crc = checksum.crc32(frame.subarray(headBytes, end));
  const bit = bitBefore(crc ^ view.getUint32(end, true), (end - headBytes) * 8);
  if (bit === undefined) view.setUint32(end, crc, true);
  else {
    const at = end * 8 - bit;
    view.setUint8(at >> 3, view.getUint8(at >> 3) ^ (1 << (at & 7)));
  }
  const cursor = new FrameCursor(frame);
  return differInOneBit(bytes, frame) && cursor.next() === 'frame' ? cursor : undefined;
}

/** Returns how many bits before the end of the data a flip changes the CRC by `mismatch`. */
function bitBefore(mismatch: number, bits: number): number | undefined {
  for (let distance = 1, change = 1; distance <= bits; distance++) {
    change = (change >>> 1) ^ (-(change & 1) & polynomial);
    if (change === mismatch) return distance;
  }
  return undefined;
}

function differInOneBit(left: Uint8Array, right: Uint8Array): boolean {
  let count = 0;
  for (let at = 0; at < left.length && count <= 1; at++) {
    for (let bits = (left[at] as number) ^ (right[at] as number); bits !== 0; bits &= bits - 1) count++;
  }
  return count === 1;
}
