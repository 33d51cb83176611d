/** Reads the source cluster's topics: their layout, settings, extents and records. Nothing here changes Kafka. */

import type { FetchedRecords } from '@fleetmq/kafka';
import { type Api, errorCodes, type Init, noUuid } from '@fleetmq/kafka';
import {
  DescribeAcls,
  DescribeConfigs,
  DescribeLogDirs,
  Fetch,
  ListOffsets,
  Metadata,
  type MetadataResponse,
} from '@fleetmq/kafka/messages';
import { chunksOf, DomainError, formatTopicPartition, type TopicPartitionName, tableChecksum } from '@fleetmq/shared';
import { checkKafka, isTransient } from './failures.ts';
import { type Address, formatAddress, type KafkaConnections } from './kafka-connections.ts';
import type { SourceSetting } from './settings.ts';

export interface SourcePartition extends TopicPartitionName {
  readonly leaderId: number;
  /** A request with an outdated epoch fails, so no leader change goes unnoticed. */
  readonly leaderEpoch: number;
}

interface TimedPartition extends SourcePartition {
  readonly timestamp: bigint;
}

export interface SourceRecords extends FetchedRecords {
  readonly isThrottled: boolean;
}

export interface SourceTopic {
  readonly name: string;
  /** Kafka's topic ID. Before Kafka 2.8 there is none, and this identifies only the cluster. */
  readonly sourceId: string;
  readonly isInternal: boolean;
  readonly replicationFactor: number;
  readonly partitions: readonly SourcePartition[];
}

export interface Extent {
  readonly startOffset: number;
  /** The start of the oldest open transaction, or `endOffset`. */
  readonly stableOffset: number;
  readonly endOffset: number;
}

export interface SourceAcl {
  readonly principal: string;
  readonly permission: string;
  readonly operation: string;
  readonly resource: string;
  readonly host: string;
  /** The parts of `resource`, in which a final `*` is ambiguous. */
  readonly resourceType: string;
  readonly resourceName: string;
  readonly patternType: 'literal' | 'prefixed' | 'unknown';
}

const resourceTypes = { topic: 2, broker: 4 };
const configSources = { topic: 1, builtIn: 5 };
const isolation = { uncommitted: 0, committed: 1 };
const positions = { latest: -1n, earliest: -2n };
const fetchBytes = 4 * 1024 * 1024;
const aclResources = ['', '', 'topic', 'group', 'cluster', 'transactional_id', 'token', 'user'];
const aclPatterns: Readonly<Record<number, SourceAcl['patternType']>> = { 3: 'literal', 4: 'prefixed' };
const aclOperations =
  ',,All,Read,Write,Create,Delete,Alter,Describe,ClusterAction,DescribeConfigs,AlterConfigs,IdempotentWrite'.split(',');

export class KafkaSource {
  readonly #connections: KafkaConnections;
  readonly #bootstrap: readonly Address[];
  #brokers: ReadonlyMap<number, Address> = new Map();
  #preferred: Address | undefined;

  constructor(connections: KafkaConnections, bootstrap: readonly Address[]) {
    this.#connections = connections;
    this.#bootstrap = bootstrap;
  }

  get brokerIds(): number[] {
    return [...this.#brokers.keys()];
  }

  /** Tries the broker that last responded, and then every other known one. */
  async callAny<Request, Response>(api: Api<Request, Response>, request: Init<Request>): Promise<Response> {
    const known = [this.#preferred ?? [], this.#bootstrap, [...this.#brokers.values()]].flat();
    const failures: string[] = [];
    for (const address of new Map(known.map((each) => [formatAddress(each), each])).values()) {
      try {
        const response = await this.#connections.call(address, api, request);
        this.#preferred = address;
        return response;
      } catch (error) {
        if (!isTransient(error)) throw error;
        failures.push(error.message);
      }
    }
    throw new DomainError('NOT_AVAILABLE', failures.slice(0, 5).join('; '));
  }

  async callBroker<Request, Response>(
    brokerId: number,
    api: Api<Request, Response>,
    request: Init<Request>,
  ): Promise<Response> {
    const address = this.#brokers.get(brokerId);
    if (address === undefined) throw new DomainError('NOT_AVAILABLE', `Kafka's broker ${brokerId} is down`);
    return await this.#connections.call(address, api, request).catch((error: unknown) => {
      if (!isTransient(error)) throw error;
      throw new DomainError('NOT_AVAILABLE', `${error.message} (broker ${brokerId} advertises this address)`);
    });
  }

