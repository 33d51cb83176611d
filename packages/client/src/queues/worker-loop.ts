/**
 * Decides when a worker requests jobs, what it reports, and when it abandons a lease. Calls, handlers and time are
 * ports.
 *
 * Every slot is free, reserved by a request in flight, or held by a job until its last report is sent. The worker
 * therefore never holds more jobs than it can run and prefetch. A lease is counted from when its request was sent, so it expires
 * here before it does at the coordinator, which ends it sooner only once the worker's kernel has closed its connection. After that no handler starts, and a
 * running one is signalled. If it does not notice that, the worker still tries to keep the job, because a coordinator that was
 * paused or has restarted grants fresh leases, and any other accepts a completion until it leases the job again. So that the worker does
 * not cause that itself, it requests no jobs while such a completion may be about to arrive.
 *
 * A job's last report is sent only after its new values and its chunks are stored, and no job starts while a report that holds the queue is on its way.
 */

import {
  BusySet,
  type Clock,
  DomainError,
  jobsPerCallMax,
  type Offset,
  type Timer,
  type Timers,
} from '@fleetmq/shared';
import type { Later } from '../producer/budget.ts';
import type { LazyAbortController } from '../rpc/signals.ts';
import { JobProgress } from './job-progress.ts';
import { JobAbortController } from './job-signal.ts';
import { JobValue } from './job-value.ts';

export interface JobPlace {
  readonly partition: number;
  readonly offset: Offset;
}

export interface Outcome {
  readonly outcome: 'running' | 'completed' | 'failed' | 'postponed' | 'rejected' | 'released';
  readonly error?: string;
  readonly retryAfterMs?: number | undefined;
  readonly jitter?: number;
  readonly stack?: string;
  readonly result?: Uint8Array;
  readonly progress?: string | undefined;
  readonly value?: Uint8Array | undefined;
  readonly holdsQueue?: boolean;
  /** The attempt counts although its signal has aborted, because its own timeout or failed write caused that. */
  readonly countsIfAborted?: boolean | undefined;
  readonly onConfirmed?: (isDead: boolean) => void;
  /** If the run has written chunks: the outcome to report instead, once they are stored or have failed. It never rejects. */
  readonly afterWrites?: Promise<Outcome>;
}

export interface Report extends Outcome {
  readonly lease: { readonly job: JobPlace; readonly requestId: number };
}

export interface Poll {
  readonly requestId: number;
  readonly reports: readonly Report[];
  readonly maxJobs: number;
  readonly maxWaitMs: number;
  readonly stopsWaiting: boolean;
  /** Whether a request with reports may wait a moment for the next job. */
  readonly mayLinger?: boolean;
  /** Consulted before each try. If it is false, the try must only fetch what earlier ones have leased. */
  readonly mayLease?: () => boolean;
  /** Requests `readyCount`. Without `maxJobs`, the request waits until that is above 0. */
  readonly watches?: boolean;
  /** See suspects.ts. */
  readonly skipsSuspects?: boolean;
}

export interface Polled<Job> {
  readonly jobs: readonly Job[];
  readonly leaseMs: number;
  /** If set, the longest that the worker may go without a request while it runs jobs. */
  readonly heartbeatMs?: number | undefined;
  readonly allowsPrefetch?: boolean;
  /** With `watches`: about how many more jobs could start. */
  readonly readyCount?: number | undefined;
  /** With `skipsSuspects`: whether one could start. */
  readonly hasSuspects?: boolean;
  /** Indexes into the request's reports. */
  readonly refusedReports: readonly number[];
  readonly deadReports?: readonly number[];
  readonly cancelled?: readonly JobPlace[];
  /** When the successful attempt was sent, on the monotonic clock, plus the time that it is known to have waited for its jobs. */
  readonly sentAtMs: number;
  /** Whether an earlier attempt may have applied the reports. */
  readonly isRetry: boolean;
}

type Loss = 'refused' | 'expired' | 'cancelled';

