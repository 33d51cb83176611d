/**
 * Builds MetadataService responses from the image, so that brokers and gateways serve the same ones. Names and page
 * parameters are validated here. The caller waits for a metadata version and supplies the access rules.
 *
 * A topic or partition that does not exist is reported by an error code in the response body. A request that is
 * malformed as a whole causes an exception.
 */

import { create } from '@bufbuild/protobuf';
import {
  type GetBrokerListResponse,
  GetBrokerListResponseSchema,
  type GetClusterMetadataResponse,
  GetClusterMetadataResponseSchema,
  type GetPartitionLeaderRequest,
  type GetPartitionLeaderResponse,
  GetPartitionLeaderResponseSchema,
  type GetSchemaRequest,
  type GetSchemaResponse,
  GetSchemaResponseSchema,
  type GetTopicMetadataRequest,
  type GetTopicMetadataResponse,
  GetTopicMetadataResponseSchema,
  type ListTopicsRequest,
  type ListTopicsResponse,
  ListTopicsResponseSchema,
  type TopicMetadataResult,
  TopicMetadataResultSchema,
  TopicSummarySchema,
} from '@fleetmq/gen/client/metadata';
import type { ErrorCode } from '@fleetmq/gen/common/errors';
import type { BrokerMetadata } from '@fleetmq/gen/common/metadata';
import {
  apiVersion,
  authorityOf,
  endpointOf,
  importIdOf,
  type ListenerName,
  type MetadataImage,
  requireSchema,
  type TopicImage,
} from '@fleetmq/metadata';
import { DomainError, type ErrorName, isTopicName, toResultError } from '@fleetmq/shared';
import { brokerToProto, durationToProto, topicToProto } from './common.ts';
import { newestSchemaToProto, schemaSummaryToProto, schemaToProto } from './schemas.ts';
import { partitionToProto } from './values.ts';

/** The maximum number of topic names in one GetTopicMetadata request. */
const namesMax = 1_000;
/** The maximum number of topics in a response to a request for all topics, and in a page of ListTopics. */
const topicsMax = 10_000;
const pageSizeDefault = 1_000;

/** Which topics the caller may know about. */
export interface TopicAccess {
  /** Whether the topic appears in listings. */
  isVisible(topic: string): boolean;
  /** Returns the error for a topic that the caller has named but may not see, whether or not the topic exists. */
  denial(topic: string): DomainError | undefined;
}

const allTopics: TopicAccess = { isVisible: () => true, denial: () => undefined };

export function topicMetadataAnswer(
  image: MetadataImage,
  request: GetTopicMetadataRequest,
  listener: ListenerName,
  access = allTopics,
): GetTopicMetadataResponse {
  const { topics: names } = request;
  if (names.length > namesMax) {
    throw new DomainError('INVALID_REQUEST', `${names.length} topics are asked for, ${namesMax} can be`);
  }
  // Remove duplicates, so that a short request cannot get a huge response by repeating one large topic.
  const visible = names.length > 0 ? new Set(names) : firstNames(image, access);
  return create(GetTopicMetadataResponseSchema, {
    topics: [...visible].map((name) => topicResult(image, name, access)),
    brokers: brokersOf(image, listener),
    metadataVersion: BigInt(image.version),
    clusterId: image.cluster.clusterId,
  });
}

function firstNames(image: MetadataImage, access: TopicAccess): readonly string[] {
  const visible = image.topics().filter((topic) => !topic.internal && access.isVisible(topic.name));
  return visible.slice(0, topicsMax).map((topic) => topic.name);
}

function topicResult(image: MetadataImage, name: string, access: TopicAccess): TopicMetadataResult {
  const denial = access.denial(name);
  if (denial !== undefined) return create(TopicMetadataResultSchema, { name, ...inBand(denial.code, denial.message) });
  const topic = image.topicByName(name);
  if (topic !== undefined) return create(TopicMetadataResultSchema, { name, topic: topicToProto(image, topic) });
  return create(TopicMetadataResultSchema, { name, ...missingTopic(name) });
}

/** Returns a page of topics sorted by name. The page size is capped at `topicsMax`. */
export function listTopicsAnswer(
  image: MetadataImage,
  request: ListTopicsRequest,
  access = allTopics,
): ListTopicsResponse {
  const pageSize = Math.min(topicsMax, request.pageSize === 0 ? pageSizeDefault : request.pageSize);
  const after = nameOfToken(request.pageToken);
  const topics = image.topics();
  const page: TopicImage[] = [];
  let hasMore = false;
  for (let index = firstIndex(topics, after, request.prefix); index < topics.length; index++) {
    const topic = topics[index] as TopicImage;
    if (!topic.name.startsWith(request.prefix)) break;
    if ((topic.internal && !request.includeInternal) || !access.isVisible(topic.name)) continue;
    hasMore = page.length === pageSize;
    if (hasMore) break;
    page.push(topic);
  }
  return create(ListTopicsResponseSchema, {
    topics: page.map((topic) =>
      create(TopicSummarySchema, {
        name: topic.name,
        topicId: topic.topicId,
        partitionCount: topic.partitionCount,
        replicationFactor: image.replicationFactor(topic.topicId),
        internal: topic.internal,
        schema: newestSchemaToProto(topic),
        importId: importIdOf(topic) ?? '',
      }),
    ),
    nextPageToken: hasMore ? `${tokenPrefix}${page.at(-1)?.name}` : '',
    metadataVersion: BigInt(image.version),
  });
}

const tokenPrefix = '1.';

