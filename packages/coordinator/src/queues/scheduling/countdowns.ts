/**
 * Ends the delays and backoffs whose due times were computed with a clock that was ahead. Such a job is *misdated*: its wait
 * seems to begin in the future. Once the queue notices that, it counts the wait down on the monotonic clock.
 *
 * It must never start a job early. The stored due time therefore stays unchanged until the whole wait has passed. The wrong clock
 * may be this broker's own, and a due time that was moved to suit it would be overdue as soon as that clock is corrected.
 */
import { endWait, waitStartOf } from '../jobs/delays.ts';
import { totalsOf } from '../paging/evicted-page.ts';
import type { JobTable } from '../storage/job-table.ts';
import type { TablePage } from '../storage/table-page.ts';
import type { Job, QueueMoment } from '../values.ts';
import { Heap, type HeapItem } from './heap.ts';
import type { JobIndex } from './job-index.ts';

/** Measures the waits of a page's jobs below `endOffset`. Its times are on the monotonic clock. */
interface Countdown extends HeapItem<Countdown> {
  readonly page: TablePage;
  readonly endOffset: number;
  readonly startMs: number;
  /** When the shortest of those waits ends. */
  readonly atMs: number;
}

/** Two clocks that differ by less than this both count as right. */
const toleranceMs = 1_000;
/** Once there are this many countdowns, a new job restarts the last countdown of its page instead of getting its own. */
const separateMax = 1_000;

/** Returns the latest time at which the job will be due, according to this broker's clock. */
export function expectedDueMs(job: Job, wallMs: number): number {
  return isMisdated(job, wallMs) ? wallMs + (job.waitMs ?? 0) : job.dueMs;
}

function isMisdated(job: Job, wallMs: number): boolean {
  return waitStartOf(job) > wallMs + toleranceMs;
}

export class Countdowns {
  readonly #table: JobTable;
  readonly #index: JobIndex;
  readonly #heap = new Heap<Countdown>((left, right) => left.atMs < right.atMs);
  /** By partition: the countdown that was started last for a new job. */
  readonly #newest: Countdown[] = [];
  /**
   * By page: the offsets of the jobs whose attempts have ended while the page had a countdown. This broker's clock has computed
   * their new due times, so the countdown does not apply to them.
   */
  #returned = new WeakMap<TablePage, Set<number>>();
  /** The new jobs that seemed misdated. The next `advance` checks them again, because it knows the current time. */
  #added: Job[] = [];
  /** The highest wall-clock time seen since all pages were last examined. If the clock falls below it, they are examined again. */
  #latestMs = Number.POSITIVE_INFINITY;

  constructor(table: JobTable, index: JobIndex) {
    this.#table = table;
    this.#index = index;
  }

  /** The monotonic time at which the next wait ends. */
  get nextMs(): number {
    return this.#heap.first?.atMs ?? Number.POSITIVE_INFINITY;
  }

  /** Returns the page that must be loaded before `advance` can continue. */
  awaitedPage(nowMs: number): TablePage | undefined {
    return this.nextMs <= nowMs ? this.#heap.first?.page : undefined;
  }

  onAdded(job: Job): void {
    if (isMisdated(job, this.#latestMs)) this.#added.push(job);
  }

  onReturned(job: Job): void {
    this.#returned.get(this.#table.pageAt(job) as TablePage)?.add(job.offset);
  }

  /** Call this when a cursor has moved back, because new jobs will reuse offsets that a countdown covers. */
  reset(): void {
    this.#latestMs = Number.POSITIVE_INFINITY;
  }

  advance(moment: QueueMoment): void {
    const { wallMs, nowMs } = moment;
    if (wallMs < this.#latestMs - toleranceMs) this.#restart(moment);
    this.#latestMs = Math.max(this.#latestMs, wallMs);
    for (const job of this.#added) if (isMisdated(job, wallMs)) this.#startFor(job, nowMs);
    this.#added.length = 0;
    for (let next = this.#heap.first; next !== undefined && next.atMs <= nowMs; next = this.#heap.first) {
      if (next.page.summary !== undefined) return;
      this.#heap.remove(next);
      this.#endWaits(next, moment);
    }
  }

  #restart({ wallMs, nowMs }: QueueMoment): void {
    this.#latestMs = wallMs;
    this.#added = [];
    this.#returned = new WeakMap();
    for (const countdown of this.#heap.values()) this.#heap.remove(countdown);
    for (const page of this.#table.pages()) {
      const { lastWaitStartMs, shortestWaitMs } = totalsOf(page.jobs, page.summary);
      if (lastWaitStartMs > wallMs + toleranceMs)
        this.#start(page, this.#table.cursor(page.partition), nowMs, nowMs + shortestWaitMs);
    }
  }

  #startFor(job: Job, nowMs: number): void {
    const page = this.#table.pageAt(job);
    if (page === undefined) return;
    const last = this.#newest[job.partition];
    let atMs = nowMs + (job.waitMs ?? 0);
    if (last?.heap !== undefined && last.page === page && (last.startMs === nowMs || this.#heap.size >= separateMax)) {
      this.#heap.remove(last);
      atMs = Math.min(atMs, last.atMs);
    }
    this.#newest[job.partition] = this.#start(page, job.offset + 1, nowMs, atMs);
  }

  #start(page: TablePage, endOffset: number, startMs: number, atMs: number): Countdown {
    const countdown: Countdown = { page, endOffset, startMs, atMs, heap: undefined, heapIndex: 0 };
    this.#heap.push(countdown);
    if (!this.#returned.has(page)) this.#returned.set(page, new Set());
    return countdown;
  }

  #endWaits({ page, endOffset, startMs }: Countdown, { wallMs, nowMs }: QueueMoment): void {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const job of page.jobs) {
      if (job.offset >= endOffset || !job.waitMs || job.dueMs <= wallMs) continue;
      if (this.#returned.get(page)?.has(job.offset)) continue;
      const atMs = startMs + job.waitMs;
      if (atMs > nowMs) {
        nextMs = Math.min(nextMs, atMs);
        continue;
      }
      this.#index.remove(job);
      endWait(job, Math.max(1, wallMs - Math.floor(nowMs - atMs)));
      this.#index.update(job, 'same error');
    }
    if (Number.isFinite(nextMs)) this.#start(page, endOffset, startMs, nextMs);
  }
}
