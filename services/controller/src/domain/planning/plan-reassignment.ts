/**
 * Turns a reassignment request into a plan that gives each partition its brokers. It runs on the leader before the
 * command is proposed, and the same metadata always gives the same plan.
 *
 * Brokers that the caller names are validated. Otherwise they are chosen to move little data. A replica stays where it
 * is unless its broker is out of service or over its limit, shares a rack with another of the partition's replicas when
 * another broker would not, or holds at least two more replicas than another broker.
 */

import { noBroker, type PartitionImage, replicationFactorOf, type TopicImage } from '@fleetmq/metadata';
import { type BrokerId, DomainError, formatTopicPartition, type TopicPartition } from '@fleetmq/shared';
import { refuseIfTarget } from '../apply/apply-brokers.ts';
import { requirePartition } from '../apply/apply-partitions.ts';
import { possibleLeaders } from '../apply/apply-proven.ts';
import { refuseIfMoving } from '../apply/apply-reassignments.ts';
import type { Assignment, ReplicaMove } from '../commands.ts';
import { equalIds } from '../elect.ts';
import type { MetadataView } from '../view.ts';
import { requireLed } from './balance.ts';
import type { BrokerLimits } from './capacity.ts';
import { bestOf, brokerLoads, type Candidate, candidatesOf, chooseSet, fullLast } from './placement.ts';
import { requireTopicByName } from './plan.ts';

/** The maximum number of partitions in one reassignment. */
const movesMax = 10_000;

export interface ReassignmentTarget {
  readonly topicPartition: TopicPartition;
  /** The first is the preferred leader. If the list is empty, the planner chooses the replicas. */
  readonly replicas: Assignment;
  /** The number of replicas to choose. Defaults to the current replication factor. */
  readonly replicationFactor: number | undefined;
}

/** A move with its topic name, for display. */
export interface PlannedMove extends ReplicaMove {
  readonly topic: string;
}

/** Returns the moves in request order, omitting partitions that would not change. */
export function planReassignment(
  view: MetadataView,
  wishes: readonly ReassignmentTarget[],
  limits?: BrokerLimits,
): readonly PlannedMove[] {
  if (wishes.length < 1 || wishes.length > movesMax) {
    throw new DomainError(
      'INVALID_REQUEST',
      `a reassignment must have 1 to ${movesMax} partitions, got ${wishes.length}`,
    );
  }
  const planner = new Planner(view, limits);
  const seen = new Set<PartitionImage>();
  return wishes.flatMap(({ topicPartition, replicas, replicationFactor }) => {
    const topic = requireTopicByName(view, topicPartition.topic);
    const { partition } = requirePartition(view, topic.topicId, topicPartition.partition);
    const name = formatTopicPartition(topic.name, partition.partition);
    if (seen.has(partition)) throw new DomainError('INVALID_REQUEST', `${name} is listed twice`);
    seen.add(partition);
    refuseIfMoving(partition, name);
    const target =
      replicas.length > 0
        ? replicas
        : planner.choose(topic, partition, replicationFactor ?? replicationFactorOf(partition));
    checkMinInsync(topic, target.length);
    refuseFenced(view, target, partition);
    // This move would complete at once, dropping the other replicas and electing a leader before any log is verified.
    if (target.every((brokerId) => partition.inSyncReplicas.includes(brokerId))) requireLed(partition, topicPartition);
    return moveTo(topic, partition, target);
  });
}

/**
 * Plans to move each of a broker's replicas to another broker, skipping partitions that are already moving off it.
 * Throws REASSIGNMENT_IN_PROGRESS if a running reassignment adds or keeps a replica on the broker. Throws
 * INVALID_REQUEST if the broker is down and has the only complete copy of a partition.
 */
export function planEmptying(view: MetadataView, brokerId: BrokerId, limits?: BrokerLimits): readonly PlannedMove[] {
  refuseIfTarget(view, brokerId, 'emptied');
  refuseIfNeeded(view, brokerId);
  const planner = new Planner(view, limits, brokerId);
  return view.partitionsOfBroker(brokerId).flatMap((partition) => {
    const topic = view.topicById(partition.topicId);
    if (topic === undefined || partition.move !== undefined) return [];
    const { length } = partition.replicas;
    if (length > planner.usable.length) {
      throw new DomainError(
        'INVALID_REPLICATION_FACTOR',
        `${formatTopicPartition(topic.name, partition.partition)} has ${length} replicas, but ` +
          `only ${planner.usable.length} brokers are in service without broker ${brokerId}: lower ` +
          'its replication factor first, or start another broker',
      );
    }
    return moveTo(topic, partition, planner.choose(topic, partition, length));
  });
}

