/**
 * The broker's composition root: a node (shell/node.ts) with its data directory, connections and listeners. The code
 * follows the order of startup, and a failed start closes whatever it had opened. Shutdown runs in reverse: transfer
 * leaderships, close the listeners, close the node.
 *
 * The listeners open before the broker registers, because the registration names their ports. They return NOT_AVAILABLE
 * until the metadata has caught up with the registration. Apart from the OTEL_* variables of its telemetry, the broker
 * reads no environment variables and keeps no global state.
 */

import { type EndpointImage, urlOfEndpoint } from '@fleetmq/metadata';
import { defaultInflationLimits } from '@fleetmq/record';
import {
  createHealthState,
  type GateCall,
  type HealthState,
  internalLimits,
  listenerLimitsOf,
  observeCalls,
  openTransportSecurity,
  type RpcServer,
  type TransportSecurity,
} from '@fleetmq/rpc';
import { processChecker } from '@fleetmq/schema/process';
import type { Claim } from '@fleetmq/shared';
import {
  type BrokerId,
  type Clock,
  type Disk,
  type DomainError,
  type Logger,
  type Random,
  releaseVersion,
  silentLogger,
  type Timers,
} from '@fleetmq/shared';
import {
  addBudgetMetric,
  addDiskMetrics,
  addProcessMetrics,
  allocateServerBuffer,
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
import type { BrokerConfig } from './config.ts';
import { brokerRoutes } from './rpc/routes.ts';
import { advertisedHost, checkConfig, checkSelfRestore } from './settings-check.ts';
import type { Backup } from './shell/backup/backup.ts';
import { condition, ServiceState } from './shell/cluster/service-state.ts';
import { watchUnknownFiles } from './shell/erasure-status/unknown-file-watch.ts';
import { Inflater } from './shell/fetch/inflater.ts';
import { watchGroups } from './shell/monitoring/group-watch.ts';
import { type BrokerNode, createBrokerNode } from './shell/node.ts';
import type { Partitions } from './shell/partitions/partitions.ts';
import { openStores } from './stores/open-store.ts';

export interface BrokerPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Aborts a startup that is still waiting for the controllers. */
  readonly stopping: AbortSignal;
  /** Replaces the files of the data directory, for in-memory clusters. By default, real files are used. */
  readonly disk: Disk | undefined;
  /** Wraps the data directory's disk so that tests can inject faults. By default, the disk is not wrapped. */
  readonly wrapDisk: (disk: Disk) => Disk;
  /** Overwrites buffers when they are released, for tests. Default false. */
  readonly poisonBuffers: boolean;
  /** See `ServiceContext`. */
  readonly localLanes?: ServiceContext['localLanes'];
  readonly localControllerId?: ServiceContext['localControllerId'];
  readonly listServerDirectory?: ServiceContext['listServerDirectory'];
  /** See `ServiceContext`. */
  readonly dataLoss?: ServiceContext['dataLoss'];
  /** See `ServiceContext`. */
  readonly memoryBudget?: ServiceContext['memoryBudget'];
  /** Called once if the broker cannot continue because a newer incarnation has started. Dispose of the broker then. */
  readonly onFatal: (error: unknown) => void;
  /** Called if the broker runs in open mode and the cluster is secured. It must then be stopped. */
  readonly onSecuredData?: (error: Error) => void;
  /** Called if a controlled shutdown could not back up the last records. */
  readonly onLastUploadFailed?: () => void;
}

export interface ListenerAddress {
  readonly host: string;
  readonly port: number;
}

interface Listeners {
  readonly client: ListenerAddress;
  readonly internal: ListenerAddress;
}

export interface Broker extends AsyncDisposable {
  readonly listeners: Listeners & { readonly ops: ListenerAddress };
  readonly metrics: Pick<MetricsRegistry, 'declarations'>;
  readonly brokerEpoch: number;
  readonly partitions: Partitions;
  /** For `fleetmq server` with `backup.restore-on-start`. */
  readonly backup: Pick<Backup, 'restoreOnStart' | 'assertWritable'>;
  /**
   * With `handOver: false`, the broker stops as if it had been killed, except that it closes its files: it skips the
   * controlled shutdown and writes no clean-shutdown marker. Idempotent.
   */
  stop(options?: { readonly handOver?: boolean }): Promise<void>;
}

