/**
 * Starts and ends the attempts of a queue's jobs. It decides whether a job whose lease has ended is finished, dead or due
 * again, and when.
 */
import { assert, jobErrorLengthMax, occurrenceOf } from '@fleetmq/shared';
import { keepOnlyId } from '../ids/removed-ids.ts';
import { keptShare } from '../memory/memory.ts';
import type { Results } from '../results/results.ts';
import type { JobIndex } from '../scheduling/job-index.ts';
import { forgetTurn } from '../scheduling/order.ts';
import type { JobChange } from '../storage/page-records.ts';
import {
  attemptsOf,
  isSuspect,
  type Job,
  type JobPosition,
  jobState,
  type Lessee,
  type QueueLimits,
  type QueueMoment,
} from '../values.ts';
import { backoffMsOf, endWait } from './delays.ts';
import type { Tally } from './tally.ts';
import type { UpdatedValues } from './updated-values.ts';

export interface JobReport extends JobPosition {
  readonly leaseRequestId: number;
  readonly outcome: 'running' | 'completed' | 'failed' | 'postponed' | 'rejected' | 'released';
  readonly error: string;
  /** How long to wait before the next attempt, instead of the queue's backoff. */
  readonly retryAfterMs: number | undefined;
  /** The fraction by which the backoff is shortened. */
  readonly jitter?: number;
  readonly stack?: string;
  /** What the handler returned. If a completed job has no result, `error` may say why. */
  readonly result?: Uint8Array | undefined;
  /** The progress of a running job. An empty string keeps the previous progress. */
  readonly progress?: string;
  /** A running job's new value from `updateValue`, and the ID of the worker's request that carries it. */
  readonly update?: { readonly value: Uint8Array; readonly requestId: number } | undefined;
  /** Whether a postponed job stops all other jobs of the queue from starting until it is due. */
  readonly holdsQueue?: boolean;
  /** Whether the handler of a completed job really ran to its end. See `JobReport.ran_to_end`. */
  readonly ranToEnd?: boolean;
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
export type OnEvent = (event: JobEvent, job: JobPosition) => void;

interface AttemptParts {
  readonly index: JobIndex;
  readonly results: Results;
  readonly values: UpdatedValues;
  readonly tally: Tally;
  readonly limits: QueueLimits;
  readonly onEvent: OnEvent;
  /** Called when a job's progress is dropped because the queue's limit for progress has been reached. */
  readonly onProgressDropped: () => void;
  /** Called after an attempt has ended without finishing its job. */
  readonly onUnfinished: (job: Job) => void;
}

/**
 * How long the ID of a schedule's job is remembered. That is only needed to drop a retried append of the same occurrence, which
 * can only have been in flight when the job was read.
 */
const occurrenceMemoryMs = 600_000;

export class Attempts {
  readonly #parts: AttemptParts;
  readonly #index: JobIndex;

  constructor(parts: AttemptParts) {
    this.#parts = parts;
    this.#index = parts.index;
  }

  start(job: Job, { workerId, requestId }: Lessee, moment: QueueMoment): void {
    assert(job.state === jobState.pending, 'only a waiting job can be leased');
    this.#index.schedule.onStart(job);
    this.#index.remove(job);
    job.state = jobState.running;
    job.attempt++;
    job.waitMs = 0;
    job.holdsQueue &&= false;
    job.expiredLease &&= undefined;
    job.lease = { workerId, requestId, expiresAtMs: moment.runningMs + moment.settings.leaseMs };
    this.#index.update(job, 'same error');
  }

  /**
   * Applies a worker's report. Returns false if the worker does not hold that lease, or the job is cancelled. After a lease has
   * expired, its worker can still complete the job until another lease begins.
   */
  report(job: Job, workerId: string, report: JobReport, moment: QueueMoment): boolean {
    const lease = job.lease ?? job.expiredLease;
    if (lease?.workerId !== workerId || lease.requestId !== report.leaseRequestId) return false;
    // A caller of Work skips a job once it learns that the lease is lost, but its next call still reports that job as completed.
    // After one refusal, a completion therefore counts only if the handler really ran.
    if (job.expiredLease && (report.outcome !== 'completed' || (job.expiredLease.isRefused && !report.ranToEnd))) {
      job.expiredLease.isRefused = true;
      return false;
    }
    if (job.isCancelled) {
      if (report.outcome !== 'running') this.finish(job, moment);
      return false;
    }
    if (report.update !== undefined && job.lease !== undefined)
      this.#parts.values.set(job, report.update.value, report.update.requestId);
    if (report.outcome === 'running') this.extend(job, moment, report.progress);
    else if (report.outcome === 'completed') this.#complete(job, report, moment);
    else if (report.outcome === 'released') this.#release(job, moment);
    else this.#fail(job, report, moment);
    return true;
  }

