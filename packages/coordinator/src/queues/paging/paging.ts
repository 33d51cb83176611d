/**
 * Evicts jobs when those in memory exceed their budget, starting with the pages that were used least recently, and loads them
 * again.
 *
 * Delayed jobs are often due in a different order than they were added in, so consecutive ones are in different pages. If pages
 * were only evicted whole, every such job would cost a load. A page therefore keeps in memory the jobs that will start
 * first, so that one load serves several of them.
 *
 * Invariant: a job is evicted only if its current state is in the state log, and an evicted job never changes.
 */
import { assert } from '@fleetmq/shared';
import { bytesOfJob, bytesOfJobs, loadedBytesMax, typicalJobBytes } from '../memory/memory.ts';
import type { JobIndex } from '../scheduling/job-index.ts';
import { rankOf } from '../scheduling/order.ts';
import { foldPage } from '../storage/change-codec.ts';
import type { JobTable } from '../storage/job-table.ts';
import { isSlowToLoad } from '../storage/page-records.ts';
import type { TablePage } from '../storage/table-page.ts';
import { type Job, jobState, type QueueLimits } from '../values.ts';
import { isActive, jobsToUnlist, statesOf, summaryOf } from './evicted-page.ts';
import type { LoadedPages } from './loaded-pages.ts';

const aheadPagesMax = 64;
/** The memory to allow for each page that is loaded ahead. It is enough for a page whose jobs have IDs and long errors. */
const aheadPageBytes = 262_144;
/** The fraction of the budget that partly evicted pages may take. */
const partialShare = 3 / 4;

/** A page that is in use has to be loaded again for its next new job, which is worthwhile only if this many jobs leave memory. */
const finishedMin = 16;

/** The state of one call of `evict`. */
interface Eviction {
  readonly pinned: ReadonlySet<number | undefined>;
  readonly inUse: ReadonlySet<number | undefined>;
  readonly gone: Job[];
  /** The memory of the pages that are being folded first, and will be evicted after the next commit. */
  foldingBytes: number;
}

export class Paging {
  /**
   * Whether it is useful to load pages ahead. It is false if the last eviction left so little memory that they would evict each
   * other.
   */
  keepsNextJobs = true;
  readonly #table: JobTable;
  readonly #index: JobIndex;
  readonly #limits: QueueLimits;

  constructor(table: JobTable, index: JobIndex, limits: QueueLimits) {
    this.#table = table;
    this.#index = index;
    this.#limits = limits;
  }

  /** The estimated memory of the jobs that may be evicted. */
  get bytes(): number {
    return this.#table.loaded.bytes + this.#table.partial.bytes;
  }

  get bytesMax(): number {
    return loadedBytesMax(this.#limits);
  }

  get isOverBudget(): boolean {
    return this.#hasManyIds || this.bytes > this.bytesMax;
  }

  get #hasManyIds(): boolean {
    return this.#index.loadedRememberedCount > this.#limits.rememberedMax;
  }

  /** How many pages may be loaded ahead, before their jobs are next to start. */
  get aheadCount(): number {
    return this.bytesMax > 0 ? aheadPagesMax : 0;
  }

