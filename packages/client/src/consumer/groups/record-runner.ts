/**
 * Processes many records concurrently. Records in one lane (a key or a partition) run in order, and lanes run in
 * parallel. Each partition is settled up to its first unfinished record. The cost of a record does not depend on how
 * many others wait.
 *
 * Limits: `concurrency` records run, and `aheadFactor` times as many wait, so that lanes seldom run dry. Reading then
 * blocks. A paused partition's records (those already queued and the rest of one batch) wait outside that limit until
 * it is resumed.
 */
import { formatTopicPartition, Ring } from '@fleetmq/shared';
import type { PartitionProgress } from '../progress.ts';

export interface RunnerOptions<Item> {
  readonly concurrency: number;
  /** Once it aborts, nothing more starts, and nothing that still runs can fail. */
  readonly signal: AbortSignal;
  /** A partition's records run in offset order if they have the same lane, and in any order if they have none. */
  readonly laneOf: (record: Item) => number | undefined;
  readonly work: (record: Item, progress: PartitionProgress) => Promise<void>;
  /** Awaited after each record, before another one takes its slot. */
  readonly onSettled?: (progress: PartitionProgress) => Promise<void> | undefined;
  /** Called for the first failure, after which nothing more starts. */
  readonly onFailed?: () => void;
}

/** The records that were taken from a partition since its last seek. */
interface Backlog<Item> {
  readonly progress: PartitionProgress;
  readonly jumps: number;
  /**
   * The last task of each busy lane. All backlogs of a partition share it, so that order holds across seeks and
   * rebalances.
   */
  readonly lanes: Map<number, Task<Item>>;
  /** The ends of a doubly linked list of the unfinished tasks, in offset order. */
  first: Task<Item> | undefined;
  last: Task<Item> | undefined;
  /** The offset at which the records that have no task yet begin. */
  end: number;
  /** How many of its tasks have not started. */
  waiting: number;
  /** Present while the partition is paused: its tasks that could otherwise start. */
  held: Task<Item>[] | undefined;
}

interface Task<Item> {
  readonly record: Item;
  readonly backlog: Backlog<Item>;
  readonly lane: number | undefined;
  nextInLane: Task<Item> | undefined;
  previous: Task<Item> | undefined;
  next: Task<Item> | undefined;
}

const aheadFactor = 16;

export class RecordRunner<Item extends { readonly offset: number }> {
  readonly #options: RunnerOptions<Item>;
  readonly #backlogs = new WeakMap<PartitionProgress, Backlog<Item>>();
  readonly #lanesByPartition = new Map<string, Backlog<Item>['lanes']>();
  /** The backlogs with tasks that have not started. */
  readonly #pending = new Set<Backlog<Item>>();
  /** Tasks that are first in their lane. */
  readonly #ready = new Ring<Task<Item>>(Number.POSITIVE_INFINITY);
  #running = 0;
  /** Tasks that have not started, apart from those of paused partitions. */
  #waiting = 0;
  #failure: { readonly error: unknown } | undefined;
  #onChange: (() => void) | undefined;

  constructor(options: RunnerOptions<Item>) {
    this.#options = options;
  }

