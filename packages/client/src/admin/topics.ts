/** Manages topics. Only a gateway serves these calls, except for `list`. */
import { MetadataService, type TopicSummary } from '@fleetmq/gen/client/metadata';
import type { ConfigEntry, TopicMetadata } from '@fleetmq/gen/common/metadata';
import { AdminService, type DescribeTopicResponse } from '@fleetmq/gen/controller/admin';
import { isDomainError, randomId } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { Run } from '../rpc/or-done.ts';
import {
  configureRules,
  createTopicRules,
  idRule,
  refuseExtra,
  settingHints,
  toSettings,
  toWireChanges,
} from './arguments.ts';
import { type AdminCalls, allPages } from './calls.ts';
import type { ConfigureTopicOptions, CreateTopicOptions, ListTopicsOptions, TopicDescription } from './types.ts';

const pageSize = 1000;

/** `admin.topics`, which creates, lists, describes, configures and deletes topics. */
export class Topics {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;
  readonly #clientId: string;

  constructor(calls: AdminCalls, metadata: Metadata) {
    this.#calls = calls;
    this.#metadata = metadata;
    this.#clientId = calls.clientId;
  }

  /**
   * Creates a topic, which this client can use as soon as the call resolves.
   *
   * @throws TOPIC_ALREADY_EXISTS, INVALID_CONFIG or INVALID_REPLICATION_FACTOR.
   * @example
   * await client.admin.topics.create('orders', { partitions: 6, config: { 'retention.ms': '86400000' } });
   */
  async create(name: string, given: CreateTopicOptions = {}): Promise<TopicMetadata> {
    checkArgument('name', name, is.string);
    const options = checkCall('topics.create()', given, createTopicRules, { hints: settingHints(given) });
    try {
      return await this.#createTopic(name, options);
    } catch (error) {
      const isThere = isDomainError(error) && error.code === 'TOPIC_ALREADY_EXISTS';
      if (!isThere || options.ifNotExists !== true) throw error;
      return (await this.describe(name, this.#calls.bounds(options))).topic;
    }
  }

  /**
   * Deletes a topic and its records. A retry never deletes a newer topic of the same name.
   *
   * @throws TOPIC_NOT_FOUND.
   */
  async delete(name: string, given: CallBounds = {}): Promise<void> {
    const options = checkBounds('topics.delete()', given);
    const { topicId } = (await this.describe(name, options)).topic;
    const done = await this.#calls.change('TOPIC_NOT_FOUND', options, async (channel, call) =>
      checkBody(
        await channel.unary(AdminService.method.deleteTopic, { clientId: this.#clientId, name, topicId }, call),
        `delete topic ${name}`,
      ),
    );
    if (done !== undefined) this.#metadata.noteVersion(done.metadataVersion);
  }

  /**
   * Returns a topic's partitions, settings and failed replicas. The read is linearizable.
   *
   * @throws TOPIC_NOT_FOUND.
   */
  async describe(name: string, given: CallBounds = {}): Promise<TopicDescription> {
    checkArgument('name', name, is.string);
    const options = checkBounds('topics.describe()', given);
    const response = await this.#calls.idempotent(options, this.#describeTopic(name));
    this.#metadata.noteTopic(name, response.metadataVersion);
    const { topic, config, failedReplicas } = response;
    return { topic: topic as TopicMetadata, config, failedReplicas };
  }

  /**
   * Changes the given settings of a topic, leaves the others as they are, and returns all of them. Kafka:
   * `incrementalAlterConfigs`.
   *
   * @see docs/reference/topic-settings.md
   * @throws INVALID_CONFIG or TOPIC_NOT_FOUND.
   * @example
   * await client.admin.topics.configure('orders', { config: { 'retention.ms': '7d' }, remove: ['segment.ms'] });
   */
  configure(name: string, options: ConfigureTopicOptions): Promise<readonly ConfigEntry[]>;
  async configure(name: string, given: ConfigureTopicOptions, extra?: unknown): Promise<readonly ConfigEntry[]> {
    checkArgument('name', name, is.string);
    refuseExtra('topics.configure()', extra);
    const options = checkCall('topics.configure()', given, configureRules, { hints: settingHints(given) });
    const request = { clientId: this.#clientId, name, ...toWireChanges(options) };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.alterTopicConfig, request, call), `settings of topic ${name}`),
    );
    this.#metadata.noteVersion(response.metadataVersion);
    return response.config;
  }

  /**
   * Grows a topic to `total` partitions, which changes the partition of most keys. With `validateOnly`, nothing
   * changes. A compacted topic that has records needs `force`, and every writer must then keep the existing keys in their
   * partitions. Kafka: `createPartitions`.
   *
   * @throws INVALID_REQUEST unless `total` exceeds the current count, or for such a compacted topic; TOPIC_NOT_FOUND.
   */
  async addPartitions(
    name: string,
    total: number,
    given: CallBounds & { readonly validateOnly?: boolean; readonly force?: boolean } = {},
  ): Promise<TopicMetadata> {
    checkArgument('name', name, is.string);
    checkArgument('total', total, idRule);
    const options = checkCall('topics.addPartitions()', given, { validateOnly: is.boolean, force: is.boolean });
    const { validateOnly = false, force = false } = options;
    const request = { clientId: this.#clientId, name, totalCount: total, validateOnly, force };
    const describe = this.#describeTopic(name);
    const added = await this.#calls.change(
      'INVALID_REQUEST',
      options,
      async (channel, call) =>
        checkBody(await channel.unary(AdminService.method.addPartitions, request, call), `add partitions to ${name}`),
      async (channel, call) =>
        !request.validateOnly && (await describe(channel, call)).topic?.partitions.length === total,
    );
    const done = added ?? (await this.#calls.idempotent(options, describe));
    if (!request.validateOnly) await this.#settleTopic(name, done.metadataVersion, options);
    return done.topic as TopicMetadata;
  }

  /** Returns all topics, including queues, ordered by name. */
  async list(given: ListTopicsOptions = {}): Promise<readonly TopicSummary[]> {
    const options = checkCall('topics.list()', given, { prefix: is.string, includeInternal: is.boolean });
    const { prefix = '', includeInternal = false } = options;
    const pages = await allPages((pageToken) => {
      const request = { clientId: this.#clientId, prefix, includeInternal, pageSize, pageToken };
      return this.#metadata.call(this.#calls.bounds(options), async (channel, call) =>
        checkBody(await channel.unary(MetadataService.method.listTopics, request, call), 'list topics'),
      );
    });
    return pages.flatMap(({ topics }) => topics);
  }

  async #createTopic(name: string, options: CreateTopicOptions): Promise<TopicMetadata> {
    const request = {
      clientId: this.#clientId,
      // Lets the controller recognize a retry.
      requestId: randomId(this.#metadata.ports.random, 8),
      name,
      partitionCount: options.partitions ?? 0,
      replicationFactor: options.replicationFactor ?? 0,
      config: toSettings(options.config),
      validateOnly: options.validateOnly ?? false,
      assignments: (options.assignments ?? []).map((replicas) => ({ replicas: [...replicas] })),
    };
    const done = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.createTopic, request, call), `create topic ${name}`),
    );
    if (request.validateOnly !== true) await this.#settleTopic(name, done.metadataVersion, options);
    return done.topic as TopicMetadata;
  }

  #describeTopic(name: string): Run<DescribeTopicResponse> {
    const request = { clientId: this.#clientId, name };
    return async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.describeTopic, request, call), `describe topic ${name}`);
  }

  /** Waits until the servers that this client uses have seen the change. */
  async #settleTopic(name: string, version: bigint, options: CallBounds): Promise<void> {
    this.#metadata.noteTopic(name, version);
    try {
      await this.#metadata.refresh(name, this.#calls.bounds(options));
    } catch (error) {
      // CREATE does not imply DESCRIBE, and the change has succeeded.
      if (!isDomainError(error) || error.code !== 'UNAUTHORIZED') throw error;
    }
  }
}