  /**
   * Evicts jobs until the rest is within `bytesMax`, and returns them. The pages in the `pinned` slots stay, and those `inUse` lose only their finished jobs. If a page has to be
   * folded first, call this again after the next commit.
   */
  evict(
    pinned: ReadonlySet<number | undefined>,
    bytesMax: number = this.bytesMax,
    inUse: ReadonlySet<number | undefined> = new Set(),
  ): Job[] {
    const { loaded, partial } = this.#table;
    const eviction: Eviction = { pinned, inUse, gone: [], foldingBytes: 0 };
    const partialMax = partialShare * bytesMax;
    const keptBytes = partialMax / (this.#index.pendingPageCount + loaded.size);
    this.keepsNextJobs = bytesMax >= aheadPageBytes || keptBytes >= 2 * typicalJobBytes;
    const isOver = (): boolean =>
      this.bytes - eviction.foldingBytes > bytesMax || (this.#hasManyIds && eviction.foldingBytes === 0);
    this.#evictWhile(loaded, isOver, keptBytes, eviction);
    this.#evictWhile(partial, () => partial.bytes - eviction.foldingBytes > partialMax, 0, eviction);
    return eviction.gone;
  }

  /** Loads an evicted page. `value` and `changes` are its records in the state log. Throws INVALID_REQUEST if one is malformed. */
  load(slot: number, value: Uint8Array, changes: readonly Uint8Array[] = []): void {
    const page = this.#table.evictedAt(slot);
    assert(page?.summary !== undefined, 'only an evicted page can be loaded');
    const { summary } = page;
    const { validBefore = Number.POSITIVE_INFINITY } = summary;
    const jobs = evictedJobsOf(page, value, changes);
    const all = jobs.concat(page.jobs).sort((left, right) => left.offset - right.offset);
    this.#index.removePage({ jobs: [], summary });
    this.#table.replace(page, all, undefined);
    for (const job of jobs) if (job.offset >= validBefore) this.#table.delete(job);
    this.#index.enterPage({ jobs: jobs.filter(({ offset }) => offset < validBefore), summary: undefined });
    if (isSlowToLoad(page)) this.#table.fold(page);
  }

  #evictWhile(pages: LoadedPages, isOver: () => boolean, keptBytes: number, eviction: Eviction): void {
    const table = this.#table;
    for (const page of pages.pages()) {
      if (!isOver()) return;
      if (eviction.pinned.has(page.slot)) continue;
      const isInUse = eviction.inUse.has(page.slot);
      if (isInUse && page.jobs.filter(isOnlyId).length < finishedMin) continue;
      if (isSlowToLoad(page)) {
        table.fold(page);
        eviction.foldingBytes += bytesOfJobs(page.jobs);
      } else if (!table.isPending(page.slot)) {
        eviction.gone.push(...this.#evictPage(page, keptBytes, isInUse));
        // Jobs that had to stay are considered again when the page's next change is stored.
        pages.delete(page);
      }
    }
  }

  #evictPage(page: TablePage, keptBytes: number, isInUse: boolean): Job[] {
    const { schedule } = this.#index;
    const { wallMs } = schedule;
    const next = nextJobsOf(page, keptBytes, wallMs);
    const stays = (job: Job): boolean => next.has(job) || isActive(job) || (isInUse && !isOnlyId(job));
    const kept = page.jobs.filter(stays);
    const gone = page.jobs.filter((job) => !stays(job));
    const unlisted = jobsToUnlist(gone, wallMs).filter((job) => schedule.canUnlist(job));
    const summary = summaryOf(gone, wallMs, page.changeSlots.length, page.summary, new Set(unlisted));
    if (summary === undefined) return [];
    this.#index.removePage({ jobs: gone, summary: page.summary });
    this.#table.replace(page, kept, summary);
    this.#index.enterPage({ jobs: [], summary });
    return gone;
  }
}

/** Returns the offsets of the records in the state log that hold a page's evicted jobs. */
export function logOffsetsOf(table: JobTable, { slot, changeSlots, summary }: TablePage): number[] {
  return [slot, ...changeSlots.slice(0, summary?.changeCount)].map((each) => table.logOffsetOf(each));
}

/** Decodes a page's evicted jobs from the records at `logOffsetsOf`. Throws INVALID_REQUEST if one is malformed. */
export function evictedJobsOf(page: TablePage, value: Uint8Array, changes: readonly Uint8Array[]): Job[] {
  assert(page.summary !== undefined, 'a page has no evicted jobs');
  const stored = foldPage(value, changes);
  const offsets = new Set(statesOf(page.summary, page.number).map(({ offset }) => offset));
  const jobs = stored.jobs.filter(({ offset }) => offsets.has(offset));
  assert(stored.partition === page.partition && jobs.length === offsets.size, 'an evicted job has changed');
  return jobs;
}

function isOnlyId({ state, id }: Job): boolean {
  return state === jobState.finished && id !== '';
}

/** Guesses which of the page's jobs will start first, and returns at most half of the page. A wrong guess only costs a load. */
function nextJobsOf({ jobs }: TablePage, bytesMax: number, wallMs: number): Set<Job> {
  const rankIfDue = (job: Job): number => (job.dueMs > wallMs ? Number.MAX_SAFE_INTEGER : rankOf(job));
  const timeOf = ({ dueMs, addedMs }: Job): number => dueMs || addedMs;
  const pending = bytesMax === 0 ? [] : jobs.filter(({ state }) => state === jobState.pending);
  pending.sort((left, right) => rankIfDue(left) - rankIfDue(right) || timeOf(left) - timeOf(right));
  const next = new Set<Job>();
  let bytes = 0;
  for (const job of pending.slice(0, jobs.length / 2)) {
    bytes += bytesOfJob(job);
    if (bytes > bytesMax) break;
    next.add(job);
  }
  return next;
}
