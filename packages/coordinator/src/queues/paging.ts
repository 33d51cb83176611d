/**
 * Evicts the pages that were used least recently once the loaded ones exceed their budget, and loads them again.
 *
 * Invariant: only a page whose current state is in the log is evicted, and an evicted page does not change.
 */
import { assert } from '@fleetmq/shared';
import { evictedPageOf } from './evicted-page.ts';
import type { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { loadedBytesMax } from './memory.ts';
import { decodePage } from './record-codec.ts';
import type { Job, QueueLimits } from './values.ts';

const aheadPagesMax = 64;
/** Enough for a page whose jobs have IDs and long errors. */
const aheadPageBytes = 262_144;

export class Paging {
  readonly #table: JobTable;
  readonly #index: JobIndex;
  readonly #limits: QueueLimits;

  constructor(table: JobTable, index: JobIndex, limits: QueueLimits) {
    this.#table = table;
    this.#index = index;
    this.#limits = limits;
  }

  get isOverBudget(): boolean {
    const hasManyIds = this.#index.loadedRememberedCount > this.#limits.rememberedMax;
    return hasManyIds || this.#table.loaded.bytes > loadedBytesMax(this.#limits);
  }

  /** How many pages may be loaded before their jobs are next in line, without displacing each other. */
  get aheadCount(): number {
    return Math.min(aheadPagesMax, Math.floor(loadedBytesMax(this.#limits) / aheadPageBytes));
  }

  /** Returns the jobs that have left memory. The pages in the `kept` slots stay. */
  evict(kept: ReadonlySet<number | undefined>): Job[] {
    const table = this.#table;
    const gone: Job[] = [];
    for (const page of table.loaded.pages()) {
      if (!this.isOverBudget) break;
      if (kept.has(page.slot)) continue;
      // A page that cannot be evicted now is considered again when its next change is stored.
      table.loaded.delete(page);
      const evicted = table.isPending(page.slot) ? undefined : evictedPageOf(page.jobs, this.#index.schedule.wallMs);
      if (evicted === undefined) continue;
      gone.push(...page.jobs);
      this.#index.removePage(page);
      table.replace(page, evicted.standIns, evicted.summary);
      this.#index.enterPage(page);
    }
    return gone;
  }

  /** `value` is the page's record in the state log. Throws INVALID_REQUEST if that is malformed. */
  load(slot: number, value: Uint8Array): void {
    const page = this.#table.evictedAt(slot);
    assert(page?.summary !== undefined, 'only an evicted page can be loaded');
    const { validBefore = Number.POSITIVE_INFINITY, states } = page.summary;
    const { partition, number, jobs } = decodePage(value);
    const isSame = partition === page.partition && number === page.number && jobs.length === states.length;
    assert(isSame, 'a page has changed while it was evicted');
    this.#index.removePage(page);
    this.#table.replace(page, jobs, undefined);
    for (const job of jobs.filter(({ offset }) => offset >= validBefore)) this.#table.delete(job);
    this.#index.enterPage(page);
  }
}
