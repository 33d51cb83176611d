/** Reports a replica's progress as its leader sees it, for GetISR and GetPartitionState. */
import type { Replica } from '../shell/partitions/replica.ts';
import type { Replicator } from '../shell/replication/replicator.ts';

/** Returns zeros if this broker is not the leader or `brokerId` is not a replica. */
export function replicaProgress(
  replica: Replica | undefined,
  brokerId: number,
  replicator: Pick<Replicator, 'copiedBytesOf'>,
): { readonly durableEndOffset: bigint; readonly copiedBytes: bigint } {
  const leader = replica?.state.leader;
  if (replica === undefined || leader === undefined) return { durableEndOffset: 0n, copiedBytes: 0n };
  return {
    durableEndOffset: BigInt(Math.max(0, leader.durableEndOf(brokerId))),
    copiedBytes: BigInt(replicator.copiedBytesOf(replica, brokerId)),
  };
}
