/**
 * Manages job queues. A queue is a topic with `cleanup.policy=queue`, so creating, configuring and deleting one are
 * topic calls, which need a gateway. The calls about its jobs go to its coordinator, and also work directly with
 * brokers.
 */
import { type DrainQueueResponse, QueueService } from '@fleetmq/gen/client/queue';
import type { ConfigEntry, TopicMetadata } from '@fleetmq/gen/common/metadata';
import { DomainError, type ErrorName, isDomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody, toClientError } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { configureRules, createTopicRules, refuseExtra, settingHints } from './arguments.ts';
import type { AdminCalls } from './calls.ts';
import { changeJobs, type JobChange } from './job-changes.ts';
import { readJobPage } from './job-pages.ts';
import { type QueueCall, queueCalls } from './queue-calls.ts';
import { configOf, settingRules } from './queue-settings.ts';
import type {
  ChangedJobs,
  CompletedJob,
  ConfigureQueueOptions,
  CreateQueueOptions,
  DrainQueueOptions,
  JobCursor,
  JobDescription,
  JobPage,
  JobPosition,
  ListAnyJobsOptions,
  ListJobsOptions,
  QueueDescription,
  QueueListing,
} from './queue-types.ts';
import { finishedStates, jobOf, positionRule, queueOf, toWirePosition, wholeRule, wireStates } from './queue-wire.ts';
import type { Records } from './records.ts';
import type { Topics } from './topics.ts';
import type { TopicDescription } from './types.ts';

const optionHints = {
  limiter: 'use rateLimit',
  defaultJobOptions: 'use attempts, backoffMs, deduplicationMs, keepDeadMs and keepResultsMs',
  jitter: 'it is an option of queue.work()',
};
const listRules = {
  state: is.oneOf('completed', ...Object.keys(wireStates)),
  from: is.rule(
    positionRule.expected,
    (value) => positionRule.accepts(value) && wholeRule.accepts((value as JobCursor).finishedAtMs ?? 0),
  ),
  limit: wholeRule,
  omitRecords: is.boolean,
};
const selectionRule = is.rule(
  "'dead' or a list of { partition, offset }",
  (value) => value === 'dead' || is.listOf(positionRule).accepts(value),
);

/** Disk space is freed a segment at a time, so a queue's segments are smaller than a topic's. */
const segmentBytes = 32 * 1024 * 1024;
/** `list` describes this many queues at a time, and waits this long for each. */
const listConcurrency = 16;
const listedTimeoutMs = 5_000;

/** `admin.queues`, which creates and describes job queues, and lists, retries and discards their jobs. */
export class Queues {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;
  readonly #topics: Topics;
  readonly #records: Records;

  constructor(calls: AdminCalls, metadata: Metadata, topics: Topics, records: Records) {
    this.#calls = calls;
    this.#metadata = metadata;
    this.#topics = topics;
    this.#records = records;
  }

