/**
 * Loads what a queue has evicted to the state log: before each step that needs it, and for the jobs that are due or start next. It
 * is also the queue's member of the broker's memory pool, and never evicts what a waiting step has just had loaded.
 */
import type { Job } from '@fleetmq/coordinator';
import {
  type Entry,
  isStandIn,
  jobState,
  type MemoryPool,
  type Operation,
  type PendingRead,
  type PoolMember,
  type SafeQueue,
} from '@fleetmq/coordinator';
import {
  type Clock,
  chunksOf,
  type Logger,
  nextSlice,
  type Semaphore,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';
import type { RecordCache } from './job-records.ts';

export interface PagerOptions {
  readonly queue: SafeQueue;
  readonly pool: MemoryPool;
  readonly cache: RecordCache;
  /** All queues of a broker take turns, so that hundreds of loads cannot fill one turn of the event loop. */
  readonly loads: Semaphore;
  readonly read: ReadValue;
  /** Caches the record of a job that is about to start. */
  readonly readRecord: (job: Job) => Promise<unknown>;
  readonly hasWorkers: () => boolean;
  /** Starts to store the queue's changes. */
  readonly store: () => void;
  /** Starts to bring the queue within its grant, without changing it before this returns. */
  readonly relieve: () => void;
  /** Called after something was loaded that no step had asked for. */
  readonly onLoaded: () => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Returns the value of the state log's record at this offset. */
type ReadValue = (logOffset: number) => Promise<Uint8Array>;

/** A changed page cannot be evicted, so a long change or a fast reader commits after this many. */
export const changedPagesMax = 64;
/** No step needs more than this many slots at once. One that has more loaded, such as all overdue pages, needs each only briefly. */
const pinnedMax = 16;

/** A read takes several turns of the event loop, which are long on a busy broker, so this many pages or records are read together. */
const togetherMax = 8;
/** How far ahead of the workers pages and records are loaded. */
const ahead = { jobsPerPage: 8, recordBytes: 1_048_576 };

/** Finishes the reads that precede the opening of one queue. */
export async function finishReads(reads: Iterable<PendingRead>, read: ReadValue, turns: Semaphore): Promise<void> {
  const finish = async (pending: PendingRead): Promise<void> => pending.finish(await readBack(pending, read));
  await Promise.all(Array.from(reads, (pending) => turns.run(() => finish(pending), reads)));
}

async function readBack({ logOffsets }: PendingRead, read: ReadValue): Promise<Uint8Array[]> {
  const values: Uint8Array[] = [];
  for (const offsets of chunksOf(logOffsets, togetherMax)) values.push(...(await Promise.all(offsets.map(read))));
  return values;
}

/** A report adds up the whole process's memory, which is too much for each job that passes through. */
const unreported = { bytes: 4_096, ms: 100 };

export class Pager implements PoolMember, Disposable {
  readonly #options: PagerOptions;
  readonly #task: SupervisedTask;
  /** By slot. */
  readonly #loading = new Map<number, Promise<void>>();
  /** For each step that is waiting: the slots that it has asked for. */
  readonly #pins = new Set<number[]>();
  /** The stand-ins that workers were last found to be waiting for. */
  #awaited: readonly Entry[] = [];
  #reported = { neededBytes: 0, cachedBytes: 0, atMs: Number.NEGATIVE_INFINITY };
  /** Whether there was a report since this queue last asked the pool to shrink. */
  #isShrinkDue = false;

  constructor(options: PagerOptions) {
    const { clock, logger, signal } = options;
    this.#options = options;
    this.#task = new SupervisedTask({ clock, logger, signal, name: 'loading parked jobs' }, () => this.#loadWanted());
  }

  [Symbol.dispose](): void {
    this.#options.pool.leave(this);
  }

  get problem(): string | undefined {
    return this.#task.problem;
  }

  get neededBytes(): number {
    return this.#options.queue.memory.neededBytes;
  }

  get cachedBytes(): number {
    return this.#options.queue.memory.cachedBytes;
  }

  get readAheadCount(): number {
    const { schedule } = this.#options.queue;
    return schedule.runnableCount + schedule.blockedCount;
  }

  get canGiveWay(): boolean {
    return this.#options.queue.memory.canGiveWay;
  }

  giveWay(): void {
    this.#options.relieve();
  }

  /** Loads what the operation is missing, and then runs it once. */
  async run<Result>(operation: Operation<Result>): Promise<Awaited<Result>> {
    const results: Result[] = [];
    await this.runEach([operation], (each) => each.andThen((result) => results.push(result)));
    return await (results[0] as Result);
  }

  /** Like `run` for each item in turn, until `isDone`. Nothing else runs between two items unless something has to be loaded. */
  async runEach<Item>(
    items: Iterable<Item>,
    operationOf: (item: Item) => Operation<unknown>,
    isDone: (next: Item) => boolean = () => false,
  ): Promise<void> {
    const pinned: number[] = [];
    for (const item of items) {
      const operation = operationOf(item);
      for (;;) {
        if (isDone(item)) return;
        const missing = operation.attempt();
        if (missing.length === 0) break;
        pinned.splice(0, pinned.length - pinnedMax);
        pinned.push(...missing);
        this.#pins.add(pinned);
        try {
          await this.#loadAll(missing);
        } finally {
          this.#pins.delete(pinned);
        }
      }
    }
  }

  /** Reads records back without loading them into the queue. */
  async readAll(reads: readonly PendingRead[]): Promise<void> {
    const { read, loads, timers, signal } = this.#options;
    await nextSlice(timers);
    const finish = async (pending: PendingRead): Promise<void> => pending.finish(await readBack(pending, read));
    await Promise.all(reads.map((pending) => loads.run(() => finish(pending), this, signal)));
  }

  /** Starts to load what the queue's own work needs, and the pages of these stand-ins. */
  want(awaited: readonly Entry[]): void {
    if (awaited.length > 0) this.#awaited = awaited;
    if (this.#hasWork) this.#task.tick();
  }

  /** Resolves when the pages that are wanted have been loaded, or that has failed. */
  async catchUp(): Promise<void> {
    if (this.#hasWork) await Promise.allSettled([this.#task.run()]);
  }

  /** Reports the queue's memory to the pool and renews its grant, unless the last report still holds. */
  account(): void {
    const { queue, pool, signal, clock } = this.#options;
    const { neededBytes, cachedBytes } = this;
    const atMs = clock.monotonicMs();
    const last = this.#reported;
    const changedBytes = Math.abs(neededBytes - last.neededBytes) + Math.abs(cachedBytes - last.cachedBytes);
    const stillHolds = changedBytes < unreported.bytes && atMs - last.atMs < unreported.ms;
    if (stillHolds || signal.aborted) return;
    this.#reported = { neededBytes, cachedBytes, atMs };
    queue.memory.grant = pool.update(this);
    this.#isShrinkDue = true;
  }

  /** Brings this queue, and all of them together, within their budgets. Call this when changes have been stored. */
  evict(): void {
    if (this.#options.queue.memory.isOverBudget) this.shrink(Number.POSITIVE_INFINITY);
    this.account();
    if (this.#options.queue.memory.wantsSpill) this.#options.relieve();
    if (!this.#isShrinkDue) return;
    this.#isShrinkDue = false;
    this.#options.pool.shrink();
  }

  shrink(cachedBytesMax: number): void {
    const { queue, hasWorkers, cache, store } = this.#options;
    const { table } = queue;
    const next = hasWorkers() ? queue.schedule.next().map((job) => table.slotOf(job)) : [];
    const pinned = new Set([...this.#pins].flat());
    for (const job of queue.memory.evict(pinned, cachedBytesMax, new Set(next))) cache.delete(job);
    // What is changed, or has to be folded or merged, can be evicted once it is stored.
    if (table.hasChanges && (queue.memory.isOverBudget || this.cachedBytes > cachedBytesMax)) store();
    if (table.unfolded.size > 0) this.#task.tick();
  }

  /** A stand-in is in no heap once its page has been loaded. */
  get #hasWork(): boolean {
    return this.#awaited.some(({ heap }) => heap !== undefined) || this.#options.queue.loads.maintenance().length > 0;
  }

  async #loadWanted(): Promise<void> {
    const { queue, onLoaded } = this.#options;
    while (this.#hasWork && !this.#task.isStopped) {
      for (const standIn of this.#awaited) await this.#loadAhead(standIn);
      this.#awaited = [];
      await this.#loadAll(queue.loads.maintenance(togetherMax), onLoaded);
      onLoaded();
      this.#task.progressed();
    }
  }

  /** Due jobs can each be in another page. One at a time, each would also take its own poll and its own commit. */
  async #loadAhead(awaited: Entry): Promise<void> {
    const { table, paging, operations } = this.#options.queue;
    const { aheadCount } = paging;
    const { heap } = awaited;
    if (heap === undefined) return;
    const others = heap
      .firsts(1 + ahead.jobsPerPage * aheadCount)
      .filter((each) => isStandIn(each) && each !== awaited);
    await this.#loadAll(operations.job(awaited).missing());
    // In a backlog that is in order, the first page has all the jobs that are next.
    if (!paging.keepsNextJobs || !heap.firsts(aheadCount).some(isStandIn)) return;
    for (const standIns of chunksOf(others.slice(0, aheadCount), togetherMax)) {
      await this.#loadAll(standIns.flatMap((standIn) => operations.job(standIn).missing()));
      // Any further page would only displace an earlier one.
      if (table.evictedState(others[0] as Entry) !== undefined) break;
    }
    await this.#cacheRecords(heap.firsts(ahead.jobsPerPage * aheadCount));
  }

  async #cacheRecords(jobs: readonly Entry[]): Promise<void> {
    const { cache, readRecord } = this.#options;
    let bytes = 0;
    for (const job of jobs) {
      if (isStandIn(job) || bytes > ahead.recordBytes) return;
      if (job.heap !== undefined && job.state === jobState.pending && !cache.has(job)) await readRecord(job);
      bytes += cache.get(job)?.length ?? 0;
    }
  }

  async #loadAll(slots: readonly number[], onLoaded?: () => void): Promise<void> {
    const start = (slot: number): Promise<void> => {
      const loading = this.#loading.get(slot) ?? this.#load(slot, onLoaded).finally(() => this.#loading.delete(slot));
      this.#loading.set(slot, loading);
      return loading;
    };
    await Promise.all(slots.map(start));
  }

  async #load(slot: number, onLoaded?: () => void): Promise<void> {
    const { queue, read, loads, timers, signal } = this.#options;
    const load = async (): Promise<void> => {
      // The log can be read from memory, which would not let the event loop turn.
      await nextSlice(timers);
      signal.throwIfAborted();
      this.evict();
      const pending = queue.loads.read(slot);
      if (pending === undefined) return;
      const values = await readBack(pending, read);
      signal.throwIfAborted();
      pending.finish(values);
      onLoaded?.();
    };
    await loads.run(load, this, signal);
  }
}
