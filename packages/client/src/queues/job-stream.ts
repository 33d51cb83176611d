/** Follows a job's feed of Watch, and turns its updates into the events of `queue.stream`, for both clients. */
import type { JobStatus } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { checkArgument, nameRule } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { type Serde, stringSerde } from '../values/serde.ts';
import { bytesOf, timeOf, toBytes, type Wire } from '../watch/link.ts';
import type { Feeds } from '../watch/watch.ts';
import { JobError, jobErrorOf } from './job-error.ts';

/** A job's receipt or its `jobId`. */
export type WatchedJob =
  string | { readonly partition: number; readonly offset: number; readonly timestampMs?: number };

/**
 * What `queue.stream` yields.
 *
 * - `chunk` has the next chunk. The chunks begin at the start, however late you call.
 * - `restart` means that the job runs again, so discard the earlier chunks. Whatever an older run still writes is
 *   ignored.
 * - `result` is the last event. The job has completed, and you have all chunks of that run. Any other end throws
 *   `JobError`, as in `queue.result`.
 */
export type JobStreamEvent<Chunk = string, Result = unknown> =
  | { readonly type: 'chunk'; readonly chunk: Chunk }
  | { readonly type: 'restart' }
  | { readonly type: 'result'; readonly result: Result };

export interface JobUpdate {
  readonly isReset: boolean;
  readonly chunks: readonly Uint8Array[];
  /** Present in the last update. It returns the encoded result, or throws JobError. */
  readonly result?: (() => Uint8Array) | undefined;
}

export async function* followJob(
  feeds: Feeds,
  queue: string,
  job: WatchedJob,
  hasChunks: boolean,
  signal: AbortSignal,
): AsyncGenerator<JobUpdate> {
  const feed = { topic: queue, job: { ...queryOf(job), chunks: hasChunks, compact: hasChunks } };
  for await (const { reset = false, chunks: { texts = [], data = [] } = {}, outcome } of feeds.follow(
    () => feed,
    signal,
  )) {
    const chunks = [...texts.map((text) => bytesOf({ text })), ...data.map(toBytes)];
    yield { isReset: reset, chunks, result: outcome && (() => resultOf(queue, job, outcome)) };
  }
}

export async function* eventsOf<Chunk, Result>(
  updates: AsyncIterable<JobUpdate>,
  serdes: { readonly chunk: Serde<Chunk>; readonly result: Serde<Result> },
): AsyncGenerator<JobStreamEvent<Chunk, Result>, void> {
  // A worker that writes bytes may split a character between chunks.
  const text = new TextDecoder('utf-8', { ignoreBOM: true });
  const isText = serdes.chunk.decode === stringSerde.decode;
  for await (const { isReset, chunks, result } of updates) {
    if (isReset) {
      text.decode();
      yield { type: 'restart' };
    }
    for (const bytes of chunks) {
      const chunk = isText ? (text.decode(bytes, { stream: true }) as Chunk) : serdes.chunk.decode(bytes);
      yield { type: 'chunk', chunk };
    }
    if (result === undefined) continue;
    const rest = text.decode();
    if (rest) yield { type: 'chunk', chunk: rest as Chunk };
    yield { type: 'result', result: serdes.result.decode(result()) };
    return;
  }
}

/** Returns the fields that name the job in a request. Throws INVALID_REQUEST. */
export function queryOf(job: WatchedJob): { readonly ref: string; readonly jobId: string } {
  checkArgument(
    'job',
    job,
    is.rule('a receipt or a jobId', () => nameRule.accepts(job) || Number.isInteger(Object(job).offset)),
  );
  return typeof job === 'string'
    ? { ref: '', jobId: job }
    : { ref: `${Number(job.partition)}:${job.offset}`, jobId: '' };
}

/** Throws JobError if the job has no result. */
function resultOf(queue: string, job: WatchedJob, status: Wire<JobStatus>): Uint8Array {
  const { ref, state, hasResult, error = '', time } = status;
  const asked = queryOf(job);
  // A consumed record also has a `timestampMs`, but that is its producer's.
  const receiptMs = typeof job === 'string' || 'value' in job ? 0 : job.timestampMs;
  if (ref === asked.ref && receiptMs && timeOf(time) > receiptMs)
    throw new JobError('unknown', `queue ${queue} was recreated or restored without this job`);
  if (hasResult) return bytesOf(status);
  const name = String(state).replace('JOB_STATE_', '').toLowerCase();
  throw jobErrorOf(`job ${asked.ref || asked.jobId} of queue ${queue}`, name as JobError['state'], error);
}
