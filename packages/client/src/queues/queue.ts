/**
 * A queue's public API. Jobs are records with their options in headers. They go through a producer before `add` returns, so
 * they keep their order, and a flush or a transaction's commit covers them. Only a cancellation in flight delays that (`job-order.ts`).
 */

import type { RecordHeader } from '@fleetmq/record';
import { DomainError, jobDelayHeader, jobDelayMaxMs, jobIdHeader } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument } from '../options/call-bounds.ts';
import { type CheckSettings, checkOptions, is } from '../options/check-options.ts';
import { producerRules } from '../producer/options.ts';
import { Producer } from '../producer/producer.ts';
import { frozenJob, jobSerdes, type ProducerRecord, withContext } from '../producer/record.ts';
import { toHeaders } from '../producer/record-fields.ts';
import { cancelled } from '../rpc/errors.ts';
import type { Parts } from '../rpc/parts.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { dueTimeHeaderOf } from '../values/due-time.ts';
import { codec, defaultResultSerde, encodeText, plainSerde, type Serde } from '../values/serde.ts';
import { delayOf, type Job, type RunningJob } from './job.ts';
import type { JobCalls } from './job-calls.ts';
import {
  type AddOptions,
  checkIfPending,
  checkList,
  checkListedJob,
  checkNameFirst,
  checkOneJob,
  hints,
  type JobOptions,
  type JobReceipt,
  maxWaitOf,
  type NewJob,
  queueNameRule,
  queueSetting,
} from './job-options.ts';
import type { JobOrder } from './job-order.ts';
import type { JobRef, JobStatus, QueueSerdes } from './job-status.ts';
import type { JobStreamEvent, WatchedJob } from './job-stream.ts';
import { type QueueCode, queuePart } from './on-demand.ts';
import type { ResultOptions } from './result-progress.ts';
import type { ResultDeps } from './result-waiter.ts';
import { checkFor, runHeadersOf } from './run-options.ts';
import type { ScheduleCalls } from './schedule-calls.ts';
import type { ScheduleDescription, ScheduleOptions, ScheduleTiming } from './schedules.ts';
import { Worker, type WorkerDeps, type WorkOptions } from './worker.ts';

export interface QueueOptions<Key, Value, Result = unknown, Chunk = string> {
  /** The codec for keys. Default `codec.string`. */
  readonly key?: Serde<Key> | undefined;
  /** The codec for values. By default `add` takes strings or bytes, and handlers get bytes. */
  readonly value?: Serde<Value> | undefined;
  /** The codec for what handlers return, if the queue has `keepResultsMs`. Default: JSON, or undefined. */
  readonly result?: Serde<Result> | undefined;
  /** The codec for what handlers pass to `job.write`. By default that takes strings or bytes, and readers get strings. */
  readonly chunk?: Serde<Chunk> | undefined;
  /**
   * Writes the jobs, for example with its own `deliveryTimeoutMs`. The queue's codecs apply. Default: a producer that all
   * queues of the client share.
   */
  readonly producer?: Pick<Producer<never, never>, 'send'> | undefined;
}

export interface QueueDeps extends ResultDeps {
  readonly ports: ClientPorts;
  readonly parts: Parts;
  readonly order: JobOrder;
  readonly disconnecting?: AbortSignal;
  /** The producer that all queues of the client share. */
  producer(): Producer;
  /** Creates a worker that is closed with the client. */
  own(create: (deps: WorkerDeps) => Worker): Worker;
}

type JobRecord = ProducerRecord<never, never>;

