/** `fleetmq cluster health`: shows the cluster's conditions, and fails if the cluster marks one of them as unhealthy. */
import type { Client, ClusterDescription } from '@fleetmq/client';
import { backupHealthOf } from '@fleetmq/client/formats';
import type { TlsOptions } from '@fleetmq/client/node';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { listItems } from '../arguments/parse.ts';
import { Cancelled, CommandError, exitCode, Unhealthy } from '../failure.ts';
import { findGatewayManual } from '../manual.ts';
import { say } from '../output/notices.ts';
import { printOne } from '../output/print.ts';
import { type CommonOptions, ifAvailable, pause, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { limitTotalWait, type MaxWaitOption } from '../wait-limit.ts';
import {
  type BackupReport,
  formatRemedies,
  formatReport,
  type HealthReport,
  judgeOnlyNodes,
  reportWith,
} from './health-report.ts';

interface HealthOptions extends CommonOptions, MaxWaitOption {
  readonly watch?: boolean;
  readonly exitWhenHealthy?: boolean;
  readonly nodes?: boolean;
  readonly interval: number;
}

interface Gateway {
  readonly client: Client;
  readonly url: string | undefined;
  readonly tls: TlsOptions | undefined;
}

/** A watch reports an outage that lasts this long, instead of retrying silently. */
const outageMs = 7_000;
/** How long to wait for the cluster's description once a gateway has reported that there is no leader. */
const leaderlessMs = 1_000;

export async function clusterHealth(terminal: Terminal, options: HealthOptions): Promise<void> {
  const { watch = false, exitWhenHealthy = false } = options;
  const startMs = performance.now();
  await withClient(
    terminal,
    { ...options, waitsForGateway: watch || exitWhenHealthy, connectLimitMs: options.maxWait },
    (client, { settings }, { tls }) => {
      const gateway = { client, url: settings.url, tls };
      return limitTotalWait(terminal, options, startMs, (limited) => showHealth(limited, options, gateway, startMs));
    },
  );
}

/** While watching, JSON output is one line per change, the same as NDJSON. */
async function showHealth(
  terminal: Terminal,
  options: HealthOptions,
  { client, url, tls }: Gateway,
  startMs: number,
): Promise<void> {
  const { output, watch = false, exitWhenHealthy = false, interval } = options;
  const isWatching = watch || exitWhenHealthy;
  const format = isWatching && output === 'json' ? 'ndjson' : output;
  let last: HealthReport | undefined;
  let printed = '';
  let needsNotice = exitWhenHealthy && options.isTimeoutExplicit === true && options.maxWait === undefined;
  do {
    const timeout = last === undefined ? options.timeout : Math.min(options.timeout, outageMs);
    const report = await check(terminal, { ...options, timeout }, client, isWatching).then(
      (whole) => withServers(options.nodes ? judgeOnlyNodes(whole) : whole, options, client),
      (error: unknown) => withoutResponse(error, last, terminal.interrupted.aborted),
    );
    last = report;
    const lines = formatReport(report);
    if (!isWatching && format === 'table' && report.conditions.length > 0) {
      const gateways = url === undefined ? [] : listItems(url);
      const manual = await findGatewayManual(gateways, tls, terminal.interrupted);
      lines.push(...formatRemedies(report.conditions, manual));
    }
    // Some conditions get a new start time at each reading.
    const shown = JSON.stringify(format === 'table' ? lines : report, (key, value) =>
      key === 'startTimeMs' ? 0 : value,
    );
    const isOpen = shown === printed || (await printOne(terminal, format, report, () => lines));
    printed = shown;
    if (!isWatching && !report.healthy) throw failureOf(report);
    if (exitWhenHealthy ? report.healthy : !watch || !isOpen) return;
    // Released scripts rely on this wait outlasting --timeout, but a person may expect it to end there.
    if (needsNotice && performance.now() >= startMs + options.timeout) {
      needsNotice = false;
      await say(
        terminal,
        options,
        'still waiting: --timeout limits only each request; use --max-wait to limit the wait',
      );
    }
  } while (await pause(terminal, interval));
  if (exitWhenHealthy)
    throw new Cancelled(
      `stopped waiting, but the cluster is not healthy: ${last.problems.join('; ')}`,
      'fleetmq cluster health',
    );
}

async function check(
  terminal: Terminal,
  options: HealthOptions,
  client: Client,
  isWatching: boolean,
): Promise<HealthReport> {
  const { admin } = client;
  const signal = terminal.interrupted;
  const bounds = { signal, timeoutMs: options.timeout };
  const [reported, backup] = await Promise.all([
    admin.conditions(bounds),
    ifAvailable(options, async (bounds): Promise<BackupReport> => {
      const status = await admin.backup.status({ ...bounds, signal });
      const lagMs = isWatching ? undefined : status?.lagMs;
      return { ...backupHealthOf(status), lagMs, unfinishedRestores: status?.restoreIds.length ?? 0 };
    }),
  ]);
  const has = (code: string): boolean => reported.some((each) => each.code === code);
  const describe = (within: { readonly timeoutMs: number }) => admin.describeCluster({ ...within, signal });
  let cluster: ClusterDescription | undefined;
  if (has('NO_CONTROLLER_LEADER')) cluster = await ifAvailable({ ...options, timeout: leaderlessMs }, describe);
  else cluster = await (has('GATEWAY_CUT_OFF') ? ifAvailable(options, describe) : describe(bounds));
  // An interrupted lookup must not make a failing backup look healthy.
  if (signal.aborted) throw new DomainError('CANCELLED', 'the check was interrupted');
  return reportWith(reported, cluster, backup);
}

async function withServers(report: HealthReport, options: HealthOptions, { admin }: Client): Promise<HealthReport> {
  if (report.leaderId === 0) return report;
  const servers = await ifAvailable(options, (bounds) => admin.servers.list(bounds));
  if (servers === undefined) return report;
  // Separate services that were never meant to survive a loss need no reminder.
  const isMeantToSurvive = report.brokers >= 3 && report.controllers.filter(({ voter }) => voter).length >= 3;
  const isShown = servers.servers.length > 0 || (isMeantToSurvive && servers.summary !== '' && !servers.canLoseServer);
  return isShown ? { ...report, servers } : report;
}

/** A watch reports an unreachable cluster as a problem and continues. It fails only on its first check or on a permanent error. */
function withoutResponse(error: unknown, last: HealthReport | undefined, isInterrupted: boolean): HealthReport {
  if (last === undefined || !isDomainError(error)) throw error;
  if (isInterrupted) return last;
  if (!error.retriable && error.code !== 'TIMEOUT') throw error;
  const { servers: _outdated, ...known } = last;
  return { ...known, healthy: false, problems: [`the controllers are not responding: ${error.code}`], conditions: [] };
}

/** Without a controller leader, the exit code is that of any other command that needs one. */
function failureOf({ problems, conditions, controllers }: HealthReport): CommandError {
  const message = problems.join('; ');
  if (controllers.length === 0)
    return new CommandError({ exitCode: exitCode.unavailable, code: 'NOT_AVAILABLE', message });
  const isOnlyBackup = conditions.every(({ unhealthy, code }) => !unhealthy || code === 'BACKUP_FAILING');
  return new Unhealthy(message, isOnlyBackup ? 'fleetmq backup status' : undefined);
}
