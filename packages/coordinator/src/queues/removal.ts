/** Removes the jobs that no one has settled or cancelled: those that have expired, and those whose records are gone. */
import type { Heap } from './heap.ts';
import type { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { rememberedBytesMax } from './memory.ts';
import { pageOffsets } from './record-codec.ts';
import { removeJob } from './removed-ids.ts';
import { noticeMs } from './results.ts';
import { hasUnfinished, jobStatesOf, jobsOf, type TablePage } from './table-page.ts';
import {
  type Entry,
  isStandIn,
  type Job,
  jobState,
  type QueueLimits,
  type QueueMoment,
  type QueueSettings,
  type StandIn,
} from './values.ts';

export interface DroppedRange {
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Whether the IDs of completed jobs go too. */
  readonly forgetsIds: boolean;
}

export class Expiry {
  /** The stand-ins at which the last `advance` stopped. It continues once their pages are loaded. */
  standIns: StandIn[] = [];
  readonly #table: JobTable;
  readonly #index: JobIndex;
  readonly #limits: QueueLimits;
  /** How many IDs have yet to be forgotten for `forgetOldestIds`. */
  #owedCount = 0;

  constructor(table: JobTable, index: JobIndex, limits: QueueLimits) {
    this.#table = table;
    this.#index = index;
    this.#limits = limits;
  }

  /** Returns when `advance` next has something to remove because time has passed. */
  nextMs(settings: QueueSettings): number {
    const never = Number.POSITIVE_INFINITY;
    const { keepDeadMs = never, keepDeadCount = never, keepResultsMs, deduplicationMs } = settings;
    const { dead, remembered } = this.#index.schedule;
    const deadMs = Math.max(Math.min(keepResultsMs, noticeMs), this.#index.deadCount > keepDeadCount ? 0 : keepDeadMs);
    return Math.min((dead.first?.dueMs ?? never) + deadMs, (remembered.first?.dueMs ?? never) + deduplicationMs);
  }

  /** Makes `advance` forget a page's worth of IDs early. */
  forgetOldestIds(): void {
    this.#owedCount = Math.min(pageOffsets, this.#index.rememberedCount);
  }

  /** Removes the dead jobs and the IDs that are past their time or their limit. Returns how many IDs it forgot early. */
  advance(moment: QueueMoment, resultsBytes: number): number {
    const index = this.#index;
    const { wallMs, readUpToMs = wallMs, settings } = moment;
    const { keepDeadMs = Number.POSITIVE_INFINITY, keepDeadCount = Number.POSITIVE_INFINITY } = settings;
    const { dead, remembered } = index.schedule;
    this.standIns = [];
    // Callers that wait for a result must be able to learn of the error.
    const noticedMs = wallMs - Math.min(settings.keepResultsMs, noticeMs);
    this.#removeWhile(
      dead,
      ({ dueMs }) => dueMs <= noticedMs && (dueMs <= wallMs - keepDeadMs || index.deadCount > keepDeadCount),
      (job) => removeJob(job, this.#table, index, moment),
    );
    const forget = (job: Job): void => {
      index.delete(job);
      this.#owedCount = Math.max(0, this.#owedCount - 1);
    };
    // An ID must outlast its duplicates that are still in the backlog.
    const forgottenMs = Math.min(wallMs, readUpToMs) - settings.deduplicationMs;
    this.#removeWhile(remembered, ({ dueMs }) => dueMs <= forgottenMs, forget);
    const bytesMax = rememberedBytesMax(this.#limits, index.unfinishedBytes + resultsBytes);
    const countMax = moment.hasJobUpdates ? Number.POSITIVE_INFINITY : this.#limits.rememberedMax;
    this.#owedCount = Math.min(this.#owedCount, index.rememberedCount);
    const isFull = (): boolean =>
      this.#owedCount > 0 || index.rememberedCount > countMax || index.rememberedBytes > bytesMax;
    return this.#removeWhile(remembered, isFull, forget);
  }

  #removeWhile(heap: Heap<Entry>, isOver: (entry: Entry) => boolean, remove: (job: Job) => void): number {
    let count = 0;
    for (let entry = heap.first; entry !== undefined && isOver(entry); entry = heap.first) {
      if (isStandIn(entry)) {
        this.standIns.push(entry);
        break;
      }
      remove(entry);
      count++;
    }
    return count;
  }
}

/** Returns the pages that `dropJobs` needs in memory: those that lose only some of their jobs. */
export function pagesToDropFrom(table: JobTable, range: DroppedRange): TablePage[] {
  return affectedPages(table, range).filter((page) => !jobStatesOf(page).every((job) => isDropped(job, range)));
}

/** Removes the jobs of a range, and returns their number. */
export function dropJobs(table: JobTable, index: JobIndex, range: DroppedRange): number {
  let count = 0;
  for (const page of affectedPages(table, range)) {
    const jobs = jobStatesOf(page);
    const droppedCount = jobs.filter((job) => isDropped(job, range)).length;
    count += droppedCount;
    if (droppedCount < jobs.length) {
      for (const job of jobsOf(page).filter((each) => isDropped(each, range))) index.delete(job);
    } else {
      index.removePage(page);
      table.clear(page);
    }
  }
  return count;
}

function affectedPages(table: JobTable, range: DroppedRange): TablePage[] {
  return table
    .pagesOf(range.partition, range.startOffset, range.endOffset)
    .filter((page) => range.forgetsIds || hasUnfinished(page))
    .filter((page) => jobStatesOf(page).some((job) => isDropped(job, range)));
}

function isDropped({ offset, state }: Pick<Job, 'offset' | 'state'>, range: DroppedRange): boolean {
  return offset >= range.startOffset && offset < range.endOffset && (range.forgetsIds || state !== jobState.finished);
}
