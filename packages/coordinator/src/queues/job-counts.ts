/** Counts jobs by the states that users see. Pages keep their counts, so that describing a queue does not visit its jobs. */
import { type Entry, jobState } from './values.ts';

export type JobStatus = 'waiting' | 'delayed' | 'running' | 'dead';

export interface JobCounts extends Record<JobStatus, number> {
  /** When the oldest unfinished job was added. These times are infinite if there is no such job. */
  addedMs: number;
  /** Since when the longest-waiting job has been due. */
  waitingMs: number;
  /** When the next delayed job is due, and the counts stop being true. */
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

/** Returns undefined for a finished job. */
export function statusAt({ state, dueMs }: Entry, wallMs: number): JobStatus | undefined {
  if (state === jobState.pending) return dueMs > wallMs ? 'delayed' : 'waiting';
  return state === jobState.running ? 'running' : state === jobState.dead ? 'dead' : undefined;
}

/** A job that was added after its due time has waited only since then, or since the first job that it replaced. */
function waitingMsOf({ dueMs, addedMs, firstAddedMs = addedMs }: Entry): number {
  return dueMs === 0 ? addedMs : Math.max(dueMs, firstAddedMs);
}

/** Returns `others` together with the counts of these jobs. */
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
