/**
 * A worker's public API. It starts a `WorkerLoop`, and limits how long closing takes.
 */
import { DomainError, deferred, whenAborted } from '@fleetmq/shared';
import { Emitter } from '../consumer/emitter.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkCloseBounds } from '../options/call-bounds.ts';
import { checkOptions, is, type Rules, timerMsMax } from '../options/check-options.ts';
import { createAdvice } from '../options/defaults.ts';
import type { ProducerDeps } from '../producer/deps.ts';
import { Producer } from '../producer/producer.ts';
import { cancelled } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import { queueSetting } from './job-options.ts';
import { type QueueCode, queuePart } from './on-demand.ts';
import type { LeasedJob } from './poll-calls.ts';
import type { PrefixTask } from './prefix/start-prefix-worker.ts';
import type { Task, WorkerEvents } from './run-job.ts';
import type { WorkerLoop } from './worker-loop.ts';

export interface WorkOptions {
  /** How many jobs run at once. Default 1, at most 10,000. `worker.setConcurrency` changes it. */
  readonly concurrency?: number | undefined;
  /**
   * How many more jobs the worker leases than it runs, so that the next one starts without a round trip. That speeds up
   * short jobs, but no other worker can run them meanwhile. It has no effect while the queue is paused or on hold, or has a
   * `rateLimit` or a `runningLimit`. Default 0, at most 10,000.
   *
   * A job that has been leased in advance counts as running, although its handler has not started:
   *
   * - A job with a higher priority cannot overtake it, and `ifPending` does not replace it.
   * - It may still start for a few seconds after `cancel`, `purge`, `pause` or another worker's `holdQueue`.
   * - Closing the worker returns the job to the queue. If the worker crashes, the lease expires, and any finished job
   *   whose outcome was not stored yet runs again too.
   */
  readonly prefetch?: number | undefined;
  /**
   * An attempt that takes longer fails, and its `job.signal` aborts. That cannot interrupt synchronous code. The worker
   * does not wait for a handler that ignores the signal, which may therefore overlap with the retry, and with later
   * jobs of its key. Default: no limit.
   */
  readonly timeoutMs?: number | undefined;
  /** Shortens each backoff by a random fraction of up to this, from 0 to 1, so that retries spread out. Default 0. */
  readonly jitter?: number | undefined;
  /**
   * Receives the worker's own problems: a `LeaseLostError`, a job that cannot be decoded, a result that cannot be kept,
   * an invalid delay or progress, a listener's error, a cluster that has been unreachable for a while, and the error
   * that ends the worker. A handler's errors are stored with the job instead. If this callback throws, that is an
   * uncaught exception. Default: `console.warn`, unless the worker has a listener for `error`.
   */
  readonly onError?: ((error: DomainError) => void) | undefined;
  /** Aborting it aborts the signals of the running jobs, and ends the worker within a second. */
  readonly signal?: AbortSignal | undefined;
  /** How long `close()` waits for running handlers, unless it is given a `timeoutMs`. Default 30,000 ms. */
  readonly closeTimeoutMs?: number | undefined;
}

export type WorkerDeps = ProducerDeps;

const workRules: Rules<WorkOptions> = {
  concurrency: is.integer(1, 10_000),
  prefetch: is.integer(0, 10_000),
  timeoutMs: is.number(0, Number.POSITIVE_INFINITY),
  jitter: is.number(0, 1),
  onError: is.function,
  signal: is.signal,
  closeTimeoutMs: is.number(1),
};
const leaseAdvice = 'leases are extended automatically, and their length is the setting leaseMs of the queue';
const hints = {
  lockDuration: leaseAdvice,
  leaseMs: leaseAdvice,
  attempts: queueSetting,
  limiter: 'pass rateLimit to admin.queues.create() or configure()',
  rateLimit: queueSetting,
  keepResultsMs: queueSetting,
};

/**
 * How long aborted handlers have to stop, so that their jobs are released and need not wait for their leases to expire.
 */
const releaseMs = 1_000;

