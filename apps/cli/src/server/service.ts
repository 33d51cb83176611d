/**
 * `fleetmq server`: a controller, a broker and a gateway in one process. They are the production services, talk to
 * each other over loopback and keep their usual data directories, so separate processes can later take over the data.
 * Only the gateway's calls to the broker skip the socket. With `cluster.address`, they listen there instead, as one machine of a cluster (`cluster/`).
 * The gateway starts last and stops first, so its readiness is the whole server's.
 */

import { existsSync, realpathSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import * as path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { type Broker, brokerService } from '@fleetmq/broker/service';
import { type Controller, controllerService } from '@fleetmq/controller/service';
import { gatewayService } from '@fleetmq/gateway/service';
import { isSecuredData } from '@fleetmq/metadata';
import { assert, DomainError, isDomainError } from '@fleetmq/shared';
import { type ConfigSchema, type ServiceContext, type ServiceDefinition, valueAt } from '@fleetmq/shared/node';
import {
  checkBrokerCount,
  checkDataFolder,
  FleetPlan,
  type FleetRole,
  type FleetSecurityFiles,
  type ListenerAddress,
} from '@fleetmq/shared/runtime/fleet';
import { openJoinListener } from './cluster/join-listener.ts';
import { readMember } from './cluster/member-file.ts';
import { Membership } from './cluster/membership.ts';
import { configFor, type ServerConfig, serverSchema } from './config.ts';
import { formatLogLine, formatSummary, type Summary } from './display.ts';
import { portsOf } from './ports.ts';
import { modeOf, securityOf } from './security.ts';

interface Server extends AsyncDisposable {
  /** The fields of the line that reports that the server has started. */
  readonly description: object;
  readonly summary: Summary;
  /** Resolves if a newer server replaces this one and then fails to start. */
  readonly handedBack: Promise<void>;
}

const size = { controllers: 1, brokers: 1 };
/** The internal topics can only have one replica here, and the broker would warn if it wanted more. */
const singleReplicaFlags = ['--groups.replication-factor=1', '--transactions.replication-factor=1'];

export const serverService: ServiceDefinition<typeof serverSchema, Server> = {
  name: 'server',
  schema: serverSchema,
  logLevel: (config) => config.log.level,
  // The server's configuration contains the settings that these functions read.
  stopDeadlineMs: (config) =>
    [gatewayService, brokerService].reduce((sum, each) => sum + (each.stopDeadlineMs?.(config as never) ?? 0), 0),
  check: checkSettings,
  start: startServer,
  describe: ({ description }) => description,
  display: { summary: ({ summary }) => formatSummary(summary), logLine: formatLogLine },
};

/** Each service checks its settings as those of a single node. Certificates are issued only at the start, so it gets names without files. */
async function checkSettings(config: ServerConfig): Promise<void> {
  const url = backupUrlOf(config);
  checkBackupUrl(url, config.data.folder);
  if (valueAt(config, ['backup', 'restore-on-start']) === true) checkSelfRestore(config, url);
  const files = { certFile: 'node.crt', keyFile: 'node.key' };
  const issued = {
    caFile: 'ca.crt',
    filesOf: () => files,
    user: config.security.bootstrap.user,
    passwordFile: 'password',
  };
  // A cluster's server can get its mode from the cluster.
  const isInCluster = (config.cluster.address ?? config['join-file'] ?? readMember(config.data.folder)) !== undefined;
  const mode = isInCluster ? config.security.mode : modeOf(config);
  const security = mode === 'secured' ? issued : undefined;
  const plan = new FleetPlan({
    ports: await portsOf(config, config.cluster.address),
    dataFolder: config.data.folder,
    security,
  });
  await controllerService.check?.(configFor(controllerService.schema, config, plan.flagsOf('controller', 1)));
  // A broker in its own process would refuse this setting.
  const brokerFlags = [...plan.flagsOf('broker', 1), '--backup.restore-on-start=false'];
  await brokerService.check?.(configFor(brokerService.schema, config, brokerFlags));
  await gatewayService.check?.(configFor(gatewayService.schema, config, plan.flagsOf('gateway', 1)));
}

/** The services start again whenever a successor gives up, so that a failed deployment does not end in an outage. */
async function startServer(config: ServerConfig, context: ServiceContext): Promise<Server | undefined> {
  checkBackupUrl(backupUrlOf(config), config.data.folder);
  const membership = await Membership.open(config, context);
  if (membership !== undefined && config.quorum.recover) return await recover(config, context, membership);
  if (membership !== undefined) return await startServices(membership.configure(config, context), context, membership);
  const first = await startServices(config, context);
  // The links that lead to the data may be removed before a restart.
  const data = { ...config.data, folder: realpathSync(config.data.folder) };
  let running: Promise<Server | undefined> = Promise.resolve(first);
  const restart = async (server: Server): Promise<Server> => {
    context.logger.warn({}, 'the newer server has failed to start, so this one takes over again');
    await server[Symbol.asyncDispose]();
    const next = await startServices({ ...config, data }, context);
    // The new start has backed up whatever the last upload had not.
    process.exitCode = undefined;
    return watch(next);
  };
  const watch = (server: Server): Server => {
    void server.handedBack.then(() => {
      running = restart(server).catch(
        (error: unknown) => void context.fail('the server could not take over again', error),
      );
    });
    return server;
  };
  return { ...watch(first), [Symbol.asyncDispose]: async () => (await running)?.[Symbol.asyncDispose]() };
}

/** A directory that cannot be listed counts as unknown itself. */
async function listServerDirectory(folder: string, serverId: number): Promise<string[]> {
  const list = (directory: string): Promise<string[]> => readdir(path.join(folder, directory)).catch(() => ['.']);
  const controller = `controller-${serverId}`;
  return [...(await list('')), ...(await list(controller)).map((name) => `${controller}/${name}`)];
}

/** The controller rewrites its metadata instead of starting, so it needs no certificates. */
async function recover(config: ServerConfig, context: ServiceContext, membership: Membership): Promise<undefined> {
  const own = configFor(controllerService.schema, config, [
    ...membership.flagsOf('controller'),
    '--security.mode=open',
  ]);
  await controllerService.start(own, { ...context, server: membership.factsAt(config.listen.client.port) });
  return undefined;
}

async function startServices(config: ServerConfig, context: ServiceContext, membership?: Membership): Promise<Server> {
  const { data, listen } = config;
  if (!membership?.hasPeers) checkDirectory(data.folder);
  const restoresItself = valueAt(config, ['backup', 'restore-on-start']) === true;
  if (restoresItself) checkSelfRestore(config, backupUrlOf(config));
  await using opened = new AsyncDisposableStack();
  const ports = await portsOf(config, membership?.address);
  const security = await securityOf(config, context.logger, opened, membership);
  const hostOf = membership && (() => membership.address);
  const plan = new FleetPlan({ ports, dataFolder: data.folder, security, hostOf });
  const id = membership?.serverId ?? 1;
  const described: Partial<Record<FleetRole, unknown>> = {};
  let broker: Broker | undefined;
  const shared: ServiceContext = {
    ...context,
    localLanes: new Map(),
    localControllerId: membership && (() => membership.localControllerId()),
    dataLoss: new AbortController(),
    listServerDirectory: () => listServerDirectory(membership?.folder ?? data.folder, id),
    assertWritable: () => broker?.backup.assertWritable(),
    isBrokerRunning: (brokerId) => brokerId === id && broker !== undefined,
    server: membership?.factsAt(listen.client.port),
  };
  const flagsOf = (role: FleetRole): string[] => [
    ...plan.flagsOf(role, 1),
    `--listen.ops.host=${listen.ops.host}`,
    ...(membership?.flagsOf(role) ?? []),
  ];

  async function start<Schema extends ConfigSchema, Service extends AsyncDisposable>(
    definition: ServiceDefinition<Schema, Service>,
    ...flags: string[]
  ): Promise<Service> {
    const role = definition.name as FleetRole;
    const own = configFor(definition.schema, config, [...flagsOf(role), ...flags]);
    context.stopping.throwIfAborted();
    const service = opened.use(await definition.start(own, { ...shared, logger: context.logger.child({ role }) }));
    assert(service !== undefined, 'only quorum.recover starts no service');
    described[role] = definition.describe?.(service, own);
    return service;
  }

  const controller = await start(controllerService);
  await elect(controller);
  if (membership !== undefined) {
    await membership.onControllerStarted(controller, context, opened);
    const { security: settings } = configFor(controllerService.schema, config, flagsOf('controller'));
    await openJoinListener({ controller, membership, settings, logger: context.logger }, opened);
  }
  const startBroker = (): Promise<Broker> => start(brokerService, ...(membership ? [] : singleReplicaFlags));
  try {
    broker = await startBroker();
  } catch (error) {
    if (!isDomainError(error)) throw error;
    if (error.code === 'DUPLICATE_REQUEST' && !membership?.hasPeers) throw lostBrokerDirectory(data.folder, error);
    if (error.code !== 'WRONG_CLUSTER' || !membership?.hasPeers) throw error;
    await waitForLeader(controller, context);
    broker = await startBroker();
  }
  const lease = restoresItself
    ? await broker.backup.restoreOnStart(restoreModeOf(config), context.stopping)
    : undefined;
  if (config.security.mode === 'secured') await waitForLogins(controller, context.stopping);
  const { listeners, stop } = await start(gatewayService, `--listen.client.host=${listen.client.host}`);
  // The process stays, because a supervisor would restart it, and it would then take the history back.
  const handedBack = Promise.withResolvers<void>();
  lease?.replaced.addEventListener('abort', async () => {
    await stop();
    if (await lease.isHandedBack(context.stopping)) handedBack.resolve();
  });
  lease?.replaced.throwIfAborted();

  const server = membership && { id, address: membership.address };
  const about = { ...describeServer(config, security, listeners), server };
  context.logger.info({ url: about.url }, 'the server is ready');
  const services = opened.move();
  return {
    description: { ...about, ...described },
    summary: { ...about, hasConsole: valueAt(config, ['console', 'enabled']) === true },
    handedBack: handedBack.promise,
    [Symbol.asyncDispose]: () => services.disposeAsync(),
  };
}

function restoreModeOf({ security }: ServerConfig): Parameters<Broker['backup']['restoreOnStart']>[0] {
  const refusesSecured = security.mode !== 'secured' && !security['confirm-open'];
  return { isOpenByDefault: security.mode === undefined, refusesSecured };
}

function describeServer(
  config: ServerConfig,
  security: FleetSecurityFiles | undefined,
  { client, kafka = client }: { readonly client: ListenerAddress; readonly kafka?: ListenerAddress | undefined },
): Omit<Summary, 'hasConsole'> {
  const { data, listen } = config;
  const hasTls = (security !== undefined || listen.client['tls-cert'] !== undefined) && !listen.client.plaintext;
  return {
    url: `${hasTls ? 'https' : 'http'}://${urlHostOf(client.host)}:${client.port}`,
    kafka: valueAt(config, ['kafka', 'enabled']) === true ? `${urlHostOf(kafka.host)}:${kafka.port}` : undefined,
    data: path.resolve(data.folder),
    backup: backupUrlOf(config),
    security: security && { caFile: security.caFile, user: security.user, passwordFile: security.passwordFile },
  };
}

function backupUrlOf(config: ServerConfig): string | undefined {
  return valueAt(config, ['backup', 'url']) as string | undefined;
}

/** A restarted controller cannot campaign until it has replayed its log, and would then wait for an election timeout. */
async function elect({ node: { driver, controllerId } }: Controller): Promise<void> {
  for (let tries = 0; tries < 100 && driver.unappliedConfChanges().length > 0; tries++) await delay(5);
  const isOnlyVoter = driver.confState.voters.join() === String(controllerId);
  if (isOnlyVoter && driver.summary().role === 'StateFollower') driver.campaign();
}

/** While the quorum has no leader, a broker tries every address, and may reach a wiped server that has founded a cluster of its own. */
async function waitForLeader(
  { node: { leadership } }: Controller,
  { logger, stopping }: ServiceContext,
): Promise<void> {
  logger.warn({}, "a server's address belongs to another cluster; waiting until this cluster has a leader");
  while (leadership.leaderId === 0) await delay(100, undefined, { signal: stopping });
}

/** A new cluster refuses logins until it has its administrator and then its token keys. The controller logs a failure. */
async function waitForLogins({ node: { stateMachine } }: Controller, stopping: AbortSignal): Promise<void> {
  const hasKeys = (): boolean => isSecuredData(stateMachine.image.security);
  for (let tries = 0; tries < 500 && !hasKeys() && !stopping.aborted; tries++) await delay(10);
}

/** Another node's or a larger cluster's data must not look like an empty directory. */
function checkDirectory(folder: string): void {
  checkDataFolder(folder, size);
  checkBrokerCount(folder, size);
  if (!existsSync(path.join(folder, 'meta.json'))) return;
  const text = `${folder} is the data directory of a single service: add --role, or use another data.folder`;
  throw new DomainError('INVALID_CONFIG', text);
}

/** The controller takes a new directory for a second broker with the same ID, which a single node cannot have. */
function lostBrokerDirectory(folder: string, cause: DomainError): Error {
  const problem = `${path.resolve(folder, 'broker-1')} is not the directory that has this server's records`;
  const advice = 'put the original back, or start with an empty data directory and restore a backup';
  return new Error(`${problem}: ${advice}`, { cause });
}

/** The broker checks only its own subdirectory. */
function checkBackupUrl(url: string | undefined, folder: string): void {
  if (url === undefined || !`${URL.parse(url)?.href}/`.startsWith(`${pathToFileURL(path.resolve(folder)).href}/`))
    return;
  const text = `backup.url is inside the data directory ${path.resolve(folder)} and would be lost with it; choose another disk`;
  throw new DomainError('INVALID_CONFIG', text);
}

/** What the server generates in its data directory would change with every lost disk, and lock its clients out. */
function checkSelfRestore({ security, listen: { client } }: ServerConfig, url: string | undefined): void {
  const isSecured = security.mode === 'secured';
  const missing = [
    url === undefined && 'backup.url',
    isSecured && security.bootstrap['password-file'] === undefined && 'security.bootstrap.password-file',
    isSecured && client['tls-cert'] === undefined && !client.plaintext && 'listen.client.tls-cert and tls-key',
  ].filter(Boolean);
  if (missing.length === 0) return;
  const text = `backup.restore-on-start cannot rely on the data directory: set ${missing.join(', ')}`;
  throw new DomainError('INVALID_CONFIG', text);
}

function urlHostOf(listenHost: string): string {
  if (listenHost === '0.0.0.0' || listenHost === '::') return '127.0.0.1';
  return listenHost.includes(':') ? `[${listenHost}]` : listenHost;
}
