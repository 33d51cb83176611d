/**
 * Runs one queue while its coordinator's host is current: it serves polls, wakes waiting workers when jobs arrive or
 * become due, and deletes the records of finished jobs.
 *
 * Invariant: nothing about the queue is revealed, and no record is deleted, before `commit` has stored every change. The exception is
 * the number of ready jobs that ends a watcher's wait, which is only a hint.
 */

import {
  attemptsOf,
  type Entry,
  expectedDueMs,
  isStandIn,
  type Job,
  type JobEvent,
  jobEvents,
  jobState,
  type MemoryPool,
  Queue,
  type QueueCoordinator,
  type QueueLimits,
  type QueueMoment,
  type QueueRecord,
  type SafeQueue,
  statusOf,
} from '@fleetmq/coordinator';
import { effectiveQueueConfig, type QueueConfig, type TopicImage } from '@fleetmq/metadata';
import { DomainError, pause, runningMs, type Semaphore } from '@fleetmq/shared';
import type { BoundedWall } from '../../domain/bounded-wall.ts';
import type { KeptKeys } from '../../domain/job-keys.ts';
import type { JobView, Polled } from '../../wire/queue.ts';
import { Alarm } from '../alarm.ts';
import type { CoordinatorHost } from '../coordinators/coordinator-host.ts';
import { Attendance } from './attendance.ts';
import { BacklogIds } from './backlog-ids.ts';
import { JobReader, type JobReaderOptions } from './job-reader.ts';
import { JobWatches } from './job-watches.ts';
import { changedPagesMax, Pager } from './pager.ts';
import { QueueMaintenance } from './queue-maintenance.ts';
import { Scheduler } from './scheduler.ts';
import { withUpdatedValue } from './updated-record.ts';
import { isWatcher, type Poll, type Poller, WaitingPolls, wantsJobs } from './waiting-polls.ts';
import { WorkerSilence } from './worker-silence.ts';

export type QueueHost = CoordinatorHost<QueueCoordinator, QueueRecord>;

export interface QueueRunnerOptions
  extends Pick<JobReaderOptions, 'peers' | 'cache' | 'cacheBytesMax' | 'checksum' | 'clock' | 'timers' | 'logger'> {
  readonly limits: QueueLimits;
  readonly pool: MemoryPool;
  readonly loads: Semaphore;
  readonly spills: Semaphore;
  readonly wall: BoundedWall;
  readonly isSecured: boolean;
  readonly firstRun: () => number;
  readonly removalLagMs: (topic: TopicImage) => number;
}

/** What a poll has done to the queue in memory. */
export interface AppliedPoll extends Pick<Polled, 'jobs' | 'refusedReports' | 'deadReports' | 'readyCount'> {
  readonly cancelled: readonly Job[];
  readonly hasSuspects: boolean;
}

/** A job that can start within this time gets a timer. A tick comes before anything that is further away. */
const soonMs = 3_000;
const catchUpMs = 1_000;

export class QueueRunner implements Disposable {
  readonly host: QueueHost;
  readonly queue: SafeQueue;
  readonly readers: JobReader[] = [];
  /** Counted since this runner started. */
  readonly events = Object.fromEntries(jobEvents.map((event) => [event, 0])) as Record<JobEvent, number>;
  readonly watches: JobWatches = new JobWatches();
  readonly backlogIds: BacklogIds;
  readonly scheduler: Scheduler;
  readonly pager: Pager;
  readonly maintenance: QueueMaintenance;
  removalLagMs: number = Number.POSITIVE_INFINITY;
  readonly #options: QueueRunnerOptions;
  readonly #stopping = new AbortController();
  readonly #waiters: WaitingPolls;
  readonly #alarm: Alarm;
  readonly #silence: WorkerSilence;
  readonly #attendance = new Attendance();
  /** The cancelled jobs that a response has named to their workers. */
  readonly #announced = new WeakSet<Job>();
  #topic: TopicImage;
  #settings: QueueConfig;

