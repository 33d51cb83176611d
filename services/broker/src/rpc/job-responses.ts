/**
 * Keeps responses with large jobs from being built all at once. Hundreds of long polls may wait for one commit or one result. They would
 * then encode their copies in a single turn of the event loop, before any transport could count them.
 */
import type { Timers } from '@fleetmq/shared';
import { nextSlice } from '@fleetmq/shared';
import type { JobView } from '../wire/queue.ts';

const bulkBytes = 128 * 1024;

/** Await a result that is not undefined just before encoding the jobs. It makes a large response bulk work. */
export function turnToEncode(
  timers: Timers,
  jobs: readonly Pick<JobView, 'record' | 'result'>[],
): Promise<void> | undefined {
  let bytes = 0;
  for (const { record, result } of jobs) bytes += (record?.length ?? 0) + (result?.length ?? 0);
  return bytes < bulkBytes ? undefined : nextSlice(timers);
}
