/**
 * Decides which jobs may run next, by due time, key and priority. It is an index of the jobs and is never stored. A job must
 * be removed before any of its fields change, and added again afterwards.
 *
 * Invariants: only the front job of a key is runnable. A job that has started stays the front until it is finished or
 * dead, also during its backoff. A job that waits for its initial delay has no claim on its key.
 */
import { assert } from '@fleetmq/shared';
import { jobPriorityLevelsMax } from '@fleetmq/shared/internal';
import { Heap } from './heap.ts';
import { blockedLineBytes, keyLineBytes } from './memory.ts';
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
import { type Barrier, type Entry, isSuspect, type Job, jobState, type Lease, shortKeyOf } from './values.ts';

interface KeyLine {
  front: Entry;
  /** The key's other due jobs. */
  blocked: Line | undefined;
  /** The last barrier of any job that has joined the line. */
  barrier: Barrier | undefined;
}

/** The earliest turn that a job behind an overdue stand-in can have. */
const hiddenFromMs = (standIn: Entry): number => (passesWhenDue(standIn) ? 0 : standIn.dueMs);

/** A running job is never evicted. */
const leaseEndOf = (running: Entry): number => ((running as Job).lease as Lease).expiresAtMs;

export class Schedule {
  readonly delayed: Heap<Entry> = new Heap<Entry>(isDueEarlier);
  /** The due stand-ins of delayed jobs. Their pages must be loaded to learn which other jobs are due. */
  readonly overdue: Heap<Entry> = new Heap<Entry>((left, right) =>
    passesWhenDue(left) === passesWhenDue(right) ? isDueEarlier(left, right) : passesWhenDue(left),
  );
  readonly running: Heap<Entry> = new Heap<Entry>((left, right) => leaseEndOf(left) < leaseEndOf(right));
  readonly dead: Heap<Entry> = new Heap<Entry>(isDueEarlier);
  readonly remembered: Heap<Entry> = new Heap<Entry>(isDueEarlier);
  /** The runnable suspects. */
  readonly suspects: Heap<Entry> = new Heap<Entry>(isEarlierSuspect);
  /** The runnable jobs that have never started, by partition, so that a partition that cannot be read holds up no other. */
  readonly runnable: Line[] = [];
  /** Likewise, those that are due for another attempt. */
  readonly returning: Heap<Entry>[] = [];
  /** See `QueueMoment`. A delayed job waits for the unread jobs that may be due before it. */
  unreadFromMs: readonly number[] = [];
  /** Whether a new job waits for the overdue pages, whose jobs may be due before it. */
  awaitsOverdue = true;
  /** By partition: whether the last job that started was a returning one. */
  readonly #hasReturned: boolean[] = [];
  /** The number of overdue stand-ins by rank. */
  readonly #overdueCounts: number[] = new Array(jobPriorityLevelsMax + 1).fill(0);
  #blockedCount = 0;
  #blockedLineCount = 0;
  readonly #keys = new Map<number, KeyLine>();
  readonly #standInBefore: (job: Entry) => Entry | undefined;
  #wallMs = 0;

  /** `standInBefore` finds the jobs that have left the line of this job's key (evicted-page.ts), and may precede it. */
  constructor(standInBefore: (job: Entry) => Entry | undefined = () => undefined) {
    this.#standInBefore = standInBefore;
  }

  /** The estimated heap of the keys' lines. */
  get bytes(): number {
    return keyLineBytes * this.#keys.size + blockedLineBytes * this.#blockedLineCount;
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

  /** The lowest priority that may start. A job of this rank may be due, but has to wait for an overdue page or for the reader. */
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

  /** Returns the partition's next job. New and returning jobs of one priority take turns. */
  nextOf(partition: number): Entry | undefined {
    const fresh = this.nextFreshOf(partition);
    const returning = this.returning[partition]?.first;
    if (fresh === undefined || returning === undefined) return fresh ?? returning;
    if (fresh.priority !== returning.priority) return rankOf(fresh) < rankOf(returning) ? fresh : returning;
    return this.#hasReturned[partition] ? fresh : returning;
  }

  /** Returns the partition's next job that has never started, unless one that is not in memory may be due before it. */
  nextFreshOf(partition: number): Entry | undefined {
    const line = this.runnable[partition];
    let job = line?.first;
    if (job !== undefined && isTimed(job) && !job.isPromoted) {
      const untimed = line?.untimed.first;
      // The unread jobs were also added after this one, which is all that a new coordinator knows of them.
      const unreadFromMs = Math.max(this.unreadFromMs[partition] ?? job.dueMs, untimed?.addedMs ?? 0);
      if (job.dueMs > unreadFromMs) job = untimed;
    }
    const overdue = this.awaitsOverdue ? this.overdue.first : undefined;
    if (job === undefined || (overdue !== undefined && readyMsOf(job) >= hiddenFromMs(overdue))) return undefined;
    return this.#standInBefore(job) ?? job;
  }

  /** Whether a due job could leave the line of its key without having to be loaded again before any other job can start. */
  canLeaveLine(job: Entry): boolean {
    const { front, blocked } = this.#keys.get(job.key) as KeyLine;
    const isLate = (entry: Entry): boolean => {
      const first = this.runnable[entry.partition]?.first;
      return first !== undefined && startsEarlier(first, entry);
    };
    const hasKey = ({ first }: Heap<Entry>): boolean =>
      first !== undefined && shortKeyOf(first.key) === shortKeyOf(job.key);
    if (!isLate(job) || this.runnable.some(({ timed, untimed }) => hasKey(timed) || hasKey(untimed))) return false;
    // A job with a higher priority may be waiting for this one.
    return (
      job !== front || blocked === undefined || [...blocked.timed.values(), ...blocked.untimed.values()].every(isLate)
    );
  }

  /** Call this before a runnable job is removed in order to start. */
  onStart({ partition, heap }: Entry): void {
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
    const line = job.key === 0 ? undefined : this.#keys.get(job.key);
    this.#countIfOverdue(job, -1);
    if (line?.blocked?.has(job)) this.#blockedCount--;
    job.heap?.remove(job);
    if (line?.front !== job) return;
    const next = line.blocked?.first;
    if (next !== undefined) {
      this.#promote(line, next);
      return;
    }
    this.#keys.delete(job.key);
    if (line.blocked !== undefined) this.#blockedLineCount--;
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
    this.#promote(line, job.attempt > 0 ? job : (line.blocked?.first as Entry));
  }

  #block(line: KeyLine, job: Entry): void {
    if (line.blocked === undefined) {
      line.blocked = new Line(isReadyEarlier);
      this.#blockedLineCount++;
    }
    line.blocked.push(job);
    this.#blockedCount++;
  }

  #promote(line: KeyLine, blocked: Entry): void {
    blocked.heap?.remove(blocked);
    this.#blockedCount--;
    line.front = blocked;
    this.#place(blocked);
  }

  #place(job: Entry): void {
    while (this.runnable.length <= job.partition) {
      this.returning.push(new Heap<Entry>(returnsEarlier));
      this.runnable.push(new Line(startsEarlier));
    }
    if (job.state === jobState.running) this.running.push(job);
    else if (!this.isDue(job)) this.delayed.push(job);
    else if (isSuspect(job)) this.suspects.push(job);
    else (job.attempt > 0 ? this.returning : this.runnable)[job.partition]?.push(job);
  }
}
