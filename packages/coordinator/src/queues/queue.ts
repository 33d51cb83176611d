/**
 * The rules of one queue: leases, attempts, backoff, duplicates, cancellation and limits.
 *
 * Unlike groups, a queue changes in memory first and is stored afterwards, one record per changed page. The caller must
 * therefore commit `table.changes()` before it reveals anything, and a change that could not be stored stays pending.
 *
 * The calls that add, cancel, retry or drop jobs throw a PageFault if they need an evicted page. Polls and `advance` never do.
 */

import { jobErrorLengthMax, occurrenceOf } from '@fleetmq/shared';
import { jobPriorityLevelsMax, LimitExceeded } from '@fleetmq/shared/internal';
import { CancelledIds } from './cancelled-ids.ts';
import { Capacity } from './capacity.ts';
import { backoffMsOf, limitWait } from './delays.ts';
import { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { keptShare } from './memory.ts';
import { isOlder, rankOf } from './order.ts';
import { Paging } from './paging.ts';
import { RateWindow } from './rate-window.ts';
import { dropJobs, expireJobs } from './removal.ts';
import { type JobResult, Results } from './results.ts';
import type { Schedule } from './schedule.ts';
import { Tally } from './tally.ts';
import { Timetable } from './timetable.ts';
import { UpdatedValues } from './updated-values.ts';
import {
  attemptsOf,
  createJob,
  defaultQueueLimits,
  isFinished,
  isSuspect,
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
  /** For a running job. Empty keeps the last one. */
  readonly progress?: string;
  /** For a running job: its new value, and the request that carries it. */
  readonly update?: { readonly value: Uint8Array; readonly requestId: number } | undefined;
  /** For a postponed job. */
  readonly holdsQueue?: boolean;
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
  readonly capacity: Capacity;
  readonly tally: Tally;
  readonly values: UpdatedValues;
  readonly paging: Paging;
  /** No job is leased while this is above 0. */
  suspensions = 0;
  /** The IDs that were forgotten early, and the progress that was not kept, at a limit. The caller resets them. */
  evictedIdCount = 0;
  droppedProgressCount = 0;
  readonly #limits: QueueLimits;
  readonly #onEvent: OnEvent;
  /** From the last `advance`. */
  #moment: QueueMoment;
  /** The stand-ins at which the last `advance` stopped removing expired jobs. */
  #expiredStandIns: readonly Job[] = [];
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
    this.values = new UpdatedValues(table);
    this.paging = new Paging(table, this.index, this.#limits);
    this.capacity = new Capacity(table, this.index, this.values, this.#limits, () => this.#moment);
    this.tally = new Tally(table, moment.nowMs);
    // A restore or a failover can end the attempt of a replaced job.
    const replaced: Job[] = [];
    table.visit((job) => void (job.isReplaced && replaced.push(job)));
    for (const job of replaced) this.#discardIfReplaced(job);
  }

  /** @deprecated Use `index.workers`. */
  get workers(): Map<string, Set<Job>> {
    return this.index.workers;
  }

  /** Describes the limit that stops the queue from reading or leasing more jobs, if it has reached one. */
  get limitReached(): string | undefined {
    return this.capacity.readLimit ?? this.capacity.leaseLimit;
  }

  /** Returns when jobs start again, if a postponed job holds the queue. */
  get heldUntilMs(): number | undefined {
    return this.isHeld ? [...this.index.holders].reduce((last, { dueMs }) => Math.max(last, dueMs), 0) : undefined;
  }

  get isHeld(): boolean {
    for (const job of this.index.holders) {
      if (!this.schedule.isDue(job)) return true;
      this.index.holders.delete(job);
    }
    return false;
  }

  /** Returns the stand-ins whose pages must be loaded because time has passed. */
  dueStandIns(): Job[] {
    const overdue = this.schedule.overdue.first;
    const expired = this.#expiredStandIns.filter(({ heap }) => heap !== undefined);
    return overdue !== undefined && this.capacity.loadsOverdue ? [overdue, ...expired] : expired;
  }

  /** Whether the partition should be read further. */
  wantsJobs(partition: number, partitionCount: number): boolean {
    const { capacity } = this;
    const hasRoom = !capacity.isLookAheadFull(partition, partitionCount) || capacity.readsBacklog;
    return hasRoom && capacity.readLimit === undefined;
  }

  /** Adds a job that was read at or after the cursor. Returns undefined if it is cancelled or a duplicate. */
  add(fields: NewJob, wallMs: () => number = () => this.#moment.wallMs): Job | undefined {
    this.table.requirePage(fields);
    const known = this.index.withId(fields.id);
    const occurrence = fields.id === '' ? undefined : occurrenceOf(fields.id);
    // A leader whose clock is ahead must not make the schedule skip occurrences.
    if (occurrence !== undefined) this.timetable.onAdded(occurrence, Math.min(fields.addedMs, wallMs()));
    const job = createJob(fields);
    const tombstone = this.index.tombstones.size === 0 ? undefined : this.table.get(fields);
    if (tombstone?.addedMs === fields.addedMs || this.cancelledIds.covers(fields)) {
      this.#keep(job, 'cancelled', this.#moment);
      if (tombstone === undefined) this.#onEvent('duplicate', job);
      // Cancelling a replacement must not bring back the job that it replaced.
      if (fields.ifPending === 'replace' && known !== undefined && isOlder(known, job)) this.#supersede(known, fields);
      return undefined;
    }
    // The log has lost the cancelled job, and this is another one.
    if (tombstone !== undefined) this.index.delete(tombstone);
    if (fields.maxWaitMs !== undefined) limitWait(job, fields.maxWaitMs, known);
    if (known !== undefined && this.originalOf(fields) === undefined) this.#supersede(known, fields);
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
  originalOf({ id, addedMs, ifPending }: NewJob): Job | undefined {
    const known = this.index.withId(id);
    if (known === undefined) return undefined;
    if (ifPending !== undefined) return ifPending === 'keep' && known.state === 'available' ? known : undefined;
    const { deduplicationMs, keepDeadMs } = this.#moment.settings;
    const keptMs =
      known.state === 'acknowledged' ? deduplicationMs : known.state === 'archived' ? keepDeadMs : undefined;
    return keptMs !== undefined && known.dueMs + keptMs <= addedMs ? undefined : known;
  }

  /** Frees the ID of a job for a newer one. */
  #supersede(known: Job, { ifPending }: NewJob): void {
    if (this.#canBeReplacedNow(known)) this.discard(known, this.#moment.settings.keepResultsMs > 0);
    else if (known.state === 'acknowledged' || ifPending === undefined) this.index.delete(known);
    else {
      this.index.remove(known);
      known.id = '';
      if (ifPending === 'replace') known.isReplaced = true;
      this.index.update(known);
    }
  }

  /** Drops the unfinished jobs in this range of offsets, whose records no longer exist, and returns their number. */
  drop(partition: number, startOffset: number, endOffset: number): number {
    // A remembered ID outlives its record, unless a new record may take its offset.
    const forgetsIds = endOffset === Number.POSITIVE_INFINITY;
    return dropJobs(this.table, this.index, { partition, startOffset, endOffset }, forgetsIds);
  }

  /** Like `drop`, for all jobs below this offset, but also frees the IDs of the completed ones. */
  purge(partition: number, endOffset: number): void {
    dropJobs(this.table, this.index, { partition, startOffset: 0, endOffset }, true);
  }

  /** Applies what has happened because time has passed. */
  advance(moment: QueueMoment): void {
    const { running } = this.schedule;
    this.schedule.advance(moment.wallMs);
    while ((running.first?.lease?.expiresAtMs ?? Number.POSITIVE_INFINITY) <= moment.nowMs) {
      this.#expire(running.first as Job, moment);
    }
    this.#moment = moment;
    for (const job of [...this.index.holders]) this.#discardIfReplaced(job);
    this.results.advance(moment);
    const { evictedIdCount, standIns } = expireJobs(
      this.index,
      this.#limits,
      moment,
      moment.hasJobUpdates ? this.results.bytes : 0,
    );
    this.evictedIdCount += evictedIdCount;
    this.#expiredStandIns = standIns;
    // At a limit, jobs must not wait for others that cannot be read or loaded.
    const isLimited = this.capacity.readLimit !== undefined || this.capacity.backlogLimit !== undefined;
    this.schedule.unreadFromMs = isLimited ? [] : (moment.unreadFromMs ?? []);
    this.schedule.awaitsOverdue = this.schedule.overdue.size === 0 || this.capacity.loadsOverdue;
  }

  /** Ends the leases of a worker that is presumed dead, as if they had run out, and returns their number. */
  expireWorker(workerId: string, moment: QueueMoment): number {
    const jobs = [...(this.index.workers.get(workerId) ?? [])];
    for (const job of jobs) this.#expire(job, moment);
    return jobs.length;
  }

  /** Returns false if the worker does not hold that lease, or the job is cancelled. */
  report(workerId: string, report: JobReport, moment: QueueMoment): boolean {
    const job = this.table.getLoaded(report);
    // An evicted job is not running.
    if (job === undefined && this.table.isUnfinished(report)) return false;
    if (job === undefined || job.state === 'acknowledged') {
      const isCancelled = this.results.get(report, moment)?.kind === 'cancelled';
      return report.outcome === 'completed' && !isCancelled && report.offset < this.table.cursor(report.partition);
    }
    if (job.lease?.workerId !== workerId || job.lease.requestId !== report.leaseRequestId) return false;
    if (job.isCancelled) {
      if (report.outcome !== 'running') this.#finish(job, moment);
      return false;
    }
    if (report.update !== undefined) this.values.set(job, report.update.value, report.update.requestId);
    if (report.outcome === 'running') this.#extend(job, moment, report.progress);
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
    const { schedule } = this;
    return [schedule.suspects.first, ...schedule.runnable.map((_, partition) => schedule.nextOf(partition))].flatMap(
      (job) => job ?? [],
    );
  }

  /** Returns how many jobs could start now. */
  readyCount(moment: QueueMoment): number {
    return Math.min(this.schedule.runnableCount, this.#allowance(moment));
  }

  /**
   * Leases up to `wanted` jobs by priority, and from the partitions in turn. A worker holds at most one suspect. A job whose record
   * or page `isLoading` holds up those with a lower priority.
   */
  lease(
    { workerId, requestId }: Lessee,
    wanted: number,
    moment: QueueMoment,
    sizeOf: SizeOfJob,
    isLoading: (job: Job) => boolean = () => false,
  ): Job[] {
    const { schedule } = this;
    const { suspects, runnable } = schedule;
    const jobs: Job[] = [];
    const jobsMax = Math.min(wanted, this.#allowance(moment));
    let bytes = 0;
    const take = (job: Job | undefined, rank: number): boolean => {
      if (job === undefined || jobs.length >= jobsMax || rankOf(job) > rank || job.standsFor) return false;
      const size = sizeOf(job);
      if (size === undefined || (bytes > 0 && bytes + size > jobResponseBytes)) return false;
      bytes += size + job.error.length + (this.values.get(job)?.length ?? 0);
      schedule.onStart(job);
      this.index.remove(job);
      job.state = 'acquired';
      job.attempt++;
      job.holdsQueue &&= false;
      job.lease = { workerId, requestId, expiresAtMs: moment.nowMs + moment.settings.leaseMs };
      this.index.update(job);
      jobs.push(job);
      return true;
    };
    let takesSuspect = suspects.size > 0 && ![...(this.index.workers.get(workerId) ?? [])].some(isSuspect);
    for (let rank = moment.settings.priorityLevels ? 1 : jobPriorityLevelsMax; rank <= jobPriorityLevelsMax; rank++) {
      if (takesSuspect && take(suspects.first, rank)) takesSuspect = false;
      for (let misses = 0; misses < runnable.length && jobs.length < jobsMax; ) {
        this.#turn = (this.#turn + 1) % runnable.length;
        misses = take(schedule.nextOf(this.#turn), rank) ? 0 : misses + 1;
      }
      const holdsUp = (job: Job): boolean => job.heap !== suspects && rankOf(job) <= rank && isLoading(job);
      if (rank < jobPriorityLevelsMax && this.nextJobs().some(holdsUp)) break;
    }
    this.rate.record(jobs.length, moment);
    return jobs;
  }

  #allowance(moment: QueueMoment): number {
    if (moment.settings.isPaused || this.suspensions > 0 || this.isHeld) return 0;
    return Math.min(this.capacity.freeSlots, this.rate.allowance(moment));
  }

  /** Gives a dead job all its attempts again, or makes a delayed job due. Returns false for any other, or a replaced one. */
  retry(position: JobPosition, { wallMs }: QueueMoment): boolean {
    const job = this.table.get(position);
    if (job === undefined || (job.state !== 'archived' && job.heap !== this.schedule.delayed)) return false;
    if (job.isReplaced) return false;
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
    job.holdsQueue &&= false;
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
    this.table.requirePage(fields);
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

  /** Deletes the tombstones and the updated values that no coordinator needs any more. */
  sweep(): void {
    this.values.sweep();
    this.cancelledIds.sweep();
    for (const job of this.index.tombstones) if (!this.table.mayBeRead(job)) this.index.delete(job);
  }

  #extend(job: Job, { nowMs, settings }: QueueMoment, progress = ''): void {
    const { running } = this.schedule;
    const lease = job.lease as Lease;
    running.remove(job);
    lease.expiresAtMs = nowMs + settings.leaseMs;
    running.push(job);
    if (progress === '') return;
    const others = this.index.progressLength - (lease.progress?.length ?? 0);
    const fits = others + progress.length <= this.#extraTextMax;
    lease.progress = fits ? progress : '';
    this.index.progressLength = others + lease.progress.length;
    if (!fits) this.droppedProgressCount++;
  }

  get #extraTextMax(): number {
    return (keptShare(this.#limits) * this.#limits.textMax) / 4;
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
    this.tally.completed++;
    this.#onEvent('completed', job);
    this.#finish(job, moment);
  }

  #keep(
    job: Job,
    kind: JobResult['kind'],
    { wallMs, settings, hasJobOptions }: QueueMoment,
    bytes: Uint8Array = noBytes,
    original?: JobPosition,
  ): void {
    const isNotice = kind === 'cancelled' || (kind === 'duplicate' && hasJobOptions);
    if (settings.keepResultsMs === 0 && !isNotice) return;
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
    this.#afterAttempt(job);
  }

  #fail(job: Job, report: JobReport, { wallMs, settings }: QueueMoment): void {
    const { outcome, error, stack = '' } = report;
    const failures = attemptsOf(job) - job.expirations;
    const doublings = outcome === 'postponed' ? (job.postponements ?? 0) : failures - 1;
    const delayMs = Math.ceil(
      report.retryAfterMs ?? backoffMsOf(job, doublings, settings) * (1 - (report.jitter ?? 0)),
    );
    if (outcome !== 'postponed') this.tally.failed++;
    this.#onEvent(outcome === 'postponed' ? outcome : 'failed', job);
    this.#endLease(job);
    job.error = error.slice(0, jobErrorLengthMax).toWellFormed();
    // `wallMs` is rounded down.
    job.dueMs = delayMs === 0 ? wallMs : wallMs + delayMs + 1;
    if (outcome === 'postponed') job.postponements = doublings + 1;
    else if (outcome === 'rejected' || failures >= (job.attemptsMax ?? settings.attempts))
      this.#archive(job, wallMs, stack);
    if (outcome === 'postponed' && report.holdsQueue) job.holdsQueue = true;
    this.#afterAttempt(job);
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
    if (isSuspect(job) && attemptsOf(job) >= (job.attemptsMax ?? settings.attempts)) this.#archive(job, wallMs);
    job.expirations++;
    this.#afterAttempt(job);
  }

  #afterAttempt(job: Job): void {
    this.index.update(job);
    this.#discardIfReplaced(job);
  }

  /** A retry of a replaced job would write its older value last. */
  #discardIfReplaced(job: Job): void {
    if (job.isReplaced && this.#canBeReplacedNow(job)) this.discard(job, this.#moment.settings.keepResultsMs > 0);
  }

  /** A job that holds the queue stays until the hold ends. */
  #canBeReplacedNow(job: Job): boolean {
    const isHolding = job.holdsQueue === true && !this.schedule.isDue(job);
    return job.state === 'available' && !isHolding;
  }

  #archive(job: Job, wallMs: number, stack = ''): void {
    if (this.#moment.hasJobUpdates || this.index.stackLength < this.#extraTextMax) job.stack = stack;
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
