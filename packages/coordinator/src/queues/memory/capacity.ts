/** Decides how far a queue reads ahead and how many jobs it leases, and says which limit it has reached. It changes no job. */

import type { UpdatedValues } from '../jobs/updated-values.ts';
import type { JobIndex } from '../scheduling/job-index.ts';
import type { JobTable } from '../storage/job-table.ts';
import type { JobPosition, QueueLimits, QueueMoment } from '../values.ts';
import { backlogBytesMax, typicalJobBytes } from './memory.ts';
import type { QueueMemory } from './queue-memory.ts';

/** A queue that shares its look-ahead adds this many times the jobs that it has started lately. Those count half after each `halfLifeMs`. */
const demand = { multiple: 4, halfLifeMs: 250 };

export class Capacity {
  readonly #table: JobTable;
  readonly #index: JobIndex;
  readonly #values: UpdatedValues;
  readonly #memory: QueueMemory;
  readonly #limits: QueueLimits;
  readonly #moment: () => QueueMoment;
  /** By partition: the offset up to which the queue reads even if its look-ahead is full. See `readThrough`. */
  readonly #wantedEnds: number[] = [];
  #startedCount = 0;
  #startedAtMs = 0;

  constructor(
    table: JobTable,
    index: JobIndex,
    values: UpdatedValues,
    memory: QueueMemory,
    limits: QueueLimits,
    moment: () => QueueMoment,
  ) {
    this.#table = table;
    this.#index = index;
    this.#values = values;
    this.#memory = memory;
    this.#limits = limits;
    this.#moment = moment;
  }

  /** The estimated memory of the unfinished jobs. */
  get usedBytes(): number {
    return this.#index.unfinishedBytes + this.#values.bytes;
  }

  /** Whether the queue needs to read its whole backlog, because a later job could overtake or replace an earlier one. */
  get needsBacklog(): boolean {
    if (this.#moment().settings.priorityLevels !== undefined || this.#index.debouncedCount > 0) return true;
    return this.#wantedEnds.some((end, partition) => this.#table.cursor(partition) < end);
  }

  /**
   * Whether the unread backlog must be searched for jobs with `ifPending`. That is the case if the queue knows IDs that such a
   * job could replace, and is not reading the backlog anyway.
   */
  get searchesBacklog(): boolean {
    const hasIds = this.#index.ids.size > 0 || !this.#table.evictedIds.isEmpty;
    return hasIds && !this.needsBacklog;
  }

  /** Makes the queue read past its look-ahead, up to and including this job. */
  readThrough({ partition, offset }: JobPosition): void {
    this.#wantedEnds[partition] = Math.max(this.#wantedEnds[partition] ?? 0, offset + 1);
  }

  /** Call this when jobs have been leased. */
  onStarted(count: number, nowMs: number): void {
    this.#startedCount = this.#startedLately(nowMs) + count;
    this.#startedAtMs = nowMs;
  }

  #startedLately(nowMs: number): number {
    return this.#startedCount * 2 ** (Math.min(0, this.#startedAtMs - nowMs) / demand.halfLifeMs);
  }

