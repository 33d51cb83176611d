/**
 * Retries a call while its error is retriable and its deadline has not passed. It does not decide what is safe to
 * retry: only calls without side effects, or with protection against duplicates, come here. Delays grow from `baseMs`
 * to `maxMs`, and are never shorter than the server's `retry_after`.
 */
import {
  type BackoffOptions,
  backoffMs,
  ConnectionError,
  connectionFaultOf,
  DomainError,
  type Random,
  type Timers,
} from '@fleetmq/shared';
import { cancelled, toClientError } from './errors.ts';
import type { ClientPorts } from './ports.ts';

export interface RetryOptions {
  /** The total timeout for all attempts, in milliseconds. */
  readonly timeoutMs: number;
  /** The timeout of one attempt, in milliseconds. Default: the remaining time. */
  readonly attemptTimeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Default 20 ms, growing to 300 ms, because a new leader is usually elected within seconds. */
  readonly backoff?: BackoffOptions | undefined;
  /** Runs before the next attempt; may refresh what the call depends on. */
  readonly onRetry?: ((error: DomainError) => void | Promise<void>) | undefined;
}

const defaultBackoff: BackoffOptions = { baseMs: 20, maxMs: 300 };

/** Delay before attempt `attempt` (the first retry is 1) after `error`, in milliseconds. */
export function retryDelayMs(
  attempt: number,
  error: DomainError,
  random: Pick<Random, 'next'>,
  backoff: BackoffOptions = defaultBackoff,
): number {
  const delay = backoffMs(attempt, backoff, random);
  return Math.max(delay, error.retryAfterMs ?? 0);
}

/** Runs `call` until it succeeds. Throws its last error, or CANCELLED. */
export async function withRetries<Result>(
  call: (left: { readonly timeoutMs: number; readonly signal: AbortSignal | undefined }) => Promise<Result>,
  options: RetryOptions,
  ports: ClientPorts,
): Promise<Result> {
  const { clock } = ports;
  const deadlineMs = clock.monotonicMs() + options.timeoutMs;
  const reasons = new Reasons();
  for (let attempt = 1; ; attempt++) {
    if (options.signal?.aborted === true) throw cancelled(options.signal.reason);
    const leftMs = Math.max(1, deadlineMs - clock.monotonicMs());
    try {
      const timeoutMs = Math.min(leftMs, options.attemptTimeoutMs ?? leftMs);
      return await call({ timeoutMs, signal: options.signal });
    } catch (thrown) {
      await awaitRetry(reasons.explain(toClientError(thrown)), { ...options, attempt, deadlineMs }, ports);
    }
  }
}

/**
 * Waits until the next attempt is due. Throws `error` if no retry is possible before `deadlineMs` (on the monotonic
 * clock), or CANCELLED if the signal aborts.
 */
export async function awaitRetry(
  error: DomainError,
  retry: Pick<RetryOptions, 'signal' | 'backoff' | 'onRetry'> & {
    readonly attempt: number;
    readonly deadlineMs: number;
  },
  { clock, timers, random, network }: ClientPorts,
): Promise<void> {
  const delayMs = retryDelayMs(retry.attempt, error, random, retry.backoff);
  // The comparison is negated so that a NaN deadline counts as expired.
  if (!error.retriable || !(clock.monotonicMs() + delayMs < retry.deadlineMs)) throw error;
  await retry.onRetry?.(error);
  await sleep(delayMs, timers, retry.signal);
  if (network !== undefined) await network.nextTry((retry.deadlineMs - clock.monotonicMs()) / 2, retry.signal);
  // The process may have been suspended, and a call this late could undo changes made in the meantime.
  if (clock.monotonicMs() >= retry.deadlineMs) throw error;
}

/** Remembers why earlier attempts failed, because the last one often has so little time that it only times out. */
export class Reasons {
  #last: DomainError | undefined;

  /** Returns an attempt's error, adding the earlier failure to the message if it is a TIMEOUT. */
  explain(error: DomainError): DomainError {
    if (error.code !== 'TIMEOUT') this.#last = error;
    if (this.#last === undefined || this.#last === error) return error;
    const { code, message, retriable, outcomeUnknown } = error;
    const text = `${this.#last.message}; then: ${message}`;
    const options = { retriable, outcomeUnknown, cause: error };
    const fault = connectionFaultOf(this.#last);
    return fault === undefined ? new DomainError(code, text, options) : new ConnectionError(code, fault, text, options);
  }
}

/** Resolves after `ms`; rejects with CANCELLED when the signal aborts first. */
export function sleep(ms: number, timers: Timers, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) {
      reject(cancelled(signal.reason));
      return;
    }
    const onAbort = (): void => {
      timer.cancel();
      reject(cancelled(signal?.reason));
    };
    const timer = timers.after(ms, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}

/**
 * Waits for the promise, but rejects with CANCELLED if the signal aborts first, or with TIMEOUT after `timeoutMs`. The
 * underlying work is not cancelled.
 */
export function withDeadline<Result>(
  promise: Promise<Result>,
  what: string,
  timers: Timers,
  options: { readonly timeoutMs?: number | undefined; readonly signal?: AbortSignal | undefined },
): Promise<Result> {
  const { timeoutMs, signal } = options;
  if (timeoutMs === undefined && signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const timer =
      timeoutMs === undefined
        ? undefined
        : timers.after(timeoutMs, () =>
            finish(() =>
              reject(new DomainError('TIMEOUT', `${what} did not finish within ${Math.round(timeoutMs)} ms`)),
            ),
          );
    const onAbort = (): void => finish(() => reject(cancelled(signal?.reason)));
    const finish = (settle: () => void): void => {
      timer?.cancel();
      signal?.removeEventListener('abort', onAbort);
      settle();
    };
    if (signal?.aborted === true) onAbort();
    else signal?.addEventListener('abort', onAbort, { once: true });
    // This is needed after an abort too, or the work's failure would be an unhandled rejection.
    promise.then(
      (value) => finish(() => resolve(value)),
      (error) => finish(() => reject(error)),
    );
  });
}
