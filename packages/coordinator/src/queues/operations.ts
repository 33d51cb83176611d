/** Everything that a queue does with jobs, results or IDs that may be evicted. Each operation declares what it needs beside its step. */
import type { CancelledIds } from './cancelled-ids.ts';
import type { Capacity } from './capacity.ts';
import { eraseJob, isErasable } from './erasure.ts';
import type { JobStatus } from './job-counts.ts';
import { Operation } from './operation.ts';
import { isBackdated } from './order.ts';
import { type Fate, fateOf, jobsWithStatus } from './overview.ts';
import type { QueueSteps } from './queue-steps.ts';
import { pagesToDropFrom } from './removal.ts';
import type { ResultBlock } from './result-block.ts';
import type { JobResult } from './result-codec.ts';
import type { ResultCursor } from './results.ts';
import type { SameTimes } from './same-times.ts';
import type { SpilledIds } from './spilled-ids.ts';
import { slotsToLoad, type TablePage } from './table-page.ts';
import { createJob, type Job, type JobPosition, type NewJob, type QueueMoment } from './values.ts';

interface QueueParts extends QueueSteps {
  readonly capacity: Capacity;
  readonly cancelledIds: CancelledIds;
  readonly spilledIds: SpilledIds;
}

/** A position whose job, if it has one, is in memory. The methods are those of `Queue`. */
export interface LoadedJob<Found = Job | undefined> {
  readonly job: Found;
  retry(moment: QueueMoment): boolean;
  remove(moment: QueueMoment): boolean;
}

/** A position whose whole page is in memory, so that it can get a tombstone. */
export interface CancellableJob extends LoadedJob {
  cancel(fields: NewJob, endOffsets: readonly number[], share?: number): boolean;
}

/** What a queue knows of a position. */
export interface Lookup {
  readonly job: Job | undefined;
  readonly result: JobResult | undefined;
  readonly fate: Fate;
  /** For an unread job that will be dropped when it is read, this is the fate that it will then have. Otherwise it is `fate`. */
  readonly foreseen: Fate;
  /** The kept keys of the position, and of the job that `foreseen` names. */
  readonly keyText: string | undefined;
  readonly foreseenKeyText: string | undefined;
}

/** A block of results that is in memory, unless it has been merged or has expired. The methods are those of `Results`. */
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

  /** Like `JobTable.foldChanges`, but the next commit stores the page. */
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

  /** It can need many pages, unless the range is within one page or has no end. */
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

  /** Pass the `fields` of a job that may be unread. */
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

  /** Returns the job that has been read with this ID. */
  withId(id: string, { wallMs, settings }: QueueMoment): Operation<Job | undefined> {
    const { index, spilledIds } = this.#queue;
    // A spilled ID stays until its whole segment has expired.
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

  // The remaining methods return the slots that are missing in order to read one thing.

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

  /** An ID is both in a page and spilled for a short time, and a job with `ifPending` frees it in both places. */
  #id({ id, ifPending }: Pick<NewJob, 'id' | 'ifPending'>): number[] {
    const { index, table, spilledIds } = this.#queue;
    if (id === '') return [];
    if (index.ids.has(id)) return ifPending === undefined ? [] : spilledIds.missing(id);
    return table.evictedIds.slotsOf(id).concat(spilledIds.missing(id));
  }

  /** The barrier of a backdated job may be in an overdue page, or in one that has evicted its key. */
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
