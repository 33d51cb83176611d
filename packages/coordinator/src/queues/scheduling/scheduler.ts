/**
 * The scheduler decides which jobs may run next, by due time, key and priority. It is an index of the jobs, and is never stored.
 * Remove a job before you change any of its fields, and add it again afterward.
 *
 * Each key that has due jobs has a *wait list*. Invariants: only the front job of a wait list can run. A job that has started
 * stays at the front until it is finished or dead, even during its backoff. A job joins the list only when its initial delay has
 * ended.
 */
import { assert, jobPriorityLevelsMax } from '@fleetmq/shared';
import { blockedListBytes, waitListBytes } from '../memory/memory.ts';
import { type Barrier, type Entry, isSuspect, type Job, jobState, type Lease, shortKeyOf } from '../values.ts';
import { Heap } from './heap.ts';
import {
  DueJobs,
  isDueEarlier,
  isEarlierSuspect,
  isReadyEarlier,
  isTimed,
  lastBarrierOf,
  passesWhenDue,
  rankOf,
  readyMsOf,
  returnsEarlier,
  startsEarlier,
} from './order.ts';

interface WaitList {
  front: Entry;
  /** The key's other due jobs. */
  blocked: DueJobs | undefined;
  /** The last barrier (order.ts) of any job that has joined this list. */
  barrier: Barrier | undefined;
}

/** Returns the earliest turn that any of the evicted jobs of an overdue stand-in can have. */
const hiddenFromMs = (standIn: Entry): number => (passesWhenDue(standIn) ? 0 : standIn.dueMs);

/** The entry is a whole job and not a stand-in, because a running job is never evicted. */
const leaseEndOf = (running: Entry): number => ((running as Job).lease as Lease).expiresAtMs;

export class Scheduler {
  readonly delayed: Heap<Entry> = new Heap<Entry>(isDueEarlier);
  /**
   * The stand-ins of delayed jobs that have come due. Their pages must be loaded to learn which of their other jobs are due too.
   */
  readonly overdue: Heap<Entry> = new Heap<Entry>((left, right) =>
    passesWhenDue(left) === passesWhenDue(right) ? isDueEarlier(left, right) : passesWhenDue(left),
  );
  readonly running: Heap<Entry> = new Heap<Entry>((left, right) => leaseEndOf(left) < leaseEndOf(right));
  readonly dead: Heap<Entry> = new Heap<Entry>(isDueEarlier);
  /** The finished jobs that are kept for their IDs, oldest first. */
  readonly remembered: Heap<Entry> = new Heap<Entry>(isDueEarlier);
  /** The suspects (`isSuspect`) that could start now. */
  readonly suspects: Heap<Entry> = new Heap<Entry>(isEarlierSuspect);
  /**
   * The jobs that could start their first attempt now. They are kept by partition, so that an unreadable partition holds up no
   * other.
   */
  readonly runnable: DueJobs[] = [];
  /** By partition: the jobs that could start another attempt now. */
  readonly returning: Heap<Entry>[] = [];
  /** See `QueueMoment.unreadFromMs`. A delayed job does not start while an unread job may have an earlier turn. */
  unreadFromMs: readonly number[] = [];
  /** Whether a first attempt must wait until the overdue pages are loaded, because their jobs may have earlier turns. */
  awaitsOverdue = true;
  /** By partition: whether the last job that started was one from `returning`. */
  readonly #hasReturned: boolean[] = [];
  /** The number of overdue stand-ins by rank. */
  readonly #overdueCounts: number[] = new Array(jobPriorityLevelsMax + 1).fill(0);
  #blockedCount = 0;
  #blockedListCount = 0;
  readonly #keys = new Map<number, WaitList>();
  readonly #standInBefore: (job: Entry) => Entry | undefined;
  #wallMs = 0;

  /** `standInBefore` returns the stand-in of any unlisted jobs (evicted-page.ts) that may have a job's key and come before it. */
  constructor(standInBefore: (job: Entry) => Entry | undefined = () => undefined) {
    this.#standInBefore = standInBefore;
  }

