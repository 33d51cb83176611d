/**
 * Recognizes from a leader's message that this controller's directory is not the one that the quorum knows: it was wiped, or put back from
 * a snapshot. Such a node has forgotten what it acknowledged. As the only voter of its own quorum, it would even accept writes
 * that the cluster never gets.
 */
import { DomainError } from '@fleetmq/shared';

export interface LeaderClaim {
  readonly clusterId: string;
  readonly senderId: number;
  readonly targetId: number;
  readonly targetDiskId: string;
  readonly term: number;
  /** In a heartbeat, an index that the receiver has acknowledged. Otherwise 0. */
  readonly acknowledgedIndex: number;
}

export interface OwnLog {
  readonly controllerId: number;
  readonly diskId: string;
  readonly clusterId: string;
  readonly term: number;
  readonly lastIndex: number;
  /** No change that would add another voter is in its log, so no other controller can lead it. */
  readonly isSoleVoter: boolean;
  readonly isServer: boolean;
}

/** Returns the error with which the process must stop, if any. The sender must not be a controller that was removed. */
export function staleDirectoryError(claim: LeaderClaim, own: OwnLog): DomainError | undefined {
  const { senderId, targetId } = claim;
  if (claim.clusterId === '') return undefined;
  const isSameCluster = claim.clusterId === own.clusterId;
  const advice = own.isServer
    ? `run "fleetmq cluster remove-server ${targetId}" at another server, empty this data directory, and join with a new invitation`
    : `remove controller ${targetId} from the quorum, empty this data directory, and add it again`;
  if (own.isServer && own.isSoleVoter) {
    const what = isSameCluster ? 'is from before the cluster grew' : 'belongs to another cluster';
    const text = `server ${senderId} leads cluster ${claim.clusterId}, which has server ${targetId} at this address, but this data directory ${what}`;
    return new DomainError('INVALID_CONFIG', `${text}: ${advice}`);
  }
  // What another controller or an earlier disk has acknowledged says nothing about this log.
  const isAddressed = isSameCluster && targetId === own.controllerId && claim.targetDiskId === own.diskId;
  if (!isAddressed || claim.term < own.term || claim.acknowledgedIndex <= own.lastIndex) return undefined;
  const text = `this data directory is an old copy: its log ends at ${own.lastIndex}, but the cluster's leader knows that it has stored ${claim.acknowledgedIndex}`;
  return new DomainError('INVALID_CONFIG', `${text}: ${advice}`);
}