/**
 * Applies to connections to controllers and other brokers. A connection that has open calls is closed once it has been
 * silent for the interval plus the timeout.
 */
const keepalive = { intervalMs: 2_000, timeoutMs: 2_000 };

/** Resolves when the broker is in service. Rejects with INVALID_CONFIG, WRONG_CLUSTER, DUPLICATE_REQUEST ... */
export async function createBroker(config: BrokerConfig, overrides: Partial<BrokerPorts> = {}): Promise<Broker> {
  checkConfig(config);
  const dataLoss = overrides.dataLoss ?? new AbortController();
  const ports: BrokerPorts = { ...nodePorts(), ...overrides, dataLoss };
  const { logger } = ports;
  checkSelfRestore(config, ports.localLanes !== undefined);
  await using opened = new AsyncDisposableStack();

  const self = { role: 'broker', id: config.node.id, host: advertisedHost(config, 'internal') } as const;
  const security = opened.use(await openTransportSecurity({ settings: config.security, node: self, logger }));
  const watching = await openWatching(config, security, opened);
  const folder = await openFolder(config, ports, opened);
  const run =
    ports.disk === undefined ? opened.use(await RunRecord.open(folder.disk, logger, dataLoss.signal)) : undefined;
  security.addMetrics(watching.registry);
  addBudgetMetric(watching.registry, ports.memoryBudget);
  addDiskMetrics(watching.registry, config.data.folder);
  const pool = opened.use(security.createPool({ keepalive }));
  const inflater = opened.use(createInflater(config, logger));
  const node = opened.use(
    await createBrokerNode(config, folder, {
      ...ports,
      checksum: nodeChecksum,
      transportAt: (url) => pool.get(url),
      inflater,
      schemaChecker: opened.use(
        processChecker({ owner: 'broker', heapBytes: config.schemas['heap-bytes'], timers: nodeTimers, logger }),
      ),
      ...openStores(config, opened),
      later: setImmediate,
      metrics: watching.registry,
      allocate: allocateServerBuffer,
      freeBytes: ports.disk === undefined ? () => folder.disk.freeBytes() : undefined,
      listener: watching.service,
      onFatal: (error) => {
        run?.markFailed();
        ports.onFatal(error);
      },
    }),
  );
  const { conditions } = node;
  watching.service.watchStorage(node.guard.lost);
  watching.service.watchConditions(conditions);
  conditions.watch(() => security.findings(conditions.node));
  const dataPath = ports.disk === undefined ? config.data.folder : undefined;
  opened.use(observeProcess(conditions, { metrics: watching.registry, logger, dataPath, run }));
  const servers = await openListeners(config, ports, security, watching, node, opened);
  const listeners = { client: placeOf(servers.client), internal: placeOf(servers.internal) };
  const endpoints = advertisedEndpoints(config, listeners);
  ports.localLanes?.set(internalUrlOf(endpoints), servers.internal.lane);

  await node.start(endpoints, ports.stopping);
  opened.use(watchUnknownFiles(node, { disk: folder.disk, listServerDirectory: ports.listServerDirectory }, logger));
  opened.use(watchGroups(node, logger));
  watching.service.awaitReplicas(node.watch, config.node.id as BrokerId);
  logger.info({ broker: config.node.id, ...listeners }, 'the broker is in service');

  const parts = opened.move();
  const stop = async (handOver: boolean): Promise<void> => {
    watching.service.onStop();
    if (!handOver) await Promise.all([servers.client.cut(), servers.internal.cut()]);
    await node.beginStop({ handOver });
    await parts.disposeAsync();
  };
  let stopped: Promise<void> | undefined;
  const broker: Broker = {
    listeners: { ...listeners, ops: watching.ops },
    metrics: watching.registry,
    get brokerEpoch() {
      return node.link.brokerEpoch;
    },
    partitions: node.partitions,
    backup: node.backup,
    stop: (options = {}) => {
      stopped ??= stop(options.handOver ?? true);
      return stopped;
    },
    [Symbol.asyncDispose]: () => broker.stop(),
  };
  return broker;
}

function createInflater(config: BrokerConfig, logger: Logger): Inflater {
  const waitingMax = config.limits['inflations-waiting'];
  return new Inflater({ limits: defaultInflationLimits, waitingMax, logger });
}

function internalUrlOf(endpoints: readonly EndpointImage[]): string {
  return urlOfEndpoint(endpoints.find(({ listener }) => listener === 'internal') as EndpointImage);
}

