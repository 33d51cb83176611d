/**
 * Codecs for Node: lz4-napi (its frame API; the block API prepends a length of its own), snappy (raw blocks), and
 * zstd-napi. An addon is missing on some platforms, after an install without optional packages, and in a bundle. LZ4
 * and snappy then fall back to the JavaScript codecs of `web.ts`, on the calling thread, and zstd falls back to
 * node:zlib.
 *
 * None of the libraries limits its output, so every declared or counted size is checked before a library is called.
 *
 * Background calls run on libuv's pool of four threads, which file I/O and DNS also use, so callers limit how many they
 * start. Background zstd always uses node:zlib, because zstd-napi has only synchronous calls.
 *
 * This module must not use top-level await, which would break `require()` of the client and CommonJS bundles.
 */
import { createRequire } from 'node:module';
import { totalmem } from 'node:os';
import { promisify } from 'node:util';
// On an unsupported Node, a named import would fail before the client's `connect()` can say which Node it needs.
import zlib, { type ZstdOptions } from 'node:zlib';
import { type BackgroundCodec, type Codec, type Codecs, codecsOf, overInflationCap } from '../compression.ts';
import { codecId } from '../layout.ts';
import { corruptBatch } from '../limits.ts';
import { lz4SizeBound, readLz4Frame } from './lz4-frame.ts';
import { readSnappyLength } from './snappy-block.ts';
import * as web from './web.ts';
import { readZstdFrame, withFullWindow, zstdSizeBound } from './zstd-frame.ts';
import { checkZstdLiterals } from './zstd-literals.ts';

/**
 * The sizes from which another thread is worthwhile. A handoff costs this thread 10 to 60 µs and adds up to 100 µs of
 * latency. Compressing 8 KiB costs 40 to 70 µs and 32 KiB 180 µs; decompressing 16 KiB of input costs 45 to 100 µs
 * (packages/rpc/README.md).
 */
const compressFrom = 32 * 1024;
const decompressFrom = 16 * 1024;

/**
 * The allocator of the LZ4 and snappy addons keeps 30 to 100 MiB of freed buffers for each thread that has run them. They
 * therefore stay on the calling thread if the pool is larger than Node's default, as in a server, or if memory is tight.
 */
function addonThresholds(): Pick<BackgroundCodec, 'compressFrom' | 'decompressFrom'> {
  const hasLargePool = Number(process.env['UV_THREADPOOL_SIZE']) > 4;
  const limitBytes = Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem());
  if (!hasLargePool && limitBytes > 2 ** 30) return { compressFrom, decompressFrom };
  return { compressFrom: Number.POSITIVE_INFINITY, decompressFrom: Number.POSITIVE_INFINITY };
}

/** Returns a Buffer view of the bytes, without copying, because the addons require Buffers. */
function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Callers get a plain Uint8Array, because a Buffer differs in its `slice` method and its JSON form. */
function plainBytes(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}

function expectSize(name: string, inflated: Buffer, expected: number): Uint8Array {
  if (inflated.length !== expected)
    throw corruptBatch(`the ${name} frame declares ${expected} bytes but holds ${inflated.length}`);
  return plainBytes(inflated);
}

/** The addon declares 4 MiB blocks for anything over 256 KiB, which costs every decoder time and memory. */
function withSmallestBlocks(frame: Buffer, length: number): Uint8Array {
  const { header } = web.lz4HeaderFor(length);
  if (frame[4] === header[4] && frame[5] === 0x70) frame.set(header);
  return plainBytes(frame);
}