  /**
   * Creates a queue, and returns its topic. One partition is enough for any number of workers. With `ifNotExists`, an
   * existing queue keeps its settings.
   *
   * @throws TOPIC_ALREADY_EXISTS if the name is taken. With `ifNotExists`, only if that topic is not a queue.
   * @throws INVALID_CONFIG or INVALID_REPLICATION_FACTOR.
   * @example
   * await client.admin.queues.create('emails', { attempts: 5, ifNotExists: true });
   */
  async create(name: string, given: CreateQueueOptions = {}): Promise<TopicMetadata> {
    const hints = { ...optionHints, ...settingHints(given) };
    const options = checkCall('queues.create()', given, { ...createTopicRules, ...settingRules }, { hints });
    // A new queue has no limit to remove.
    const settings = configOf(pick(options, (value) => value !== false));
    const config = { 'cleanup.policy': 'queue', 'segment.bytes': String(segmentBytes), ...settings };
    checkArgument('cleanup.policy', config['cleanup.policy'], is.oneOf('queue'));
    const topicOptions = pick(options, (_, name) => !Object.hasOwn(settingRules, name));
    const bounds = this.#calls.bounds(options);
    let topic: TopicMetadata;
    try {
      topic = await this.#topics.create(name, { ...topicOptions, config, ifNotExists: false });
    } catch (error) {
      if (!hasCode(error, 'TOPIC_ALREADY_EXISTS') || options.ifNotExists !== true) throw error;
      ({ topic } = await this.#topicOf(name, bounds, 'TOPIC_ALREADY_EXISTS'));
    }
    if (options.validateOnly !== true) await this.#start(name, bounds);
    return topic;
  }

  /**
   * Changes the given settings of a queue, leaves the others as they are, and returns all of them. If you change
   * `priorityLevels` or `order`, the jobs that the coordinator has already read keep their priority and their position.
   *
   * @throws INVALID_CONFIG for an invalid value or a topic that is not a queue; TOPIC_NOT_FOUND.
   */
  configure(name: string, options: ConfigureQueueOptions): Promise<readonly ConfigEntry[]>;
  async configure(name: string, given: ConfigureQueueOptions, extra?: unknown): Promise<readonly ConfigEntry[]> {
    refuseExtra('queues.configure()', extra);
    const hints = { ...optionHints, ...settingHints(given) };
    const options = checkCall('queues.configure()', given, { ...settingRules, ...configureRules }, { hints });
    const { remove = [], validateOnly = false } = options;
    const config = configOf(options);
    if (Object.keys(config).length + remove.length === 0) {
      const expected = [...Object.keys(settingRules), 'remove'].join(', ');
      throw new DomainError('INVALID_REQUEST', `queues.configure() was given no setting, expected one of ${expected}`);
    }
    const bounds = this.#calls.bounds(options);
    await this.#topicOf(name, bounds);
    return await this.#topics.configure(name, { ...bounds, config, remove, validateOnly });
  }

  /** Stops leasing jobs to workers. Running jobs finish, and jobs can still be added. */
  async pause(name: string, options: CallBounds = {}): Promise<void> {
    await this.configure(name, {
      ...checkBounds('queues.pause()', options),
      config: { 'queue.paused': 'true' },
    });
  }

  /** Resumes a paused queue. */
  async resume(name: string, options: CallBounds = {}): Promise<void> {
    await this.configure(name, {
      ...checkBounds('queues.resume()', options),
      config: { 'queue.paused': 'false' },
    });
  }

  /**
   * Deletes a queue and its jobs.
   *
   * @throws INVALID_CONFIG for a topic that is not a queue; TOPIC_NOT_FOUND.
   */
  async delete(name: string, options: CallBounds = {}): Promise<void> {
    const bounds = checkBounds('queues.delete()', options);
    await this.#topicOf(name, bounds);
    await this.#topics.delete(name, bounds);
  }

  /**
   * Removes all unfinished and dead jobs of a queue, and frees all IDs and keys at once, even those of running and
   * completed jobs. Kept results stay until they expire, and handlers that have already started are not undone. If the
   * coordinator is down, the jobs are still removed, and a warning says that IDs may remain.
   *
   * @throws INVALID_CONFIG for a topic that is not a queue; TOPIC_NOT_FOUND.
   */
  async purge(name: string, options: CallBounds = {}): Promise<void> {
    const bounds = checkBounds('queues.purge()', options);
    await this.#topicOf(name, bounds);
    const ends = await this.#records.listOffsets(name, 'latest', { ...bounds, isolation: 'uncommitted' });
    await this.#records.deleteRecords(
      ends.map(({ topic, partition, offset }) => ({ topic, partition, beforeOffset: offset })),
      bounds,
    );
    const offsets = [...ends].sort((a, b) => a.partition - b.partition).map(({ offset }) => BigInt(offset));
    try {
      await this.#callsTo(name)('forgetJobIds', { ends: offsets }, this.#calls.bounds(bounds));
    } catch (thrown) {
      const { message } = toClientError(thrown);
      const advice = 'the IDs of completed jobs may still be taken, so purge it again';
      console.warn(`fleetmq: the jobs of queue ${name} were removed, but ${advice}: ${message}`);
    }
  }