  /** Throws INVALID_REQUEST if the stored state cannot be decoded. */
  constructor(host: QueueHost, topic: TopicImage, options: QueueRunnerOptions) {
    this.host = host;
    this.#options = options;
    this.#topic = topic;
    this.#settings = effectiveQueueConfig(topic);
    const table = host.coordinator.open(topic.topicId);
    this.queue = new Queue(table, options.limits, this.#readMoment(), (event, job) => {
      this.events[event]++;
      this.watches.notify(job);
      // The worker may be cut off. A lease to its waiting poll would not reach it, and would make its completion count no longer.
      if (event === 'expired') this.#waiters.endOf(table.getLoaded(job)?.lease?.workerId);
    });
    this.#silence = new WorkerSilence(this.queue, runningMs(options.clock));
    this.#waiters = new WaitingPolls(topic.name, options.timers);
    const logger = options.logger.child({ queue: topic.name });
    this.backlogIds = new BacklogIds(this.queue, this.readers, { ...options, logger });
    this.pager = new Pager({
      ...options,
      logger,
      queue: this.queue,
      signal: this.#stopping.signal,
      read: (logOffset) => host.valueAt(logOffset),
      readRecord: (job) => (this.readers[job.partition] as JobReader).cacheRecord(job),
      hasWorkers: () => !this.isUnattended,
      store: () => this.maintenance.store(),
      relieve: () => this.maintenance.relief.start(),
      onLoaded: () => this.#onRead(),
    });
    this.scheduler = new Scheduler(this, { ...options, logger, signal: this.#stopping.signal });
    this.maintenance = new QueueMaintenance(this, { ...options, logger, signal: this.#stopping.signal });
    this.#alarm = new Alarm({ ...options, onRing: () => this.#dispatch() });
    this.update(topic);
    this.pager.evict();
  }

  [Symbol.dispose](): void {
    this.#stopping.abort(this.#stopped());
    this.#alarm[Symbol.dispose]();
    for (const { end } of this.#waiters) end([]);
    this.watches.end();
    this.pager[Symbol.dispose]();
    this.backlogIds[Symbol.dispose]();
    this.queue.table.visit((job) => this.#options.cache.delete(job));
  }

  get topic(): TopicImage {
    return this.#topic;
  }

  get workerCount(): number {
    const waiting = Array.from(this.#waiters, ({ poll }) => poll.workerId);
    const withoutSlot = this.#attendance.withoutSlot(this.#options.clock.monotonicMs());
    return new Set([...this.queue.index.workers.keys(), ...waiting, ...withoutSlot]).size;
  }

  get hasWaitingPolls(): boolean {
    return this.#waiters.size > 0;
  }

  /** Whether no worker has a job, waits for one or has polled lately. */
  get isUnattended(): boolean {
    return !this.#attendance.wasPolled(this.#options.clock.monotonicMs()) && this.workerCount === 0;
  }

  /** Why jobs cannot be read, or changes cannot be stored. */
  get stall(): string | undefined {
    return (
      this.readers.find(({ stall }) => stall !== undefined)?.stall ?? this.maintenance.problem ?? this.pager.problem
    );
  }

  /** A queue that sets its own lease can rely on every lease lasting that long. */
  get expiresEarly(): boolean {
    return !this.#topic.config.has('queue.lease.ms');
  }

  /** Notes that a worker's connection was dropped. Its leases expire unless it calls within `graceMs`. */
  suspect(workerId: string, graceMs: number): void {
    this.#silence.onDropped(workerId, graceMs, this.moment());
  }

  /** Waits a little until the jobs that are committed or scheduled for now have been read, so that a caller sees them. */
  async catchUp(): Promise<void> {
    const { timers } = this.#options;
    const caughtUp = this.scheduler.catchUp().then(async () => {
      await Promise.all(this.readers.map((reader) => reader.catchUp()));
      this.wake();
      await this.pager.catchUp();
    });
    await pause(timers, catchUpMs, this.#stopping.signal, (wake) => {
      void caughtUp.then(wake);
      return () => undefined;
    });
    this.wake();
  }

  /** While commits are stalled, it renews the leases, so that nothing can expire them with the new time. */
  moment(): QueueMoment & { readonly settings: QueueConfig } {
    const moment = this.#readMoment();
    this.#silence.observe(moment, this.#options.clock.skippedMs?.());
    return moment;
  }

  #readMoment(): QueueMoment & { readonly settings: QueueConfig } {
    const now = this.#options.wall.now();
    const readUpToMs = this.readers.reduce(
      (least, reader) => Math.min(least, reader.readUpToMs),
      Number.POSITIVE_INFINITY,
    );
    return {
      nowMs: now.monotonicMs,
      runningMs: runningMs(this.#options.clock),
      wallMs: now.latestMs,
      settings: this.#settings,
      readUpToMs,
      endOffsets: this.readers.map(({ problem, highWatermark }) =>
        problem ? Number.POSITIVE_INFINITY : highWatermark,
      ),
      unreadFromMs: this.readers.map((reader) => reader.unreadFromMs),
    };
  }

  /** Applies the topic's current settings and partition count. */
  update(topic: TopicImage): void {
    const { signal } = this.#stopping;
    this.#topic = topic;
    this.#settings = effectiveQueueConfig(topic);
    this.removalLagMs = this.#options.removalLagMs(topic);
    while (this.readers.length < topic.partitionCount) {
      const reader = new JobReader({
        ...this.#options,
        logger: this.#options.logger.child({ queue: topic.name }),
        topicId: topic.topicId,
        partition: this.readers.length,
        partitionCount: () => this.#topic.partitionCount,
        keptKeys: () => this.#keptKeys,
        rules: () => ({
          priorityLevels: this.#settings.priorityLevels,
          order: this.#settings.order,
        }),
        queue: this.queue,
        pager: this.pager,
        signal,
        beforeAdding: () => this.queue.advance(this.moment()),
        onChange: () => this.#onRead(),
      });
      this.readers.push(reader);
      reader.start();
    }
    this.wake();
  }

  get #keptKeys(): KeptKeys {
    if (this.#settings.keepResultsMs > 0) return 'all';
    return this.#options.isSecured ? 'of-end-users' : 'none';
  }

  #onRead(): void {
    this.wake();
    const { table, memory } = this.queue;
    if (table.changedPageCount >= (memory.isFull ? 1 : changedPagesMax)) this.maintenance.store();
  }

  /** Call this when jobs may have become available. */
  wake(): void {
    this.maintenance.requestTick();
    this.#alarm.at(this.#dispatch());
  }

  /** Ends the waits of the workers whose jobs are cancelled, so that they learn of it. */
  announceCancellations(): void {
    const workerIds = new Set(Array.from(this.queue.index.stopping, ({ lease }) => lease?.workerId));
    for (const { poll, end } of this.#waiters) if (workerIds.has(poll.workerId)) end([]);
  }

  /** Call this about once a second, if `maintenance.isTickDue`. */
  tick(): void {
    this.#expirePresumedDead();
    this.wake();
    this.scheduler.wake();
    const moment = this.moment();
    const isDispatching = this.hasWaitingPolls && this.queue.readyCount(moment) > 0;
    // Nothing tells a queue when others have freed memory.
    const lacksMemory = this.queue.memory.isFull || this.queue.capacity.backlogLimit !== undefined;
    const isBusy = this.queue.index.workers.size > 0 || isDispatching || lacksMemory || this.stall !== undefined;
    const dueMs = Math.min(this.#nextStartMs(moment), this.scheduler.nextMs);
    this.maintenance.tick(moment, isBusy ? moment.wallMs : dueMs - soonMs);
  }

  /** Resolves when the queue's state, as it is now, is committed. Rejects like `CoordinatorHost.call`. */
  async commit(): Promise<void> {
    await QueueRunner.commitAll([this]);
  }

  /**
   * Like `commit` for some queues of one host, in one append. Resolves with the number of their new leases' run, which is where the
   * state log ends once it has them. Any coordinator that leases one of those jobs again appends after that. The end must be read at
   * once, because what is appended later may be lost, or may be such a lease.
   */
  static async commitAll(runners: readonly QueueRunner[]): Promise<number> {
    const first = runners[0] as QueueRunner;
    for (const runner of runners) if (runner.#stopping.signal.aborted) throw runner.#stopped();
    for (const runner of runners) {
      if (runner.queue.table.hasChanges) runner.maintenance.onChanged();
      runner.#silence.onCommitStarted();
    }
    const changes = (): QueueRecord[] => runners.flatMap(({ queue }) => queue.table.changes());
    const committed = first.host.call(() => ({ answer: undefined, records: changes() }));
    const run = first.#options.firstRun() + first.host.endOffset;
    try {
      await committed;
    } finally {
      for (const runner of runners) runner.#silence.onCommitEnded(runner.moment());
    }
    for (const { pager } of runners) pager.evict();
    return run;
  }

  async poll(poll: Poll, poller: Poller): Promise<Polled> {
    const { reports, maxWaitMs, lingerMs = 0 } = poll;
    let applied = this.apply(poll);
    const { jobs, refusedReports, deadReports, cancelled, readyCount, hasSuspects } = applied;
    const hasJobs = jobs.length > 0 || hasSuspects || (isWatcher(poll) && readyCount !== 0);
    const hasNews = hasJobs || cancelled.some((job) => !this.#announced.has(job));
    const mayLinger = refusedReports.length + deadReports.length === 0 && !this.#waiters.isFull;
    const waitMs = reports.length === 0 ? maxWaitMs : mayLinger ? lingerMs : 0;
    const waits = !hasNews && wantsJobs(poll) && waitMs > 0;
    if (waits) {
      const waiting = this.#waiters.wait(poll, poller, waitMs);
      // If this fails, so does the call, whose signal ends the wait.
      if (reports.length > 0) await this.commit();
      const leased = await waiting;
      applied = { jobs: leased, refusedReports, deadReports, ...this.#newsFor(poll, this.#readMoment()) };
    }
    let run = 0;
    // A fruitless wait reveals nothing, so an idle worker causes no write.
    if (!waits || applied.jobs.length + applied.cancelled.length > 0) run = await QueueRunner.commitAll([this]);
    else if (reports.length === 0) this.#stopping.signal.throwIfAborted();
    const polled = this.responseTo(applied, run);
    return this.lacksRecords(polled.jobs) ? { ...polled, jobs: await this.withRecords(polled.jobs) } : polled;
  }

  /** Applies a poll's reports, and leases the jobs that are ready. The result must not be revealed before the next commit. */
  apply(poll: Poll): AppliedPoll {
    const { workerId, reports } = poll;
    const moment = this.moment();
    this.#silence.onPoll(workerId, moment.runningMs);
    // A last report ends a cancelled job, and the response must still name it.
    const cancelled = this.#cancelledOf(workerId);
    const refusedReports: number[] = [];
    const deadReports: number[] = [];
    for (const [index, report] of reports.entries()) {
      if (!this.queue.report(workerId, report, moment)) refusedReports.push(index);
    }
    for (const [index, report] of reports.entries()) {
      if (report.outcome !== 'completed' && this.queue.table.stateOf(report) === jobState.dead) deadReports.push(index);
    }
    this.#waiters.endReplacedBy(poll);
    this.queue.advance(moment);
    let jobs: readonly JobView[] = this.queue.leasedTo(poll, moment).map((job) => this.view(job));
    if (jobs.length === 0 && poll.maxJobs > 0) jobs = this.#lease(poll, moment);
    this.#alarm.at(this.#dispatch(wantsJobs(poll), jobs.length === 0 ? moment : undefined));
    const { readyCount, hasSuspects } = this.#newsFor(poll, moment);
    return { jobs, refusedReports, deadReports, cancelled, readyCount, hasSuspects };
  }

  /** Call this after the commit. The jobs may still lack their records. */
  responseTo(applied: AppliedPoll, run: number): Polled {
    const { jobs, refusedReports, deadReports, cancelled, readyCount, hasSuspects } = applied;
    const { leaseMs, keepResultsMs, isPaused, rateLimit, runningLimit, streamTopic } = this.#settings;
    for (const job of cancelled) this.#announced.add(job);
    if (jobs.length > 0 && rateLimit) this.queue.rate.onDelivered(this.#options.wall.latestMs());
    return {
      jobs,
      run,
      streamTopic,
      leaseMs,
      refusedReports,
      deadReports,
      cancelled,
      readyCount,
      hasSuspects,
      keepsResults: keepResultsMs > 0,
      allowsPrefetch: !isPaused && !this.queue.isHeld && !rateLimit && !runningLimit,
    };
  }

  /** Whether these jobs must go through `withRecords` before they are sent. */
  lacksRecords(jobs: readonly JobView[]): boolean {
    return jobs.some(({ job, record }) => record === undefined || this.queue.values.get(job));
  }

  /** Returns what a response says about the queue, and notes that its worker attends it. */
  #newsFor(poll: Poll, moment: QueueMoment): Pick<AppliedPoll, 'cancelled' | 'readyCount' | 'hasSuspects'> {
    const readyCount = poll.watches ? this.#leasableCount(moment, poll.skipsSuspects) : undefined;
    const hasSuspects = poll.skipsSuspects === true && this.#hasSuspects(moment);
    this.#attendance.onPoll(poll.workerId, moment.nowMs, hasSuspects || (readyCount ?? 0) > 0);
    return { cancelled: this.#cancelledOf(poll.workerId), readyCount, hasSuspects };
  }

  #hasSuspects(moment: QueueMoment): boolean {
    return this.queue.schedule.suspects.size > 0 && this.queue.readyCount(moment) > 0;
  }

  /** Copies an unfinished job, which may change before the response is sent. */
  view(job: Job): JobView {
    const { addedMs, expirations, error, stack = '', lease, priority, isReplaced } = job;
    const dueMs = expectedDueMs(job, this.queue.schedule.wallMs);
    const attempt = attemptsOf(job);
    const status = statusOf(this.queue, job);
    const holdsQueue = job.holdsQueue === true && status === 'delayed';
    const record = this.#options.cache.get(job);
    const { workerId = '', progress } = lease ?? {};
    return {
      job,
      status,
      addedMs,
      dueMs,
      attempt,
      expirations,
      error,
      stack,
      workerId,
      record,
      progress,
      priority,
      isReplaced,
      holdsQueue,
    };
  }

  /** Loads the missing records and the updated values, and leaves out the jobs that have none. It stops once they have `bytesMax` bytes. */
  async withRecords(views: readonly JobView[], bytesMax: number = Number.POSITIVE_INFINITY): Promise<JobView[]> {
    const wanted = new Set(views.map(({ job }) => job));
    const loaded: JobView[] = [];
    let bytes = 0;
    for (const view of views) {
      const { job } = view;
      const added = view.record ?? (await this.readers[job.partition]?.recordOf(job, (other) => wanted.has(other)));
      const record = added && this.queue.values.get(job) ? await withUpdatedValue(this, job, added) : added;
      bytes += (record?.length ?? 0) + view.error.length + view.stack.length;
      if (bytes > bytesMax && loaded.length > 0) break;
      if (record !== undefined) loaded.push({ ...view, record });
    }
    return loaded;
  }

  #cancelledOf(workerId: string): Job[] {
    const { stopping } = this.queue.index;
    return stopping.size === 0 ? [] : [...stopping].filter(({ lease }) => lease?.workerId === workerId);
  }

  #expirePresumedDead(): void {
    const moment = this.moment();
    this.#silence.expireExcused(moment);
    for (const workerId of this.#silence.takeDropped(moment.runningMs, this.hasWaitingPolls)) {
      const jobs = this.expiresEarly ? this.queue.expireWorker(workerId, moment) : 0;
      const reason = 'its connection was dropped, and it stayed silent for groups.disconnect-grace-ms';
      const fields = { queue: this.#topic.name, workerId, jobs, reason };
      if (jobs > 0) this.#options.logger.warn(fields, "expiring a worker's leases early");
    }
  }

  #lease(poll: Poll, moment: QueueMoment, share: number = poll.maxJobs): JobView[] {
    const { cache } = this.#options;
    const isLoading = ({ partition }: Job): boolean => this.readers[partition]?.problem === undefined;
    const sizeOf = (job: Job): number | undefined => cache.peek(job)?.length;
    const jobs = this.queue.lease(poll, Math.min(share, poll.maxJobs), moment, sizeOf, isLoading);
    this.#waiters.onLeased(jobs.length);
    return jobs.map((job) => {
      const view = this.view(job);
      cache.delete(job);
      return view;
    });
  }

  /** Returns how many jobs could start now, or 0 if a poll would get none because their records first have to be read. */
  #leasableCount(moment: QueueMoment, skipsSuspects = false): number {
    const { runnableCount, suspects } = this.queue.schedule;
    const count = Math.min(this.queue.readyCount(moment), runnableCount - (skipsSuspects ? suspects.size : 0));
    return count > 0 && this.queue.schedule.next().some(this.#isCached) ? count : 0;
  }

  readonly #isCached = (job: Entry): boolean => !isStandIn(job) && this.#options.cache.has(job);

  /**
   * Shares jobs among the waiting requests and keeps the readers going. Returns when more jobs can start. Pass `advanced` if the queue
   * has not changed since it was advanced to that moment.
   */
  #dispatch(isWanted = false, advanced?: QueueMoment): number {
    const { queue } = this;
    if (this.#stopping.signal.aborted) return Number.POSITIVE_INFINITY;
    const moment = advanced ?? this.moment();
    if (advanced === undefined) queue.advance(moment);
    const isCached = this.#isCached;
    let next = moment.settings.isPaused ? [] : queue.schedule.next();
    for (const { poll, poller, end } of this.#waiters) {
      if (poll.maxJobs === 0) continue;
      const share = Math.ceil(queue.readyCount(moment) / (this.#waiters.size - this.#waiters.watcherCount));
      if (share === 0 || !next.some(isCached)) break;
      const isAllowed = poller.isAllowed();
      const jobs = isAllowed ? this.#lease(poll, moment, share) : [];
      if (isAllowed && jobs.length === 0) continue;
      this.#silence.onLeased(poll.workerId);
      poller.onLeased?.(moment.nowMs);
      end(jobs);
      next = queue.schedule.next();
    }
    if (this.#hasSuspects(moment)) this.#waiters.endSkipping();
    // Records that no worker wants yet could keep evicting each other.
    const missing = isWanted || this.#waiters.size > 0 ? next.filter((job) => !isCached(job)) : [];
    for (const job of missing) if (!isStandIn(job)) this.readers[job.partition]?.prefetch(job);
    this.pager.want(missing.filter(isStandIn));
    for (const reader of this.readers) reader.wake();
    if (queue.index.workers.size > 0 || missing.length > 0) this.maintenance.requestTick();
    const offerAtMs = this.#waiters.offer(
      this.#waiters.watcherCount > 0 ? this.#leasableCount(moment) : 0,
      moment.nowMs,
    );
    const dueInMs = this.#nextStartMs(moment) - moment.wallMs;
    return Math.min(offerAtMs, dueInMs <= soonMs ? moment.nowMs + dueInMs : Number.POSITIVE_INFINITY);
  }

  /** Returns the wall-clock time at which a delay or the rate limit next ends. */
  #nextStartMs(moment: QueueMoment): number {
    const { schedule, rate, countdowns } = this.queue;
    // A countdown that is over waits for its page, whose load wakes the queue.
    const leftMs = countdowns.nextMs > moment.nowMs ? countdowns.nextMs - moment.nowMs : Number.POSITIVE_INFINITY;
    return Math.min(
      schedule.delayed.first?.dueMs ?? Number.POSITIVE_INFINITY,
      rate.reopensAtMs(moment),
      moment.wallMs + Math.ceil(leftMs),
    );
  }

  #stopped(): DomainError {
    const text = `this broker no longer coordinates the queue ${this.#topic.name}`;
    return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 50 });
  }
}
