/**
 * The rules for every change of a partition's leader or ISR, as functions from a partition to its next value. The
 * `apply-*.ts` files choose which rules a command needs.
 *
 * Invariants:
 * - The leader is an unfenced member of the ISR. Without such a member, the partition has no leader (0) until one is
 *   unfenced.
 * - The ISR is never empty. Its last member leaves only when an eligible replica replaces it (`eligible.ts`), because
 *   no other replica is known to have all committed records.
 * - If the only candidate has returned from an unclean shutdown, it does not lead until its log is verified
 *   (`apply-proven.ts`).
 * - The leader epoch increases with each leader change, and the partition epoch with every change.
 * - Only an operator can choose to lose committed records (`unclean.ts`).
 *
 * Sources: KIP-497 (ISR by compare-and-set), KIP-841 (fenced replicas), KIP-966 (eligible leader replicas).
 */
import { type BrokerState, noBroker, type PartitionImage, type PartitionMove } from '@fleetmq/metadata';
import type { BrokerId, LeaderEpoch, PartitionEpoch } from '@fleetmq/shared';
import type { FailReplica } from './commands.ts';

/** State of a broker as it will be after the command; undefined for one that is not registered. */
export type StateOf = (brokerId: BrokerId) => BrokerState | undefined;

/** What is known of the brokers as they will be after the command. */
export interface BrokerStates {
  readonly stateOf: StateOf;
  /** Whether its logs are as they were when it left: it has not stopped uncleanly since. */
  readonly isProven: (brokerId: BrokerId) => boolean;
}

/**
 * The first in-sync replica in the order of the assignment that is active; else the first that is draining, since it can
 * still serve; else 0.
 */
export function chooseLeader(
  partition: Pick<PartitionImage, 'replicas' | 'inSyncReplicas'>,
  stateOf: StateOf,
): BrokerId {
  const candidates = partition.replicas.filter((brokerId) => partition.inSyncReplicas.includes(brokerId));
  const inState = (state: BrokerState): BrokerId | undefined =>
    candidates.find((brokerId) => stateOf(brokerId) === state);
  return inState('active') ?? inState('draining') ?? noBroker;
}

/** What a broker takes along: `nothing`, its place in the ISR (unless it is alone there), or that and its log for ever. */
export type Leaving = 'nothing' | 'sync' | 'log';

/** The broker is fenced, begins a new life or is removed: it leads nothing. */
export function withoutBroker(
  partition: PartitionImage,
  brokerId: BrokerId,
  { leaving, brokers }: { readonly leaving: Leaving; readonly brokers: BrokerStates },
): PartitionImage {
  const others = partition.inSyncReplicas.filter((member) => member !== brokerId);
  const inSyncReplicas = leaving === 'nothing' || others.length === 0 ? partition.inSyncReplicas : others;
  const { eligibleReplicas: eligible = [] } = partition;
  const eligibleReplicas = leaving === 'log' ? eligible.filter((replica) => replica !== brokerId) : eligible;
  const hasLeader = partition.leaderId !== brokerId && partition.leaderId !== noBroker;
  const leader = hasLeader ? {} : elected(partition, inSyncReplicas, brokers);
  return changePartition(partition, { inSyncReplicas, eligibleReplicas, ...leader });
}

/** The broker came into service: it leads what has no leader and what it is in sync with, or eligible for. */
export function withBroker(partition: PartitionImage, brokers: BrokerStates): PartitionImage {
  if (partition.leaderId !== noBroker) return partition;
  return changePartition(partition, elected(partition, partition.inSyncReplicas, brokers));
}

/**
 * Who leads next, of the in-sync replicas that are left or else of the eligible ones, and what is in sync then. A member that
 * has company in the ISR is proven: an unclean stop would have taken it out.
 */
function elected(
  { replicas, inSyncReplicas: before, eligibleReplicas = [] }: PartitionImage,
  inSyncReplicas: readonly BrokerId[],
  { stateOf, isProven }: BrokerStates,
): Pick<PartitionChange, 'inSyncReplicas'> & { readonly leaderId: BrokerId } {
  const proven = before.length > 1 ? inSyncReplicas : inSyncReplicas.filter(isProven);
  const leaderId = chooseLeader({ replicas, inSyncReplicas: proven }, stateOf);
  if (leaderId !== noBroker) return { leaderId };
  const eligibleId = chooseLeader({ replicas, inSyncReplicas: eligibleReplicas.filter(isProven) }, stateOf);
  return eligibleId === noBroker ? { leaderId } : { leaderId: eligibleId, inSyncReplicas: [eligibleId] };
}

/**
 * The broker's log of this partition has failed: an active replica leads in its place if one can, in sync or eligible; and it is
 * not eligible itself while there is a leader, from whom it may then get its records anew. A leader that nobody can replace, and
 * whose log only needs a new epoch, gets that.
 */
