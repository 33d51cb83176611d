/**
 * Codecs in JavaScript, for browsers and for Node without addons: lz4js, snappyjs and fzstd, which can only decompress.
 *
 * None of the libraries limits its output or checks its input well, so this file does. The LZ4 and snappy decoders must
 * accept exactly what the addons accept, because a broker verifies batches with whichever it has.
 */
/// <reference path="./lz4js.d.ts" />
/// <reference path="./snappyjs.d.ts" />
import { concatBytes, DomainError, viewOf } from '@fleetmq/shared';
import { Decompress, decompress as inflateZstd } from 'fzstd';
import * as lz4js from 'lz4js';
import { hash as xxHash32 } from 'lz4js/xxh32.js';
import * as snappyjs from 'snappyjs';
import { type Codec, type Codecs, codecsOf, overInflationCap } from '../compression.ts';
import { codecId } from '../layout.ts';
import { corruptBatch } from '../limits.ts';
import { type Lz4Block, type Lz4Frame, lz4SizeBound, readLz4Frame } from './lz4-frame.ts';
import { expectSnappyLength, readSnappyLength } from './snappy-block.ts';
import { readZstdFrame, withFullWindow, zstdSizeBound } from './zstd-frame.ts';

export const lz4: Codec = {
  id: codecId.lz4,
  name: 'lz4',
  compress: compressLz4,
  sizeBound: lz4SizeBound,
  decompress(bytes, maxOutputBytes) {
    // Decode block by block, because the frame function of lz4js looks for block checksums in the wrong place.
    const frame = readLz4Frame(bytes, maxOutputBytes);
    const inflated = new Uint8Array(frame.inflatedBytes);
    let at = 0;
    for (const { start, end, stored } of frame.blocks) {
      if (stored) inflated.set(bytes.subarray(start, end), at);
      at = stored ? at + end - start : lz4js.decompressBlock(bytes, inflated, start, end - start, at);
    }
    if (!hasValidChecksums(bytes, frame, inflated)) throw corruptBatch('the lz4 frame fails one of its checksums');
    return inflated;
  },
};

function hasValidChecksums(bytes: Uint8Array, frame: Lz4Frame, inflated: Uint8Array): boolean {
  const view = viewOf(bytes);
  const isBlockValid = ({ start, end }: Lz4Block): boolean =>
    xxHash32(0, bytes, start, end - start) === view.getUint32(end, true);
  return (
    headerChecksum(bytes.subarray(4, frame.headerBytes - 1)) === bytes[frame.headerBytes - 1] &&
    (!frame.blockChecksum || frame.blocks.every(isBlockValid)) &&
    (!frame.contentChecksum || xxHash32(0, inflated, 0, inflated.length) === view.getUint32(bytes.length - 4, true))
  );
}

function headerChecksum(descriptor: Uint8Array): number {
  return (xxHash32(0, descriptor, 0, descriptor.length) >>> 8) & 0xff;
}

/**
 * lz4js can start a match closer to the end of a block than the format allows. Decoders refuse that only in a full
 * block.
 */
const lz4BlockMargin = 16;

/**
 * Returns the header of a frame with independent blocks and no checksums, and how many bytes each block may hold. The
 * header declares the smallest block size that holds `length` bytes, because decoders allocate whatever is declared.
 */
export function lz4HeaderFor(length: number): { readonly header: Uint8Array; readonly blockBytes: number } {
  const capacityOf = (sizeId: number): number => 2 ** (8 + 2 * sizeId) - lz4BlockMargin;
  const sizeId = [4, 5, 6].find((id) => length <= capacityOf(id)) ?? 7;
  const descriptor = Uint8Array.of(0x60, sizeId << 4);
  const header = Uint8Array.of(0x04, 0x22, 0x4d, 0x18, ...descriptor, headerChecksum(descriptor));
  return { header, blockBytes: capacityOf(sizeId) };
}

/**
 * lz4js marks its blocks as linked, which lz4-java refuses, and always declares 4 MiB blocks. So each block is
 * compressed separately and given our own header.
 */
function compressLz4(bytes: Uint8Array): Uint8Array {
  const { header, blockBytes: step } = lz4HeaderFor(bytes.length);
  const endMark = new Uint8Array(4);
  const blocks: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += step) {
    blocks.push(lz4js.compress(bytes.subarray(at, at + step)).subarray(header.length, -endMark.length));
  }
  return concatBytes([header, ...blocks, endMark]);
}

/** snappyjs tests its input with `instanceof`, which fails for an array from another realm, as under jsdom. */
function inThisRealm(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export const snappy: Codec = {
  id: codecId.snappy,
  name: 'snappy',
  compress: (bytes) => snappyjs.compress(inThisRealm(bytes)),
  sizeBound: readSnappyLength,
  decompress(bytes, maxOutputBytes) {
    expectSnappyLength(bytes, readSnappyLength(bytes, maxOutputBytes));
    return snappyjs.uncompress(inThisRealm(bytes), maxOutputBytes);
  },
};

export const zstd: Codec = {
  id: codecId.zstd,
  name: 'zstd',
  compress() {
    throw new DomainError('UNSUPPORTED_CODEC', 'browsers can read zstd but not write it: use lz4 or snappy');
  },
  sizeBound: zstdSizeBound,
  decompress(bytes, maxOutputBytes) {
    const { contentBytes, contentBytesMax } = readZstdFrame(bytes, maxOutputBytes);
    // libzstd tolerates a frame that declares too small a window, where fzstd would return wrong bytes.
    const frame = withFullWindow(bytes, Math.min(contentBytesMax, maxOutputBytes));
    if (contentBytes !== undefined) return inflateZstd(frame, new Uint8Array(contentBytes));
    return inflateUndeclared(frame, maxOutputBytes);
  },
};

/** Decompresses a frame without a content size block by block, and stops at the limit. */
function inflateUndeclared(bytes: Uint8Array, maxOutputBytes: number): Uint8Array {
  const pieces: Uint8Array[] = [];
  let total = 0;
  const stream = new Decompress((piece) => {
    total += piece.length;
    if (total > maxOutputBytes) throw overInflationCap('zstd', maxOutputBytes);
    pieces.push(piece.slice());
  });
  stream.push(bytes, true);
  return concatBytes(pieces);
}

/** All three codecs; zstd can only decompress. */
export const webCodecs: Codecs = codecsOf(lz4, zstd, snappy);