function lz4By(addon: typeof import('lz4-napi')): Codec {
  return {
    id: codecId.lz4,
    name: 'lz4',
    compress: (bytes) => withSmallestBlocks(addon.compressFrameSync(bufferOf(bytes)), bytes.length),
    sizeBound: lz4SizeBound,
    decompress(bytes, maxOutputBytes) {
      const { inflatedBytes, hasEmptyBlock } = readLz4Frame(bytes, maxOutputBytes);
      // The addon mistakes an empty block for the end of the frame.
      if (hasEmptyBlock) return web.lz4.decompress(bytes, maxOutputBytes);
      return expectSize('lz4', addon.decompressFrameSync(bufferOf(bytes)), inflatedBytes);
    },
    background: {
      ...addonThresholds(),
      compress: async (bytes) => withSmallestBlocks(await addon.compressFrame(bytes), bytes.length),
      async decompress(bytes, maxOutputBytes) {
        const { inflatedBytes, hasEmptyBlock } = readLz4Frame(bytes, maxOutputBytes);
        if (hasEmptyBlock) return web.lz4.decompress(bytes, maxOutputBytes);
        return expectSize('lz4', await addon.decompressFrame(bytes), inflatedBytes);
      },
    },
  };
}

function snappyBy(addon: typeof import('snappy')): Codec {
  return {
    id: codecId.snappy,
    name: 'snappy',
    compress: (bytes) => plainBytes(addon.compressSync(bytes)),
    sizeBound: readSnappyLength,
    decompress(bytes, maxOutputBytes) {
      const length = readSnappyLength(bytes, maxOutputBytes);
      return expectSize('snappy', addon.uncompressSync(bytes, { asBuffer: true }) as Buffer, length);
    },
    background: {
      ...addonThresholds(),
      compress: async (bytes) => plainBytes(await addon.compress(bytes)),
      async decompress(bytes, maxOutputBytes) {
        const length = readSnappyLength(bytes, maxOutputBytes);
        return expectSize('snappy', (await addon.uncompress(bytes, { asBuffer: true })) as Buffer, length);
      },
    },
  };
}

const windowLogMax = 23;

/**
 * Uses one output chunk that is never filled (ZSTD_COMPRESSBOUND in zstd.h). If a chunk fills exactly, node:zlib asks
 * for more and appends an empty frame, which readers refuse. Each extra chunk would also cost a trip to another thread.
 * The content size is declared so that readers can decompress in one pass.
 */
function zstdOptionsFor(length: number): ZstdOptions {
  const mostBytes = length + (length >> 8) + Math.max(0, (128 * 1024 - length) >> 11);
  return { chunkSize: mostBytes + 64, pledgedSrcSize: length };
}

/** The zstd codec that uses only node:zlib. It is exported so that the two implementations can be compared. */
export const zstdByZlib: Codec = {
  id: codecId.zstd,
  name: 'zstd',
  compress: (bytes) => plainBytes(zlib.zstdCompressSync(bytes, zstdOptionsFor(bytes.length))),
  sizeBound: zstdSizeBound,
  checkPortable: checkZstdLiterals,
  decompress(bytes, maxOutputBytes) {
    const { frame, contentBytes, options } = readZstdClaim(bytes, maxOutputBytes);
    try {
      return expectZstdSize(zlib.zstdDecompressSync(frame, options), contentBytes, maxOutputBytes);
    } catch (error) {
      throw asZstdError(error, maxOutputBytes);
    }
  },
  background: {
    compressFrom,
    decompressFrom,
    compress: async (bytes) =>
      plainBytes(
        await promisify<Uint8Array, ZstdOptions, Buffer>(zlib.zstdCompress)(bytes, zstdOptionsFor(bytes.length)),
      ),
    async decompress(bytes, maxOutputBytes) {
      const { frame, contentBytes, options } = readZstdClaim(bytes, maxOutputBytes);
      try {
        return expectZstdSize(
          await promisify<Uint8Array, ZstdOptions, Buffer>(zlib.zstdDecompress)(frame, options),
          contentBytes,
          maxOutputBytes,
        );
      } catch (error) {
        throw asZstdError(error, maxOutputBytes);
      }
    },
  },
};

