/**
 * A page of a queue's table, as it is kept in memory. Each of its jobs is either in `jobs` or evicted (evicted-page.ts).
 */
import { assert } from '@fleetmq/shared';
import { countJobs, type JobCounts } from '../jobs/job-counts.ts';
import { type PageSummary, statesOf } from '../paging/evicted-page.ts';
import { type Entry, type Job, jobState } from '../values.ts';

export interface TablePage {
  readonly partition: number;
  readonly number: number;
  readonly slot: number;
  /** The jobs in memory, sorted by offset. */
  jobs: Job[];
  /** Present exactly while some jobs are evicted. */
  summary: PageSummary | undefined;
  /** The slots of the change records that were stored after the page itself, oldest first, and the bytes that those have cost. */
  changeSlots: number[];
  changeBytes: number;
  /** The result of `countsOf`, which is cached until a job changes. */
  counts: JobCounts | undefined;
}

/** A page with fewer entries does not cache its counts, because counting them again is cheaper. */
const countedJobsMin = 4;

/** Returns the page's entries in the scheduler: its jobs in memory, and the stand-ins of the others. */
export function entriesOf({ jobs, summary }: Pick<TablePage, 'jobs' | 'summary'>): readonly Entry[] {
  return summary === undefined ? jobs : [...jobs, ...summary.standIns];
}

export function countsOf(page: TablePage, wallMs: number): JobCounts {
  if (page.counts !== undefined && wallMs < page.counts.dueMs) return page.counts;
  const entries = entriesOf(page);
  const counts = countJobs(entries, wallMs, page.summary?.hidden);
  if (entries.length >= countedJobsMin) page.counts = counts;
  return counts;
}

export function hasUnfinished({ jobs, summary }: TablePage): boolean {
  if (summary !== undefined && summary.rememberedCount < summary.states.length) return true;
  return jobs.some(({ state }) => state !== jobState.finished);
}

/** Returns the offset and the state of each job, including the evicted ones, in order. */
export function jobStatesOf({ jobs, summary, number }: TablePage): readonly Pick<Job, 'offset' | 'state'>[] {
  if (summary === undefined) return jobs;
  return [...statesOf(summary, number), ...jobs].sort((left, right) => left.offset - right.offset);
}

/** Returns the slot of a page or a block of results if any of it is evicted, and otherwise an empty list. */
export function slotsToLoad(page: { readonly slot: number; readonly summary: unknown } | undefined): number[] {
  return page?.summary === undefined ? [] : [page.slot];
}

/** Returns all jobs of a page, which must be loaded. */
export function jobsOf({ jobs, summary }: TablePage): Job[] {
  assert(summary === undefined, 'a page was used before it was loaded');
  return jobs;
}

/** Returns undefined unless the job is in memory. */
export function jobAt({ jobs }: TablePage, offset: number): Job | undefined {
  const job = jobs[lowerBound(jobs, offset)];
  return job?.offset === offset ? job : undefined;
}

/** Returns the index of the first job at or after the offset. */
export function lowerBound(jobs: readonly Job[], offset: number): number {
  let [low, high] = [0, jobs.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((jobs[middle] as Job).offset < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}
