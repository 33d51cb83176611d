/** Derives conditions from the older calls, for nodes that do not report their own, such as those before 0.5.0. */
import type { ClusterDescription, Condition, TopicUsage } from '@fleetmq/client';
import type { FailedReplica } from '@fleetmq/gen/controller/admin';
import { conditionOf, type Finding } from '@fleetmq/shared/internal';
import {
  backupFindings,
  clusterFindings,
  deletionPaused,
  diskFull,
  logFailed,
  tieringFailing,
} from '@fleetmq/shared/runtime/internal';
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

export function failedReplicaFinding({ topicPartition, brokerId, reason }: FailedReplica): Finding {
  return logFailed(brokerId, `${topicPartition?.topic}-${topicPartition?.partition}`, reason);
}
