/**
 * Spreads preferred leaders over the servers by reordering replicas, which copies nothing. It evens out each topic first,
 * because one topic may carry most of the traffic, and then the cluster.
 *
 * Every move narrows a gap within a topic, or keeps those and narrows a gap in the cluster, so the moves come to an end.
 */
import type { PartitionImage } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import type { ReplicaMove } from '../commands.ts';
import { batchPartitionsMax, moveOf } from './plan-replicas.ts';
import { obstacleOf, type Situation, serversIn } from './situation.ts';

/** How many partitions have this server as their preferred leader. */
interface Share {
  readonly id: BrokerId;
  inCluster: number;
  inTopic: number;
}

export function planLeaders(situation: Situation): readonly ReplicaMove[] {
  const { view, registry } = situation;
  if (!registry.hasGrown) return [];
  const shares = serversIn(situation, 'member')
    .filter((id) => obstacleOf(situation, id) === undefined && view.broker(id)?.slow === undefined)
    .map((id): Share => ({ id, inCluster: view.holding(id).preferredCount, inTopic: 0 }));
  const moves: ReplicaMove[] = [];
  for (const topic of view.topics().filter((each) => !each.manuallyPlaced && each.restoreId === undefined)) {
    const partitions = view.partitions(topic.topicId);
    for (const share of shares) share.inTopic = partitions.filter(({ replicas }) => replicas[0] === share.id).length;
    for (const partition of partitions) {
      const move = reorder(situation, partition, shares);
      if (move !== undefined) moves.push(move);
      if (moves.length === batchPartitionsMax) return moves;
    }
  }
  return moves;
}

/** Returns a move if one improves the balance, and counts it in `shares`. */
function reorder({ mayLead }: Situation, partition: PartitionImage, shares: readonly Share[]): ReplicaMove | undefined {
  const { replicas, inSyncReplicas, move } = partition;
  const from = shares.find(({ id }) => id === replicas[0]);
  if (from === undefined || move !== undefined || inSyncReplicas.length < replicas.length) return undefined;
  const [to] = shares
    .filter((each) => replicas.includes(each.id) && narrowsGap(from, each) && mayLead(each.id, partition))
    .sort((left, right) => left.inTopic - right.inTopic || left.inCluster - right.inCluster);
  if (to === undefined) return undefined;
  from.inTopic--;
  from.inCluster--;
  to.inTopic++;
  to.inCluster++;
  return moveOf(partition, [to.id, ...replicas.filter((id) => id !== to.id)]);
}

function narrowsGap(from: Share, to: Share): boolean {
  const gap = from.inTopic - to.inTopic;
  return gap > 1 || (gap === 1 && from.inCluster - to.inCluster > 1);
}
