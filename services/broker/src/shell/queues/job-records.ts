/** Finds the records of jobs in what a partition's leader has sent, and decides which of them are worth caching. */
import type { Job } from '@fleetmq/coordinator';
import { jobState, rankOf } from '@fleetmq/coordinator';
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
import { jobIfPendingHeader } from '@fleetmq/shared';
import type { LRUCache } from 'lru-cache';

/** The encoded records of jobs that are about to run. All of a broker's queues share it. */
export type RecordCache = LRUCache<Job, Uint8Array>;

interface CacheRoom {
  readonly cache: RecordCache;
  /** What the memory budget leaves the cache now. */
  readonly bytesMax: number;
  /** The jobs that wait for their keys, which are in no heap of the runnable ones. */
  readonly blockedCount: number;
}

const sampleCount = 256;
/** The record of a job that is due later than this is not cached. */
const soonMs = 10_000;

export interface AddedRecord {
  readonly record: RecordView;
  readonly addedMs: number;
}

/** Yields the records from this offset on. A batch is checked and opened only when the caller reaches it. */
export function* recordsOf(batches: Uint8Array, checksum: Checksum, startOffset = 0): Generator<AddedRecord, void> {
  // A Buffer's `slice` would not copy.
  const bytes = new Uint8Array(batches.buffer, batches.byteOffset, batches.length);
  const cursor = new FrameCursor(bytes);
  while (nextValidFrame(cursor, checksum)) {
    if (isGap(cursor)) continue;
    const batch = openBatch(bytes.subarray(cursor.batchStart, cursor.end));
    if ((batch.header.attributes & attribute.control) !== 0) continue;
    const addedMs = cursor.trailer.appendTimeMs;
    for (const record of viewRecords(batch)) if (record.offset >= startOffset) yield { record, addedMs };
  }
}

/** Looks for the header's name without decoding anything. A leader sends its batches to a coordinator uncompressed. */
export function mayHaveIfPending(batches: Uint8Array): boolean {
  return Buffer.from(batches.buffer, batches.byteOffset, batches.length).includes(jobIfPendingHeader);
}

export function runsSoon({ state, dueMs }: Job, wallMs: number): boolean {
  return state === jobState.pending && dueMs < wallMs + soonMs;
}

/**
 * Returns whether a job will start so soon after `first` that its record would still be cached. Overdue jobs do not start in the order of
 * the log, and caching a whole batch for each would displace the others' records. A sample of the heap shows up to which time they fit.
 */
export function followersOf(first: Job, room: CacheRoom, wallMs: number): (job: Job) => boolean {
  const { cache, bytesMax, blockedCount } = room;
  const fittingCount =
    cache.calculatedSize > 0 ? (cache.size * bytesMax) / cache.calculatedSize : Number.POSITIVE_INFINITY;
  const share = fittingCount / 2 / ((first.heap?.size ?? 0) + blockedCount);
  const sample = share < 1 ? (first.heap?.sample(sampleCount) ?? []) : [];
  sample.sort((left, right) => rankOf(left) - rankOf(right) || left.dueMs - right.dueMs);
  const last = sample[Math.ceil(share * sample.length)];
  const untilMs = last === undefined || rankOf(last) > rankOf(first) ? Number.POSITIVE_INFINITY : last.dueMs;
  return (job) => job.dueMs <= untilMs && rankOf(job) <= rankOf(first) && runsSoon(job, wallMs);
}
