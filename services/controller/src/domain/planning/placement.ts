/**
 * Places new partitions on brokers. For each partition it chooses a set of brokers and then orders them, with the
 * preferred leader first. The result is deterministic: the same load gives the same assignments.
 *
 * Brokers are ranked by these rules, in order:
 * 1. Brokers in service come before fenced ones.
 * 2. Brokers below their limit on partitions come before full ones.
 * 3. Racks with fewer of the partition's replicas come first.
 * 4. Brokers with fewer replicas come first.
 * 5. Ties are broken by a rotation that advances with each partition, so that the pairings vary.
 *
 * Within the set, the broker that leads the fewest partitions comes first. Load is counted across the cluster, not just
 * this topic. The cost is partitions x replicas x brokers.
 */

import { type BrokerId, DomainError } from '@fleetmq/shared';
import type { Assignment } from '../commands.ts';
import { isLeaving } from '../servers/registry.ts';
import type { MetadataView } from '../view.ts';
import { type BrokerLimits, countOn, internalPartitions } from './capacity.ts';

export interface BrokerLoad {
  readonly brokerId: BrokerId;
  readonly rackId: string;
  readonly isActive: boolean;
  /** The number of partitions that have a replica on this broker. */
  readonly replicaCount: number;
  /** The `replicaCount` at which the broker is full, if it is known. */
  readonly replicasMax?: number;
  /** The number of partitions that have this broker as their preferred leader. */
  readonly leaderCount: number;
}

export interface PlacementRequest {
  /** Sorted by ID. */
  readonly brokers: readonly BrokerLoad[];
  readonly partitionCount: number;
  readonly replicationFactor: number;
}

export interface Rack {
  /** The number of replicas chosen from this rack for the partition being placed. */
  chosen: number;
}

/** A broker during planning. Its counts include the replicas planned so far. */
export interface Candidate {
  readonly load: BrokerLoad;
  /** A broker without a rack gets a rack of its own, because no other broker is known to fail with it. */
  readonly rack: Rack;
  replicaCount: number;
  leaderCount: number;
}

/** Returns a negative number if `left` is the better candidate. */
type Comparison = (left: Candidate, right: Candidate) => number;

/** Throws INVALID_REPLICATION_FACTOR when there are not enough brokers. */
export function placePartitions(request: PlacementRequest): readonly Assignment[] {
  const { brokers, partitionCount, replicationFactor } = request;
  if (replicationFactor < 1 || replicationFactor > brokers.length) {
    throw new DomainError(
      'INVALID_REPLICATION_FACTOR',
      `invalid replication factor ${replicationFactor}: expected 1 to ` +
        `${brokers.length}, the number of registered brokers`,
    );
  }
  const candidates = candidatesOf(brokers);
  return Array.from({ length: partitionCount }, (_, number) => placeOne(candidates, replicationFactor, number));
}

export function candidatesOf(brokers: readonly BrokerLoad[]): Candidate[] {
  const racks = new Map(brokers.map(({ rackId }): [string, Rack] => [rackId, { chosen: 0 }]));
  return brokers.map((load) => ({
    load,
    rack: (load.rackId === '' ? undefined : racks.get(load.rackId)) ?? { chosen: 0 },
    replicaCount: load.replicaCount,
    leaderCount: load.leaderCount,
  }));
}

/** Returns the current load of each broker, sorted by ID. */
export function brokerLoads(view: MetadataView, limits?: BrokerLimits): readonly BrokerLoad[] {
  const internal = internalPartitions(view);
  return view.brokers().map(({ brokerId, rackId, state }) => {
    const { replicaCount, preferredCount } = view.holding(brokerId);
    const replicasMax = (limits?.get(brokerId) ?? Number.POSITIVE_INFINITY) + countOn(internal, brokerId);
    const isActive = state === 'active' && !isLeaving(view, brokerId);
    return { brokerId, rackId, isActive, replicaCount, replicasMax, leaderCount: preferredCount };
  });
}

function placeOne(candidates: readonly Candidate[], replicationFactor: number, turn: number): Assignment {
  const first = candidates.length - (turn % candidates.length);
  const inTurn = [...candidates.slice(first), ...candidates.slice(0, first)];
  const chosen = chooseSet(inTurn, replicationFactor, (left, right) => {
    return (
      activeFirst(left, right) ||
      fullLast(left, right) ||
      left.rack.chosen - right.rack.chosen ||
      left.replicaCount - right.replicaCount
    );
  });
  const leader = bestOf(chosen, [], (left, right) => activeFirst(left, right) || left.leaderCount - right.leaderCount);
  leader.leaderCount++;
  const followers = chosen.filter((candidate) => candidate !== leader);
  return [leader, ...followers].map((candidate) => candidate.load.brokerId);
}

function activeFirst(left: Candidate, right: Candidate): number {
  if (left.load.isActive === right.load.isActive) return 0;
  return left.load.isActive ? -1 : 1;
}

export function fullLast(left: Candidate, right: Candidate): number {
  return Number(isFull(left)) - Number(isFull(right));
}

function isFull({ replicaCount, load }: Candidate): boolean {
  return replicaCount >= (load.replicasMax ?? Number.POSITIVE_INFINITY);
}

/** Chooses brokers one at a time, so that `compare` sees the rack and broker counts that earlier choices updated. */
export function chooseSet(candidates: readonly Candidate[], count: number, compare: Comparison): Candidate[] {
  const chosen: Candidate[] = [];
  while (chosen.length < count) {
    const next = bestOf(candidates, chosen, compare);
    chosen.push(next);
    next.replicaCount++;
    next.rack.chosen++;
  }
  for (const { rack } of chosen) rack.chosen = 0;
  return chosen;
}

/**
 * Returns the candidate that `compare` ranks first, or the earliest one in a tie. `compare` runs for every broker and
 * every replica of every partition while blocking the event loop, so it should not allocate.
 */
export function bestOf(
  candidates: readonly Candidate[],
  excluded: readonly Candidate[],
  compare: Comparison,
): Candidate {
  let best: Candidate | undefined;
  for (const candidate of candidates) {
    if ((best === undefined || compare(candidate, best) < 0) && !excluded.includes(candidate)) best = candidate;
  }
  if (best === undefined) throw new RangeError('no broker is left to choose from');
  return best;
}
