/**
 * Keeps a queue within what the broker's pool grants it (memory-pool.ts). Cached bytes can be evicted, and needed bytes cannot.
 *
 * Invariant: the oldest IDs and results give way before the reading stops, because IDs expire only as it advances.
 */
import type { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { backlogBytesMax, pageBytes } from './memory.ts';
import { type Grant, unlimitedGrant } from './memory-pool.ts';
import type { Paging } from './paging.ts';
import type { Expiry } from './removal.ts';
import type { Results } from './results.ts';
import type { SameTimes } from './same-times.ts';
import type { SpilledIds } from './spilled-ids.ts';
import type { UpdatedValues } from './updated-values.ts';
import type { Job, QueueLimits, QueueMoment } from './values.ts';

/** The parts of a queue that hold its jobs and results. */
export interface QueueState {
  readonly table: JobTable;
  readonly index: JobIndex;
  readonly paging: Paging;
  readonly results: Results;
  readonly values: UpdatedValues;
  readonly spilledIds: SpilledIds;
}

/** The fraction of a queue's cache that results may take. */
const resultsShare = 1 / 4;
/** The fraction of the grant that IDs, and likewise results, keep in any case. */
const keptShare = 1 / 16;
/** IDs are spilled once their pages take this fraction of what a backlog may, and a new segment may take this fraction of the grant. */
const spill = { pagesShare: 1 / 8, segmentShare: 1 / 12, idsMin: 256, restMs: 10_000 };

export class QueueMemory {
  grant: Grant = unlimitedGrant;
  readonly #queue: QueueState;
  readonly #sameTimes: SameTimes;
  readonly #expiry: Expiry;
  readonly #limits: QueueLimits;
  readonly #moment: () => QueueMoment;
  #restsUntilMs = Number.NEGATIVE_INFINITY;

  constructor(queue: QueueState, sameTimes: SameTimes, expiry: Expiry, limits: QueueLimits, moment: () => QueueMoment) {
    this.#queue = queue;
    this.#sameTimes = sameTimes;
    this.#expiry = expiry;
    this.#limits = limits;
    this.#moment = moment;
  }

  /** Nothing is evicted below metadata.version 21. */
  get cachedBytes(): number {
    const { paging, results, spilledIds } = this.#queue;
    return this.#moment().hasJobUpdates ? paging.bytes + results.index.loadedBytes + spilledIds.loadedBytes : 0;
  }

  get neededBytes(): number {
    const { table, index, results, values, spilledIds } = this.#queue;
    const jobsBytes = index.unfinishedBytes + index.rememberedBytes + index.progressLength + values.bytes;
    const indexesBytes = pageBytes * table.pageCount + index.schedule.bytes + this.#sameTimes.bytes;
    const spilledBytes = spilledIds.bytes + spilledIds.loadedBytes + (spilledIds.builder?.bytes ?? 0);
    const bytes = jobsBytes + indexesBytes + results.bytes + spilledBytes;
    return Math.max(0, Math.ceil(bytes - this.cachedBytes));
  }

  /** Whether the queue must stop reading. The assured bytes come on top of the grant, as room for the jobs that pass through. */
  get isFull(): boolean {
    return this.neededBytes >= this.grant.bytes + this.grant.assuredBytes;
  }

  get fitsBacklog(): boolean {
    const { index, paging } = this.#queue;
    const cachedBytes = this.#moment().hasJobUpdates ? paging.bytes : 0;
    return index.unfinishedBytes - cachedBytes < this.grant.backlogBytes;
  }

  /** Whether the cache exceeds the queue's own limits. */
  get isOverBudget(): boolean {
    const { paging, results, spilledIds } = this.#queue;
    const isOver =
      paging.isOverBudget || spilledIds.isOverBudget || results.index.loadedBytes > resultsShare * paging.bytesMax;
    return isOver && this.#moment().hasJobUpdates === true;
  }

  /** Shrinks the cache to the queue's own limits, and to `bytesMax`. Returns the jobs that have left memory. */
  evict(pinned: ReadonlySet<number | undefined>, bytesMax: number = Number.POSITIVE_INFINITY): Job[] {
    const { paging, results, spilledIds } = this.#queue;
    if (!this.#moment().hasJobUpdates) return [];
    spilledIds.evict(pinned);
    const resultsBytes = Math.max(resultsShare * bytesMax, bytesMax - paging.bytes);
    results.evict(pinned, Math.min(resultsBytes, resultsShare * paging.bytesMax));
    const pagesBytes = bytesMax - Math.min(resultsBytes, results.index.loadedBytes);
    return paging.evict(pinned, Math.min(pagesBytes, paging.bytesMax));
  }

  /** Whether the IDs in the pages should be spilled now. */
  get wantsSpill(): boolean {
    const bytesMax = spill.pagesShare * Math.min(this.grant.backlogBytes, backlogBytesMax(this.#limits));
    return this.#canSpill && this.#pagedIdsBytes > bytesMax;
  }

  /** How large a new segment may be. */
  get segmentBytesMax(): number {
    return spill.segmentShare * Math.min(this.grant.bytes, this.#limits.memoryBytes ?? Number.POSITIVE_INFINITY);
  }

  /** Call this if a spill has found nothing that it could move. The IDs in the pages give way meanwhile. */
  restFromSpilling(): void {
    this.#restsUntilMs = this.#moment().nowMs + spill.restMs;
  }

  /** Whether the queue would free memory if its grant were too small. */
  get canGiveWay(): boolean {
    return Math.max(this.#resultsBytes, this.#idsBytes) > keptShare * this.grant.bytes;
  }

  /** Gives up the oldest results or IDs: beyond the grant whichever take more, and then the IDs beyond the queue's own limits. */
  makeRoom(): void {
    const { results } = this.#queue;
    const moment = this.#moment();
    while (!this.grant.isSpared && this.neededBytes - this.#spillingBytes > this.grant.bytes) {
      const idsBytes = this.#idsBytes - this.#spillingBytes;
      if (Math.max(this.#resultsBytes, idsBytes) <= keptShare * this.grant.bytes) break;
      if (this.#resultsBytes >= idsBytes) results.dropOldest(moment);
      else if (!this.#expiry.forgetOldestIds()) break;
    }
    this.#expiry.keepLimits(moment, moment.hasJobUpdates ? results.bytes : 0, this.#canSpill);
  }

  get #canSpill(): boolean {
    const { hasSpilledIds, nowMs } = this.#moment();
    return hasSpilledIds === true && nowMs >= this.#restsUntilMs && this.#queue.index.rememberedCount >= spill.idsMin;
  }

  /** The needed bytes that spilling is about to free. Reading may stop for them, but nothing is given up. */
  get #spillingBytes(): number {
    const { builder } = this.#queue.spilledIds;
    return builder === undefined && !this.wantsSpill ? 0 : this.#pagedIdsBytes + (builder?.bytes ?? 0);
  }

  get #resultsBytes(): number {
    const { results } = this.#queue;
    return this.#moment().hasJobUpdates ? results.index.evictedBytes : results.bytes;
  }

  get #idsBytes(): number {
    const { spilledIds } = this.#queue;
    return this.#pagedIdsBytes + spilledIds.bytes + (spilledIds.builder?.bytes ?? 0);
  }

  /** A lower bound, because the cache does not say how much of it is IDs. */
  get #pagedIdsBytes(): number {
    const { index, paging } = this.#queue;
    return Math.max(0, index.rememberedBytes - (this.#moment().hasJobUpdates ? paging.bytes : 0));
  }
}
