/** Decodes a job, runs its handler, and turns the result into a report. Nothing that the application throws escapes. */

import {
  boundText,
  DomainError,
  deferred,
  jobAttemptsHeader,
  jobBackoffHeader,
  jobDelayHeader,
  jobIdHeader,
  jobIfPendingHeader,
  jobMaxWaitHeader,
  jobPriorityHeader,
  jobProgressBytesMax,
  jobResultBytesMax,
  jobStackBytesMax,
  occurrenceOf,
  scopedIdHeader,
  subjectHeader,
  type Timers,
  toWellFormed,
  updatedValueBytesMax,
} from '@fleetmq/shared';
import type { Emitter } from '../consumer/emitter.ts';
import { NonRetriableError } from '../consumer/non-retriable-error.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import type { LazyAbortController } from '../rpc/signals.ts';
import { encodeText, headerText, isBytes, type Serde } from '../values/serde.ts';
import { describeThrown, propertyOf } from '../values/thrown.ts';
import { delayOf, type Job, PostponeError, RetryLaterError, type RunningJob } from './job.ts';
import type { QueueSerdes } from './job-status.ts';
import type { JobWriter, RunWrites } from './job-writes.ts';
import type { LeasedJob } from './poll-calls.ts';
import type { Outcome, WorkerPorts } from './worker-loop.ts';

/** What a worker is to do. */
export interface Task {
  readonly queue: string;
  readonly serdes: QueueSerdes<unknown, unknown, unknown>;
  readonly handler: (job: Job<unknown, unknown>) => unknown;
}

/**
 * The events of `worker.on`, with the listener's arguments. They cover only this worker's handlers. `completed`,
 * `failed` and `dead` are emitted once the cluster has stored the outcome.
 */
export interface WorkerEvents<Key = string, Value = Uint8Array> {
  /** The handler is about to be called. */
  readonly active: [job: Job<Key, Value>];
  /** The handler has called `job.updateProgress` with a valid value. */
  readonly progress: [job: Job<Key, Value>, progress: unknown];
  /** The handler has returned, and the job is completed. */
  readonly completed: [job: Job<Key, Value>, result: unknown];
  /** An attempt has failed. Postponing is not a failure. */
  readonly failed: [job: Job<Key, Value>, error: unknown];
  /** Follows `failed` if the job will not be retried. */
  readonly dead: [job: Job<Key, Value>, error: unknown];
  /** A problem of the worker itself, as the option `onError` receives it. A handler's error is `failed` instead. */
  readonly error: [error: DomainError];
}

interface RunOptions {
  readonly timeoutMs: number | undefined;
  readonly jitter: number;
  readonly events: Emitter<WorkerEvents<unknown, unknown>>;
  /** Receives the application's mistakes, such as a job that cannot be decoded. */
  readonly onError: (error: DomainError) => void;
}

const completed: Outcome = { outcome: 'completed' };
const optionHeaders = new Set([
  jobDelayHeader,
  jobIdHeader,
  scopedIdHeader,
  jobPriorityHeader,
  jobAttemptsHeader,
  jobBackoffHeader,
  jobIfPendingHeader,
  jobMaxWaitHeader,
]);

