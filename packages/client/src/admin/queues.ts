/**
 * Manages job queues. A queue is a topic with `cleanup.policy=queue`, so creating, configuring and deleting one are
 * topic calls, which need a gateway. The calls about its jobs go to its coordinator, and also work directly with
 * brokers.
 */
import { type ListJobsResponse, QueueService } from '@fleetmq/gen/client/queue';
import type { TopicMetadata } from '@fleetmq/gen/common/metadata';
import { DomainError, isDomainError, jobsPerCallMax } from '@fleetmq/shared';
import { checkArgument, checkBounds, checkCall, checkReadBounds, readSettings } from '../call-bounds.ts';
import { is, show } from '../check-options.ts';
import type { CallBounds, Metadata } from '../metadata.ts';
import type { PartitionListing, PartitionRef } from '../offsets.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody, toClientError } from '../rpc/errors.ts';
import { createTopicRules, idRule, objectRule, toSettings } from './arguments.ts';
import type { AdminCalls } from './calls.ts';
import type {
  ChangedJobs,
  ConfigureQueueOptions,
  CreateQueueOptions,
  JobDescription,
  JobPosition,
  ListJobsOptions,
  QueueDescription,
  QueueListing,
  QueueSettings,
} from './queue-types.ts';
import { jobOf, positionOf, queueOf, toWirePosition, wireStates } from './queue-wire.ts';
import type { ConfigChanges, CreateTopicOptions, TopicDescription } from './types.ts';

/** The calls of `Admin` on which queues are built. */
interface TopicCalls {
  createTopic(name: string, options: CreateTopicOptions): Promise<TopicMetadata>;
  describeTopic(name: string, bounds: CallBounds): Promise<TopicDescription>;
  alterTopicConfig(name: string, changes: ConfigChanges, bounds: CallBounds): Promise<unknown>;
  deleteTopic(name: string, bounds: CallBounds): Promise<void>;
  listOffsets(name: string, position: 'latest', bounds: CallBounds): Promise<readonly PartitionListing[]>;
  deleteRecords(requests: readonly (PartitionRef & { beforeOffset: number })[], bounds: CallBounds): Promise<unknown>;
}

const settingNames: Readonly<Record<keyof QueueSettings, string>> = {
  attempts: 'queue.attempts',
  backoffMs: 'queue.backoff.ms',
  maxBackoffMs: 'queue.backoff.max.ms',
  leaseMs: 'queue.lease.ms',
  deduplicationMs: 'queue.deduplication.ms',
};

const wholeRule = is.integer(0, Number.MAX_SAFE_INTEGER);
const settingRules = {
  attempts: wholeRule,
  backoffMs: wholeRule,
  maxBackoffMs: wholeRule,
  leaseMs: wholeRule,
  deduplicationMs: wholeRule,
  config: objectRule,
};
const positionRule = is.rule("a job's { partition, offset }", (value) => {
  const { partition, offset } = Object(value) as JobPosition;
  return idRule.accepts(partition) && wholeRule.accepts(offset);
});
const selectionRule = is.rule(
  "'dead' or a list of { partition, offset }",
  (value) => value === 'dead' || is.listOf(positionRule).accepts(value),
);

/** Disk space is freed a segment at a time, so a queue's segments are smaller than a topic's. */
const segmentBytes = 32 * 1024 * 1024;
/** `list` describes this many queues at a time, and waits this long for each. */
const listConcurrency = 16;
const listedTimeoutMs = 5_000;

export class Queues {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;
  readonly #topics: TopicCalls;

  constructor(calls: AdminCalls, metadata: Metadata, topics: TopicCalls) {
    this.#calls = calls;
    this.#metadata = metadata;
    this.#topics = topics;
  }

