/** Records what an operator's reassignment or cancellation has decided, so that the planner does not undo it. */
import type { MetadataEvent, PartitionImage } from '@fleetmq/metadata';
import { requireTopic } from '../apply/apply-topics.ts';
import type { ReplicaMove } from '../commands.ts';
import type { MetadataView } from '../view.ts';
import { withServer } from './registry.ts';

/** The planner only adds replicas, so the smallest count among a topic's partitions protects all of them. */
export function recordMoves(view: MetadataView, moves: readonly ReplicaMove[]): MetadataEvent[] {
  return Array.from(
    Map.groupBy(moves, ({ topicId }) => topicId),
    ([topicId, ofTopic]): MetadataEvent => {
      const counts = view.partitions(topicId).map(({ move, replicas }) => (move?.targetReplicas ?? replicas).length);
      for (const { partition, targetReplicas } of ofTopic) counts[partition] = targetReplicas.length;
      const changesCount = ofTopic.some((each) => each.targetReplicas.length !== each.sourceReplicas.length);
      const chosen = changesCount && { chosenReplicas: smallest(counts) };
      return { kind: 'topic-changed', topic: { ...requireTopic(view, topicId), ...chosen, manuallyPlaced: true } };
    },
  );
}

/**
 * Canceling the planner's moves off a leaving server ends that removal. Canceling its other moves keeps their topics at
 * the replication factor that they had.
 */
export function recordCancellation(view: MetadataView, reverted: readonly PartitionImage[]): MetadataEvent[] {
  const registry = view.cluster.servers;
  const staying = (registry?.servers ?? []).filter(
    ({ serverId, state }) => state === 'leaving' && reverted.some(({ replicas }) => replicas.includes(serverId)),
  );
  if (registry !== undefined && staying.length > 0) {
    const servers = staying.reduce((next, server) => withServer(next, { ...server, state: 'member' }), registry);
    return [{ kind: 'cluster-changed', cluster: { ...view.cluster, servers } }];
  }
  return Array.from(
    Map.groupBy(reverted, ({ topicId }) => topicId),
    ([topicId, partitions]): MetadataEvent => {
      const chosenReplicas = smallest(partitions.map(({ replicas }) => replicas.length));
      return { kind: 'topic-changed', topic: { ...requireTopic(view, topicId), chosenReplicas } };
    },
  );
}

function smallest(counts: readonly number[]): number {
  return counts.reduce((least, count) => Math.min(least, count));
}