export function withFailedLog(
  partition: PartitionImage,
  { brokerId, needsNewEpoch, alsoFailed }: Pick<FailReplica, 'brokerId' | 'needsNewEpoch' | 'alsoFailed'>,
  brokers: BrokerStates,
): PartitionImage {
  const { leaderId, replicas, inSyncReplicas, eligibleReplicas = [] } = partition;
  if (leaderId === noBroker) return partition;
  if (leaderId !== brokerId) {
    return changePartition(partition, { eligibleReplicas: eligibleReplicas.filter((replica) => replica !== brokerId) });
  }
  const couldLead = (replica: BrokerId): boolean =>
    replica !== brokerId && !alsoFailed.includes(replica) && brokers.stateOf(replica) === 'active';
  const inSync = replicas.find((replica) => inSyncReplicas.includes(replica) && couldLead(replica));
  if (inSync !== undefined) return changePartition(partition, { leaderId: inSync });
  const eligible = eligibleReplicas.find((replica) => couldLead(replica) && brokers.isProven(replica));
  if (eligible !== undefined) return changePartition(partition, { leaderId: eligible, inSyncReplicas: [eligible] });
  if (needsNewEpoch) return withNewEpoch(partition);
  // One that came back from an unclean stop can take over once it has told how far its log goes (`apply-proven.ts`).
  return eligibleReplicas.some(couldLead) ? changePartition(partition, { leaderId: noBroker }) : partition;
}

/** The same leader in a new epoch: what it undid in the old one is cut wherever it was stored. */
function withNewEpoch(partition: PartitionImage): PartitionImage {
  const { leaderEpoch, partitionEpoch } = partition;
  return {
    ...partition,
    leaderEpoch: (leaderEpoch + 1) as LeaderEpoch,
    partitionEpoch: (partitionEpoch + 1) as PartitionEpoch,
  };
}

/** The broker hands its leadership over, if an active in-sync replica can take it. */
export function handedOver(partition: PartitionImage, brokerId: BrokerId, stateOf: StateOf): PartitionImage {
  if (partition.leaderId !== brokerId) return partition;
  const target = chooseLeader(partition, stateOf);
  return stateOf(target) === 'active' ? changePartition(partition, { leaderId: target }) : partition;
}

/** The broker is about to stop: it hands over, and leaves the ISR if `minInsync` others are in it. */
export function withStopping(
  partition: PartitionImage,
  brokerId: BrokerId,
  { stateOf, minInsync }: { readonly stateOf: StateOf; readonly minInsync: number },
): PartitionImage {
  const target = partition.leaderId === brokerId ? chooseLeader(partition, stateOf) : partition.leaderId;
  const leaderId = target === partition.leaderId || stateOf(target) === 'active' ? target : partition.leaderId;
  const others = partition.inSyncReplicas.filter((member) => member !== brokerId);
  const mayLeave = leaderId !== brokerId && leaderId !== noBroker && others.length >= minInsync;
  return changePartition(partition, { leaderId, ...(mayLeave ? { inSyncReplicas: others } : {}) });
}

/** What becomes of a partition. Absent: as it was. */
export interface PartitionChange {
  readonly leaderId?: BrokerId;
  readonly inSyncReplicas?: readonly BrokerId[];
  readonly replicas?: readonly BrokerId[];
  readonly eligibleReplicas?: readonly BrokerId[];
  /** `none`: it moves no more. */
  readonly move?: PartitionMove | 'none';
}

/** The partition with the fields that differ, epochs raised accordingly; the same value when nothing differs. */
export function changePartition(before: PartitionImage, change: PartitionChange): PartitionImage {
  const { leaderId = before.leaderId, replicas = before.replicas } = change;
  const inSyncReplicas = membersOf(replicas, change.inSyncReplicas ?? before.inSyncReplicas);
  const eligibleReplicas = change.eligibleReplicas ?? before.eligibleReplicas ?? [];
  const move = change.move === 'none' ? undefined : (change.move ?? before.move);
  const isSame =
    leaderId === before.leaderId &&
    move === before.move &&
    equalIds(replicas, before.replicas) &&
    equalIds(inSyncReplicas, before.inSyncReplicas) &&
    equalIds(eligibleReplicas, before.eligibleReplicas ?? []);
  if (isSame) return before;
  const { topicId, partition, leaderEpoch, partitionEpoch, uncleanElection } = before;
  const leaderStep = leaderId === before.leaderId ? 0 : 1;
  return {
    topicId,
    partition,
    leaderId,
    leaderEpoch: (leaderEpoch + leaderStep) as LeaderEpoch,
    replicas,
    inSyncReplicas,
    partitionEpoch: (partitionEpoch + 1) as PartitionEpoch,
    ...(eligibleReplicas.length === 0 ? {} : { eligibleReplicas }),
    ...(move === undefined ? {} : { move }),
    ...(uncleanElection === undefined ? {} : { uncleanElection }),
  };
}

/** Those of the replicas that are named, in the order of the assignment: equal sets are equal values, and all of them are `replicas`. */
export function membersOf(replicas: readonly BrokerId[], named: readonly BrokerId[]): readonly BrokerId[] {
  const members = replicas.filter((brokerId) => named.includes(brokerId));
  return members.length === replicas.length ? replicas : members;
}

export function equalIds(left: readonly BrokerId[], right: readonly BrokerId[]): boolean {
  return left.length === right.length && left.every((brokerId, position) => brokerId === right[position]);
}
