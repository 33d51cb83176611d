/** Reads one page of a queue's jobs. */
import { type ListJobsResponse, JobState as WireState } from '@fleetmq/gen/client/queue';
import { DomainError, jobsPerCallMax } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { durationMs, toDuration } from '../rpc/errors.ts';
import type { QueueCall } from './queue-calls.ts';
import type { CompletedJob, JobCursor, JobDescription, JobPage, ListAnyJobsOptions } from './queue-types.ts';
import { completedJobOf, jobOf, positionOf, toWirePosition, wireStates } from './queue-wire.ts';

export async function readJobPage(
  call: QueueCall,
  { state, from, limit = jobsPerCallMax, omitRecords = false }: ListAnyJobsOptions,
  bounds: CallBounds,
): Promise<JobPage<JobDescription | CompletedJob>> {
  const request = { limit: Math.min(limit, jobsPerCallMax), omitRecords, ...(from && { start: toWirePosition(from) }) };
  if (state === 'completed') {
    const startTime = from && { startTime: toDuration(await finishTimeOf(call, from, bounds)) };
    const page = await call('listJobs', { ...request, ...startTime, state: WireState.COMPLETED }, bounds);
    return { jobs: page.jobs.map(completedJobOf), next: cursorOf(page) };
  }
  const page = await call('listJobs', { ...request, state: state ? wireStates[state] : 0 }, bounds);
  return { jobs: page.jobs.map(jobOf), next: cursorOf(page) };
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
