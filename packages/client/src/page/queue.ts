/** A page's side of a job queue: it adds and cancels jobs, and waits for their results or streams. */
import { assert, jobIfPendingHeader, longJobDelayMaxMs, pause } from '@fleetmq/shared';
import { boundsRules, type CallBounds, checkArgument, invalid, nameRule } from '../options/call-bounds.ts';
import { checkOptionsTersely, is, timerMsMax } from '../options/check-options.ts';
import {
  eventsOf,
  followJob,
  type JobStreamEvent,
  type JobUpdate,
  queryOf,
  type WatchedJob,
} from '../queues/job-stream.ts';
import type { ResultOptions } from '../queues/result-progress.ts';
import { jobNameOf } from '../rpc/pending-calls.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { withSignal } from '../rpc/signals.ts';
import { defaultResultSerde, plainSerde, type Serde, stringSerde } from '../values/serde.ts';
import type { Watch } from '../watch/watch.ts';
import type { Calls } from './calls.ts';
import { toDurationText } from './json.ts';
import { codecRule, headersOf, type PageSendOptions, send, sendRules } from './producer.ts';
import type { PageReceipt, Sender } from './sender.ts';

export interface PageQueueOptions<Value, Result, Chunk> {
  /** The codec for jobs. By default, `add` takes strings or bytes. */
  readonly value?: Serde<Value> | undefined;
  /** The codec for what handlers return. Default: JSON, or undefined. */
  readonly result?: Serde<Result> | undefined;
  /** The codec for what handlers write. Default `codec.string`. */
  readonly chunk?: Serde<Chunk> | undefined;
}

export interface PageJobOptions extends PageSendOptions {
  /** The queue drops this job if it knows another with this ID. After a reload, `result` and `stream` can find the job by it. */
  readonly jobId?: string | undefined;
  /** Runs the job after this many milliseconds, at most 366 days. Default 0. */
  readonly delayMs?: number | undefined;
  /** With `jobId`: only a job that has not started counts, and it is kept or replaced. */
  readonly ifPending?: 'keep' | 'replace' | undefined;
}

export interface PageQueueDeps {
  readonly calls: Calls;
  readonly watch: Watch;
  readonly sender: Sender;
}

const jobRules = {
  ...sendRules,
  jobId: nameRule,
  delayMs: is.number(0, longJobDelayMaxMs),
  ifPending: is.oneOf('keep', 'replace'),
};
const valueRule = is.rule("a value for the queue's codec", (value) => value !== undefined && value !== null);
const resultTimeoutMs = 300_000;
const progressMs = 500;

/** Adds jobs from a page, and follows them. Create one with `page.queue()`. */
export class PageQueue<Value, Result, Chunk> {
  readonly name: string;
  readonly #serdes: { readonly value: Serde<Value>; readonly result: Serde<Result>; readonly chunk: Serde<Chunk> };
  readonly #deps: PageQueueDeps;

  constructor(name: string, options: PageQueueOptions<Value, Result, Chunk>, deps: PageQueueDeps) {
    const given = checkOptionsTersely('queue()', options, { value: codecRule, result: codecRule, chunk: codecRule });
    this.name = name;
    this.#serdes = { value: plainSerde, result: defaultResultSerde, chunk: stringSerde, ...given } as never;
    this.#deps = deps;
  }

