/**
 * Converts image values to the messages that clients see (`common/metadata.proto`). Also holds small conversions that
 * all services share.
 */

import { create } from '@bufbuild/protobuf';
import { type Duration, DurationSchema } from '@bufbuild/protobuf/wkt';
import {
  type BrokerMetadata,
  BrokerMetadataSchema,
  type ConfigEntry,
  ConfigEntrySchema,
  ConfigSource,
  type TopicMetadata,
  TopicMetadataSchema,
} from '@fleetmq/gen/common/metadata';
import type { ApiVersion } from '@fleetmq/gen/common/types';
import {
  assertMajor,
  type BrokerImage,
  effectiveTopicConfig,
  endpointOf,
  importIdOf,
  isQueue,
  type ListenerName,
  type MetadataImage,
  type PartitionImage,
  type TopicConfigEntry,
  type TopicImage,
} from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { newestSchemaToProto } from './schemas.ts';
import { brokerStateToProto, endpointToProto, partitionToProto } from './values.ts';

/** Throws UNSUPPORTED_VERSION for a major version above ours. An absent version, or a major of 0, means 1.0.0. */
export function checkVersion(version: Pick<ApiVersion, 'major'> | undefined): void {
  assertMajor(version?.major ?? 0);
}

export function topicToProto(image: MetadataImage, topic: TopicImage): TopicMetadata {
  const config = effectiveTopicConfig(topic, image.cluster, 1);
  const { maxMessageBytes, compacts, deletes, deleteRetentionMs } = config;
  return create(TopicMetadataSchema, {
    name: topic.name,
    topicId: topic.topicId,
    partitions: image.partitions(topic.topicId).map(partitionToProto),
    internal: topic.internal,
    restoring: topic.restoreId !== undefined,
    importId: importIdOf(topic) ?? '',
    schema: newestSchemaToProto(topic),
    config: Object.fromEntries(topic.config),
    maxMessageBytes,
    cleanupPolicy: [...(compacts ? ['compact'] : []), ...(deletes ? ['delete'] : [])].join(','),
    deleteRetentionMs: BigInt(deleteRetentionMs),
    hasManyHeaders: config.mayHaveLargeRecords === true,
    hasJobOptions: isQueue(topic),
    hasJobUpdates: isQueue(topic),
  });
}

/** Converts a broker, exposing only the given listener's endpoint. It has no endpoint if it lacks that listener. */
export function brokerToProto(broker: BrokerImage, listener: ListenerName): BrokerMetadata {
  const endpoint = endpointOf(broker, listener);
  return create(BrokerMetadataSchema, {
    broker: { id: String(broker.brokerId), rackId: broker.rackId },
    endpoints: endpoint === undefined ? [] : [endpointToProto(endpoint)],
    brokerEpoch: BigInt(broker.brokerEpoch),
    state: brokerStateToProto(broker.state),
    incarnationId: broker.incarnationId,
  });
}

/** Returns the partition leader's `id@host:port` on this listener, or undefined if no leader is reachable on it. */
export function leaderHintOf(
  image: MetadataImage,
  partition: PartitionImage,
  listener: ListenerName,
): string | undefined {
  const broker = image.broker(partition.leaderId);
  const endpoint = broker === undefined ? undefined : endpointOf(broker, listener);
  return endpoint === undefined ? undefined : `${partition.leaderId}@${endpoint.host}:${endpoint.port}`;
}

const sources: Readonly<Record<TopicConfigEntry['source'], ConfigSource>> = {
  default: ConfigSource.DEFAULT,
  cluster: ConfigSource.CLUSTER,
  topic: ConfigSource.TOPIC,
};

export function configEntryToProto(entry: TopicConfigEntry<string>): ConfigEntry {
  return create(ConfigEntrySchema, { ...entry, source: sources[entry.source] });
}

/** Converts a non-negative number of milliseconds to a Duration. */
export function durationToProto(durationMs: number): Duration {
  const seconds = Math.floor(durationMs / 1_000);
  const nanos = Math.floor((durationMs - seconds * 1_000) * 1_000_000);
  return create(DurationSchema, { seconds: BigInt(seconds), nanos });
}

/** Converts a Duration to milliseconds, or to undefined if it is absent. Throws INVALID_REQUEST if it is negative. */
export function durationFromProto(duration: Duration | undefined, what: string): number | undefined {
  if (duration === undefined) return undefined;
  const durationMs = Number(duration.seconds) * 1_000 + duration.nanos / 1_000_000;
  if (durationMs < 0) throw new DomainError('INVALID_REQUEST', `${what} of ${durationMs} ms is negative`);
  return durationMs;
}