  /**
   * Creates a queue, and returns its topic. One partition is enough for any number of workers.
   *
   * @throws TOPIC_ALREADY_EXISTS if the name is taken. With `ifNotExists`, only if that topic is not a queue.
   * @throws INVALID_CONFIG or INVALID_REPLICATION_FACTOR.
   * @example
   * await client.admin.queues.create('emails', { attempts: 5, ifNotExists: true });
   */
  async create(name: string, given: CreateQueueOptions = {}): Promise<TopicMetadata> {
    const options = checkCall('queues.create()', given, { ...createTopicRules, ...settingRules });
    const config = { 'cleanup.policy': 'queue', 'segment.bytes': String(segmentBytes), ...configOf(options) };
    checkArgument('cleanup.policy', config['cleanup.policy'], is.oneOf('queue'));
    const { attempts, backoffMs, maxBackoffMs, leaseMs, deduplicationMs, ...topicOptions } = options;
    const bounds = this.#calls.bounds(options);
    let topic: TopicMetadata;
    try {
      topic = await this.#topics.createTopic(name, { ...topicOptions, config, ifNotExists: false });
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'TOPIC_ALREADY_EXISTS' || options.ifNotExists !== true) throw error;
      topic = await this.#topicOf(name, bounds, 'TOPIC_ALREADY_EXISTS');
    }
    if (options.validateOnly !== true) await this.#start(name, bounds);
    return topic;
  }

  /**
   * Changes the given settings of a queue, and leaves the others as they are.
   *
   * @throws INVALID_CONFIG for an invalid value or a topic that is not a queue; TOPIC_NOT_FOUND.
   */
  async configure(name: string, settings: ConfigureQueueOptions): Promise<void> {
    const options = checkCall('queues.configure()', settings, settingRules);
    const set = configOf(options);
    if (Object.keys(set).length === 0) {
      const expected = Object.keys(settingRules).join(', ');
      throw new DomainError('INVALID_REQUEST', `queues.configure() was given no setting, expected one of ${expected}`);
    }
    const bounds = this.#calls.bounds(options);
    await this.#topicOf(name, bounds);
    await this.#topics.alterTopicConfig(name, { set }, bounds);
  }

  /** Stops leasing jobs to workers. Running jobs finish, and jobs can still be added. */
  async pause(name: string, options: CallBounds = {}): Promise<void> {
    await this.configure(name, { ...checkBounds('queues.pause()', options), config: { 'queue.paused': 'true' } });
  }

  /** Resumes a paused queue. */
  async resume(name: string, options: CallBounds = {}): Promise<void> {
    await this.configure(name, { ...checkBounds('queues.resume()', options), config: { 'queue.paused': 'false' } });
  }

  /**
   * Deletes a queue and its jobs.
   *
   * @throws INVALID_CONFIG for a topic that is not a queue; TOPIC_NOT_FOUND.
   */
  async delete(name: string, options: CallBounds = {}): Promise<void> {
    const bounds = checkBounds('queues.delete()', options);
    await this.#topicOf(name, bounds);
    await this.#topics.deleteTopic(name, bounds);
  }

  /**
   * Removes all jobs of a queue, whatever their state. Handlers that have already started are not undone.
   *
   * @throws INVALID_CONFIG for a topic that is not a queue; TOPIC_NOT_FOUND.
   */
  async purge(name: string, options: CallBounds = {}): Promise<void> {
    const bounds = checkBounds('queues.purge()', options);
    await this.#topicOf(name, bounds);
    const ends = await this.#topics.listOffsets(name, 'latest', bounds);
    await this.#topics.deleteRecords(
      ends.map(({ topic, partition, offset }) => ({ topic, partition, beforeOffset: offset })),
      bounds,
    );
    // The coordinator would notice only within seconds, and lease cached jobs meanwhile. One that is down has none.
    await this.describe(name, { ...bounds, timeoutMs: listedTimeoutMs }).catch(() => undefined);
  }

  /**
   * Describes all queues, ordered by name. A queue that cannot be described within 5 seconds is listed with its
   * `error`.
   *
   * @example
   * for (const queue of await client.admin.queues.list()) console.log(queue.name, queue.error ?? queue.waiting);
   */
  async list(options: CallBounds = {}): Promise<readonly QueueListing[]> {
    const bounds = this.#calls.bounds(checkReadBounds('queues.list()', options));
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
    const bounds = this.#calls.bounds(checkReadBounds('queues.describe()', options));
    const request = { clientId: this.#calls.clientId, queue: name };
    return await this.#coordinator.call(bounds, async (channel, call) =>
      queueOf(name, checkBody(await channel.unary(QueueService.method.describeQueue, request, call), `queue ${name}`)),
    );
  }

  /**
   * Lists a queue's unfinished jobs in the order of partition and offset, without leasing them. Pages are requested as
   * the loop proceeds, so the result is not a snapshot.
   *
   * @example
   * for await (const job of client.admin.queues.jobs('emails', { state: 'dead' })) console.log(job.offset, job.error);
   */
  async *jobs(name: string, given: ListJobsOptions = {}): AsyncIterableIterator<JobDescription> {
    checkArgument('name', name, is.string);
    const rules = {
      state: is.oneOf(...Object.keys(wireStates)),
      from: positionRule,
      limit: wholeRule,
      omitRecords: is.boolean,
    };
    const options = checkCall('queues.jobs()', given, rules, readSettings);
    const { state, from = { partition: 0, offset: 0 }, omitRecords = false } = options;
    const selection = {
      clientId: this.#calls.clientId,
      queue: name,
      state: state ? wireStates[state] : 0,
      omitRecords,
    };
    const coordinator = this.#coordinator;
    let left = options.limit ?? Infinity;
    let start: JobPosition | undefined = from;
    while (start !== undefined && left > 0) {
      const request = { ...selection, start: toWirePosition(start), limit: Math.min(left, jobsPerCallMax) };
      const page: ListJobsResponse = await coordinator.call(this.#calls.bounds(options), async (channel, call) =>
        checkBody(await channel.unary(QueueService.method.listJobs, request, call), `queue ${name}`),
      );
      yield* page.jobs.map(jobOf);
      left -= page.jobs.length;
      start = page.next && positionOf(page.next);
    }
  }

  /** Returns one job, or undefined if it is finished, is past the coordinator's look-ahead or never existed. */
  async job(name: string, position: JobPosition, options: CallBounds = {}): Promise<JobDescription | undefined> {
    checkArgument('position', position, positionRule);
    const bounds = checkReadBounds('queues.job()', options);
    for await (const job of this.jobs(name, { ...bounds, from: position, limit: 1 })) {
      if (job.partition === position.partition && job.offset === position.offset) return job;
    }
    return undefined;
  }

  /**
   * Makes dead jobs wait again with all their attempts, and makes delayed jobs due now. Other jobs are skipped.
   *
   * @example
   * const { count } = await client.admin.queues.retry('emails', 'dead');
   */
  async retry(name: string, jobs: readonly JobPosition[] | 'dead', options: CallBounds = {}): Promise<ChangedJobs> {
    return await this.#change('retryJobs', name, jobs, checkBounds('queues.retry()', options));
  }

  /** Permanently removes jobs. Those that are running, finished or past the coordinator's look-ahead are skipped. */
  async discard(name: string, jobs: readonly JobPosition[] | 'dead', options: CallBounds = {}): Promise<ChangedJobs> {
    return await this.#change('discardJobs', name, jobs, checkBounds('queues.discard()', options));
  }

  async #change(
    method: 'retryJobs' | 'discardJobs',
    name: string,
    jobs: readonly JobPosition[] | 'dead',
    options: CallBounds,
  ): Promise<ChangedJobs> {
    checkArgument('name', name, is.string);
    checkArgument('jobs', jobs, selectionRule);
    const selections =
      jobs === 'dead'
        ? [{ allDead: true }]
        : Array.from({ length: Math.ceil(jobs.length / jobsPerCallMax) }, (_, index) => ({
            jobs: jobs.slice(index * jobsPerCallMax, (index + 1) * jobsPerCallMax).map(toWirePosition),
          }));
    const coordinator = this.#coordinator;
    const changed = { count: 0, skipped: [] as JobPosition[] };
    for (const selection of selections) {
      const request = { clientId: this.#calls.clientId, queue: name, ...selection };
      const response = await coordinator.call(this.#calls.bounds(options), async (channel, call) =>
        checkBody(
          await channel.unary(QueueService.method[method] as typeof QueueService.method.retryJobs, request, call),
          `queue ${name}`,
        ),
      );
      changed.count += response.count;
      changed.skipped.push(...response.skipped.map(positionOf));
    }
    return changed;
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
  ): Promise<TopicMetadata> {
    const { topic, config } = await this.#topics.describeTopic(name, bounds);
    if (config.some((entry) => entry.name === 'cleanup.policy' && entry.value === 'queue')) return topic;
    throw new DomainError(code, `topic ${name} exists, but is not a queue`);
  }

  /** A new instance for each call, because queues have different coordinators. */
  get #coordinator(): CoordinatorCalls {
    return new CoordinatorCalls(this.#metadata);
  }
}

/** The topic settings that the options stand for. */
function configOf(options: ConfigureQueueOptions): Record<string, string> {
  const config = toSettings(options.config);
  for (const [option, name] of Object.entries(settingNames)) {
    const value = options[option as keyof QueueSettings];
    if (value === undefined) continue;
    if (name in config)
      throw new DomainError('INVALID_REQUEST', `${option} and the setting ${show(name)} are both given`);
    config[name] = String(value);
  }
  return config;
}
