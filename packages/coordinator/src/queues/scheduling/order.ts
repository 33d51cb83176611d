/**
 * Defines the order in which due jobs start their first attempts. Each job has a *turn*, which is a time. The due jobs of a key
 * start in the order of their turns, and by offset if their turns are equal. Priorities do not apply within a key.
 *
 *     The job                                         Its turn
 *     has no delay, or has `keepsOffset`              its append time
 *     was promoted, or was dead and has been retried  its append time
 *     has a delay or a due time                       its due time, which same-times.ts may have put off
 *     has a due time before its barrier's append      directly after the barrier, and among such jobs by due time
 *
 * A job is *timed* if its due time decides its turn, and *backdated* if that time had already passed when it was added. A
 * backdated job must not overtake the untimed jobs that were added to its key before it. The last of those is its *barrier*. A
 * key forgets its barrier when it runs out of due jobs.
 *
 * A job's barrier is fixed when the job is read. Its turn therefore depends only on its own fields, and adding one job never
 * reorders two others. A failover or an eviction may forget a finished barrier that no job follows yet. A new job then has its
 * turn at its due time.
 *
 * Different keys, and jobs without a key, compete by priority. Within a priority, promoted jobs start first, and the others in
 * the order of their turns.
 */
import { jobPriorityLevelsMax } from '@fleetmq/shared';
import { type Barrier, type Entry, hasError, isStandIn, type Job } from '../values.ts';
import { Heap } from './heap.ts';

export type Order = (left: Entry, right: Entry) => boolean;

/**
 * Whether `left` was added first. Across partitions, only append times can tell. A key has jobs in several partitions only if its
 * producers partition differently, or if partitions were added.
 */
export function isOlder(left: Entry, right: Entry): boolean {
  return left.partition === right.partition ? left.offset < right.offset : left.addedMs < right.addedMs;
}

export function isDueEarlier(left: Entry, right: Entry): boolean {
  return left.dueMs === right.dueMs ? isOlder(left, right) : left.dueMs < right.dueMs;
}

/**
 * Whether an unstarted job is ordered by its due time. A dead job that has been retried is not: it still has its error, and is
 * ordered by its offset again.
 */
export function isTimed(job: Entry): boolean {
  return job.dueMs !== 0 && !hasError(job) && !job.keepsOffset;
}

/** Returns the job's turn. */
export function readyMsOf(job: Entry): number {
  if (!isTimed(job) || job.isPromoted) return job.addedMs;
  return job.barrier?.addedMs ?? job.dueMs;
}

/** Whether the job's turn can be long before its due time, so that it overtakes waiting jobs once it is due. */
export function passesWhenDue({ isPromoted, keepsOffset }: Entry): boolean {
  return isPromoted === true || keepsOffset === true;
}

/** Whether a new job's due time had already passed when it was added, or when the first job that it replaced was added. */
export function isBackdated(job: Entry): boolean {
  return isTimed(job) && job.dueMs < startMsOf(job);
}

/** Returns the later of two barriers: `known`, and this job if it is a barrier, or else the barrier that it follows. */
export function lastBarrierOf(job: Entry, known: Barrier | undefined): Barrier | undefined {
  const isBarrier = job.dueMs === 0 || (job.attempt === 0 && !isTimed(job));
  const hidden = isStandIn(job) ? job.lastBarrier : undefined;
  const own = hidden ?? (isBarrier ? job : job.barrier);
  if (own === undefined || known === undefined) return own ?? known;
  return (own.addedMs - known.addedMs || own.offset - known.offset) < 0 ? known : own;
}

/**
 * Gives a backdated job its key's last barrier, if it would otherwise overtake that. A job that has replaced an older one keeps
 * that job's earlier turn.
 */
export function placeBehind(job: Job, { addedMs, offset }: Barrier): void {
  if (job.dueMs < addedMs) job.barrier = { addedMs: Math.min(addedMs, job.firstAddedMs ?? addedMs), offset };
}

/**
 * Clears the fields that order only a job's first attempt. Call this when an attempt has ended, unless the worker has released
 * the job.
 */
export function forgetTurn(job: Job): void {
  job.intent &&= undefined;
  job.barrier &&= undefined;
  job.isPromoted &&= false;
  job.keepsOffset &&= false;
}

/** Returns the earliest time at which the job could have started. If it has replaced other jobs, the first of those counts. */
function startMsOf(job: Entry): number {
  return Math.max(readyMsOf(job), job.firstAddedMs ?? job.addedMs);
}

/**
 * Whether `left` has an earlier turn than `right`, where neither has ever started. There are two exceptions to comparing turns:
 *
 * Untimed jobs keep their offset order, even if a new leader's clock is behind. And a backdated job does not overtake an earlier
 * untimed job that is not its barrier, such as one with another key. These can make the order intransitive, so `DueJobs`
 * keeps timed and untimed jobs in separate heaps.
 */
export function isReadyEarlier(left: Entry, right: Entry): boolean {
  if (!isTimed(left) && !isTimed(right)) return isOlder(left, right);
  const difference = isTimed(left) && isTimed(right) ? compareTimed(left, right) : startMsOf(left) - startMsOf(right);
  return difference === 0 ? isOlder(left, right) : difference < 0;
}

function compareTimed(left: Entry, right: Entry): number {
  const difference = readyMsOf(left) - readyMsOf(right);
  if (difference !== 0 || left.partition !== right.partition) return difference;
  return (left.barrier ?? left).offset - (right.barrier ?? right).offset || left.dueMs - right.dueMs;
}

/** Returns the job's priority, or the lowest possible one if it has none. A lower rank runs first. */
export const rankOf = ({ priority }: Entry): number => priority ?? jobPriorityLevelsMax;

function byPriority(order: Order): Order {
  return (left, right) => {
    if (left.priority !== right.priority) return rankOf(left) < rankOf(right);
    return !left.isPromoted === !right.isPromoted ? order(left, right) : left.isPromoted === true;
  };
}

export const startsEarlier: Order = byPriority(isReadyEarlier);
/** Orders jobs that are due for another attempt. It uses due times, so that a job that keeps failing goes after the others. */
export const returnsEarlier: Order = byPriority(isDueEarlier);
export const isEarlierSuspect: Order = byPriority(isOlder);

/** An ordered set of due jobs that have never started. To remove a job, call `job.heap.remove`. */
export class DueJobs {
  readonly timed: Heap<Entry>;
  readonly untimed: Heap<Entry>;
  readonly #order: Order;

  constructor(order: Order) {
    this.#order = order;
    this.timed = new Heap(order);
    this.untimed = new Heap(order);
  }

  get size(): number {
    return this.timed.size + this.untimed.size;
  }

  get first(): Entry | undefined {
    const timed = this.timed.first;
    const untimed = this.untimed.first;
    if (timed === undefined || untimed === undefined) return timed ?? untimed;
    return this.#order(timed, untimed) ? timed : untimed;
  }

  has({ heap }: Entry): boolean {
    return heap === this.timed || heap === this.untimed;
  }

  push(job: Entry): void {
    (isTimed(job) ? this.timed : this.untimed).push(job);
  }
}
