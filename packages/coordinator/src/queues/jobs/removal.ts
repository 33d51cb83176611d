/**
 * Removes jobs and IDs without a request from a worker or a user: those that have expired or exceed a limit, and the jobs whose
 * records are gone.
 */

import { removeJob } from '../ids/removed-ids.ts';
import type { SpilledIds } from '../ids/spilled-ids.ts';
import type { Losses } from '../memory/losses.ts';
import { rememberedBytesMax } from '../memory/memory.ts';
import { noticeMs } from '../results/results.ts';
import type { Heap } from '../scheduling/heap.ts';
import type { JobIndex } from '../scheduling/job-index.ts';
import type { JobTable } from '../storage/job-table.ts';
import { pageOffsets } from '../storage/record-codec.ts';
import { hasUnfinished, jobStatesOf, jobsOf, type TablePage } from '../storage/table-page.ts';
import {
  type Entry,
  isStandIn,
  type Job,
  jobState,
  type QueueLimits,
  type QueueMoment,
  type QueueSettings,
  type StandIn,
} from '../values.ts';

export interface DroppedRange {
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Whether the IDs of finished jobs are removed too. */
  readonly forgetsIds: boolean;
}

interface ExpiryParts {
  readonly table: JobTable;
  readonly index: JobIndex;
  readonly spilledIds: SpilledIds;
  readonly losses: Losses;
}

export class Expiry {
  /** The stand-ins of evicted jobs that may have expired. `advance` stops at them, and continues once their pages are loaded. */
  standIns: StandIn[] = [];
  readonly #queue: ExpiryParts;
  readonly #limits: QueueLimits;
  /** How many IDs `keepLimits` still has to forget, because `forgetOldestIds` found no segment to drop. */
  #owedCount = 0;

  constructor(queue: ExpiryParts, limits: QueueLimits) {
    this.#queue = queue;
    this.#limits = limits;
  }

  /** Returns when `advance` next has something to remove because time has passed. */
  nextMs(settings: QueueSettings): number {
    const never = Number.POSITIVE_INFINITY;
    const { index, spilledIds } = this.#queue;
    const { keepDeadMs = never, keepDeadCount = never, keepResultsMs, deduplicationMs } = settings;
    const { dead, remembered } = index.schedule;
    const deadMs = Math.max(Math.min(keepResultsMs, noticeMs), index.deadCount > keepDeadCount ? 0 : keepDeadMs);
    const finishedMs = Math.min(remembered.first?.dueMs ?? never, spilledIds.oldest?.head.lastMs ?? never);
    return Math.min((dead.first?.dueMs ?? never) + deadMs, finishedMs + deduplicationMs);
  }

  /**
   * Drops the oldest segment of IDs early, and returns true. If there is no segment, it makes `keepLimits` forget up to one page
   * of IDs, and returns false.
   */
  forgetOldestIds(): boolean {
    const { index, spilledIds, losses } = this.#queue;
    const { oldest } = spilledIds;
    if (oldest === undefined) {
      this.#owedCount = Math.min(pageOffsets, index.rememberedCount);
      return false;
    }
    // A segment without a stored head is still being spilled. Its IDs are also in their pages, so none is lost.
    if (oldest.slot !== undefined) losses.add('ids', oldest.idCount, oldest.head.lastMs);
    spilledIds.dropOldest();
    return true;
  }

  /** Removes the dead jobs and the IDs that are past their time. */
  advance(moment: QueueMoment): void {
    const { table, index, spilledIds } = this.#queue;
    const { wallMs, readUpToMs = wallMs, settings } = moment;
    const { keepDeadMs = Number.POSITIVE_INFINITY, keepDeadCount = Number.POSITIVE_INFINITY } = settings;
    const { dead, remembered } = index.schedule;
    this.standIns = [];
    // A dead job stays for a short time in any case, so that callers that wait for its result can learn of the error.
    const noticedMs = wallMs - Math.min(settings.keepResultsMs, noticeMs);
    this.#removeWhile(
      dead,
      ({ dueMs }) => dueMs <= noticedMs && (dueMs <= wallMs - keepDeadMs || index.deadCount > keepDeadCount),
      (job) => removeJob(job, table, index, moment),
    );
    // An ID must outlast its duplicates that are still in the backlog.
    const forgottenMs = Math.min(wallMs, readUpToMs) - settings.deduplicationMs;
    this.#removeWhile(
      remembered,
      ({ dueMs }) => dueMs <= forgottenMs,
      (job) => this.#forget(job),
    );
    while (spilledIds.oldest !== undefined && spilledIds.oldest.head.lastMs <= forgottenMs) spilledIds.dropOldest();
  }

  /**
   * Forgets the IDs that exceed the queue's own limits. If `spills` is true, the IDs in pages do not count, because a spill will
   * move them.
   */
  keepLimits(resultsBytes: number, spills: boolean): void {
    const { index, spilledIds, losses } = this.#queue;
    const bytesMax = rememberedBytesMax(this.#limits, index.unfinishedBytes + resultsBytes);
    const isOver = (): boolean => spilledIds.bytes + (spills ? 0 : index.rememberedBytes) > bytesMax;
    while (spilledIds.oldest !== undefined && isOver()) this.forgetOldestIds();
    this.#owedCount = Math.min(this.#owedCount, index.rememberedCount);
    const isFull = (): boolean => this.#owedCount > 0 || isOver();
    this.#removeWhile(index.schedule.remembered, isFull, (job) => {
      losses.add('ids', 1, job.dueMs);
      this.#forget(job);
    });
  }

  #forget(job: Job): void {
    this.#queue.index.delete(job);
    this.#owedCount = Math.max(0, this.#owedCount - 1);
  }

  #removeWhile(heap: Heap<Entry>, isOver: (entry: Entry) => boolean, remove: (job: Job) => void): void {
    for (let entry = heap.first; entry !== undefined && isOver(entry); entry = heap.first) {
      if (isStandIn(entry)) {
        this.standIns.push(entry);
        return;
      }
      remove(entry);
    }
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
