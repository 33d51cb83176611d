/**
 * Decides how to store a page that has changed: as a small change record (change-codec.ts), or by *folding* it. Folding writes
 * the whole page, which makes its earlier change records obsolete.
 *
 * A page is folded once its change records have cost twice as many bytes as the fold does, so folds add about half to what is
 * written. Each change record has its own slot, because compaction keeps only a slot's last record. A single record with all
 * changes so far would save those slots, but would have to be rewritten every time, like the page itself.
 */
import { assert } from '@fleetmq/shared';
import type { Job } from '../values.ts';
import { encodeChange } from './change-codec.ts';
import { jobAt, type TablePage } from './table-page.ts';

/** Whether a job's error may have changed. Errors are long, so a change record has one only if it is new. */
export type JobChange = 'anything' | 'same error';

/** The changes to a page that have yet to be stored. */
export interface PendingPage {
  readonly page: TablePage;
  /** The added, changed and deleted jobs by offset. */
  readonly jobs: Map<number, JobChange>;
  mustFold: boolean;
  /** The slot that is reserved for the page's next change record. */
  changeSlot: number | undefined;
}

/** The bytes that a change record costs in addition to its value: its key, and later the record that deletes it. */
export const changeOverheadBytes = 96;
/** A page with this many change records is always folded. */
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

/** Whether the page must be folded before it is evicted, because loading it would take one read for each change record. */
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

/** Estimates the bytes that a job takes in a stored page. */
function storedBytesOf({ id, error, stack = '', keyText = '', subject = '' }: Job): number {
  return 12 + id.length + error.length + stack.length + keyText.length + subject.length;
}
