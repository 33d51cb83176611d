/**
 * The controller's composition root, written in startup order. A failed startup closes whatever it had opened. Shutdown
 * runs in reverse: report not ready, transfer leadership, end the watches, close the listeners and then close the node.
 * Apart from the OTEL_* variables of its telemetry, it reads no environment variables and keeps no global state.
 */

import { authorityOf } from '@fleetmq/metadata';
import {
  createHealthState,
  type HealthState,
  internalLimits,
  observeCalls,
  openTransportSecurity,
  type TransportSecurity,
} from '@fleetmq/rpc';
import { processChecker } from '@fleetmq/schema/process';
import {
  type Clock,
  type Disk,
  DomainError,
  type Logger,
  type Random,
  releaseVersion,
  type SupervisedTask,
  silentLogger,
  type Timers,
  taskFailing,
  whenAborted,
} from '@fleetmq/shared';
import {
  addDiskMetrics,
  addProcessMetrics,
  type DataFolder,
  MetricsRegistry,
  nodeChecksum,
  nodeClock,
  nodeRandom,
  nodeTimers,
  observeProcess,
  openDataFolder,
  Readiness,
  RunRecord,
  type ServiceContext,
  startOps,
} from '@fleetmq/shared/node';
import { openTelemetry } from '@fleetmq/telemetry';
import type { ControllerConfig } from './config.ts';
import { type PartitionHealth, partitionHealth } from './domain/partition-health.ts';
import { parsePeers } from './domain/peers.ts';
import { controllerRoutes } from './rpc/routes.ts';
import { checkConfig } from './settings-check.ts';
import { type ControllerNode, createNode } from './shell/node.ts';
import { createAsk } from './shell/node-members.ts';
import type { NodeState } from './shell/quorum/member-status.ts';
import { checkPeerRelease } from './shell/quorum/peer-release.ts';
import type { Failpoints } from './shell/raft/failpoint.ts';
import { ballastTaskName, keepBallast } from './shell/storage/ballast.ts';

export interface ControllerPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Called once, when the node cannot continue. It has stopped participating and should be disposed of. */
  readonly onFatal: (error: unknown) => void;
  /** See `NodePorts`. */
  readonly onStaleDirectory?: (error: DomainError) => void;
  /** See `NodePorts`. */
  readonly onNeedsConsent?: (error: DomainError) => void;
  /** Replaces the files of the data directory, for in-memory clusters. By default, real files are used. */
  readonly disk?: Disk;
  /** See `ServiceContext`. */
  readonly dataLoss?: AbortController | undefined;
  /** For brokers in the same process: one that is known to be running is never fenced for late heartbeats. */
  readonly isBrokerRunning?: ((brokerId: number) => boolean) | undefined;
  /** See `ServiceContext`. */
  readonly server?: ServiceContext['server'];
  /** Hooks that tests run between the steps of the Raft driver. Disabled by default. */
  readonly failpoint?: Failpoints;
}

export interface ListenerAddress {
  readonly host: string;
  readonly port: number;
}

export interface Controller extends AsyncDisposable {
  readonly listeners: { readonly internal: ListenerAddress; readonly ops: ListenerAddress };
  readonly metrics: Pick<MetricsRegistry, 'declarations'>;
  readonly node: ControllerNode;
  /** Whether a leader is known. */
  readonly isReady: boolean;
  /** With `handOver` false, stops as if the process had been killed, except that files are closed. Idempotent. */
  stop(options?: { readonly handOver?: boolean }): Promise<void>;
}

const joined = 'quorum joined';
const serving = 'not stopping';
/** Why a node without a leader is not ready. */
const reasons: Readonly<Record<NodeState, string>> = {
  member: 'no leader is known',
  joining: 'waiting to be added to a quorum: run "fleetmq controller add HOST:PORT"',
  removed: 'removed from the quorum: stop this controller; its data directory cannot be reused',
};