export interface WorkerPorts<Job> {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly later: Later;
  /** Retries until the call succeeds. A rejection ends the loop. */
  poll(request: Poll): Promise<Polled<Job>>;
  /**
   * Runs the handler, and never rejects. `report` resolves when the progress has been sent, or no longer can be. `store` resolves
   * when the value is stored, and rejects if it no longer can be. `assertHeld` throws once the lease is revoked.
   */
  run(
    job: Job,
    abort: LazyAbortController,
    report: (progress: string) => Promise<void>,
    store: (value: Uint8Array) => Promise<void>,
    assertHeld: () => void,
  ): Promise<Outcome>;
  /** Announces a lost lease, and returns the reason for the job's signal. */
  onLost(job: Job, why: Loss): unknown;
  /** Called when a job no longer needs its slot, whether or not it has run. Its last report follows in the next step. */
  onFinished?(job: Job): void;
  /** Called once: without an error when `stop` has finished, and otherwise with the reason. */
  onEnd(error?: DomainError): void;
}

interface Lease<Job> {
  readonly job: Job;
  readonly requestId: number;
  readonly abort: JobAbortController;
  /**
   * A job is unconfirmed, and does not start, while too little of its lease is known to remain. It is then ready until
   * another handler may run, which is at once unless the job was prefetched.
   */
  state: 'unconfirmed' | 'ready' | 'running' | 'finished';
  loss: Loss | undefined;
  /** Whether the coordinator has confirmed the loss. */
  isRevoked: boolean;
  isExtending: boolean;
  confirmedAtMs: number;
  durationMs: number;
  /** Present once the handler has reported progress. */
  progress: JobProgress | undefined;
  /** Present once the handler has updated the value. */
  value: JobValue | undefined;
  hasReturned: boolean;
  /** Why nothing more can be stored, once the lease is lost or the worker has ended. */
  failure: unknown;
}

interface LeaseReport<Job> extends Outcome {
  readonly lease: Lease<Job>;
}

const waitMs = 10_000;
const reportCallsMax = 2;
/** Keeps a request with many errors or results below the servers' size limits. */
const reportSizeMax = 100_000;
/** The interval of stop_waiting, and of waiting requests that a draining server answers at once. */
const pauseMs = 100;
/** How long `stop` waits for a waiting request, which may never return if the cluster is down. */
const stopWaitMs = 2_000;
/** A report is late after this time, or half a lease. A coordinator presumes a worker dead after 5 s by default. */
const lateMs = 4_000;
/** How long a job that has lost its lease keeps the worker from requesting others. Its handler may be retrying a call after the same outage. */
const graceMs = 5_000;

const released: Outcome = { outcome: 'released' };

export class WorkerLoop<Job extends JobPlace> {
  readonly #ports: WorkerPorts<Job>;
  /** The jobs that are not finished. */
  readonly #leases = new BusySet<Lease<Job>>();
  readonly #reports: LeaseReport<Job>[] = [];
  /** The ready jobs, in the order in which they start. */
  readonly #ready = new BusySet<Lease<Job>>();
  #concurrency: number;
  readonly #prefetch: number;
  /** The slots for prefetching, which exist only while the latest response allows it. */
  #prefetchSlots = 0;
  /** Negative while jobs or requests still hold slots that no longer exist. */
  #freeSlots: number;
  /** How many more handlers may run now. It is negative after the concurrency was lowered. */
  #freeHandlers: number;
  /** The reports that hold the queue, and are not confirmed yet. */
  #holds = 0;
  #lastRequestId: number;
  /** For each request with reports that is in flight, the time at which it is late. */
  readonly #reportCalls: number[] = [];
  #graceEndMs = Number.NEGATIVE_INFINITY;
  #calledAtMs = 0;
  #heartbeatMs: number | undefined;
  #isWaiting = false;
  #isInterrupting = false;
  /** No waiting request or stop_waiting is sent before this time. */
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  #stoppedAtMs: number | undefined;
  #isEnded = false;
  #isScheduled = false;
  #alarm: Timer | undefined;
  #alarmAtMs = Number.POSITIVE_INFINITY;

  /** Request IDs begin after `lastRequestId`. */
  constructor(concurrency: number, ports: WorkerPorts<Job>, prefetch = 0, lastRequestId = 0) {
    this.#lastRequestId = lastRequestId;
    this.#ports = ports;
    this.#prefetch = prefetch;
    this.#freeSlots = concurrency;
    this.#freeHandlers = concurrency;
    this.#concurrency = concurrency;
    this.#schedule();
  }

  get lastRequestId(): number {
    return this.#lastRequestId;
  }

  /** Whether every job that it has leased is finished and reported. */
  get isSettled(): boolean {
    return this.#leases.size === 0 && this.#reports.length === 0 && this.#reportCalls.length === 0;
  }

