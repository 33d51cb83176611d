/**
 * The order in which due jobs start for the first time. Each job has a turn, and the due jobs of a key start by their turns, and
 * at equal turns by offset. Priorities do not apply within a key.
 *
 *     job                                        turn
 *     without a delay, or with `keepsOffset`     its append
 *     promoted, or dead and retried              its append
 *     with a delay or a due time                 its due time, which same-times.ts may have put off
 *     with a due time before its barrier         directly after the barrier, and among such jobs by due time
 *
 * A job's barrier is the last job of its key that was added before it without a due time, unless the key has run out of due jobs
 * since. It is fixed when the job is read, so the turn is a property of the job, and adding one job never reorders two others.
 * A failover or an eviction may forget a finished barrier that no job follows. A new job then has its turn at its due time.
 *
 * Keys, and jobs without one, compete by priority. Within a priority, promoted jobs start first, and the others by their turns.
 */
import { jobPriorityLevelsMax } from '@fleetmq/shared/internal';
import { Heap } from './heap.ts';
import { type Barrier, type Entry, hasError, isStandIn, type Job } from './values.ts';

export type Order = (left: Entry, right: Entry) => boolean;

/** A key spans partitions only if its producers partition differently, or if partitions were added. */
export function isOlder(left: Entry, right: Entry): boolean {
  return left.partition === right.partition ? left.offset < right.offset : left.addedMs < right.addedMs;
}

export function isDueEarlier(left: Entry, right: Entry): boolean {
  return left.dueMs === right.dueMs ? isOlder(left, right) : left.dueMs < right.dueMs;
}

/** Whether an unstarted job is ordered by its due time. A dead job that is retried has an error, and returns to its offset. */
export function isTimed(job: Entry): boolean {
  return job.dueMs !== 0 && !hasError(job) && !job.keepsOffset;
}

/** The time of the job's turn. */
export function readyMsOf(job: Entry): number {
  if (!isTimed(job) || job.isPromoted) return job.addedMs;
  return job.barrier?.addedMs ?? job.dueMs;
}

/** Whether the job's turn can be long before its due time. */
export function passesWhenDue({ isPromoted, keepsOffset }: Entry): boolean {
  return isPromoted === true || keepsOffset === true;
}

/** Whether a new job's due time is before it, or the first job that it has replaced, was added. */
export function isBackdated(job: Entry): boolean {
  return isTimed(job) && job.dueMs < startMsOf(job);
}

/** Returns the later of `known` and the barrier that this job is or follows. */
export function lastBarrierOf(job: Entry, known: Barrier | undefined): Barrier | undefined {
  const isBarrier = job.dueMs === 0 || (job.attempt === 0 && !isTimed(job));
  const hidden = isStandIn(job) ? job.lastBarrier : undefined;
  const own = hidden ?? (isBarrier ? job : job.barrier);
  if (own === undefined || known === undefined) return own ?? known;
  return (own.addedMs - known.addedMs || own.offset - known.offset) < 0 ? known : own;
}

/** Gives a backdated job its key's last barrier, if its due time would pass that. A replacement keeps the turn that it inherits. */
export function placeBehind(job: Job, { addedMs, offset }: Barrier): void {
  if (job.dueMs < addedMs) job.barrier = { addedMs: Math.min(addedMs, job.firstAddedMs ?? addedMs), offset };
}

/** Call this when an attempt has ended other than by a release. The job's first turn is then over. */
export function forgetTurn(job: Job): void {
  job.intent &&= undefined;
  job.barrier &&= undefined;
  job.isPromoted &&= false;
  job.keepsOffset &&= false;
}

/** When the job could first have started. For one that has replaced others, that is when the first of them could. */
function startMsOf(job: Entry): number {
  return Math.max(readyMsOf(job), job.firstAddedMs ?? job.addedMs);
}

/**
 * Compares the turns of jobs that have never started. Two rules hold even where the turns would say otherwise: untimed jobs keep
 * their offset order, although a new leader's clock can be behind, and a backdated job does not pass an earlier untimed one that is
 * not its barrier, such as one of another key. `Line` keeps timed and untimed jobs apart, so that neither rule can disorder a heap.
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

/** A lower rank runs first. */
export const rankOf = ({ priority }: Entry): number => priority ?? jobPriorityLevelsMax;

function byPriority(order: Order): Order {
  return (left, right) => {
    if (left.priority !== right.priority) return rankOf(left) < rankOf(right);
    return !left.isPromoted === !right.isPromoted ? order(left, right) : left.isPromoted === true;
  };
}

export const startsEarlier: Order = byPriority(isReadyEarlier);
/** By due time, so that a job that keeps returning goes behind the others. */
export const returnsEarlier: Order = byPriority(isDueEarlier);
export const isEarlierSuspect: Order = byPriority(isOlder);

/** Due jobs that have never started. A job leaves through its own `heap`. */
export class Line {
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
