/** `fleetmq cluster health`: judges a cluster by what its controllers report, and by its backup and tiered storage. */
import type { Admin, ClusterDescription, TopicUsage } from '@fleetmq/client';
import { backupHealthOf, formatDuration } from '@fleetmq/client/formats';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import type { FailedReplica, FullDisk } from '@fleetmq/gen/controller/admin';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { Cancelled, Unhealthy } from '../failure.ts';
import { printOne } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import { type CommonOptions, ifAvailable, pause, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { brokerStates, lagOf } from './node-tables.ts';

interface HealthOptions extends CommonOptions {
  readonly watch?: boolean;
  readonly exitWhenHealthy?: boolean;
  readonly interval: number;
}

interface HealthReport {
  readonly healthy: boolean;
  /** One line for each problem. */
  readonly problems: readonly string[];
  readonly leaderId: number;
  readonly controllers: readonly { readonly id: number; readonly voter: boolean; readonly behind: string }[];
  readonly activeBrokers: number;
  readonly brokers: number;
  readonly offlinePartitions: number;
  readonly underReplicatedPartitions: number;
  readonly failedReplicas: number;
  /** Absent if the gateway does not report it, for example because it is older or the caller lacks the permission. */
  readonly backup?: BackupReport;
  /** These do not make the cluster unhealthy, because it may merely be busy. */
  readonly slowDiskBrokers?: readonly number[];
}

interface BackupReport extends ReturnType<typeof backupHealthOf> {
  /** A watch leaves it out, because it would print every reading. */
  readonly lagMs: number | undefined;
  readonly unfinishedRestores: number;
}

const failedReplicasShown = 10;
/** A watch reports an outage that lasts this long, instead of retrying silently. */
const outageMs = 5_000;

/** While watching, JSON output is one line per change, the same as NDJSON. */
export async function clusterHealth(terminal: Terminal, options: HealthOptions): Promise<void> {
  const { output, watch = false, exitWhenHealthy = false, interval } = options;
  const isWatching = watch || exitWhenHealthy;
  const format = isWatching && output === 'json' ? 'ndjson' : output;
  await withClient(terminal, { ...options, waitsForGateway: isWatching }, async ({ admin }) => {
    let last: HealthReport | undefined;
    let printed = '';
    do {
      const timeout = last === undefined ? options.timeout : Math.min(options.timeout, outageMs);
      const report = await check(terminal, { ...options, timeout }, admin, isWatching).catch((error: unknown) =>
        withoutResponse(error, last, terminal.interrupted.aborted),
      );
      last = report;
      const lines = formatReport(report);
      const shown = JSON.stringify(format === 'table' ? lines : report);
      const isOpen = shown === printed || (await printOne(terminal, format, report, () => lines));
      printed = shown;
      if (!isWatching && !report.healthy) {
        const isOnlyBackup = report.backup?.needsAttention === true && report.problems.length === 1;
        throw new Unhealthy(report.problems.join('; '), isOnlyBackup ? 'fleetmq backup status' : undefined);
      }
      if (exitWhenHealthy ? report.healthy : !watch || !isOpen) return;
    } while (await pause(terminal, interval));
    if (exitWhenHealthy) throw new Cancelled('interrupted before the cluster was healthy');
  });
}

async function check(
  terminal: Terminal,
  options: HealthOptions,
  admin: Admin,
  isWatching: boolean,
): Promise<HealthReport> {
  const signal = terminal.interrupted;
  const [cluster, backup, usage] = await Promise.all([
    admin.describeCluster({ signal, timeoutMs: options.timeout }),
    ifAvailable(options, async (bounds): Promise<BackupReport> => {
      const status = await admin.backup.status({ ...bounds, signal });
      const lagMs = isWatching ? undefined : status?.lagMs;
      return { ...backupHealthOf(status), lagMs, unfinishedRestores: status?.restoreIds.length ?? 0 };
    }),
    ifAvailable(options, (bounds) => admin.metrics.topics({ ...bounds, signal })),
  ]);
  // An interrupted lookup must not make a failing backup look healthy.
  if (signal.aborted) throw new DomainError('CANCELLED', 'the check was interrupted');
  return reportOf(cluster, backup, usage?.topics);
}

/** A watch reports unreachable controllers as a problem and continues. It fails only on its first check or on a permanent error. */
function withoutResponse(error: unknown, last: HealthReport | undefined, isInterrupted: boolean): HealthReport {
  if (last === undefined || !isDomainError(error)) throw error;
  if (isInterrupted) return last;
  if (!error.retriable && error.code !== 'TIMEOUT') throw error;
  return { ...last, healthy: false, problems: [`the controllers are not responding: ${error.code}`] };
}

export function reportOf(
  cluster: ClusterDescription,
  backup?: BackupReport,
  topics: readonly TopicUsage[] = [],
): HealthReport {
  const { controllers, brokers, offlinePartitionCount, underReplicatedPartitionCount, failedReplicas } = cluster;
  const problems: string[] = [];
  if (cluster.lostMetadata !== '') problems.push(`no change is accepted, because ${cluster.lostMetadata}`);
  for (const controller of controllers) {
    const { controllerId, active, voter, promoting } = controller;
    const behind = lagOf(controller, controllers);
    if (!active) problems.push(`controller ${controllerId} is unreachable`);
    else if (!voter && promoting) problems.push(`controller ${controllerId} is catching up: ${behind} entries behind`);
  }
  if (brokers.length === 0) problems.push('the cluster has no brokers');
  for (const { broker, state } of brokers) {
    if (state !== BrokerState.ACTIVE) problems.push(`broker ${broker?.id} is ${brokerStates[state]}`);
  }
  problems.push(...cluster.slowBrokers.map(describeSlow));
  problems.push(...cluster.fullDisks.map(describeFull));
  problems.push(...cluster.deletionPausedBrokers.map(describePaused));
  if (offlinePartitionCount > 0) problems.push(`${countOf(offlinePartitionCount, 'partition')} without a leader`);
  if (underReplicatedPartitionCount > 0)
    problems.push(countOf(underReplicatedPartitionCount, 'under-replicated partition'));
  if (cluster.belowMinInsyncPartitionCount > 0)
    problems.push(
      `${countOf(cluster.belowMinInsyncPartitionCount, 'partition')} below min.insync.replicas, where writes are rejected`,
    );
  problems.push(...failedReplicas.slice(0, failedReplicasShown).map(describeFailed));
  if (failedReplicas.length > failedReplicasShown) {
    problems.push(countOf(failedReplicas.length - failedReplicasShown, 'more failed log'));
  }
  if (backup?.needsAttention) problems.push(`the backup is ${backup.text}`);
  problems.push(...describeTiering(topics));
  return {
    healthy: problems.length === 0,
    problems,
    leaderId: controllers.find(({ leader }) => leader)?.controllerId ?? 0,
    controllers: controllers.map((each) => ({
      id: each.controllerId,
      voter: each.voter,
      behind: String(lagOf(each, controllers)),
    })),
    activeBrokers: brokers.filter(({ state }) => state === BrokerState.ACTIVE).length,
    brokers: brokers.length,
    offlinePartitions: offlinePartitionCount,
    underReplicatedPartitions: underReplicatedPartitionCount,
    failedReplicas: failedReplicas.length,
    ...(backup && { backup }),
    ...(cluster.slowDiskBrokers.length > 0 && { slowDiskBrokers: cluster.slowDiskBrokers }),
  };
}

function describeTiering(topics: readonly TopicUsage[]): string[] {
  const [first, ...others] = topics.filter(({ tieringFailure }) => tieringFailure !== undefined);
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return [`tiered storage is failing for topic ${first.topic}${more}: ${first.tieringFailure}`];
}

function describeSlow({ brokerId, part }: ClusterDescription['slowBrokers'][number]): string {
  return `broker ${brokerId} is demoted because its ${part} has been much slower than that of its peers`;
}

function describeFull({ role, nodeId, freeBytes }: FullDisk): string {
  // Whole mebibytes, so that a watch does not print every small change.
  const free = `less than ${freeBytes / 2n ** 20n + 1n} MiB free`;
  return role === 'broker'
    ? `the disk of broker ${nodeId} is full (${free}): it rejects writes`
    : `the disk of ${role} ${nodeId} is nearly full (${free}): it rejects new topics and partitions`;
}

function describePaused(brokerId: number): string {
  const remedy = "check the topics' settings, then delete the file deletion-paused in its data directory";
  return `retention and compaction are paused on broker ${brokerId}: ${remedy}`;
}

export function describeFailed({ topicPartition, brokerId, reason }: FailedReplica): string {
  return `the log of ${topicPartition?.topic}-${topicPartition?.partition} on broker ${brokerId} has failed: ${reason}`;
}

function formatReport(report: HealthReport): string[] {
  const { healthy, problems, leaderId, controllers, activeBrokers, brokers, backup } = report;
  const voters = countOf(controllers.filter(({ voter }) => voter).length, 'voting controller');
  const summary = `${voters}, led by ${leaderId}; ${activeBrokers} of ${countOf(brokers, 'broker')} active`;
  return [
    `${healthy ? 'healthy' : 'not healthy'}: ${summary}`,
    ...problems.map((each) => `  ${each}`),
    ...(report.slowDiskBrokers ?? []).map(
      (id) => `warning: the disk of broker ${id} is slow or overloaded, which delays writes`,
    ),
    ...(backup ? [formatBackup(backup)] : []),
  ];
}

/** If the backup needs attention, the reason is among the problems. */
function formatBackup({ state, needsAttention, text, lagMs, unfinishedRestores }: BackupReport): string {
  const lag = lagMs === undefined ? '' : `, lag ${formatDuration(lagMs)}`;
  const restores = unfinishedRestores === 0 ? '' : `; ${countOf(unfinishedRestores, 'restore')} in progress`;
  return `backup: ${needsAttention ? state : text}${lag}${restores}`;
}
