/** Reads one page of a queue's jobs, and finds out what a server before release 0.6.0 has left out. */
import { type ListJobsResponse, JobState as WireState } from '@fleetmq/gen/client/queue';
import { DomainError, isDomainError, jobsPerCallMax } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { durationMs, toDuration } from '../rpc/errors.ts';
import type { QueueCall } from './queue-calls.ts';
import type { CompletedJob, JobCursor, JobDescription, JobPage, ListAnyJobsOptions } from './queue-types.ts';
import { completedJobOf, jobOf, needsRelease, positionOf, toWirePosition, wireStates } from './queue-wire.ts';

export async function readJobPage(
  call: QueueCall,
  { state, from, limit = jobsPerCallMax, omitRecords = false }: ListAnyJobsOptions,
  bounds: CallBounds,
): Promise<JobPage<JobDescription | CompletedJob>> {
  const request = { limit: Math.min(limit, jobsPerCallMax), omitRecords, ...(from && { start: toWirePosition(from) }) };
  if (state === 'completed') {
    const startTime = from && { startTime: toDuration(await finishTimeOf(call, from, bounds)) };
    const page = await call('listJobs', { ...request, ...startTime, state: WireState.COMPLETED }, bounds).catch(
      (error: unknown) => Promise.reject(isUnknownState(error) ? needsRelease('listing completed jobs', error) : error),
    );
    return { jobs: page.jobs.map(completedJobOf), next: cursorOf(page), unlisted: 0 };
  }
  const page = await call('listJobs', { ...request, state: state ? wireStates[state] : 0 }, bounds);
  const mayLackJobs = page.next === undefined && state !== 'running' && state !== 'dead';
  const unlisted = mayLackJobs ? await countUnlisted(call, bounds) : 0;
  return { jobs: page.jobs.map(jobOf), next: cursorOf(page), unlisted };
}

function cursorOf({ next, nextTime }: ListJobsResponse): JobCursor | undefined {
  return next && { ...positionOf(next), ...(nextTime && { finishedAtMs: durationMs(nextTime) }) };
}

async function finishTimeOf(call: QueueCall, from: JobCursor, bounds: CallBounds): Promise<number> {
  if (from.finishedAtMs !== undefined) return from.finishedAtMs;
  const { job } = await call('getJob', { job: toWirePosition(from) }, bounds);
  if (job?.state === WireState.COMPLETED && job.dueTime !== undefined) return durationMs(job.dueTime);
  const text = `the list cannot start at job ${from.partition}:${from.offset}, which has not completed or is no longer kept`;
  throw new DomainError('INVALID_REQUEST', text);
}

/** The release that began to list unread jobs also began to list completed ones, which is how it is recognized. */
async function countUnlisted(call: QueueCall, bounds: CallBounds): Promise<number> {
  let unread = 0;
  try {
    unread = Number((await call('describeQueue', {}, bounds)).unreadJobs);
    if (unread > 0) await call('listJobs', { state: WireState.COMPLETED, limit: 1, omitRecords: true }, bounds);
    return 0;
  } catch (error) {
    // The page itself was read, so no failure of this check may fail the listing.
    return isUnknownState(error) ? unread : 0;
  }
}

/** The rest of the request has been checked. */
function isUnknownState(error: unknown): boolean {
  return isDomainError(error) && error.code === 'INVALID_REQUEST';
}
