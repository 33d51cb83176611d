/**
 * Erases single jobs. Unlike a cancellation, that leaves no result, and what must stay for a while has no key, subject, error or progress:
 * a running job until its lease ends, an ID until its duplicates have been read, and the tombstone of an unread job.
 */
import type { QueueSteps, SafeParts } from './queue-steps.ts';
import { noticeMs } from './results.ts';
import { isFinished, isTombstone, type Job, type NewJob, type QueueMoment } from './values.ts';

/** The other tombstones are left for cancellations. */
const tombstonesShare = 1 / 2;

/** Whether the job of this record is unfinished. */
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
    // This is the tombstone of another job, which the log has lost.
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
 * Returns the tombstones whose unread records may leave the disks. A job that was only cancelled gets its result when it is read, so its record
 * stays for as long as that result would. A cancelled replacement stays until it is read, because it must still replace the older job.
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
