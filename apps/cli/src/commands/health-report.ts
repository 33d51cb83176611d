/** The result of `fleetmq cluster health`, as JSON and as text. */
import type { ClusterDescription, Condition, ServerListing } from '@fleetmq/client';
import { type backupHealthOf, formatDuration } from '@fleetmq/client/formats';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { concernsNodes } from '@fleetmq/shared';
import { pageUrl } from '../manual.ts';
import { countOf } from '../output/words.ts';
import { lagOf } from './node-tables.ts';
import { describeActivity } from './servers.ts';

/** Without a controller leader, it has no controllers and its counts are 0. */
export interface HealthReport {
  readonly healthy: boolean;
  /** The messages of the unhealthy conditions. */
  readonly problems: readonly string[];
  readonly conditions: readonly Condition[];
  readonly leaderId: number;
  readonly controllers: readonly { readonly id: number; readonly voter: boolean; readonly behind: string }[];
  readonly activeBrokers: number;
  readonly brokers: number;
  readonly offlinePartitions: number;
  readonly underReplicatedPartitions: number;
  readonly failedReplicas: number;
  /** Absent if the gateway does not report it, for example because the caller lacks the permission. */
  readonly backup?: BackupReport;
  /** Present once the cluster has invited a server. */
  readonly servers?: ServerListing;
  readonly slowDiskBrokers?: readonly number[];
}

export interface BackupReport extends ReturnType<typeof backupHealthOf> {
  /** A watch leaves it out, because it would print every reading. */
  readonly lagMs: number | undefined;
  readonly unfinishedRestores: number;
}

const shownPerCode = 10;

export function reportWith(
  conditions: readonly Condition[],
  cluster: ClusterDescription | undefined,
  backup?: BackupReport,
): HealthReport {
  const { controllers = [], brokers = [], failedReplicas = [], slowDiskBrokers = [] } = cluster ?? {};
  const problems = messagesOf(conditions.filter(({ unhealthy }) => unhealthy));
  return {
    healthy: problems.length === 0,
    problems,
    conditions,
    leaderId: controllers.find(({ leader }) => leader)?.controllerId ?? 0,
    controllers: controllers.map((each) => ({
      id: each.controllerId,
      voter: each.voter,
      behind: String(lagOf(each, controllers)),
    })),
    activeBrokers: brokers.filter(({ state }) => state === BrokerState.ACTIVE).length,
    brokers: brokers.length,
    offlinePartitions: cluster?.offlinePartitionCount ?? 0,
    underReplicatedPartitions: cluster?.underReplicatedPartitionCount ?? 0,
    failedReplicas: failedReplicas.length,
    ...(backup && { backup }),
    ...(slowDiskBrokers.length > 0 && { slowDiskBrokers }),
  };
}

/** For `--nodes`. The other conditions are still listed, but are not unhealthy. */
export function judgeOnlyNodes(report: HealthReport): HealthReport {
  const conditions = report.conditions.map((each) => (concernsNodes(each) ? each : { ...each, unhealthy: false }));
  const problems = messagesOf(conditions.filter(({ unhealthy }) => unhealthy));
  return { ...report, healthy: problems.length === 0, problems, conditions };
}

function messagesOf(conditions: readonly Condition[]): string[] {
  return [...Map.groupBy(conditions, ({ code }) => code)].flatMap(([code, all]) => [
    ...all.slice(0, shownPerCode).map(({ message }) => message),
    ...(all.length > shownPerCode ? [`at least ${all.length - shownPerCode} more of ${code}`] : []),
  ]);
}

export function formatReport(report: HealthReport): string[] {
  const { healthy, problems, conditions, leaderId, controllers, activeBrokers, brokers, backup, servers } = report;
  const voters = countOf(controllers.filter(({ voter }) => voter).length, 'voting controller');
  const summary = `${voters}, led by ${leaderId}; ${activeBrokers} of ${countOf(brokers, 'broker')} active`;
  const listed = conditions.filter(({ code }) => servers === undefined || code !== 'CANNOT_LOSE_SERVER');
  const others = (wanted: Condition['severity']): string[] =>
    messagesOf(listed.filter(({ unhealthy, severity }) => !unhealthy && severity === wanted));
  return [
    `${healthy ? 'healthy' : 'not healthy'}: ${controllers.length === 0 ? 'no controller leader is reachable' : summary}`,
    ...problems.map((each) => `  ${each}`),
    ...others('error').map((each) => `not judged: ${each}`),
    ...others('warning').map((each) => `warning: ${each}`),
    ...(servers ? [servers.summary, ...describeActivity(servers)].map((line) => `servers: ${line}`) : []),
    ...(backup ? [formatBackup(backup)] : []),
  ];
}

export function formatRemedies(conditions: readonly Condition[], gatewayManual: string | undefined): string[] {
  return [...Map.groupBy(conditions, ({ code }) => code).values()].flatMap((all) => {
    const { code, runbook } = all[0] as Condition;
    const since = new Date(Math.min(...all.map(({ startTimeMs }) => startTimeMs))).toISOString().slice(0, 19);
    const remedies = [...new Set(all.map(({ remedy }) => remedy))];
    return [
      '',
      `${code} since ${since}Z`,
      ...remedies.slice(0, shownPerCode).map((remedy) => `  try: ${remedy}`),
      ...(remedies.length > shownPerCode ? [`  -o json lists ${remedies.length - shownPerCode} more remedies`] : []),
      `  see: ${pageUrl(runbook, gatewayManual)}`,
    ];
  });
}

/** If the backup needs attention, the reason is among the problems. */
function formatBackup({ state, needsAttention, text, lagMs, unfinishedRestores }: BackupReport): string {
  const lag = lagMs === undefined ? '' : `, lag ${formatDuration(lagMs)}`;
  const restores = unfinishedRestores === 0 ? '' : `; ${countOf(unfinishedRestores, 'restore')} in progress`;
  return `backup: ${needsAttention ? state : text}${lag}${restores}`;
}