  /**
   * Running jobs continue. Further slots are requested at once or, if a request is waiting because the queue has no job, as soon as
   * that returns one.
   */
  setConcurrency(concurrency: number): void {
    const change = concurrency - this.#concurrency;
    this.#concurrency = concurrency;
    this.#freeSlots += change;
    this.#freeHandlers += change;
    this.#releaseSurplus();
    this.#schedule();
  }

  /** Leases no more jobs, and ends once the running ones are finished and reported. */
  stop(): void {
    if (this.#stoppedAtMs !== undefined) return;
    this.#stoppedAtMs = this.#ports.clock.monotonicMs();
    this.#releaseUnstarted();
    this.#schedule();
  }

  /** Aborts the signals of the running jobs. Those whose handlers then stop are released. */
  abort(reason: unknown): void {
    for (const { abort } of this.#leases) abort.abort(reason);
  }

  /** Ends at once. The leases that are still held will expire. */
  end(error?: DomainError): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#alarm?.cancel();
    this.abort(error);
    for (const lease of this.#leases) this.#endUpdates(lease, error);
    this.#ports.onEnd(error);
  }

  /** Defers the next step, so that the handlers that finish in this turn of the event loop share a request. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#ports.later(() => {
      this.#isScheduled = false;
      this.#step();
    });
  }

  #step(): void {
    if (this.#isEnded) return;
    while (this.#reports.length > 0 && this.#reportCalls.length < reportCallsMax) this.#sendReports();
    const nowMs = this.#ports.clock.monotonicMs();
    if (this.#stoppedAtMs !== undefined) this.#stepStopping(nowMs, this.#stoppedAtMs + stopWaitMs);
    else if (this.#freeSlots < 0) this.#interruptWait(nowMs);
    else if (this.#freeSlots > 0 && !this.#isWaiting && this.#isPast(this.#pausedUntilMs, nowMs)) this.#wait(nowMs);
    this.#beat(nowMs);
    // The reports leave first, and other events get a turn, in case the next handler blocks or ends the process.
    if (this.#ready.size > 0 && this.#freeHandlers > 0) this.#ports.later(() => this.#startReady());
  }

  /** A heartbeat extends one lease, because a consume quota does not delay reports. */
  #beat(nowMs: number): void {
    if (this.#heartbeatMs === undefined || this.#reportCalls.length > 0) return;
    for (const lease of this.#leases) {
      if (!isWanted(lease) || lease.isExtending) continue;
      if (this.#isPast(this.#calledAtMs + this.#heartbeatMs, nowMs)) this.#extend(lease);
      return;
    }
  }

  #stepStopping(nowMs: number, giveUpAtMs: number): void {
    if (this.isSettled && (!this.#isWaiting || this.#isPast(giveUpAtMs, nowMs))) this.end();
    else this.#interruptWait(nowMs);
  }

  /** Ends a waiting request whose jobs the worker could not run. It is repeated, because it may overtake that request. */
  #interruptWait(nowMs: number): void {
    if (!this.#isWaiting || this.#isInterrupting || !this.#isPast(this.#pausedUntilMs, nowMs)) return;
    this.#isInterrupting = true;
    this.#pausedUntilMs = nowMs + pauseMs;
    this.#call([], { maxJobs: 0, maxWaitMs: 0, stopsWaiting: true }, () => {
      this.#isInterrupting = false;
    });
  }

  #wait(nowMs: number): void {
    if (!this.#mayLease()) return;
    this.#isWaiting = true;
    this.#call([], { maxJobs: this.#takeSlots(), maxWaitMs: waitMs, stopsWaiting: false }, ({ jobs }) => {
      this.#isWaiting = false;
      if (jobs.length === 0) this.#pausedUntilMs = nowMs + pauseMs;
    });
  }

