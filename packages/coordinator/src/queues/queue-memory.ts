/**
 * Keeps a queue within what the broker's pool grants it (memory-pool.ts). Cached bytes can be evicted, and needed bytes cannot.
 *
 * Invariant: the oldest IDs and results give way before the reading stops, because IDs expire only as it advances.
 */
import type { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { pageBytes } from './memory.ts';
import { type Grant, unlimitedGrant } from './memory-pool.ts';
import type { Paging } from './paging.ts';
import type { Expiry } from './removal.ts';
import type { Results } from './results.ts';
import type { SameTimes } from './same-times.ts';
import type { UpdatedValues } from './updated-values.ts';
import type { Job, QueueMoment } from './values.ts';

/** The parts of a queue that hold its jobs and results. */
export interface QueueState {
  readonly table: JobTable;
  readonly index: JobIndex;
  readonly paging: Paging;
  readonly results: Results;
  readonly values: UpdatedValues;
}

/** The fraction of a queue's cache that results may take. */
const resultsShare = 1 / 4;
/** The fraction of the grant that IDs, and likewise results, keep in any case. */
const keptShare = 1 / 16;

export class QueueMemory {
  grant: Grant = unlimitedGrant;
  readonly #queue: QueueState;
  readonly #sameTimes: SameTimes;
  readonly #expiry: Expiry;
  readonly #moment: () => QueueMoment;

  constructor(queue: QueueState, sameTimes: SameTimes, expiry: Expiry, moment: () => QueueMoment) {
    this.#queue = queue;
    this.#sameTimes = sameTimes;
    this.#expiry = expiry;
    this.#moment = moment;
  }

  /** Nothing is evicted below metadata.version 21. */
  get cachedBytes(): number {
    const { paging, results } = this.#queue;
    return this.#moment().hasJobUpdates ? paging.bytes + results.index.loadedBytes : 0;
  }

  get neededBytes(): number {
    const { table, index, results, values } = this.#queue;
    const jobsBytes = index.unfinishedBytes + index.rememberedBytes + index.progressLength + values.bytes;
    const bytes = jobsBytes + pageBytes * table.pageCount + results.bytes + this.#sameTimes.bytes;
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
    const { paging, results } = this.#queue;
    const isOver = paging.isOverBudget || results.index.loadedBytes > resultsShare * paging.bytesMax;
    return isOver && this.#moment().hasJobUpdates === true;
  }

  /** Shrinks the cache to the queue's own limits, and to `bytesMax`. Returns the jobs that have left memory. */
  evict(pinned: ReadonlySet<number | undefined>, bytesMax: number = Number.POSITIVE_INFINITY): Job[] {
    const { paging, results } = this.#queue;
    if (!this.#moment().hasJobUpdates) return [];
    const resultsBytes = Math.max(resultsShare * bytesMax, bytesMax - paging.bytes);
    results.evict(pinned, Math.min(resultsBytes, resultsShare * paging.bytesMax));
    const pagesBytes = bytesMax - Math.min(resultsBytes, results.index.loadedBytes);
    return paging.evict(pinned, Math.min(pagesBytes, paging.bytesMax));
  }

  /** Beyond the grant, gives up the oldest results or IDs, whichever take more. */
  makeRoom(): void {
    const { index, results } = this.#queue;
    const moment = this.#moment();
    while (this.neededBytes > this.grant.bytes) {
      const resultsBytes = moment.hasJobUpdates ? results.index.evictedBytes : results.bytes;
      const idsBytes = moment.hasJobUpdates ? this.#neededIdsBytes : index.rememberedBytes;
      if (Math.max(resultsBytes, idsBytes) <= keptShare * this.grant.bytes) return;
      if (resultsBytes < idsBytes) {
        this.#expiry.forgetOldestIds();
        return;
      }
      results.dropOldest(moment);
    }
  }

  /** A lower bound, because the cache does not say how much of it is IDs. */
  get #neededIdsBytes(): number {
    return this.#queue.index.rememberedBytes - this.#queue.paging.bytes;
  }
}