  /**
   * Queues a batch whose next offset is `end`, and resolves when there is room for more. Rejects with the first error.
   */
  async push(progress: PartitionProgress, records: readonly Item[], end: number): Promise<void> {
    const backlog = this.#backlogOf(progress);
    progress.started ??= 0;
    const waitingMax = this.#options.concurrency * aheadFactor;
    if (records.length === 0) {
      backlog.end = end;
      settle(backlog);
    }
    for (let index = 0; index < records.length && !this.#isOver; index++) {
      backlog.end = records[index + 1]?.offset ?? end;
      this.#add(backlog, records[index] as Item);
      this.#fill();
      while (this.#waiting >= waitingMax && !this.#isOver) await this.#change();
    }
    this.assertNoFailure();
  }

  /** Resolves when everything has ended. Rejects with the first error. */
  async drain(): Promise<void> {
    while (this.#running > 0 || (this.#pending.size > 0 && !this.#isOver)) await this.#change();
    this.assertNoFailure();
  }

  /** Resolves when only the tasks of paused partitions are left. Rejects with the first error. */
  async drainUnpaused(): Promise<void> {
    this.look();
    while (this.#running > 0) await this.#change();
    this.assertNoFailure();
  }

  assertNoFailure(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Call it when partitions have been paused, resumed, moved or removed, and when the signal has aborted. */
  look(): void {
    const later = this.#ready.size;
    for (const backlog of this.#pending) {
      if (isPaused(backlog)) this.#hold(backlog);
      else this.#release(backlog);
    }
    // The released tasks were ready before the others.
    if (this.#ready.size > later) for (let i = 0; i < later; i++) this.#ready.push(this.#ready.shift() as Task<Item>);
    this.#fill();
    this.#wake();
  }

  get #isOver(): boolean {
    return this.#failure !== undefined || this.#options.signal.aborted;
  }

  #backlogOf(progress: PartitionProgress): Backlog<Item> {
    const { topic, partition, jumps } = progress;
    const known = this.#backlogs.get(progress);
    if (known?.jumps === jumps) return known;
    const name = formatTopicPartition(topic, partition);
    const lanes = this.#lanesByPartition.get(name) ?? new Map();
    this.#lanesByPartition.set(name, lanes);
    const backlog = { progress, jumps, lanes, first: undefined, last: undefined, end: 0, waiting: 0, held: undefined };
    this.#backlogs.set(progress, backlog);
    return backlog;
  }

  #add(backlog: Backlog<Item>, record: Item): void {
    const { lanes, last } = backlog;
    const lane = this.#options.laneOf(record);
    const task: Task<Item> = { record, backlog, lane, nextInLane: undefined, previous: last, next: undefined };
    if (last === undefined) backlog.first = task;
    else last.next = task;
    backlog.last = task;
    if (backlog.waiting++ === 0) this.#pending.add(backlog);
    if (backlog.held === undefined) this.#waiting++;
    if (isPaused(backlog)) this.#hold(backlog);
    const before = lane === undefined ? undefined : lanes.get(lane);
    if (before === undefined) this.#ready.push(task);
    else before.nextInLane = task;
    if (lane !== undefined) lanes.set(lane, task);
  }

  #hold(backlog: Backlog<Item>): Task<Item>[] {
    if (backlog.held === undefined) this.#waiting -= backlog.waiting;
    backlog.held ??= [];
    return backlog.held;
  }

  #release(backlog: Backlog<Item>): void {
    if (backlog.held === undefined) return;
    for (const task of backlog.held) this.#ready.push(task);
    backlog.held = undefined;
    this.#waiting += backlog.waiting;
  }

  /** Starts tasks while there are free slots. */
  #fill(): void {
    while (this.#running < this.#options.concurrency && !this.#isOver) {
      const task = this.#ready.shift();
      if (task === undefined) return;
      const { backlog } = task;
      if (backlog.held !== undefined || isPaused(backlog)) {
        this.#hold(backlog).push(task);
        continue;
      }
      this.#waiting--;
      if (--backlog.waiting === 0) this.#pending.delete(backlog);
      // The partition has gone to another member, or a seek has left this position.
      if (backlog.progress.isStopped || backlog.jumps !== backlog.progress.jumps) this.#leaveLane(task);
      else void this.#run(task);
    }
  }

  /** Never rejects. */
  async #run(task: Task<Item>): Promise<void> {
    const { work, signal, onSettled, onFailed } = this.#options;
    const { progress } = task.backlog;
    this.#running++;
    progress.hold();
    progress.started = Math.max(progress.started ?? 0, task.record.offset + 1);
    try {
      await work(task.record, progress);
      if (!progress.isAbandoned) unlink(task);
      settle(task.backlog);
      const hook = onSettled?.(progress);
      if (hook !== undefined) await hook;
    } catch (error) {
      // An error during shutdown or revocation is not a failure, because the record will be redelivered.
      if (!signal.aborted && !progress.isStopped) {
        this.#failure ??= { error };
        onFailed?.();
      }
    }
    this.#running--;
    progress.letGo();
    this.#leaveLane(task);
    this.#fill();
    this.#wake();
  }

  #leaveLane({ backlog, lane, nextInLane }: Task<Item>): void {
    if (nextInLane !== undefined) this.#ready.push(nextInLane);
    else if (lane !== undefined) backlog.lanes.delete(lane);
  }

  #change(): Promise<void> {
    return new Promise((resolve) => {
      this.#onChange = resolve;
    });
  }

  /** Resolving a promise a second time is slow in Node, so the callback is used once. */
  #wake(): void {
    this.#onChange?.();
    this.#onChange = undefined;
  }
}

function isPaused({ progress }: Backlog<unknown>): boolean {
  return progress.isPaused && !progress.isStopped;
}

function unlink<Item>({ backlog, previous, next }: Task<Item>): void {
  if (previous === undefined) backlog.first = next;
  else previous.next = next;
  if (next === undefined) backlog.last = previous;
  else next.previous = previous;
}

function settle({ progress, jumps, first, end }: Backlog<{ readonly offset: number }>): void {
  if (jumps === progress.jumps) progress.settle(first?.record.offset ?? end);
}
