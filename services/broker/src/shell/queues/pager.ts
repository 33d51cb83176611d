/**
 * Loads a queue's evicted pages from the state log, for the calls that need them and for the jobs that are due or next in line.
 * It evicts others to make room, but none that a call in flight has loaded.
 */
import type { Job, Queue } from '@fleetmq/coordinator';
import { PageFault } from '@fleetmq/coordinator/internal';
import { type Clock, type Logger, pause, Semaphore, type Timers } from '@fleetmq/shared';
import { SupervisedTask } from '@fleetmq/shared/internal';

export interface PagerOptions {
  readonly queue: Queue;
  /** Returns the value of the state log's record at this offset. */
  readonly read: (logOffset: number) => Promise<Uint8Array>;
  /** Caches the record of a job that is about to start. */
  readonly readRecord: (job: Job) => Promise<unknown>;
  readonly mayEvict: () => boolean;
  readonly onEvicted: (job: Job) => void;
  /** Called after a page was loaded for jobs that are due or next in line. */
  readonly onLoaded: () => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** A changed page cannot be evicted, so a long change or a fast reader commits after this many. */
export const changedPagesMax = 64;

export class Pager {
  readonly #options: PagerOptions;
  readonly #task: SupervisedTask;
  /** One page is read at a time, in the order of the requests. */
  readonly #turns = new Semaphore(1);
  /** For each call in flight that has loaded pages: the slots of its faults. */
  readonly #pins = new Set<(readonly number[])[]>();
  /** The stand-ins that workers were last found to be waiting for. */
  #awaited: readonly Job[] = [];

  constructor(options: PagerOptions) {
    const { clock, logger, signal } = options;
    this.#options = options;
    this.#task = new SupervisedTask({ clock, logger, signal, name: 'loading parked jobs' }, () => this.#loadWanted());
  }

  get problem(): string | undefined {
    return this.#task.problem;
  }

  /** Runs a step again until it has the pages that it needs. They all stay in memory meanwhile, so they must be few. */
  withPages<Result>(step: () => Result | Promise<Result>): Promise<Result> {
    return this.#retry(step, Number.POSITIVE_INFINITY);
  }

  /** Like `withPages`, for a step that works its way through many pages. Only those of its last two faults stay in memory. */
  throughPages<Result>(step: () => Result): Promise<Result> {
    return this.#retry(step, 2);
  }

  /** Starts to load the pages of the stand-ins that are due, and of these. */
  want(awaited: readonly Job[]): void {
    if (awaited.length > 0) this.#awaited = awaited;
    if (this.#wanted().length > 0) this.#task.tick();
  }

  /** Resolves when the pages that are wanted have been loaded, or that has failed. */
  async catchUp(): Promise<void> {
    if (this.#wanted().length > 0) await Promise.allSettled([this.#task.run()]);
  }

  /** Call this when changes have been stored. */
  evict(): void {
    const { queue, mayEvict, onEvicted } = this.#options;
    if (!queue.paging.isOverBudget || !mayEvict()) return;
    const next = queue.nextJobs().map((job) => queue.table.slotOf(job));
    const pinned = [...this.#pins].flat(2);
    for (const job of queue.paging.evict(new Set([...next, ...pinned]))) onEvicted(job);
  }

  async #retry<Result>(step: () => Result | Promise<Result>, keptFaults: number): Promise<Result> {
    const faults: (readonly number[])[] = [];
    using _unpin = { [Symbol.dispose]: () => this.#pins.delete(faults) };
    for (;;) {
      try {
        return await step();
      } catch (error) {
        if (!(error instanceof PageFault)) throw error;
        if (faults.push(error.slots) > keptFaults) faults.shift();
        this.#pins.add(faults);
        for (const slot of error.slots) await this.#load(slot);
      }
    }
  }

  /** A stand-in is in no heap once its page has been loaded. */
  #wanted(): Job[] {
    return [...this.#awaited.filter(({ heap }) => heap !== undefined), ...this.#options.queue.dueStandIns()];
  }

  async #loadWanted(): Promise<void> {
    const { queue, onLoaded } = this.#options;
    for (let wanted = this.#wanted(); wanted.length > 0 && !this.#task.isStopped; wanted = this.#wanted()) {
      for (const standIn of wanted) {
        const { heap } = standIn;
        if (heap !== undefined) await this.#load(queue.table.slotOf(standIn) as number);
        if (heap !== undefined && this.#awaited.includes(standIn)) await this.#loadAhead(heap);
        onLoaded();
      }
      this.#task.progressed();
    }
  }

  /** Due jobs can each be in another page. One at a time, each would also take its own poll and its own commit. */
  async #loadAhead(heap: NonNullable<Job['heap']>): Promise<void> {
    const { queue, readRecord } = this.#options;
    for (const job of heap.firsts(queue.paging.aheadCount)) {
      if (job.heap === heap && job.standsFor !== undefined) await this.#load(queue.table.slotOf(job) as number);
    }
    for (const job of heap.firsts(queue.paging.aheadCount)) {
      if (job.heap === heap && job.standsFor === undefined) await readRecord(job);
    }
  }

  async #load(slot: number): Promise<void> {
    const { queue, read, timers, signal } = this.#options;
    const load = async (): Promise<void> => {
      // The log can be read from memory, which would not let the event loop turn.
      await pause(timers, 0, signal);
      const summary = queue.table.evictedAt(slot)?.summary;
      if (summary === undefined) return;
      const value = await read(queue.table.logOffsetOf(slot));
      signal.throwIfAborted();
      // The page's jobs may have been dropped in the meantime.
      if (queue.table.evictedAt(slot)?.summary !== summary) return;
      this.evict();
      queue.paging.load(slot, value);
    };
    await this.#turns.run(load, undefined, signal);
  }
}
