/** Counts and lists a queue's jobs in the terms that users see. It changes nothing. */
import type { Queue } from './queue.ts';
import type { JobResult } from './results.ts';
import { isFinished, type Job, type JobPosition, type QueueMoment } from './values.ts';

export type JobStatus = 'waiting' | 'delayed' | 'running' | 'dead';

export interface QueueOverview {
  readonly counts: Readonly<Record<JobStatus, number>>;
  /** Undefined if no job waits. */
  readonly longestWaitMs: number | undefined;
  /** Undefined if every job is finished. */
  readonly oldestAgeMs: number | undefined;
}

/** Returns undefined for a finished job. */
export function statusOf({ schedule }: Queue, job: Job): JobStatus | undefined {
  if (job.state === 'available') return job.heap === schedule.delayed ? 'delayed' : 'waiting';
  return job.state === 'acquired' ? 'running' : job.state === 'archived' ? 'dead' : undefined;
}

/** What is known of a job. A duplicate has the position and the fate of its original, if the queue keeps results. */
export type Fate =
  | { readonly kind: 'unfinished' | 'dead'; readonly at: Job }
  | { readonly kind: 'completed' | 'cancelled'; readonly at: JobPosition; readonly result: JobResult | undefined }
  | { readonly kind: 'unread' | 'unknown'; readonly at: JobPosition };

export function fateOf(queue: Queue, at: JobPosition, moment: QueueMoment): Fate {
  const job = queue.table.get(at);
  if (job !== undefined && !isFinished(job)) return { kind: job.state === 'archived' ? 'dead' : 'unfinished', at: job };
  const result = queue.results.get(at, moment);
  if (job === undefined && result === undefined)
    return { kind: at.offset < queue.table.cursor(at.partition) ? 'unknown' : 'unread', at };
  if (result?.original !== undefined)
    return moment.settings.keepResultsMs > 0 ? fateOf(queue, result.original, moment) : { kind: 'unknown', at };
  return { kind: job?.isCancelled || result?.kind === 'cancelled' ? 'cancelled' : 'completed', at, result };
}

/** Visits every job. */
export function overviewOf(queue: Queue, wallMs: number): QueueOverview {
  const counts = { waiting: 0, delayed: 0, running: 0, dead: 0 };
  let [dueMs, addedMs] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  queue.table.visit((job) => {
    const status = statusOf(queue, job);
    if (status === undefined) return;
    counts[status]++;
    addedMs = Math.min(addedMs, job.addedMs);
    if (status === 'waiting') dueMs = Math.min(dueMs, job.dueMs || job.addedMs);
  });
  const since = (timeMs: number): number | undefined =>
    Number.isFinite(timeMs) ? Math.max(0, wallMs - timeMs) : undefined;
  return { counts, longestWaitMs: since(dueMs), oldestAgeMs: since(addedMs) };
}

/** Yields the unfinished jobs from `start` on, by partition and offset. Without `status` it yields all of them. */
export function* jobsFrom(
  queue: Queue,
  start: JobPosition,
  partitionCount: number,
  status?: JobStatus,
): Generator<Job, void> {
  for (let { partition, offset } = start; partition < partitionCount; partition++, offset = 0) {
    for (const job of queue.table.from({ partition, offset })) {
      const own = statusOf(queue, job);
      if (own !== undefined && own === (status ?? own)) yield job;
    }
  }
}

/** Every job below the returned offset is finished. */
export function firstUnfinishedOffset(queue: Queue, partition: number): number {
  const [first] = jobsFrom(queue, { partition, offset: 0 }, partition + 1);
  return Math.min(first?.offset ?? Number.POSITIVE_INFINITY, queue.table.cursor(partition));
}
