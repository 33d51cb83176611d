/** Computes when a job is due after a failure or a replacement. */
import { type Job, jobState, type QueueSettings } from './values.ts';

/** Returns the backoff, doubled this many times up to its limit. */
export function backoffMsOf({ backoff }: Job, doublings: number, settings: QueueSettings): number {
  const backoffMs = backoff?.delayMs ?? settings.backoffMs;
  const backoffMaxMs = backoff?.isFixed ? backoffMs : settings.backoffMaxMs;
  return Math.min(backoffMs * 2 ** Math.min(doublings, 32), Math.max(backoffMs, backoffMaxMs));
}

/** Makes a job due by now, also for a successor whose clock is behind this one. */
export function endWait(job: Job, wallMs: number): void {
  if (job.dueMs === 0) return;
  job.dueMs = Math.min(job.dueMs, wallMs);
  job.waitMs = 1;
}

/** When the job's delay or backoff began, by the clock that gave it its due time. It is 0 if the job has neither. */
export function waitStartOf({ state, dueMs, waitMs }: Job): number {
  return state === jobState.pending && waitMs ? dueMs - waitMs : 0;
}

/**
 * Makes a new job due at most `maxWaitMs` after the first of the unstarted jobs that it stands for was added. That can be
 * before its own append, so that an overdue job keeps its turn however often it is replaced.
 */
export function limitWait(job: Job, maxWaitMs: number, replaced: Job | undefined): void {
  const isUnstarted = replaced?.state === jobState.pending && replaced.attempt === 0 && replaced.error === '';
  if (isUnstarted) job.firstAddedMs = replaced.firstAddedMs ?? replaced.addedMs;
  const latestMs = (job.firstAddedMs ?? job.addedMs) + maxWaitMs;
  if (latestMs < (job.dueMs || job.addedMs)) job.dueMs = latestMs;
}
