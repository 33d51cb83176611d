/**
 * A queue's public API. Jobs are records with two optional headers. They go through a producer before `add` returns, so
 * they keep their order, and a flush or a transaction's commit covers them.
 */
import type { RecordHeader } from '@fleetmq/record';
import { DomainError, isTopicName, jobDelayHeader, jobIdBytesMax, jobIdHeader } from '@fleetmq/shared';
import { checkArgument } from '../call-bounds.ts';
import { type CheckSettings, checkOptions, is, type Rules } from '../check-options.ts';
import type { Serdes } from '../consumer/record.ts';
import type { ClientPorts } from '../ports.ts';
import { producerRules } from '../producer/options.ts';
import type { Producer } from '../producer/producer.ts';
import type { Receipt } from '../producer/receipts.ts';
import { type HeaderInput, jobSerdes, type ProducerRecord, withContext } from '../producer/record.ts';
import { toHeaders } from '../producer/record-fields.ts';
import type { Transaction } from '../producer/transactional.ts';
import { cancelled } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import { codec, encodeText, plainSerde, type Serde } from '../serde.ts';
import { delayOf, delayRules, type Job, type JobDelay } from './job.ts';
import { Worker, type WorkerDeps, type WorkOptions } from './worker.ts';

export interface QueueOptions<Key, Value> {
  /** The codec for keys. Default `codec.string`. */
  readonly key?: Serde<Key> | undefined;
  /** The codec for values. By default `add` takes strings or bytes, and handlers get bytes. */
  readonly value?: Serde<Value> | undefined;
}

export interface JobOptions<Key = string> extends JobDelay {
  /** Jobs with the same key run one at a time and in order. Default: no key. */
  readonly key?: Key | null | undefined;
  /**
   * 1 to 200 bytes. The queue drops the job if an unfinished one has the same ID, or one that completed within
   * `queue.deduplication.ms`. `add` still resolves.
   */
  readonly jobId?: string | undefined;
  readonly headers?: HeaderInput | undefined;
}

/** One job of `addMany`. */
export interface NewJob<Key = string, Value = unknown> extends JobOptions<Key> {
  readonly value: Value;
}

export interface AddOptions {
  /** Adds the job if this transaction commits. The queue's codecs apply, not those of the transaction's producer. */
  readonly transaction?: Pick<Transaction<never, never>, 'send'> | undefined;
  /** Makes the call reject with CANCELLED. Unless it had aborted before the call, the job may still be added. */
  readonly signal?: AbortSignal | undefined;
}

export interface QueueDeps {
  readonly ports: ClientPorts;
  /** The producer that all queues of the client share. */
  producer(): Producer;
  /** Creates a worker that is closed with the client. */
  own(create: (deps: WorkerDeps) => Worker): Worker;
}

const nameRule = is.rule('a valid queue name', (value) => typeof value === 'string' && isTopicName(value));
const valueRule = is.rule("a value for the queue's codec", (value) => value !== undefined && value !== null);
const addRules: Rules<AddOptions> = {
  transaction: is.objectWith('the transaction that producer.transaction() passes to its work', 'send'),
  signal: is.signal,
};
const jobRules: Rules<JobOptions> = {
  ...delayRules,
  key: is.anything,
  headers: is.anything,
  jobId: is.rule(
    `a string of 1 to ${jobIdBytesMax} bytes`,
    (value) => is.string.accepts(value) && value !== '' && encodeText(value as string).length <= jobIdBytesMax,
  ),
};
const oneJobRules = { ...jobRules, ...addRules };
const listedJobRules = { ...jobRules, value: is.anything };

const queueSetting = 'it is a setting of the queue, so pass it to admin.queues.create() or configure()';
/** Mostly BullMQ's options, which would otherwise be ignored as the application's own keys. */
const hints = {
  id: 'use jobId',
  deduplication: 'use jobId',
  delay: 'use delayMs',
  attempts: queueSetting,
  backoff: queueSetting,
  priority: 'queues have no priorities, so use a queue for each',
  repeat: 'queues have no schedules, so add the next job with a delay',
};
const oneJobSettings: CheckSettings = { code: 'INVALID_REQUEST', hints };
const listedJobSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  hints: { ...hints, transaction: 'pass it in the second argument of addMany()' },
};
const listSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  hints: { ...hints, ...Object.fromEntries(Object.keys(jobRules).map((name) => [name, 'put it in each job'])) },
};

/**
 * Adds jobs to a queue and runs workers for it. Create one with `client.queue()`. It holds no resources. `Input` is
 * what `add` accepts, which differs from `Value` only without a codec.
 */
