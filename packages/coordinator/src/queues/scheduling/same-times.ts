/**
 * Makes the jobs of a key that were meant for the same time start in the order in which they were added. Many senders express a
 * time as the remaining delay. That counts from the append, so a slow request makes its job due later than the next job. This
 * file then puts off that next job until both are due together, and their offsets decide the order.
 *
 * It must never make a job due earlier, so that no sender can overtake another job by claiming an earlier time. Comparing due
 * times with a tolerance would not work instead: that order is not transitive, and a job could still start just before its
 * predecessor is due.
 *
 * Putting off must not spread from job to job toward earlier times. Otherwise, delays of 2000, 1970, 1940 ms and so on would all
 * end together with the first. A job that was meant for an earlier time than its predecessor therefore waits only for the due
 * time that the predecessor had before it was put off.
 */
import { assert } from '@fleetmq/shared';
import { sameTimeBytes, sameTimesMax } from '../memory/memory.ts';
import type { JobTable } from '../storage/job-table.ts';
import { entriesOf, type TablePage } from '../storage/table-page.ts';
import { type Intent, type Job, jobState, type NewJob, type QueueLimits } from '../values.ts';
import type { Scheduler } from './scheduler.ts';

/** By the source of an intent: how much earlier than its `timeMs` the time that the sender really meant may be. */
const slackMs = { exact: 0, sender: 40, append: 250 } as const;
/** No job is put off by more than this. */
const shiftMaxMs = 10_000;
/** After a failover, the intended times are recovered from this many of the newest pages. */
const recalledPagesMax = 200;

interface Entry extends Intent {
  addedMs: number;
  dueMs: number;
  /** The due time before `align` put the job off. */
  unshiftedMs: number;
}

const bucketNameBytes = 64;

export class SameTimes {
  readonly #table: JobTable;
  readonly #entriesMax: number;
  readonly #bytesMax: () => number;
  /** The entries by `bucketOf`, in two generations. When the current generation is full, it replaces the previous one. */
  #current = new Map<string, Entry[]>();
  #previous = new Map<string, Entry[]>();
  #currentCount = 0;
  #previousCount = 0;
  #lastDueMs = 0;
  /** The pages whose times have yet to be recovered after a failover, newest first. It is undefined until a job needs them. */
  #unrecalled: TablePage[] | undefined;