/** Returns the last name of the previous page. Names are URL-safe, so a token is a version prefix plus the name. */
function nameOfToken(token: string): string {
  if (token === '') return '';
  const name = token.slice(tokenPrefix.length);
  if (!token.startsWith(tokenPrefix) || !isTopicName(name)) {
    throw new DomainError('INVALID_REQUEST', 'page_token does not come from an answer of this call');
  }
  return name;
}

/**
 * Returns the index of the first topic whose name sorts after `after` and not before `prefix`. It uses binary search,
 * so the topics must be sorted by name.
 */
function firstIndex(topics: readonly TopicImage[], after: string, prefix: string): number {
  let low = 0;
  let high = topics.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const { name } = topics[middle] as TopicImage;
    if (name <= after || name < prefix) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function brokerListAnswer(image: MetadataImage, listener: ListenerName): GetBrokerListResponse {
  return create(GetBrokerListResponseSchema, {
    brokers: brokersOf(image, listener),
    metadataVersion: BigInt(image.version),
  });
}

export function partitionLeaderAnswer(
  image: MetadataImage,
  request: GetPartitionLeaderRequest,
  listener: ListenerName,
  access = allTopics,
): GetPartitionLeaderResponse {
  const { topicPartition } = request;
  const metadataVersion = BigInt(image.version);
  if (topicPartition === undefined) {
    // The error is in band because this request had no fields in the first contract, whose clients must still work.
    const missing = inBand('INVALID_REQUEST', 'topic_partition is missing: name a topic and a partition');
    return create(GetPartitionLeaderResponseSchema, { ...missing, metadataVersion });
  }
  const denial = access.denial(topicPartition.topic);
  if (denial !== undefined) {
    return create(GetPartitionLeaderResponseSchema, { ...inBand(denial.code, denial.message), metadataVersion });
  }
  const topic = image.topicByName(topicPartition.topic);
  if (topic === undefined) {
    return create(GetPartitionLeaderResponseSchema, { ...missingTopic(topicPartition.topic), metadataVersion });
  }
  const partition = image.partition(topic.topicId, topicPartition.partition);
  if (partition === undefined) {
    const text = `topic ${topic.name} has partitions 0 to ${topic.partitionCount - 1}, not ${topicPartition.partition}`;
    return create(GetPartitionLeaderResponseSchema, { ...inBand('PARTITION_NOT_FOUND', text), metadataVersion });
  }
  const found = { partition: partitionToProto(partition), metadataVersion };
  const broker = image.broker(partition.leaderId);
  if (broker === undefined || endpointOf(broker, listener) === undefined) {
    const text = `partition ${partition.partition} of ${topic.name} has no leader at the moment: try again`;
    return create(GetPartitionLeaderResponseSchema, { ...inBand('NOT_AVAILABLE', text), ...found });
  }
  return create(GetPartitionLeaderResponseSchema, { leader: brokerToProto(broker, listener), ...found });
}

/** Throws TOPIC_NOT_FOUND or SCHEMA_NOT_FOUND. */
export function schemaAnswer(image: MetadataImage, { name, schemaVersion }: GetSchemaRequest): GetSchemaResponse {
  const topic = image.topicByName(name);
  if (topic === undefined) throw new DomainError('TOPIC_NOT_FOUND', `there is no topic ${name.slice(0, 260)}`);
  return create(GetSchemaResponseSchema, {
    schema: schemaToProto(requireSchema(topic, schemaVersion)),
    versions: topic.schemas?.map(schemaSummaryToProto) ?? [],
  });
}

/** What a GetClusterMetadata response needs besides the image. */
export interface ClusterAnswerContext {
  readonly listener: ListenerName;
  readonly controllers: readonly { readonly controllerId: number; readonly host: string; readonly port: number }[];
  /** 0 if the leader is unknown. */
  readonly controllerLeaderId: number;
  readonly securityMode: string;
  readonly serverVersion: string;
  /** The time since the server last received a message from a controller. */
  readonly ageMs: number;
}

export function clusterMetadataAnswer(image: MetadataImage, context: ClusterAnswerContext): GetClusterMetadataResponse {
  const showsAddress = context.listener === 'internal';
  return create(GetClusterMetadataResponseSchema, {
    clusterId: image.cluster.clusterId,
    brokers: brokersOf(image, context.listener),
    controllers: context.controllers.map(({ controllerId, host, port }) => ({
      controllerId,
      leader: controllerId === context.controllerLeaderId,
      ...(showsAddress ? { host, port } : {}),
    })),
    securityMode: context.securityMode,
    metadataVersion: BigInt(image.version),
    metadataAge: durationToProto(context.ageMs),
    apiVersion,
    serverVersion: context.serverVersion,
    gateways: gatewaysOf(image),
  });
}

function gatewaysOf({ cluster }: MetadataImage): string[] {
  const members = cluster.servers?.servers.filter(({ state }) => state === 'member') ?? [];
  return members.map(authorityOf);
}

function brokersOf(image: MetadataImage, listener: ListenerName): BrokerMetadata[] {
  return image.brokers().map((broker) => brokerToProto(broker, listener));
}

interface InBandError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
}

/** Returns the two fields that report an error in a response body. */
export function inBand(code: ErrorName, message: string): InBandError {
  return toResultError({ code, message }) as InBandError;
}

/** Returns the error for a missing topic: TOPIC_NOT_FOUND, or INVALID_REQUEST if the name is invalid. */
function missingTopic(name: string): InBandError {
  if (isTopicName(name)) return inBand('TOPIC_NOT_FOUND', `there is no topic ${name}`);
  return inBand('INVALID_REQUEST', 'a topic name is 1 to 249 characters of A-Z a-z 0-9 . _ - and neither "." nor ".."');
}