  /**
   * Adds a job, and resolves once it is stored. Retries never duplicate it.
   *
   * @throws Any error with `outcomeUnknown` if the job may have been added. With a `jobId`, it is safe to add it again.
   */
  async add(value: Value, options: PageJobOptions = {}): Promise<PageReceipt> {
    const { jobId, delayMs = 0, ifPending, ...rest } = checkOptionsTersely('add()', options, jobRules, invalid);
    checkArgument('value', value, valueRule);
    const headers = headersOf(rest.headers);
    if (ifPending) {
      checkArgument('with ifPending, jobId', jobId, nameRule);
      headers.push([jobIfPendingHeader, ifPending]);
    }
    const job = { jobId, delay: toDurationText(delayMs) };
    return await send(this.#deps.sender, this.name, this.#serdes.value.encode(value), { ...rest, headers }, job);
  }

  /**
   * Waits for a job, by its receipt or its `jobId`, and returns what its handler returned. `timeoutMs` defaults to 5 minutes.
   *
   * @throws JobError if the job is dead, was cancelled or has no result.
   * @throws INVALID_CONFIG unless the queue has `keepResultsMs`. TIMEOUT and CANCELLED end only the wait.
   */
  async result(job: WatchedJob, options: ResultOptions = {}): Promise<Result> {
    const rules = { ...boundsRules, onProgress: is.function };
    const {
      onProgress,
      timeoutMs = resultTimeoutMs,
      signal,
    } = checkOptionsTersely('result()', options, rules, invalid);
    const wait = async (inner: AbortSignal): Promise<Result> => {
      for await (const { result } of this.#updates(job, false, inner))
        if (result) return this.#serdes.result.decode(result());
      assert(false, "a job's feed ends only with its outcome");
    };
    return await withSignal([signal], (inner) => {
      const result = wait(inner);
      const both = onProgress
        ? Promise.race([result, this.#report(job, onProgress, inner).then(() => result)])
        : result;
      return withDeadline(both, 'the job', ambientPorts.timers, { timeoutMs: Math.min(timeoutMs, timerMsMax) });
    });
  }

  /**
   * Yields what the job's handler writes, from the start, and then its result. It continues through any outage.
   *
   * @throws What `result` throws, and INVALID_CONFIG unless the queue has a `streamTopic`.
   * @example
   * for await (const event of answers.stream(job)) {
   *   if (event.type === 'chunk') text += event.chunk;
   *   if (event.type === 'restart') text = '';
   * }
   */
  async *stream(
    job: WatchedJob,
    options: Pick<CallBounds, 'signal'> = {},
  ): AsyncGenerator<JobStreamEvent<Chunk, Result>, void> {
    const { signal = new AbortController().signal } = checkOptionsTersely(
      'stream()',
      options,
      { signal: is.signal },
      invalid,
    );
    yield* eventsOf(this.#updates(job, true, signal), this.#serdes);
  }

  /**
   * Removes a job, by its receipt or its `jobId`, and aborts its signal if it is running. Returns false if it has
   * completed, or is unknown. Unlike the full client, it returns true for a job that was already cancelled.
   */
  async cancel(job: WatchedJob, options: CallBounds = {}): Promise<boolean> {
    const bounds = checkOptionsTersely('cancel()', options, boundsRules, invalid);
    const request = { queue: this.name, ...queryOf(job) };
    const { calls, sender } = this.#deps;
    const cancelling = calls.call('CancelJob', () => request, { ...bounds, after: this.#added(job) });
    sender.cancels.add(this.name, cancelling);
    return (await cancelling).cancelled === true;
  }

  /** Resolves when this page's earlier calls of `add` with the job's ID have ended. */
  #added(job: WatchedJob): Promise<void> | undefined {
    return this.#deps.sender.adds.settled(jobNameOf(this.name, job));
  }

  async *#updates(job: WatchedJob, chunks: boolean, signal: AbortSignal): AsyncGenerator<JobUpdate> {
    checkArgument('topic', this.name, nameRule);
    await withDeadline(Promise.resolve(this.#added(job)), 'the job', ambientPorts.timers, { signal });
    yield* followJob(this.#deps.watch, this.name, job, chunks, signal);
  }

  async #report(job: WatchedJob, onProgress: (progress: unknown) => unknown, signal: AbortSignal): Promise<void> {
    let reported: string | undefined;
    while (!signal.aborted) {
      // The wait for the result reports any error that lasts.
      const found = await this.#deps.calls
        .call('GetJob', () => ({ queue: this.name, ...queryOf(job) }), { signal })
        .catch(() => undefined);
      const json = found?.job?.progress || reported;
      if (json !== reported && !signal.aborted) await onProgress(JSON.parse(json as string));
      reported = json;
      await pause(ambientPorts.timers, progressMs, signal);
    }
  }
}
