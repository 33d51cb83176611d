/**
 * The codec port. Compression is per batch: a codec sees the wire form of all `records` entries at once. The
 * implementations are in `codecs/node.ts` (native) and `codecs/web.ts` (JavaScript). This file maps IDs to codecs,
 * chooses the thread that they run on, and enforces the decompression limits. A codec must check any size that its
 * input declares before allocating it.
 */
import { DomainError, isDomainError } from '@fleetmq/shared';
import { codecId } from './layout.ts';
import { corruptBatch, type InflationLimits, inflationCap } from './limits.ts';

/** `compress` and `decompress` run on the calling thread. All methods return memory that the caller owns. */
export interface Codec {
  /** `RecordBatch.compression_type`: 1 lz4, 2 zstd, 3 snappy. */
  readonly id: number;
  readonly name: string;
  /** Throws UNSUPPORTED_CODEC if the library can only decompress. */
  compress(bytes: Uint8Array): Uint8Array;
  /**
   * Returns an upper bound on the decompressed size, using only the frame's headers. It throws the same error as
   * `decompress` for any fault that is visible in the headers.
   */
  sizeBound(bytes: Uint8Array, maxOutputBytes: number): number;
  /**
   * Throws RECORD_TOO_LARGE if the output exceeds `maxOutputBytes`. For an invalid frame, it throws CORRUPT_BATCH or an
   * error from the underlying library. Call it through `inflateRecords`, which converts all errors to DomainErrors.
   */
  decompress(bytes: Uint8Array, maxOutputBytes: number): Uint8Array;
  /**
   * Given a frame that `decompress` has accepted, throws CORRUPT_BATCH if a stricter decoder of the codec would not.
   */
  checkPortable?(bytes: Uint8Array): void;
  /** Does the same work on another thread. It is absent where no other thread is available, as in browsers. */
  readonly background?: BackgroundCodec | undefined;
}

/**
 * These methods have the same results and errors as the synchronous ones. Their input must not change until the promise
 * settles.
 */
export interface BackgroundCodec {
  /**
   * The input size from which another thread is worthwhile. Below it, `Codec.compress` costs the calling thread about
   * as little as the handoff.
   */
  readonly compressFrom: number;
  compress(bytes: Uint8Array): Promise<Uint8Array>;
  /** The corresponding threshold for `Codec.decompress`, in compressed bytes. */
  readonly decompressFrom: number;
  decompress(bytes: Uint8Array, maxOutputBytes: number): Promise<Uint8Array>;
}

/** The codecs available in this process, by ID. */
export type Codecs = ReadonlyMap<number, Codec>;

/** For code that passes batches along and never decompresses them. */
export const noCodecs: Codecs = new Map();

export function codecsOf(...codecs: readonly Codec[]): Codecs {
  return new Map(codecs.map((codec) => [codec.id, codec]));
}

export function isKnownCodec(id: number): boolean {
  return id >= codecId.none && id <= codecId.snappy;
}

/** Throws UNSUPPORTED_CODEC if the codec is not available. */
export function requireCodec(codecs: Codecs, id: number): Codec {
  const codec = codecs.get(id);
  if (codec === undefined) {
    const here = [...codecs.values()].map((known) => known.name).join(', ') || 'none';
    throw new DomainError('UNSUPPORTED_CODEC', `compression type ${id} is not supported (available codecs: ${here})`);
  }
  return codec;
}

/** Creates the error for output that would exceed the decompression limit. */
export function overInflationCap(name: string, maxOutputBytes: number): DomainError {
  return new DomainError(
    'RECORD_TOO_LARGE',
    `the ${name} batch decompresses to more than the limit of ${maxOutputBytes} bytes`,
  );
}

/** Whether input of this size is compressed on another thread. */
export function compressesInBackground(codec: Codec | undefined, byteLength: number): boolean {
  return codec?.background !== undefined && byteLength >= codec.background.compressFrom;
}

/** Whether compressed input of this size is decompressed on another thread. */
export function inflatesInBackground(codec: Codec, carriedBytes: number): boolean {
  return codec.background !== undefined && carriedBytes >= codec.background.decompressFrom;
}

/** Decompresses within the size and ratio limits. Any error from a codec library becomes CORRUPT_BATCH. */
export function inflateRecords(codec: Codec, carried: Uint8Array, limits: InflationLimits): Uint8Array {
  const cap = inflationCap(carried.length, limits);
  try {
    return checkCap(codec, codec.decompress(carried, cap), cap);
  } catch (error) {
    throw asInflationError(codec, error);
  }
}

/** Like `inflateRecords`, but on another thread if the codec can. `carried` must not change until it settles. */
export async function inflateRecordsInBackground(
  codec: Codec,
  carried: Uint8Array,
  limits: InflationLimits,
): Promise<Uint8Array> {
  if (codec.background === undefined) return inflateRecords(codec, carried, limits);
  const cap = inflationCap(carried.length, limits);
  try {
    return checkCap(codec, await codec.background.decompress(carried, cap), cap);
  } catch (error) {
    throw asInflationError(codec, error);
  }
}

function checkCap(codec: Codec, inflated: Uint8Array, cap: number): Uint8Array {
  if (inflated.length > cap) throw overInflationCap(codec.name, cap);
  return inflated;
}

function asInflationError(codec: Codec, error: unknown): DomainError {
  if (isDomainError(error)) return error;
  const reason = (error as Error).message;
  return corruptBatch(`the ${codec.name} data is corrupt or needs a dictionary: ${reason}`, error);
}
