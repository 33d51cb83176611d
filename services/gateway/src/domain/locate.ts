/** Looks up where to send a partition's calls: its leader's internal listener, according to the metadata. */
import { type BrokerState, endpointOf, type MetadataImage, urlOfEndpoint } from '@fleetmq/metadata';
import { DomainError, isReplaced, isTopicName, type TopicPartitionName, topicReplaced } from '@fleetmq/shared';

/** A broker and the address at which the gateway calls it. */
export interface Leader {
  readonly brokerId: number;
  /** The URL of its internal listener, as `http(s)://host:port`. */
  readonly url: string;
}

/** Keyed by the broker's immutable image. A new URL for each partition would be hashed again at each lookup. */
const leaders = new WeakMap<object, Leader>();

export type Location =
  | { readonly kind: 'leader'; readonly leader: Leader }
  /** The partition exists, but it currently has no leader, or the leader has no known address. */
  | { readonly kind: 'none' }
  /**
   * The partition does not exist. The error is TOPIC_NOT_FOUND, PARTITION_NOT_FOUND or INVALID_REQUEST, or
   * NOT_AVAILABLE before the first metadata arrives.
   */
  | { readonly kind: 'missing'; readonly error: DomainError };

/** `knownId` is the topic ID that the caller expects. If it is empty, any topic with that name matches. */
export function locate(
  image: MetadataImage,
  { topic: name, partition: number }: TopicPartitionName,
  knownId = '',
): Location {
  // The image would throw, but a batch or a stream needs a result for each partition.
  if (image.version === 0) return { kind: 'missing', error: nothingKnown() };
  const topic = image.topicByName(name);
  if (topic === undefined) return { kind: 'missing', error: missingTopic(name) };
  if (isReplaced(knownId, topic.topicId)) return { kind: 'missing', error: topicReplaced(name) };
  const partition = image.partition(topic.topicId, number);
  if (partition === undefined) {
    const text = `topic ${name} has partitions 0 to ${topic.partitionCount - 1}, not ${number}`;
    return { kind: 'missing', error: new DomainError('PARTITION_NOT_FOUND', text) };
  }
  const leader = leaderOf(image, partition.leaderId);
  return leader === undefined ? { kind: 'none' } : { kind: 'leader', leader };
}

/** Reports a partition as missing to a caller that is denied access, whether or not the partition exists. */
export function deniedLocation(error: DomainError | undefined): Location | undefined {
  return error && { kind: 'missing', error };
}

export function isKnown(image: MetadataImage, { topic, partition }: TopicPartitionName): boolean {
  if (image.version === 0) return false;
  const topicId = image.topicByName(topic)?.topicId;
  return topicId !== undefined && image.partition(topicId, partition) !== undefined;
}

/** Returns the address of a broker's internal listener, if the broker has registered one. */
export function leaderOf(image: MetadataImage, brokerId: number): Leader | undefined {
  const broker = image.broker(brokerId as Parameters<MetadataImage['broker']>[0]);
  if (broker === undefined) return undefined;
  const known = leaders.get(broker);
  if (known !== undefined) return known;
  const endpoint = endpointOf(broker, 'internal');
  if (endpoint === undefined) return undefined;
  const leader = { brokerId, url: urlOfEndpoint(endpoint) };
  leaders.set(broker, leader);
  return leader;
}

/**
 * Returns the brokers to use for requests that any broker can serve, ordered by ID. Draining brokers, which are
 * shutting down or were drained by an operator, are returned only if no broker is active.
 */
export function brokersInService(image: MetadataImage): Leader[] {
  const inState = (state: BrokerState): Leader[] =>
    image
      .brokers()
      .filter((broker) => broker.state === state)
      .map((broker) => leaderOf(image, broker.brokerId))
      .filter((leader) => leader !== undefined);
  const active = inState('active');
  return active.length > 0 ? active : inState('draining');
}

function nothingKnown(): DomainError {
  const text = 'this gateway has just started and has no metadata yet: try again';
  return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
}

function missingTopic(name: string): DomainError {
  if (isTopicName(name))
    return new DomainError('TOPIC_NOT_FOUND', `topic ${name} does not exist: check its name, or create it first`);
  const grammar = 'expected 1 to 249 characters from A-Z a-z 0-9 . _ - other than "." and ".."';
  return new DomainError('INVALID_REQUEST', `topic_partition.topic is not a valid topic name: ${grammar}`);
}
