/**
 * Converts the requests and responses of AdminService, and of the BrokerReplicationService calls that controllers
 * serve.
 */

import { create } from '@bufbuild/protobuf';
import { type ConfigEntry, type TopicMetadata, TopicMetadataSchema } from '@fleetmq/gen/common/metadata';
import type { TopicPartition as TopicPartitionMessage } from '@fleetmq/gen/common/types';
import type { AlterClusterConfigRequest, CreateTopicRequest } from '@fleetmq/gen/controller/admin';
import {
  compareText,
  describeClusterConfig,
  describeKafkaSettings,
  describeTopicConfig,
  importIdOf,
  type MetadataImage,
  replicationFactorOf,
} from '@fleetmq/metadata';
import { configEntryToProto, newestSchemaToProto, partitionToProto } from '@fleetmq/metadata/wire';
import { DomainError, type PartitionId, type TopicPartition } from '@fleetmq/shared';
import type { AlterConfig } from '../domain/commands.ts';
import type { CreateTopicPlan } from '../domain/planning/plan.ts';
import type { ClusterAnswer, TopicAnswer } from '../domain/view.ts';
import { assignmentFromProto, toMap, versionFromProto } from './commands.ts';

interface CallName {
  readonly requestId: string;
}

export function createTopicFromProto(request: CreateTopicRequest): Omit<CreateTopicPlan, 'topicId'> & CallName {
  const { requestId, name, partitionCount, replicationFactor, config, assignments } = request;
  return {
    requestId,
    name,
    partitionCount: partitionCount === 0 ? undefined : partitionCount,
    replicationFactor: replicationFactor === 0 ? undefined : replicationFactor,
    config: toMap(config),
    assignments: assignments.map(assignmentFromProto),
  };
}

export function topicAnswerToProto({ topic, partitions }: TopicAnswer): TopicMetadata {
  return create(TopicMetadataSchema, {
    name: topic.name,
    topicId: topic.topicId,
    partitions: partitions.map(partitionToProto),
    internal: topic.internal,
    restoring: topic.restoreId !== undefined,
    importId: importIdOf(topic) ?? '',
    schema: newestSchemaToProto(topic),
    config: Object.fromEntries(topic.config),
  });
}

/** Returns all of the topic's settings with their sources, sorted by name. */
export function topicConfigToProto(image: MetadataImage, { topic, partitions }: TopicAnswer): ConfigEntry[] {
  const replicationFactor = partitions[0] === undefined ? 0 : replicationFactorOf(partitions[0]);
  const entries = [...describeTopicConfig(topic, image.cluster, replicationFactor), ...describeKafkaSettings(topic)];
  return entries.sort((left, right) => compareText(left.name, right.name)).map(configEntryToProto);
}

/** Accepts the request of either service that has this call. */
export function clusterChangeFromProto(
  request: Pick<AlterClusterConfigRequest, 'set' | 'remove' | 'expectedVersion'>,
): Pick<AlterConfig, 'set' | 'remove' | 'expectedVersion'> {
  const { set, remove, expectedVersion } = request;
  return { set: toMap(set), remove, expectedVersion: versionFromProto(expectedVersion) };
}

/** Returns all cluster-wide settings with their sources, sorted by name. */
export function clusterConfigToProto({ cluster }: Pick<ClusterAnswer, 'cluster'>): ConfigEntry[] {
  return describeClusterConfig(cluster).map(configEntryToProto);
}

/** Throws INVALID_REQUEST if the field is missing. */
export function topicPartitionFromProto(message: TopicPartitionMessage | undefined): TopicPartition {
  if (message === undefined) throw new DomainError('INVALID_REQUEST', 'topic_partition is missing');
  return { topic: message.topic, partition: message.partition as PartitionId };
}
