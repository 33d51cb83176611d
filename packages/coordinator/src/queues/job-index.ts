/**
 * Keeps the indexes of a queue's jobs in step with its table. They are never stored. Call `remove` before any field of a job
 * changes, and `update` afterwards.
 */
import { assert } from '@fleetmq/shared';
import { type PageSummary, standInBefore } from './evicted-page.ts';
import type { JobTable } from './job-table.ts';
import { bytesOfHashes, bytesOfJob, bytesOfKeys, bytesOfSummary, evictedIdBytes } from './memory.ts';
import { isOlder } from './order.ts';
import type { JobChange } from './page-records.ts';
import { Schedule } from './schedule.ts';
import { entriesOf, type TablePage } from './table-page.ts';
import { type Entry, isDebounced, isStandIn, isTombstone, type Job, jobState } from './values.ts';

export class JobIndex {
  readonly schedule: Schedule = new Schedule((job) => this.#standInBefore(job));
  /** The running jobs by worker ID. */
  readonly workers: Map<string, Set<Job>> = new Map();
  /** The jobs that are in memory. */
  readonly ids: Map<string, Job> = new Map();
  readonly tombstones: Set<Job> = new Set();
  /** The running jobs that are cancelled. */
  readonly stopping: Set<Job> = new Set();
  /** The postponed jobs that hold the queue. One that is due may still be listed. */
  readonly holders: Set<Job> = new Set();
  deadCount = 0;
  /** The pages that have evicted jobs which are waiting or delayed. */
  pendingPageCount = 0;
  /** By partition: the estimated heap of the evicted jobs that could start now. */
  readonly evictedAheadBytes: number[] = [];
  /** The completed jobs that are kept for their IDs. */
  rememberedCount = 0;
  loadedRememberedCount = 0;
  /** The characters of the errors and IDs of the unfinished jobs of loaded pages. */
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
    });
    for (const page of table.pages()) this.enterPage(page);
  }

  /** The pages that may have the ID must be loaded. */
  withId(id: string): Job | undefined {
    if (id === '') return undefined;
    const job = this.ids.get(id);
    assert(job !== undefined || this.#table.evictedIds.slotsOf(id).length === 0, 'an ID was used before it was loaded');
    return job;
  }

  /** Adds what has come into memory of a page. */
  enterPage({ jobs, summary }: Pick<TablePage, 'jobs' | 'summary'>): void {
    for (const job of jobs) this.#enter(job);
    if (summary === undefined) return;
    for (const standIn of summary.standIns) this.schedule.add(standIn);
    this.#countEvicted(summary, 1);
  }

  /** Removes what is about to leave memory of a page. */
  removePage({ jobs, summary }: Pick<TablePage, 'jobs' | 'summary'>): void {
    for (const job of jobs) this.remove(job);
    if (summary === undefined) return;
    for (const standIn of summary.standIns) this.schedule.remove(standIn);
    this.#countEvicted(summary, -1);
  }

  add(job: Job): void {
    this.#table.add(job);
    this.#enter(job);
  }

  update(job: Job, change?: JobChange): void {
    this.#enter(job);
    this.#table.touch(job, change);
  }

  delete(job: Job): void {
    this.remove(job);
    this.#table.delete(job);
  }

  remove(job: Job): void {
    const { id, lease } = job;
    assert(job.heap !== undefined || this.tombstones.has(job), 'a job was removed from the indexes twice');
    this.schedule.remove(job);
    this.#count(job, -1);
    if (id !== '') this.ids.delete(id);
    if (job.holdsQueue) this.holders.delete(job);
    if (job.isCancelled) (lease === undefined ? this.tombstones : this.stopping).delete(job);
    if (lease === undefined) return;
    const held = this.workers.get(lease.workerId);
    if (held?.delete(job) === true && held.size === 0) this.workers.delete(lease.workerId);
  }

  /** Returns the stand-in of a page that may have an earlier job with this job's key. */
  #standInBefore(job: Entry): Entry | undefined {
    for (const { summary } of this.#table.pagesWithKey(job.key)) {
      const earlier = summary && standInBefore(job, summary);
      if (earlier !== undefined) return earlier;
    }
    return undefined;
  }

  #enter(job: Job): void {
    const { id, lease } = job;
    assert((job.state === jobState.running) === (lease !== undefined), 'a job has a lease exactly while it is running');
    (isTombstone(job) ? this.tombstones : this.schedule).add(job);
    this.#count(job, 1);
    if (id !== '') this.ids.set(id, job);
    if (job.holdsQueue) this.holders.add(job);
    if (lease === undefined) return;
    this.workers.set(lease.workerId, (this.workers.get(lease.workerId) ?? new Set()).add(job));
    if (job.isCancelled) this.stopping.add(job);
  }

  #count(job: Job, sign: number): void {
    const { state, id, error, stack = '' } = job;
    if (state !== jobState.finished) {
      this.textLength += sign * (id.length + error.length);
      this.unfinishedBytes += sign * bytesOfJob(job);
    } else if (!isTombstone(job)) {
      this.rememberedCount += sign;
      this.loadedRememberedCount += sign;
      this.rememberedBytes += sign * bytesOfJob(job);
    }
    if (state === jobState.dead) this.deadCount += sign;
    this.stackLength += sign * stack.length;
    this.progressLength += sign * (job.lease?.progress?.length ?? 0);
    if (isDebounced(job)) this.debouncedCount += sign;
    const least = Math.min(this.unfinishedBytes, this.rememberedBytes, this.deadCount, this.progressLength);
    assert(least >= 0, 'a job was changed while it was in the indexes');
  }

  #countEvicted(summary: PageSummary, sign: number): void {
    const { states, idHashes, keyHashes, standIns } = summary;
    const bytes = bytesOfSummary(states.length, standIns.length) + bytesOfHashes(idHashes) + bytesOfKeys(keyHashes);
    const isFinished = summary.rememberedCount === summary.states.length;
    const rememberedBytes = isFinished ? bytes : evictedIdBytes * summary.rememberedCount;
    this.rememberedBytes += sign * rememberedBytes;
    this.unfinishedBytes += sign * (bytes - rememberedBytes);
    if (summary.rememberedCount + summary.deadCount < summary.states.length) this.pendingPageCount += sign;
    const { partition } = summary.standIns[0] as Entry;
    const aheadBytes = Math.floor((bytes * summary.runnableCount) / summary.states.length);
    this.evictedAheadBytes[partition] = (this.evictedAheadBytes[partition] ?? 0) + sign * aheadBytes;
    this.deadCount += sign * summary.deadCount;
    this.rememberedCount += sign * summary.rememberedCount;
    this.debouncedCount += sign * summary.debouncedCount;
  }
}

