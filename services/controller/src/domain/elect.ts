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

/** Returns a broker's state after the command, or undefined if the broker is not registered. */
export type StateOf = (brokerId: BrokerId) => BrokerState | undefined;

/** The state of the brokers after the command. */
export interface BrokerStates {
  readonly stateOf: StateOf;
  /** Whether the broker's logs are as it left them, which means that it has had no unclean shutdown since. */
  readonly isProven: (brokerId: BrokerId) => boolean;
}

/**
 * Returns the first active in-sync replica in assignment order. If there is none, returns the first draining one, which
 * can still serve, or else 0.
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

/**
 * What a departing broker loses: `nothing`; with `sync`, its ISR membership, unless it is the only member; with `log`,
 * that membership and, permanently, its log.
 */
export type Leaving = 'nothing' | 'sync' | 'log';

/** Removes leadership from a broker that is fenced, registers a new incarnation or is unregistered. */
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

/** Runs when a broker enters service. It can lead a leaderless partition for which it is in sync or eligible. */
export function withBroker(partition: PartitionImage, brokers: BrokerStates): PartitionImage {
  if (partition.leaderId !== noBroker) return partition;
  return changePartition(partition, elected(partition, partition.inSyncReplicas, brokers));
}

/**
 * Chooses the next leader from the remaining in-sync replicas, or else from the eligible ones, and returns any
 * resulting change to the ISR. Members of an ISR of two or more need no verification, because an unclean shutdown would
 * have removed them.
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
 * Handles a failure of the broker's log for this partition. If the broker leads, an active in-sync or eligible replica
 * replaces it where possible. A failed follower loses its eligibility while the partition has a leader, from which it
 * can then fetch its records again. A leader that cannot be replaced gets a new epoch if that is all its log needs.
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
  // A replica that had an unclean shutdown can take over once it has reported its log end (`apply-proven.ts`).
  return eligibleReplicas.some(couldLead) ? changePartition(partition, { leaderId: noBroker }) : partition;
}

/** Keeps the leader but starts a new epoch, so that every replica truncates what it rolled back in the old one. */
function withNewEpoch(partition: PartitionImage): PartitionImage {
  const { leaderEpoch, partitionEpoch } = partition;
  return {
    ...partition,
    leaderEpoch: (leaderEpoch + 1) as LeaderEpoch,
    partitionEpoch: (partitionEpoch + 1) as PartitionEpoch,
  };
}

/** Transfers the broker's leadership to an active in-sync replica, if there is one. */
export function handedOver(partition: PartitionImage, brokerId: BrokerId, stateOf: StateOf): PartitionImage {
  if (partition.leaderId !== brokerId) return partition;
  const target = chooseLeader(partition, stateOf);
  return stateOf(target) === 'active' ? changePartition(partition, { leaderId: target }) : partition;
}

/** A broker that is about to stop transfers leadership, and leaves the ISR if `minInsync` other members remain. */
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

/** A change to a partition. Absent fields keep their values. */
export interface PartitionChange {
  readonly leaderId?: BrokerId;
  readonly inSyncReplicas?: readonly BrokerId[];
  readonly replicas?: readonly BrokerId[];
  readonly eligibleReplicas?: readonly BrokerId[];
  /** `none` ends the partition's reassignment. */
  readonly move?: PartitionMove | 'none';
}

/** Applies the change and increments the affected epochs. Returns `before` itself if nothing differs. */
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
  const { topicId, partition, leaderEpoch, partitionEpoch, uncleanElection, remote } = before;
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
    ...(remote && { remote }),
  };
}

/**
 * Returns the replicas that appear in `named`, in assignment order, so that equal sets compare equal. If all of them
 * appear, returns the `replicas` array itself.
 */
export function membersOf(replicas: readonly BrokerId[], named: readonly BrokerId[]): readonly BrokerId[] {
  const members = replicas.filter((brokerId) => named.includes(brokerId));
  return members.length === replicas.length ? replicas : members;
}

export function equalIds(left: readonly BrokerId[], right: readonly BrokerId[]): boolean {
  return left.length === right.length && left.every((brokerId, position) => brokerId === right[position]);
}
