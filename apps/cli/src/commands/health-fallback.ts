/** Derives conditions from the older calls, for nodes before 0.5.0, which report none, and gateways of 0.5.0, which hide some. */
import type { ClusterDescription, Condition, TopicUsage } from '@fleetmq/client';
import type { FailedReplica } from '@fleetmq/gen/controller/admin';
import { conditionOf, type Finding, hiddenFinding } from '@fleetmq/shared';
import {
  backupFindings,
  clusterFindings,
  deletionPaused,
  diskFull,
  logFailed,
  tieringFailing,
} from '@fleetmq/shared/node';
import type { BackupReport } from './health-report.ts';

export function derivedConditions(
  cluster: ClusterDescription,
  backup: BackupReport | undefined,
  topics: readonly TopicUsage[],
): Condition[] {
  return [
    ...clusterFindings(cluster),
    ...cluster.fullDisks.map(({ role, nodeId, freeBytes }) =>
      diskFull(role === 'broker' ? role : 'controller', nodeId, Number(freeBytes)),
    ),
    ...cluster.deletionPausedBrokers.map(deletionPaused),
    ...cluster.failedReplicas.map(failedReplicaFinding),
    ...(backup ? backupFindings(backup) : []),
    ...topics.flatMap(({ topic, tieringFailure }) => (tieringFailure ? tieringFailing(topic, tieringFailure) : [])),
  ].map((finding) => conditionOf(finding, 'cluster', Date.now()));
}

/**
 * A gateway of 0.5.0 omits the corrupt batches of the topics that the caller may not describe. They still appear as failed
 * replicas, and any other failed replica has a LOG_FAILED, unless a data directory is lost.
 */
export function omittedCorruption({ failedReplicas }: ClusterDescription, reported: readonly Condition[]): Condition[] {
  if (reported.some(({ code }) => code === 'BATCH_CORRUPT' || code === 'DATA_DIRECTORY_LOST')) return [];
  const explained = new Set(reported.filter(({ code }) => code === 'LOG_FAILED').map(({ subject }) => subject));
  const corrupt = failedReplicas.filter(({ brokerId }) => !explained.has(`broker ${brokerId}`));
  const count = new Set(corrupt.map(({ topicPartition }) => topicPartition?.topic)).size;
  return count === 0 ? [] : [conditionOf(hiddenFinding('BATCH_CORRUPT', 'topic', count), 'cluster', Date.now())];
}

export function failedReplicaFinding({ topicPartition, brokerId, reason }: FailedReplica): Finding {
  return logFailed(brokerId, `${topicPartition?.topic}-${topicPartition?.partition}`, reason);
}
