/**
 * Evicts the jobs of the pages that were used least recently once those in memory exceed their budget, and loads them again.
 *
 * Reminders are due in another order than they were added in, so each is in another page than the one before. If pages were only
 * evicted whole, every job would cost a load. From metadata.version 22, a page therefore keeps the jobs that will start first, and one
 * load serves all of those.
 *
 * Invariant: only a job whose current state is in the log is evicted, and an evicted job does not change.
 */
import { assert } from '@fleetmq/shared';
import { foldPage } from './change-codec.ts';
import { isActive, linesToLeave, statesOf, summaryOf } from './evicted-page.ts';
import type { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import type { LoadedPages } from './loaded-pages.ts';
import { bytesOfJob, bytesOfJobs, loadedBytesMax, typicalJobBytes } from './memory.ts';
import { rankOf } from './order.ts';
import { isSlowToLoad } from './page-records.ts';
import type { TablePage } from './table-page.ts';
import { type Job, jobState, type QueueLimits } from './values.ts';

const aheadPagesMax = 64;
/** Enough for a page whose jobs have IDs and long errors. */
const aheadPageBytes = 262_144;
/** The fraction of the budget that the pages with evicted jobs may take. */
const partialShare = 3 / 4;

/** One call of `evict`. */
interface Eviction {
  readonly pinned: ReadonlySet<number | undefined>;
  readonly gone: Job[];
  /** What the pages take that can be evicted as soon as they are folded. */
  foldingBytes: number;
}

export class Paging {
  /** False if the last eviction left so little memory that pages which are loaded ahead would displace each other. */
  keepsNextJobs = true;
  readonly #table: JobTable;
  readonly #index: JobIndex;
  readonly #limits: QueueLimits;

  constructor(table: JobTable, index: JobIndex, limits: QueueLimits) {
    this.#table = table;
    this.#index = index;
    this.#limits = limits;
  }

  /** The estimated heap of the jobs that may be evicted. */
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

  /** How many pages may be loaded before their jobs are next in line. */
  get aheadCount(): number {
    if (this.#table.storesChanges && this.bytesMax > 0) return aheadPagesMax;
    return Math.min(aheadPagesMax, Math.floor(this.bytesMax / aheadPageBytes));
  }

  /**
   * Returns the jobs that have left memory. The pages in the `pinned` slots stay. A page that has to be folded first is evicted by a
   * call after the next commit.
   */
  evict(pinned: ReadonlySet<number | undefined>, bytesMax: number = this.bytesMax): Job[] {
    const { loaded, partial, storesChanges } = this.#table;
    const eviction: Eviction = { pinned, gone: [], foldingBytes: 0 };
    const partialMax = partialShare * bytesMax;
    const keptBytes = storesChanges ? partialMax / (this.#index.pendingPageCount + loaded.size) : 0;
    this.keepsNextJobs = bytesMax >= aheadPageBytes || keptBytes >= 2 * typicalJobBytes;
    const isOver = (): boolean =>
      this.bytes - eviction.foldingBytes > bytesMax || (this.#hasManyIds && eviction.foldingBytes === 0);
    this.#evictWhile(loaded, isOver, keptBytes, eviction);
    this.#evictWhile(partial, () => partial.bytes - eviction.foldingBytes > partialMax, 0, eviction);
    return eviction.gone;
  }

  /** `value` and `changes` are the page's records in the state log. Throws INVALID_REQUEST if one is malformed. */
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
      if (isSlowToLoad(page)) {
        table.fold(page);
        eviction.foldingBytes += bytesOfJobs(page.jobs);
      } else if (!table.isPending(page.slot)) {
        eviction.gone.push(...this.#evictPage(page, keptBytes));
        // What cannot be evicted now is considered again when the page's next change is stored.
        pages.delete(page);
      }
    }
  }

  #evictPage(page: TablePage, keptBytes: number): Job[] {
    const { schedule } = this.#index;
    const { wallMs } = schedule;
    const next = nextJobsOf(page, keptBytes, wallMs);
    const stays = (job: Job): boolean => next.has(job) || isActive(job);
    const kept = page.jobs.filter(stays);
    if (kept.length > 0 && !this.#table.storesChanges) return [];
    const gone = page.jobs.filter((job) => !stays(job));
    const unlined = linesToLeave(gone, wallMs).filter((job) => schedule.canLeaveLine(job));
    const summary = summaryOf(gone, wallMs, page.changeSlots.length, page.summary, new Set(unlined));
    if (summary === undefined) return [];
    this.#index.removePage({ jobs: gone, summary: page.summary });
    this.#table.replace(page, kept, summary);
    this.#index.enterPage({ jobs: [], summary });
    return gone;
  }
}

/** Returns where the state log has the evicted jobs of a page. */
export function logOffsetsOf(table: JobTable, { slot, changeSlots, summary }: TablePage): number[] {
  return [slot, ...changeSlots.slice(0, summary?.changeCount)].map((each) => table.logOffsetOf(each));
}

/** Decodes them from the records at those offsets. Throws INVALID_REQUEST. */
export function evictedJobsOf(page: TablePage, value: Uint8Array, changes: readonly Uint8Array[]): Job[] {
  assert(page.summary !== undefined, 'a page has no evicted jobs');
  const stored = foldPage(value, changes);
  const offsets = new Set(statesOf(page.summary, page.number).map(({ offset }) => offset));
  const jobs = stored.jobs.filter(({ offset }) => offsets.has(offset));
  assert(stored.partition === page.partition && jobs.length === offsets.size, 'an evicted job has changed');
  return jobs;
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