export function jobRunner(
  { serdes, handler }: Task,
  { clock, timers, random, tracing }: ClientPorts,
  { timeoutMs, jitter, events, onError }: RunOptions,
  writer: JobWriter,
): WorkerPorts<LeasedJob>['run'] {
  const traced = tracing?.handler((_record, job: Job<unknown, unknown>) => handler(job));
  const warn = ({ queue, partition, offset }: LeasedJob, text: string, cause?: unknown): void =>
    onError(new DomainError('INVALID_REQUEST', `job ${partition}:${offset} of queue ${queue} ${text}`, { cause }));
  return async (leased, abort, report, store, assertHeld) => {
    const { queue } = leased;
    const updateProgress = async (value: unknown): Promise<void> => {
      try {
        const progress = progressOf(value);
        events.emit('progress', job, value).catch(onError);
        await report(progress);
      } catch (thrown) {
        warn(leased, `has an invalid progress, which is ignored: ${describeThrown(thrown)}`);
      }
    };
    let writes: RunWrites | undefined;
    let hasReturned = false;
    /** The error of the write that has aborted the signal. */
    let writeError: DomainError | undefined;
    // The attempt can no longer succeed, so a handler that does not await its writes should stop too.
    const onWriteFailed = (error: DomainError): void => {
      if (hasReturned || abort.isAborted) return;
      writeError = error;
      abort.abort(error);
    };
    const write = (chunk: unknown): Promise<void> => {
      // Without a stream topic, this start fails with advice.
      writes ??= writer.start(leased, assertHeld, onWriteFailed);
      return writes.write(chunk);
    };
    let job: Job<unknown, unknown>;
    try {
      job = new DecodedJob(leased, serdes, abort, updateProgress, store, write);
    } catch (thrown) {
      const { message, cause } = thrown as Error;
      warn(leased, `is dead: ${message}`, cause);
      return { outcome: 'rejected', error: boundText(message) };
    }
    if (leased.streamTopic !== undefined) writes = writer.start(leased, assertHeld, onWriteFailed);
    if (events.hasListeners('active')) events.emit('active', job).catch(onError);
    const timeout = timeoutMs === undefined ? undefined : startTimeout(timeoutMs, timers, abort);
    const fail = (thrown: unknown): Outcome => {
      const failure = failureOf(thrown, clock.wallMs(), (text) => warn(leased, text));
      const onConfirmed = (isDead: boolean): void => {
        if (failure.outcome !== 'postponed') events.emit('failed', job, thrown).catch(onError);
        if (isDead) events.emit('dead', job, thrown).catch(onError);
      };
      return {
        ...failure,
        jitter: jitter && jitter * random.next(),
        countsIfAborted: timeout?.hasExpired === true || writeError !== undefined,
        onConfirmed,
      };
    };
    let outcome: Outcome;
    try {
      const running = traced === undefined ? handler(job) : traced({ ...leased, topic: queue }, job);
      const value: unknown = await (timeout === undefined ? running : Promise.race([timeout.expired, running]));
      if (value instanceof PostponeError) throw value;
      outcome = leased.keepsResult ? resultOf(value, serdes.result) : completed;
      if (outcome.error !== undefined) warn(leased, `has completed, but its result is not kept: ${outcome.error}`);
      if (events.hasListeners('completed'))
        outcome = { ...outcome, onConfirmed: () => void events.emit('completed', job, value).catch(onError) };
    } catch (thrown) {
      outcome =
        writeError !== undefined && abort.isSeenAborted ? failAfterWrite(thrown, writeError, fail) : fail(thrown);
    }
    hasReturned = true;
    timeout?.timer.cancel();
    if (writes === undefined) return outcome;
    writes.end();
    const afterWrites = writes.written.then(
      () => outcome,
      (error: unknown) => (outcome.outcome === 'completed' ? fail(error) : outcome),
    );
    return { ...outcome, afterWrites };
  };
}

/** What a handler throws when its signal aborts rarely says why, so the job's error must name the failed write. */
function failAfterWrite(thrown: unknown, writeError: DomainError, fail: (thrown: unknown) => Outcome): Outcome {
  if (thrown === writeError || propertyOf(thrown, 'name') === 'AbortError') return fail(writeError);
  const outcome = fail(thrown);
  return { ...outcome, error: `${outcome.error} (job.signal had aborted: ${writeError.message})` };
}

/** The attempt ends at its timeout even if the handler does not, since that may hang. */
function startTimeout(timeoutMs: number, timers: Timers, abort: LazyAbortController) {
  const { promise: expired, reject } = deferred<never>();
  const timer = timers.after(timeoutMs, () => {
    const error = new DomainError(
      'TIMEOUT',
      `the handler did not finish within the worker's timeoutMs of ${timeoutMs}`,
    );
    timeout.hasExpired = true;
    reject(error);
    abort.abort(error);
  });
  const timeout = { expired, timer, hasExpired: false };
  return timeout;
}

/** The job has done its work, so a result that cannot be kept must not make it run again. */
function resultOf(value: unknown, serde: Serde<unknown>): Outcome {
  try {
    const result = serde.encode(value);
    if (!isBytes(result)) throw new Error('the result codec did not return bytes');
    if (result.length <= jobResultBytesMax) return { outcome: 'completed', result };
    return { outcome: 'completed', error: `it has ${result.length} bytes, and the limit is ${jobResultBytesMax}` };
  } catch (thrown) {
    return { outcome: 'completed', error: describeThrown(thrown) };
  }
}

function progressOf(value: unknown): string {
  const text: string | undefined = JSON.stringify(value);
  if (text === undefined) throw new Error('it is not a JSON value');
  const bytes = encodeText(text).length;
  if (bytes <= jobProgressBytesMax) return text;
  throw new Error(
    `it has ${bytes} bytes, and the limit is ${jobProgressBytesMax}: stream longer output with job.write()`,
  );
}

type Store = (value: Uint8Array) => Promise<void>;

/** `decoded` is what the next attempt would get. A value that the codec cannot decode would make the job dead, so it is refused. */
function encodeUpdate(serde: Serde<unknown>, value: unknown): { bytes: Uint8Array; decoded: unknown } {
  let update: ReturnType<typeof encodeUpdate>;
  try {
    if (value === undefined || value === null) throw new Error(`it is ${value}`);
    const encoded = serde.encode(value);
    if (!isBytes(encoded)) throw new Error("the queue's codec did not return bytes");
    // The handler may change either array before the value is sent.
    update = { bytes: new Uint8Array(encoded), decoded: serde.decode(new Uint8Array(encoded)) };
  } catch (cause) {
    throw new DomainError('INVALID_REQUEST', `updateValue() cannot store the value: ${describeThrown(cause)}`, {
      cause,
    });
  }
  if (update.bytes.length <= updatedValueBytesMax) return update;
  const text = `updateValue() was given ${update.bytes.length} bytes, and the limit is ${updatedValueBytesMax}`;
  throw new DomainError('RECORD_TOO_LARGE', text);
}

