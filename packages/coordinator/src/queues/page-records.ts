/**
 * Decides whether a changed page is stored as a change (change-codec.ts), or is folded: written whole, which makes its changes obsolete.
 *
 * A page is folded once its changes have cost twice as much as the fold does, so folds add about half to what is written. Each change has
 * a slot of its own, because compaction keeps only a slot's last record. One record with all changes so far would save those slots, but
 * would be rewritten every time, like the page.
 */
import { assert } from '@fleetmq/shared';
import { encodeChange } from './change-codec.ts';
import { jobAt, type TablePage } from './table-page.ts';
import type { Job } from './values.ts';

/** What may have changed of a job. An error is long, so a change repeats it only if it is new. */
export type JobChange = 'anything' | 'same error';

/** What has yet to be stored of a page. */
export interface PendingPage {
  readonly page: TablePage;
  /** The added, changed and deleted jobs by offset. */
  readonly jobs: Map<number, JobChange>;
  mustFold: boolean;
  /** Reserved for the page's next change. */
  changeSlot: number | undefined;
}

/** What a change costs besides its value: its key, and later its tombstone. */
export const changeOverheadBytes = 96;
/** A page with this many changes is folded, whatever that costs. */
export const changesMax = 512;
const evictedChanges = { min: 4, max: 32, pageBytesEach: 2_048 };

export function shouldFold({ page, jobs, mustFold }: PendingPage): boolean {
  if (page.summary !== undefined) return false;
  if (mustFold || page.jobs.length === 0) return true;
  let unchangedBytes = 0;
  for (const job of page.jobs) {
    const change = jobs.get(job.offset);
    if (change !== 'anything') unchangedBytes += change === undefined ? storedBytesOf(job) : job.error.length;
  }
  return 2 * unchangedBytes <= page.changeBytes + changeOverheadBytes;
}

/** Whether the page must be folded before it is evicted, because loading it takes one read for each change. */
export function isSlowToLoad({ jobs, changeSlots }: TablePage): boolean {
  const { min, max, pageBytesEach } = evictedChanges;
  const bytes = jobs.reduce((sum, job) => sum + storedBytesOf(job), 0);
  return changeSlots.length > Math.min(max, min + bytes / pageBytesEach);
}

export function changeOf({ page, jobs: changes, mustFold }: PendingPage, version: number): Uint8Array {
  assert(!mustFold, 'a page that must be folded has evicted jobs');
  const jobs: Job[] = [];
  const deletedOffsets: number[] = [];
  const sameErrorOffsets: number[] = [];
  for (const [offset, change] of changes) {
    const job = jobAt(page, offset);
    if (job === undefined) deletedOffsets.push(offset);
    else if (change === 'anything' || job.error === '') jobs.push(job);
    else {
      jobs.push({ ...job, error: '' });
      sameErrorOffsets.push(offset);
    }
  }
  const { partition, number } = page;
  return encodeChange({ page: { partition, number, jobs, version }, deletedOffsets, sameErrorOffsets });
}

/** An estimate. */
function storedBytesOf({ id, error, stack = '', keyText = '', subject = '' }: Job): number {
  return 12 + id.length + error.length + stack.length + keyText.length + subject.length;
}
