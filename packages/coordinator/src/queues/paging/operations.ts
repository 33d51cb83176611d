/**
 * Everything that a broker does with jobs, results or IDs that may be evicted. Each operation declares what must be loaded, next
 * to the step that uses it (operation.ts).
 */
import type { CancelledIds } from '../ids/cancelled-ids.ts';
import type { SpilledIds } from '../ids/spilled-ids.ts';
import { eraseJob, isErasable } from '../jobs/erasure.ts';
import type { JobStatus } from '../jobs/job-counts.ts';
import { type Fate, fateOf, jobsWithStatus } from '../jobs/overview.ts';
import { pagesToDropFrom } from '../jobs/removal.ts';
import type { Capacity } from '../memory/capacity.ts';
import type { ResultBlock } from '../results/result-block.ts';
import type { JobResult } from '../results/result-codec.ts';
import type { ResultCursor } from '../results/results.ts';
import { isBackdated } from '../scheduling/order.ts';
import type { SameTimes } from '../scheduling/same-times.ts';
import { slotsToLoad, type TablePage } from '../storage/table-page.ts';
import { createJob, type Job, type JobPosition, type NewJob, type QueueMoment } from '../values.ts';
import { Operation } from './operation.ts';
import type { QueueSteps } from './queue-steps.ts';

interface QueueParts extends QueueSteps {
  readonly capacity: Capacity;
  readonly cancelledIds: CancelledIds;
  readonly spilledIds: SpilledIds;
}

/** The job at a position, which is in memory if it exists. The methods call those of `Queue` for that position. */
export interface LoadedJob<Found = Job | undefined> {
  readonly job: Found;
  retry(moment: QueueMoment): boolean;
  remove(moment: QueueMoment): boolean;
}

/** Like `LoadedJob`, but the whole page is in memory, so that an unread job can get a tombstone in it. */
export interface CancellableJob extends LoadedJob {
  cancel(fields: NewJob, endOffsets: readonly number[], share?: number): boolean;
}

/** What a queue knows about the job at a position. */
export interface Lookup {
  readonly job: Job | undefined;
  readonly result: JobResult | undefined;
  /** Whether the job is unread, unfinished, dead, completed, cancelled or unknown. */
  readonly fate: Fate;
  /**
   * For an unread job that will be dropped as a duplicate or as cancelled, this is what `fate` will be once it has been read. For
   * any other job, it is the same as `fate`.
   */
  readonly foreseen: Fate;
  /** The stored key (`Job.keyText`) of the job at this position, and that of the job that `foreseen` refers to. */
  readonly keyText: string | undefined;
  readonly foreseenKeyText: string | undefined;
}

/**
 * A block of results that is in memory, unless it has meanwhile been merged or has expired. The methods call those of `Results`.
 */
export interface LoadedResults {
  completed(moment: QueueMoment, start: ResultCursor | undefined): JobResult[];
  erase(erased: ReadonlySet<JobResult>): void;
}

export class Operations {
  readonly #queue: QueueParts;
  readonly #sameTimes: SameTimes;

  constructor(queue: QueueParts, sameTimes: SameTimes) {
    this.#queue = queue;
    this.#sameTimes = sameTimes;
  }