  /** Lists every topic that the user may describe. */
  async topics(): Promise<SourceTopic[]> {
    const { brokers, clusterId, topics } = await this.callAny(Metadata, {
      topics: null,
      allowAutoTopicCreation: false,
    });
    this.#brokers = new Map(brokers.map((broker) => [broker.nodeId, broker]));
    // A topic that is still being created has no partitions yet.
    return topics
      .filter(({ partitions }) => partitions.length > 0)
      .map((topic) => sourceTopicOf(topic, clusterId ?? ''));
  }

  /** Throws if a topic is missing from the list only because the user may not describe it. */
  async assertNotHidden(name: string): Promise<void> {
    const { topics } = await this.callAny(Metadata, { topics: [{ name }], allowAutoTopicCreation: false });
    const errorCode = topics[0]?.errorCode;
    if (errorCode === errorCodes.TOPIC_AUTHORIZATION_FAILED)
      checkKafka(errorCode, `describe topic ${name}`, 'Describe');
  }

  /** Returns the effective settings of each topic, including the brokers' defaults. */
  async topicSettings(names: readonly string[]): Promise<Map<string, SourceSetting[]>> {
    const settings = new Map<string, SourceSetting[]>();
    for (const some of chunksOf(names, 100)) {
      for (const [name, each] of await this.#describeConfigs('topic', some)) settings.set(name, each);
    }
    return settings;
  }

  async brokerSettings(): Promise<SourceSetting[]> {
    const name = String(this.brokerIds[0]);
    return (await this.#describeConfigs('broker', [name])).get(name) ?? [];
  }

  /** The partitions must have this leader. A partition that it cannot serve gets an error in place of its extent. */
  async extents(leaderId: number, partitions: readonly SourcePartition[]): Promise<(Extent | DomainError)[]> {
    const list = (timestamp: bigint, isolationLevel: number) =>
      this.#listOffsets(
        leaderId,
        partitions.map((each) => ({ ...each, timestamp })),
        isolationLevel,
      );
    const starts = await list(positions.earliest, isolation.uncommitted);
    const stables = await list(positions.latest, isolation.committed);
    const ends = await list(positions.latest, isolation.uncommitted);
    return partitions.map((target) =>
      orTransient(() => {
        const startOffset = Number(resultFor(starts, target).offset);
        const stableOffset = Math.max(startOffset, Number(resultFor(stables, target).offset));
        return { startOffset, stableOffset, endOffset: Number(resultFor(ends, target).offset) };
      }),
    );
  }

  /** Returns the offset of each partition's first committed record that is not older than its timestamp, or -1. */
  async offsetsAt(leaderId: number, wanted: readonly TimedPartition[]): Promise<(number | DomainError)[]> {
    const results = await this.#listOffsets(leaderId, wanted, isolation.committed);
    return wanted.map((target) => orTransient(() => Number(resultFor(results, target).offset)));
  }

  async #listOffsets(leaderId: number, wanted: readonly TimedPartition[], isolationLevel: number) {
    const topics = byTopic(wanted).map(([name, all]) => ({
      name,
      partitions: all.map(({ partition, leaderEpoch, timestamp }) => ({
        partitionIndex: partition,
        currentLeaderEpoch: leaderEpoch,
        timestamp,
      })),
    }));
    const request = { replicaId: -1, isolationLevel, topics, timeoutMs: 10_000 };
    const response = await this.callBroker(leaderId, ListOffsets, request);
    return indexResults(response.topics.map(({ name, partitions }) => [name, partitions]));
  }

  /** Reads committed records. The first partition that has any gets at least one whole batch. */
  async fetch(
    leaderId: number,
    wanted: readonly (SourcePartition & { readonly offset: number; readonly maxBytes?: number | undefined })[],
    maxWaitMs = 500,
  ): Promise<(SourceRecords | DomainError)[]> {
    const topics = byTopic(wanted).map(([topic, all]) => ({
      topic,
      partitions: all.map(({ partition, leaderEpoch, offset, maxBytes = fetchBytes }) => ({
        partition,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset: BigInt(offset),
        partitionMaxBytes: maxBytes,
      })),
    }));
    const request = { maxWaitMs, minBytes: 1, maxBytes: fetchBytes, isolationLevel: isolation.committed, topics };
    const { errorCode, responses, throttleTimeMs } = await this.callBroker(leaderId, Fetch, request);
    checkKafka(errorCode, 'serve a fetch', 'Read');
    // A broker responds without partitions to a client that has exceeded its quota.
    const isThrottled = throttleTimeMs > 0;
    if (responses.length === 0 && isThrottled)
      return wanted.map(() => ({ records: null, abortedTransactions: null, isThrottled }));
    const results = indexResults(responses.map(({ topic, partitions }) => [topic, partitions]));
    return wanted.map((target) => orTransient(() => ({ ...resultFor(results, target), isThrottled })));
  }

