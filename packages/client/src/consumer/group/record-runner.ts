/**
 * Processes many records concurrently. Records in one lane (a key or a partition) run in order, and lanes run in parallel.
 * Each partition is settled up to its first unfinished record.
 *
 * Limits: `concurrency` records run, and `aheadFactor` times as many wait, so that lanes seldom run dry. Reading then blocks.
 * A paused partition's records (those already queued and the rest of one batch) wait outside that limit until it is resumed.
 */
import type { PartitionProgress } from '../progress.ts';

/** What has been taken of a partition since its last jump. */
export interface Taken {
  readonly progress: PartitionProgress;
  readonly jumps: number;
  /** Not finished, in offset order. */
  readonly open: Set<number>;
  end: number;
}

export interface Task {
  /** Tasks of one lane run in the order of their `push`; undefined: in any order. */
  readonly lane: string | undefined;
  readonly taken: Taken;
  readonly offset: number;
  readonly work: () => Promise<void>;
}

export interface RunnerHooks {
  /** Awaited behind each record, before another one takes its place. */
  readonly onSettled?: (() => Promise<void> | undefined) | undefined;
  /** The first failure: nothing more will begin. */
  readonly onFailed?: (() => void) | undefined;
}

const aheadFactor = 16;

export class RecordRunner {
  readonly #concurrency: number;
  readonly #lanes = new Map<string, Task[]>();
  readonly #ready: Task[] = [];
  readonly #taken = new WeakMap<PartitionProgress, Taken>();
  readonly #signal: AbortSignal;
  readonly #hooks: RunnerHooks;
  #running = 0;
  /** Records that have not begun. */
  #waiting = 0;
  readonly #waitingOf = new Map<PartitionProgress, number>();
  #error: unknown;
  #hasFailed = false;
  #wake: () => void = () => undefined;

  /** Once `signal` aborts, nothing more begins, and nothing that still runs can fail. */
  constructor(concurrency: number, signal: AbortSignal, hooks: RunnerHooks = {}) {
    this.#concurrency = concurrency;
    this.#signal = signal;
    this.#hooks = hooks;
  }

  /** Records of a batch, in offset order, for the tasks that follow; `end` is the offset after it. */
  take(progress: PartitionProgress, offsets: readonly number[], end: number): Taken {
    let taken = this.#taken.get(progress);
    if (taken === undefined || taken.jumps !== progress.jumps) {
      taken = { progress, jumps: progress.jumps, open: new Set(), end };
      this.#taken.set(progress, taken);
    }
    for (const offset of offsets) taken.open.add(offset);
    taken.end = end;
    if (taken.open.size === 0) progress.settle(end);
    return taken;
  }

  /** Resolves when there is room for the next one. Rejects with the first error of any work. */
  async push(task: Task): Promise<void> {
    this.#count(task, 1);
    const lane = task.lane === undefined ? undefined : this.#lanes.get(task.lane);
    if (lane !== undefined) {
      lane.push(task);
    } else {
      if (task.lane !== undefined) this.#lanes.set(task.lane, []);
      this.#ready.push(task);
    }
    this.#fill();
    while (this.#isFull && !this.#hasFailed) await this.#change();
    this.assertNoFailure();
  }

  /** Resolves when everything has ended. Rejects with the first error. */
  async drain(): Promise<void> {
    this.#fill();
    while (this.#running > 0 || this.#waiting > 0) await this.#change();
    this.assertNoFailure();
  }

  /** Resolves when only the tasks of paused partitions are left. Rejects with the first error. */
  async drainUnpaused(): Promise<void> {
    this.#fill();
    while (this.#running > 0) await this.#change();
    this.assertNoFailure();
  }

  assertNoFailure(): void {
    if (this.#hasFailed) throw this.#error;
  }

  /** Partitions have been resumed, moved or taken away: what waits may begin, or does not count any more. */
  look(): void {
    this.#fill();
    this.#wake();
  }

  #count({ taken: { progress } }: Task, by: 1 | -1): void {
    this.#waiting += by;
    const waiting = (this.#waitingOf.get(progress) ?? 0) + by;
    if (waiting > 0) this.#waitingOf.set(progress, waiting);
    else this.#waitingOf.delete(progress);
  }

  get #isFull(): boolean {
    const waitingMax = this.#concurrency * aheadFactor;
    if (this.#waiting < waitingMax) return false;
    let waiting = 0;
    for (const [progress, count] of this.#waitingOf) if (!progress.isPaused) waiting += count;
    return waiting >= waitingMax;
  }

  #change(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #fill(): void {
    if (this.#signal.aborted) this.#drop();
    while (this.#running < this.#concurrency) {
      const at = this.#ready.findIndex(({ taken: { progress } }) => !progress.isPaused || progress.isStopped);
      const [task] = at < 0 ? [] : this.#ready.splice(at, 1);
      if (task === undefined) return;
      this.#count(task, -1);
      // A partition that has gone to another member, or a place that was left by a seek.
      const { progress, jumps } = task.taken;
      if (progress.isStopped || jumps !== progress.jumps) this.#next(task);
      else void this.#run(task);
    }
  }

  /** Never rejects. */
  async #run(task: Task): Promise<void> {
    const { taken, offset, work } = task;
    const { progress, jumps, open } = taken;
    this.#running++;
    progress.hold();
    try {
      await work();
      if (!progress.isAbandoned) open.delete(offset);
      if (jumps === progress.jumps) progress.settle(open.values().next().value ?? taken.end);
      const hook = this.#hooks.onSettled?.();
      if (hook !== undefined) await hook;
    } catch (error) {
      // Work that ends because the consumer does, or its partition goes, is no failure: its record comes again.
      if (!this.#signal.aborted && !progress.isStopped) {
        this.#error ??= error;
        this.#hasFailed = true;
        this.#hooks.onFailed?.();
        this.#drop();
      }
    }
    this.#running--;
    progress.letGo();
    this.#next(task);
    this.#fill();
    this.#wake();
  }

  #next({ lane }: Task): void {
    if (lane === undefined) return;
    const next = this.#lanes.get(lane)?.shift();
    if (next === undefined) this.#lanes.delete(lane);
    else this.#ready.push(next);
  }

  #drop(): void {
    this.#ready.length = 0;
    this.#lanes.clear();
    this.#waitingOf.clear();
    this.#waiting = 0;
  }
}