/**
 * A large change spans several batches, so a failover can keep the start of a job without the end of the job that had
 * its key before. No worker has received the later job, and it is made to wait for its key again.
 */
function undoSecondStarts(table: JobTable): void {
  const started = new Map<number, Entry>();
  const visit = (job: Entry): void => {
    if (job.key === 0 || job.attempt === 0 || job.state === jobState.dead || job.state === jobState.finished) return;
    const rival = started.get(job.key);
    const isFirst = rival === undefined || startedBefore(job, rival);
    if (isFirst) started.set(job.key, job);
    const second = isFirst ? rival : job;
    if (second === undefined || isStandIn(second) || second.isCancelled) return;
    second.state = jobState.pending;
    second.lease = undefined;
    [second.attempt, second.expirations, second.postponements] = [0, 0, 0];
    table.touch(second);
  };
  for (const page of table.pages()) for (const entry of entriesOf(page)) visit(entry);
}

function startedBefore(job: Entry, rival: Entry): boolean {
  const isStopping = (entry: Entry): boolean => !isStandIn(entry) && entry.isCancelled === true;
  if (isStopping(job) !== isStopping(rival)) return isStopping(job);
  // A stand-in is not running, so it is not the job that has just been started.
  if (isStandIn(job) !== isStandIn(rival)) return isStandIn(job);
  return job.attempt === rival.attempt ? isOlder(job, rival) : job.attempt > rival.attempt;
}