  #sendReports(): void {
    // With two requests in flight, the worker runs one half of its jobs while the coordinator commits the other.
    const share = Math.ceil((this.#concurrency + this.#prefetch) / reportCallsMax);
    const countMax = Math.min(Math.max(share, 32), jobsPerCallMax);
    let [count, size] = [0, 0];
    for (const { outcome, error = '', stack = '', result, progress = '', value } of this.#reports) {
      if (count === countMax || size >= reportSizeMax) break;
      count++;
      size += error.length + stack.length + progress.length + (result?.length ?? 0) + (value?.length ?? 0);
      if (outcome !== 'running') this.#freeSlots++;
    }
    const reports = this.#reports.splice(0, count);
    const { durationMs } = (reports[0] as LeaseReport<Job>).lease;
    const lateAtMs = this.#ports.clock.monotonicMs() + Math.min(lateMs, durationMs / 2 || lateMs);
    this.#reportCalls.push(lateAtMs);
    const maxJobs = this.#mayLease() ? this.#takeSlots() : 0;
    const mayLinger = maxJobs > 0 && this.#isIdleAfter(reports);
    if (mayLinger) this.#isWaiting = true;
    this.#call(reports, { maxJobs, maxWaitMs: 0, stopsWaiting: false, mayLinger }, () => {
      this.#reportCalls.splice(this.#reportCalls.indexOf(lateAtMs), 1);
      if (mayLinger) this.#isWaiting = false;
    });
  }

  /** Whether the worker's next request could only be one that waits, and nothing awaits the confirmation of these reports. */
  #isIdleAfter(reports: readonly LeaseReport<Job>[]): boolean {
    const hasOtherWork = this.#leases.size > 0 || this.#reports.length > 0 || this.#freeSlots > 0;
    if (hasOtherWork || this.#isWaiting || this.#reportCalls.length > 1) return false;
    return reports.every(({ outcome, onConfirmed }) => outcome === 'completed' && onConfirmed === undefined);
  }

  /** False while a request for jobs could lease one that this worker has finished, or is about to finish. */
  readonly #mayLease = (): boolean => {
    const nowMs = this.#ports.clock.monotonicMs();
    if (this.#reportCalls.some((lateAtMs) => nowMs >= lateAtMs)) return false;
    return this.#isPast(this.#graceEndMs, nowMs) || ![...this.#leases].some(mayCompleteLate);
  };

  #takeSlots(): number {
    if (this.#stoppedAtMs !== undefined || this.#freeSlots <= 0) return 0;
    const count = Math.min(this.#freeSlots, jobsPerCallMax);
    this.#freeSlots -= count;
    return count;
  }

  #call(
    reports: readonly LeaseReport<Job>[],
    wanted: Omit<Poll, 'requestId' | 'reports'>,
    onResponse: (polled: Polled<Job>) => void,
  ): void {
    const requestId = (this.#lastRequestId % 0xffff_ffff) + 1;
    this.#lastRequestId = requestId;
    this.#calledAtMs = this.#ports.clock.monotonicMs();
    this.#ports.poll({ requestId, reports, mayLease: this.#mayLease, ...wanted }).then(
      (polled) => {
        if (this.#isEnded) return;
        onResponse(polled);
        this.#heartbeatMs = polled.heartbeatMs;
        this.#freeSlots += wanted.maxJobs - polled.jobs.length;
        // After a stall, a response can come before the timer, and it may hold a job that is still running here.
        if (this.#ports.clock.monotonicMs() >= this.#alarmAtMs) this.#review();
        this.#confirm(reports, polled);
        for (const job of polled.jobs) this.#accept(job, requestId, polled);
        this.#adjustPrefetch(polled);
        this.#schedule();
      },
      (error: DomainError) => this.end(error),
    );
  }

  #adjustPrefetch({ allowsPrefetch }: Polled<Job>): void {
    const slots = allowsPrefetch ? this.#prefetch : 0;
    this.#freeSlots += slots - this.#prefetchSlots;
    this.#prefetchSlots = slots;
    if (slots === 0) for (const lease of this.#ready) this.#finish(lease, released);
    else this.#releaseSurplus();
  }

  /** Returns the newest ready jobs, for which a lowered concurrency leaves no slot. */
  #releaseSurplus(): void {
    const keptCount = this.#prefetchSlots + Math.max(0, this.#freeHandlers);
    if (this.#ready.size <= keptCount) return;
    for (const lease of [...this.#ready].slice(keptCount)) this.#finish(lease, released);
  }

  #releaseUnstarted(): void {
    for (const lease of this.#leases) if (lease.state !== 'running') this.#finish(lease, released);
  }

  #confirm(reports: readonly LeaseReport<Job>[], polled: Polled<Job>): void {
    for (const { partition, offset } of polled.cancelled ?? []) {
      for (const lease of [...this.#leases, ...reports.map((report) => report.lease)])
        if (lease.job.partition === partition && lease.job.offset === offset) this.#lose(lease, 'cancelled');
    }
    for (const index of polled.refusedReports) {
      const { lease, outcome } = reports[index] as LeaseReport<Job>;
      // A job's last report may overtake an extension, and a retry may find that the first attempt settled the job.
      const isExpected = outcome === 'running' ? lease.state === 'finished' : outcome !== 'completed' && polled.isRetry;
      if (!isExpected && outcome !== 'released') this.#lose(lease, 'refused');
    }
    for (const [index, { lease, outcome, holdsQueue, onConfirmed }] of reports.entries()) {
      if (holdsQueue) this.#holds--;
      if (!lease.loss || (lease.loss === 'expired' && !polled.refusedReports.includes(index)))
        onConfirmed?.(polled.deadReports?.includes(index) ?? false);
      if (outcome === 'running' && isWanted(lease) && lease.state !== 'finished') this.#renew(lease, polled);
    }
  }

  #accept(job: Job, requestId: number, polled: Polled<Job>): void {
    const lease: Lease<Job> = {
      job,
      requestId,
      abort: new JobAbortController(),
      state: 'unconfirmed',
      loss: undefined,
      isRevoked: false,
      isExtending: false,
      confirmedAtMs: 0,
      durationMs: 0,
      progress: undefined,
      value: undefined,
      hasReturned: false,
      failure: undefined,
    };
    this.#leases.add(lease);
    if (this.#stoppedAtMs === undefined && this.#holds === 0) this.#renew(lease, polled);
    else this.#finish(lease, released);
  }

  /** Notes a new or extended lease. */
  #renew(lease: Lease<Job>, { sentAtMs, leaseMs }: Polled<Job>): void {
    lease.isExtending = false;
    lease.confirmedAtMs = sentAtMs;
    lease.durationMs = leaseMs;
    const hasNewProgress = lease.progress?.confirm();
    const hasNewValue = lease.value?.confirm();
    if (hasNewProgress || hasNewValue) this.#extend(lease);
    if (lease.state === 'unconfirmed') {
      lease.state = 'ready';
      this.#ready.add(lease);
      this.#startReady();
    }
    this.#wakeAt(sentAtMs + leaseMs / 3);
  }

  /** A job starts only if at least a third of its lease is certain to be left. */
  #startReady(): void {
    for (const lease of this.#ready) {
      if (this.#freeHandlers <= 0 || this.#stoppedAtMs !== undefined || this.#isEnded) return;
      this.#ready.delete(lease);
      if (this.#ports.clock.monotonicMs() <= lease.confirmedAtMs + (2 * lease.durationMs) / 3) this.#start(lease);
      else {
        lease.state = 'unconfirmed';
        if (!lease.isExtending) this.#extend(lease);
      }
    }
  }

  #start(lease: Lease<Job>): void {
    lease.state = 'running';
    this.#freeHandlers--;
    const report = (progress: string): Promise<void> => this.#report(lease, progress);
    const store = (value: Uint8Array): Promise<void> =>
      this.#store(lease, value).catch((reason: unknown) => {
        lease.abort.notice();
        throw reason;
      });
    const assertHeld = (): void => {
      if (lease.isRevoked) throw lease.failure;
    };
    void this.#ports.run(lease.job, lease.abort, report, store, assertHeld).then(async (returned) => {
      lease.hasReturned = true;
      lease.abort.onReturned();
      // A handler that has noticed the abort may have returned early, without doing the job.
      const { isAborted, isSeenAborted } = lease.abort;
      const outcome = returned.afterWrites === undefined ? returned : await returned.afterWrites;
      const isCutShort = outcome.outcome === 'completed' ? isSeenAborted : isAborted && !outcome.countsIfAborted;
      const finish = (): void => {
        if (lease.state === 'running') this.#finish(lease, isCutShort ? released : outcome);
      };
      const pending = lease.value?.pending;
      if (pending === undefined) finish();
      else pending.then(finish, finish);
    });
  }

  async #store(lease: Lease<Job>, value: Uint8Array): Promise<void> {
    if (lease.failure !== undefined) throw lease.failure;
    if (lease.hasReturned)
      throw new DomainError('STALE_EPOCH', "the job's attempt has ended, so its value stays as it is");
    lease.value ??= new JobValue();
    const stored = lease.value.set(value);
    if (!lease.isExtending) this.#extend(lease);
    await stored;
  }

  #endUpdates(lease: Lease<Job>, reason: unknown): void {
    lease.failure ??= reason ?? new DomainError('CANCELLED', 'the worker has ended');
    lease.progress?.end();
    lease.value?.fail(lease.failure);
  }

  #report(lease: Lease<Job>, progress: string): Promise<void> {
    if (lease.state !== 'running' || lease.loss || this.#isEnded) return Promise.resolve();
    lease.progress ??= new JobProgress();
    const sent = lease.progress.set(progress);
    if (!lease.isExtending) this.#extend(lease);
    return sent;
  }

  #extend(lease: Lease<Job>): void {
    lease.isExtending = true;
    this.#reports.push({ lease, outcome: 'running', progress: lease.progress?.take(), value: lease.value?.take() });
    this.#schedule();
  }

  #finish(lease: Lease<Job>, outcome: Outcome): void {
    if (lease.state === 'running') this.#freeHandlers++;
    lease.state = 'finished';
    lease.progress?.end();
    this.#leases.delete(lease);
    this.#ready.delete(lease);
    this.#reports.push({ lease, ...outcome });
    if (outcome.holdsQueue) {
      this.#holds++;
      this.#releaseUnstarted();
    }
    this.#schedule();
    this.#ports.onFinished?.(lease.job);
  }

  /** A running job keeps its slot until its handler returns or, if cancelled, until its lease ends. */
  #lose(lease: Lease<Job>, why: Loss): void {
    if (why !== 'expired') lease.isRevoked = true;
    if (why === 'refused' || !lease.loss) this.#graceEndMs = this.#ports.clock.monotonicMs() + graceMs;
    if (lease.loss) return;
    lease.loss = why;
    if (lease.state === 'unconfirmed' || lease.state === 'ready') {
      this.#finish(lease, released);
      return;
    }
    const reason = this.#ports.onLost(lease.job, why);
    this.#endUpdates(lease, reason);
    lease.abort.abort(reason);
  }

  /** Abandons expired leases, and extends those that are due. */
  #review(): void {
    this.#alarm?.cancel();
    this.#alarmAtMs = Number.POSITIVE_INFINITY;
    const nowMs = this.#ports.clock.monotonicMs();
    for (const lease of this.#leases) {
      const { confirmedAtMs, durationMs } = lease;
      // A job may have been cancelled because its handler hangs.
      if (lease.loss === 'cancelled' && this.#isPast(confirmedAtMs + durationMs, nowMs)) this.#finish(lease, released);
      if (lease.state === 'unconfirmed' || lease.state === 'finished') continue;
      if (nowMs >= confirmedAtMs + durationMs) this.#lose(lease, 'expired');
      if (!isWanted(lease)) continue;
      // Leases that are nearly due are extended too, so that jobs with different start times share requests.
      if (!lease.isExtending && nowMs >= confirmedAtMs + durationMs / 6) this.#extend(lease);
      if (!lease.isExtending) this.#wakeAt(confirmedAtMs + durationMs / 3);
      else if (!lease.loss) this.#wakeAt(confirmedAtMs + durationMs);
    }
    this.#schedule();
  }

  /** Returns whether the time has passed, and otherwise schedules a step for it. */
  #isPast(atMs: number, nowMs: number): boolean {
    if (nowMs < atMs) this.#wakeAt(atMs);
    return nowMs >= atMs;
  }

  /** One timer serves all jobs. */
  #wakeAt(atMs: number): void {
    if (atMs >= this.#alarmAtMs || this.#isEnded) return;
    const { clock, timers } = this.#ports;
    this.#alarm?.cancel();
    this.#alarmAtMs = atMs;
    this.#alarm = timers.after(Math.max(0, Math.ceil(atMs - clock.monotonicMs())), () => this.#review());
  }
}

function mayCompleteLate({ loss, abort }: Lease<unknown>): boolean {
  return loss !== undefined && loss !== 'cancelled' && !abort.isSeenAborted;
}

/** Whether to extend the lease: it is held, or it may be, and its handler's result would still count. */
function isWanted({ loss, isRevoked, state, abort }: Lease<unknown>): boolean {
  return loss === undefined || (!isRevoked && state === 'running' && !abort.isSeenAborted);
}
