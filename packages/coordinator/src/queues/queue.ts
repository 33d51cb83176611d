/**
 * The rules of one queue: leases, attempts, backoff, duplicates, cancellation and limits.
 *
 * Unlike groups, a queue changes in memory first and is stored afterwards, one record per changed page. The caller must
 * therefore commit `table.changes()` before it reveals anything, and a change that could not be stored stays pending.
 */

import { jobErrorLengthMax, occurrenceOf } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';
import { CancelledIds } from './cancelled-ids.ts';
import type { Heap } from './heap.ts';
import { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { keptShare, rememberedBytesMax } from './memory.ts';
import { RateWindow } from './rate-window.ts';
import { type JobResult, Results } from './results.ts';
import { isSuspect, type Schedule } from './schedule.ts';
import { Timetable } from './timetable.ts';
import {
  attemptsOf,
  createJob,
  defaultQueueLimits,
  isFinished,
  type Job,
  type JobPosition,
  type Lease,
  type Lessee,
  type NewJob,
  type QueueLimits,
  type QueueMoment,
} from './values.ts';

export interface JobReport extends JobPosition {
  readonly leaseRequestId: number;
  readonly outcome: 'running' | 'completed' | 'failed' | 'postponed' | 'rejected' | 'released';
  readonly error: string;
  /** Replaces the backoff. */
  readonly retryAfterMs: number | undefined;
  /** The fraction by which the backoff is shortened. */
  readonly jitter?: number;
  readonly stack?: string;
  /** If a completed job has none, `error` may say why. */
  readonly result?: Uint8Array | undefined;
}

export const jobEvents = [
  'completed',
  'failed',
  'postponed',
  'released',
  'expired',
  'dead',
  'cancelled',
  'duplicate',
] as const;
export type JobEvent = (typeof jobEvents)[number];
type OnEvent = (event: JobEvent, job: JobPosition) => void;

/** Returns the size of the job's record, or undefined if the record is not in memory and the job cannot be sent yet. */
export type SizeOfJob = (job: Job) => number | undefined;

/** A deposed coordinator may extend leases for this long, so its successor adds it to those that it finds. */
export const queueLeaderLeaseMs = 1_000;
/** Only the first job of a response may exceed this. */
export const jobResponseBytes = 1_048_576;
/** The ID of a scheduled job must outlast only the appends that were in flight when the job was read. */
const occurrenceMemoryMs = 600_000;
const noBytes = new Uint8Array(0);

export class Queue {
  readonly table: JobTable;
  readonly index: JobIndex;
  readonly schedule: Schedule;
  readonly rate: RateWindow;
  readonly results: Results;
  readonly timetable: Timetable;
  readonly cancelledIds: CancelledIds;
  /** The IDs that were forgotten early, at a limit. The caller resets it. */
  evictedIdCount = 0;
  readonly #limits: QueueLimits;
  readonly #onEvent: OnEvent;
  /** From the last `advance`. */
  #moment: QueueMoment;
  /** The partition whose turn it is. */
  #turn = 0;

  constructor(table: JobTable, limits: Partial<QueueLimits>, moment: QueueMoment, onEvent: OnEvent) {
    this.table = table;
    this.#limits = { ...defaultQueueLimits, ...limits };
    this.#onEvent = onEvent;
    this.#moment = moment;
    this.index = new JobIndex(table, moment.wallMs, moment.nowMs + moment.settings.leaseMs + queueLeaderLeaseMs);
    this.schedule = this.index.schedule;
    this.rate = new RateWindow(table);
    this.results = new Results(table, this.#limits);
    this.timetable = new Timetable(table);
    this.cancelledIds = new CancelledIds(table);
  }

  /** @deprecated Use `index.workers`. */
  get workers(): Map<string, Set<Job>> {
    return this.index.workers;
  }

  /** Describes the limit that stops the queue from reading or leasing more jobs, if it has reached one. */
  get limitReached(): string | undefined {
    const { runningMax } = this.#limits;
    const isBusy = this.schedule.running.size >= runningMax;
    return this.#readLimit() ?? (isBusy ? `no more jobs are leased while ${runningMax} are running` : undefined);
  }

  /** Whether the partition should be read further. */
  wantsJobs(partition: number, partitionCount: number): boolean {
    const runnable = this.schedule.runnable[partition]?.size ?? 0;
    return runnable < this.#limits.runnableMax / partitionCount && this.#readLimit() === undefined;
  }

  #readLimit(): string | undefined {
    const { delayed, dead, blockedCount } = this.schedule;
    const { parkedMax, blockedMax, textMax, memoryBytes = Number.POSITIVE_INFINITY } = this.#limits;
    const advice = 'new jobs are kept but not read until some have run or are discarded';
    if (delayed.size + dead.size >= parkedMax) return `${parkedMax} jobs are delayed or dead: ${advice}`;
    if (this.index.unfinishedBytes >= memoryBytes)
      return `the jobs take ${memoryBytes} bytes of memory (see queues.memory-bytes): ${advice}`;
    if (blockedCount >= blockedMax) return `${blockedMax} jobs wait for their keys: ${advice}`;
    return this.index.textLength >= textMax
      ? `the jobs' errors and IDs have ${textMax} characters: ${advice}`
      : undefined;
  }

  /** Adds a job that was read at or after the cursor. Returns undefined if it is cancelled or a duplicate. */
  add(fields: NewJob, wallMs: () => number = () => this.#moment.wallMs): Job | undefined {
    const occurrence = fields.id === '' ? undefined : occurrenceOf(fields.id);
    // A leader whose clock is ahead must not make the schedule skip occurrences.
    if (occurrence !== undefined) this.timetable.onAdded(occurrence, Math.min(fields.addedMs, wallMs()));
    const job = createJob(fields);
    const tombstone = this.index.tombstones.size === 0 ? undefined : this.table.get(fields);
    if (tombstone?.addedMs === fields.addedMs || this.cancelledIds.covers(fields)) {
      this.#keep(job, 'cancelled', this.#moment);
      if (tombstone === undefined) this.#onEvent('duplicate', job);
      return undefined;
    }
    // The log has lost the cancelled job, and this is another one.
    if (tombstone !== undefined) this.index.delete(tombstone);
    const known = this.index.ids.get(fields.id);
    if (known !== undefined && this.originalOf(fields) === undefined) this.index.delete(known);
    else if (known !== undefined) {
      this.#keep(job, 'duplicate', this.#moment, noBytes, { partition: known.partition, offset: known.offset });
      this.#onEvent('duplicate', job);
      return undefined;
    }
    this.index.add(job);
    if (job.state === 'archived') this.#onEvent('dead', job);
    return job;
  }

  /** Returns the job for which this one would be dropped as a duplicate. */
  originalOf({ id, addedMs }: NewJob): Job | undefined {
    const known = this.index.ids.get(id);
    const isForgotten =
      known?.state === 'acknowledged' && known.dueMs + this.#moment.settings.deduplicationMs <= addedMs;
    return isForgotten ? undefined : known;
  }

  /** Drops the unfinished jobs in this range of offsets, whose records no longer exist, and returns their number. */
  drop(partition: number, startOffset: number, endOffset: number): number {
    const gone: Job[] = [];
    for (const job of this.table.from({ partition, offset: startOffset })) {
      if (job.offset >= endOffset) break;
      // A remembered ID outlives its record, unless a new record may take its offset.
      if (job.state !== 'acknowledged' || endOffset === Number.POSITIVE_INFINITY) gone.push(job);
    }
    for (const job of gone) this.index.delete(job);
    return gone.length;
  }

  /** Applies what has happened because time has passed. */
  advance(moment: QueueMoment): void {
    const { running, remembered } = this.schedule;
    this.schedule.advance(moment.wallMs);
    while ((running.first?.lease?.expiresAtMs ?? Number.POSITIVE_INFINITY) <= moment.nowMs) {
      this.#expire(running.first as Job, moment);
    }
    this.#moment = moment;
    this.results.advance(moment);
    // An ID must outlast its duplicates that are still in the backlog.
    const forgottenMs = Math.min(moment.wallMs, moment.readUpToMs ?? moment.wallMs) - moment.settings.deduplicationMs;
    while ((remembered.first?.dueMs ?? Number.NaN) <= forgottenMs) this.index.delete(remembered.first as Job);
    const bytesMax = rememberedBytesMax(this.#limits, this.index.unfinishedBytes);
    while (remembered.size > this.#limits.rememberedMax || this.index.rememberedBytes > bytesMax) {
      this.evictedIdCount++;
      this.index.delete(remembered.first as Job);
    }
  }

  /** Ends the leases of a worker that is presumed dead, as if they had run out, and returns their number. */
  expireWorker(workerId: string, moment: QueueMoment): number {
    const jobs = [...(this.index.workers.get(workerId) ?? [])];
    for (const job of jobs) this.#expire(job, moment);
    return jobs.length;
  }

  /** Returns false if the worker does not hold that lease, or the job is cancelled. */
  report(workerId: string, report: JobReport, moment: QueueMoment): boolean {
    const job = this.table.get(report);
    if (job === undefined || job.state === 'acknowledged') {
      const isCancelled = this.results.get(report, moment)?.kind === 'cancelled';
      return report.outcome === 'completed' && !isCancelled && report.offset < this.table.cursor(report.partition);
    }
    if (job.lease?.workerId !== workerId || job.lease.requestId !== report.leaseRequestId) return false;
    if (job.isCancelled) {
      if (report.outcome !== 'running') this.#finish(job, moment);
      return false;
    }
    if (report.outcome === 'running') this.#extend(job, moment);
    else if (report.outcome === 'completed') this.#complete(job, report, moment);
    else if (report.outcome === 'released') this.#release(job);
    else this.#fail(job, report, moment);
    return true;
  }

  /** Returns the jobs that an earlier try of this request has leased, with fresh leases. */
  leasedTo({ workerId, requestId }: Lessee, moment: QueueMoment): Job[] {
    const jobs: Job[] = [];
    for (const job of this.index.workers.get(workerId) ?? [])
      if (job.lease?.requestId === requestId && !job.isCancelled) jobs.push(job);
    for (const job of jobs) this.#extend(job, moment);
    return jobs;
  }

  /** The jobs that would be leased next: at most one of each partition, and one suspect. */
  nextJobs(): Job[] {
    return [this.schedule.suspects, ...this.schedule.runnable].flatMap(({ first }) => first ?? []);
  }

  /** Returns how many jobs could start now. */
  readyCount(moment: QueueMoment): number {
    const { suspects, runnable } = this.schedule;
    const count = runnable.reduce((sum, { size }) => sum + size, suspects.size);
    return moment.settings.isPaused ? 0 : Math.min(count, this.rate.allowance(moment));
  }

  /** Leases up to `wanted` jobs, from the partitions in turn. A worker holds at most one suspect. */
  lease({ workerId, requestId }: Lessee, wanted: number, moment: QueueMoment, sizeOf: SizeOfJob): Job[] {
    const { suspects, runnable, running } = this.schedule;
    const jobs: Job[] = [];
    const jobsMax = moment.settings.isPaused ? 0 : Math.min(wanted, this.rate.allowance(moment));
    let bytes = 0;
    const take = ({ first: job }: Heap<Job>): boolean => {
      if (job === undefined || jobs.length >= jobsMax || running.size >= this.#limits.runningMax) return false;
      const size = sizeOf(job);
      if (size === undefined || (bytes > 0 && bytes + size > jobResponseBytes)) return false;
      bytes += size + job.error.length;
      this.index.remove(job);
      job.state = 'acquired';
      job.attempt++;
      job.lease = { workerId, requestId, expiresAtMs: moment.nowMs + moment.settings.leaseMs };
      this.index.update(job);
      jobs.push(job);
      return true;
    };
    if (suspects.size > 0 && ![...(this.index.workers.get(workerId) ?? [])].some(isSuspect)) take(suspects);
    for (let misses = 0; misses < runnable.length && jobs.length < jobsMax; ) {
      this.#turn = (this.#turn + 1) % runnable.length;
      misses = take(runnable[this.#turn] as Heap<Job>) ? 0 : misses + 1;
    }
    this.rate.record(jobs.length, moment);
    return jobs;
  }

  /** Gives a dead job all its attempts again, or makes a delayed job due. Returns false for any other. */
  retry(position: JobPosition, { wallMs }: QueueMoment): boolean {
    const job = this.table.get(position);
    if (job === undefined || (job.state !== 'archived' && job.heap !== this.schedule.delayed)) return false;
    this.index.remove(job);
    if (job.state === 'archived') [job.attempt, job.expirations, job.postponements, job.stack] = [0, 0, 0, ''];
    job.state = 'available';
    job.dueMs = wallMs;
    this.index.update(job);
    return true;
  }

  /** Cancels a job that has been read, and frees its ID. Returns false if it is finished. */
  discard(position: JobPosition, keepsResult = true): boolean {
    const job = this.table.get(position);
    if (job === undefined || isFinished(job)) return false;
    if (keepsResult) this.#keep(job, 'cancelled', this.#moment);
    this.#onEvent('cancelled', job);
    this.index.remove(job);
    if (occurrenceOf(job.id) === undefined) job.id = '';
    job.isCancelled = true;
    this.index.update(job);
    if (job.lease === undefined) this.#finish(job, this.#moment);
    return true;
  }

  /**
   * Like `discard`, for a job that may be unread, together with its duplicates below `endOffsets`. Throws LIMIT_EXCEEDED
   * once `share` of `tombstonesMax` is in use.
   */
  cancel(fields: NewJob, endOffsets: readonly number[], share = 1): boolean {
    const tombstonesMax = share * this.#limits.tombstonesMax;
    const { id } = fields;
    const isUnread = fields.offset >= this.table.cursor(fields.partition) && !this.table.get(fields);
    if (Math.max(isUnread ? this.index.tombstones.size : 0, id === '' ? 0 : this.cancelledIds.size) >= tombstonesMax) {
      const text = `${tombstonesMax} cancellations are waiting for the backlog: let workers finish it, or purge the queue`;
      throw new LimitExceeded(text, { retriable: false });
    }
    if (!isUnread && !this.discard(fields)) return false;
    this.cancelledIds.add(id, endOffsets);
    if (!isUnread) return true;
    const job = createJob({ ...fields, key: 0, id: '', error: '', dueMs: this.#moment.wallMs });
    [job.state, job.isCancelled] = ['acknowledged', true];
    this.index.add(job);
    this.#onEvent('cancelled', job);
    return true;
  }

  /** Deletes the tombstones that no coordinator needs any more. */
  sweep(): void {
    this.cancelledIds.sweep();
    for (const job of this.index.tombstones) if (!this.table.mayBeRead(job)) this.index.delete(job);
  }

  #extend(job: Job, { nowMs, settings }: QueueMoment): void {
    const { running } = this.schedule;
    running.remove(job);
    (job.lease as Lease).expiresAtMs = nowMs + settings.leaseMs;
    running.push(job);
  }

  #complete(job: Job, { result, error }: JobReport, moment: QueueMoment): void {
    if (result !== undefined) this.#keep(job, 'returned', moment, result);
    else
      this.#keep(
        job,
        'unreported',
        moment,
        error === '' ? noBytes : new TextEncoder().encode(error.slice(0, jobErrorLengthMax)),
      );
    this.#onEvent('completed', job);
    this.#finish(job, moment);
  }

  #keep(
    job: Job,
    kind: JobResult['kind'],
    { wallMs, settings }: QueueMoment,
    bytes: Uint8Array = noBytes,
    original?: JobPosition,
  ): void {
    if (settings.keepResultsMs === 0 && kind !== 'cancelled') return;
    const id = original === undefined ? job.id : '';
    const { partition, offset, addedMs } = job;
    this.results.add({
      partition,
      offset,
      addedMs,
      finishedMs: wallMs,
      kind,
      attempt: attemptsOf(job),
      original,
      id,
      bytes,
      ...(job.keyText && { keyText: job.keyText }),
    });
  }

  /** Forgets everything about a job except its ID. */
  #finish(job: Job, { wallMs, settings }: QueueMoment): void {
    if (job.id === '') {
      this.index.delete(job);
      return;
    }
    this.#endLease(job);
    job.state = 'acknowledged';
    job.dueMs = occurrenceOf(job.id) === undefined ? wallMs : wallMs + occurrenceMemoryMs - settings.deduplicationMs;
    job.error = '';
    job.stack &&= '';
    this.index.update(job);
  }

  #release(job: Job): void {
    this.#onEvent('released', job);
    this.#endLease(job);
    job.attempt--;
    this.index.update(job);
  }

  #fail(job: Job, report: JobReport, { wallMs, settings }: QueueMoment): void {
    const { outcome, error, retryAfterMs, jitter = 0, stack = '' } = report;
    const { attempts, backoffMs, backoffMaxMs } = settings;
    const failures = attemptsOf(job) - job.expirations;
    const doublings = outcome === 'postponed' ? (job.postponements ?? 0) : failures - 1;
    const doubledMs = Math.min(backoffMs * 2 ** Math.min(doublings, 32), Math.max(backoffMs, backoffMaxMs));
    const delayMs = Math.ceil(retryAfterMs ?? doubledMs * (1 - jitter));
    this.#onEvent(outcome === 'postponed' ? outcome : 'failed', job);
    this.#endLease(job);
    job.error = error.slice(0, jobErrorLengthMax).toWellFormed();
    // `wallMs` is rounded down.
    job.dueMs = delayMs === 0 ? wallMs : wallMs + delayMs + 1;
    if (outcome === 'postponed') job.postponements = doublings + 1;
    else if (outcome === 'rejected' || failures >= attempts) this.#archive(job, wallMs, stack);
    this.index.update(job);
  }

  /** Only a suspect can die of an expired lease, because any other job may have shared its worker with the culprit. */
  #expire(job: Job, moment: QueueMoment): void {
    if (job.isCancelled) {
      this.#finish(job, moment);
      return;
    }
    const { wallMs, settings } = moment;
    const { workerId } = job.lease as Lease;
    this.#onEvent('expired', job);
    this.#endLease(job);
    job.error = `the lease expired: worker ${workerId} crashed, lost its connection or blocked its event loop`;
    if (isSuspect(job) && attemptsOf(job) >= settings.attempts) this.#archive(job, wallMs);
    job.expirations++;
    this.index.update(job);
  }

  #archive(job: Job, wallMs: number, stack = ''): void {
    if (this.index.stackLength < (keptShare(this.#limits) * this.#limits.textMax) / 4) job.stack = stack;
    this.#onEvent('dead', job);
    job.state = 'archived';
    job.dueMs = wallMs;
  }

  /** Leaves the job out of the indexes, for the caller to finish the change. */
  #endLease(job: Job): void {
    this.index.remove(job);
    job.state = 'available';
    job.lease = undefined;
  }
}
