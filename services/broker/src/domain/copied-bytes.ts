/**
 * Estimates how many bytes of a log a replica has from its share of the offsets, for data that was copied before
 * counting began. The estimate is exact for an empty and for a complete replica.
 */
export interface LogExtent {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly sizeBytes: number;
}

/** `durableEnd` is the replica's durable end. If it is at or below the log start, the replica has none of the log. */
export function copiedBytes({ startOffset, endOffset, sizeBytes }: LogExtent, durableEnd: number): number {
  if (durableEnd >= endOffset) return sizeBytes;
  if (durableEnd <= startOffset) return 0;
  return Math.floor(sizeBytes * ((durableEnd - startOffset) / (endOffset - startOffset)));
}
