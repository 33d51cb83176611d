/** Decides how long a topic's erased records, old rows or finished jobs may stay on the disks, and how often that is followed up. */
import { isInternalTopic, type TopicConfig } from '@fleetmq/metadata';
import { queuesTopic } from '@fleetmq/shared';
import { rewritePeriodMs } from './backup/rewrite.ts';

export interface BackupSettings {
  readonly isOn: boolean;
  readonly retentionMs: number;
}

const hourMs = 3_600_000;

/**
 * Returns undefined if there is no limit. A compacted topic may be large,
 * so without `max.compaction.lag.ms` it has a limit only for the backup's sake, and a longer one.
 */
export function removalLagMs(topic: string, config: TopicConfig, backup: BackupSettings): number | undefined {
  const { isQueue, isErasable, compacts, maxCompactionLagMs, minCompactionLagMs } = config;
  if (isQueue || topic === queuesTopic) return queueRemovalLagMs(config, backup.retentionMs);
  if (isInternalTopic(topic) || !(isErasable || compacts)) return undefined;
  return maxCompactionLagMs ?? (backup.isOn ? minCompactionLagMs + backup.retentionMs : undefined);
}

/** Queues share the period of the backup's rewriting, whether or not the backup is on. */
export function queueRemovalLagMs(config: TopicConfig, backupRetentionMs: number): number {
  return config.maxCompactionLagMs ?? config.minCompactionLagMs + rewritePeriodMs(backupRetentionMs);
}

/** Returns how often a replica with this lag confirms what it has removed. */
export function cleanTimePeriodMs(lagMs: number): number {
  return Math.min(Math.max(1, lagMs / 4), hourMs);
}

/** Returns how long a queue's coordinator may put off each step of removing finished jobs. The replicas need the rest of the lag. */
export function queueStepDelayMs(lagMs: number): number {
  return Math.min(lagMs / 8, hourMs);
}

/** Returns how often the backup's expired objects are deleted. */
export function expiryPeriodMs(retentionMs: number): number {
  return Math.min(retentionMs / 4, hourMs);
}
