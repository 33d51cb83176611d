/** Decides whether a restarted broker has caught up, so that a rolling restart can continue with the next one. */
import type { PartitionImage } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';

/**
 * Whether the broker has yet to rejoin the partition's ISR. A partition without a leader does not count, because its
 * leader may be waiting to be started. Nor does a new replica of a reassignment, which may be throttled for hours.
 */
export function isCatchingUp(
  {
    leaderId,
    inSyncReplicas,
    replicas,
    move,
  }: Pick<PartitionImage, 'leaderId' | 'inSyncReplicas' | 'replicas' | 'move'>,
  brokerId: BrokerId,
): boolean {
  return leaderId !== 0 && (move?.sourceReplicas ?? replicas).includes(brokerId) && !inSyncReplicas.includes(brokerId);
}
