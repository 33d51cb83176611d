/**
 * Keeps the indexes of a queue's jobs in step with its table. They are never stored. Call `remove` before any field of a job
 * changes, and `update` afterwards.
 */
import type { JobTable } from './job-table.ts';
import { bytesOfJob } from './memory.ts';
import { isOlder, Schedule } from './schedule.ts';
import { isTombstone, type Job } from './values.ts';

export class JobIndex {
  readonly schedule: Schedule = new Schedule();
  /** The running jobs by worker ID. */
  readonly workers: Map<string, Set<Job>> = new Map();
  readonly ids: Map<string, Job> = new Map();
  readonly tombstones: Set<Job> = new Set();
  /** The running jobs that are cancelled. */
  readonly stopping: Set<Job> = new Set();
  /** The characters of the errors and IDs of unfinished jobs. */
  textLength = 0;
  stackLength = 0;
  progressLength = 0;
  /** The waiting, delayed and running jobs that have `ifPending`. */
  debouncedCount = 0;
  /** The estimated heap of unfinished jobs, and of the completed ones that are kept for their IDs. */
  unfinishedBytes = 0;
  rememberedBytes = 0;
  readonly #table: JobTable;

  /** The stored leases last until `expiresAtMs`. */
  constructor(table: JobTable, wallMs: number, expiresAtMs: number) {
    this.#table = table;
    this.schedule.advance(wallMs);
    undoSecondStarts(table);
    table.visit((job) => {
      if (job.lease !== undefined) job.lease.expiresAtMs = expiresAtMs;
      this.#enter(job);
    });
  }

  add(job: Job): void {
    this.#table.add(job);
    this.#enter(job);
  }

  update(job: Job): void {
    this.#enter(job);
    this.#table.touch(job);
  }

  delete(job: Job): void {
    this.remove(job);
    this.#table.delete(job);
  }

  remove(job: Job): void {
    const { id, lease } = job;
    this.schedule.remove(job);
    this.#count(job, -1);
    if (id !== '') this.ids.delete(id);
    if (job.isCancelled) (lease === undefined ? this.tombstones : this.stopping).delete(job);
    if (lease === undefined) return;
    const held = this.workers.get(lease.workerId);
    if (held?.delete(job) === true && held.size === 0) this.workers.delete(lease.workerId);
  }

  #enter(job: Job): void {
    const { id, lease } = job;
    (isTombstone(job) ? this.tombstones : this.schedule).add(job);
    this.#count(job, 1);
    if (id !== '') this.ids.set(id, job);
    if (lease === undefined) return;
    this.workers.set(lease.workerId, (this.workers.get(lease.workerId) ?? new Set()).add(job));
    if (job.isCancelled) this.stopping.add(job);
  }

  #count(job: Job, sign: number): void {
    const { state, id, error, stack = '' } = job;
    if (state !== 'acknowledged') {
      this.textLength += sign * (id.length + error.length);
      this.unfinishedBytes += sign * bytesOfJob(job);
    } else if (!isTombstone(job)) this.rememberedBytes += sign * bytesOfJob(job);
    this.stackLength += sign * stack.length;
    this.progressLength += sign * (job.lease?.progress?.length ?? 0);
    if (job.ifPending && (state === 'available' || state === 'acquired')) this.debouncedCount += sign;
  }
}

/**
 * A large change spans several batches, so a failover can keep the start of a job without the end of the job that had
 * its key before. No worker has received the later job, and it is made to wait for its key again.
 */
function undoSecondStarts(table: JobTable): void {
  const started = new Map<number, Job>();
  table.visit((job) => {
    if (job.key === 0 || job.attempt === 0 || job.state === 'archived' || job.state === 'acknowledged') return;
    const rival = started.get(job.key);
    const isFirst = rival === undefined || startedBefore(job, rival);
    if (isFirst) started.set(job.key, job);
    const second = isFirst ? rival : job;
    if (second === undefined || second.isCancelled) return;
    second.state = 'available';
    second.lease = undefined;
    [second.attempt, second.expirations, second.postponements] = [0, 0, 0];
    table.touch(second);
  });
}

function startedBefore(job: Job, rival: Job): boolean {
  if (job.isCancelled !== rival.isCancelled) return job.isCancelled === true;
  return job.attempt === rival.attempt ? isOlder(job, rival) : job.attempt > rival.attempt;
}
