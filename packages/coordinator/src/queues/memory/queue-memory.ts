/**
 * Keeps one queue within the memory that the broker's pool has granted it (memory-pool.ts). It evicts jobs and results, decides
 * when to spill IDs, and as a last resort forgets IDs and results early.
 *
 * Invariant: the oldest IDs and results are forgotten before the queue stops reading. IDs expire only as the reader advances, so
 * they could otherwise stop it permanently.
 */

import type { SpilledIds } from '../ids/spilled-ids.ts';
import type { Expiry } from '../jobs/removal.ts';
import type { UpdatedValues } from '../jobs/updated-values.ts';
import type { Paging } from '../paging/paging.ts';
import type { Results } from '../results/results.ts';
import type { JobIndex } from '../scheduling/job-index.ts';
import type { SameTimes } from '../scheduling/same-times.ts';
import type { JobTable } from '../storage/job-table.ts';
import type { Job, QueueLimits, QueueMoment } from '../values.ts';
import { backlogBytesMax, pageBytes } from './memory.ts';
import { type Grant, unlimitedGrant } from './memory-pool.ts';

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
/** IDs, and likewise results, are never forgotten early while they take less than this fraction of the grant. */
const keptShare = 1 / 16;
/**
 * A spill starts when the IDs in pages take `pagesShare` of the memory for a backlog. A new segment may take `segmentShare` of
 * the grant.
 */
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

  /** The memory that can be evicted. */
  get cachedBytes(): number {
    const { paging, results, spilledIds } = this.#queue;
    return paging.bytes + results.index.loadedBytes + spilledIds.loadedBytes;
  }

  /** The memory that cannot be evicted. */
  get neededBytes(): number {
    const { table, index, results, values, spilledIds } = this.#queue;
    const jobsBytes = index.unfinishedBytes + index.rememberedBytes + index.progressLength + values.bytes;
    const indexesBytes = pageBytes * table.pageCount + index.schedule.bytes + this.#sameTimes.bytes;
    const spilledBytes = spilledIds.bytes + spilledIds.loadedBytes + (spilledIds.builder?.bytes ?? 0);
    const bytes = jobsBytes + indexesBytes + results.bytes + spilledBytes;
    return Math.max(0, Math.ceil(bytes - this.cachedBytes));
  }

  /**
   * Whether the queue must stop reading. It may exceed its grant by the assured bytes, so that new jobs can still run when IDs
   * and results fill the grant.
   */
  get isFull(): boolean {
    return this.neededBytes >= this.grant.bytes + this.grant.assuredBytes;
  }

  get fitsBacklog(): boolean {
    const { index, paging } = this.#queue;
    return index.unfinishedBytes - paging.bytes < this.grant.backlogBytes;
  }

  /** Whether the cache exceeds the queue's own limits. */
  get isOverBudget(): boolean {
    const { paging, results, spilledIds } = this.#queue;
    return paging.isOverBudget || spilledIds.isOverBudget || results.index.loadedBytes > resultsShare * paging.bytesMax;
  }

  /** Shrinks the cache to the queue's own limits, and to `bytesMax`. Returns the jobs that have left memory. See `Paging.evict`. */
  evict(
    pinned: ReadonlySet<number | undefined>,
    bytesMax: number = Number.POSITIVE_INFINITY,
    inUse?: ReadonlySet<number | undefined>,
  ): Job[] {
    const { paging, results, spilledIds } = this.#queue;
    spilledIds.evict(pinned);
    const resultsBytes = Math.max(resultsShare * bytesMax, bytesMax - paging.bytes);
    results.evict(pinned, Math.min(resultsBytes, resultsShare * paging.bytesMax));
    const pagesBytes = bytesMax - Math.min(resultsBytes, results.index.loadedBytes);
    return paging.evict(pinned, Math.min(pagesBytes, paging.bytesMax), inUse);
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

  /**
   * Pauses spilling. Call this if a spill has found nothing to move. Meanwhile, the IDs in pages are forgotten early if memory is
   * short.
   */
  restFromSpilling(): void {
    this.#restsUntilMs = this.#moment().nowMs + spill.restMs;
  }

  /** Whether the queue has enough IDs or results to free memory by forgetting some early. */
  get canGiveWay(): boolean {
    return Math.max(this.#resultsBytes, this.#idsBytes) > keptShare * this.grant.bytes;
  }

  /**
   * Forgets the oldest results or IDs early. While the queue exceeds its grant, this takes from whichever of the two uses more
   * memory. It then forgets the IDs that exceed the queue's own limits.
   */
  makeRoom(): void {
    const { results } = this.#queue;
    const moment = this.#moment();
    while (!this.grant.isSpared && this.neededBytes - this.#spillingBytes > this.grant.bytes) {
      const idsBytes = this.#idsBytes - this.#spillingBytes;
      if (Math.max(this.#resultsBytes, idsBytes) <= keptShare * this.grant.bytes) break;
      if (this.#resultsBytes >= idsBytes) results.dropOldest(moment);
      else if (!this.#expiry.forgetOldestIds()) break;
    }
    this.#expiry.keepLimits(results.bytes, this.#canSpill);
  }

  get #canSpill(): boolean {
    return this.#moment().nowMs >= this.#restsUntilMs && this.#queue.index.rememberedCount >= spill.idsMin;
  }

  /**
   * The needed bytes that a spill is about to free. They may stop the reading for a moment, but nothing is forgotten because of
   * them.
   */
  get #spillingBytes(): number {
    const { builder } = this.#queue.spilledIds;
    return builder === undefined && !this.wantsSpill ? 0 : this.#pagedIdsBytes + (builder?.bytes ?? 0);
  }

  get #resultsBytes(): number {
    return this.#queue.results.index.evictedBytes;
  }

  get #idsBytes(): number {
    const { spilledIds } = this.#queue;
    return this.#pagedIdsBytes + spilledIds.bytes + (spilledIds.builder?.bytes ?? 0);
  }

  /**
   * The needed bytes of the IDs that are still in pages. This is a lower bound, because it assumes that all cached bytes are IDs.
   */
  get #pagedIdsBytes(): number {
    const { index, paging } = this.#queue;
    return Math.max(0, index.rememberedBytes - paging.bytes);
  }
}
