/** Counts and lists a queue's jobs in the terms that users see. It changes nothing. */

import type { QueueSteps, SafeParts } from '../paging/queue-steps.ts';
import type { JobResult } from '../results/result-codec.ts';
import { countsOf, hasUnfinished, jobStatesOf, jobsOf, type TablePage } from '../storage/table-page.ts';
import { isFinished, type Job, type JobPosition, jobState, type QueueMoment } from '../values.ts';
import { countJobs, type JobStatus, statusAt } from './job-counts.ts';

export type { JobStatus };

export interface QueueOverview {
  readonly counts: Readonly<Record<JobStatus, number>>;
  /** How long the job that has waited longest has been due, or undefined if no job is waiting. */
  readonly longestWaitMs: number | undefined;
  /** The age of the oldest unfinished job, or undefined if there is none. */
  readonly oldestAgeMs: number | undefined;
}

/** Returns the job's status, or undefined if it is finished. */
export function statusOf({ index }: SafeParts, job: Job): JobStatus | undefined {
  return statusAt(job, index.schedule.wallMs);
}

/**
 * What has become of a job so far. If the queue keeps results, a duplicate reports the position and the state of its original
 * job.
 */
export type Fate =
  | { readonly kind: 'unfinished' | 'dead'; readonly at: Job }
  | { readonly kind: 'completed' | 'cancelled'; readonly at: JobPosition; readonly result: JobResult | undefined }
  | { readonly kind: 'unread' | 'unknown'; readonly at: JobPosition };

/** Returns what has become of the job at a position. The job, its result and, for a duplicate, its original must be in memory. */
export function fateOf(queue: QueueSteps, at: JobPosition, moment: QueueMoment): Fate {
  const stored = queue.table.get(at);
  const job = stored?.backlog === undefined ? stored : undefined;
  if (job !== undefined && !isFinished(job))
    return { kind: job.state === jobState.dead ? 'dead' : 'unfinished', at: job };
  const result = queue.results.get(at, moment);
  if (job === undefined && result === undefined)
    return { kind: at.offset < queue.table.cursor(at.partition) ? 'unknown' : 'unread', at };
  if (result?.original !== undefined)
    return moment.settings.keepResultsMs > 0 ? fateOf(queue, result.original, moment) : { kind: 'unknown', at };
  return { kind: job?.isCancelled || result?.kind === 'cancelled' ? 'cancelled' : 'completed', at, result };
}

/** Returns the counts for the whole queue, by adding up those that the pages keep. */
export function overviewOf({ table, index: { schedule } }: SafeParts, wallMs: number): QueueOverview {
  const total = countJobs([], wallMs);
  for (const page of table.pages()) {
    const counts = countsOf(page, schedule.wallMs);
    total.waiting += counts.waiting;
    total.delayed += counts.delayed;
    total.running += counts.running;
    total.dead += counts.dead;
    total.addedMs = Math.min(total.addedMs, counts.addedMs);
    total.waitingMs = Math.min(total.waitingMs, counts.waitingMs);
  }
  const { waiting, delayed, running, dead, waitingMs, addedMs } = total;
  const since = (timeMs: number): number | undefined =>
    Number.isFinite(timeMs) ? Math.max(0, wallMs - timeMs) : undefined;
  return { counts: { waiting, delayed, running, dead }, longestWaitMs: since(waitingMs), oldestAgeMs: since(addedMs) };
}

export const allStatuses: readonly JobStatus[] = ['waiting', 'delayed', 'running', 'dead'];

/** Whether the page has a job with one of these statuses. The page may be evicted. */
export function hasStatus(
  { index: { schedule } }: SafeParts,
  page: TablePage,
  statuses: readonly JobStatus[],
): boolean {
  const counts = countsOf(page, schedule.wallMs);
  return statuses.some((status) => counts[status] > 0);
}

/** Returns a loaded page's jobs that have one of these statuses, in order. */
export function jobsWithStatus(queue: QueueSteps, page: TablePage, statuses: readonly JobStatus[]): Job[] {
  if (!hasStatus(queue, page, statuses)) return [];
  return jobsOf(page).filter((job) => statuses.includes(statusOf(queue, job) as JobStatus));
}

/** Yields the unfinished jobs from `start` on, by partition and offset. Without `status` it yields all of them. None may be evicted. */
export function* jobsFrom(
  queue: QueueSteps,
  start: JobPosition,
  partitionCount: number,
  status?: JobStatus,
): Generator<Job, void> {
  for (let { partition, offset } = start; partition < partitionCount; partition++, offset = 0) {
    for (const page of queue.table.pagesOf(partition, offset)) {
      const jobs = jobsWithStatus(queue, page, status === undefined ? allStatuses : [status]);
      yield* jobs.filter((job) => job.offset >= offset);
    }
  }
}

/** Yields the offsets of a partition's unfinished jobs in order, without loading any page. */
export function* unfinishedOffsets({ table }: SafeParts, partition: number): Generator<number, void> {
  for (const page of table.pagesOf(partition)) {
    if (!hasUnfinished(page)) continue;
    for (const { offset, state } of jobStatesOf(page)) {
      // The jobs past the cursor were left by a failover, and do not count (`PageSummary.validBefore`).
      if (offset >= table.cursor(partition)) return;
      if (state !== jobState.finished) yield offset;
    }
  }
}

/** Every job below the returned offset is finished. */
export function firstUnfinishedOffset(queue: SafeParts, partition: number): number {
  const [first = Number.POSITIVE_INFINITY] = unfinishedOffsets(queue, partition);
  return Math.min(first, queue.table.cursor(partition));
}