  constructor(table: JobTable, limits: QueueLimits, bytesMax: () => number) {
    this.#table = table;
    this.#entriesMax = sameTimesMax(limits);
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return (this.#currentCount + this.#previousCount) * (sameTimeBytes + bucketNameBytes);
  }

  /**
   * Recovers the intended times from the stored pages, if this job may depend on them. If that has to stop at an evicted page, it
   * returns the page, which the caller must load before it calls again.
   */
  recallFor({ key, dueMs, intent }: NewJob): TablePage | undefined {
    if (key === 0 || (dueMs === 0 && intent === undefined)) return undefined;
    this.#unrecalled ??= newestTimedPages(this.#table);
    for (let page = this.#unrecalled.at(-1); page !== undefined; page = this.#unrecalled.at(-1)) {
      if (page.summary !== undefined) return page;
      for (const job of page.jobs) this.#recall(job);
      this.#unrecalled.pop();
    }
    return undefined;
  }

  /** Puts off a new job until the earlier jobs with the same key and the same intended time are due. */
  align(job: Job): void {
    const intent = intentOf(job);
    if (intent === undefined) return;
    const evicted = this.recallFor(job);
    assert(evicted === undefined, 'a job was added before the stored times were loaded');
    if (this.#currentCount === 0) return;
    const ownMs = job.dueMs || job.addedMs;
    let dueMs = ownMs;
    for (const entry of this.#predecessorsOf(job, intent)) {
      const untilMs = intent.timeMs < entry.timeMs ? entry.unshiftedMs : entry.dueMs;
      if (untilMs <= ownMs + shiftMaxMs) dueMs = Math.max(dueMs, untilMs);
    }
    if (dueMs === ownMs) return;
    job.dueMs = dueMs;
    job.intent = intent;
  }

  /** Call this for each job that is admitted, with the due time that it had before `align`. */
  remember(job: Job, ownMs: number): void {
    const { key, addedMs, dueMs } = job;
    const intent = dueMs > addedMs ? intentOf(job) : undefined;
    if (intent === undefined) return;
    const entriesMax = Math.min(this.#entriesMax, this.#bytesMax() / sameTimeBytes / 2);
    if (this.#currentCount >= entriesMax) this.#startGeneration(this.#current);
    this.#lastDueMs = Math.max(this.#lastDueMs, dueMs);
    const { timeMs, source } = intent;
    const name = bucketOf(key, timeMs);
    const bucket = this.#current.get(name) ?? [];
    const same = bucket.find((entry) => entry.timeMs === timeMs && entry.source === source);
    const unshiftedMs = Math.min(dueMs, Math.max(ownMs, same?.unshiftedMs ?? 0));
    if (same !== undefined) {
      same.addedMs = addedMs;
      same.dueMs = dueMs;
      same.unshiftedMs = unshiftedMs;
      return;
    }
    this.#current.set(name, bucket.concat({ timeMs, source, addedMs, dueMs, unshiftedMs }));
    this.#currentCount++;
  }

  /** Frees the entries once all of their jobs have started. */
  expire(schedule: Scheduler): void {
    if (this.#currentCount === 0 || schedule.wallMs < this.#lastDueMs) return;
    const waitingCount = schedule.runnableCount + schedule.blockedCount + schedule.overdue.size;
    if (waitingCount === 0) this.#startGeneration(new Map());
  }

  /**
   * Recovers one job's entry. Pages do not store the due time from before `align`, so for a job that may have been put off, its
   * intended time serves as the estimate.
   */
  #recall(job: Job): void {
    const intent = intentOf(job);
    if (intent === undefined) return;
    const mayBeShifted = this.#predecessorsOf(job, intent).some(({ dueMs }) => dueMs >= job.dueMs);
    this.remember(job, mayBeShifted ? intent.timeMs : job.dueMs);
  }

  #startGeneration(previous: Map<string, Entry[]>): void {
    this.#previous = previous;
    this.#previousCount = previous.size === 0 ? 0 : this.#currentCount;
    this.#current = new Map();
    this.#currentCount = 0;
  }

  /** Returns the entries of the job's key that may have been meant for the same time. */
  #predecessorsOf({ key, addedMs }: Job, intent: Intent): Entry[] {
    let entries: Entry[] = [];
    for (const step of [-slackMs.append, 0, slackMs.append]) {
      const name = bucketOf(key, intent.timeMs + step);
      entries = entries.concat(this.#previous.get(name) ?? [], this.#current.get(name) ?? []);
    }
    return entries.filter((entry) => mayBeSameTime(entry, intent, entry.addedMs === addedMs));
  }
}

/**
 * Returns the time that the job was meant for, or undefined unless it has a key and is waiting for its first attempt at a chosen
 * time.
 */
function intentOf({ key, state, attempt, error, isPromoted, intent, dueMs }: Job): Intent | undefined {
  if (key === 0 || state !== jobState.pending || attempt > 0 || error !== '' || isPromoted) return undefined;
  return intent ?? (dueMs === 0 ? undefined : { timeMs: dueMs, source: 'exact' });
}

/** Jobs that were appended together have spent the same time in the network, so the smaller tolerance applies to them. */
function mayBeSameTime(left: Intent, right: Intent, isSameAppend: boolean): boolean {
  const { source } = left.timeMs > right.timeMs ? left : right;
  const toleranceMs = source === 'append' && isSameAppend ? slackMs.sender : slackMs[source];
  return Math.abs(left.timeMs - right.timeMs) <= toleranceMs;
}

/** Two times that may count as the same are always in the same bucket or in adjacent ones. */
function bucketOf(key: number, timeMs: number): string {
  return `${key} ${Math.floor(timeMs / slackMs.append)}`;
}

function newestTimedPages(table: JobTable): TablePage[] {
  const found: { readonly page: TablePage; readonly addedMs: number }[] = [];
  for (const page of table.pages()) {
    const timed = entriesOf(page).find(({ state, dueMs }) => state === jobState.pending && dueMs !== 0);
    if (timed !== undefined) found.push({ page, addedMs: timed.addedMs });
  }
  found.sort((left, right) => right.addedMs - left.addedMs || right.page.number - left.page.number);
  return found.slice(0, recalledPagesMax).map(({ page }) => page);
}
