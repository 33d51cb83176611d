/**
 * Parses the headers of a zstd frame and its blocks without decompressing them. The input must be exactly one frame,
 * without a dictionary. Decoders allocate the window that the header declares, so it may be at most 8 MiB, the size
 * that RFC 8878, section 3.1.1.1.2, recommends that every decoder support.
 */
import { viewOf } from '@fleetmq/shared';
import { overInflationCap } from '../compression.ts';
import { corruptBatch } from '../limits.ts';
import { expectFrameEnd, expectMagic, truncatedFrame } from './frame-errors.ts';

const magic = 0xfd2fb528;
const singleSegmentBit = 0x20;
const windowBytesMax = 8 * 1024 * 1024;
const blockBytesMax = 128 * 1024;
const blockType = { raw: 0, rle: 1, compressed: 2, reserved: 3 } as const;

export interface ZstdFrame {
  /** The declared size of the content; undefined if the frame omits it. */
  readonly contentBytes: number | undefined;
  /** The declared size, or else the most that the blocks can hold. */
  readonly contentBytesMax: number;
}

/**
 * Throws CORRUPT_BATCH for an invalid frame, and RECORD_TOO_LARGE if its headers declare more than `maxOutputBytes`.
 * `visit` receives the position and size of each compressed block's content.
 */
export function readZstdFrame(
  bytes: Uint8Array,
  maxOutputBytes: number,
  visit?: (start: number, size: number) => void,
): ZstdFrame {
  const { position, contentBytes, checksum } = readHeader(bytes);
  let at = position;
  let knownBytes = 0;
  let compressedBlocks = 0;
  for (let last = false; !last;) {
    if (at + 3 > bytes.length) throw truncatedFrame('zstd');
    const word = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
    last = (word & 1) === 1;
    const type = (word >> 1) & 3;
    const size = word >> 3;
    if (type === blockType.reserved || size > blockBytesMax) {
      throw corruptBatch(`the zstd frame has an invalid block (type ${type}, ${size} bytes)`);
    }
    if (type === blockType.compressed) visit?.(at + 3, size);
    at += 3 + (type === blockType.rle ? 1 : size);
    if (type === blockType.compressed) compressedBlocks++;
    else knownBytes += size;
  }
  expectFrameEnd('zstd', bytes, at + (checksum ? 4 : 0));
  if ((contentBytes ?? knownBytes) > maxOutputBytes) throw overInflationCap('zstd', maxOutputBytes);
  const capacity = knownBytes + compressedBlocks * blockBytesMax;
  if (contentBytes !== undefined && (contentBytes < knownBytes || contentBytes > capacity)) {
    throw corruptBatch(`the zstd frame does not hold the ${contentBytes} bytes that it declares`);
  }
  return { contentBytes, contentBytesMax: contentBytes ?? capacity };
}

/** Implements `Codec.sizeBound`. */
export function zstdSizeBound(bytes: Uint8Array, maxOutputBytes: number): number {
  return readZstdFrame(bytes, maxOutputBytes).contentBytesMax;
}

/**
 * Returns the frame with a window that covers `contentBytes` and a full block. The input is not changed. libzstd refuses a frame
 * whose declared window is too small, but stored batches may have one.
 */
export function withFullWindow(bytes: Uint8Array, contentBytes: number): Uint8Array {
  if (((bytes[4] as number) & singleSegmentBit) !== 0) return bytes;
  const copy = new Uint8Array(bytes);
  copy[5] = (Math.ceil(Math.log2(Math.max(contentBytes, blockBytesMax))) - 10) << 3;
  return copy;
}

function readHeader(bytes: Uint8Array): { position: number; contentBytes: number | undefined; checksum: boolean } {
  expectMagic('zstd', bytes, magic);
  const descriptor = bytes[4] as number;
  if ((descriptor & 0x08) !== 0) throw corruptBatch('the zstd frame has a reserved bit set');
  if ((descriptor & 0x03) !== 0) throw corruptBatch('the zstd frame needs a dictionary, which is not supported');
  const singleSegment = (descriptor & singleSegmentBit) !== 0;
  const sizeFlag = descriptor >> 6;
  const sizeBytes = sizeFlag === 0 ? (singleSegment ? 1 : 0) : 2 ** sizeFlag;
  const sizeAt = singleSegment ? 5 : 6;
  if (sizeAt + sizeBytes > bytes.length) throw truncatedFrame('zstd');
  const window = singleSegment ? 0 : windowSize(bytes[5] as number);
  if (window > windowBytesMax) {
    throw corruptBatch(`the zstd window of ${window} bytes exceeds the limit of ${windowBytesMax} (window log 23)`);
  }
  const contentBytes = readSize(viewOf(bytes), sizeAt, sizeBytes);
  return { position: sizeAt + sizeBytes, contentBytes, checksum: (descriptor & 0x04) !== 0 };
}

function readSize(view: DataView, at: number, sizeBytes: number): number | undefined {
  switch (sizeBytes) {
    case 1:
      return view.getUint8(at);
    case 2:
      return view.getUint16(at, true) + 256;
    case 4:
      return view.getUint32(at, true);
    case 8:
      return Number(view.getBigUint64(at, true));
    default:
      return undefined;
  }
}

function windowSize(descriptor: number): number {
  const base = 2 ** (10 + (descriptor >> 3));
  return base + (base / 8) * (descriptor & 7);
}
