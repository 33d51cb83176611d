/**
 * The limits of a batch. They are checked before anything is stored or decompressed, so that a size declared by a
 * sender never determines how much memory is allocated.
 */
import { DomainError } from '@fleetmq/shared';

export interface BatchLimits {
  /** Whether every replica limits a transactional batch's idempotency key to its transaction. Default false. */
  readonly allowsTransactionalKey?: boolean;
  /** The maximum size of a batch as transmitted. Default 1 MiB (`max.message.bytes`). */
  readonly batchBytesMax: number;
  /** The maximum number of records in a batch. Default 100,000. */
  readonly recordsMax: number;
  /** The maximum number of headers in a record. Default 1,000. */
  readonly headersMax: number;
  /** The maximum size of `idempotency_key`, in bytes. Default 256. */
  readonly idempotencyKeyBytesMax: number;
  /** The maximum number of fields in a batch that are unknown to this version. Default 32. */
  readonly unknownFieldsMax: number;
}

export const defaultBatchLimits: BatchLimits = {
  batchBytesMax: 1024 * 1024,
  recordsMax: 100_000,
  headersMax: 1000,
  idempotencyKeyBytesMax: 256,
  unknownFieldsMax: 32,
};

export interface InflationLimits {
  /** The maximum size of a batch's records after decompression. Default 4 MiB. */
  readonly inflatedBytesMax: number;
  /** The maximum ratio of decompressed to compressed size, for output above `ratioFreeBytes`. Default 256. */
  readonly ratioMax: number;
  /**
   * Any ratio is accepted up to this decompressed size, because repetitive text can shrink a thousandfold. The default,
   * 3 MiB, is the largest size that a producer encodes one record to.
   */
  readonly ratioFreeBytes: number;
  /** The maximum number of records in a batch. Default 100,000. */
  readonly recordsMax: number;
}

export const defaultInflationLimits: InflationLimits = {
  inflatedBytesMax: 4 * 1024 * 1024,
  ratioMax: 256,
  ratioFreeBytes: 3 * 1024 * 1024,
  recordsMax: 100_000,
};

/**
 * The limits for a batch that is about to be stored. A reader without the codec receives the records decompressed, in a
 * response that gateways and most gRPC clients limit to 4 MiB, so 64 KiB are left for the rest of that response.
 */
export const storedInflationLimits: InflationLimits = {
  ...defaultInflationLimits,
  inflatedBytesMax: defaultInflationLimits.inflatedBytesMax - 64 * 1024,
};

/** Returns the maximum size that `carriedBytes` of compressed records may decompress to. */
export function inflationCap(carriedBytes: number, limits: InflationLimits): number {
  return Math.min(limits.inflatedBytesMax, Math.max(limits.ratioFreeBytes, carriedBytes * limits.ratioMax));
}

/** Creates the error for bytes that are not a valid batch or are inconsistent with themselves. */
export function corruptBatch(message: string, cause?: unknown): DomainError {
  return new DomainError('CORRUPT_BATCH', message, cause === undefined ? {} : { cause });
}
