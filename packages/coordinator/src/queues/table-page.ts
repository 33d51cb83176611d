/** A page of a queue's table, which is either loaded or evicted (evicted-page.ts). */
import { type PageSummary, statesOf } from './evicted-page.ts';
import { countJobs, type JobCounts } from './job-counts.ts';
import type { Job } from './values.ts';

export interface TablePage {
  readonly partition: number;
  readonly number: number;
  readonly slot: number;
  /** Sorted by offset. An evicted page has only its stand-ins, in any order. */
  jobs: Job[];
  /** Present exactly while the page is evicted. */
  summary: PageSummary | undefined;
  /** Remembered by `countsOf` until a job changes. */
  counts: JobCounts | undefined;
}

/**
 * Thrown by a step that needs the jobs of evicted pages. The step has changed nothing, or can safely be repeated, so the caller
 * loads the pages and runs it again.
 */
export class PageFault extends Error {
  readonly slots: readonly number[];

  constructor(slots: readonly number[]) {
    super('a page of the queue is not in memory');
    this.slots = slots;
  }
}

/** Counting fewer jobs is cheaper than keeping their counts. */
const countedJobsMin = 4;

export function countsOf(page: TablePage, wallMs: number): JobCounts {
  if (page.counts !== undefined && wallMs < page.counts.dueMs) return page.counts;
  const counts = countJobs(page.jobs, wallMs, page.summary?.hidden);
  if (page.jobs.length >= countedJobsMin) page.counts = counts;
  return counts;
}

/** Returns the offset and the state of each job, also of an evicted page. */
export function jobStatesOf({ jobs, summary, number }: TablePage): readonly Pick<Job, 'offset' | 'state'>[] {
  return summary === undefined ? jobs : statesOf(summary, number);
}

/** Throws a PageFault if the page is evicted. */
export function jobsOf({ jobs, summary, slot }: TablePage): Job[] {
  if (summary !== undefined) throw new PageFault([slot]);
  return jobs;
}
