/** Parses a raw snappy block without decompressing it. Format: google/snappy, format_description.txt. */
import { overInflationCap } from '../compression.ts';
import { corruptBatch } from '../limits.ts';

/** The maximum number of bytes that one byte of a block can decompress to: a 64-byte copy is encoded in 3 bytes. */
const expansionMax = 22;

/** The headers of the snappy and snappy-java stream formats. No valid block starts with either. */
const streamHeaders = ['\xff\x06\x00\x00sNaPpY', '\x82SNAPPY\x00'];

/**
 * Returns the length that the block declares, which decoders allocate. Throws CORRUPT_BATCH if the block cannot be that
 * long, and RECORD_TOO_LARGE if the length exceeds `maxOutputBytes`.
 */
export function readSnappyLength(bytes: Uint8Array, maxOutputBytes: number): number {
  if (streamHeaders.some((header) => startsWith(bytes, header))) {
    throw corruptBatch('compressed_records is a framed snappy stream; use the raw block format');
  }
  let length = 0;
  for (let i = 0; i < 5; i++) {
    const byte = bytes[i];
    if (byte === undefined) break;
    length += (byte & 0x7f) * 128 ** i;
    if (byte >= 0x80) continue;
    if (length > maxOutputBytes) throw overInflationCap('snappy', maxOutputBytes);
    if (length > (bytes.length - i - 1) * expansionMax) {
      throw corruptBatch(`the snappy block is too short for the ${length} bytes that it declares`);
    }
    return length;
  }
  throw corruptBatch('compressed_records is not a snappy block');
}

/**
 * Throws CORRUPT_BATCH unless the block's elements add up to `length`. The addon checks this, but snappyjs does not.
 */
export function expectSnappyLength(bytes: Uint8Array, length: number): void {
  let at = bytes.findIndex((byte) => byte < 0x80) + 1;
  let produced = 0;
  while (at < bytes.length) {
    const tag = bytes[at++] as number;
    const kind = tag & 3;
    let size = kind === 1 ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
    if (kind === 0 && size > 60) {
      const sizeBytes = bytes.subarray(at, at + size - 60);
      at += size - 60;
      size = sizeBytes.reduceRight((sum, byte) => sum * 256 + byte, 0) + 1;
    }
    // A literal is followed by its bytes, and a copy by an offset of 1, 2 or 4 bytes.
    at += kind === 0 ? size : 1 << (kind - 1);
    produced += size;
  }
  if (at !== bytes.length || produced !== length) {
    throw corruptBatch(`the snappy block does not hold the ${length} bytes that it declares`);
  }
}

function startsWith(bytes: Uint8Array, text: string): boolean {
  for (let i = 0; i < text.length; i++) if (bytes[i] !== text.charCodeAt(i)) return false;
  return true;
}
