/** Counts the cluster's unhealthy partitions. */
import { noBroker, replicationFactorOf } from '@fleetmq/metadata';
import type { MetadataView } from './view.ts';

export interface PartitionHealth {
  /** Nobody leads them. */
  readonly offline: number;
  /** Fewer replicas are in sync than there should be. Those that a move brings lack nothing: the others stay until they are in sync. */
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
