/** Why a job that has ended has no result. */
import { recognizeAcrossCopies } from '@fleetmq/shared';

/** `queue.result` rejects with this if the job has no result. The message of a dead job is its last error. */
export class JobError extends Error {
  override name = 'JobError';
  /** A completed job's result could not be kept or has expired. An unknown job has been forgotten, or never existed. */
  readonly state: 'dead' | 'cancelled' | 'completed' | 'unknown';

  /** `stack` has the frames of the handler's error. */
  constructor(state: JobError['state'], message: string, stack = '') {
    super(message);
    this.state = state;
    if (stack !== '') this.stack = `JobError: ${message}\n${stack}`;
  }
}
recognizeAcrossCopies(JobError, 'JobError');

/** `job` names the job, and `error` is what the queue has of it. */
export function jobErrorOf(job: string, state: JobError['state'], error: string, stack = ''): JobError {
  const expired = "keepResultsMs has passed, or the queue's newer results have displaced it";
  if (state === 'dead') return new JobError(state, error, stack);
  if (state === 'cancelled') return new JobError(state, `${job} was cancelled`);
  if (state === 'completed')
    return new JobError(state, `${job} has completed, but its result is not kept: ${error || expired}`);
  return new JobError(
    state,
    `${job} is unknown: it has not been added or was removed, its transaction aborted, ${expired}`,
  );
}
