/**
 * Applies the single-partition commands: a leader's ISR change, a leadership transfer and a log failure.
 *
 * The first two are compare-and-set, so a request from a leader that was deposed, restarted or overtaken by another
 * change is rejected and has no effect (KIP-497). A broker joins the ISR only if it is active and still has the
 * registration that the leader saw (KIP-841, KIP-903). Leaders come only from the ISR. The ISR change that adds the
 * last target replica of a reassignment also completes that reassignment.
 */
import { mayJoinIsr, type PartitionImage, type TopicImage } from '@fleetmq/metadata';
import { DomainError, formatTopicPartition, type PartitionEpoch, type TopicId } from '@fleetmq/shared';
import type { ChangeIsr, ElectLeader, FailReplica } from '../commands.ts';
import { changePartition, withFailedLog } from '../elect.ts';
import { arrived, eventsOfChange } from '../moves.ts';
import type { Applied, ApplyContext, MetadataView } from '../view.ts';
import { brokerStatesOf, requireLife, statesOf } from './apply-brokers.ts';
import { requireTopic } from './apply-topics.ts';

export function applyChangeIsr(
  view: MetadataView,
  command: ChangeIsr,
  { timestampMs }: ApplyContext,
): Applied<PartitionImage> {
  const { topic, partition } = requirePartition(view, command.topicId, command.partition);
  const name = formatTopicPartition(topic.name, partition.partition);
  requireLife(view, command);
  if (command.leaderEpoch !== partition.leaderEpoch) {
    throw new DomainError(
      'STALE_EPOCH',
      `${name} has leader epoch ${partition.leaderEpoch}, not ${command.leaderEpoch}`,
    );
  }
  if (command.brokerId !== partition.leaderId) {
    throw new DomainError('NOT_LEADER', `${name} is led by broker ${partition.leaderId}, not ${command.brokerId}`);
  }
  requirePartitionEpoch(partition, command.partitionEpoch, name);
  checkMembers(view, command, partition, name);
  const inSyncReplicas = command.inSyncReplicas.map(({ brokerId }) => brokerId);
  const next = voided(partition, changePartition(partition, { inSyncReplicas }));
  const result = arrived(next, statesOf(view));
  return { events: eventsOfChange(view, partition, result, timestampMs), result };
}

/**
 * A request for the current ISR still increments the partition epoch, so the leader's earlier proposals that are in
 * flight fail their comparison. The leader can then safely stop counting a replica that it once proposed.
 */
function voided(before: PartitionImage, after: PartitionImage): PartitionImage {
  return after === before ? { ...before, partitionEpoch: (before.partitionEpoch + 1) as PartitionEpoch } : after;
}

export function applyElectLeader(view: MetadataView, command: ElectLeader): Applied<PartitionImage> {
  const { topic, partition } = requirePartition(view, command.topicId, command.partition);
  const name = formatTopicPartition(topic.name, partition.partition);
  if (command.leaderEpoch !== undefined && command.leaderEpoch !== partition.leaderEpoch) {
    throw new DomainError(
      'STALE_EPOCH',
      `${name} has leader epoch ${partition.leaderEpoch}, not ${command.leaderEpoch}`,
    );
  }
  const target = command.targetId === 0 ? partition.replicas[0] : command.targetId;
  if (target === undefined || !partition.replicas.includes(target)) {
    throw new DomainError('INVALID_REQUEST', `broker ${target} is not a replica of ${name}`);
  }
  if (target === partition.leaderId) return { events: [], result: partition };
  const state = view.broker(target)?.state;
  if (!partition.inSyncReplicas.includes(target) || state !== 'active') {
    const why = partition.inSyncReplicas.includes(target) ? `is ${state ?? 'not registered'}` : 'is not in sync';
    throw new DomainError('NOT_AVAILABLE', `broker ${target} cannot lead ${name}: it ${why}`);
  }
  const result = changePartition(partition, { leaderId: target });
  return { events: [{ kind: 'partition-changed', partition: result }], result };
}

export function applyFailReplica(
  view: MetadataView,
  command: FailReplica,
  { timestampMs }: ApplyContext,
): Applied<undefined> {
  const { partition } = requirePartition(view, command.topicId, command.partition);
  requireLife(view, command);
  const brokers = brokerStatesOf(view);
  const next = arrived(withFailedLog(partition, command, brokers), brokers.stateOf);
  if (next === partition) return { events: [], result: undefined };
  return { events: eventsOfChange(view, partition, next, timestampMs), result: undefined };
}

/** Throws STALE_EPOCH unless the partition has the expected epoch. */
export function requirePartitionEpoch(
  { partitionEpoch }: PartitionImage,
  expected: PartitionEpoch,
  name: string,
): void {
  if (partitionEpoch === expected) return;
  throw new DomainError('STALE_EPOCH', `${name} has partition epoch ${partitionEpoch}, not ${expected}`);
}

/** Throws TOPIC_NOT_FOUND or PARTITION_NOT_FOUND. */
export function requirePartition(
  view: MetadataView,
  topicId: TopicId,
  number: number,
): { readonly topic: TopicImage; readonly partition: PartitionImage } {
  const topic = requireTopic(view, topicId);
  const partition = view.partition(topicId, number);
  if (partition === undefined) {
    throw new DomainError(
      'PARTITION_NOT_FOUND',
      `topic ${topic.name} has partitions 0 to ${topic.partitionCount - 1}, not ${number}`,
    );
  }
  return { topic, partition };
}

function checkMembers(view: MetadataView, command: ChangeIsr, partition: PartitionImage, name: string): void {
  const ids = command.inSyncReplicas.map(({ brokerId }) => brokerId);
  if (new Set(ids).size !== ids.length) {
    throw new DomainError('INVALID_REQUEST', `the new ISR of ${name} lists a broker twice: ${ids.join(', ')}`);
  }
  if (!ids.includes(command.brokerId)) {
    throw new DomainError(
      'INVALID_REQUEST',
      `the new ISR of ${name} does not include its leader, broker ${command.brokerId}`,
    );
  }
  for (const member of command.inSyncReplicas) {
    if (!partition.replicas.includes(member.brokerId)) {
      throw new DomainError('INVALID_REQUEST', `broker ${member.brokerId} is not a replica of ${name}`);
    }
    const broker = requireLife(view, member);
    if (!mayJoinIsr(broker) && !partition.inSyncReplicas.includes(member.brokerId)) {
      throw new DomainError(
        'NOT_AVAILABLE',
        `broker ${member.brokerId} is ${broker.state} and cannot join the ISR of ${name}`,
      );
    }
  }
}