  /** The estimated memory of the keys' wait lists. */
  get bytes(): number {
    return waitListBytes * this.#keys.size + blockedListBytes * this.#blockedListCount;
  }

  get wallMs(): number {
    return this.#wallMs;
  }

  get blockedCount(): number {
    return this.#blockedCount;
  }

  get runnableCount(): number {
    return [...this.runnable, ...this.returning].reduce((sum, { size }) => sum + size, this.suspects.size);
  }

  /**
   * The lowest priority that may start now. Lower ones must wait, because a job with this priority may be due, but is held up by
   * an overdue page or by the reader.
   */
  get rankMax(): number {
    const overdueRank = this.awaitsOverdue ? this.#overdueCounts.findIndex((count) => count > 0) : -1;
    let rank = overdueRank < 0 ? jobPriorityLevelsMax : overdueRank;
    for (const [partition, { first }] of this.runnable.entries()) {
      if (first !== undefined && this.nextFreshOf(partition) !== first) rank = Math.min(rank, rankOf(first));
    }
    return rank;
  }

  /** Returns a running job whose lease has ended by this monotonic time. */
  expiredAt(nowMs: number): Job | undefined {
    const { first } = this.running;
    return first !== undefined && leaseEndOf(first) <= nowMs ? (first as Job) : undefined;
  }

  /** Returns what would be leased next: at most one entry of each partition, and one suspect. */
  next(): Entry[] {
    return [this.suspects.first, ...this.runnable.map((_, partition) => this.nextOf(partition))].flatMap(
      (job) => job ?? [],
    );
  }

  /** Returns the partition's next job. Within a priority, first attempts and further attempts alternate. */
  nextOf(partition: number): Entry | undefined {
    const fresh = this.nextFreshOf(partition);
    const returning = this.returning[partition]?.first;
    if (fresh === undefined || returning === undefined) return fresh ?? returning;
    if (fresh.priority !== returning.priority) return rankOf(fresh) < rankOf(returning) ? fresh : returning;
    return this.#hasReturned[partition] ? fresh : returning;
  }

  /**
   * Returns the partition's next job for a first attempt. Returns undefined while an unread or evicted job may have an earlier
   * turn.
   */
  nextFreshOf(partition: number): Entry | undefined {
    const due = this.runnable[partition];
    let job = due?.first;
    if (job !== undefined && isTimed(job) && !job.isPromoted) {
      const untimed = due?.untimed.first;
      // A new coordinator may not know yet when the unread jobs were added, but that was no earlier than `untimed`.
      const unreadFromMs = Math.max(this.unreadFromMs[partition] ?? job.dueMs, untimed?.addedMs ?? 0);
      if (job.dueMs > unreadFromMs) job = untimed;
    }
    const overdue = this.awaitsOverdue ? this.overdue.first : undefined;
    if (job === undefined || (overdue !== undefined && readyMsOf(job) >= hiddenFromMs(overdue))) return undefined;
    return this.#standInBefore(job) ?? job;
  }

  /**
   * Whether it is useful to unlist a due job (evicted-page.ts). It is not if the job's page would have to be loaded again before
   * any other job could start.
   */
  canUnlist(job: Entry): boolean {
    const { front, blocked } = this.#keys.get(job.key) as WaitList;
    const isLate = (entry: Entry): boolean => {
      const first = this.runnable[entry.partition]?.first;
      return first !== undefined && startsEarlier(first, entry);
    };
    const hasKey = ({ first }: Heap<Entry>): boolean =>
      first !== undefined && shortKeyOf(first.key) === shortKeyOf(job.key);
    if (!isLate(job) || this.runnable.some(({ timed, untimed }) => hasKey(timed) || hasKey(untimed))) return false;
    // A job with a higher priority may be on the wait list behind this one, and so be next to start.
    return (
      job !== front || blocked === undefined || [...blocked.timed.values(), ...blocked.untimed.values()].every(isLate)
    );
  }

