/**
 * Unclean leader election (P11). When all of a partition's in-sync and eligible replicas are down or corrupt, it
 * continues with another replica's log and loses whatever that log lacks. No setting triggers this: an operator must
 * name the partition and the broker. The election is recorded in the metadata, which tells the other replicas that
 * their logs belong to an abandoned history.
 *
 * Source: KIP-460 (election type UNCLEAN).
 */
import { noBroker, type PartitionImage } from '@fleetmq/metadata';
import { type BrokerId, DomainError, formatTopicPartition } from '@fleetmq/shared';
import { statesOf } from './apply/apply-brokers.ts';
import { requirePartition, requirePartitionEpoch } from './apply/apply-partitions.ts';
import { possibleLeaders } from './apply/apply-proven.ts';
import type { ElectUnclean } from './commands.ts';
import { changePartition } from './elect.ts';
import { arrived, eventsOfChange } from './moves.ts';
import { type FailedLogs, type LeaderChoice, requireWorkingLog } from './planning/balance.ts';
import type { Applied, ApplyContext, MetadataView } from './view.ts';

/**
 * Returns undefined if an unclean election was not requested or is not needed, in which case an ordinary election
 * applies. Throws INVALID_REQUEST, NOT_AVAILABLE or UNSUPPORTED_VERSION.
 */
export function planUnclean(
  view: MetadataView,
  now: PartitionImage,
  choice: LeaderChoice,
  logs: FailedLogs,
): ElectUnclean | undefined {
  const { targetId, topicPartition, unsafeLoseRecords = false } = choice;
  if (!unsafeLoseRecords) return undefined;
  if (targetId === noBroker) {
    throw new DomainError('INVALID_REQUEST', 'an unclean election must name the broker whose log to keep');
  }
  const couldLead = (brokerId: BrokerId): boolean => isInService(view, brokerId) && !logs.hasFailed(brokerId, now);
  const complete = possibleLeaders(now);
  if (complete.includes(targetId) || complete.some(couldLead)) return undefined;
  // An unclean election closes the other logs even though they are intact. One of them may be elected next if the
  // chosen leader never served.
  if (now.uncleanElection === undefined) requireWorkingLog(now, { targetId, topicPartition }, logs);
  const { topicId, partition, partitionEpoch } = now;
  return { kind: 'elect-unclean', topicId, partition, targetId, partitionEpoch };
}

export function applyElectUnclean(
  view: MetadataView,
  command: ElectUnclean,
  { timestampMs }: ApplyContext,
): Applied<PartitionImage> {
  const { targetId: leaderId } = command;
  const { topic, partition } = requirePartition(view, command.topicId, command.partition);
  const name = formatTopicPartition(topic.name, partition.partition);
  requirePartitionEpoch(partition, command.partitionEpoch, name);
  if (topic.internal) {
    throw new DomainError(
      'INVALID_REQUEST',
      `${name} does not allow unclean elections, because its coordinator would reissue epochs`,
    );
  }
  if (!partition.replicas.includes(leaderId)) {
    throw new DomainError('INVALID_REQUEST', `broker ${leaderId} is not a replica of ${name}`);
  }
  if (!isInService(view, leaderId)) {
    throw new DomainError('NOT_AVAILABLE', `broker ${leaderId} cannot lead ${name}: it is not in service`);
  }
  const elected = changePartition(partition, { leaderId, inSyncReplicas: [leaderId], eligibleReplicas: [] });
  const uncleanElection = { leaderId, leaderEpoch: elected.leaderEpoch };
  const result = arrived({ ...elected, uncleanElection }, statesOf(view));
  return { events: eventsOfChange(view, partition, result, timestampMs), result };
}

function isInService(view: MetadataView, brokerId: BrokerId): boolean {
  const state = view.broker(brokerId)?.state;
  return state === 'active' || state === 'draining';
}
