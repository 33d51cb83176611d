/**
 * The limits of large records, which have over 3 MiB or over 1,000 headers.
 *
 * Invariant: a large batch is stored uncompressed. The decompression limits are therefore the same for every topic and release, and a
 * small batch never makes a reader allocate a large buffer.
 */
import { defaultBatchLimits, defaultInflationLimits, type InflationLimits, storedInflationLimits } from './limits.ts';

/** A batch whose records take more than this is large. */
export const ordinaryBytesMax: number = defaultInflationLimits.ratioFreeBytes;

/** The highest `max.message.bytes`, and room for what transcoding adds. A frame or a message between nodes may have 16 MiB. */
export const largeBytesMax: number = 15 * 1024 * 1024 + 256 * 1024;

/** Readers of every release accept this many headers in a record. */
export const manyHeadersMax: number = defaultInflationLimits.recordsMax;

const largeInflationLimits: InflationLimits = {
  ...defaultInflationLimits,
  inflatedBytesMax: largeBytesMax,
  ratioFreeBytes: largeBytesMax,
};

export function headersMaxOf(topic: { readonly mayHaveLargeRecords?: boolean }): number {
  return topic.mayHaveLargeRecords ? manyHeadersMax : defaultBatchLimits.headersMax;
}

/** Returns how far a gateway decompresses a Kafka batch for this topic, which also limits the batch that it makes. */
export function transcodingLimitsOf(topic: { readonly maxMessageBytes: number }): InflationLimits {
  return topic.maxMessageBytes > ordinaryBytesMax ? largeInflationLimits : storedInflationLimits;
}