const valueRule = is.rule("a value for the queue's codec", (value) => value !== undefined && value !== null);
const producerRule = is.rule('the result of client.producer()', (value) => value instanceof Producer);
const jobOrQueue = 'pass it to add(), or set it for all jobs with admin.queues.create() or configure()';
const queueSettings: CheckSettings = {
  hints: {
    ...hints,
    attempts: jobOrQueue,
    backoff: jobOrQueue,
    priority: 'pass it to add()',
    rateLimit: queueSetting,
    keepResultsMs: queueSetting,
    keepDeadMs: queueSetting,
    keepDeadCount: queueSetting,
    priorityLevels: queueSetting,
    runningLimit: queueSetting,
    order: queueSetting,
    streamTopic: queueSetting,
  },
};

const defaultChunkSerde: Serde<string> = { encode: plainSerde.encode, decode: codec.string.decode };

/**
 * Adds jobs to a queue and runs workers for it. Create one with `client.queue()`. It holds no resources. `Input` is
 * what `add` accepts, which differs from `Value` only without a codec.
 */
export class Queue<Key = string, Value = Uint8Array, Input = Value, Result = unknown, Chunk = string> {
  readonly name: string;
  readonly #serdes: QueueSerdes<Key, Value, Result, Chunk>;
  readonly #deps: QueueDeps;
  readonly #producer: AddOptions['transaction'];
  #calls: JobCalls<Key, Value, Result> | undefined;

  constructor(name: string, options: QueueOptions<Key, Value, Result, Chunk>, deps: QueueDeps) {
    checkArgument('the name', name, queueNameRule);
    const rules = {
      key: producerRules.key,
      value: producerRules.value,
      result: producerRules.value,
      chunk: producerRules.value,
      producer: producerRule,
    };
    const {
      key = codec.string,
      value = plainSerde,
      result = defaultResultSerde,
      chunk = defaultChunkSerde,
      producer,
    } = checkOptions('queue()', options, rules, queueSettings);
    this.name = name;
    this.#serdes = { key, value, result, chunk } as QueueSerdes<Key, Value, Result, Chunk>;
    this.#deps = deps;
    this.#producer = producer;
  }

