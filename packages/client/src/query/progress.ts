/**
 * The totals of a query. A gateway counts from zero on each stream, so the totals of resumed streams are added up here.
 */
import type { QueryProgress as WireProgress } from '@fleetmq/gen/streaming/stream';

/**
 * The totals of a query so far. `matchedRecords` is exact. The others count the gateway's read-ahead again when a
 * search resumes, which it does after a lost connection and after each million results.
 */
export interface QueryProgress {
  /** The share of the history that has been read, from 0 to 1. */
  readonly fraction: number;
  /** The number of records that were evaluated. */
  readonly scannedRecords: number;
  /** The number of bytes that the gateway read from brokers. */
  readonly scannedBytes: number;
  /** The number of results that were delivered or, with aggregates, of records that matched the filter. */
  readonly matchedRecords: number;
  /** The number of records for which an expression failed. A misspelled field shows up here. */
  readonly failedRecords: number;
  /** The first such failure, with its record's partition and offset. */
  readonly firstFailure: string | undefined;
  /** For each aggregate that left out records: how many, and the first failure. Absent if there are none. */
  readonly aggregateFailures?: readonly { readonly column: string; readonly records: number; readonly first: string }[];
  /** The number of records that were left out because their window was already closed. */
  readonly lateRecords: number;
  /** The number of offsets that were deleted before the query could read them. */
  readonly deletedOffsets: number;
  /** With `follow`: the history has been read, and the query is waiting for new records. */
  readonly isLive: boolean;
}

export const noProgress: QueryProgress = {
  fraction: 0,
  scannedRecords: 0,
  scannedBytes: 0,
  matchedRecords: 0,
  failedRecords: 0,
  firstFailure: undefined,
  lateRecords: 0,
  deletedOffsets: 0,
  isLive: false,
};

/** Adds the totals of the current stream to those `before` it. */
export function addProgress(before: QueryProgress, stream: WireProgress): QueryProgress {
  // An aggregate query starts again on each stream, so these have nothing before them.
  const aggregateFailures = stream.aggregateFailures.map(({ column, records, first }) => ({
    column,
    records: Number(records),
    first,
  }));
  return {
    fraction: stream.fraction === 1 ? 1 : before.fraction + (1 - before.fraction) * stream.fraction,
    scannedRecords: before.scannedRecords + Number(stream.scannedRecords),
    scannedBytes: before.scannedBytes + Number(stream.scannedBytes),
    matchedRecords: before.matchedRecords + Number(stream.matchedRecords),
    failedRecords: before.failedRecords + Number(stream.failedRecords),
    firstFailure: before.firstFailure ?? (stream.firstFailure || undefined),
    ...(aggregateFailures.length > 0 && { aggregateFailures }),
    lateRecords: before.lateRecords + Number(stream.lateRecords),
    deletedOffsets: before.deletedOffsets + Number(stream.deletedOffsets),
    isLive: stream.live,
  };
}
