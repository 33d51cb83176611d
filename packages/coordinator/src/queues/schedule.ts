/**
 * Decides which jobs may run next, by due time, key and priority. It is an index of the jobs and is never stored. A job must
 * be removed before any of its fields change, and added again afterwards.
 *
 * Invariants: only the front job of a key is runnable. A job that has started stays the front until it is finished or
 * dead, also during its backoff. A job that waits for its initial delay has no claim on its key.
 */
import { assert } from '@fleetmq/shared';
import { Heap } from './heap.ts';
import {
  isDueEarlier,
  isEarlierSuspect,
  isReadyEarlier,
  isTimed,
  Line,
  lastBarrierOf,
  passesWhenDue,
  rankOf,
  readyMsOf,
  returnsEarlier,
  startsEarlier,
} from './order.ts';
import { type Barrier, isSuspect, type Job, type Lease } from './values.ts';

interface KeyLine {
  front: Job;
  /** The key's other due jobs. */
  blocked: Line | undefined;
  /** The last barrier of any job that has joined the line. */
  barrier: Barrier | undefined;
}

/** The earliest turn that a job behind an overdue stand-in can have. */
const hiddenFromMs = (standIn: Job): number => (passesWhenDue(standIn) ? 0 : standIn.dueMs);

export class Schedule {
  readonly delayed: Heap<Job> = new Heap<Job>(isDueEarlier);
  /** The due stand-ins of delayed jobs. Their pages must be loaded to learn which other jobs are due. */
  readonly overdue: Heap<Job> = new Heap<Job>((left, right) =>
    passesWhenDue(left) === passesWhenDue(right) ? isDueEarlier(left, right) : passesWhenDue(left),
  );
  readonly running: Heap<Job> = new Heap<Job>(
    (left, right) => (left.lease as Lease).expiresAtMs < (right.lease as Lease).expiresAtMs,
  );
  readonly dead: Heap<Job> = new Heap<Job>(isDueEarlier);
  readonly remembered: Heap<Job> = new Heap<Job>(isDueEarlier);
  /** The runnable suspects. */
  readonly suspects: Heap<Job> = new Heap<Job>(isEarlierSuspect);
  /** The runnable jobs that have never started, by partition, so that a partition that cannot be read holds up no other. */
  readonly runnable: Line[] = [];
  /** Likewise, those that are due for another attempt. */
  readonly returning: Heap<Job>[] = [];
  /** See `QueueMoment`. A delayed job waits for the unread jobs that may be due before it. */
  unreadFromMs: readonly number[] = [];
  /** Whether a new job waits for the overdue pages, whose jobs may be due before it. */
  awaitsOverdue = true;
  /** By partition: whether the last job that started was a returning one. */
  readonly #hasReturned: boolean[] = [];
  #blockedCount = 0;
  readonly #keys = new Map<number, KeyLine>();
  #wallMs = 0;

  get wallMs(): number {
    return this.#wallMs;
  }

  get blockedCount(): number {
    return this.#blockedCount;
  }

  get runnableCount(): number {
    return [...this.runnable, ...this.returning].reduce((sum, { size }) => sum + size, this.suspects.size);
  }

  /** Returns the partition's next job. New and returning jobs of one priority take turns. */
  nextOf(partition: number): Job | undefined {
    const fresh = this.nextFreshOf(partition);
    const returning = this.returning[partition]?.first;
    if (fresh === undefined || returning === undefined) return fresh ?? returning;
    if (fresh.priority !== returning.priority) return rankOf(fresh) < rankOf(returning) ? fresh : returning;
    return this.#hasReturned[partition] ? fresh : returning;
  }

  /** Returns the partition's next job that has never started, unless one that is not in memory may be due before it. */
  nextFreshOf(partition: number): Job | undefined {
    const line = this.runnable[partition];
    let job = line?.first;
    if (job !== undefined && isTimed(job) && !job.isPromoted) {
      const untimed = line?.untimed.first;
      // The unread jobs were also added after this one, which is all that a new coordinator knows of them.
      const unreadFromMs = Math.max(this.unreadFromMs[partition] ?? job.dueMs, untimed?.addedMs ?? 0);
      if (job.dueMs > unreadFromMs) job = untimed;
    }
    const overdue = this.awaitsOverdue ? this.overdue.first : undefined;
    return job === undefined || (overdue !== undefined && readyMsOf(job) >= hiddenFromMs(overdue)) ? undefined : job;
  }

  /** Call this before a runnable job is removed in order to start. */
  onStart({ partition, heap }: Job): void {
    this.#hasReturned[partition] = heap === this.returning[partition];
  }

  /** Makes the jobs that are due at this time runnable, or queues them behind their keys. */
  advance(wallMs: number): void {
    this.#wallMs = wallMs;
    for (let job = this.delayed.first; job !== undefined && this.isDue(job); job = this.delayed.first) {
      this.remove(job);
      this.add(job);
    }
  }

  isDue(job: Job): boolean {
    return job.dueMs <= this.#wallMs;
  }

  add(job: Job): void {
    assert(job.heap === undefined, 'a job is in the schedule twice');
    if (job.state === 'archived') this.dead.push(job);
    else if (job.state === 'acknowledged') this.remembered.push(job);
    else if (job.standsFor === 'delayed') (this.isDue(job) ? this.overdue : this.delayed).push(job);
    else if (job.key === 0 || (job.attempt === 0 && !this.isDue(job))) this.#place(job);
    else this.#join(job);
  }

  remove(job: Job): void {
    const line = job.key === 0 ? undefined : this.#keys.get(job.key);
    if (line?.blocked?.has(job)) this.#blockedCount--;
    job.heap?.remove(job);
    if (line?.front !== job) return;
    const next = line.blocked?.first;
    if (next === undefined) this.#keys.delete(job.key);
    else this.#promote(line, next);
  }

  barrierOf(key: number): Barrier | undefined {
    return this.#keys.get(key)?.barrier;
  }

  /** Whether `job` comes before the front job of its key. */
  takesOver(job: Job, front: Job): boolean {
    return front.attempt === 0 && (job.attempt > 0 || isReadyEarlier(job, front));
  }

  #join(job: Job): void {
    const line = this.#keys.get(job.key);
    if (line === undefined) {
      this.#keys.set(job.key, { front: job, blocked: undefined, barrier: lastBarrierOf(job, undefined) });
      this.#place(job);
      return;
    }
    line.barrier = lastBarrierOf(job, line.barrier);
    this.#block(line, job);
    const { front } = line;
    if (!this.takesOver(job, front)) return;
    front.heap?.remove(front);
    this.#block(line, front);
    // An unstarted job must not pass the blocked ones, whatever its time says.
    this.#promote(line, job.attempt > 0 ? job : (line.blocked?.first as Job));
  }

  #block(line: KeyLine, job: Job): void {
    line.blocked ??= new Line(isReadyEarlier);
    line.blocked.push(job);
    this.#blockedCount++;
  }

  #promote(line: KeyLine, blocked: Job): void {
    blocked.heap?.remove(blocked);
    this.#blockedCount--;
    line.front = blocked;
    this.#place(blocked);
  }

  #place(job: Job): void {
    while (this.runnable.length <= job.partition) {
      this.returning.push(new Heap<Job>(returnsEarlier));
      this.runnable.push(new Line(startsEarlier));
    }
    if (job.state === 'acquired') this.running.push(job);
    else if (!this.isDue(job)) this.delayed.push(job);
    else if (isSuspect(job)) this.suspects.push(job);
    else (job.attempt > 0 ? this.returning : this.runnable)[job.partition]?.push(job);
  }
}
