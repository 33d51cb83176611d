/** Copies a queue's stored state for a restore. It decodes one page at a time, because all of them need not fit in memory. */
import { cursorsSlot, decodeCursors, decodePage, encodeCursors, encodePage, openAttachment } from './record-codec.ts';
import { isTombstone, type Job } from './values.ts';

/**
 * Returns the values by slot for a copy whose partitions end at these offsets. Running jobs are available again there, since their
 * workers belong to the original.
 */
export function snapshotOf(stored: ReadonlyMap<number, Uint8Array>, endOffsets: readonly number[]): Uint8Array[] {
  const cursors = decodeCursors(stored.get(cursorsSlot) ?? encodeCursors([]));
  const isKept = (job: Job): boolean => {
    const isRead = job.offset < (cursors[job.partition] ?? 0);
    const isStopping = job.isCancelled === true && job.state === 'acquired';
    return job.offset < (endOffsets[job.partition] ?? 0) && (isRead || isTombstone(job)) && !isStopping;
  };
  const values = [encodeCursors(endOffsets.map((end, partition) => Math.min(cursors[partition] ?? 0, end)))];
  for (const [slot, value] of stored) {
    if (slot === cursorsSlot) continue;
    if (openAttachment(value) !== undefined) {
      values.push(value);
      continue;
    }
    const page = decodePage(value);
    const isUnchanged = page.jobs.every((job) => isKept(job) && job.lease === undefined);
    const jobs = page.jobs.filter(isKept).map(withoutLease);
    if (jobs.length > 0) values.push(isUnchanged ? value : encodePage({ ...page, jobs }));
  }
  return values;
}

function withoutLease(job: Job): Job {
  return job.lease === undefined ? job : { ...job, state: 'available', lease: undefined };
}
