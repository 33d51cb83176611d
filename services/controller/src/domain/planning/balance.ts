/**
 * Plans preferred leader elections. The preferred leader is the first replica in an assignment, and these are spread
 * evenly over the brokers. Failures and restarts move leadership elsewhere, and a preferred replica takes it back once
 * it is in sync and in service.
 *
 * The planner is pure: it turns metadata into commands, each conditional on the leader epoch that it was planned for.
 * It skips leaderless partitions, because the preferred replica would already lead them if it could.
 *
 * Source: Kafka's auto.leader.rebalance.enable and leader.imbalance.per.broker.percentage.
 */
import { noBroker, type PartitionImage } from '@fleetmq/metadata';
import { type BrokerId, DomainError, formatTopicPartition, type TopicPartition } from '@fleetmq/shared';
import type { ElectLeader } from '../commands.ts';
import { MinInsync } from '../min-insync.ts';
import type { MetadataView } from '../view.ts';

/** An operator's request for an election. */
export interface LeaderChoice {
  readonly topicPartition: TopicPartition;
  /** 0 selects the preferred leader. */
  readonly targetId: BrokerId;
  /** Allows an unclean election as a last resort (`unclean.ts`). Default false. */
  readonly unsafeLoseRecords?: boolean;
}

/** The outcome of a `LeaderChoice`. */
export interface ElectedLeader {
  readonly topicPartition: TopicPartition;
  readonly oldLeaderId: BrokerId;
  readonly leaderId: BrokerId;
  /** The reason why the leader did not change. */
  readonly error?: DomainError;
}

/**
 * Throws NOT_AVAILABLE for a leaderless partition. A replica that can lead is elected automatically. One that an
 * operator chooses might have lost records in an unclean shutdown, so its log must be verified first
 * (`apply-proven.ts`).
 */
export function requireLed({ leaderId }: PartitionImage, { topic, partition }: TopicPartition): void {
  if (leaderId !== noBroker) return;
  const text =
    `${formatTopicPartition(topic, partition)} has no leader: one is ` +
    'elected automatically as soon as a replica can lead';
  throw new DomainError('NOT_AVAILABLE', text);
}

/**
 * The log failures that brokers report in heartbeats. A failed replica stays in the ISR until its leader removes it.
 */
export interface FailedLogs {
  hasFailed(brokerId: BrokerId, place: Pick<PartitionImage, 'topicId' | 'partition'>): boolean;
}

export function requireElectable(now: PartitionImage, choice: LeaderChoice, logs: FailedLogs): void {
  requireLed(now, choice.topicPartition);
  requireWorkingLog(now, choice, logs);
}

/** Throws NOT_AVAILABLE if the target's log has failed. */
export function requireWorkingLog(now: PartitionImage, choice: LeaderChoice, logs: FailedLogs): void {
  const targetId = choice.targetId === noBroker ? now.replicas[0] : choice.targetId;
  if (targetId === undefined || !logs.hasFailed(targetId, now)) return;
  const name = formatTopicPartition(choice.topicPartition.topic, now.partition);
  throw new DomainError('NOT_AVAILABLE', `broker ${targetId} cannot lead ${name}: its log has failed`);
}

/** Returns the elections that can restore a preferred leader, sorted by topic name and then partition number. */
export function preferredElections(view: MetadataView): readonly ElectLeader[] {
  return view.topics().flatMap(({ topicId }) => view.partitions(topicId).flatMap((each) => electionOf(view, each)));
}

/**
 * Returns the `preferredElections` of brokers that have lost leadership of more than `percentMax` percent of their
 * preferred partitions. That share includes partitions whose leadership cannot be restored yet.
 */
export function balancingElections(view: MetadataView, percentMax: number): readonly ElectLeader[] {
  const missing = new Map<BrokerId, number>();
  for (const { topicId } of view.topics()) {
    for (const { leaderId, replicas } of view.partitions(topicId)) {
      const [preferred] = replicas;
      if (preferred !== undefined && leaderId !== preferred) missing.set(preferred, (missing.get(preferred) ?? 0) + 1);
    }
  }
  const isUneven = (brokerId: BrokerId): boolean =>
    (missing.get(brokerId) ?? 0) * 100 > percentMax * view.holding(brokerId).preferredCount;
  return preferredElections(view).filter(({ targetId }) => isUneven(targetId));
}

/** Whether the election's target could serve the partition. */
export type MayLead = (election: ElectLeader) => boolean;

/** Returns the elections that take partitions from a broker, wherever enough other in-sync replicas are fit to commit without it. */
export function handOvers(view: MetadataView, brokerId: BrokerId, mayLead: MayLead): ElectLeader[] {
  const minimum = new MinInsync(view);
  const led = view.partitionsOfBroker(brokerId).filter(({ leaderId }) => leaderId === brokerId);
  return led.flatMap((now) => {
    const { topicId, partition, leaderEpoch, inSyncReplicas } = now;
    const fit = inSyncReplicas
      .filter((id) => id !== brokerId)
      .map((targetId): ElectLeader => ({ kind: 'elect-leader', topicId, partition, targetId, leaderEpoch }))
      .filter(mayLead);
    const election = fit.find(({ targetId }) => view.broker(targetId)?.state === 'active');
    return election !== undefined && fit.length >= minimum.of(now) ? [election] : [];
  });
}

function electionOf(view: MetadataView, partition: PartitionImage): ElectLeader[] {
  const { topicId, partition: number, leaderId, leaderEpoch, replicas, inSyncReplicas } = partition;
  const [targetId] = replicas;
  if (targetId === undefined || leaderId === noBroker || leaderId === targetId) return [];
  const target = view.broker(targetId);
  if (!inSyncReplicas.includes(targetId) || target?.state !== 'active' || target.slow) return [];
  return [{ kind: 'elect-leader', topicId, partition: number, targetId, leaderEpoch }];
}
