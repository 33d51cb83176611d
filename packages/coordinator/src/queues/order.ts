/**
 * The order in which due jobs start. A job without a delay is due when it is added. Such jobs are compared by offset and never
 * by time, because a new leader's clock can be behind. A due time can be before the job's append. Once it has been read, such a
 * job passes the unstarted ones with later due times, but never one that was added before it without any.
 */
import { jobPriorityLevelsMax } from '@fleetmq/shared/internal';
import { Heap } from './heap.ts';
import type { Job } from './values.ts';

export type Order = (left: Job, right: Job) => boolean;

/** A key spans partitions only if its producers partition differently, or if partitions were added. */
export function isOlder(left: Job, right: Job): boolean {
  return left.partition === right.partition ? left.offset < right.offset : left.addedMs < right.addedMs;
}

export function isDueEarlier(left: Job, right: Job): boolean {
  return left.dueMs === right.dueMs ? isOlder(left, right) : left.dueMs < right.dueMs;
}

/** Whether an unstarted job is ordered by its due time. A dead job that is retried has an error, and returns to its offset. */
export function isTimed({ dueMs, error }: Job): boolean {
  return dueMs !== 0 && error === '';
}

export function readyMsOf(job: Job): number {
  return isTimed(job) ? job.dueMs : job.addedMs;
}

/** When the job could first have started. For one that has replaced others, that is when the first of them could. */
function startMsOf(job: Job): number {
  return Math.max(readyMsOf(job), job.firstAddedMs ?? job.addedMs);
}

/** Compares jobs that have never started. It is transitive only among timed jobs and among the others, so `Line` separates them. */
export function isReadyEarlier(left: Job, right: Job): boolean {
  if (!isTimed(left) && !isTimed(right)) return isOlder(left, right);
  const timeOf = isTimed(left) && isTimed(right) ? readyMsOf : startMsOf;
  const difference = timeOf(left) - timeOf(right);
  return difference === 0 ? isOlder(left, right) : difference < 0;
}

/** A lower rank runs first. */
export const rankOf = ({ priority }: Job): number => priority ?? jobPriorityLevelsMax;

function byPriority(order: Order): Order {
  return (left, right) => (left.priority === right.priority ? order(left, right) : rankOf(left) < rankOf(right));
}

export const startsEarlier: Order = byPriority(isReadyEarlier);
/** By due time, so that a job that keeps returning goes behind the others. */
export const returnsEarlier: Order = byPriority(isDueEarlier);
export const isEarlierSuspect: Order = byPriority(isOlder);

/** Due jobs that have never started. A job leaves through its own `heap`. */
export class Line {
  readonly timed: Heap<Job>;
  readonly untimed: Heap<Job>;
  readonly #order: Order;

  constructor(order: Order) {
    this.#order = order;
    this.timed = new Heap(order);
    this.untimed = new Heap(order);
  }

  get size(): number {
    return this.timed.size + this.untimed.size;
  }

  get first(): Job | undefined {
    const timed = this.timed.first;
    const untimed = this.untimed.first;
    if (timed === undefined || untimed === undefined) return timed ?? untimed;
    return this.#order(timed, untimed) ? timed : untimed;
  }

  has({ heap }: Job): boolean {
    return heap === this.timed || heap === this.untimed;
  }

  push(job: Job): void {
    (isTimed(job) ? this.timed : this.untimed).push(job);
  }
}