export async function createController(
  config: ControllerConfig,
  overrides: Partial<ControllerPorts> = {},
): Promise<Controller> {
  const ports = { ...nodePorts(overrides.logger ?? silentLogger), ...overrides };
  const { logger } = ports;
  checkConfig(config);
  const peers = new Map(parsePeers(config.quorum.peers, config.node.id, config.quorum.join));
  await using opened = new AsyncDisposableStack();

  const self = { role: 'controller', id: config.node.id, host: peers.get(config.node.id)?.host } as const;
  const security = opened.use(await openTransportSecurity({ settings: config.security, node: self, logger }));
  const transportAt = openPool(config, security, opened);
  const folder = await openFolder(config, ports, opened);
  const dataLoss = ports.dataLoss ?? new AbortController();
  const files = await openOwnFiles(folder, ports, dataLoss.signal, opened);
  const heapBytes = config.schemas['heap-bytes'];
  const schemaChecker = opened.use(processChecker({ owner: 'controller', heapBytes, timers: nodeTimers, logger }));
  const allPorts = { ...ports, checksum: nodeChecksum, transportAt, schemaChecker, dataLoss, onFatal: files.onFatal };
  const node = opened.use(await createNode(config, folder, peers, allPorts));
  await checkPeerRelease(node, createAsk(transportAt, config.raft['election-timeout-ms']));

  const metrics = openMonitoring(config, { ...ports, ...files }, node, security, opened);
  const readiness = new Readiness([joined, serving]);
  const health = createHealthState();
  const stopping = new AbortController();
  const telemetry = opened.use(
    await openTelemetry({
      role: 'controller',
      version: releaseVersion,
      config,
      metrics,
      logger,
      conditions: node.conditions,
    }),
  );
  const routes = telemetry.traced('internal', controllerRoutes(node, config, stopping.signal));
  const server = await security.listen('internal', {
    listen: config.listen.internal,
    services: routes,
    limits: { ...internalLimits, drainMs: 2_000 },
    health,
    reflection: true,
    logger,
    onCall: observeCalls(metrics),
    onLimit: (error) => node.conditions.noteRefusal(error),
  });
  opened.use(server);
  const { host, port } = server.address;
  // If this node's own peer entry has port 0, replace it with the address that the listener was given.
  if (peers.get(config.node.id)?.port === 0) peers.set(config.node.id, { controllerId: config.node.id, host, port });
  const hostGuard = security.hostGuard(config.listen.ops.host);
  const impairment = (): string | undefined => node.conditions.impairment()?.message;
  const ops = opened.use(await startOps({ ...config.listen.ops, readiness, impairment, metrics, hostGuard }));

  const services = ['', ...routes.map((each) => each.service.typeName)];
  opened.defer(reportState(node, { readiness, health, services, stopping }));
  readiness.pass(serving);
  node.start();
  logger.info({ controller: config.node.id, internal: server.address, ops: ops.port }, 'controller listening');

  const parts = opened.move();
  let stopped: Promise<void> | undefined;
  const stop = async (handOver: boolean): Promise<void> => {
    readiness.fail(serving, 'stopping');
    health.setAll('not_serving');
    if (handOver) await node.quorum.handOver();
    else await server.cut();
    stopping.abort(new DomainError('SHUTTING_DOWN', 'this controller is shutting down'));
    await parts.disposeAsync();
  };
  const stopOnce = (options: { readonly handOver?: boolean } = {}): Promise<void> => {
    stopped ??= stop(options.handOver ?? true);
    return stopped;
  };
  return {
    listeners: { internal: { host, port }, ops: { host: ops.host, port: ops.port } },
    metrics,
    node,
    get isReady() {
      return readiness.ready;
    },
    stop: stopOnce,
    [Symbol.asyncDispose]: () => stopOnce(),
  };
}

interface StateReports {
  readonly readiness: Readiness;
  readonly health: HealthState;
  readonly services: readonly string[];
  /** Ends the long-running calls. */
  readonly stopping: AbortController;
}

