/** Implements the calls of `Admin` for topics and their offsets, which are documented there. */
import { MetadataService, type TopicSummary } from '@fleetmq/gen/client/metadata';
import type { ConfigEntry, TopicMetadata } from '@fleetmq/gen/common/metadata';
import { AdminService, type DescribeTopicResponse } from '@fleetmq/gen/controller/admin';
import { isDomainError, type Offset, randomId, toOffset } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import {
  deleteRecordsBefore,
  listOffsets,
  type PartitionListing,
  type PartitionRef,
  type Position,
} from '../rpc/offsets.ts';
import type { Run } from '../rpc/or-done.ts';
import {
  checkChanges,
  checkPartitions,
  createTopicRules,
  idRule,
  offsetRule,
  partitionRefsOf,
  toSettings,
} from './arguments.ts';
import { type AdminCalls, allPages } from './calls.ts';
import { type EraseOptions, erase } from './erase.ts';
import type { EraseResult, EraseSelectedOptions } from './erase-selected.ts';
import { type ErasureStatus, erasureStatus } from './erasure-status.ts';
import { type PartitionRepair, type RepairOptions, repairPartition, sourceRule } from './repair.ts';
import type {
  ConfigChanges,
  CreateTopicOptions,
  ListOffsetsOptions,
  ListTopicsOptions,
  OffsetListing,
  TopicDescription,
} from './types.ts';

const pageSize = 1000;

export class Topics {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;
  readonly #clientId: string;

  constructor(calls: AdminCalls, metadata: Metadata) {
    this.#calls = calls;
    this.#metadata = metadata;
    this.#clientId = calls.clientId;
  }

  async createTopic(name: string, given: CreateTopicOptions = {}): Promise<TopicMetadata> {
    checkArgument('name', name, is.string);
    const options = checkCall('createTopic()', given, createTopicRules);
    try {
      return await this.#createTopic(name, options);
    } catch (error) {
      const isThere = isDomainError(error) && error.code === 'TOPIC_ALREADY_EXISTS';
      if (!isThere || options.ifNotExists !== true) throw error;
      return (await this.describeTopic(name, this.#calls.bounds(options))).topic;
    }
  }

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

  async describeTopic(name: string, given: CallBounds = {}): Promise<TopicDescription> {
    checkArgument('name', name, is.string);
    const options = checkBounds('describeTopic()', given);
    const response = await this.#calls.idempotent(options, this.#describeTopic(name));
    this.#metadata.noteTopic(name, response.metadataVersion);
    const { topic, config, failedReplicas } = response;
    return { topic: topic as TopicMetadata, config, failedReplicas };
  }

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

  async addPartitions(
    name: string,
    total: number,
    given: CallBounds & { readonly validateOnly?: boolean; readonly force?: boolean } = {},
  ): Promise<TopicMetadata> {
    checkArgument('name', name, is.string);
    checkArgument('total', total, idRule);
    const options = checkCall('addPartitions()', given, { validateOnly: is.boolean, force: is.boolean });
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

  async listTopics(given: ListTopicsOptions = {}): Promise<readonly TopicSummary[]> {
    const options = checkCall('listTopics()', given, { prefix: is.string, includeInternal: is.boolean });
    const { prefix = '', includeInternal = false } = options;
    const pages = await allPages((pageToken) => {
      const request = { clientId: this.#clientId, prefix, includeInternal, pageSize, pageToken };
      return this.#metadata.call(this.#calls.bounds(options), async (channel, call) =>
        checkBody(await channel.unary(MetadataService.method.listTopics, request, call), 'list topics'),
      );
    });
    return pages.flatMap(({ topics }) => topics);
  }

  async listOffsets(
    target: string | readonly PartitionRef[],
    position: Position,
    given: ListOffsetsOptions = {},
  ): Promise<readonly PartitionListing[]> {
    const rules = { sizes: is.boolean, isolation: is.oneOf('committed', 'uncommitted') };
    const { sizes = false, isolation = 'committed', ...options } = checkCall('listOffsets()', given, rules);
    const bounds = this.#calls.bounds(options);
    const partitions: readonly PartitionRef[] =
      typeof target === 'string'
        ? (await this.#metadata.refresh(target, bounds)).partitions.map(({ partition }) => ({
            topic: target,
            partition,
          }))
        : partitionRefsOf('listOffsets()', target);
    const questions = partitions.map((ref) => ({ ...ref, position }));
    const results = await listOffsets(this.#metadata, this.#clientId, questions, {
      ...bounds,
      isolation,
      countMarkers: sizes,
    });
    return results.map(({ offset, sizeBytes, remoteBytes, tieringProblem, markerCount }, index) => {
      const { topic, partition } = partitions[index] as PartitionRef;
      return {
        topic,
        partition,
        offset: toOffset(offset),
        ...(sizes && sizeBytes !== undefined && { sizeBytes: Number(sizeBytes) }),
        ...(sizes && remoteBytes !== undefined && { remoteBytes: Number(remoteBytes) }),
        ...(sizes && tieringProblem !== '' && { tieringProblem }),
        ...(markerCount > 0n && { markerCount: Number(markerCount) }),
      };
    });
  }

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

  erase(topic: string, options: EraseOptions | EraseSelectedOptions): Promise<EraseResult | undefined> {
    return erase(this.#calls, this.#metadata, topic, options);
  }

  erasureStatus(topic: string, options: CallBounds & { readonly erasedAtMs?: number } = {}): Promise<ErasureStatus> {
    return erasureStatus(this.#calls, topic, options);
  }

  async repairPartition(target: PartitionRef, given: RepairOptions = {}): Promise<PartitionRepair> {
    const rules = { dryRun: is.boolean, unsafeLoseRecords: is.boolean, goneSources: is.listOf(sourceRule) };
    const options = checkCall('repairPartition()', given, rules);
    const [checked] = checkPartitions('repairPartition()', [target], {});
    const { dryRun = false, unsafeLoseRecords = false, goneSources = [] } = options;
    const repairId = randomId(this.#metadata.ports.random, 8);
    const request = { clientId: this.#clientId, repairId, dryRun, unsafeLoseRecords, goneSources: [...goneSources] };
    return repairPartition(this.#metadata, checked as PartitionRef, request, this.#calls.bounds(options));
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