  /**
   * Removes the waiting jobs, and with `delayed` also the delayed ones. Running and dead jobs stay, and so do those
   * that are added meanwhile. `count` omits the jobs that were removed by an attempt whose response was lost, and
   * `isCountPartial` is then set. No results are stored for the removed jobs.
   *
   * @example
   * const { count } = await client.admin.queues.drain('emails', { delayed: true });
   */
  async drain(name: string, given: DrainQueueOptions = {}): Promise<Omit<ChangedJobs, 'skipped'>> {
    checkArgument('name', name, is.string);
    const options = checkCall('queues.drain()', given, { delayed: is.boolean });
    let wasLost = false;
    const call = this.#callsTo(name, () => {
      wasLost = true;
    });
    let count = 0;
    let last: DrainQueueResponse | undefined;
    while (last?.done !== true) {
      const request = { delayed: options.delayed ?? false, ends: last?.ends ?? [] };
      last = await call('drainQueue', request, this.#calls.bounds(options));
      count += last.count;
    }
    return wasLost ? { count, isCountPartial: true } : { count };
  }

  /**
   * Describes all queues, ordered by name. A queue that cannot be described within 5 seconds is listed with its
   * `error`.
   *
   * @example
   * for (const queue of await client.admin.queues.list()) console.log(queue.name, queue.error ?? queue.waiting);
   */
  async list(options: CallBounds = {}): Promise<readonly QueueListing[]> {
    const bounds = this.#calls.bounds(checkBounds('queues.list()', options));
    const { clock } = this.#calls.ports;
    const deadlineMs = clock.monotonicMs() + bounds.timeoutMs;
    const request = { clientId: this.#calls.clientId };
    const { queues } = await this.#metadata.call(bounds, async (channel, call) =>
      checkBody(await channel.unary(QueueService.method.listQueues, request, call), 'list queues'),
    );
    const listings = new Map<string, QueueListing>();
    const pending = queues.values();
    const describePending = async (): Promise<void> => {
      for (const name of pending) {
        const timeoutMs = Math.max(1, Math.min(listedTimeoutMs, deadlineMs - clock.monotonicMs()));
        try {
          listings.set(name, await this.describe(name, { ...bounds, timeoutMs }));
        } catch (thrown) {
          const error = toClientError(thrown);
          if (error.code === 'CANCELLED') throw error;
          if (error.code !== 'TOPIC_NOT_FOUND') listings.set(name, { name, error });
        }
      }
    };
    await Promise.all(Array.from({ length: listConcurrency }, describePending));
    return queues.flatMap((name) => listings.get(name) ?? []);
  }

  /**
   * Returns a queue's settings and counts its jobs.
   *
   * @throws INVALID_CONFIG for a topic that is not a queue; TOPIC_NOT_FOUND.
   */
  async describe(name: string, options: CallBounds = {}): Promise<QueueDescription> {
    checkArgument('name', name, is.string);
    const bounds = this.#calls.bounds(checkBounds('queues.describe()', options));
    return queueOf(name, await this.#callsTo(name)('describeQueue', {}, bounds));
  }

  /**
   * Lists a queue's unfinished jobs in the order of partition and offset, without leasing them. With `state: 'completed'`, it lists
   * the jobs whose results the queue keeps, newest first. Pages are requested as the loop proceeds, so the result is not a snapshot.
   *
   * @throws INVALID_CONFIG for completed jobs, unless the queue has `keepResultsMs`.
   * @example
   * for await (const job of client.admin.queues.jobs('emails', { state: 'dead' })) console.log(job.offset, job.error);
   */
  jobs(
    name: string,
    options: ListAnyJobsOptions & { readonly state: 'completed' },
  ): AsyncIterableIterator<CompletedJob>;
  jobs(name: string, options?: ListJobsOptions): AsyncIterableIterator<JobDescription>;
  jobs(name: string, options?: ListAnyJobsOptions): AsyncIterableIterator<JobDescription | CompletedJob>;
  async *jobs(name: string, given: ListAnyJobsOptions = {}): AsyncIterableIterator<JobDescription | CompletedJob> {
    checkArgument('name', name, is.string);
    const options = checkCall('queues.jobs()', given, listRules);
    const call = this.#callsTo(name);
    let { from, limit = Number.POSITIVE_INFINITY } = options;
    while (limit > 0) {
      const { jobs, next } = await readJobPage(call, { ...options, from, limit }, this.#calls.bounds(options));
      yield* jobs;
      limit -= jobs.length;
      if (next === undefined) return;
      from = next;
    }
  }

  /** Reads one page of what `jobs` lists, with at most 1,000 jobs. It suits a user interface, because it never searches for long. */
  async jobPage(name: string, given: ListAnyJobsOptions = {}): Promise<JobPage<JobDescription | CompletedJob>> {
    checkArgument('name', name, is.string);
    const rules = { ...listRules, limit: is.integer(1, Number.MAX_SAFE_INTEGER) };
    const options = checkCall('queues.jobPage()', given, rules);
    return await readJobPage(this.#callsTo(name), options, this.#calls.bounds(options));
  }

  /** Returns one job, or undefined if it is finished or never existed. `queue.job` also knows finished ones. */
  async job(name: string, position: JobPosition, options: CallBounds = {}): Promise<JobDescription | undefined> {
    checkArgument('name', name, is.string);
    checkArgument('position', position, positionRule);
    const bounds = checkBounds('queues.job()', options);
    const request = { start: toWirePosition(position), limit: 1 };
    const [first] = (await this.#callsTo(name)('listJobs', request, this.#calls.bounds(bounds))).jobs.map(jobOf);
    if (first?.partition === position.partition && first.offset === position.offset) return first;
    const { job } = await this.#callsTo(name)('getJob', { job: toWirePosition(position) }, this.#calls.bounds(bounds));
    const isOwn = job?.partition === position.partition && Number(job.offset) === position.offset;
    return isOwn && !(job.state in finishedStates) ? jobOf(job) : undefined;
  }

  /**
   * Makes dead jobs wait again with all their attempts, and makes delayed jobs due now, ahead of the backlog of their
   * priority but not of their own key's earlier jobs. Other jobs are skipped, and so is a dead job that a newer one has
   * replaced. If the call ends a job's backoff, that job goes ahead of the other jobs that are due for another attempt.
   *
   * @example
   * const { count } = await client.admin.queues.retry('emails', 'dead');
   */
  async retry(name: string, jobs: readonly JobPosition[] | 'dead', options: CallBounds = {}): Promise<ChangedJobs> {
    return await this.#change(name, { method: 'retryJobs', jobs }, checkBounds('queues.retry()', options));
  }

  /**
   * Permanently removes jobs, and aborts the signals of running ones. Finished jobs are skipped, and with `skipRunning`
   * so are running ones.
   */
  async discard(
    name: string,
    jobs: readonly JobPosition[] | 'dead',
    options: CallBounds & { readonly skipRunning?: boolean | undefined } = {},
  ): Promise<ChangedJobs> {
    const { skipRunning, ...bounds } = checkCall('queues.discard()', options, { skipRunning: is.boolean });
    return await this.#change(name, { method: 'discardJobs', jobs, skipRunning }, bounds);
  }

  async #change(name: string, change: JobChange, options: CallBounds): Promise<ChangedJobs> {
    checkArgument('name', name, is.string);
    checkArgument('jobs', change.jobs, selectionRule);
    return await changeJobs((onLost) => this.#callsTo(name, onLost), change, this.#calls.bounds(options));
  }

  /** The first call about a queue starts its coordinator. */
  async #start(name: string, bounds: CallBounds): Promise<void> {
    try {
      await this.describe(name, bounds);
    } catch (error) {
      // CREATE does not imply DESCRIBE, and the queue exists.
      if (!isDomainError(error) || error.code !== 'UNAUTHORIZED') throw error;
    }
  }

  /** Asks the controllers, so that a queue can be changed and deleted while its coordinator is down. */
  async #topicOf(
    name: string,
    bounds: CallBounds,
    code: 'INVALID_CONFIG' | 'TOPIC_ALREADY_EXISTS' = 'INVALID_CONFIG',
  ): Promise<TopicDescription> {
    const described = await this.#topics.describe(name, bounds);
    if (described.config.some((entry) => entry.name === 'cleanup.policy' && entry.value === 'queue')) return described;
    throw new DomainError(code, `topic ${name} exists, but is not a queue`);
  }

  #callsTo(name: string, onLostResponse?: () => void): QueueCall {
    return queueCalls(this.#metadata, this.#calls.clientId, name, onLostResponse);
  }
}

function hasCode(error: unknown, code: ErrorName): boolean {
  return isDomainError(error) && error.code === code;
}

function pick<Options extends object>(
  options: Options,
  keeps: (value: unknown, name: string) => boolean,
): Partial<Options> {
  return Object.fromEntries(Object.entries(options).filter(([name, value]) => keeps(value, name))) as Partial<Options>;
}
