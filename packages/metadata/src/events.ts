/**
 * Metadata change events. An event carries the complete new value of one object, so applying it is deterministic and
 * idempotent. Commands in the controllers make the decisions, and events only report them.
 *
 * `differenceOf` computes the events that lead from one snapshot to another. A watcher needs them when it receives a
 * snapshot instead of the events that it missed.
 */
import type { BrokerId, TopicId } from '@fleetmq/shared';
import { equalValues } from './equal.ts';
import { type SecurityEntry, securityKey } from './security.ts';
import type {
  BrokerImage,
  ClusterImage,
  MetadataSnapshotImage,
  PartitionImage,
  ReassignmentImage,
  TopicImage,
} from './values.ts';

export type MetadataEvent =
  | { readonly kind: 'broker-changed'; readonly broker: BrokerImage }
  | { readonly kind: 'broker-removed'; readonly brokerId: BrokerId }
  | { readonly kind: 'topic-changed'; readonly topic: TopicImage }
  /** Also removes the topic's partitions. */
  | { readonly kind: 'topic-removed'; readonly topicId: TopicId }
  | { readonly kind: 'partition-changed'; readonly partition: PartitionImage }
  | { readonly kind: 'cluster-changed'; readonly cluster: ClusterImage }
  | { readonly kind: 'reassignment-changed'; readonly reassignment: ReassignmentImage }
  | { readonly kind: 'reassignment-removed'; readonly reassignmentId: string }
  | { readonly kind: 'security-changed'; readonly entry: SecurityEntry }
  | { readonly kind: 'security-removed'; readonly key: string };

/**
 * Returns the events that turn `before` into `after`, in an order that keeps every step valid. Topics are removed
 * first, because a name may have moved to a new ID. Partitions come after their topics, and brokers are removed after
 * the partitions have changed.
 */
export function differenceOf(before: MetadataSnapshotImage, after: MetadataSnapshotImage): MetadataEvent[] {
  const events: MetadataEvent[] = [];
  if (!equalValues(before.cluster, after.cluster)) events.push({ kind: 'cluster-changed', cluster: after.cluster });

  // A recovered quorum may have lost a topic's newest partitions. No event removes a partition, so the topic is
  // replaced.
  const topicsAfter = byKey(after.topics, (topic) => topic.topicId);
  const remaining = before.topics.filter(
    ({ topicId, partitionCount }) => (topicsAfter.get(topicId)?.partitionCount ?? -1) >= partitionCount,
  );
  const remainingIds = new Set(remaining.map(({ topicId }) => topicId));
  for (const { topicId } of before.topics) {
    if (!remainingIds.has(topicId)) events.push({ kind: 'topic-removed', topicId });
  }
  for (const broker of changed(before.brokers, after.brokers, (each) => each.brokerId)) {
    events.push({ kind: 'broker-changed', broker });
  }
  for (const topic of changed(remaining, after.topics, (each) => each.topicId)) {
    events.push({ kind: 'topic-changed', topic });
  }
  const remainingPartitions = before.partitions.filter(({ topicId }) => remainingIds.has(topicId));
  for (const partition of changedPartitions(remainingPartitions, after.partitions)) {
    events.push({ kind: 'partition-changed', partition });
  }
  const brokersAfter = byKey(after.brokers, (broker) => broker.brokerId);
  for (const { brokerId } of before.brokers) {
    if (!brokersAfter.has(brokerId)) events.push({ kind: 'broker-removed', brokerId });
  }
  const reassignmentsAfter = byKey(after.reassignments, (each) => each.reassignmentId);
  for (const { reassignmentId } of before.reassignments) {
    if (!reassignmentsAfter.has(reassignmentId)) events.push({ kind: 'reassignment-removed', reassignmentId });
  }
  for (const reassignment of changed(before.reassignments, after.reassignments, (each) => each.reassignmentId)) {
    events.push({ kind: 'reassignment-changed', reassignment });
  }
  const securityAfter = byKey(after.security ?? [], securityKey);
  for (const key of (before.security ?? []).map(securityKey)) {
    if (!securityAfter.has(key)) events.push({ kind: 'security-removed', key });
  }
  for (const entry of changed(before.security ?? [], after.security ?? [], securityKey)) {
    events.push({ kind: 'security-changed', entry });
  }
  return events;
}

/** The key is unambiguous because a topic ID contains no colon. */
export function partitionKey(partition: { readonly topicId: TopicId; readonly partition: number }): string {
  return `${partition.topicId}:${partition.partition}`;
}

function byKey<Value, Key>(values: readonly Value[], keyOf: (value: Value) => Key): Map<Key, Value> {
  return new Map(values.map((value) => [keyOf(value), value]));
}

function changed<Value, Key>(
  before: readonly Value[],
  after: readonly Value[],
  keyOf: (value: Value) => Key,
): readonly Value[] {
  const known = byKey(before, keyOf);
  return after.filter((value) => !equalValues(known.get(keyOf(value)), value));
}

/** Like `changed`, but optimized for the large number of partitions. */
function changedPartitions(
  before: readonly PartitionImage[],
  after: readonly PartitionImage[],
): readonly PartitionImage[] {
  const known = new Map<TopicId, PartitionImage[]>();
  for (const partition of before) {
    const ofTopic = known.get(partition.topicId) ?? [];
    ofTopic[partition.partition] = partition;
    known.set(partition.topicId, ofTopic);
  }
  return after.filter((partition) => {
    const old = known.get(partition.topicId)?.[partition.partition];
    return old === undefined || !equalPartitions(old, partition);
  });
}

/** Compares two values of the same partition. Every field that can change must be compared here. */
function equalPartitions(left: PartitionImage, right: PartitionImage): boolean {
  return (
    left.leaderId === right.leaderId &&
    left.leaderEpoch === right.leaderEpoch &&
    left.partitionEpoch === right.partitionEpoch &&
    equalIds(left.replicas, right.replicas) &&
    equalIds(left.inSyncReplicas, right.inSyncReplicas) &&
    equalValues(left.eligibleReplicas, right.eligibleReplicas) &&
    equalValues(left.uncleanElection, right.uncleanElection) &&
    equalValues(left.remote, right.remote) &&
    equalValues(left.move, right.move)
  );
}

function equalIds(left: readonly BrokerId[], right: readonly BrokerId[]): boolean {
  if (left === right) return true;
  if (left.length !== right.length) return false;
  for (let position = 0; position < left.length; position++) if (left[position] !== right[position]) return false;
  return true;
}
