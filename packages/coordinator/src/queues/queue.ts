/**
 * The rules of one queue: which jobs it admits, replaces, cancels and leases. attempts.ts decides what becomes of a leased job.
 *
 * Unlike groups, a queue changes in memory first and is stored afterwards, one record per changed page. The caller must
 * therefore commit `table.changes()` before it reveals anything, and a change that could not be stored stays pending.
 *
 * The calls that add, cancel, retry or drop jobs throw a PageFault if they need an evicted page. Polls and `advance` never do.
 */

import { occurrenceOf } from '@fleetmq/shared';
import { jobPriorityLevelsMax, LimitExceeded } from '@fleetmq/shared/internal';
import { Attempts, type JobReport, type OnEvent } from './attempts.ts';
import { CancelledIds } from './cancelled-ids.ts';
import { Capacity } from './capacity.ts';
import { limitWait } from './delays.ts';
import { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import { isBackdated, isOlder, placeBehind, rankOf } from './order.ts';
import { Paging } from './paging.ts';
import { RateWindow } from './rate-window.ts';
import { dropJobs, expireJobs, nextExpiryMsOf } from './removal.ts';
import { Results } from './results.ts';
import { SameTimes } from './same-times.ts';
import type { Schedule } from './schedule.ts';
import { Tally } from './tally.ts';
import { Timetable } from './timetable.ts';
import { UpdatedValues } from './updated-values.ts';
import {
  createJob,
  defaultQueueLimits,
  isFinished,
  isSuspect,
  type Job,
  type JobPosition,
  type Lessee,
  type NewJob,
  type QueueLimits,
  type QueueMoment,
} from './values.ts';

/** Returns the size of the job's record, or undefined if the record is not in memory and the job cannot be sent yet. */
export type SizeOfJob = (job: Job) => number | undefined;

/** A deposed coordinator may extend leases for this long, so its successor adds it to those that it finds. */
export const queueLeaderLeaseMs = 1_000;
/** Only the first job of a response may exceed this. */
export const jobResponseBytes = 1_048_576;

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
  readonly #attempts: Attempts;
  readonly #sameTimes: SameTimes;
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
    this.#sameTimes = new SameTimes(table, this.#limits);
    this.#attempts = new Attempts({
      index: this.index,
      results: this.results,
      values: this.values,
      tally: this.tally,
      limits: this.#limits,
      hasJobUpdates: () => this.#moment.hasJobUpdates === true,
      onEvent,
      onProgressDropped: () => this.droppedProgressCount++,
      onUnfinished: (job) => this.#discardIfReplaced(job),
    });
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
    const job = createJob(fields);
    this.#sameTimes.align(job);
    if (job.key !== 0 && isBackdated(job)) this.#requireOverduePages();
    this.table.requirePage(fields);
    const known = this.index.withId(fields.id);
    const occurrence = fields.id === '' ? undefined : occurrenceOf(fields.id);
    // A leader whose clock is ahead must not make the schedule skip occurrences.
    if (occurrence !== undefined) this.timetable.onAdded(occurrence, Math.min(fields.addedMs, wallMs()));
    const tombstone = this.index.tombstones.size === 0 ? undefined : this.table.get(fields);
    if (tombstone?.addedMs === fields.addedMs || this.cancelledIds.covers(fields)) {
      this.results.keep(job, 'cancelled', this.#moment);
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
      this.results.keep(job, 'duplicate', this.#moment, undefined, {
        partition: known.partition,
        offset: known.offset,
      });
      this.#onEvent('duplicate', job);
      return undefined;
    }
    const barrier = isBackdated(job) ? this.schedule.barrierOf(job.key) : undefined;
    if (barrier !== undefined) placeBehind(job, barrier);
    this.#sameTimes.remember(job);
    this.index.add(job);
    if (job.state === 'archived') this.#onEvent('dead', job);
    return job;
  }

  /** Throws a PageFault while an overdue page may hide the barrier of a key. */
  #requireOverduePages(): void {
    const overdue = this.schedule.overdue.first;
    if (overdue !== undefined && this.capacity.loadsOverdue) this.table.requirePage(overdue);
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
      this.#attempts.expire(running.first as Job, moment);
    }
    this.#moment = moment;
    for (const job of [...this.index.holders]) this.#discardIfReplaced(job);
    this.results.advance(moment);
    this.#sameTimes.expire(this.schedule);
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

  /** Returns the wall-clock time at which a dead job, an ID or a result next expires. It may be infinite, or have passed. */
  nextExpiryMs({ settings }: QueueMoment): number {
    return Math.min(nextExpiryMsOf(this.index, settings), this.results.nextExpiryMs(settings));
  }

  /** Gives every running job a fresh lease. Call this after a time in which no worker could reach the coordinator. */
  renewLeases(moment: QueueMoment): void {
    for (const jobs of this.index.workers.values()) for (const job of jobs) this.#attempts.extend(job, moment);
  }

  /** Ends the leases of a worker that is presumed dead, as if they had run out, and returns their number. */
  expireWorker(workerId: string, moment: QueueMoment): number {
    const jobs = [...(this.index.workers.get(workerId) ?? [])];
    for (const job of jobs) this.#attempts.expire(job, moment);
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
    return this.#attempts.report(job, workerId, report, moment);
  }

  /** Returns the jobs that an earlier try of this request has leased, with fresh leases. */
  leasedTo({ workerId, requestId }: Lessee, moment: QueueMoment): Job[] {
    const jobs: Job[] = [];
    for (const job of this.index.workers.get(workerId) ?? [])
      if (job.lease?.requestId === requestId && !job.isCancelled) jobs.push(job);
    for (const job of jobs) this.#attempts.extend(job, moment);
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
    lessee: Lessee,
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
      this.#attempts.start(job, lessee, moment);
      jobs.push(job);
      return true;
    };
    let takesSuspect = suspects.size > 0 && ![...(this.index.workers.get(lessee.workerId) ?? [])].some(isSuspect);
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

  /** Gives a dead job all its attempts again, or promotes a delayed job. Returns false for any other, or a replaced one. */
  retry(position: JobPosition, { wallMs }: QueueMoment): boolean {
    const job = this.table.get(position);
    if (job === undefined || (job.state !== 'archived' && job.heap !== this.schedule.delayed)) return false;
    if (job.isReplaced) return false;
    this.index.remove(job);
    if (job.state === 'archived') [job.attempt, job.expirations, job.postponements, job.stack] = [0, 0, 0, ''];
    else job.isPromoted = true;
    job.state = 'available';
    job.dueMs = wallMs;
    this.index.update(job);
    return true;
  }

  /** Cancels a job that has been read, and frees its ID. Returns false if it is finished. */
  discard(position: JobPosition, keepsResult = true): boolean {
    const job = this.table.get(position);
    if (job === undefined || isFinished(job)) return false;
    if (keepsResult) this.results.keep(job, 'cancelled', this.#moment);
    this.#onEvent('cancelled', job);
    this.index.remove(job);
    if (occurrenceOf(job.id) === undefined) job.id = '';
    job.isCancelled = true;
    job.holdsQueue &&= false;
    this.index.update(job);
    if (job.lease === undefined) this.#attempts.finish(job, this.#moment);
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

  /** A retry of a replaced job would write its older value last. */
  #discardIfReplaced(job: Job): void {
    if (job.isReplaced && this.#canBeReplacedNow(job)) this.discard(job, this.#moment.settings.keepResultsMs > 0);
  }

  /** A job that holds the queue stays until the hold ends. */
  #canBeReplacedNow(job: Job): boolean {
    const isHolding = job.holdsQueue === true && !this.schedule.isDue(job);
    return job.state === 'available' && !isHolding;
  }
}
