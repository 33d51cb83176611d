/** Jobs as a handler sees them, and the errors that a handler throws to control a job's outcome. */

import type { RecordHeader } from '@fleetmq/record';
import { DomainError, longJobDelayMaxMs, type Occurrence, type Offset, recognizeAcrossCopies } from '@fleetmq/shared';
import { checkArgument, invalid } from '../options/call-bounds.ts';
import { checkOptions, is, type Rules } from '../options/check-options.ts';

/** A job that a worker has leased. */
export interface Job<Key = string, Value = Uint8Array> {
  readonly value: Value;
  /** Null if the job has no key. */
  readonly key: Key | null;
  /** The job's headers, without those that hold its delay, its ID and its other options. `headerText` reads one by name. */
  readonly headers: readonly RecordHeader[];
  /** The `jobId` with which the job was added, if any. */
  readonly id: string | undefined;
  /** The end user that added the job, if one did. */
  readonly subject?: string | undefined;
  /** If a schedule added the job: its `id`, and the time of the occurrence as `atMs`. */
  readonly schedule?: Occurrence | undefined;
  /** The name of the job's queue. Every job that a worker delivers has it. */
  readonly queue?: string | undefined;
  /** With `offset`, identifies the job in its queue. */
  readonly partition: number;
  readonly offset: Offset;
  /** The number of this attempt, starting at 1. Attempts whose lease expired count too, but postponed ones do not. */
  readonly attempt: number;
  /**
   * Identifies this run of the job, whereas `attempt` repeats after a release, a postponement or the retry of a dead
   * job.
   *
   * Each later run of a job has a greater number, also after a failover, a restart or a restore of the whole cluster.
   * The numbers are not consecutive, can be as large as 2^53, and may be shared by different jobs. They can start over
   * if you restore a single queue into another cluster or under another name, or force an election that loses records
   * of `__queues~state`.
   */
  readonly run: number;
  /** When the job was appended, in milliseconds since 1970-01-01 UTC. */
  readonly addedAtMs: number;
  /** Describes the last failure, if there was one. */
  readonly lastError: string | undefined;
  /**
   * Aborts when the handler should stop: the worker has lost the job's lease, `close` has timed out, or the worker has
   * been aborted or has failed. If the handler throws or may have noticed that, the job runs again, and that is not a
   * failure. It also aborts when the job is cancelled or exceeds the worker's `timeoutMs`, and when a `write` fails.
   *
   * In Node, a handler may have noticed the abort if the signal had a listener at that moment or had been passed to
   * `AbortSignal.any`, if anything has read the signal since, or if `updateValue` has rejected. In browsers, and in
   * runtimes that hide these things, any use of `job.signal` counts. If Node hides them, as it does under jsdom, the
   * process emits one warning with the code `FLEETMQ_JOB_SIGNAL` when such a signal first aborts.
   *
   * `fetch` and many SDKs leave their listener on a signal after the call has finished. If a handler then waits for the
   * cluster, as with `producer.send`, a long outage repeats the job. To avoid that, give the call its own signal, and
   * unlink it afterward, as the example does.
   *
   * @see docs/reference/queues.md#lost-leases
   * @example
   * const call = new AbortController();
   * const abort = () => call.abort(job.signal.reason);
   * job.signal.throwIfAborted();
   * job.signal.addEventListener('abort', abort);
   * const answer = await askModel(job.value, call.signal).finally(() => job.signal.removeEventListener('abort', abort));
   * await producer.send('answers', answer);
   */
  readonly signal: AbortSignal;
}

