/**
 * The rules of one queue: which jobs it admits, replaces, cancels and leases. Start reading here. packages/coordinator/README.md
 * describes the subdirectories, and defines the terms that they use.
 *
 * Unlike a group, a queue changes in memory first, and is stored afterward with one record for each changed page. The caller must
 * therefore commit `table.changes()` before it sends any response. A change that could not be stored stays pending.
 *
 * To add, cancel, retry or drop jobs, a broker uses `operations`, which say what it must load first. Polls and `advance` never
 * need to load anything.
 */

import { LimitExceeded, occurrenceOf } from '@fleetmq/shared';
import { CancelledIds } from './ids/cancelled-ids.ts';
import { type SpillStep, spillIds } from './ids/id-spill.ts';
import { removeJob, wasRemovedBefore } from './ids/removed-ids.ts';
import { SpilledIds } from './ids/spilled-ids.ts';
import { Attempts, type JobReport, type OnEvent } from './jobs/attempts.ts';
import { limitWait } from './jobs/delays.ts';
import { dropJobs, Expiry } from './jobs/removal.ts';
import { Tally } from './jobs/tally.ts';
import { UpdatedValues } from './jobs/updated-values.ts';
import { Capacity } from './memory/capacity.ts';
import { Losses } from './memory/losses.ts';
import { QueueMemory } from './memory/queue-memory.ts';
import { Loads } from './paging/loads.ts';
import { Operations } from './paging/operations.ts';
import { Paging } from './paging/paging.ts';
import type { QueueSteps, SafeParts } from './paging/queue-steps.ts';
import { Timetable } from './recurring/timetable.ts';
import { Results } from './results/results.ts';
import { Countdowns } from './scheduling/countdowns.ts';
import { JobIndex } from './scheduling/job-index.ts';
import { Leasing, type SizeOfJob } from './scheduling/leasing.ts';
import { isBackdated, isOlder, placeBehind } from './scheduling/order.ts';
import { RateWindow } from './scheduling/rate-window.ts';
import { SameTimes } from './scheduling/same-times.ts';
import type { Scheduler } from './scheduling/scheduler.ts';
import type { JobTable } from './storage/job-table.ts';
import {
  createJob,
  defaultQueueLimits,
  isFinished,
  type Job,
  type JobPosition,
  jobState,
  type Lessee,
  type NewJob,
  type QueueLimits,
  type QueueMoment,
  type StandIn,
} from './values.ts';

/**
 * A coordinator that has been replaced may go on extending leases for this long, so the new one adds this to every lease that it
 * finds.
 */
export const queueLeaderLeaseMs = 1_000;
/** An append time that is further ahead than this comes from a wrong clock, and must not make every ID look expired. */
const appendSkewMs = 60_000;

/** The members of a queue that work whether or not jobs are evicted. A broker uses only these. */
export type SafeQueue = Omit<Queue, keyof QueueSteps | 'spilledIds'> & SafeParts;

export class Queue implements QueueSteps {
  readonly table: JobTable;
  readonly index: JobIndex;
  readonly schedule: Scheduler;
  readonly rate: RateWindow;
  readonly results: Results;
  readonly timetable: Timetable;
  readonly cancelledIds: CancelledIds;
  readonly capacity: Capacity;
  readonly tally: Tally;
  readonly values: UpdatedValues;
  readonly paging: Paging;
  readonly operations: Operations;
  readonly loads: Loads;
  readonly spilledIds: SpilledIds;
  readonly losses: Losses;
  readonly memory: QueueMemory;
  readonly countdowns: Countdowns;
  /** No job is leased while this is above 0. */
  suspensions = 0;
  /**
   * How many IDs were forgotten early, and how many progress updates were dropped, because of a limit. The caller resets these
   * counts.
   */
  evictedIdCount = 0;
  droppedProgressCount = 0;
  readonly #limits: QueueLimits;
  readonly #onEvent: OnEvent;
  readonly #attempts: Attempts;
  readonly #leasing: Leasing;
  readonly #sameTimes: SameTimes;
  readonly #expiry: Expiry;
  /** The time and the settings from the last `advance`. */
  #moment: QueueMoment;

