/**
 * `fleetmq dev`: runs a cluster as local processes, on the loopback interface. It prints one line of JSON when the
 * cluster accepts records, and stops the cluster on SIGINT, SIGTERM or SIGHUP. It does not restart a process that exits.
 */
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';
import { type LocalSecurity, prepareLocalSecurity } from '@fleetmq/certificates';
import { connect } from '@fleetmq/client/node';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { DomainError, isDomainError } from '@fleetmq/shared';
import {
  checkBrokerCount,
  checkDataFolder,
  type FleetProcesses,
  type FleetRole,
  fleetSize,
  type ServiceProcess,
  startFleetProcesses,
} from '@fleetmq/shared/runtime/fleet';
import { CommandError, describeFailure, exitCode } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import { type QuietOption, say, sayWhenIdle } from '../output/notices.ts';
import { printOne } from '../output/print.ts';
import { pause } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface DevOptions extends QuietOption {
  readonly controllers: number;
  readonly brokers: number;
  readonly data: string;
  /** 0 picks unused ports. */
  readonly port: number;
  readonly timeout: number;
  readonly logLevel?: string;
  readonly secure?: boolean;
  readonly 'security.confirmOpen'?: boolean;
  readonly 'data.confirmMigration'?: boolean;
  readonly 'backup.url'?: string;
}

/**
 * At their default interval, Raft's heartbeats take much of an idle cluster's CPU time, and this one shares a laptop. Brokers
 * keep theirs, because a killed broker is fenced only after 1.3 intervals.
 */
const slowHeartbeats = ['--raft.heartbeat-ms=500', '--raft.election-timeout-ms=1500'];

export async function dev(terminal: Terminal, options: DevOptions): Promise<void> {
  checkDataFolder(options.data, options);
  checkBrokerCount(options.data, options);
  const security = options.secure ? await prepareLocalSecurity(options.data, fleetSize(options)) : undefined;
  const flags = options.logLevel === undefined ? [] : [`--log.level=${options.logLevel}`];
  const backup = options['backup.url'] === undefined ? [] : [`--backup.url=${options['backup.url']}`];
  const consent = options['security.confirmOpen'] ? ['--security.confirm-open=true'] : [];
  if (options['data.confirmMigration']) consent.push('--data.confirm-migration=true');
  const running = new Set<ServiceProcess>();
  const killAll = (): void => {
    for (const member of running) member.signal('SIGKILL');
  };
  // A forced exit leaves no time for a graceful stop. If this process is killed, the services see their stdin close and stop.
  process.once('exit', killAll);
  using starting = sayWhenIdle(
    terminal,
    options,
    () => `waiting for the cluster to start; its data and logs are in ${options.data}`,
  );
  try {
    await using fleet = await startFleetProcesses({
      controllers: options.controllers,
      brokers: options.brokers,
      dataFolder: options.data,
      ports: options.port === 0 ? 'free' : options.port,
      startTimeoutMs: options.timeout,
      security,
      entryPoint: mainOf,
      flags: { controller: [...flags, ...slowHeartbeats, ...consent], broker: [...flags, ...backup], gateway: flags },
      signal: terminal.interrupted,
      onStarted: (member) => {
        running.add(member);
        void member.ended.then(() => running.delete(member));
      },
      onUnexpectedEnd: (member, { code, signal }) => {
        const how = signal ?? `code ${code}`;
        void say(terminal, {}, `${member.name} exited with ${how}; see ${member.logFile}`);
      },
    });
    await waitUntilUsable(terminal, fleet, security, options).catch(async (error: unknown) => {
      // The administrator can change their password or rights, which must not keep the cluster from starting.
      const failure = describeFailure(error);
      if (security === undefined || failure.exitCode !== exitCode.denied) throw error;
      await say(terminal, {}, `warning: cannot use the password in ${security.passwordFile}: ${failure.message}`);
    });
    starting[Symbol.dispose]();
    await printOne(terminal, 'ndjson', describe(fleet, security));
    await say(terminal, options, `Kafka clients connect to ${addressOf(fleet.ports.gateway.client)}`);
    await say(
      terminal,
      options,
      `ready; open ${fleet.url} in a browser, or try: fleetmq ${firstCommand(security)} --url ${fleet.url}`,
    );
    await interruption(terminal);
    await say(terminal, options, 'stopping');
  } catch (error) {
    if (terminal.interrupted.aborted) return;
    if (!isDomainError(error)) throw error;
    // A failed start quotes lines of the service's log.
    const [message = '', ...details] = error.message.split('\n');
    throw new CommandError({ ...describeFailure(error), message, details });
  } finally {
    process.removeListener('exit', killAll);
  }
}

/** Waits until the gateway reports every broker as active. */
async function waitUntilUsable(
  terminal: Terminal,
  fleet: FleetProcesses,
  security: LocalSecurity | undefined,
  options: DevOptions,
): Promise<void> {
  const deadlineMs = performance.now() + options.timeout;
  const login = security && {
    tls: { ca: security.ca },
    auth: { username: security.user, password: security.password },
  };
  await using client = await connect({ url: fleet.url, ...login, timeoutMs: options.timeout, clientId: 'fleetmq-dev' });
  for (;;) {
    const brokers = await client.admin.brokers({ signal: terminal.interrupted });
    const count = brokers.filter(({ state }) => state === BrokerState.ACTIVE).length;
    if (count >= options.brokers) return;
    if (performance.now() > deadlineMs) {
      throw new DomainError(
        'TIMEOUT',
        `only ${count} of ${options.brokers} brokers became active; see the logs in ${fleet.dataFolder}`,
      );
    }
    await pause(terminal, 100);
  }
}

function addressOf(port: number): string {
  return `127.0.0.1:${port}`;
}

function describe(fleet: FleetProcesses, security: LocalSecurity | undefined): object {
  const { gateway, brokers, controllers } = fleet.ports;
  return {
    ready: true,
    gateway: { url: fleet.url, pid: fleet.member('gateway').pid },
    kafka: addressOf(gateway.client),
    brokers: brokers.map(({ client, internal, ops }, index) => ({
      id: index + 1,
      client: addressOf(client),
      internal: addressOf(internal),
      ops: addressOf(ops),
      pid: fleet.member('broker', index + 1).pid,
    })),
    controllers: controllers.map(({ internal }, index) => ({
      id: index + 1,
      internal: addressOf(internal),
      pid: fleet.member('controller', index + 1).pid,
    })),
    data: path.resolve(fleet.dataFolder),
    security: security && { caFile: security.caFile, user: security.user, passwordFile: security.passwordFile },
  };
}

function firstCommand(security: LocalSecurity | undefined): string {
  if (security === undefined) return 'topic create TOPIC';
  return `login --tls-ca ${shellWord(security.caFile)} --user ${security.user} --password-file ${shellWord(security.passwordFile)}`;
}

function mainOf(role: FleetRole): string {
  return fileURLToPath(import.meta.resolve(`@fleetmq/${role}/main`));
}

function interruption({ interrupted }: Terminal): Promise<void> {
  return new Promise((resolve) => {
    if (interrupted.aborted) resolve();
    else interrupted.addEventListener('abort', () => resolve(), { once: true });
  });
}