/** Keeps readiness and health up to date with the leadership and the data directory. Call the result at shutdown. */
function reportState(node: ControllerNode, { readiness, health, services, stopping }: StateReports): () => void {
  const { lost } = node.guard;
  const report = (): void => {
    // The watches must move to a controller whose metadata still advances.
    if (lost.aborted && node.driver.isStopped) stopping.abort(new DomainError('SHUTTING_DOWN', lost.reason.message));
    const isJoined = node.leadership.leaderId !== 0 && !stopping.signal.aborted && !lost.aborted;
    if (isJoined) readiness.pass(joined);
    else readiness.fail(joined, lost.reason?.message ?? reasons[node.memberStatus.state]);
    for (const service of services) health.set(service, isJoined ? 'serving' : 'not_serving');
  };
  node.leadership.addListener(report);
  report();
  return whenAborted(lost, report);
}

function openMonitoring(
  config: ControllerConfig,
  ports: ControllerPorts & OwnFiles,
  node: ControllerNode,
  security: TransportSecurity,
  opened: AsyncDisposableStack,
): MetricsRegistry {
  const metrics = new MetricsRegistry();
  opened.use(addProcessMetrics(metrics, { service: 'controller', version: releaseVersion }));
  addRaftMetrics(metrics, node);
  addClusterMetrics(metrics, node);
  addDiskMetrics(metrics, config.data.folder);
  node.gate.addMetrics(metrics);
  security.addMetrics(metrics);
  const { conditions } = node;
  conditions.watch(() => security.findings(conditions.node));
  conditions.watch(() => taskFailing(conditions.node, ballastTaskName, ports.ballast?.failure));
  const dataPath = ports.disk === undefined ? config.data.folder : undefined;
  opened.use(observeProcess(conditions, { metrics, logger: ports.logger, dataPath, run: ports.run }));
  return metrics;
}

async function openFolder(
  config: ControllerConfig,
  ports: ControllerPorts,
  opened: AsyncDisposableStack,
): Promise<DataFolder> {
  const { random, disk } = ports;
  const options = { path: config.data.folder, role: 'controller', nodeId: config.node.id, random, disk } as const;
  return opened.use(await openDataFolder(options));
}

interface OwnFiles extends Pick<ControllerPorts, 'onFatal'> {
  readonly ballast?: SupervisedTask;
  readonly run?: RunRecord;
}

/** An in-memory disk needs neither file, because no other program can fill it, and it ends with the process. */
async function openOwnFiles(
  { disk }: DataFolder,
  ports: ControllerPorts,
  lost: AbortSignal,
  opened: AsyncDisposableStack,
): Promise<OwnFiles> {
  if (ports.disk !== undefined) return { onFatal: ports.onFatal };
  const ballast = opened.use(await keepBallast({ ...ports, disk, lost }));
  const run = opened.use(await RunRecord.open(disk, ports.logger, lost));
  const onFatal = (error: unknown): void => {
    run.markFailed();
    ports.onFatal(error);
  };
  return { ballast, run, onFatal };
}

/** Opens the pool of connections to the other controllers. */
function openPool({ raft }: ControllerConfig, security: TransportSecurity, opened: AsyncDisposableStack) {
  const electionTimeoutMs = raft['election-timeout-ms'];
  // After a network partition, reconnecting is faster than waiting for the old connection, and an election may depend
  // on it.
  const keepalive = { intervalMs: Math.max(100, electionTimeoutMs / 2), timeoutMs: Math.max(500, electionTimeoutMs) };
  const pool = opened.use(security.createPool({ connectTimeoutMs: electionTimeoutMs, keepalive }));
  return (address: ListenerAddress) => pool.get(`http://${authorityOf(address)}`);
}

function nodePorts(logger: Logger): ControllerPorts {
  return {
    clock: nodeClock,
    timers: nodeTimers,
    random: nodeRandom,
    logger,
    onFatal: (error) => logger.error({ error }, 'fatal controller error'),
  };
}

