/**
 * Names the evicted pages and blocks of results that a step needs, by their slots. The caller loads those, and then runs the step, which
 * never waits and never starts over. TigerBeetle prefetches before it commits in the same way.
 *
 * What has been loaded can reveal a further need, as a duplicate's result names its original. The caller therefore asks again until
 * nothing is missing.
 */
import type { Capacity } from './capacity.ts';
import type { Countdowns } from './countdowns.ts';
import { isBackdated } from './order.ts';
import type { QueueState } from './queue-memory.ts';
import { pagesToDropFrom } from './removal.ts';
import type { ResultBlock } from './result-block.ts';
import type { SameTimes } from './same-times.ts';
import type { PendingRead } from './stored-pages.ts';
import type { TablePage } from './table-page.ts';
import { createJob, type JobPosition, type NewJob, type QueueMoment, type StandIn } from './values.ts';

interface QueueParts extends QueueState {
  readonly capacity: Capacity;
  readonly countdowns: Countdowns;
  dueStandIns(): StandIn[];
}

export class Needs {
  readonly #queue: QueueParts;
  readonly #sameTimes: SameTimes;
  readonly #moment: () => QueueMoment;

  constructor(queue: QueueParts, sameTimes: SameTimes, moment: () => QueueMoment) {
    this.#queue = queue;
    this.#sameTimes = sameTimes;
    this.#moment = moment;
  }

  /** For all jobs of a page, or all results of a block. */
  page(page: TablePage | ResultBlock | undefined): number[] {
    return page?.summary === undefined ? [] : [page.slot];
  }

  /** For `JobTable.get`, and to retry, discard or remove a job. */
  job(position: JobPosition): number[] {
    return this.#queue.table.evictedState(position) === undefined ? [] : this.cancel(position);
  }

  /** For `Queue.cancel`, which may add a tombstone. */
  cancel(position: JobPosition): number[] {
    return this.page(this.#queue.table.pageAt(position));
  }

  /** For `isErasable` and `eraseJob`. */
  erase(position: JobPosition): number[] {
    return position.offset < this.#queue.table.cursor(position.partition) ? this.job(position) : this.cancel(position);
  }

  /** For `Results.get`. */
  result(position: JobPosition): number[] {
    return this.page(this.#queue.results.evictedBlockOf(position));
  }

  /** For `fateOf`. With the `fields` of a job that may be unread, also for the fate of the job that it would duplicate. */
  fate(position: JobPosition, fields?: NewJob): number[] {
    const { table, index, results } = this.#queue;
    if (fields !== undefined && position.offset >= table.cursor(position.partition)) {
      const known = index.ids.get(fields.id);
      return [...this.job(position), ...(known === undefined ? this.id(fields.id) : this.fate(known))];
    }
    const original = results.index.get(position)?.original;
    return [...this.job(position), ...this.result(position), ...(original === undefined ? [] : this.fate(original))];
  }

  /** For `JobIndex.withId` and `Queue.originalOf`. */
  id(id: string): number[] {
    const { index, table } = this.#queue;
    return id === '' || index.ids.has(id) ? [] : table.evictedIds.slotsOf(id);
  }

  /** For `Results.byId`. */
  resultWithId(id: string): number[] {
    return this.page(this.#queue.results.index.evictedWithId(id));
  }

  /** For `Queue.add`. */
  add(fields: NewJob): number[] {
    const earlier = this.#sameTimes.recallFor(fields) ?? this.#overduePageFor(fields);
    if (earlier !== undefined) return this.page(earlier);
    return this.cancel(fields).concat(this.id(fields.id));
  }

  /** For `Queue.drop`. That can be many pages, unless the range is within one page or has no end. */
  drop(partition: number, startOffset: number, endOffset: number): number[] {
    const range = { partition, startOffset, endOffset, forgetsIds: endOffset === Number.POSITIVE_INFINITY };
    return pagesToDropFrom(this.#queue.table, range).flatMap((page) => this.page(page));
  }

  /** For `Queue.purge`. */
  purge(partition: number, endOffset: number): number[] {
    return this.cancel({ partition, offset: endOffset - 1 });
  }

  /** For the work that `Queue.advance` and eviction have had to leave. Each call names only the next pages. */
  maintenance(overdueMax = 1): number[] {
    const { table, index, results, countdowns } = this.#queue;
    const [unfolded] = table.unfolded;
    const [block] = results.awaited;
    const { overdue } = index.schedule;
    const standIns = this.#queue
      .dueStandIns()
      .flatMap((each) => (each.heap === overdue ? overdue.firsts(overdueMax) : each));
    const due = standIns.map((standIn) => table.pageAt(standIn));
    return [...due, countdowns.awaitedPage(this.#moment().nowMs), unfolded, block].flatMap((page) => this.page(page));
  }

  /** Returns how to load a slot, unless it is in memory. Finishing does nothing if what is evicted has changed meanwhile. */
  read(slot: number): PendingRead | undefined {
    const { table, paging, results } = this.#queue;
    const page = table.evictedAt(slot);
    const block = results.index.evicted.get(slot);
    const summary = (page ?? block)?.summary;
    if (summary === undefined) return undefined;
    const changeSlots = page?.changeSlots.slice(0, page.summary?.changeCount) ?? [];
    return {
      logOffsets: [slot, ...changeSlots].map((each) => table.logOffsetOf(each)),
      finish: ([value, ...changes]) => {
        if (page?.summary === summary) paging.load(slot, value as Uint8Array, changes);
        if (block?.summary === summary) results.load(block, value as Uint8Array);
      },
    };
  }

  /** An overdue page may hide the barrier of a backdated job's key. */
  #overduePageFor(fields: NewJob): TablePage | undefined {
    const { index, capacity, table } = this.#queue;
    const overdue = index.schedule.overdue.first;
    if (overdue === undefined || fields.key === 0 || !capacity.loadsOverdue) return undefined;
    return isBackdated(createJob(fields)) ? table.pageAt(overdue) : undefined;
  }
}
