/**
 * Decides when an empty log may replace a failed one: never while the controllers could elect the replica (P14,
 * KIP-966).
 */
import type { PartitionImage } from '@fleetmq/metadata';
import { mayLead } from './topics.ts';

/** The word of a leader that it does not count the failed log any more. */
export interface RebuildPermit {
  readonly leaderEpoch: number;
  /** From this epoch on no in-sync replicas have it. It may be eligible all the same, which older metadata do not show. */
  readonly sincePartitionEpoch: number;
}

/** Whether another broker leads, and neither needs this log nor counts it any more. `partition`: as this broker knows it. */
export function mayBeginAnew(permit: RebuildPermit | undefined, partition: PartitionImage, localId: number): boolean {
  const { leaderId, leaderEpoch, partitionEpoch } = partition;
  if (permit?.leaderEpoch !== leaderEpoch || partitionEpoch < permit.sincePartitionEpoch) return false;
  return leaderId !== 0 && leaderId !== localId && !mayLead(partition, localId);
}
