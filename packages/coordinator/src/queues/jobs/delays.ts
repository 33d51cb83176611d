/** Computes when a job is due after a failure or a replacement. */
import { type Job, jobState, type QueueSettings } from '../values.ts';

/** Returns the job's backoff after it has been doubled `doublings` times, up to its maximum. */
export function backoffMsOf({ backoff }: Job, doublings: number, settings: QueueSettings): number {
  const backoffMs = backoff?.delayMs ?? settings.backoffMs;
  const backoffMaxMs = backoff?.isFixed ? backoffMs : settings.backoffMaxMs;
  return Math.min(backoffMs * 2 ** Math.min(doublings, 32), Math.max(backoffMs, backoffMaxMs));
}

/**
 * Makes a job due now. It also sets a wait of 1 ms, so that a later coordinator whose clock is behind does not hold the job back
 * (countdowns.ts).
 */
export function endWait(job: Job, wallMs: number): void {
  if (job.dueMs === 0) return;
  job.dueMs = Math.min(job.dueMs, wallMs);
  job.waitMs = 1;
}

/** Returns when the job's delay or backoff began, according to the clock that computed its due time, or 0 if it has neither. */
export function waitStartOf({ state, dueMs, waitMs }: Job): number {
  return state === jobState.pending && waitMs ? dueMs - waitMs : 0;
}

/**
 * Applies `maxWaitMs` to a new job, which becomes due at most that long after the first job in its chain of replacements was
 * added. The result can be earlier than the new job's own append, so an overdue job keeps its turn however often it is replaced.
 */
export function limitWait(job: Job, maxWaitMs: number, replaced: Job | undefined): void {
  const isUnstarted = replaced?.state === jobState.pending && replaced.attempt === 0 && replaced.error === '';
  if (isUnstarted) job.firstAddedMs = replaced.firstAddedMs ?? replaced.addedMs;
  const latestMs = (job.firstAddedMs ?? job.addedMs) + maxWaitMs;
  if (latestMs < (job.dueMs || job.addedMs)) job.dueMs = latestMs;
}
