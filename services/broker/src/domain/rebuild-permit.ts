/**
 * Decides when an empty log may replace a failed one: never while the controllers could elect the replica (P14,
 * KIP-966).
 */
import type { PartitionImage } from '@fleetmq/metadata';
import { mayLead } from './topics.ts';

/** A leader's confirmation that it no longer counts the failed log. */
export interface RebuildPermit {
  readonly leaderEpoch: number;
  /**
   * From this partition epoch on, the replica is not in the ISR. It may still be an eligible replica, which older
   * metadata does not show.
   */
  readonly sincePartitionEpoch: number;
}

/**
 * Whether another broker leads the partition and neither needs nor counts this log any more. `partition` comes from
 * this broker's metadata.
 */
export function mayBeginAnew(permit: RebuildPermit | undefined, partition: PartitionImage, localId: number): boolean {
  const { leaderId, leaderEpoch, partitionEpoch } = partition;
  if (permit?.leaderEpoch !== leaderEpoch || partitionEpoch < permit.sincePartitionEpoch) return false;
  return leaderId !== 0 && leaderId !== localId && !mayLead(partition, localId);
}
