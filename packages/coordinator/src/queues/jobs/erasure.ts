/**
 * Erases single jobs. Unlike a cancellation, an erasure leaves no result. Three things must stay for a while: a running job until
 * its lease ends, an ID until its duplicates have been read, and the tombstone of an unread job. Their key, subject, error and
 * progress are removed at once.
 */
import type { QueueSteps, SafeParts } from '../paging/queue-steps.ts';
import { noticeMs } from '../results/results.ts';
import { isFinished, isTombstone, type Job, type NewJob, type QueueMoment } from '../values.ts';

/** Erasures may use this fraction of the queue's tombstones, so that cancellations keep working. */
const tombstonesShare = 1 / 2;

/** Whether the record's job is unfinished, and so can be erased. */
export function isErasable({ table }: QueueSteps, fields: NewJob): boolean {
  const job = table.get(fields);
  if (fields.offset >= table.cursor(fields.partition)) return job?.addedMs !== fields.addedMs;
  return job !== undefined && !isFinished(job);
}

/** Throws LIMIT_EXCEEDED if the job is unread, and the queue has too many tombstones. */
export function eraseJob(queue: QueueSteps, fields: NewJob, moment: QueueMoment): void {
  const { table, index } = queue;
  if (fields.offset < table.cursor(fields.partition)) queue.remove(fields, moment);
  else if (isErasable(queue, fields)) {
    // A tombstone at this offset belongs to an earlier job, whose record the log has lost.
    const outdated = table.get(fields);
    if (outdated !== undefined) index.delete(outdated);
    queue.cancel({ ...fields, id: '' }, [], tombstonesShare);
  }
  const left = table.get(fields);
  if (left === undefined || left.isErased) return;
  index.remove(left);
  forgetTexts(left);
  if (isTombstone(left)) left.isErased = true;
  index.update(left);
}

/**
 * Returns the tombstones whose unread records may be removed from the disks. The record of an erased job may be removed at once.
 * A cancelled job gets its result only when it is read, so its record stays for as long as that result would. A cancelled job
 * with `ifPending: 'replace'` stays until it is read, because it must still replace the older job.
 */
export function removableTombstones({ index, table }: SafeParts, partition: number, moment: QueueMoment): Job[] {
  const expiredMs = moment.wallMs - Math.max(moment.settings.keepResultsMs, noticeMs);
  return [...index.tombstones]
    .filter((job) => job.partition === partition && job.offset >= table.cursor(partition))
    .filter(({ isErased, dueMs, ifPending }) => isErased || (dueMs <= expiredMs && ifPending !== 'replace'));
}

function forgetTexts(job: Job): void {
  job.error = '';
  job.keyText &&= '';
  job.subject &&= undefined;
  if (job.lease !== undefined) job.lease.progress = '';
}
