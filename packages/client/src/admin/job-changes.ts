/**
 * Retries and discards jobs. If an attempt's response is lost, the next attempt skips the jobs that the first one has changed.
 * Those must not be reported as skipped, so their states decide.
 */
import { JobState } from '@fleetmq/gen/client/queue';
import { chunksOf, isDomainError, jobsPerCallMax, mapConcurrently } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { lookupsInFlightMax, type QueueCall } from './queue-calls.ts';
import type { ChangedJobs, JobPosition } from './queue-types.ts';
import { positionOf, toWirePosition } from './queue-wire.ts';

export interface JobChange {
  readonly method: 'retryJobs' | 'discardJobs';
  readonly jobs: readonly JobPosition[] | 'dead';
  readonly skipRunning?: boolean | undefined;
}

export async function changeJobs(
  callsWith: (onLostResponse: () => void) => QueueCall,
  { method, jobs, skipRunning }: JobChange,
  bounds: CallBounds,
): Promise<ChangedJobs> {
  let wasLost = false;
  const call = callsWith(() => {
    wasLost = true;
  });
  if (jobs === 'dead') {
    const { count, skipped } = await call(method, { allDead: true }, bounds);
    return { count, skipped: skipped.map(positionOf), ...(wasLost ? { isCountPartial: true } : {}) };
  }
  let count = 0;
  const skipped: JobPosition[] = [];
  for (const chunk of chunksOf(jobs, jobsPerCallMax)) {
    wasLost = false;
    const positions = chunk.map(toWirePosition);
    const response = await call(method, { [skipRunning ? 'jobsUnlessRunning' : 'jobs']: positions }, bounds);
    const reported = response.skipped.map(positionOf);
    const unchanged = wasLost ? await findUnchanged(call, method, reported, bounds) : reported;
    count += response.count + reported.length - unchanged.length;
    skipped.push(...unchanged);
  }
  return { count, skipped };
}

async function findUnchanged(
  call: QueueCall,
  method: JobChange['method'],
  jobs: readonly JobPosition[],
  bounds: CallBounds,
): Promise<JobPosition[]> {
  const states = await mapConcurrently(jobs, lookupsInFlightMax, async (job) => {
    try {
      return (await call('getJob', { job: toWirePosition(job) }, bounds)).job?.state;
    } catch (error) {
      // Changing jobs does not imply the right to read them.
      if (isDomainError(error) && error.code === 'UNAUTHORIZED') return undefined;
      throw error;
    }
  });
  const isUnchanged = (state: JobState | undefined): boolean =>
    method === 'retryJobs'
      ? state === JobState.DEAD || state === JobState.CANCELLED
      : state !== undefined && state !== JobState.CANCELLED;
  return jobs.filter((_, index) => isUnchanged(states[index]));
}