/** A class, because an object literal with a getter is slow to create. */
class DecodedJob implements RunningJob<unknown, unknown, unknown> {
  value: unknown;
  readonly key: unknown;
  readonly headers: Job['headers'];
  readonly id: string | undefined;
  readonly partition: number;
  readonly offset: Job['offset'];
  readonly attempt: number;
  readonly addedAtMs: number;
  readonly lastError: string | undefined;
  readonly #queue: string;
  readonly #run: number;
  readonly #abort: LazyAbortController;
  readonly #updateProgress: RunningJob['updateProgress'];
  readonly #serde: Serde<unknown>;
  /** Undefined if the cluster cannot store a value. */
  readonly #store: Store;
  readonly #write: RunWrites['write'];

  constructor(
    job: LeasedJob,
    serdes: Task['serdes'],
    abort: LazyAbortController,
    updateProgress: RunningJob['updateProgress'],
    store: Store,
    write: RunWrites['write'],
  ) {
    if (job.value === undefined) throw new Error('its record has no value');
    this.value = decode(serdes.value, job.value, 'value');
    this.key = job.key === undefined ? null : decode(serdes.key, job.key, 'key');
    this.headers = job.headers.filter(({ key }) => !optionHeaders.has(key));
    this.id = headerText(job, jobIdHeader);
    this.partition = job.partition;
    this.offset = job.offset;
    this.attempt = job.attempt;
    this.addedAtMs = job.addedAtMs;
    this.lastError = job.error === '' ? undefined : job.error;
    this.#queue = job.queue;
    this.#run = job.run;
    this.#abort = abort;
    this.#updateProgress = updateProgress;
    this.#serde = serdes.value;
    this.#store = store;
    this.#write = write;
  }

  /** A getter, so that a handler can destructure it, and can still clone the job. */
  get updateProgress(): RunningJob['updateProgress'] {
    return this.#updateProgress;
  }

  get updateValue(): (value: unknown) => Promise<void> {
    return async (value) => {
      const { bytes, decoded } = encodeUpdate(this.#serde, value);
      await this.#store(bytes);
      this.value = decoded;
    };
  }

  get write(): RunWrites['write'] {
    return this.#write;
  }

  get queue(): string {
    return this.#queue;
  }

  get run(): number {
    return this.#run;
  }

  get schedule(): Job['schedule'] {
    return occurrenceOf(this.id ?? '');
  }

  get subject(): string | undefined {
    return headerText(this, subjectHeader);
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }
}

function decode(serde: Serde<unknown>, bytes: Uint8Array, field: string): unknown {
  try {
    return serde.decode(bytes);
  } catch (cause) {
    throw new Error(`the worker's codec cannot decode its ${field}: ${describeThrown(cause)}`, { cause });
  }
}

function failureOf(thrown: unknown, nowMs: number, warn: (text: string) => void): Outcome {
  try {
    const error = describeThrown(thrown) || 'the handler threw an empty string';
    const retryAfterMs = thrown instanceof RetryLaterError ? retryDelayOf(thrown, nowMs, warn) : undefined;
    if (thrown instanceof PostponeError)
      return { outcome: 'postponed', error, retryAfterMs, holdsQueue: thrown.holdQueue === true };
    return {
      outcome: thrown instanceof NonRetriableError ? 'rejected' : 'failed',
      error,
      retryAfterMs,
      stack: framesOf(thrown),
    };
  } catch {
    // Even `instanceof` throws for a revoked proxy.
    return { outcome: 'failed', error: 'the handler threw a value that cannot be shown' };
  }
}

/** A delay often comes from another service's header, so an invalid one must not cost the job. */
function retryDelayOf(retry: RetryLaterError, nowMs: number, warn: (text: string) => void): number | undefined {
  try {
    const delayMs = delayOf(retry, nowMs);
    if (delayMs === undefined) throw new Error('it has neither delayMs nor at');
    return delayMs;
  } catch (invalid) {
    warn(`gets the queue's backoff, because its ${retry.name} is invalid: ${(invalid as Error).message}`);
    return undefined;
  }
}

/** V8 starts a stack trace with the message, which is stored separately and may be long. */
function framesOf(thrown: unknown): string {
  const stack = propertyOf(thrown, 'stack');
  if (typeof stack !== 'string') return '';
  return toWellFormed(stack.slice(stack.indexOf('\n    at ') + 1).slice(0, jobStackBytesMax));
}
