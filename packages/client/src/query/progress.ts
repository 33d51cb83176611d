/** The progress that a query reports. */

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