  add(fields: NewJob, wallMs?: () => number): Operation<Job | undefined> {
    const missing = (): number[] => {
      const recalled = this.#sameTimes.recallFor(fields);
      if (recalled !== undefined) return slotsToLoad(recalled);
      return this.#pageAt(fields).concat(this.#id(fields), this.#barrier(fields));
    };
    return new Operation(missing, () => this.#queue.add(fields, wallMs));
  }

  job(position: JobPosition): Operation<LoadedJob> {
    return new Operation(
      () => this.#job(position),
      () => this.#loaded(position, this.#queue.table.get(position)),
    );
  }

  cancellable(position: JobPosition): Operation<CancellableJob> {
    const queue = this.#queue;
    return new Operation(
      () => this.#pageAt(position),
      () => ({ ...this.#loaded(position, queue.table.get(position)), cancel: (...args) => queue.cancel(...args) }),
    );
  }

  /** Returns the page's jobs that have one of these statuses, in order. */
  jobsOf(page: TablePage, statuses: readonly JobStatus[]): Operation<LoadedJob<Job>[]> {
    return new Operation(
      () => slotsToLoad(page),
      () => jobsWithStatus(this.#queue, page, statuses).map((job) => this.#loaded(job, job)),
    );
  }

  /** Loads the page and then calls `JobTable.foldChanges`, so that the very next commit stores the page. */
  foldChanges(page: TablePage): Operation<void> {
    return new Operation(
      () => slotsToLoad(page),
      () => this.#queue.table.foldChanges(page),
    );
  }

  /** Returns whether the record's job is unfinished, and the function that erases it. */
  erasable(fields: NewJob): Operation<{ readonly isUnfinished: boolean; erase(moment: QueueMoment): void }> {
    const queue = this.#queue;
    return new Operation(
      () => (this.#isUnread(fields) ? this.#pageAt(fields) : this.#job(fields)),
      () => ({ isUnfinished: isErasable(queue, fields), erase: (moment) => eraseJob(queue, fields, moment) }),
    );
  }

  /** See `Queue.drop`. This may have to load many pages, unless the range is within one page or has no end. */
  drop(partition: number, startOffset: number, endOffset: number): Operation<number> {
    const range = { partition, startOffset, endOffset, forgetsIds: endOffset === Number.POSITIVE_INFINITY };
    return new Operation(
      () => pagesToDropFrom(this.#queue.table, range).flatMap(slotsToLoad),
      () => this.#queue.drop(partition, startOffset, endOffset),
    );
  }

  purge(partition: number, endOffset: number): Operation<void> {
    return new Operation(
      () => this.#pageAt({ partition, offset: endOffset - 1 }),
      () => this.#queue.purge(partition, endOffset),
    );
  }

  /** Returns what is known about a job. If the job may be unread, pass the `fields` from its record. */
  lookup(position: JobPosition, moment: QueueMoment, fields?: NewJob): Operation<Lookup> {
    const queue = this.#queue;
    const missing = (): number[] => {
      if (fields === undefined || !this.#isUnread(position)) return this.#fate(position);
      const slots = this.#job(position).concat(this.#id(fields));
      const original = slots.length === 0 ? queue.originalOf(fields) : undefined;
      return original === undefined ? slots : this.#fate(original);
    };
    const foresee = (at: JobPosition, unread: NewJob): Fate => {
      if (queue.cancelledIds.covers(unread)) return { kind: 'cancelled', at, result: undefined };
      return fateOf(queue, queue.originalOf(unread) ?? at, moment);
    };
    const keyAt = (at: JobPosition): string | undefined =>
      (queue.table.get(at) ?? queue.results.get(at, moment))?.keyText;
    return new Operation(missing, () => {
      const fate = fateOf(queue, position, moment);
      const foreseen = fate.kind === 'unread' && fields !== undefined ? foresee(fate.at, fields) : fate;
      const job = queue.table.get(position);
      const result = queue.results.get(position, moment);
      return { job, result, fate, foreseen, keyText: keyAt(position), foreseenKeyText: keyAt(foreseen.at) };
    });
  }

  /** Returns the job with this ID, among those that the queue has read. */
  withId(id: string, { wallMs, settings }: QueueMoment): Operation<Job | undefined> {
    const { index, spilledIds } = this.#queue;
    // A spilled ID is deleted only when its whole segment has expired, so its own time must be checked here.
    const unlessExpired = (job: Job | undefined): Job | undefined =>
      job && job.dueMs + settings.deduplicationMs > wallMs ? job : undefined;
    return new Operation(
      () => this.#id({ id }),
      () => index.withId(id) ?? unlessExpired(spilledIds.find(id)),
    );
  }

  originalOf(fields: NewJob): Operation<Job | undefined> {
    return new Operation(
      () => this.#id(fields),
      () => this.#queue.originalOf(fields),
    );
  }

  /** Returns the newest result with this ID. */
  resultWithId(id: string): Operation<JobResult | undefined> {
    const { results } = this.#queue;
    return new Operation(
      () => slotsToLoad(results.index.evictedWithId(id)),
      () => results.byId.get(id),
    );
  }

  results(block: ResultBlock): Operation<LoadedResults> {
    const { results } = this.#queue;
    return new Operation(
      () => slotsToLoad(block),
      () => ({
        completed: (moment, start) => results.completed(moment, start, [block]),
        erase: (erased) => results.erase(block, erased),
      }),
    );
  }

  #loaded<Found>(position: JobPosition, job: Found): LoadedJob<Found> {
    const queue = this.#queue;
    return {
      job,
      retry: (moment) => queue.retry(position, moment),
      remove: (moment) => queue.remove(position, moment),
    };
  }

  #isUnread({ partition, offset }: JobPosition): boolean {
    return offset >= this.#queue.table.cursor(partition);
  }

  // Each of the remaining methods returns the slots that must be loaded in order to read one thing.

  #pageAt(position: JobPosition): number[] {
    return slotsToLoad(this.#queue.table.pageAt(position));
  }

  #job(position: JobPosition): number[] {
    return this.#queue.table.evictedState(position) === undefined ? [] : this.#pageAt(position);
  }

  #fate(position: JobPosition): number[] {
    const { results } = this.#queue;
    const original = results.index.get(position)?.original;
    const own = this.#job(position).concat(slotsToLoad(results.evictedBlockOf(position)));
    return original === undefined ? own : own.concat(this.#fate(original));
  }

  /** During a spill, an ID is both in a page and in a segment. A job with `ifPending` must free it in both places. */
  #id({ id, ifPending }: Pick<NewJob, 'id' | 'ifPending'>): number[] {
    const { index, table, spilledIds } = this.#queue;
    if (id === '') return [];
    if (index.ids.has(id)) return ifPending === undefined ? [] : spilledIds.missing(id);
    return table.evictedIds.slotsOf(id).concat(spilledIds.missing(id));
  }

  /** A backdated job needs its key's barrier (order.ts). That may be in an overdue page, or among a page's unlisted jobs. */
  #barrier(fields: NewJob): number[] {
    const { index, capacity, table } = this.#queue;
    const overdue = capacity.loadsOverdue ? index.schedule.overdue.first : undefined;
    const mayBeHidden = fields.key !== 0 && (overdue !== undefined || !table.evictedKeys.isEmpty);
    if (!mayBeHidden || !isBackdated(createJob(fields))) return [];
    return overdue === undefined
      ? table.pagesWithKey(fields.key).slice(0, 1).flatMap(slotsToLoad)
      : this.#pageAt(overdue);
  }
}