function readZstdClaim(
  bytes: Uint8Array,
  maxOutputBytes: number,
): { readonly frame: Uint8Array; readonly contentBytes: number | undefined; readonly options: ZstdOptions } {
  const { contentBytes, contentBytesMax } = readZstdFrame(bytes, maxOutputBytes);
  // One byte more than expected distinguishes excess output from corruption. node:zlib also refuses a limit of 0.
  const maxOutputLength = Math.min(contentBytesMax, maxOutputBytes) + 1;
  // With room for the whole content, libzstd decodes in a single pass, and so accepts the same frames as zstd-napi.
  const chunk = contentBytes === undefined ? {} : { chunkSize: contentBytes + 64 };
  const params = { [zlib.constants.ZSTD_d_windowLogMax]: windowLogMax };
  const frame = contentBytes === undefined ? bytes : withFullWindow(bytes, contentBytes);
  return { frame, contentBytes, options: { ...chunk, maxOutputLength, params } };
}

function expectZstdSize(inflated: Buffer, contentBytes: number | undefined, maxOutputBytes: number): Uint8Array {
  if (inflated.length > maxOutputBytes) throw overInflationCap('zstd', maxOutputBytes);
  return contentBytes === undefined ? plainBytes(inflated) : expectSize('zstd', inflated, contentBytes);
}

function asZstdError(error: unknown, maxOutputBytes: number): unknown {
  const isTooMuch = (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE';
  return isTooMuch ? overInflationCap('zstd', maxOutputBytes) : error;
}

/**
 * Returns undefined if the addon cannot be loaded. Bundlers do not follow this `require`, so they never meet a `.node`
 * file.
 */
function loadAddon<Addon>(name: string): Addon | undefined {
  try {
    // `import.meta` is empty in a CommonJS bundle.
    return createRequire(import.meta.url ?? __filename)(name);
  } catch {
    return undefined;
  }
}

/** Loading an addon costs time and memory, and most processes never use this codec. */
function onFirstUse<Addon>(name: string, codecBy: (addon: Addon) => Codec, portable: Codec): Codec {
  let chosen: Codec | undefined;
  const choose = (): Codec => {
    const addon = loadAddon<Addon>(name);
    return addon === undefined ? portable : codecBy(addon);
  };
  const codec = (): Codec => (chosen ??= choose());
  return {
    ...portable,
    compress: (bytes) => codec().compress(bytes),
    decompress: (bytes, maxOutputBytes) => codec().decompress(bytes, maxOutputBytes),
    get background() {
      return codec().background;
    },
  };
}

export const lz4: Codec = onFirstUse('lz4-napi', lz4By, web.lz4);

export const snappy: Codec = onFirstUse('snappy', snappyBy, web.snappy);

const zstdAddon = loadAddon<typeof import('zstd-napi')>('zstd-napi');

/** The zstd implementation in use, which is logged at startup. */
export const zstdImplementation: 'zstd-napi' | 'node:zlib' = zstdAddon === undefined ? 'node:zlib' : 'zstd-napi';

export const zstd: Codec =
  zstdAddon === undefined
    ? zstdByZlib
    : {
        id: codecId.zstd,
        name: 'zstd',
        compress: (bytes) => plainBytes(zstdAddon.compress(bytes)),
        sizeBound: zstdSizeBound,
        checkPortable: checkZstdLiterals,
        decompress(bytes, maxOutputBytes) {
          const { contentBytes } = readZstdFrame(bytes, maxOutputBytes);
          // Without a declared size the addon's output is unlimited, whereas node:zlib takes a limit.
          if (contentBytes === undefined) return zstdByZlib.decompress(bytes, maxOutputBytes);
          return expectSize('zstd', zstdAddon.decompress(withFullWindow(bytes, contentBytes)), contentBytes);
        },
        background: zstdByZlib.background as BackgroundCodec,
      };

export const nodeCodecs: Codecs = codecsOf(lz4, zstd, snappy);