interface Watching {
  readonly registry: MetricsRegistry;
  readonly health: HealthState;
  readonly service: ServiceState;
  readonly ops: ListenerAddress;
}

/** Opens metrics, readiness and the ops listener first, so that they respond while the rest is still starting. */
async function openWatching(
  config: BrokerConfig,
  security: TransportSecurity,
  opened: AsyncDisposableStack,
): Promise<Watching> {
  const registry = new MetricsRegistry();
  opened.use(addProcessMetrics(registry, { service: 'broker', version: releaseVersion }));
  const readiness = new Readiness(Object.values(condition));
  const health = createHealthState();
  const hostGuard = security.hostGuard(config.listen.ops.host);
  const service = new ServiceState(readiness, health);
  const reports = { readiness, impairment: () => service.impairment, metrics: registry };
  const { host, port } = opened.use(await startOps({ ...config.listen.ops, ...reports, hostGuard }));
  return { registry, health, service, ops: { host, port } };
}

async function openFolder(
  config: BrokerConfig,
  { random, disk, wrapDisk }: BrokerPorts,
  opened: AsyncDisposableStack,
): Promise<DataFolder> {
  const options = { path: config.data.folder, role: 'broker', nodeId: config.node.id, random, disk } as const;
  const folder = opened.use(await openDataFolder(options));
  return {
    disk: wrapDisk(folder.disk),
    diskId: folder.diskId,
    fresh: folder.fresh,
    get clusterId() {
      return folder.clusterId;
    },
    bindCluster: (clusterId) => folder.bindCluster(clusterId),
    [Symbol.asyncDispose]: () => folder[Symbol.asyncDispose](),
  };
}

async function openListeners(
  config: BrokerConfig,
  { logger }: BrokerPorts,
  security: TransportSecurity,
  { registry, health, service }: Watching,
  node: BrokerNode,
  opened: AsyncDisposableStack,
): Promise<Record<keyof Listeners, RpcServer>> {
  const telemetry = opened.use(
    await openTelemetry({
      role: 'broker',
      version: releaseVersion,
      config,
      metrics: registry,
      logger,
      conditions: node.conditions,
    }),
  );
  const client = telemetry.traced('client', brokerRoutes(node, 'client'));
  service.serves(['', ...client.map((routes) => routes.service.typeName)]);
  const shared = {
    health,
    logger,
    buffers: node.buffers,
    reflection: true,
    typedOnLane: true,
    streamsCalls: true,
    onCall: observeCalls(registry),
    onLimit: (error: DomainError) => node.conditions.noteRefusal(error),
  };
  const limits = { ...listenerLimitsOf(config.limits), drainMs: drainCallsMs };
  const claimFor = ({ connection }: GateCall): Claim => node.budgets.responses.claim(connection);
  const open: TransportSecurity['listen'] = async (...options) => opened.use(await security.listen(...options));
  return {
    client: await open('client', { ...shared, listen: config.listen.client, services: client, limits, claimFor }),
    internal: await open('internal', {
      ...shared,
      listen: config.listen.internal,
      services: telemetry.traced('internal', brokerRoutes(node, 'internal')),
      limits: { ...internalLimits, stallMs: limits.stallMs, drainMs: limits.drainMs },
      // A gateway's connection carries the calls of all its clients.
      claimFor: (call) => node.budgets.responses.claim(call),
    }),
  };
}

function placeOf({ address: { host, port } }: RpcServer): ListenerAddress {
  return { host, port };
}

function nodePorts(): BrokerPorts {
  return {
    clock: nodeClock,
    timers: nodeTimers,
    random: nodeRandom,
    logger: silentLogger,
    stopping: new AbortController().signal,
    disk: undefined,
    wrapDisk: (disk) => disk,
    poisonBuffers: false,
    onFatal: () => undefined,
  };
}

/** How long calls in flight may take to finish when the listeners close. */
const drainCallsMs = 5_000;

/** Returns the addresses at which clients and other nodes reach the listeners. */
function advertisedEndpoints(config: BrokerConfig, listeners: Listeners): EndpointImage[] {
  return (['client', 'internal'] as const).map((listener) => ({
    listener,
    host: advertisedHost(config, listener),
    port: config.advertise[listener].port ?? listeners[listener].port,
    tls: config.security.tls.cert !== undefined,
  }));
}
