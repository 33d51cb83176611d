/**
 * Keeps the scheduler and the other indexes of a queue's jobs consistent with its table. The indexes are never stored. Call
 * `remove` before you change any field of a job, and `update` afterward.
 */
import { assert } from '@fleetmq/shared';
import { bytesOfHashes, bytesOfJob, bytesOfKeys, bytesOfSummary, evictedIdBytes } from '../memory/memory.ts';
import { type PageSummary, standInBefore } from '../paging/evicted-page.ts';
import type { JobTable } from '../storage/job-table.ts';
import type { JobChange } from '../storage/page-records.ts';
import { entriesOf, type TablePage } from '../storage/table-page.ts';
import { type Entry, isDebounced, isStandIn, isTombstone, type Job, jobState } from '../values.ts';
import { isOlder } from './order.ts';
import { Scheduler } from './scheduler.ts';

export class JobIndex {
  readonly schedule: Scheduler = new Scheduler((job) => this.#standInBefore(job));
  /** The running jobs by worker ID. */
  readonly workers: Map<string, Set<Job>> = new Map();
  /** The jobs that are in memory and have an ID, by that ID. */
  readonly ids: Map<string, Job> = new Map();
  readonly tombstones: Set<Job> = new Set();
  /** The running jobs that are cancelled. */
  readonly stopping: Set<Job> = new Set();
  /** The postponed jobs that hold the whole queue (`holdQueue`). A job may still be listed after it has become due. */
  readonly holders: Set<Job> = new Set();
  deadCount = 0;
  /** The number of pages whose evicted jobs include waiting or delayed ones. */
  pendingPageCount = 0;
  /** By partition: the estimated memory of the summaries of evicted jobs that count toward the look-ahead. */
  readonly evictedAheadBytes: number[] = [];
  /** The number of finished jobs that are kept for their IDs, in total and in memory. */
  rememberedCount = 0;
  loadedRememberedCount = 0;
  progressLength = 0;
  /** The number of waiting, delayed and running jobs that have `ifPending`. */
  debouncedCount = 0;
  /** The estimated memory of the unfinished jobs, and of the finished ones that are kept for their IDs. */
  unfinishedBytes = 0;
  rememberedBytes = 0;
  readonly #table: JobTable;

  /** Indexes the jobs of a table that was just opened. Each running job gets a new lease that lasts until `expiresAtMs`. */
  constructor(table: JobTable, wallMs: number, expiresAtMs: number) {
    this.#table = table;
    this.schedule.advance(wallMs);
    undoSecondStarts(table);
    table.visit((job) => {
      if (job.lease !== undefined) job.lease.expiresAtMs = expiresAtMs;
    });
    for (const page of table.pages()) this.enterPage(page);
  }

  /** Returns the job with this ID. The caller must have loaded every page that may have it. */
  withId(id: string): Job | undefined {
    if (id === '') return undefined;
    const job = this.ids.get(id);
    assert(job !== undefined || this.#table.evictedIds.slotsOf(id).length === 0, 'an ID was used before it was loaded');
    return job;
  }

  /** Indexes the given jobs and summary of a page, which have just come into memory. */
  enterPage({ jobs, summary }: Pick<TablePage, 'jobs' | 'summary'>): void {
    for (const job of jobs) this.#enter(job);
    if (summary === undefined) return;
    for (const standIn of summary.standIns) this.schedule.add(standIn);
    this.#countEvicted(summary, 1);
  }

  /** Removes the given jobs and summary of a page from the indexes, before they leave memory. */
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

  /** Returns the stand-in of a page whose unlisted jobs may include an earlier one with this job's key. */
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
    const { state } = job;
    if (state !== jobState.finished) {
      this.unfinishedBytes += sign * bytesOfJob(job);
    } else if (!isTombstone(job)) {
      this.rememberedCount += sign;
      this.loadedRememberedCount += sign;
      this.rememberedBytes += sign * bytesOfJob(job);
    }
    if (state === jobState.dead) this.deadCount += sign;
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
 * Repairs a key that has two started jobs. A large change spans several batches, so a failover can keep the start of a job and
 * lose the end of the previous job with that key. No worker has received the later job, because its change was never fully
 * committed, so it goes back to waiting for its key.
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
  // A running job is never evicted, so a stand-in cannot be the job whose start has to be undone.
  if (isStandIn(job) !== isStandIn(rival)) return isStandIn(job);
  return job.attempt === rival.attempt ? isOlder(job, rival) : job.attempt > rival.attempt;
}