  /** How many jobs the broker's pool lets the queue read ahead. It reads again once it is down to half of that. */
  get lookAheadJobs(): number {
    const { lookAheadJobs, sharedJobs = Number.POSITIVE_INFINITY } = this.#memory.grant;
    if (sharedJobs >= lookAheadJobs) return lookAheadJobs;
    return Math.min(lookAheadJobs, sharedJobs + demand.multiple * this.#startedLately(this.#moment().nowMs));
  }

  get backlogBytesMax(): number {
    return backlogBytesMax(this.#limits);
  }

  /** Whether the queue reads past its look-ahead. */
  get readsBacklog(): boolean {
    return this.needsBacklog && this.usedBytes < this.backlogBytesMax && this.#memory.fitsBacklog;
  }

  /** Describes the limit that keeps the queue from reading a backlog that it needs, if it has reached one. */
  get backlogLimit(): string | undefined {
    if (!this.needsBacklog || this.readsBacklog) return undefined;
    const limit = this.#memory.fitsBacklog ? 'half of queues.memory-bytes' : "its share of the broker's memory";
    return `the backlog fills ${limit}, so newer jobs can pass or replace others only once they are read`;
  }

  /** How many more jobs may be running. */
  get freeSlots(): number {
    const { runningMax } = this.#limits;
    return Math.max(
      0,
      Math.min(runningMax, this.#moment().settings.runningLimit ?? runningMax) - this.#index.schedule.running.size,
    );
  }

  /**
   * Whether the partition has been read far enough ahead. That is never the case while none of its new jobs can start, because
   * the unread part may have jobs that can.
   */
  isLookAheadFull(partition: number, partitionCount: number): boolean {
    const { runnableMax, blockedMax } = this.#limits;
    const { schedule } = this.#index;
    const hasEnough =
      (schedule.runnable[partition]?.size ?? 0) >= runnableMax / partitionCount ||
      schedule.blockedCount >= blockedMax ||
      this.#usedOfLookAhead(partition, partitionCount) >= 1 / 2;
    return hasEnough && schedule.nextFreshOf(partition) !== undefined;
  }

  /**
   * Whether to stop admitting the jobs of a read that is in progress. One read may exceed the queue's own limits, but not the
   * memory that the broker's pool has granted.
   */
  interruptsRead(partition: number, partitionCount: number): boolean {
    if (this.#memory.isFull) return true;
    if (this.#usedOfLookAhead(partition, partitionCount) < 1) return false;
    return this.isLookAheadFull(partition, partitionCount) && !this.readsBacklog;
  }

  /** Returns how much of its share of the granted look-ahead the partition uses, where 1 is all of it. */
  #usedOfLookAhead(partition: number, partitionCount: number): number {
    const { schedule, evictedAheadBytes } = this.#index;
    const jobs = (schedule.runnable[partition]?.size ?? 0) + (evictedAheadBytes[partition] ?? 0) / typicalJobBytes;
    return Math.max(jobs * partitionCount, schedule.blockedCount) / this.lookAheadJobs;
  }

  /**
   * Whether to load the evicted pages whose delayed jobs have come due. Even when memory is full, they are loaded until enough
   * jobs can start, because running jobs is what frees memory.
   */
  get loadsOverdue(): boolean {
    const { schedule } = this.#index;
    if (!this.#isMemoryFull && !this.#memory.isFull) return true;
    const jobsMax = Math.min(this.#limits.runnableMax, this.#memory.grant.lookAheadJobs);
    return schedule.runnableCount + schedule.blockedCount < jobsMax;
  }

  get #isMemoryFull(): boolean {
    return this.usedBytes >= (this.#limits.memoryBytes ?? Number.POSITIVE_INFINITY);
  }

  /** Describes the limit that keeps the queue from reading new jobs, if it has reached one. */
  get readLimit(): string | undefined {
    const reason = this.#isMemoryFull
      ? `the jobs take ${this.#limits.memoryBytes} bytes of memory (see queues.memory-bytes)`
      : this.#sharedLimit;
    return reason && `${reason}: new jobs are kept but not read until some have run or are discarded`;
  }

  get #sharedLimit(): string | undefined {
    if (!this.#memory.isFull) return undefined;
    return "the jobs take their share of the memory that the broker has for all queues (raise its memory limit, or Node's heap)";
  }

  /**
   * Describes the limit that keeps the queue from leasing jobs, if it has reached one. The queue's own `runningLimit` is not
   * reported, because reaching it is not a fault.
   */
  get leaseLimit(): string | undefined {
    const { runningMax } = this.#limits;
    const isBusy = this.#index.schedule.running.size >= runningMax;
    return isBusy ? `no more jobs are leased while ${runningMax} are running` : undefined;
  }
}
