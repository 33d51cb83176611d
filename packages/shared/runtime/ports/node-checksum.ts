/**
 * The Checksum port for Node: CRC-32 (IEEE 802.3), in one piece or in parts.
 *
 * Node's zlib uses lookup tables and reaches 1.3 to 2 GB/s. @node-rs/crc32 uses carry-less multiplication where the CPU
 * has it and reaches 4 to 8 GB/s, but each call costs half a microsecond, so it gets only long inputs.
 */
import { createRequire } from 'node:module';
import zlib from 'node:zlib';
import { type Checksum, tableChecksum } from '@fleetmq/shared';

/**
 * V8 keeps an array of up to this length on its heap, and allocates a buffer for it during zlib's call. That can start a garbage
 * collection, and Node 26 aborts if the collection deoptimizes the caller.
 */
const onHeapBytesMax = 64;

/** The length from which the addon is faster despite its call overhead. */
const longBytes = 1_024;

/** Returns undefined on a platform without a binary, and in a bundle: bundlers do not follow this `require`. */
function loadAddon(): typeof import('@node-rs/crc32') | undefined {
  try {
    // `import.meta` is empty in a CommonJS bundle.
    return createRequire(import.meta.url ?? __filename)('@node-rs/crc32');
  } catch {
    return undefined;
  }
}

// A named import would fail before `connect()` can explain that this Node is too old.
const crc32ByZlib = zlib.crc32;
let crc32OfLong: ((bytes: Uint8Array, seed: number) => number) | undefined;

export const nodeChecksum: Checksum = {
  crc32(bytes, seed = 0) {
    if (bytes.length <= onHeapBytesMax) return tableChecksum.crc32(bytes, seed);
    if (bytes.length < longBytes) return crc32ByZlib(bytes, seed);
    crc32OfLong ??= loadAddon()?.crc32 ?? crc32ByZlib;
    return crc32OfLong(bytes, seed);
  },
};
