/** Removes the jobs that no one has settled or cancelled: those that have expired, and those whose records are gone. */
import type { Heap } from './heap.ts';
import type { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { rememberedBytesMax } from './memory.ts';
import { noticeMs } from './results.ts';
import { jobStatesOf, PageFault } from './table-page.ts';
import type { Job, QueueLimits, QueueMoment, QueueSettings } from './values.ts';

export interface OffsetRange {
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
}

export interface Expiry {
  /** The IDs that were forgotten early, at a limit. */
  readonly evictedIdCount: number;
  /** The expired stand-ins. Expiry continues once their pages are loaded. */
  readonly standIns: readonly Job[];
}

/** A fault asks for at most this many pages. */
const faultPagesMax = 32;

/** Removes the dead jobs and the IDs of completed ones that are past their time or their limit. */
export function expireJobs(index: JobIndex, limits: QueueLimits, moment: QueueMoment, resultsBytes: number): Expiry {
  const { wallMs, readUpToMs = wallMs, settings } = moment;
  const { keepDeadMs = Number.POSITIVE_INFINITY, keepDeadCount = Number.POSITIVE_INFINITY } = settings;
  const { dead, remembered } = index.schedule;
  const standIns: Job[] = [];
  const removeWhile = (heap: Heap<Job>, isOver: (job: Job) => boolean): number => {
    let count = 0;
    for (let job = heap.first; job !== undefined && isOver(job); job = heap.first) {
      if (job.standsFor !== undefined) {
        standIns.push(job);
        break;
      }
      index.delete(job);
      count++;
    }
    return count;
  };
  // Callers that wait for a result must be able to learn of the error.
  const noticedMs = wallMs - Math.min(settings.keepResultsMs, noticeMs);
  removeWhile(
    dead,
    ({ dueMs }) => dueMs <= noticedMs && (dueMs <= wallMs - keepDeadMs || index.deadCount > keepDeadCount),
  );
  // An ID must outlast its duplicates that are still in the backlog.
  const forgottenMs = Math.min(wallMs, readUpToMs) - settings.deduplicationMs;
  removeWhile(remembered, ({ dueMs }) => dueMs <= forgottenMs);
  const bytesMax = rememberedBytesMax(limits, index.unfinishedBytes + resultsBytes);
  const countMax = moment.hasJobUpdates ? Number.POSITIVE_INFINITY : limits.rememberedMax;
  const isFull = (): boolean => index.rememberedCount > countMax || index.rememberedBytes > bytesMax;
  return { evictedIdCount: removeWhile(remembered, isFull), standIns };
}

/** Returns when `expireJobs` next has something to remove because time has passed. */
export function nextExpiryMsOf(index: JobIndex, settings: QueueSettings): number {
  const never = Number.POSITIVE_INFINITY;
  const { keepDeadMs = never, keepDeadCount = never, keepResultsMs, deduplicationMs } = settings;
  const { dead, remembered } = index.schedule;
  const deadMs = Math.max(Math.min(keepResultsMs, noticeMs), index.deadCount > keepDeadCount ? 0 : keepDeadMs);
  return Math.min((dead.first?.dueMs ?? never) + deadMs, (remembered.first?.dueMs ?? never) + deduplicationMs);
}

/**
 * Removes the unfinished jobs of a range, and with `forgetsIds` also the IDs of its completed ones. Returns their number. An
 * evicted page that keeps some of its jobs causes a PageFault, but only after the other pages are done.
 */
export function dropJobs(table: JobTable, index: JobIndex, range: OffsetRange, forgetsIds: boolean): number {
  const { partition, startOffset, endOffset } = range;
  const isGone = ({ offset, state }: Pick<Job, 'offset' | 'state'>): boolean =>
    offset >= startOffset && offset < endOffset && (forgetsIds || state !== 'acknowledged');
  const faults: number[] = [];
  let count = 0;
  for (const page of table.pagesOf(partition, startOffset, endOffset)) {
    const jobs = jobStatesOf(page);
    const goneCount = jobs.filter(isGone).length;
    if (goneCount === 0) continue;
    if (page.summary === undefined) {
      for (const job of page.jobs.filter(isGone)) index.delete(job);
    } else if (goneCount === jobs.length) {
      index.removePage(page);
      table.clear(page);
    } else {
      faults.push(page.slot);
      continue;
    }
    count += goneCount;
  }
  if (faults.length > 0) throw new PageFault(faults.slice(0, faultPagesMax));
  return count;
}