  extend(job: Job, { runningMs, settings }: QueueMoment, progress = ''): void {
    // The job is usually in the heap of running jobs. It can be in another one if the stored state had two started jobs with the
    // same key.
    const { heap, lease } = job;
    assert(heap !== undefined && lease !== undefined, 'only a running job has a lease to extend');
    heap.remove(job);
    lease.expiresAtMs = runningMs + settings.leaseMs;
    heap.push(job);
    if (progress === '') return;
    const others = this.#index.progressLength - (lease.progress?.length ?? 0);
    const fits = others + progress.length <= this.#progressLengthMax;
    lease.progress = fits ? progress : '';
    this.#index.progressLength = others + lease.progress.length;
    if (!fits) this.#parts.onProgressDropped();
  }

  /** How many characters the progress of all running jobs may take. */
  get #progressLengthMax(): number {
    return keptShare(this.#parts.limits) * this.#parts.limits.progressLengthMax;
  }

  #complete(job: Job, { result, error }: JobReport, moment: QueueMoment): void {
    const { results } = this.#parts;
    const reason = error === '' ? undefined : new TextEncoder().encode(error.slice(0, jobErrorLengthMax));
    if (result !== undefined) results.keep(job, 'returned', moment, result);
    else results.keep(job, 'unreported', moment, reason);
    this.#parts.tally.completed++;
    this.#parts.onEvent('completed', job);
    this.finish(job, moment);
  }

  /** Finishes a job. If it has an ID, that stays for deduplication, and everything else is forgotten. */
  finish(job: Job, { wallMs, settings }: QueueMoment): void {
    if (job.id === '') {
      this.#index.delete(job);
      return;
    }
    this.#endLease(job);
    keepOnlyId(
      job,
      occurrenceOf(job.id) === undefined ? wallMs : wallMs + occurrenceMemoryMs - settings.deduplicationMs,
    );
    this.#index.update(job);
  }

  #release(job: Job, { wallMs }: QueueMoment): void {
    this.#parts.onEvent('released', job);
    this.#endLease(job);
    job.attempt--;
    endWait(job, wallMs);
    this.#afterAttempt(job, 'same error');
  }

  #fail(job: Job, report: JobReport, { wallMs, settings }: QueueMoment): void {
    const { outcome, error, stack = '' } = report;
    const failures = attemptsOf(job) - job.expirations;
    const doublings = outcome === 'postponed' ? (job.postponements ?? 0) : failures - 1;
    const delayMs = Math.ceil(
      report.retryAfterMs ?? backoffMsOf(job, doublings, settings) * (1 - (report.jitter ?? 0)),
    );
    if (outcome !== 'postponed') this.#parts.tally.failed++;
    this.#parts.onEvent(outcome === 'postponed' ? outcome : 'failed', job);
    this.#endLease(job);
    forgetTurn(job);
    job.error = error.slice(0, jobErrorLengthMax).toWellFormed();
    // `wallMs` is rounded down, so one more millisecond ensures that the whole delay passes.
    job.dueMs = delayMs === 0 ? wallMs : wallMs + delayMs + 1;
    job.waitMs = delayMs + 1;
    if (outcome === 'postponed') job.postponements = doublings + 1;
    else if (outcome === 'rejected' || failures >= (job.attemptsMax ?? settings.attempts))
      this.#markDead(job, wallMs, stack);
    if (outcome === 'postponed' && report.holdsQueue) job.holdsQueue = true;
    this.#afterAttempt(job);
  }

  /**
   * Ends an attempt whose lease has expired. This makes the job dead only if it is a suspect, because any other job may merely
   * have run in the same worker as the job that crashed it.
   */
  expire(job: Job, moment: QueueMoment): void {
    if (job.isCancelled) {
      this.finish(job, moment);
      return;
    }
    const { wallMs, settings } = moment;
    assert(job.lease !== undefined, 'a lease has ended twice');
    const { workerId, requestId } = job.lease;
    this.#parts.onEvent('expired', job);
    this.#endLease(job);
    forgetTurn(job);
    job.error = `the lease expired: worker ${workerId} crashed, lost its connection or blocked its event loop`;
    endWait(job, wallMs);
    if (isSuspect(job) && attemptsOf(job) >= (job.attemptsMax ?? settings.attempts)) this.#markDead(job, wallMs);
    else job.expiredLease = { workerId, requestId, isRefused: false };
    job.expirations++;
    this.#afterAttempt(job);
  }

  #afterAttempt(job: Job, change?: JobChange): void {
    this.#index.update(job, change);
    this.#parts.onUnfinished(job);
  }

  #markDead(job: Job, wallMs: number, stack = ''): void {
    job.stack = stack;
    this.#parts.onEvent('dead', job);
    job.state = jobState.dead;
    job.dueMs = wallMs;
    job.waitMs = 0;
  }

  /** Removes the job from the indexes and ends its lease. The caller must finish the change with `index.update`. */
  #endLease(job: Job): void {
    this.#index.remove(job);
    job.state = jobState.pending;
    job.lease = undefined;
  }
}