/** A job while its handler runs. */
export interface RunningJob<Key = string, Value = Uint8Array, Chunk = string | Uint8Array> extends Job<Key, Value> {
  /**
   * Publishes any JSON value of up to 4 KiB as the `progress` of `queue.job()`, until this attempt ends. It resolves
   * once the cluster has this or a later value, or the lease is lost. It never rejects: an invalid value goes to the
   * worker's `onError`. If the coordinator fails over, the progress is lost until the worker sends it again, within a
   * third of the lease.
   */
  readonly updateProgress: (value: unknown) => Promise<void>;
  /**
   * Replaces the job's value for this and all later attempts. It resolves once the cluster has stored this or a later value,
   * and `job.value` is then the new one.
   *
   * The value is not checked against the topic's schema. If you call it again before it has resolved, the last value
   * wins, and the worker reports the attempt's outcome only after that value. The call rejects once the attempt has
   * ended.
   *
   * @throws LeaseLostError or CANCELLED if the worker no longer holds the job. The value may still have been stored.
   * @throws RECORD_TOO_LARGE above 512 KiB.
   * @example
   * await job.updateValue({ ...job.value, step: 'uploaded' });
   */
  updateValue(value: Value): Promise<void>;
  /**
   * Appends a chunk, such as a model's token, to this run's output in the queue's `streamTopic`, and resolves once the
   * cluster has stored it.
   *
   * A chunk is a string or bytes, unless the queue has a `chunk` codec. If a string ends in half of an emoji, that half
   * moves to the next chunk. After the last chunk, such a half fails the run, so call `toWellFormed()` on text that you
   * have cut short. Bytes may also split a character, which `queue.stream` joins unless it has a codec.
   *
   * A handler need not await its writes:
   *
   * - The chunks of a run stay in order. The worker reports the run's outcome only after all of them are stored, and
   *   keeps the lease meanwhile. That wait does not count toward `timeoutMs`.
   * - A worker gathers the chunks of its runs for up to 10 ms, so that they share requests, unless the handler is
   *   waiting for each write.
   * - Writes are retried through outages for as long as the worker lives, and `onError` receives a warning for every
   *   30 s of retries. Running handlers can still write while the worker or its client closes.
   * - If a write fails, so do all later ones of that run, and `signal` aborts at once with that error as its reason.
   *   Pass the signal to whatever produces the chunks, so that the handler stops. Chunks that were already in flight
   *   may still be stored after the gap.
   * - The attempt then fails with the write's error, and is retried like any other. If the handler throws anything
   *   other than an `AbortError`, that is the attempt's error instead. The job's stored error then also names the
   *   failed write, if the handler may have noticed the abort.
   * - A write fails if the chunk cannot be encoded or exceeds the topic's `max.message.bytes`.
   * - A worker buffers 16 MiB of chunks. Up to 100,000 further writes wait, and any more fail with LIMIT_EXCEEDED, so
   *   await large or very frequent writes.
   *
   * @see docs/reference/queues.md#stream-a-jobs-output
   * @throws INVALID_CONFIG if the queue has no `streamTopic`, and otherwise what `producer.send` throws.
   * @throws STALE_EPOCH or CANCELLED if the run has ended, or the cluster has revoked its lease.
   * @example
   * for await (const token of tokens) void job.write(token);
   */
  write(chunk: Chunk): Promise<void>;
}

/** When a job should run. Give at most one of the two. */
export interface JobDelay {
  /** The delay in milliseconds, at most 366 days. For a new job, it counts from when the broker appends the job. */
  readonly delayMs?: number | undefined;
  /**
   * A time at most 366 days ahead. It is a new job's due time, also if it has passed. For a retry,
   * the client's clock turns it into a delay.
   *
   * A time in the past moves a job forward once the coordinator has read it. If the job must still wait for an earlier
   * one of its key, the jobs that it has overtaken wait too.
   *
   * An end user's client also converts `at` into a delay by its own clock, and so does any client whose clock is wrong
   * (see the `timestamp` of `SendOptions`). That delay counts from the append, so a past time then overtakes no job.
   *
   * @see docs/using/queues.md#order
   */
  readonly at?: Date | undefined;
}

/** An invalid delay is accepted, because it usually comes from another service's response. */
const retryRules = { delayMs: is.anything, at: is.anything, cause: is.anything };

