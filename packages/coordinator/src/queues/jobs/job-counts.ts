/** Counts jobs by the states that users see. Pages keep their counts, so that describing a queue does not visit its jobs. */
import { type Entry, jobState } from '../values.ts';

export type JobStatus = 'waiting' | 'delayed' | 'running' | 'dead';

export interface JobCounts extends Record<JobStatus, number> {
  /** When the oldest unfinished job was added. This and the following times are infinite if there is no such job. */
  addedMs: number;
  /** When the job that has waited longest became due. */
  waitingMs: number;
  /** When the next delayed job becomes due, which makes these counts outdated. */
  dueMs: number;
}

const never = Number.POSITIVE_INFINITY;
const none: JobCounts = {
  waiting: 0,
  delayed: 0,
  running: 0,
  dead: 0,
  addedMs: never,
  waitingMs: never,
  dueMs: never,
};

/** Returns the job's status at this time, or undefined if it is finished. */
export function statusAt({ state, dueMs }: Entry, wallMs: number): JobStatus | undefined {
  if (state === jobState.pending) return dueMs > wallMs ? 'delayed' : 'waiting';
  return state === jobState.running ? 'running' : state === jobState.dead ? 'dead' : undefined;
}

/**
 * Returns when a job began to wait for a worker. If its due time was already past when it was added, that is the time of adding,
 * or the time when the first job that it replaced was added.
 */
function waitingMsOf({ dueMs, addedMs, firstAddedMs = addedMs }: Entry): number {
  return dueMs === 0 ? addedMs : Math.max(dueMs, firstAddedMs);
}

/** Returns the sum of `others` and the counts of these jobs. */
export function countJobs(jobs: readonly Entry[], wallMs: number, others: JobCounts = none): JobCounts {
  const counts = { ...others };
  for (const job of jobs) {
    const status = statusAt(job, wallMs);
    if (status === undefined) continue;
    counts[status]++;
    counts.addedMs = Math.min(counts.addedMs, job.addedMs);
    if (status === 'waiting') counts.waitingMs = Math.min(counts.waitingMs, waitingMsOf(job));
    if (status === 'delayed') counts.dueMs = Math.min(counts.dueMs, job.dueMs);
  }
  return counts;
}
