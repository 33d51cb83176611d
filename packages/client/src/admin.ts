/**
 * Administration of topics, offsets, brokers and controllers. Most calls go to a gateway, which forwards them to the
 * controller leader; a client connected only to brokers gets UNIMPLEMENTED for those. `admin/calls.ts` describes
 * retries.
 */

import { MetadataService, type TopicSummary } from '@fleetmq/gen/client/metadata';
import type { BrokerMetadata, ConfigEntry, TopicMetadata } from '@fleetmq/gen/common/metadata';
import { AdminService, type ControllerStatus, type DescribeTopicResponse } from '@fleetmq/gen/controller/admin';
import { isDomainError, type Offset, randomId } from '@fleetmq/shared';
import { Acls } from './admin/acls.ts';
import {
  checkChanges,
  checkPartitions,
  createTopicRules,
  idRule,
  offsetRule,
  throttleRule,
  toSettings,
} from './admin/arguments.ts';
import { Backup } from './admin/backup.ts';
import { AdminCalls, type AdminDeps, allPages, type Run } from './admin/calls.ts';
import { ClusterConfig } from './admin/cluster-config.ts';
import { Features } from './admin/features.ts';
import { Groups } from './admin/groups.ts';
import { Leaders } from './admin/leaders.ts';
import { Metrics } from './admin/metrics.ts';
import { Queues } from './admin/queues.ts';
import { Quotas } from './admin/quotas.ts';
import { Reassignments } from './admin/reassignments.ts';
import { Schemas } from './admin/schemas.ts';
import { Transactions } from './admin/transactions.ts';
import type {
  AddControllerOptions,
  ClusterDescription,
  ClusterMetadata,
  ConfigChanges,
  ControllerAddress,
  CreateTopicOptions,
  DrainedBroker,
  DrainOptions,
  ListOffsetsOptions,
  ListTopicsOptions,
  OffsetListing,
  TopicDescription,
} from './admin/types.ts';
import { Users } from './admin/users.ts';
import { checkArgument, checkBounds, checkCall, checkReadBounds, readSettings } from './call-bounds.ts';
import { is } from './check-options.ts';
import type { CallBounds, Metadata } from './metadata.ts';
import {
  deleteRecordsBefore,
  listOffsets,
  type PartitionListing,
  type PartitionRef,
  type Position,
} from './offsets.ts';
import { checkBody } from './rpc/errors.ts';

const pageSize = 1000;

/**
 * Manages a cluster; use it as `client.admin`. Every call throws INVALID_REQUEST for an invalid or unknown argument,
 * and UNAUTHORIZED if the ACLs do not allow it. It retries retriable errors until its `timeoutMs` expires. Kafka:
 * `AdminClient`.
 */
export class Admin {
  readonly #metadata: Metadata;
  readonly #clientId: string;
  readonly #calls: AdminCalls;
  /** Moves replicas between brokers. */
  readonly reassignments: Reassignments;
  /** Elects partition leaders. */
  readonly leaders: Leaders;
  /** The cluster-wide defaults for topic settings. */
  readonly clusterConfig: ClusterConfig;
  /** The cluster's feature levels, such as `metadata.version`. */
  readonly features: Features;
  /** Lists, describes and aborts transactions. */
  readonly transactions: Transactions;
  /** Lists, describes, resets and deletes consumer groups. */
  readonly groups: Groups;
  /** Creates and describes job queues, and lists, retries and discards their jobs. */
  readonly queues: Queues;
  /** Sets, checks, reads and deletes the schemas of topics. */
  readonly schemas: Schemas;
  /** Creates, lists and deletes the users who log in with a password. */
  readonly users: Users;
  /** Creates, lists, tests and deletes access rules. */
  readonly acls: Acls;
  /** Limits the throughput of users and clients. */
  readonly quotas: Quotas;
  /** Reports recent throughput, and the size and rates of topics. */
  readonly metrics: Metrics;
  /** Reports on the backup, verifies it and restores from it. */
  readonly backup: Backup;