export class Queue<Key = string, Value = Uint8Array, Input = Value> {
  readonly name: string;
  readonly #serdes: Serdes<Key, Value>;
  readonly #deps: QueueDeps;

  constructor(name: string, options: QueueOptions<Key, Value>, deps: QueueDeps) {
    checkArgument('the name', name, nameRule);
    const rules = { key: producerRules.key, value: producerRules.value };
    const { key = codec.string, value = plainSerde } = checkOptions('queue()', options, rules, { hints });
    this.name = name;
    this.#serdes = { key, value } as Serdes<Key, Value>;
    this.#deps = deps;
  }

  /**
   * Adds a job, and resolves with its partition and offset once all in-sync replicas have it. Retries never duplicate
   * it.
   *
   * @throws INVALID_REQUEST or RECORD_TOO_LARGE for an invalid job.
   * @throws TOPIC_NOT_FOUND if there is no such queue, and INVALID_CONFIG if the topic is not a queue.
   * @throws TIMEOUT with `outcomeUnknown` if the job may have been added. With a `jobId`, it is safe to add it again.
   * @example
   * await emails.add({ to: 'a@example.com' }, { key: 'customer-7', delayMs: 60_000 });
   */
  add(value: Input, options: JobOptions<Key> & AddOptions = {}): Promise<Receipt> {
    try {
      const checked = checkOptions('add()', options, oneJobRules, oneJobSettings);
      const record = this.#recordOf(value, checked);
      return this.#send(checked, (producer) => producer.send(record));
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
  addMany(jobs: readonly NewJob<Key, Input>[], options: AddOptions = {}): Promise<Receipt[]> {
    try {
      checkArgument('jobs', jobs, is.rule('a list of { value }', Array.isArray));
      const checked = checkOptions('addMany()', options, addRules, listSettings);
      const records = Array.from(jobs, (job, index) => {
        try {
          const fields = checkOptions('addMany()', job, listedJobRules, listedJobSettings);
          return this.#recordOf(fields.value, fields);
        } catch (error) {
          throw withContext(`jobs[${index}]`, error);
        }
      });
      return this.#send(checked, (producer) => producer.send(records));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Starts a worker. A job is completed when the handler returns or resolves, and fails when it throws. Throw
   * `NonRetriableError` to fail it permanently, or `RetryLaterError` to choose the time of the retry. A job can run
   * more than once, so the handler should be idempotent.
   *
   * @throws INVALID_CONFIG for an invalid or misspelled option. `worker.done` reports later failures.
   * @example
   * await using worker = emails.work((job) => send(job.value, job.signal), { concurrency: 64 });
   * await worker.done;
   */
  work(handler: (job: Job<Key, Value>) => unknown, options: WorkOptions = {}): Worker {
    checkArgument('handler', handler, is.function);
    const task = {
      queue: this.name,
      serdes: this.#serdes,
      handler: handler as (job: Job<unknown, unknown>) => unknown,
    };
    return this.#deps.own((deps) => new Worker(task, options, deps));
  }

  #recordOf(value: Input, options: JobOptions<Key>): ProducerRecord<never, never> {
    checkArgument('value', value, valueRule);
    const headers: RecordHeader[] = options.headers === undefined ? [] : toHeaders(options.headers);
    const reserved = headers.find(({ key }) => key === jobDelayHeader || key === jobIdHeader);
    if (reserved !== undefined) {
      throw new DomainError('INVALID_REQUEST', `the header ${reserved.key} is reserved: use delayMs or jobId`);
    }
    const delayMs = delayOf(options, this.#deps.ports.clock.wallMs()) ?? 0;
    if (delayMs > 0) headers.push({ key: jobDelayHeader, value: encodeText(String(delayMs)) });
    if (options.jobId !== undefined) headers.push({ key: jobIdHeader, value: encodeText(options.jobId) });
    const record = { topic: this.name, key: options.key, value, headers, [jobSerdes]: this.#serdes };
    return record as ProducerRecord<never, never>;
  }

  /** Returns the producer's own promise if it can, because a transaction handles its rejection. */
  #send<Result>(
    { transaction, signal }: AddOptions,
    send: (producer: NonNullable<AddOptions['transaction']>) => Promise<Result>,
  ): Promise<Result> {
    if (signal?.aborted === true) throw cancelled(signal.reason);
    return withDeadline(send(transaction ?? this.#deps.producer()), 'add', this.#deps.ports.timers, { signal });
  }
}