  /**
   * Adds a job, and resolves with its partition and offset once all in-sync replicas have it. Retries never duplicate
   * it.
   *
   * The call rejects a value that is `null` or exceeds `max.message.bytes`. BullMQ's form `add('name', data, options)`
   * is refused, and so is `add('name', data)` unless the data's fields are all options.
   *
   * @throws INVALID_REQUEST or RECORD_TOO_LARGE for an invalid job.
   * @throws TOPIC_NOT_FOUND if there is no such queue, and INVALID_CONFIG if the topic is not a queue.
   * @throws TIMEOUT with `outcomeUnknown` if the job may have been added. With a `jobId`, it is safe to add it again.
   * @example
   * await emails.add({ to: 'a@example.com' }, { key: 'customer-7', delayMs: 60_000 });
   */
  add(value: Input, options: JobOptions<Key> & AddOptions = {}, none?: undefined): Promise<JobReceipt> {
    try {
      const checked = checkOneJob(value, options);
      if (typeof value === 'string') checkNameFirst(value, none);
      const record = this.#recordOf(value, checked, checked);
      const ids = checked.jobId === undefined ? [] : [checked.jobId];
      const sent = this.#send(checked, [record], ids, (producer, [only]) => producer.send(only as JobRecord));
      if (!checked.checkDuplicate) return sent;
      return sent.then(async (receipt) => (await this.#checkDuplicates([receipt], [record], checked))[0] as JobReceipt);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Adds several jobs, and resolves with their receipts in the same order. If one is invalid, none is sent. Without a
   * transaction the write is not atomic: if only some fail later, the error names their indexes.
   *
   * @throws What `add` throws.
   * @example
   * await emails.addMany(users.map((user) => ({ value: { to: user.email }, jobId: `welcome-${user.id}` })));
   */
  addMany(jobs: readonly NewJob<Key, Input>[], options: AddOptions = {}): Promise<JobReceipt[]> {
    try {
      checkArgument('jobs', jobs, is.rule('a list of { value }', Array.isArray));
      const checked = checkList(options);
      const ids: string[] = [];
      const records = Array.from(jobs, (job, index) => {
        try {
          const fields = checkListedJob(job);
          if (fields.jobId !== undefined) ids.push(fields.jobId);
          return this.#recordOf(fields.value, fields, checked);
        } catch (error) {
          throw withContext(`jobs[${index}]`, error);
        }
      });
      const sent = this.#send(checked, records, ids, (producer, all) => producer.send(all));
      return checked.checkDuplicate ? sent.then((receipts) => this.#checkDuplicates(receipts, records, checked)) : sent;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Starts a worker. A job is completed when the handler returns or resolves, and fails when it throws. Throw
   * `NonRetriableError` to fail it permanently, `RetryLaterError` to choose the time of the retry, or `PostponeError`
   * to do so without using an attempt. A job can run more than once, so the handler should be idempotent.
   *
   * With tracing, each attempt runs in a span that continues the trace that added the job.
   *
   * @see docs/using/queues.md#failures
   * @throws INVALID_CONFIG for an invalid or misspelled option. `worker.done` reports later failures.
   * @example
   * await using worker = emails.work((job) => send(job.value, job.signal), { concurrency: 64 });
   * await worker.done;
   */
  work(
    handler: (job: RunningJob<Key, Value, Chunk | (string extends Chunk ? Uint8Array : never)>) => unknown,
    options: WorkOptions = {},
  ): Worker<Key, Value> {
    checkArgument('handler', handler, is.function);
    const task = {
      queue: this.name,
      serdes: this.#serdes,
      handler: handler as (job: Job<unknown, unknown>) => unknown,
    };
    return this.#deps.own((deps) => new Worker(task, options, deps)) as Worker<Key, Value>;
  }

  /**
   * Looks up a job by its receipt or its `jobId`. Returns undefined if it is unknown, which a finished job is unless
   * the queue keeps its result or remembers its ID. If several jobs have had an ID, the ID refers to the newest one
   * that was not dropped as a duplicate.
   *
   * A queue forgets a finished job after `keepResultsMs`, or possibly at once if that is not set. It forgets the job
   * sooner if it has too many results.
   *
   * @see docs/reference/queues.md#limits
   */
  job(job: JobRef, options: CallBounds = {}): Promise<JobStatus<Key, Value, Result> | undefined> {
    const after = this.#deps.order.changesOf(this.name, job);
    return this.#deps.parts.call(queuePart, [job, options], (part, args) => this.#callsOf(part).job(...args, after));
  }

  /**
   * Removes a job by its receipt or its `jobId`, and aborts its signal if it is running. It is never leased again.
   * Returns false if it had already finished, or is unknown. A client's calls about one job keep their order, so it
   * waits for this client's earlier `add` with that `jobId`.
   *
   * The worker of a running job learns of the cancellation at once if it has a free slot, and otherwise within a third
   * of the lease. The job keeps its key and its slot until the handler returns or the lease ends.
   *
   * @see docs/using/queues.md#following-a-job
   */
  cancel(job: JobRef, options: CallBounds = {}): Promise<boolean> {
    const { order, parts } = this.#deps;
    const after = order.changesOf(this.name, job);
    const cancelling = parts.call(queuePart, [job, options], (part, args) =>
      this.#callsOf(part).cancel(...args, after),
    );
    order.noteCancel(this.name, job, cancelling);
    return handledByCaller(cancelling);
  }

  /**
   * Waits for a job, by its receipt or its `jobId`, and returns what its handler returned. `timeoutMs` defaults to 5 minutes.
   *
   * If a result exceeds 64 KiB or cannot be encoded, the job still completes, and this throws a `JobError` whose
   * `state` is `completed`.
   *
   * So that this call can report a dead job's error, a queue with `keepResultsMs` keeps the job for up to a minute,
   * even if `keepDeadMs` is shorter or `keepDeadCount` is exceeded. The job's ID stays taken meanwhile, unless
   * `keepDeadMs` has passed.
   *
   * @throws JobError if the job is dead, was cancelled or has no result.
   * @throws INVALID_CONFIG unless the queue has `keepResultsMs`. TIMEOUT and CANCELLED end only the wait.
   * @example
   * const url = await thumbnails.result(await thumbnails.add({ image }));
   */
  result(job: JobRef, options: ResultOptions = {}): Promise<Result> {
    const after = this.#deps.order.changesOf(this.name, job);
    return this.#deps.parts.call(queuePart, [job, options], (part, args) => this.#callsOf(part).result(...args, after));
  }

  /**
   * Yields what a job's handler passes to `job.write`, from the start, and then its result. `job` is a receipt or a
   * `jobId`. The stream continues through any outage, and needs a gateway. Whoever may read the job's result may call
   * it. Chunks arrive in up to 20 batches a second, and each keeps its boundaries.
   *
   * If some chunks of the completed run have expired or were erased, the loop throws OFFSET_OUT_OF_RANGE instead of
   * yielding the result. If all have, it yields only the result. So keep the chunks for `keepResultsMs` plus the
   * longest run. If you add partitions to the stream topic during a run, the rest of its chunks may arrive only when
   * the job ends.
   *
   * @see docs/reference/watch.md#job-streams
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
    const { signal = new AbortController().signal } = checkOptions(
      'stream()',
      options,
      { signal: is.signal },
      { code: 'INVALID_REQUEST' },
    );
    const after = this.#deps.order.changesOf(this.name, job);
    const { eventsOf, feedsOf, followJob } = await this.#deps.parts.load(queuePart, { signal });
    if (after !== undefined) await withDeadline(after, 'the job', this.#deps.ports.timers, { signal });
    yield* eventsOf(followJob(feedsOf(this.#deps), this.name, job, true, signal), this.#serdes);
  }

  /**
   * Makes the cluster add a job at each occurrence, and one for all that an outage missed. It replaces the schedule with
   * this ID, which keeps its next time unless its timing changes, so every deployment can call it.
   *
   * - If the queue is paused or has no workers, the jobs accumulate, unless the schedule has `skipIfPending`. A handler
   *   can skip old ones by `job.schedule.atMs`.
   * - If the job is refused, for example by a schema or a full disk, the schedule retries, and `schedules` and
   *   `admin.queues.describe` report it as `problem`.
   * - If the queue is purged, or restored from a backup, its schedules continue.
   *
   * @example
   * await reports.schedule('daily', { cron: '30 6 * * *', timeZone: 'Europe/Berlin' }, { kind: 'sales' });
   */
  async schedule(
    id: string,
    timing: ScheduleTiming,
    value: Input,
    options: ScheduleOptions<Key> = {},
  ): Promise<ScheduleDescription<Key, Value>> {
    checkArgument('id', id, is.string);
    checkArgument('value', value, valueRule);
    const bytes = this.#serdes.value.encode(value as never);
    return await this.#deps.parts.call(queuePart, [id, timing, bytes, options], (part, args) =>
      this.#schedulesOf(part).set(...args),
    );
  }

  /** Lists the queue's schedules, ordered by ID. */
  async schedules(options: CallBounds = {}): Promise<ScheduleDescription<Key, Value>[]> {
    return await this.#deps.parts.call(queuePart, [options], (part, args) => this.#schedulesOf(part).list(...args));
  }

  /** Removes a schedule, but not the jobs that it has added. Returns false if there is none with this ID. */
  async unschedule(id: string, options: CallBounds = {}): Promise<boolean> {
    checkArgument('id', id, is.string);
    return await this.#deps.parts.call(queuePart, [id, options], (part, args) =>
      this.#schedulesOf(part).delete(...args),
    );
  }

  #schedulesOf(part: QueueCode): ScheduleCalls<Key, Value> {
    return new part.ScheduleCalls(this.name, this.#serdes, this.#deps, this.#callsOf(part).call);
  }

  #callsOf(part: QueueCode): JobCalls<Key, Value, Result> {
    this.#calls ??= new part.JobCalls(this.name, this.#serdes, this.#deps);
    return this.#calls;
  }

  #checkDuplicates(
    receipts: JobReceipt[],
    records: readonly JobRecord[],
    { signal }: AddOptions,
  ): Promise<JobReceipt[]> {
    const hasIds = records.map(({ headers }) => (headers as RecordHeader[]).some(({ key }) => key === jobIdHeader));
    return this.#deps.parts.call(queuePart, [{ signal }], (part, [bounds]) =>
      this.#callsOf(part).checkDuplicates(receipts, hasIds, bounds),
    );
  }

  #recordOf(value: Input, options: JobOptions<Key>, { checkDuplicate, transaction }: AddOptions): JobRecord {
    checkArgument('value', value, valueRule);
    checkIfPending(options);
    if (checkDuplicate && transaction !== undefined)
      throw new DomainError(
        'INVALID_REQUEST',
        'checkDuplicate cannot be used in a transaction, whose jobs are read only after its commit',
      );
    const headers: RecordHeader[] = options.headers === undefined ? [] : toHeaders(options.headers);
    const reserved = headers.find(({ key }) => key === jobDelayHeader || key === jobIdHeader);
    if (reserved !== undefined) {
      throw new DomainError('INVALID_REQUEST', `the header ${reserved.key} is reserved: use delayMs or jobId`);
    }
    const delayMs = delayOf(options, this.#deps.ports.clock.wallMs()) ?? 0;
    if (options.at !== undefined) headers.push(dueTimeHeaderOf(options.at));
    if (delayMs > 0 || options.at !== undefined)
      headers.push({ key: jobDelayHeader, value: encodeText(String(delayMs)) });
    if (options.jobId !== undefined) headers.push({ key: jobIdHeader, value: encodeText(options.jobId) });
    const maxWaitMs = maxWaitOf(options);
    const runHeaders = runHeadersOf(options, options.ifPending, maxWaitMs);
    headers.push(...runHeaders);
    const isPlain = runHeaders.length === 0 && delayMs <= jobDelayMaxMs && !checkDuplicate;
    const serdes = isPlain ? this.#serdes : { ...this.#serdes, check: checkFor(options) };
    const record = { topic: this.name, key: options.key, value, headers, [jobSerdes]: serdes };
    return record as JobRecord;
  }

  /** With a transaction, it returns the producer's own promise if it can, because the transaction handles its rejection. */
  #send<Result>(
    { transaction, signal }: AddOptions,
    records: JobRecord[],
    ids: readonly string[],
    send: (producer: NonNullable<AddOptions['transaction']>, records: JobRecord[]) => Promise<Result>,
  ): Promise<Result> {
    const { order, ports } = this.#deps;
    if (signal?.aborted === true) throw cancelled(signal.reason);
    // A transaction's jobs are added only by its commit, which must cover them.
    if (transaction !== undefined) return withDeadline(send(transaction, records), 'add', ports.timers, { signal });
    const producer = this.#producer ?? this.#deps.producer();
    const blockers = order.blockersOf(this.name, ids);
    const kept = blockers === undefined ? records : records.map(frozenJob);
    const start = (): Promise<Result> => send(producer, kept);
    const sent = blockers === undefined ? start() : order.hold(this.name, blockers, start);
    order.noteAdd(this.name, ids, sent);
    return withDeadline(ids.length > 0 ? handledByCaller(sent) : sent, 'add', ports.timers, { signal });
  }
}

/** `JobOrder` observes the call's promise, which would hide a rejection that the caller does not handle. */
async function handledByCaller<Result>(call: Promise<Result>): Promise<Result> {
  return await call;
}