/**
 * Throw it from a job's handler to replace the queue's backoff. The attempt counts as a failure, so the job is dead if
 * it was the last one. The backoff also replaces an invalid delay.
 *
 * @example
 * if (response.status === 503) throw new RetryLaterError('under maintenance', { delayMs: 60_000 });
 */
export class RetryLaterError extends Error {
  override name = 'RetryLaterError';
  /** How long the job waits before its next attempt. */
  readonly delayMs: number | undefined;
  /** When the job's next attempt is due. */
  readonly at: Date | undefined;

  /** Give either `delayMs` or `at`. It throws INVALID_REQUEST for an unknown option. */
  constructor(message: string, options: JobDelay & { readonly cause?: unknown }) {
    super(message, options);
    checkOptions(`new ${new.target.name}()`, options ?? {}, retryRules, invalid);
    this.delayMs = options?.delayMs;
    this.at = options?.at;
  }
}
recognizeAcrossCopies(RetryLaterError, 'RetryLaterError');

/**
 * Throw it from a job's handler to run the job later without using an attempt. The job keeps its place among those with
 * its key. Without a valid delay, it waits for the queue's backoff. With `holdQueue`, no job of the queue starts until
 * this one is due, retried or discarded. The running jobs still finish, and `admin.queues.describe` reports the end of
 * the hold as `heldUntilMs`.
 *
 * @example
 * if (response.status === 429) throw new PostponeError('rate limited', { delayMs: 60_000 });
 */
export class PostponeError extends RetryLaterError {
  override name = 'PostponeError';
  /** If true, no job of the queue starts until this one is due, retried or discarded. */
  readonly holdQueue?: boolean;

  /** Give either `delayMs` or `at`, and optionally `holdQueue`. */
  constructor(
    message: string,
    options: JobDelay & { readonly cause?: unknown; readonly holdQueue?: boolean | undefined },
  ) {
    const { holdQueue, ...retry } = options ?? {};
    super(message, retry);
    this.holdQueue = holdQueue === true;
  }
}
recognizeAcrossCopies(PostponeError, 'PostponeError');

/**
 * A worker has lost the lease of a job that it was running, so the job may run again elsewhere. It is the reason of
 * `job.signal`, and is passed to `onError`. Its code is STALE_EPOCH.
 */
export class LeaseLostError extends DomainError {
  readonly partition: number;
  readonly offset: Offset;

  constructor(queue: string, { partition, offset }: Pick<Job, 'partition' | 'offset'>, why: string) {
    super('STALE_EPOCH', `the lease of job ${partition}:${offset} of queue ${queue} ${why}, so the job may run again`);
    this.name = 'LeaseLostError';
    this.partition = partition;
    this.offset = offset;
  }
}
recognizeAcrossCopies(LeaseLostError, 'LeaseLostError');

export const delayRules: Rules<JobDelay> = {
  delayMs: is.rule(`0 to ${longJobDelayMaxMs} (366 days)`, is.number(0, longJobDelayMaxMs).accepts),
  at: is.rule(
    'a valid Date',
    (value) => Object.prototype.toString.call(value) === '[object Date]' && !Number.isNaN(Number(value)),
  ),
};

/** Returns whole milliseconds, or undefined if neither field is given. Throws INVALID_REQUEST. */
export function delayOf({ delayMs, at }: JobDelay, nowMs: number): number | undefined {
  if (at === undefined) {
    if (delayMs === undefined) return undefined;
    checkArgument('delayMs', delayMs, delayRules.delayMs);
    return Math.ceil(delayMs);
  }
  if (delayMs !== undefined) throw new DomainError('INVALID_REQUEST', 'give either delayMs or at, not both');
  checkArgument('at', at, delayRules.at);
  const untilMs = Math.max(0, Math.ceil(at.getTime() - nowMs));
  if (untilMs <= longJobDelayMaxMs) return untilMs;
  throw new DomainError('INVALID_REQUEST', `at is ${at.toISOString()}, which is more than 366 days ahead`);
}
