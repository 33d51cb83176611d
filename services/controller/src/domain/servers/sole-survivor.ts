/**
 * Makes one server a cluster of its own after most others are permanently lost. It becomes the only replica of each partition that it has,
 * whatever its log lacks, and the planner then removes the other servers. A partition that it does not have stays offline, because an
 * empty one would hide the loss.
 */
import { type MetadataEvent, noBroker, type PartitionImage } from '@fleetmq/metadata';
import { type BrokerId, DomainError } from '@fleetmq/shared';
import { possibleLeaders } from '../apply/apply-proven.ts';
import { changePartition } from '../elect.ts';
import type { MetadataView } from '../view.ts';
import { replicasMinOf } from './plan-replicas.ts';
import { revised } from './registry.ts';

/** Each list has the names of topics. */
export interface SurvivalPlan {
  readonly events: readonly MetadataEvent[];
  /** The survivor was not in sync, by its own metadata. */
  readonly behind: readonly string[];
  /** The survivor has no replica of some partition. */
  readonly lost: readonly string[];
  /** Their own min.insync.replicas needs more servers. */
  readonly readOnly: readonly string[];
}

/** Throws INVALID_CONFIG if the server has nothing to recover. */
export function planSurvival(view: MetadataView, survivorId: BrokerId): SurvivalPlan {
  const registry = view.cluster.servers;
  if (registry === undefined)
    throw refusal('this server has never been part of a cluster: start it without that setting');
  if (view.partitionCount > 0 && view.holding(survivorId).replicaCount === 0)
    throw refusal(`server ${survivorId} has no replicas: recover another server, or restore the backup`);
  const servers = registry.servers.map((each) => ({
    ...each,
    state: each.serverId === survivorId ? ('member' as const) : ('leaving' as const),
  }));
  const cluster = { ...view.cluster, servers: revised(registry, { servers, invitations: [], hasGrown: false }) };
  const events: MetadataEvent[] = [{ kind: 'cluster-changed', cluster }];
  for (const { stopping: _, ...broker } of view.brokers())
    events.push({ kind: 'broker-changed', broker: { ...broker, state: 'fenced' } });
  for (const { topicId } of view.topics()) {
    for (const each of view.partitions(topicId))
      events.push({ kind: 'partition-changed', partition: onSurvivor(each, survivorId) });
  }
  for (const { reassignmentId } of view.reassignments()) events.push({ kind: 'reassignment-removed', reassignmentId });

  const topicsWith = (test: (partition: PartitionImage) => boolean): string[] =>
    view.topics().flatMap(({ topicId, name }) => (view.partitions(topicId).some(test) ? name : []));
  return {
    events,
    behind: topicsWith((each) => each.replicas.includes(survivorId) && !possibleLeaders(each).includes(survivorId)),
    lost: topicsWith(({ replicas }) => !replicas.includes(survivorId)),
    readOnly: view.topics().flatMap((topic) => (replicasMinOf(topic) > 1 ? topic.name : [])),
  };
}

/** The survivor is elected as after any restart, once its broker has opened the log. */
function onSurvivor(partition: PartitionImage, survivorId: BrokerId): PartitionImage {
  const stopped = { leaderId: noBroker, move: 'none' } as const;
  if (!partition.replicas.includes(survivorId)) return changePartition(partition, stopped);
  const replicas = [survivorId];
  return changePartition(partition, { ...stopped, replicas, inSyncReplicas: replicas, eligibleReplicas: [] });
}

function refusal(text: string): DomainError {
  return new DomainError('INVALID_CONFIG', `quorum.recover: ${text}`);
}