  constructor(deps: AdminDeps) {
    this.#metadata = deps.metadata;
    this.#clientId = deps.clientId;
    this.#calls = new AdminCalls(deps);
    this.reassignments = new Reassignments(this.#calls);
    this.leaders = new Leaders(this.#calls);
    this.clusterConfig = new ClusterConfig(this.#calls);
    this.features = new Features(this.#calls);
    this.transactions = new Transactions(this.#calls, deps.metadata);
    this.groups = new Groups(this.#calls, deps.metadata);
    this.queues = new Queues(this.#calls, deps.metadata, this);
    this.schemas = new Schemas(this.#calls, deps.metadata, this);
    this.users = new Users(this.#calls);
    this.acls = new Acls(this.#calls);
    this.quotas = new Quotas(this.#calls);
    this.metrics = new Metrics(this.#calls);
    this.backup = new Backup(this.#calls);
  }

  /**
   * Creates a topic, which this client can use as soon as the call resolves.
   *
   * @throws TOPIC_ALREADY_EXISTS, INVALID_CONFIG or INVALID_REPLICATION_FACTOR.
   * @example
   * await client.admin.createTopic('orders', { partitions: 6, config: { 'retention.ms': '86400000' } });
   */
  async createTopic(name: string, given: CreateTopicOptions = {}): Promise<TopicMetadata> {
    checkArgument('name', name, is.string);
    const options = checkCall('createTopic()', given, createTopicRules);
    try {
      return await this.#createTopic(name, options);
    } catch (error) {
      const isThere = isDomainError(error) && error.code === 'TOPIC_ALREADY_EXISTS';
      if (!isThere || options.ifNotExists !== true) throw error;
      return (await this.describeTopic(name, options)).topic;
    }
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

  /**
   * Deletes a topic and its records. A retry never deletes a newer topic of the same name.
   *
   * @throws TOPIC_NOT_FOUND.
   */
  async deleteTopic(name: string, given: CallBounds = {}): Promise<void> {
    const options = checkBounds('deleteTopic()', given);
    const { topicId } = (await this.describeTopic(name, options)).topic;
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
  async describeTopic(name: string, given: CallBounds = {}): Promise<TopicDescription> {
    checkArgument('name', name, is.string);
    const options = checkReadBounds('describeTopic()', given);
    const response = await this.#calls.idempotent(options, this.#describeTopic(name));
    this.#metadata.noteVersion(response.metadataVersion);
    const { topic, config, failedReplicas } = response;
    return { topic: topic as TopicMetadata, config, failedReplicas };
  }

  /**
   * Sets or removes individual settings of a topic, and returns all its settings. With `validateOnly`, nothing changes.
   * Kafka: `incrementalAlterConfigs`.
   *
   * @throws INVALID_CONFIG or TOPIC_NOT_FOUND.
   */
  async alterTopicConfig(
    name: string,
    changes: ConfigChanges,
    given: CallBounds & { readonly validateOnly?: boolean } = {},
  ): Promise<readonly ConfigEntry[]> {
    checkArgument('name', name, is.string);
    const options = checkCall('alterTopicConfig()', given, { validateOnly: is.boolean });
    const request = {
      clientId: this.#clientId,
      name,
      ...checkChanges('alterTopicConfig()', changes),
      validateOnly: options.validateOnly ?? false,
    };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.alterTopicConfig, request, call), `settings of topic ${name}`),
    );
    this.#metadata.noteVersion(response.metadataVersion);
    return response.config;
  }

  /**
   * Grows a topic to `total` partitions, which changes the partition of most keys. With `validateOnly`, nothing
   * changes. Kafka: `createPartitions`.
   *
   * @throws INVALID_REQUEST unless `total` exceeds the current count; TOPIC_NOT_FOUND.
   */
  async addPartitions(
    name: string,
    total: number,
    given: CallBounds & { readonly validateOnly?: boolean } = {},
  ): Promise<TopicMetadata> {
    checkArgument('name', name, is.string);
    checkArgument('total', total, idRule);
    const options = checkCall('addPartitions()', given, { validateOnly: is.boolean });
    const request = { clientId: this.#clientId, name, totalCount: total, validateOnly: options.validateOnly ?? false };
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

  /** Returns the controllers, the brokers and the cluster's health. The read is linearizable. */
  async describeCluster(given: CallBounds = {}): Promise<ClusterDescription> {
    const options = checkReadBounds('describeCluster()', given);
    return this.#calls.idempotent(options, async (channel, call) =>
      checkBody(
        await channel.unary(AdminService.method.describeCluster, { clientId: this.#clientId }, call),
        'describe cluster',
      ),
    );
  }

  /** Returns the controllers and their replication progress, ordered by ID. The read is linearizable. */
  async listControllers(options: CallBounds = {}): Promise<readonly ControllerStatus[]> {
    return this.#calls.idempotent(checkReadBounds('listControllers()', options), this.#listControllers);
  }

  /**
   * Adds the controller that runs at an address, and returns its ID. It joins as a learner and is promoted to voter
   * once it has caught up, unless `learnerOnly` is set. The call is idempotent.
   */
  async addController(address: ControllerAddress, given: AddControllerOptions = {}): Promise<number> {
    const options = checkCall('addController()', given, { id: idRule, diskId: is.string, learnerOnly: is.boolean });
    const { id = 0, diskId = '', learnerOnly = false } = options;
    const request = { clientId: this.#clientId, controllerId: id, ...checkAddress(address), diskId, learnerOnly };
    const place = `${address.host}:${address.port}`;
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.addController, request, call), `add controller ${place}`),
    );
    return response.controllerId;
  }

  /**
   * Replaces a voter with the controller that runs at an address, in one step once that has caught up, and returns the
   * new controller's ID. The call is idempotent.
   */
  async replaceController(
    replacedId: number,
    address: ControllerAddress,
    given: Omit<AddControllerOptions, 'learnerOnly'> = {},
  ): Promise<number> {
    checkArgument('replacedId', replacedId, idRule);
    const options = checkCall<AddControllerOptions>('replaceController()', given, {
      id: idRule,
      diskId: is.string,
      learnerOnly: is.rule('false, because it replaces a voter', (value) => value === false),
    });
    const { id = 0, diskId = '' } = options;
    const request = { clientId: this.#clientId, replacedId, controllerId: id, ...checkAddress(address), diskId };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(
        await channel.unary(AdminService.method.replaceController, request, call),
        `replace controller ${replacedId}`,
      ),
    );
    return response.controllerId;
  }

  /**
   * Removes a controller from the quorum.
   *
   * @throws INVALID_REQUEST if it is not a member, or is the only voter.
   * @throws NOT_ENOUGH_REPLICAS if the others would have no active majority, unless `force` is set.
   */
  async removeController(id: number, given: CallBounds & { readonly force?: boolean } = {}): Promise<void> {
    checkArgument('id', id, idRule);
    const options = checkCall('removeController()', given, { force: is.boolean });
    const request = { clientId: this.#clientId, controllerId: id, force: options.force ?? false };
    await this.#calls.change(
      'INVALID_REQUEST',
      options,
      async (channel, call) =>
        checkBody(await channel.unary(AdminService.method.removeController, request, call), `remove controller ${id}`),
      async (channel, call) => (await this.#listControllers(channel, call)).every((each) => each.controllerId !== id),
    );
  }

  /**
   * Transfers controller leadership to `target`, by default the most up-to-date voter, and returns the new leader's ID.
   */
  async transferController(target = 0, given: CallBounds = {}): Promise<number> {
    checkArgument('target', target, idRule);
    const options = checkBounds('transferController()', given);
    const request = { clientId: this.#clientId, targetId: target };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.transferController, request, call), 'transfer controllers'),
    );
    return response.leaderId;
  }

  /**
   * Moves a broker's leaderships to other brokers, and keeps it from leading until the drain is cancelled. Calling it
   * again moves the partitions that have become ready since.
   *
   * @throws INVALID_REPLICATION_FACTOR if `moveReplicas` is set and the other brokers cannot take the replicas.
   */
  async drainBroker(id: number, given: DrainOptions = {}): Promise<DrainedBroker> {
    checkArgument('id', id, idRule);
    const options = checkCall('drainBroker()', given, {
      moveReplicas: is.boolean,
      cancel: is.boolean,
      bytesPerSecondMax: throttleRule,
    });
    const { moveReplicas = false, cancel = false } = options;
    const bytesPerSecondMax = BigInt(moveReplicas ? (options.bytesPerSecondMax ?? 0) : 0);
    const request = { clientId: this.#clientId, brokerId: id, moveReplicas, cancel, bytesPerSecondMax };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.drainBroker, request, call), `drain broker ${id}`),
    );
    return { remainingLeaders: response.remainingLeaders, reassignmentId: response.reassignmentId };
  }

  /**
   * Removes a broker that will not return from the cluster's metadata.
   *
   * @throws INVALID_REQUEST if it is in service, is a partition's last in-sync replica or, without `force`, holds
   * replicas.
   * @throws BROKER_NOT_FOUND.
   */
  async unregisterBroker(id: number, given: CallBounds & { readonly force?: boolean } = {}): Promise<void> {
    checkArgument('id', id, idRule);
    const options = checkCall('unregisterBroker()', given, { force: is.boolean });
    const request = { clientId: this.#clientId, brokerId: id, force: options.force ?? false };
    const done = await this.#calls.change('BROKER_NOT_FOUND', options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.unregisterBroker, request, call), `unregister broker ${id}`),
    );
    if (done !== undefined) this.#metadata.noteVersion(done.metadataVersion);
  }

  /** Returns the cluster's ID, nodes, security mode and versions, as the responding server knows them. */
  async clusterMetadata(given: CallBounds = {}): Promise<ClusterMetadata> {
    const options = checkReadBounds('clusterMetadata()', given);
    const response = await this.#metadata.call(this.#calls.bounds(options), async (channel, call) =>
      checkBody(
        await channel.unary(MetadataService.method.getClusterMetadata, { clientId: this.#clientId }, call),
        'cluster metadata',
      ),
    );
    this.#metadata.noteCluster(response.clusterId);
    return response;
  }

  /** Returns all topics, ordered by name. */
  async listTopics(given: ListTopicsOptions = {}): Promise<readonly TopicSummary[]> {
    const options = checkCall('listTopics()', given, { prefix: is.string, includeInternal: is.boolean }, readSettings);
    const { prefix = '', includeInternal = false } = options;
    const pages = await allPages((pageToken) => {
      const request = { clientId: this.#clientId, prefix, includeInternal, pageSize, pageToken };
      return this.#metadata.call(this.#calls.bounds(options), async (channel, call) =>
        checkBody(await channel.unary(MetadataService.method.listTopics, request, call), 'list topics'),
      );
    });
    return pages.flatMap(({ topics }) => topics);
  }

  /** Returns every registered broker, including fenced ones. */
  async brokers(given: CallBounds = {}): Promise<readonly BrokerMetadata[]> {
    const options = checkReadBounds('brokers()', given);
    return this.#metadata.brokers(this.#calls.bounds(options));
  }

  /**
   * Resolves a position to an offset, in every partition of a topic or in the given partitions.
   *
   * @throws TOPIC_NOT_FOUND or PARTITION_NOT_FOUND.
   * @example
   * const ends = await client.admin.listOffsets('orders', 'latest');
   */
  async listOffsets(
    target: string | readonly PartitionRef[],
    position: Position,
    given: ListOffsetsOptions = {},
  ): Promise<readonly PartitionListing[]> {
    const rules = { sizes: is.boolean, isolation: is.oneOf('committed', 'uncommitted') };
    const {
      sizes = false,
      isolation = 'uncommitted',
      ...options
    } = checkCall('listOffsets()', given, rules, readSettings);
    const bounds = this.#calls.bounds(options);
    const partitions: readonly PartitionRef[] =
      typeof target === 'string'
        ? (await this.#metadata.refresh(target, bounds)).partitions.map(({ partition }) => ({
            topic: target,
            partition,
          }))
        : checkPartitions('listOffsets()', target, {});
    const questions = partitions.map((ref) => ({ ...ref, position }));
    return await listOffsets(this.#metadata, this.#clientId, questions, { ...bounds, sizes, isolation });
  }

  /**
   * Permanently deletes the records before the given offsets, and returns each partition's new start offset.
   *
   * @throws OFFSET_OUT_OF_RANGE for an offset past the end of its partition.
   */
  async deleteRecords(
    requests: readonly (PartitionRef & { readonly beforeOffset: number })[],
    given: CallBounds = {},
  ): Promise<readonly OffsetListing[]> {
    const options = checkBounds('deleteRecords()', given);
    const checked = checkPartitions('deleteRecords()', requests, { beforeOffset: is.anything });
    for (const { beforeOffset } of checked) checkArgument('beforeOffset', beforeOffset, offsetRule);
    const offsets = await deleteRecordsBefore(this.#metadata, this.#clientId, checked, this.#calls.bounds(options));
    return requests.map(({ topic, partition }, index) => ({ topic, partition, offset: offsets[index] as Offset }));
  }

  #describeTopic(name: string): Run<DescribeTopicResponse> {
    const request = { clientId: this.#clientId, name };
    return async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.describeTopic, request, call), `describe topic ${name}`);
  }

  readonly #listControllers: Run<readonly ControllerStatus[]> = async (channel, call) => {
    const response = await channel.unary(AdminService.method.listControllers, { clientId: this.#clientId }, call);
    return checkBody(response, 'list controllers').controllers;
  };

  /** Waits until the servers that this client uses have seen the change. */
  async #settleTopic(name: string, version: bigint, options: CallBounds): Promise<void> {
    this.#metadata.noteVersion(version);
    try {
      await this.#metadata.refresh(name, this.#calls.bounds(options));
    } catch (error) {
      // CREATE does not imply DESCRIBE, and the change has succeeded.
      if (!isDomainError(error) || error.code !== 'UNAUTHORIZED') throw error;
    }
  }
}

function checkAddress(address: ControllerAddress): ControllerAddress {
  checkArgument('host', address?.host, is.string);
  checkArgument('port', address.port, idRule);
  return { host: address.host, port: address.port };
}
