/** Judges a cluster by its description, and words the findings that several roles or the CLI share. */
import { BrokerState } from '@fleetmq/gen/common/metadata';
import type { ControllerStatus, DescribeClusterResponse } from '@fleetmq/gen/controller/admin';
import { type backupHealthOf, countOf, type Finding } from '@fleetmq/shared';

export function* clusterFindings(cluster: Omit<DescribeClusterResponse, '$typeName'>): Generator<Finding> {
  const { lostMetadata, controllers, brokers } = cluster;
  const subject = 'cluster';
  if (lostMetadata !== '')
    yield { code: 'METADATA_LOST', subject, message: `no change is accepted, because ${lostMetadata}` };
  yield* controllers.flatMap((each) => controllerFindings(each, controllers));
  if (brokers.length === 0) yield { code: 'NO_BROKERS', subject, message: 'the cluster has no brokers' };
  for (const { broker, state } of brokers) {
    const subject = `broker ${broker?.id}` as const;
    if (state === BrokerState.DRAINING) yield { code: 'BROKER_DRAINING', subject, message: `${subject} is draining` };
    else if (state !== BrokerState.ACTIVE) yield { code: 'BROKER_FENCED', subject, message: `${subject} is fenced` };
  }
  for (const { brokerId, part } of cluster.slowBrokers) {
    const message = `broker ${brokerId} is demoted because its ${part} has been much slower than that of its peers`;
    yield { code: 'BROKER_DEMOTED', subject: `broker ${brokerId}`, message };
  }
  for (const brokerId of cluster.slowDiskBrokers) {
    const message = `the disk of broker ${brokerId} is slow or overloaded, which delays writes`;
    yield { code: 'DISK_SLOW', subject: `broker ${brokerId}`, message };
  }
  const counts = [
    ['PARTITIONS_OFFLINE', cluster.offlinePartitionCount, 'partition', ' without a leader'],
    ['PARTITIONS_UNDER_REPLICATED', cluster.underReplicatedPartitionCount, 'under-replicated partition', ''],
    [
      'PARTITIONS_BELOW_MIN_INSYNC',
      cluster.belowMinInsyncPartitionCount,
      'partition',
      ' below min.insync.replicas, where writes are rejected',
    ],
  ] as const;
  for (const [code, count, noun, state] of counts)
    if (count > 0) yield { code, subject, message: countOf(count, noun) + state };
}

function controllerFindings(controller: ControllerStatus, all: readonly ControllerStatus[]): Finding[] {
  const { controllerId, active, voter, promoting, matchIndex } = controller;
  const subject = `controller ${controllerId}` as const;
  if (!active) return [{ code: 'CONTROLLER_UNREACHABLE', subject, message: `${subject} is unreachable` }];
  if (voter || !promoting) return [];
  const behind = Math.max(0, Number((all.find(({ leader }) => leader)?.matchIndex ?? 0n) - matchIndex));
  return [{ code: 'CONTROLLER_CATCHING_UP', subject, message: `${subject} is catching up: ${behind} entries behind` }];
}

// Each node reports the following itself, so that they are known without a quorum.

export function diskFull(role: 'broker' | 'controller', nodeId: number, freeBytes: number): Finding {
  const subject = `${role} ${nodeId}` as const;
  // Whole mebibytes, so that a watch does not print every small change.
  const free = `less than ${Math.floor(freeBytes / 2 ** 20) + 1} MiB free`;
  const message =
    role === 'broker'
      ? `the disk of ${subject} is full (${free}): it rejects writes`
      : `the disk of ${subject} is nearly full (${free}): it rejects new topics and partitions`;
  return { code: 'DISK_FULL', subject, message };
}

export function deletionPaused(brokerId: number): Finding {
  const subject = `broker ${brokerId}` as const;
  const advice = "check the topics' settings, then delete the file deletion-paused in its data directory";
  return { code: 'DELETION_PAUSED', subject, message: `retention and compaction are paused on ${subject}: ${advice}` };
}

/** `partition` is a name such as `orders-0`. */
export function logFailed(brokerId: number, partition: string, reason: string): Finding {
  const message = `the log of ${partition} on broker ${brokerId} has failed: ${reason}`;
  return { code: 'LOG_FAILED', subject: `broker ${brokerId}`, key: partition, message };
}

export function backupFindings({ needsAttention, text }: ReturnType<typeof backupHealthOf>): Finding[] {
  return needsAttention ? [{ code: 'BACKUP_FAILING', subject: 'cluster', message: `the backup is ${text}` }] : [];
}

export function tieringFailing(topic: string, reason: string): Finding {
  const message = `tiered storage is failing for topic ${topic}: ${reason}`;
  return { code: 'TIERING_FAILING', subject: `topic ${topic}`, message };
}
