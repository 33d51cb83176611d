/**
 * Metadata lookups for a broker's request handlers: resolving a partition by name, finding its leader and building the
 * error when another broker leads it. They only read the image.
 */
import {
  endpointOf,
  isInternalTopic,
  type ListenerName,
  type MetadataImage,
  type PartitionImage,
  type TopicImage,
} from '@fleetmq/metadata';
import { type BrokerId, DomainError, formatTopicPartition, isTopicName } from '@fleetmq/shared';

/** Throws INVALID_REQUEST for an invalid topic name, and TOPIC_NOT_FOUND if the topic does not exist. */
export function locateTopic(image: MetadataImage, topic: string): TopicImage {
  const found = image.topicByName(topic);
  if (found !== undefined) return found;
  if (!isTopicName(topic))
    throw new DomainError('INVALID_REQUEST', `"${topic.slice(0, 300)}" is not a valid topic name`);
  throw new DomainError('TOPIC_NOT_FOUND', `topic "${topic}" does not exist`);
}

/** Throws PARTITION_NOT_FOUND and the errors of `locateTopic`. */
export function locatePartition(image: MetadataImage, topic: string, partition: number): PartitionImage {
  const found = locateTopic(image, topic);
  const held = image.partition(found.topicId, partition);
  if (held !== undefined) return held;
  throw new DomainError(
    'PARTITION_NOT_FOUND',
    `topic "${topic}" has no partition ${partition} (partition count: ${image.partitions(found.topicId).length})`,
  );
}

/** Throws UNAUTHORIZED for an internal topic. */
export function assertChangeable(topic: string): void {
  if (!isInternalTopic(topic)) return;
  throw new DomainError('UNAUTHORIZED', `${topic} is an internal topic: clients can read it but not modify it`);
}

/** Returns `id@host:port` for the broker's listener of this kind, or an empty string if it is unknown. */
function brokerHint(image: MetadataImage, brokerId: number, listener: ListenerName): string {
  const broker = image.broker(brokerId as BrokerId);
  const endpoint = broker === undefined ? undefined : endpointOf(broker, listener);
  return endpoint === undefined ? '' : `${brokerId}@${endpoint.host}:${endpoint.port}`;
}

/** Returns NOT_LEADER with the leader's address, or NOT_AVAILABLE if the partition has no leader. */
export function notLeader(
  image: MetadataImage,
  topic: string,
  partition: PartitionImage,
  listener: ListenerName,
): DomainError {
  const name = formatTopicPartition(topic, partition.partition);
  if (partition.leaderId === 0) {
    return new DomainError('NOT_AVAILABLE', `${name} currently has no leader`, { retryAfterMs: 100 });
  }
  return new DomainError('NOT_LEADER', `broker ${partition.leaderId} leads ${name} in epoch ${partition.leaderEpoch}`, {
    leaderHint: brokerHint(image, partition.leaderId, listener),
  });
}

/** Whether this replica is considered to have every committed record. */
export function mayLead({ inSyncReplicas, eligibleReplicas = [] }: PartitionImage, localId: number): boolean {
  return inSyncReplicas.includes(localId as BrokerId) || eligibleReplicas.includes(localId as BrokerId);
}
