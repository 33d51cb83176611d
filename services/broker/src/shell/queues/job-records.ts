/** Finds the records of jobs in what a partition's leader has sent, and decides which of them are worth caching. */
import type { Job } from '@fleetmq/coordinator';
import { jobState, rankOf } from '@fleetmq/coordinator/internal';
import {
  attribute,
  FrameCursor,
  isGap,
  nextValidFrame,
  openBatch,
  type RecordView,
  viewRecords,
} from '@fleetmq/record';
import type { Checksum } from '@fleetmq/shared';
import type { LRUCache } from 'lru-cache';

/** The encoded records of jobs that are about to run. All of a broker's queues share it. */
export type RecordCache = LRUCache<Job, Uint8Array>;

/** The record of a job that is due later than this is not cached. */
const soonMs = 10_000;

export function eachRecord(
  batches: Uint8Array,
  checksum: Checksum,
  visit: (record: RecordView, appendTimeMs: number) => void,
): void {
  // A Buffer's `slice` would not copy.
  const bytes = new Uint8Array(batches.buffer, batches.byteOffset, batches.length);
  const cursor = new FrameCursor(bytes);
  while (nextValidFrame(cursor, checksum)) {
    if (isGap(cursor)) continue;
    const batch = openBatch(bytes.subarray(cursor.batchStart, cursor.end));
    if ((batch.header.attributes & attribute.control) !== 0) continue;
    for (const record of viewRecords(batch)) visit(record, cursor.trailer.appendTimeMs);
  }
}

export function runsSoon({ state, dueMs }: Job, wallMs: number): boolean {
  return state === jobState.pending && dueMs < wallMs + soonMs;
}

/**
 * Returns whether a job will start so soon after `first` that its record would still be cached. Overdue jobs do not start in the order
 * of the log, so of those only the top of their heap qualifies.
 */
export function followersOf(first: Job, cache: RecordCache, wallMs: number): (job: Job) => boolean {
  const { maxSize, calculatedSize, size } = cache;
  const fittingCount = calculatedSize > 0 ? (size * maxSize) / calculatedSize : Number.POSITIVE_INFINITY;
  const isNearTop = ({ dueMs, heapIndex }: Job): boolean => dueMs === 0 || heapIndex < fittingCount / 2;
  return (job) => isNearTop(job) && rankOf(job) <= rankOf(first) && runsSoon(job, wallMs);
}