  /** Call this when a job is about to start, before you remove it. */
  onStart({ partition, heap }: Entry): void {
    this.#hasReturned[partition] = heap === this.returning[partition];
  }

  /** Sets the time. Each job that has become due is made runnable, or joins the wait list of its key. */
  advance(wallMs: number): void {
    this.#wallMs = wallMs;
    for (let job = this.delayed.first; job !== undefined && this.isDue(job); job = this.delayed.first) {
      this.remove(job);
      this.add(job);
    }
  }

  isDue(job: Entry): boolean {
    return job.dueMs <= this.#wallMs;
  }

  add(job: Entry): void {
    assert(job.heap === undefined, 'a job is in the schedule twice');
    if (job.state === jobState.dead) this.dead.push(job);
    else if (job.state === jobState.finished) this.remembered.push(job);
    else if (job.standsFor === 'delayed') (this.isDue(job) ? this.overdue : this.delayed).push(job);
    else if (job.key === 0 || (job.attempt === 0 && !this.isDue(job))) this.#place(job);
    else this.#join(job);
    this.#countIfOverdue(job, 1);
  }

  remove(job: Entry): void {
    const list = job.key === 0 ? undefined : this.#keys.get(job.key);
    this.#countIfOverdue(job, -1);
    if (list?.blocked?.has(job)) this.#blockedCount--;
    job.heap?.remove(job);
    if (list?.front !== job) return;
    const next = list.blocked?.first;
    if (next !== undefined) {
      this.#promote(list, next);
      return;
    }
    this.#keys.delete(job.key);
    if (list.blocked !== undefined) this.#blockedListCount--;
  }

  barrierOf(key: number): Barrier | undefined {
    return this.#keys.get(key)?.barrier;
  }

  /** Whether `job` comes before the front job of its key. */
  takesOver(job: Entry, front: Entry): boolean {
    return front.attempt === 0 && (job.attempt > 0 || isReadyEarlier(job, front));
  }

  #countIfOverdue(job: Entry, change: number): void {
    if (job.heap === this.overdue) this.#overdueCounts[rankOf(job)] = (this.#overdueCounts[rankOf(job)] ?? 0) + change;
  }

  #join(job: Entry): void {
    const list = this.#keys.get(job.key);
    if (list === undefined) {
      this.#keys.set(job.key, { front: job, blocked: undefined, barrier: lastBarrierOf(job, undefined) });
      this.#place(job);
      return;
    }
    list.barrier = lastBarrierOf(job, list.barrier);
    this.#block(list, job);
    const { front } = list;
    if (!this.takesOver(job, front)) return;
    front.heap?.remove(front);
    this.#block(list, front);
    // A job that has not started may become the front only if it is also first among the blocked jobs.
    this.#promote(list, job.attempt > 0 ? job : (list.blocked?.first as Entry));
  }

  #block(list: WaitList, job: Entry): void {
    if (list.blocked === undefined) {
      list.blocked = new DueJobs(isReadyEarlier);
      this.#blockedListCount++;
    }
    list.blocked.push(job);
    this.#blockedCount++;
  }

  #promote(list: WaitList, blocked: Entry): void {
    blocked.heap?.remove(blocked);
    this.#blockedCount--;
    list.front = blocked;
    this.#place(blocked);
  }

  #place(job: Entry): void {
    while (this.runnable.length <= job.partition) {
      this.returning.push(new Heap<Entry>(returnsEarlier));
      this.runnable.push(new DueJobs(startsEarlier));
    }
    if (job.state === jobState.running) this.running.push(job);
    else if (!this.isDue(job)) this.delayed.push(job);
    else if (isSuspect(job)) this.suspects.push(job);
    else (job.attempt > 0 ? this.returning : this.runnable)[job.partition]?.push(job);
  }
}
