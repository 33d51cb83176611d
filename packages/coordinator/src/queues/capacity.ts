/** Decides how far a queue reads ahead and how many jobs it leases, and says which limit it has reached. It changes nothing. */
import type { JobIndex } from './job-index.ts';
import { backlogBytesMax } from './memory.ts';
import type { QueueLimits, QueueSettings } from './values.ts';

export class Capacity {
  readonly #index: JobIndex;
  readonly #limits: QueueLimits;
  readonly #settings: () => QueueSettings;

  constructor(index: JobIndex, limits: QueueLimits, settings: () => QueueSettings) {
    this.#index = index;
    this.#limits = limits;
    this.#settings = settings;
  }

  /** Whether a later job can pass or replace an earlier one, so that the look-ahead is not enough. */
  get needsBacklog(): boolean {
    return this.#settings().priorityLevels !== undefined || this.#index.debouncedCount > 0;
  }

  get backlogBytesMax(): number {
    return backlogBytesMax(this.#limits);
  }

  /** Whether the queue reads past its look-ahead. */
  get readsBacklog(): boolean {
    return this.needsBacklog && this.#index.unfinishedBytes < this.backlogBytesMax;
  }

  get backlogLimit(): string | undefined {
    if (!this.needsBacklog || this.readsBacklog) return undefined;
    return 'the backlog fills half of queues.memory-bytes, so newer jobs can pass or replace others only once they are read';
  }

  /** How many more jobs may be running. */
  get freeSlots(): number {
    const { runningMax } = this.#limits;
    return Math.max(
      0,
      Math.min(runningMax, this.#settings().runningLimit ?? runningMax) - this.#index.schedule.running.size,
    );
  }

  isLookAheadFull(partition: number, partitionCount: number): boolean {
    return (this.#index.schedule.runnable[partition]?.size ?? 0) >= this.#limits.runnableMax / partitionCount;
  }

  get readLimit(): string | undefined {
    const { delayed, returning, dead, blockedCount } = this.#index.schedule;
    const { parkedMax, blockedMax, textMax, memoryBytes = Number.POSITIVE_INFINITY } = this.#limits;
    const advice = 'new jobs are kept but not read until some have run or are discarded';
    if (returning.reduce((sum, { size }) => sum + size, delayed.size + dead.size) >= parkedMax)
      return `${parkedMax} jobs are delayed or dead: ${advice}`;
    if (this.#index.unfinishedBytes >= memoryBytes)
      return `the jobs take ${memoryBytes} bytes of memory (see queues.memory-bytes): ${advice}`;
    if (blockedCount >= blockedMax && !this.readsBacklog) return `${blockedMax} jobs wait for their keys: ${advice}`;
    return this.#index.textLength >= textMax
      ? `the jobs' errors and IDs have ${textMax} characters: ${advice}`
      : undefined;
  }

  /** The queue's own `runningLimit` is not a fault, so it is not reported. */
  get leaseLimit(): string | undefined {
    const { runningMax } = this.#limits;
    const isBusy = this.#index.schedule.running.size >= runningMax;
    return isBusy ? `no more jobs are leased while ${runningMax} are running` : undefined;
  }
}