/** A new replica on a fenced broker would stall the move until the broker returns, if ever. Existing ones may stay. */
function refuseFenced(view: MetadataView, target: Assignment, { replicas }: PartitionImage): void {
  const away = target.find((brokerId) => !replicas.includes(brokerId) && view.broker(brokerId)?.state === 'fenced');
  if (away === undefined) return;
  throw new DomainError(
    'INVALID_REQUEST',
    `broker ${away} is fenced and cannot receive replicas: start it, or choose another broker`,
  );
}

/** If a fenced broker has the only copy of a partition, a move cannot finish until the broker returns, if ever. */
function refuseIfNeeded(view: MetadataView, brokerId: BrokerId): void {
  if (view.broker(brokerId)?.state !== 'fenced') return;
  const needed = view
    .partitionsOfBroker(brokerId)
    .filter((each) => each.leaderId === noBroker && possibleLeaders(each).every((replica) => replica === brokerId));
  const [first] = needed;
  if (first === undefined) return;
  const name = formatTopicPartition(view.topicById(first.topicId)?.name ?? first.topicId, first.partition);
  throw new DomainError(
    'INVALID_REQUEST',
    `broker ${brokerId} is down and has the only complete copy of ${needed.length} partitions, including ` +
      `${name}: restart it, or delete their topics if it is lost, and then move its replicas`,
  );
}

function moveTo(topic: TopicImage, partition: PartitionImage, targetReplicas: Assignment): PlannedMove[] {
  const { topicId, partition: number, replicas } = partition;
  if (equalIds(targetReplicas, replicas)) return [];
  return [{ topic: topic.name, topicId, partition: number, targetReplicas, sourceReplicas: replicas }];
}

function checkMinInsync({ name, config }: TopicImage, replicationFactor: number): void {
  const minInsync = Number(config.get('min.insync.replicas') ?? 1);
  if (minInsync <= replicationFactor) return;
  throw new DomainError(
    'INVALID_REPLICATION_FACTOR',
    `topic ${name} has min.insync.replicas ${minInsync}, so it could never ` +
      `accept a write with ${replicationFactor} replicas`,
  );
}

/**
 * The bonus is between 0 and 1. Not counting this partition, the current holder therefore wins against a broker with
 * the same load, and loses to one with less.
 */
const stayBonus = 0.5;

class Planner {
  readonly #candidates: readonly Candidate[];
  /** The brokers that may receive replicas. */
  readonly usable: readonly Candidate[];

  constructor(view: MetadataView, limits: BrokerLimits | undefined, excluded?: BrokerId) {
    this.#candidates = candidatesOf(brokerLoads(view, limits));
    this.usable = this.#candidates.filter(({ load }) => load.isActive && load.brokerId !== excluded);
  }

  /** Throws INVALID_REPLICATION_FACTOR when there are not enough brokers in service. */
  choose({ internal }: TopicImage, partition: PartitionImage, replicationFactor: number): Assignment {
    const { usable } = this;
    if (replicationFactor < 1 || replicationFactor > usable.length) {
      throw new DomainError(
        'INVALID_REPLICATION_FACTOR',
        `${replicationFactor} replicas cannot be placed on ${usable.length} brokers in service`,
      );
    }
    const held = this.#candidates.filter(({ load }) => partition.replicas.includes(load.brokerId));
    for (const candidate of held) candidate.replicaCount--;
    const chosen = this.#chooseSet(held, replicationFactor, internal);
    return this.#order(chosen, partition);
  }

  /** Chooses the best broker for one replica at a time. At equal load, a broker that already has the partition wins. */
  #chooseSet(held: readonly Candidate[], count: number, isInternal: boolean): Candidate[] {
    const loadOf = (candidate: Candidate): number =>
      candidate.replicaCount + (held.includes(candidate) ? 0 : stayBonus);
    return chooseSet(
      this.usable,
      count,
      (left, right) =>
        (isInternal ? 0 : fullLast(left, right)) ||
        left.rack.chosen - right.rack.chosen ||
        loadOf(left) - loadOf(right),
    );
  }

  /**
   * Keeps the preferred leader unless it leads at least two more partitions than another replica. The followers keep
   * their order.
   */
  #order(chosen: readonly Candidate[], { replicas }: PartitionImage): Assignment {
    const [preferred] = replicas;
    const before = this.#candidates.find(({ load }) => load.brokerId === preferred);
    if (before !== undefined) before.leaderCount--;
    const rankOf = ({ load }: Candidate): number => {
      const place = replicas.indexOf(load.brokerId);
      return place < 0 ? replicas.length + load.brokerId : place;
    };
    const leadOf = (candidate: Candidate): number => candidate.leaderCount + (candidate === before ? 0 : stayBonus);
    const leader = bestOf(chosen, [], (left, right) => leadOf(left) - leadOf(right) || rankOf(left) - rankOf(right));
    leader.leaderCount++;
    const followers = chosen.filter((candidate) => candidate !== leader);
    followers.sort((left, right) => rankOf(left) - rankOf(right));
    return [leader, ...followers].map(({ load }) => load.brokerId);
  }
}
