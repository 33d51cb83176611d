/** Decodes a job, runs its handler, and turns the result into a report. Nothing that the application throws escapes. */
import { boundText, DomainError, jobDelayHeader, jobIdHeader } from '@fleetmq/shared';
import { NonRetriableError } from '../consumer/group/run.ts';
import type { Serdes } from '../consumer/record.ts';
import type { LazyAbortController } from '../consumer/signals.ts';
import { headerText } from '../headers.ts';
import type { ClientPorts } from '../ports.ts';
import type { Serde } from '../serde.ts';
import { describeThrown } from '../thrown.ts';
import { delayOf, type Job, RetryLaterError } from './job.ts';
import type { LeasedJob } from './poll-calls.ts';
import type { Outcome, WorkerPorts } from './worker-loop.ts';

/** What a worker is to do. */
export interface Task {
  readonly queue: string;
  readonly serdes: Serdes<unknown, unknown>;
  readonly handler: (job: Job<unknown, unknown>) => unknown;
}

const completed: Outcome = { outcome: 'completed' };

/** `onError` receives the jobs that cannot be decoded, which the handler never sees. */
export function jobRunner(
  { queue, serdes, handler }: Task,
  { clock, tracing }: ClientPorts,
  onError: (error: DomainError) => void,
): WorkerPorts<LeasedJob>['run'] {
  const traced = tracing?.handler((_record, job: Job<unknown, unknown>) => handler(job));
  return async (leased, abort) => {
    let job: Job<unknown, unknown>;
    try {
      job = new RunningJob(leased, serdes, abort);
    } catch (thrown) {
      const { message, cause } = thrown as Error;
      const text = `job ${leased.partition}:${leased.offset} of queue ${queue} is dead: ${message}`;
      onError(new DomainError('INVALID_REQUEST', text, { cause }));
      return { outcome: 'rejected', error: boundText(message) };
    }
    try {
      await (traced === undefined ? handler(job) : traced({ ...leased, topic: queue }, job));
      return completed;
    } catch (thrown) {
      return failureOf(thrown, clock.wallMs());
    }
  };
}

/** A class, because an object literal with a getter is slow to create. */
class RunningJob implements Job<unknown, unknown> {
  readonly value: unknown;
  readonly key: unknown;
  readonly headers: Job['headers'];
  readonly id: string | undefined;
  readonly partition: number;
  readonly offset: Job['offset'];
  readonly attempt: number;
  readonly addedAtMs: number;
  readonly lastError: string | undefined;
  readonly #abort: LazyAbortController;

  constructor(job: LeasedJob, serdes: Task['serdes'], abort: LazyAbortController) {
    if (job.value === undefined) throw new Error('its record has no value');
    this.value = decode(serdes.value, job.value, 'value');
    this.key = job.key === undefined ? null : decode(serdes.key, job.key, 'key');
    this.headers = job.headers.filter(({ key }) => key !== jobDelayHeader && key !== jobIdHeader);
    this.id = headerText(job, jobIdHeader);
    this.partition = job.partition;
    this.offset = job.offset;
    this.attempt = job.attempt;
    this.addedAtMs = job.addedAtMs;
    this.lastError = job.error === '' ? undefined : job.error;
    this.#abort = abort;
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

function failureOf(thrown: unknown, nowMs: number): Outcome {
  try {
    const error = describeThrown(thrown) || 'the handler threw an empty string';
    if (thrown instanceof RetryLaterError) return retryOf(thrown, error, nowMs);
    return { outcome: thrown instanceof NonRetriableError ? 'rejected' : 'failed', error };
  } catch {
    // Even `instanceof` throws for a revoked proxy.
    return { outcome: 'failed', error: 'the handler threw a value that cannot be shown' };
  }
}

/** A job with an invalid delay is kept as dead, because any other delay might run it too early. */
function retryOf(retry: RetryLaterError, error: string, nowMs: number): Outcome {
  try {
    const retryAfterMs = delayOf(retry, nowMs);
    if (retryAfterMs === undefined) throw new Error('it has neither delayMs nor at');
    return { outcome: 'failed', error, retryAfterMs };
  } catch (invalid) {
    return {
      outcome: 'rejected',
      error: boundText(`invalid RetryLaterError (${(invalid as Error).message}): ${error}`),
    };
  }
}
