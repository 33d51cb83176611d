/**
 * Decides which jobs may run next, by due time, key and priority. It is an index of the jobs and is never stored. A job must
 * be removed before any of its fields change, and added again afterwards.
 *
 * Invariants: only the front job of a key is runnable. A job that has started stays the front until it is finished or
 * dead, also during its backoff. A job that waits for its initial delay has no claim on its key.
 */
import { jobPriorityLevelsMax } from '@fleetmq/shared/internal';
import { Heap } from './heap.ts';
import type { Job, Lease } from './values.ts';

interface KeyLine {
  front: Job;
  /** The key's other due jobs. */
  blocked: Heap<Job> | undefined;
}

/** One expired lease is usually a deployment or a lost machine. After two, the job itself may be the cause. */
export function isSuspect(job: Job): boolean {
  return job.expirations >= 2;
}

/** A key spans partitions only if its producers partition differently, or if partitions were added. */
export function isOlder(left: Job, right: Job): boolean {
  return left.partition === right.partition ? left.offset < right.offset : left.addedMs < right.addedMs;
}

const isDueEarlier = (left: Job, right: Job): boolean => left.dueMs < right.dueMs;

/** A lower rank runs first. */
export const rankOf = ({ priority }: Job): number => priority ?? jobPriorityLevelsMax;

const startsEarlier = (left: Job, right: Job): boolean =>
  left.priority === right.priority ? isOlder(left, right) : rankOf(left) < rankOf(right);

/** By due time, so that a job that keeps returning goes behind the others. */
const returnsEarlier = (left: Job, right: Job): boolean =>
  left.priority === right.priority && left.dueMs !== right.dueMs
    ? left.dueMs < right.dueMs
    : startsEarlier(left, right);

export class Schedule {
  readonly delayed: Heap<Job> = new Heap<Job>(isDueEarlier);
  readonly running: Heap<Job> = new Heap<Job>(
    (left, right) => (left.lease as Lease).expiresAtMs < (right.lease as Lease).expiresAtMs,
  );
  readonly dead: Heap<Job> = new Heap<Job>(isDueEarlier);
  readonly remembered: Heap<Job> = new Heap<Job>(isDueEarlier);
  /** The runnable suspects. */
  readonly suspects: Heap<Job> = new Heap<Job>(startsEarlier);
  /** The runnable jobs that have never started, by partition, so that a partition that cannot be read holds up no other. */
  readonly runnable: Heap<Job>[] = [];
  /** Likewise, those that are due for another attempt. */
  readonly returning: Heap<Job>[] = [];
  /** By partition: whether the last job that started was a returning one. */
  readonly #hasReturned: boolean[] = [];
  #blockedCount = 0;
  readonly #keys = new Map<number, KeyLine>();
  #wallMs = 0;

  get blockedCount(): number {
    return this.#blockedCount;
  }

  get runnableCount(): number {
    return [...this.runnable, ...this.returning].reduce((sum, { size }) => sum + size, this.suspects.size);
  }

  /** Returns the partition's next job. New and returning jobs of one priority take turns. */
  nextOf(partition: number): Job | undefined {
    const [fresh, returning] = [this.runnable[partition]?.first, this.returning[partition]?.first];
    if (fresh === undefined || returning === undefined) return fresh ?? returning;
    if (fresh.priority !== returning.priority) return rankOf(fresh) < rankOf(returning) ? fresh : returning;
    return this.#hasReturned[partition] ? fresh : returning;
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
    if (job.state === 'archived') this.dead.push(job);
    else if (job.state === 'acknowledged') this.remembered.push(job);
    else if (job.key === 0 || (job.attempt === 0 && !this.isDue(job))) this.#place(job);
    else this.#join(job);
  }

  remove(job: Job): void {
    const line = job.key === 0 ? undefined : this.#keys.get(job.key);
    if (line?.blocked !== undefined && job.heap === line.blocked) this.#blockedCount--;
    job.heap?.remove(job);
    if (line?.front !== job) return;
    const next = line.blocked?.first;
    if (next === undefined) {
      this.#keys.delete(job.key);
      return;
    }
    this.remove(next);
    line.front = next;
    this.#place(next);
  }

  #join(job: Job): void {
    const line = this.#keys.get(job.key);
    if (line === undefined) {
      this.#keys.set(job.key, { front: job, blocked: undefined });
      this.#place(job);
    } else if (this.takesOver(job, line.front)) {
      line.front.heap?.remove(line.front);
      this.#block(line, line.front);
      line.front = job;
      this.#place(job);
    } else this.#block(line, job);
  }

  /** Whether `job` replaces the front job of its key. */
  takesOver(job: Job, front: Job): boolean {
    return front.attempt === 0 && (job.attempt > 0 || isOlder(job, front));
  }

  #block(line: KeyLine, job: Job): void {
    line.blocked ??= new Heap<Job>(isOlder);
    line.blocked.push(job);
    this.#blockedCount++;
  }

  #place(job: Job): void {
    while (this.runnable.length <= job.partition) {
      this.returning.push(new Heap<Job>(returnsEarlier));
      this.runnable.push(new Heap<Job>(startsEarlier));
    }
    if (job.state === 'acquired') this.running.push(job);
    else if (!this.isDue(job)) this.delayed.push(job);
    else if (isSuspect(job)) this.suspects.push(job);
    else (job.attempt > 0 ? this.returning : this.runnable)[job.partition]?.push(job);
  }
}