  constructor(table: JobTable, limits: Partial<QueueLimits>, moment: QueueMoment, onEvent: OnEvent) {
    this.table = table;
    this.#limits = { ...defaultQueueLimits, ...limits };
    this.#onEvent = onEvent;
    this.#moment = moment;
    this.index = new JobIndex(table, moment.wallMs, moment.runningMs + moment.settings.leaseMs + queueLeaderLeaseMs);
    this.schedule = this.index.schedule;
    this.rate = new RateWindow(table);
    this.losses = new Losses(table);
    this.results = new Results(table, this.#limits, this.losses);
    this.spilledIds = new SpilledIds(table);
    this.timetable = new Timetable(table);
    this.cancelledIds = new CancelledIds(table);
    this.values = new UpdatedValues(table);
    this.paging = new Paging(table, this.index, this.#limits);
    this.countdowns = new Countdowns(table, this.index);
    this.#expiry = new Expiry(this, this.#limits);
    this.#sameTimes = new SameTimes(table, this.#limits, () => this.memory.grant.assuredBytes);
    this.memory = new QueueMemory(this, this.#sameTimes, this.#expiry, this.#limits, () => this.#moment);
    this.capacity = new Capacity(table, this.index, this.values, this.memory, this.#limits, () => this.#moment);
    this.operations = new Operations(this, this.#sameTimes);
    this.loads = new Loads(this, () => this.#moment);
    this.tally = new Tally(table, moment.nowMs);
    this.#attempts = new Attempts({
      index: this.index,
      results: this.results,
      values: this.values,
      tally: this.tally,
      limits: this.#limits,
      onEvent,
      onProgressDropped: () => this.droppedProgressCount++,
      onUnfinished: (job) => {
        this.countdowns.onReturned(job);
        this.#discardIfReplaced(job);
      },
    });
    this.#leasing = new Leasing(this.index, this.values, this.#attempts);
    // A restore or a failover can end the attempt of a replaced job.
    const replaced: Job[] = [];
    table.visit((job) => void (job.isReplaced && replaced.push(job)));
    for (const job of replaced) this.#discardIfReplaced(job);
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

  /** Returns the stand-ins whose pages must be loaded now, because their jobs have come due or have expired. */
  dueStandIns(): StandIn[] {
    const overdue = this.schedule.overdue.first as StandIn | undefined;
    const expired = this.#expiry.standIns.filter(({ heap }) => heap !== undefined);
    return overdue !== undefined && this.capacity.loadsOverdue ? [overdue, ...expired] : expired;
  }

  /** Whether the partition should be read further. */
  wantsJobs(partition: number, partitionCount: number): boolean {
    const { capacity } = this;
    const hasRoom = !capacity.isLookAheadFull(partition, partitionCount) || capacity.readsBacklog;
    return hasRoom && capacity.readLimit === undefined;
  }

  /** Admits a job that was read at or after the cursor. Returns undefined if it has been cancelled or is a duplicate. */
  add(fields: NewJob, wallMs: () => number = () => this.#moment.wallMs): Job | undefined {
    const job = createJob(fields);
    this.#sameTimes.align(job);
    this.table.requirePage(fields);
    const known = this.index.withId(fields.id) ?? this.spilledIds.find(fields.id);
    const occurrence = fields.id === '' ? undefined : occurrenceOf(fields.id);
    // If the partition leader's clock is ahead, its append time must not make the schedule skip occurrences.
    if (occurrence !== undefined) this.timetable.onAdded(occurrence, Math.min(fields.addedMs, wallMs()));
    const tombstone = this.index.tombstones.size === 0 ? undefined : this.table.get(fields);
    if (tombstone?.isErased && tombstone.addedMs === fields.addedMs) return undefined;
    if (tombstone?.addedMs === fields.addedMs || this.cancelledIds.covers(fields)) {
      this.results.keep(job, 'cancelled', this.#moment);
      if (tombstone === undefined) this.#onEvent('duplicate', job);
      // Cancelling a replacement must not bring back the job that it replaced.
      if (fields.ifPending === 'replace' && known !== undefined && isOlder(known, job)) this.#supersede(known, fields);
      return undefined;
    }
    // The tombstone has another append time, so the log has lost the cancelled job, and this one has reused its offset.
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
    if (fields.hasDelay) job.waitMs = Math.max(1, job.dueMs - job.addedMs);
    this.#sameTimes.remember(job, fields.dueMs);
    this.index.add(job);
    this.countdowns.onAdded(job);
    if (job.state === jobState.dead) this.#onEvent('dead', job);
    return job;
  }

  /** Returns the job that this one duplicates, or undefined if it is not a duplicate. */
  originalOf(fields: NewJob): Job | undefined {
    const { id, ifPending } = fields;
    const known = this.index.withId(id) ?? this.spilledIds.find(id);
    if (known === undefined || wasRemovedBefore(known, fields)) return undefined;
    if (ifPending !== undefined) return ifPending === 'keep' && known.state === jobState.pending ? known : undefined;
    const { wallMs, settings } = this.#moment;
    const { deduplicationMs, keepDeadMs } = settings;
    const isAppendAhead = known.dueMs <= wallMs && fields.addedMs > wallMs + appendSkewMs;
    const addedMs = isAppendAhead ? wallMs : fields.addedMs;
    const keptMs =
      known.state === jobState.finished ? deduplicationMs : known.state === jobState.dead ? keepDeadMs : undefined;
    return keptMs !== undefined && known.dueMs + keptMs <= addedMs ? undefined : known;
  }

  /**
   * Frees the ID of an older job for a new one. With `ifPending: 'replace'`, it also cancels the older job, now or after its
   * attempt.
   */
  #supersede(known: Job, { ifPending }: NewJob): void {
    if (ifPending === undefined) this.spilledIds.onExpired(known.id);
    else this.spilledIds.delete(known.id);
    if (known.heap === undefined) return;
    if (this.#canBeReplacedNow(known)) this.discard(known, this.#moment.settings.keepResultsMs > 0);
    else if (known.state === jobState.finished || ifPending === undefined) this.index.delete(known);
    else {
      this.index.remove(known);
      known.id = '';
      if (ifPending === 'replace') known.isReplaced = true;
      this.index.update(known);
    }
  }

  /** Drops the unfinished jobs in this range of offsets, whose records no longer exist, and returns their number. */
  drop(partition: number, startOffset: number, endOffset: number): number {
    // A finished job's ID is normally kept after its record is gone. A range without an end means that the log was truncated, so
    // new records will reuse those offsets.
    const forgetsIds = endOffset === Number.POSITIVE_INFINITY;
    if (forgetsIds) {
      this.countdowns.reset();
      this.spilledIds.dropFrom(partition, startOffset);
    }
    return dropJobs(this.table, this.index, { partition, startOffset, endOffset, forgetsIds });
  }

  /** Like `drop`, for all jobs below this offset, but also frees the IDs of the completed ones. */
  purge(partition: number, endOffset: number): void {
    this.spilledIds.dropBefore(partition, endOffset);
    if (endOffset > 0) this.losses.end('ids');
    dropJobs(this.table, this.index, { partition, startOffset: 0, endOffset, forgetsIds: true });
  }

  /** Applies everything that depends on time: delays and leases end, results and IDs expire, and memory limits are enforced. */
  advance(moment: QueueMoment): void {
    const { schedule } = this;
    schedule.advance(moment.wallMs);
    this.countdowns.advance(moment);
    for (let job = schedule.expiredAt(moment.runningMs); job !== undefined; job = schedule.expiredAt(moment.runningMs))
      this.#attempts.expire(job, moment);
    this.#moment = moment;
    for (const job of [...this.index.holders]) this.#discardIfReplaced(job);
    this.results.advance(moment);
    this.#sameTimes.expire(schedule);
    this.#expiry.advance(moment);
    const lostBefore = this.losses.counts.ids;
    this.memory.makeRoom();
    this.evictedIdCount += this.losses.counts.ids - lostBefore;
    this.losses.advance(moment);
    // A job normally waits for unread or evicted jobs that may be due before it. At a limit, those cannot be read, so it must not
    // wait.
    const isLimited = this.capacity.readLimit !== undefined || this.capacity.backlogLimit !== undefined;
    this.schedule.unreadFromMs = isLimited ? [] : (moment.unreadFromMs ?? []);
    this.schedule.awaitsOverdue = this.schedule.overdue.size === 0 || this.capacity.loadsOverdue;
  }

  /** Runs one spill. Call this if `memory.wantsSpill`, and finish all of its steps before you call it again. */
  *spillIds(): Generator<SpillStep, void> {
    const hasMoved = yield* spillIds(this, this.memory.segmentBytesMax);
    if (!hasMoved) this.memory.restFromSpilling();
  }

  /** Returns the wall-clock time at which a dead job, an ID or a result next expires. It may be infinite, or have passed. */
  nextExpiryMs({ settings }: QueueMoment): number {
    return Math.min(this.#expiry.nextMs(settings), this.results.nextExpiryMs(settings));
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

  /** Applies a worker's report about a job. Returns false if the worker does not hold that lease, or the job is cancelled. */
  report(workerId: string, report: JobReport, moment: QueueMoment): boolean {
    const job = this.table.getLoaded(report);
    // A running job is never evicted, so the worker cannot hold this job's lease.
    if (job === undefined && this.table.isUnfinished(report)) return false;
    if (job === undefined || job.state === jobState.finished) {
      const isCancelled = this.results.kindOf(report, moment) === 'cancelled';
      return report.outcome === 'completed' && !isCancelled && report.offset < this.table.cursor(report.partition);
    }
    return this.#attempts.report(job, workerId, report, moment);
  }

  /** If this request is a retry, returns the jobs that it leased the first time, and renews their leases. */
  leasedTo({ workerId, requestId }: Lessee, moment: QueueMoment): Job[] {
    const jobs: Job[] = [];
    for (const job of this.index.workers.get(workerId) ?? [])
      if (job.lease?.requestId === requestId && !job.isCancelled) jobs.push(job);
    for (const job of jobs) this.#attempts.extend(job, moment);
    return jobs;
  }

  /** Returns how many jobs could start now. */
  readyCount(moment: QueueMoment): number {
    return Math.min(this.schedule.runnableCount, this.#allowance(moment));
  }

  /** Leases up to `wanted` jobs. While a job's record `isLoading`, no job with a lower priority is leased. */
  lease(
    lessee: Lessee,
    wanted: number,
    moment: QueueMoment,
    sizeOf: SizeOfJob,
    isLoading: (job: Job) => boolean = () => false,
  ): Job[] {
    const jobsMax = Math.min(wanted, this.#allowance(moment));
    const jobs = this.#leasing.lease({ lessee, jobsMax, moment, sizeOf, isLoading });
    this.rate.record(jobs.length, moment);
    this.capacity.onStarted(jobs.length, moment.nowMs);
    return jobs;
  }

  #allowance(moment: QueueMoment): number {
    if (moment.settings.isPaused || this.suspensions > 0 || this.isHeld) return 0;
    return Math.min(this.capacity.freeSlots, this.rate.allowance(moment));
  }

  /**
   * Gives a dead job all its attempts again, or *promotes* a delayed job, which ends its delay or backoff. Returns false for any
   * other job, and for one that has been replaced.
   */
  retry(position: JobPosition, { wallMs }: QueueMoment): boolean {
    const job = this.table.get(position);
    if (job === undefined || (job.state !== jobState.dead && job.heap !== this.schedule.delayed)) return false;
    if (job.isReplaced) return false;
    this.index.remove(job);
    if (job.state === jobState.dead) [job.attempt, job.expirations, job.postponements, job.stack] = [0, 0, 0, ''];
    else job.isPromoted = true;
    job.state = jobState.pending;
    job.dueMs = wallMs;
    job.waitMs = 1;
    this.index.update(job, 'same error');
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

  /** Like `discard`, but it keeps no result, and the job's duplicates that are already in the backlog still do not run. */
  remove(position: JobPosition, moment: QueueMoment): boolean {
    const job = this.table.get(position);
    if (job === undefined || isFinished(job)) return false;
    if (job.lease !== undefined || occurrenceOf(job.id) !== undefined) return this.discard(job, false);
    this.#onEvent('cancelled', job);
    removeJob(job, this.table, this.index, moment);
    return true;
  }

  /**
   * Like `discard`, but the job may be unread. Its duplicates below `endOffsets` are cancelled too. Throws LIMIT_EXCEEDED once
   * the fraction `share` of `tombstonesMax` is in use.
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
    [job.state, job.isCancelled] = [jobState.finished, true];
    this.index.add(job);
    this.#onEvent('cancelled', job);
    return true;
  }

  /** Deletes the tombstones, cancelled IDs and updated values that would not be needed even after a failover. */
  sweep(): void {
    this.values.sweep();
    this.cancelledIds.sweep();
    for (const job of this.index.tombstones) if (!this.table.mayBeRead(job)) this.index.delete(job);
  }

  /** Cancels a replaced job instead of retrying it, because the retry could overwrite the work of the newer job. */
  #discardIfReplaced(job: Job): void {
    if (job.isReplaced && this.#canBeReplacedNow(job)) this.discard(job, this.#moment.settings.keepResultsMs > 0);
  }

  /** A running job stays until its attempt ends, and a job that holds the queue stays until the hold ends. */
  #canBeReplacedNow(job: Job): boolean {
    const isHolding = job.holdsQueue === true && !this.schedule.isDue(job);
    return job.state === jobState.pending && !isHolding;
  }
}