function addRaftMetrics(metrics: MetricsRegistry, node: ControllerNode): void {
  const { driver, leadership, stateMachine, feed } = node;
  metrics.observed({ name: 'fleetmq_raft_term', help: 'Current Raft term of this controller.' }, () => leadership.term);
  metrics.observed({ name: 'fleetmq_raft_is_leader', help: '1 if this controller is the leader, otherwise 0.' }, () =>
    leadership.isLeader ? 1 : 0,
  );
  metrics.observed(
    { name: 'fleetmq_raft_commit_index', help: 'Highest log index that this controller knows to be committed.' },
    () => driver.status().commit,
  );
  metrics.observed(
    { name: 'fleetmq_raft_last_index', help: "Index of the last entry in this controller's log, committed or not." },
    () => driver.status().lastIndex,
  );
  metrics.observed(
    { name: 'fleetmq_raft_applied_index', help: 'Highest log index that this controller has applied.' },
    () => stateMachine.appliedIndex,
  );
  metrics.observedCounter(
    { name: 'fleetmq_raft_leader_changes', help: 'Leader changes that this controller has seen.' },
    () => leadership.changes,
  );
  metrics.observed(
    { name: 'fleetmq_raft_snapshot_bytes', help: 'Size of the latest snapshot that this controller created.' },
    () => driver.lastSnapshot?.bytes ?? 0,
  );
  metrics.observed(
    {
      name: 'fleetmq_raft_snapshot_seconds',
      help: 'Time taken to create the latest snapshot, by step: encode or write.',
      labels: ['step'],
    },
    () => [
      { labels: ['encode'], value: (driver.lastSnapshot?.encodeMs ?? 0) / 1_000 },
      { labels: ['write'], value: (driver.lastSnapshot?.writeMs ?? 0) / 1_000 },
    ],
  );
  metrics.observed(
    {
      name: 'fleetmq_metadata_version',
      help: "Version of this node's copy of the metadata, which is not the feature level.",
    },
    () => stateMachine.view.version,
  );
  metrics.observed({ name: 'fleetmq_metadata_watchers', help: 'Open metadata watches.' }, () => feed.watchers);
}

/**
 * These metrics reflect this controller's metadata, and have no values until it is loaded. The leader's is the newest, and
 * an isolated node's is stale.
 */
function addClusterMetrics(metrics: MetricsRegistry, { loaded }: ControllerNode): void {
  const untilLoaded = 'A controller that starts reports no value until it has caught up with the quorum.';
  let known: (PartitionHealth & { readonly version: number }) | undefined;
  /** Scans the partitions only once per metadata version, because there may be hundreds of thousands. */
  const health = (): PartitionHealth => {
    const view = loaded.image;
    if (known?.version !== view.version) known = { ...partitionHealth(view), version: view.version };
    return known;
  };
  metrics.observed(
    { name: 'fleetmq_cluster_offline_partitions', help: `Partitions without a leader. ${untilLoaded}` },
    () => (loaded.isLoaded ? health().offline : []),
  );
  metrics.observed(
    {
      name: 'fleetmq_cluster_under_replicated_partitions',
      help: `Partitions with at least one replica out of sync. New replicas of a reassignment do not count. ${untilLoaded}`,
    },
    () => (loaded.isLoaded ? health().underReplicated : []),
  );
  metrics.observed(
    {
      name: 'fleetmq_cluster_brokers',
      help: `Registered brokers, by state: active, draining or fenced. ${untilLoaded}`,
      labels: ['state'],
    },
    () => {
      if (!loaded.isLoaded) return [];
      const states = loaded.image.brokers().map(({ state }) => state);
      return (['active', 'draining', 'fenced'] as const).map((state) => ({
        labels: [state],
        value: states.filter((each) => each === state).length,
      }));
    },
  );
}
