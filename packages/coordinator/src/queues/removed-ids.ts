/**
 * Whether a job is a duplicate must depend on when it was added, and not on when the queue reads it. A job that is drained, discarded
 * or expired therefore stays in its page until the backlog of that moment has been read, and its ID applies to that backlog alone.
 * Offsets delimit the backlog, because a comparison of clocks could drop a job that was added just after the removal.
 *
 * This needs metadata.version 22. It costs no memory once the page is evicted, unlike cancelled-ids.ts, which also covers unread jobs.
 */
import type { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { forgetTurn } from './order.ts';
import { type Job, type JobPosition, jobState, type QueueMoment } from './values.ts';

/** The backlog's append times may be this far ahead of the coordinator's clock. */
const skewMs = 60_000;
/** The backlogs of any further partitions are not covered, so that a page always fits in a record. */
const partitionsMax = 512;

/** Turns a job that is not in the indexes into one that is kept for its ID. */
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
  // For a job that has expired, and while a partition's end is unknown, the append times have to decide.
  const ends = endOffsets.map((end) => (expiryMs <= wallMs ? Number.POSITIVE_INFINITY : end));
  const freedMs = Math.min(expiryMs, ends.every(Number.isFinite) ? wallMs + skewMs : wallMs);
  const hasBacklog = ends.some((end, partition) => table.mayBeRead({ partition, offset: end - 1 }));
  if (job.id === '' || !hasBacklog || !moment.hasChangeRecords) {
    index.delete(job);
    return;
  }
  index.remove(job);
  // Like a completed job's, its ID then expires once the reader has passed `freedMs`.
  keepOnlyId(job, freedMs - settings.deduplicationMs);
  // It is a text because a page stores equal texts once.
  job.backlog = ends.slice(0, partitionsMax).join();
  index.update(job);
}

/** Whether the job was removed before the one at this position was added. */
export function wasRemovedBefore({ backlog }: Job, { partition, offset }: JobPosition): boolean {
  return backlog !== undefined && offset >= Number(backlog.split(',')[partition] ?? 0);
}
