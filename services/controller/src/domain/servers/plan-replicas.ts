/**
 * Chooses the next batch of partitions to take off leaving servers, or to raise to their wanted number of replicas.
 *
 * A partition gets all its missing replicas in one move, or none. With one replica it needs one server to accept a write,
 * and with three it needs any two, but with two it would need both. Only a leaving server ever loses a replica.
 */
import { noBroker, type PartitionImage, type TopicImage } from '@fleetmq/metadata';
import { type BrokerId, formatTopicPartition } from '@fleetmq/shared';
import type { Assignment, ReplicaMove } from '../commands.ts';
import { defaultPlanLimits } from '../planning/plan.ts';
import type { MetadataView } from '../view.ts';
import { soleServerOf } from './registry.ts';
import { describeDown, isBrokerUp, obstacleOf, type Situation, serversIn } from './situation.ts';

export const batchPartitionsMax = 64;
const { replicationFactorDefault } = defaultPlanLimits;

export interface ReplicaPlan {
  readonly moves: readonly ReplicaMove[];
  /** The partitions that still need a move, including those that are moving or cannot move now. */
  readonly pendingCount: number;
  /** Why the first partition that cannot move now has to wait. */
  readonly obstacle: string | undefined;
}

export function planReplicas(situation: Situation): ReplicaPlan {
  const { view } = situation;
  const chooser = new ReplicaChooser(situation);
  const topics = view.topics().toSorted((left, right) => Number(right.internal) - Number(left.internal));
  const pending = topics.flatMap((topic) =>
    view
      .partitions(topic.topicId)
      .filter((each) => chooser.needsMove(topic, each))
      .map((partition) => ({ topic, partition })),
  );
  const moves: ReplicaMove[] = [];
  let obstacle: string | undefined;
  let hasInternal = false;
  for (const { topic, partition } of pending) {
    // Internal topics do not share their throttle with others, because every group, transaction and queue needs them.
    if (moves.length === batchPartitionsMax || (hasInternal && !topic.internal)) break;
    const target = chooser.choose(topic, partition);
    if (typeof target === 'string') {
      obstacle ??= target;
      continue;
    }
    moves.push(moveOf(partition, target));
    hasInternal = topic.internal;
  }
  return { moves, pendingCount: pending.length, obstacle };
}

export function moveOf({ topicId, partition, replicas }: PartitionImage, targetReplicas: Assignment): ReplicaMove {
  return { topicId, partition, sourceReplicas: replicas, targetReplicas };
}

/** Returns the topics that have fewer than three replicas, and that the planner will not raise to three. */
export function topicsLeftAlone(view: MetadataView): { readonly topic: string; readonly reason: string }[] {
  return view.topics().flatMap(({ topicId, name, restoreId, chosenReplicas = replicationFactorDefault }) => {
    if (view.partitions(topicId).every(({ replicas }) => replicas.length >= replicationFactorDefault)) return [];
    if (chosenReplicas < replicationFactorDefault) {
      const advice = `run "fleetmq partition move ${name} --replication-factor ${replicationFactorDefault}"`;
      return {
        topic: name,
        reason: `its replication factor of ${chosenReplicas} was chosen explicitly: to raise it, ${advice}`,
      };
    }
    return restoreId === undefined
      ? []
      : { topic: name, reason: 'it gets more replicas when its restore or import has finished' };
  });
}

/** A topic's own min.insync.replicas is not lowered with its replication factor, as the cluster's default is. */
export function replicasMinOf({ config }: TopicImage): number {
  return Number(config.get('min.insync.replicas') ?? 1);
}

class ReplicaChooser {
  readonly #situation: Situation;
  readonly #members: readonly BrokerId[];
  readonly #leaving: readonly BrokerId[];
  /** The replicas that this batch adds to each server. */
  readonly #added = new Map<BrokerId, number>();

  constructor(situation: Situation) {
    this.#situation = situation;
    this.#members = serversIn(situation, 'member');
    this.#leaving = serversIn(situation, 'leaving');
  }

  needsMove(topic: TopicImage, { replicas, move }: PartitionImage): boolean {
    if (replicas.some((id) => this.#leaving.includes(id))) return true;
    if (move !== undefined && this.#situation.view.reassignment(move.reassignmentId)?.automatic) return true;
    return replicas.length < this.#wantedCount(topic);
  }

  /** Returns the target replicas, or the reason why the partition has to wait. */
  choose(topic: TopicImage, partition: PartitionImage): Assignment | string {
    const { view } = this.#situation;
    const { replicas, move, leaderId } = partition;
    const name = formatTopicPartition(topic.name, partition.partition);
    if (move !== undefined) return `reassignment ${move.reassignmentId} is still moving ${name}`;
    if (leaderId === noBroker) return `${name} has no leader: start server ${partition.inSyncReplicas.join(' or ')}`;
    const kept = replicas.filter((id) => !this.#leaving.includes(id));
    const down = kept.find((id) => !isBrokerUp(view, id));
    if (down !== undefined) return describeDown(down);
    const sole = replicas.length === 1 ? soleServerOf(view) : undefined;
    const others = sole === undefined ? this.#members.filter((id) => !kept.includes(id)) : [sole];
    const count = Math.min(Math.max(replicas.length, this.#wantedCount(topic)), kept.length + others.length);
    if (count < replicasMinOf(topic))
      return `${name} needs ${replicasMinOf(topic)} replicas: add a server, or lower its min.insync.replicas`;
    const obstacles = others.flatMap((id) => obstacleOf(this.#situation, id) ?? []);
    if (kept.length + others.length - obstacles.length < count) return obstacles.join('; ');
    return this.#complete(kept, others, count);
  }

  /** Returns 0 if the topic must not be raised now. */
  #wantedCount({ restoreId, chosenReplicas = replicationFactorDefault }: TopicImage): number {
    const hasRoom = this.#members.length >= Math.min(chosenReplicas, replicationFactorDefault);
    const mayRaise = this.#situation.registry.hasGrown && restoreId === undefined && hasRoom;
    return mayRaise ? Math.min(chosenReplicas, this.#members.length) : 0;
  }

  /** Adds servers until there are `count`. Racks without a replica come first, and then the servers with the fewest. */
  #complete(kept: readonly BrokerId[], others: readonly BrokerId[], count: number): BrokerId[] {
    const { view } = this.#situation;
    const chosen = [...kept];
    const rackOf = (id: BrokerId): string => view.broker(id)?.rackId ?? '';
    const inRackOf = (id: BrokerId): number =>
      chosen.filter((each) => rackOf(id) && rackOf(each) === rackOf(id)).length;
    const loadOf = (id: BrokerId): number => view.holding(id).replicaCount + (this.#added.get(id) ?? 0);
    const usable = others.filter((id) => obstacleOf(this.#situation, id) === undefined);
    while (chosen.length < count) {
      usable.sort((left, right) => inRackOf(left) - inRackOf(right) || loadOf(left) - loadOf(right));
      const next = usable.shift() as BrokerId;
      this.#added.set(next, (this.#added.get(next) ?? 0) + 1);
      chosen.push(next);
    }
    return chosen;
  }
}