/** Leases jobs and runs them. Create one with `queue.work()`, or with `client.work()` for all queues with a prefix. */
export class Worker<Key = unknown, Value = unknown> implements AsyncDisposable {
  /**
   * Resolves when the worker has been closed or aborted. It rejects if the worker cannot continue, for example with
   * TOPIC_NOT_FOUND, INVALID_CONFIG (the topic is not a queue) or UNAUTHORIZED. Unless you handle that rejection or
   * listen for `error`, it ends a Node process, even if you have set `onError`. The promise still rejects if there is
   * such a listener, so await it if the process should end with its worker.
   */
  readonly done: Promise<void>;
  readonly #events = new Emitter<WorkerEvents<unknown, unknown>>(
    'active',
    'progress',
    'completed',
    'failed',
    'dead',
    'error',
  );
  readonly #name: string;
  readonly #deps: WorkerDeps;
  readonly #closeTimeoutMs: number;
  #concurrency: number;
  #loop: Pick<WorkerLoop<LeasedJob>, 'isSettled' | 'setConcurrency' | 'stop' | 'abort' | 'end'>;
  /** Unlike `done`, this never rejects, so waiting for it does not hide a failure. */
  readonly #ended: Promise<void>;
  /** Set once the worker has been cut short, which is not a failure of the worker. */
  #interruption: DomainError | undefined;

  constructor(task: Task | PrefixTask, options: WorkOptions, deps: WorkerDeps) {
    const checked = checkOptions('work()', options, workRules, { hints });
    const { concurrency = 1, prefetch = 0, closeTimeoutMs = 30_000, jitter = 0, signal, onError } = checked;
    const timeoutMs = checked.timeoutMs ? Math.min(checked.timeoutMs, timerMsMax) : undefined;
    const { queue } = task;
    const report = (error: DomainError): void => queueMicrotask(() => this.#report(error, onError));
    const ending = new AbortController();
    const done = deferred();
    this.done = done.promise;
    this.#name = `the worker of queue ${queue}`;
    this.#deps = deps;
    this.#closeTimeoutMs = closeTimeoutMs;
    this.#concurrency = concurrency;
    this.#ended = new Promise((resolve) => whenAborted(ending.signal, resolve));
    const onEnd: (cause?: DomainError) => void = (cause) => {
      if (ending.signal.aborted) return;
      ending.abort();
      deps.onClosed?.();
      if (cause === undefined || cause === this.#interruption) return done.resolve();
      const advice = cause.code === 'TOPIC_NOT_FOUND' ? createAdvice : '';
      const error = new DomainError(cause.code, `${this.#name} has stopped: ${cause.message}${advice}`, { cause });
      report(error);
      // As with Node's own emitters, an error that has a listener does not end the process.
      if (this.#events.hasListeners('error')) this.done.catch(() => undefined);
      done.reject(error);
    };
    const start = (code: QueueCode): void => {
      if (ending.signal.aborted) return;
      const settings = {
        concurrency: this.#concurrency,
        prefetch,
        timeoutMs,
        jitter,
        events: this.#events,
        producerClass: Producer,
        signal: ending.signal,
        onError: report,
        onEnd,
      };
      this.#loop =
        'source' in task ? code.startPrefixWorker(task, settings, deps) : code.startWorker(task, settings, deps);
    };
    // Until its code has loaded, the worker holds no jobs and can end at once.
    this.#loop = {
      isSettled: true,
      setConcurrency: () => undefined,
      stop: () => onEnd(),
      abort: () => undefined,
      end: onEnd,
    };
    const code = deps.parts.loaded(queuePart);
    if (code === undefined) deps.parts.loadWhenOnline(queuePart, ending.signal).then(start).catch(onEnd);
    else start(code);
    if (signal !== undefined) this.#follow(signal);
  }

  /** How many jobs may run at once. */
  get concurrency(): number {
    return this.#concurrency;
  }

  /**
   * Changes how many jobs run at once, from 1 to 10,000. If more are running, they finish, and no other starts until there is a
   * free slot.
   */
  setConcurrency(concurrency: number): void {
    checkArgument('concurrency', concurrency, workRules.concurrency);
    this.#concurrency = concurrency;
    this.#loop.setConcurrency(concurrency);
  }

  /**
   * Adds a listener, and returns a function that removes it. What a listener throws is reported as an `error`, and
   * what a listener for `error` throws is an unhandled rejection.
   *
   * @example
   * worker.on('dead', (job, error) => console.error(job.value, error));
   */
  on<Name extends keyof WorkerEvents>(
    name: Name,
    listener: (...args: WorkerEvents<Key, Value>[Name]) => unknown,
  ): () => void {
    return this.#events.on(name, listener as never);
  }

  /**
   * Stops leasing jobs, and waits until the running ones have finished and are reported. When `timeoutMs` expires or
   * `signal` aborts, it aborts their signals, and briefly waits for the handlers to stop so that it can return their
   * jobs. To close the worker from a handler, call this without `await`, because it waits for that handler too.
   *
   * A job whose handler stops promptly after that abort returns to the queue without using an attempt. Any other job
   * returns when its lease expires.
   *
   * @throws TIMEOUT or CANCELLED if it stops waiting for a job. The worker is closed regardless.
   */
  async close(bounds: CallBounds = {}): Promise<void> {
    const { timeoutMs = this.#closeTimeoutMs, signal } = checkCloseBounds(bounds);
    this.#loop.stop();
    try {
      await withDeadline(this.#ended, `closing ${this.#name}`, this.#deps.ports.timers, { timeoutMs, signal });
    } catch (error) {
      // Only a request for more jobs is left, which the cluster may be unable to end.
      if (this.#loop.isSettled) return this.#loop.end();
      await this.#interrupt(error as DomainError, Math.min(releaseMs, timeoutMs / 5));
      throw error;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #report(error: DomainError, onError: WorkOptions['onError']): void {
    if (this.#events.hasListeners('error')) void this.#events.emit('error', error);
    else if (onError === undefined) console.warn(`fleetmq: ${error.message}`);
    onError?.(error);
  }

  #follow(signal: AbortSignal): void {
    const interrupt = (): void => void this.#interrupt(cancelled(signal.reason), releaseMs);
    if (signal.aborted) interrupt();
    else void this.#ended.then(whenAborted(signal, interrupt));
  }

  async #interrupt(reason: DomainError, graceMs: number): Promise<void> {
    this.#interruption ??= reason;
    this.#loop.stop();
    this.#loop.abort(reason);
    const timer = this.#deps.ports.timers.after(graceMs, () => this.#loop.end(this.#interruption));
    await this.#ended;
    timer.cancel();
  }
}
