/**
 * Parses an LZ4 frame without decompressing it. The libraries do not limit their output, and a frame may omit its
 * content size, so the size is counted from the sequences before any memory is allocated. Match offsets are checked
 * along the way, so that no decoder can read before the start of its output.
 *
 * The input must be exactly one frame, without a dictionary. Checksums inside the frame are left to the decoder.
 * Format: https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md and lz4_Block_format.md
 */
import { viewOf } from '@fleetmq/shared';
import { overInflationCap } from '../compression.ts';
import { corruptBatch } from '../limits.ts';
import { expectFrameEnd, expectMagic, truncatedFrame } from './frame-errors.ts';

const magic = 0x184d2204;
const storedBit = 0x8000_0000;
const minMatch = 4;
/** The maximum number of bytes that one byte of a block can decompress to. */
const expansionMax = 255;

export interface Lz4Block {
  readonly start: number;
  readonly end: number;
  /** Whether the block is stored uncompressed. */
  readonly stored: boolean;
}

interface Descriptor {
  /** The length of the header, whose last byte is its checksum. */
  readonly headerBytes: number;
  readonly blockBytesMax: number;
  /** Whether each block is followed by its checksum. */
  readonly blockChecksum: boolean;
  /** Whether the frame ends with a checksum of its content. */
  readonly contentChecksum: boolean;
  readonly independent: boolean;
  readonly contentBytes: number | undefined;
}

export interface Lz4Frame extends Descriptor {
  readonly blocks: readonly Lz4Block[];
  readonly inflatedBytes: number;
  /** Whether any block decompresses to zero bytes. */
  readonly hasEmptyBlock: boolean;
}

/** Implements `Codec.sizeBound`: reads only the headers of the frame and its blocks. */
export function lz4SizeBound(bytes: Uint8Array, maxOutputBytes: number): number {
  const descriptor = readDescriptor(bytes, maxOutputBytes);
  let bound = 0;
  visitBlocks(bytes, descriptor, ({ start, end, stored }) => {
    bound += stored ? end - start : Math.min((end - start) * expansionMax, descriptor.blockBytesMax);
  });
  return bound;
}

/** Throws CORRUPT_BATCH for an invalid frame, and RECORD_TOO_LARGE if it holds more than `maxOutputBytes`. */
export function readLz4Frame(bytes: Uint8Array, maxOutputBytes: number): Lz4Frame {
  const descriptor = readDescriptor(bytes, maxOutputBytes);
  const { blockBytesMax, independent, contentBytes } = descriptor;
  const blocks: Lz4Block[] = [];
  let inflatedBytes = 0;
  let hasEmptyBlock = false;
  visitBlocks(bytes, descriptor, (block) => {
    const size = block.stored ? block.end - block.start : inflatedSize(bytes, block, independent ? 0 : inflatedBytes);
    if (Math.max(size, block.end - block.start) > blockBytesMax) {
      throw corruptBatch(`an lz4 block exceeds the frame's maximum block size of ${blockBytesMax} bytes`);
    }
    inflatedBytes += size;
    if (inflatedBytes > maxOutputBytes) throw overInflationCap('lz4', maxOutputBytes);
    hasEmptyBlock ||= size === 0;
    blocks.push(block);
  });
  if (contentBytes !== undefined && contentBytes !== inflatedBytes) {
    throw corruptBatch(`the lz4 frame declares ${contentBytes} bytes but holds ${inflatedBytes}`);
  }
  return { ...descriptor, blocks, inflatedBytes, hasEmptyBlock };
}

function readDescriptor(bytes: Uint8Array, maxOutputBytes: number): Descriptor {
  expectMagic('lz4', bytes, magic);
  const flags = bytes[4] as number;
  const hasSize = (flags & 0x08) !== 0;
  const headerBytes = hasSize ? 15 : 7;
  if (bytes.length < headerBytes) throw truncatedFrame('lz4');
  const sizeId = (bytes[5] as number) >> 4;
  if ((flags & 0xc2) !== 0x40 || ((bytes[5] as number) & 0xcf) !== 0x40) {
    throw corruptBatch('the lz4 frame has an unknown version, block size or reserved bit');
  }
  if ((flags & 0x01) !== 0) throw corruptBatch('the lz4 frame needs a dictionary, which is not supported');
  const contentBytes = hasSize ? Number(viewOf(bytes).getBigUint64(6, true)) : undefined;
  if (contentBytes !== undefined && contentBytes > maxOutputBytes) throw overInflationCap('lz4', maxOutputBytes);
  return {
    headerBytes,
    blockBytesMax: 2 ** (8 + 2 * sizeId),
    blockChecksum: (flags & 0x10) !== 0,
    contentChecksum: (flags & 0x04) !== 0,
    independent: (flags & 0x20) !== 0,
    contentBytes,
  };
}

function visitBlocks(bytes: Uint8Array, descriptor: Descriptor, visit: (block: Lz4Block) => void): void {
  const view = viewOf(bytes);
  let at = descriptor.headerBytes;
  for (;;) {
    if (at + 4 > bytes.length) throw truncatedFrame('lz4');
    const word = view.getUint32(at, true);
    at += 4;
    if (word === 0) break;
    const block = { start: at, end: at + (word & ~storedBit), stored: (word & storedBit) !== 0 };
    at = block.end + (descriptor.blockChecksum ? 4 : 0);
    if (at > bytes.length) throw truncatedFrame('lz4');
    visit(block);
  }
  expectFrameEnd('lz4', bytes, at + (descriptor.contentChecksum ? 4 : 0));
}

/**
 * Returns the decompressed size of a block, which may refer to `history` bytes before it. A block ends with literals.
 */
function inflatedSize(bytes: Uint8Array, block: Lz4Block, history: number): number {
  const { end } = block;
  let at = block.start;
  let produced = 0;
  for (;;) {
    const token = byteAt(bytes, at++, end);
    let literals = token >> 4;
    if (literals === 15) {
      for (let byte = 255; byte === 255; literals += byte) byte = byteAt(bytes, at++, end);
    }
    at += literals;
    produced += literals;
    if (at === end) return produced;
    const distance = byteAt(bytes, at, end) | (byteAt(bytes, at + 1, end) << 8);
    at += 2;
    if (distance === 0 || distance > history + produced) {
      throw corruptBatch('an lz4 match points outside the data: the frame is corrupt or needs a dictionary');
    }
    let match = token & 15;
    if (match === 15) {
      for (let byte = 255; byte === 255; match += byte) byte = byteAt(bytes, at++, end);
    }
    produced += match + minMatch;
  }
}

function byteAt(bytes: Uint8Array, at: number, end: number): number {
  if (at >= end) throw corruptBatch('an lz4 block ends in the middle of a sequence');
  return bytes[at] as number;
}