  /** Returns the bytes of each topic at its leaders. */
  async sizes(partitions: readonly SourcePartition[]): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    for (const [leaderId, led] of Map.groupBy(partitions, ({ leaderId }) => leaderId)) {
      const topics = byTopic(led).map(([topic, all]) => ({ topic, partitions: all.map(({ partition }) => partition) }));
      const { errorCode, results } = await this.callBroker(leaderId, DescribeLogDirs, { topics });
      checkKafka(errorCode, 'describe the logs', 'Describe');
      for (const { name, partitions } of results.flatMap((each) => each.topics)) {
        const bytes = partitions.reduce((sum, each) => sum + (each.isFutureKey ? 0 : Number(each.partitionSize)), 0);
        sizes.set(name, (sizes.get(name) ?? 0) + bytes);
      }
    }
    return sizes;
  }

  async acls(): Promise<SourceAcl[]> {
    const [any, prefixed, allow, securityDisabled] = [1, 4, 3, 54];
    const { errorCode, resources } = await this.callAny(DescribeAcls, {
      resourceTypeFilter: any,
      resourceNameFilter: null,
      patternTypeFilter: any,
      principalFilter: null,
      hostFilter: null,
      operation: any,
      permissionType: any,
    });
    if (errorCode === securityDisabled) return [];
    checkKafka(errorCode, 'list the ACLs', 'Describe');
    return resources.flatMap(({ resourceType, resourceName, patternType, acls }) =>
      acls.map(({ principal, host, operation, permissionType }) => ({
        principal,
        permission: permissionType === allow ? 'allow' : 'deny',
        operation: aclOperations[operation] ?? String(operation),
        resource: `${aclResources[resourceType] ?? resourceType}:${resourceName}${patternType === prefixed ? '*' : ''}`,
        host,
        resourceType: aclResources[resourceType] ?? String(resourceType),
        resourceName,
        patternType: aclPatterns[patternType] ?? 'unknown',
      })),
    );
  }

  async #describeConfigs(
    type: keyof typeof resourceTypes,
    names: readonly string[],
  ): Promise<Map<string, SourceSetting[]>> {
    const resources = names.map((resourceName) => ({
      resourceType: resourceTypes[type],
      resourceName,
      configurationKeys: null,
    }));
    const { results } = await (type === 'broker'
      ? this.callBroker(Number(names[0]), DescribeConfigs, { resources })
      : this.callAny(DescribeConfigs, { resources }));
    return new Map(
      results.map(({ errorCode, resourceName, configs }) => {
        checkKafka(errorCode, `read the settings of ${type} ${resourceName}`, 'DescribeConfigs');
        const settings = configs.flatMap(({ name, value, configSource }): SourceSetting[] => {
          if (value === null) return [];
          if (configSource === configSources.topic) return [{ name, value, source: 'topic' }];
          return [{ name, value, source: configSource === configSources.builtIn ? 'default' : 'broker' }];
        });
        return [resourceName, settings];
      }),
    );
  }
}

function sourceTopicOf(topic: MetadataResponse['topics'][number], clusterId: string): SourceTopic {
  const name = topic.name ?? '';
  const partitions = topic.partitions.toSorted((left, right) => left.partitionIndex - right.partitionIndex);
  return {
    name,
    sourceId: topic.topicId === noUuid ? tableChecksum.crc32(Buffer.from(clusterId)).toString(16) : topic.topicId,
    isInternal: topic.isInternal,
    replicationFactor: partitions[0]?.replicaNodes.length ?? 1,
    partitions: partitions.map(({ partitionIndex, leaderId, leaderEpoch }) => ({
      topic: name,
      partition: partitionIndex,
      leaderId,
      leaderEpoch,
    })),
  };
}

function byTopic<Item extends TopicPartitionName>(items: readonly Item[]): [string, Item[]][] {
  return [...Map.groupBy(items, ({ topic }) => topic)];
}

function indexResults<Result extends { readonly partitionIndex: number }>(
  topics: readonly (readonly [string, readonly Result[]])[],
): Map<string, Result> {
  return new Map(
    topics.flatMap(([name, all]) =>
      all.map((each) => [formatTopicPartition(name, each.partitionIndex), each] as const),
    ),
  );
}

function resultFor<Result extends { readonly errorCode: number }>(
  results: ReadonlyMap<string, Result>,
  { topic, partition }: TopicPartitionName,
): Result {
  const name = formatTopicPartition(topic, partition);
  const result = results.get(name);
  checkKafka(result?.errorCode ?? errorCodes.UNKNOWN_TOPIC_OR_PARTITION, `read ${name}`, 'Read');
  return result as Result;
}

function orTransient<Result>(read: () => Result): Result | DomainError {
  try {
    return read();
  } catch (error) {
    if (isTransient(error)) return error;
    throw error;
  }
}
