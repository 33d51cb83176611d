/** What the application that has added a job can learn about it. */

import { type Job as JobMessage, JobState as WireState } from '@fleetmq/gen/client/queue';
import { jobIdHeader, subjectHeader } from '@fleetmq/shared';
import type { JobDescription, JobPosition, JobState } from '../admin/queue-types.ts';
import { finishedStates, jobOf } from '../admin/queue-wire.ts';
import type { Serdes } from '../consumer/record.ts';
import type { Serde } from '../values/serde.ts';
import { headerText } from '../values/serde.ts';
import { type JobError, jobErrorOf } from './job-error.ts';

/** A job's receipt or its `jobId`. The user that creates an end user's tokens finds its jobs by `{ subject, jobId }`. */
export type JobRef = JobPosition | string | { readonly subject: string; readonly jobId: string };

/** A completed or cancelled job has no key, value, headers or ID, and `dueAtMs` is when it ended. */
export interface JobStatus<Key = string, Value = Uint8Array, Result = unknown>
  extends Omit<JobDescription, 'state' | 'key' | 'value' | 'addedAtMs'> {
  readonly state: JobState | 'completed' | 'cancelled';
  /** The decoded key, or null if the job has none. */
  readonly key: Key | null;
  /** The decoded value, or null if the job has none. */
  readonly value: Value | null;
  readonly id: string | undefined;
  /** The end user that added the job, if one did. */
  readonly subject?: string | undefined;
  /** When the job was added, in milliseconds since the Unix epoch. */
  readonly addedAtMs: number | undefined;
  /** What the handler returned, while the queue keeps it. If that could not be kept, `error` says why. */
  readonly result: Result | undefined;
}

export interface QueueSerdes<Key, Value, Result, Chunk = unknown> extends Serdes<Key, Value> {
  readonly result: Serde<Result>;
  readonly chunk: Serde<Chunk>;
}

/** Throws what the codecs throw. */
export function statusOf<Key, Value, Result>(
  message: JobMessage,
  serdes: QueueSerdes<Key, Value, Result>,
): JobStatus<Key, Value, Result> {
  const job = jobOf(message);
  const subject = headerText(job, subjectHeader);
  return {
    ...job,
    state: finishedStates[message.state] ?? job.state,
    key: job.key && serdes.key.decode(job.key),
    value: job.value && serdes.value.decode(job.value),
    id: headerText(job, jobIdHeader) ?? job.id,
    ...(subject !== undefined && { subject }),
    addedAtMs: message.addTime && job.addedAtMs,
    result: message.result && serdes.result.decode(message.result),
  };
}

/** Explains why a job that has ended has no result. */
export function errorOf(queue: string, { partition, offset, state, error, stack }: JobMessage): JobError {
  const ended = state === WireState.DEAD ? 'dead' : (finishedStates[state] ?? 'unknown');
  return jobErrorOf(`job ${partition}:${offset} of queue ${queue}`, ended, error, stack);
}

/** Whether a later job has taken a receipt's offset. A consumed record also has a `timestampMs`, but that is its producer's. */
export function hasReplaced(found: JobMessage, wanted: JobPosition & { readonly timestampMs?: number }): boolean {
  const { partition, offset, addedAtMs } = jobOf(found);
  if (partition !== wanted.partition || offset !== wanted.offset || 'value' in wanted) return false;
  return addedAtMs > (wanted.timestampMs || addedAtMs);
}
