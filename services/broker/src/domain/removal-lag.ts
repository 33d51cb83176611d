/** Decides how long a topic's erased records, old rows or finished jobs may stay on the disks. */
import { isInternalTopic, type TopicConfig } from '@fleetmq/metadata';
import { queuesTopic } from '@fleetmq/shared';
import { rewritePeriodMs } from './backup/rewrite.ts';

export interface BackupSettings {
  readonly isOn: boolean;
  readonly retentionMs: number;
}

/**
 * Returns undefined if there is no limit. Queues share the period of the backup's rewriting. A compacted topic may be large,
 * so without `max.compaction.lag.ms` it has a limit only for the backup's sake, and a longer one.
 */
export function removalLagMs(topic: string, config: TopicConfig, backup: BackupSettings): number | undefined {
  const { isQueue, isErasable, compacts, maxCompactionLagMs, minCompactionLagMs } = config;
  if (isQueue || topic === queuesTopic)
    return maxCompactionLagMs ?? minCompactionLagMs + rewritePeriodMs(backup.retentionMs);
  if (isInternalTopic(topic) || !(isErasable || compacts)) return undefined;
  return maxCompactionLagMs ?? (backup.isOn ? minCompactionLagMs + backup.retentionMs : undefined);
}
