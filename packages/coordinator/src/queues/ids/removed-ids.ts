/**
 * Keeps the duplicates of a removed job from running. Whether a job is a duplicate must depend on when it was added, and not on
 * when the queue reads it. A job that is drained, discarded or expired therefore stays in its page until the backlog that existed
 * at that moment has been read. Its ID applies only to that backlog, which is described by end offsets. Comparing times instead
 * could drop a job that was added just after the removal.
 *
 * cancelled-ids.ts does the same for cancellations, and also works for unread jobs. But its entries stay in memory,
 * whereas these are evicted with their pages.
 */
import type { JobIndex } from '../scheduling/job-index.ts';
import { forgetTurn } from '../scheduling/order.ts';
import type { JobTable } from '../storage/job-table.ts';
import { type Job, type JobPosition, jobState, type QueueMoment } from '../values.ts';

/** The backlog's append times may be this far ahead of the coordinator's clock. */
const skewMs = 60_000;
/**
 * End offsets are kept for at most this many partitions, so that a page always fits in a record. Duplicates in any others may
 * run.
 */
const partitionsMax = 512;

/** Marks a job as finished, and clears everything that deduplication does not need. The job must not be in the indexes. */
export function keepOnlyId(job: Job, finishedMs: number): void {
  forgetTurn(job);
  job.state = jobState.finished;
  job.dueMs = finishedMs;
  job.waitMs = 0;
  job.error = '';
  job.stack &&= '';
  if (job.subject !== undefined) job.subject = undefined;
  job.holdsQueue &&= false;
  job.expiredLease &&= undefined;
}

/** Removes a job that is not running, and frees its ID for the jobs that are added from now on. */
export function removeJob(job: Job, table: JobTable, index: JobIndex, moment: QueueMoment): void {
  const { wallMs, settings, endOffsets = [] } = moment;
  const keptMs = job.state === jobState.dead ? settings.keepDeadMs : undefined;
  const expiryMs = job.dueMs + (keptMs ?? Number.POSITIVE_INFINITY);
  // An expired job's ID became free in the past, so today's end offsets do not apply. Append times then decide, as they do for a
  // partition whose end is unknown.
  const ends = endOffsets.map((end) => (expiryMs <= wallMs ? Number.POSITIVE_INFINITY : end));
  const freedMs = Math.min(expiryMs, ends.every(Number.isFinite) ? wallMs + skewMs : wallMs);
  const hasBacklog = ends.some((end, partition) => table.mayBeRead({ partition, offset: end - 1 }));
  if (job.id === '' || !hasBacklog) {
    index.delete(job);
    return;
  }
  index.remove(job);
  // With this finishing time, the ID expires like any other, once the reader has passed `freedMs`.
  keepOnlyId(job, freedMs - settings.deduplicationMs);
  // The offsets are kept as a text, because a page stores equal texts only once.
  job.backlog = ends.slice(0, partitionsMax).join();
  index.update(job);
}

/** Whether the job was removed before the job at this position was added, so that the latter is not its duplicate. */
export function wasRemovedBefore({ backlog }: Job, { partition, offset }: JobPosition): boolean {
  return backlog !== undefined && offset >= Number(backlog.split(',')[partition] ?? 0);
}
