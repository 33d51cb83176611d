/** Counts the cluster's unhealthy partitions. */
import { noBroker, type PartitionImage, replicationFactorOf } from '@fleetmq/metadata';
import { MinInsync } from './min-insync.ts';
import type { MetadataView } from './view.ts';

export interface PartitionHealth {
  /** Partitions without a leader. */
  readonly offline: number;
  /**
   * Partitions whose ISR is smaller than their replication factor. Replicas that a reassignment adds do not count as
   * missing, because the old replicas stay until the new ones are in sync.
   */
  readonly underReplicated: number;
}

export function partitionHealth(view: Pick<MetadataView, 'topics' | 'partitions'>): PartitionHealth {
  let offline = 0;
  let underReplicated = 0;
  for (const { topicId } of view.topics()) {
    for (const partition of view.partitions(topicId)) {
      if (partition.leaderId === noBroker) offline++;
      if (partition.inSyncReplicas.length < replicationFactorOf(partition)) underReplicated++;
    }
  }
  return { offline, underReplicated };
}

/** Counts the partitions that have a leader, but too few in-sync replicas to commit. */
export function countBelowMinInsync(view: MetadataView): number {
  const minimum = new MinInsync(view);
  const partitions = view.topics().flatMap(({ topicId }) => view.partitions(topicId));
  return partitions.filter((each) => isBelowMinInsync(each, minimum)).length;
}

export function isBelowMinInsync(partition: PartitionImage, minimum: MinInsync): boolean {
  const { leaderId, replicas, inSyncReplicas } = partition;
  return (
    leaderId !== noBroker && inSyncReplicas.length < replicas.length && inSyncReplicas.length < minimum.of(partition)
  );
}
