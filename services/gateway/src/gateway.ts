/**
 * Assembles a gateway, the one address that every client can use. Its only state is a copy of the metadata, so any
 * number of gateways can run side by side. The code follows the startup order: broker connections, the node
 * (shell/node.ts), the ops listener and the client listener. It is ready from the first metadata for as long as it
 * supports the cluster's feature levels, and shuts down in reverse order.
 */

import { hostname } from 'node:os';
import { addMetadataMetrics } from '@fleetmq/metadata/link';
import { ProcessEvaluator } from '@fleetmq/query/process';
import {
  createLocalTransport,
  type LaneTransport,
  observeResponses,
  openTransportSecurity,
  type RpcPool,
  type TransportSecurity,
} from '@fleetmq/rpc';
import { processChecker } from '@fleetmq/schema/process';
import { withReserve } from '@fleetmq/security';
import {
  type BufferPool,
  type Checksum,
  type Clock,
  Conditions,
  type DomainError,
  idleBufferUser,
  LimitLog,
  type Logger,
  openServerBuffers,
  type Random,
  releaseVersion,
  type Subject,
  type Timers,
} from '@fleetmq/shared';
import {
  addBudgetMetric,
  addProcessMetrics,
  afterAccepting,
  allocateServerBuffer,
  checkOidcSettings,
  countWrites,
  MetricsRegistry,
  nodeChecksum,
  nodeClock,
  nodeRandom,
  nodeTimers,
  observeProcess,
  Readiness,
  type ServiceContext,
  startOps,
} from '@fleetmq/shared/node';
import { openTelemetry } from '@fleetmq/telemetry';
import type { GatewayConfig } from './config.ts';
import { clientListenerOf, openListeners } from './listeners.ts';
import { createGatewayHealth } from './rpc/health.ts';
import { gatewayRoutes } from './rpc/routes.ts';
import { watchOpenMode } from './shell/conditions/open-mode.ts';
import { createAnnouncer } from './shell/kafka/announcer.ts';
import type { KeyFeeds } from './shell/keys/key-feeds.ts';
import { createGatewayNode, type GatewayNode } from './shell/node.ts';
import type { Queries } from './shell/query/queries.ts';

/** The gateway's external dependencies. */
export interface GatewayPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly checksum: Checksum;
  readonly logger: Logger;
  /**
   * Called when all of the gateway's controllers belong to a different cluster, which it can serve only after a
   * restart.
   */
  readonly onOtherCluster?: (error: DomainError) => void;
  /** Called if the gateway runs in open mode and the cluster is secured. It must then be stopped. */
  readonly onSecuredData?: (error: DomainError) => void;
  /** See `ServiceContext`. The listeners must be there before the gateway starts. */
  readonly localLanes?: ServiceContext['localLanes'];
  readonly localControllerId?: ServiceContext['localControllerId'];
  readonly assertWritable?: ServiceContext['assertWritable'];
  /** See `ServiceContext`. */
  readonly dataLoss?: ServiceContext['dataLoss'];
  /** See `ServiceContext`. */
  readonly memoryBudget?: ServiceContext['memoryBudget'];
}

export interface Listener {
  readonly host: string;
  readonly port: number;
}

export interface Gateway extends AsyncDisposable {
  readonly listeners: {
    readonly client: Listener & { readonly url: string };
    readonly ops: Listener;
    /** Present if `listen.kafka.port` is set. */
    readonly kafka?: Listener;
  };
  readonly metrics: Pick<MetricsRegistry, 'declarations'>;
  /** Resolves when the first metadata has arrived. Rejects with the signal's reason if the signal aborts. */
  whenReady(signal: AbortSignal): Promise<void>;
  stop(): Promise<void>;
}

const writesNote = "The code is the one that the client got, so the gateway's own retries do not count.";
const metadataKnown = 'metadata known';
const metadataSupported = 'metadata supported';

export function nodePorts(logger: Logger): GatewayPorts {
  return { clock: nodeClock, timers: nodeTimers, random: nodeRandom, checksum: nodeChecksum, logger };
}

/** Opens the listeners. Rejects with INVALID_CONFIG if the settings are invalid. */
export async function createGateway(config: GatewayConfig, ports: GatewayPorts): Promise<Gateway> {
  checkOidcSettings(config.security);
  const { logger } = ports;
  await using stack = new AsyncDisposableStack();
  const clientListener = clientListenerOf(config);
  const security = stack.use(
    await openTransportSecurity({ settings: config.security, node: { role: 'gateway' }, clientListener, logger }),
  );

  const metrics = new MetricsRegistry();
  stack.use(addProcessMetrics(metrics, { service: 'gateway', version: releaseVersion }));
  addBudgetMetric(metrics, ports.memoryBudget);
  const readiness = new Readiness([metadataKnown]);

  const buffers = openBuffers(config, ports, stack);
  const conditions = new Conditions('gateway starting', ports);
  conditions.watch(() => security.findings(conditions.node));
  stack.use(observeProcess(conditions, { metrics, logger }));
  const calls = callOptionsOf(config, new LimitLog(logger, ports.clock, conditions), buffers);
  const { pool, subscriptionPool } = openPools(config, security, calls, stack);
  const { 'evaluation-ms': deadlineMs, 'heap-bytes': heapBytes } = config.query;
  // A real process runs on real time, even if a test advances the gateway's clock.
  const evaluator = stack.use(new ProcessEvaluator({ timers: nodeTimers, logger, deadlineMs, heapBytes }));
  const node = stack.use(
    createGatewayNode(config, {
      ...ports,
      conditions,
      evaluator,
      schemaChecker: stack.use(
        processChecker({ owner: 'gateway', heapBytes: config.schemas['heap-bytes'], timers: nodeTimers, logger }),
      ),
      onWrite: countWrites(metrics, 'fleetmq_gateway', writesNote),
      transportAt: preferLocal(pool, ports.localLanes, calls),
      subscriptionTransportAt: preferLocal(subscriptionPool, ports.localLanes, calls),
      later: afterAccepting,
      buffers,
    }),
  );
  addNodeMetrics(metrics, node, security, evaluator);
  requireSupport(readiness, node);
  if (ports.dataLoss !== undefined) requireData(readiness, ports.dataLoss.signal);
  node.start();

  const hostGuard = security.hostGuard(config.listen.ops.host);
  const ops = stack.use(await startOps({ ...config.listen.ops, readiness, metrics, hostGuard }));
  const telemetry = stack.use(
    await openTelemetry({ role: 'gateway', version: releaseVersion, config, metrics, logger, conditions }),
  );
  const services = telemetry.traced('client', gatewayRoutes(node));
  const health = createGatewayHealth(node.reachability);
  const healthNames = ['', ...services.map(({ service }) => service.typeName)];
  // A probe that arrives during startup must not be told that the service does not exist.
  for (const name of healthNames) health.set(name, 'not_serving');
  const announcer = createAnnouncer(node);
  const listeners = await openListeners(
    { config, security, services, health, readiness, metrics, logger, node, buffers, announcer },
    stack,
  );
  stack.use(announcer);
  conditions.node = subjectOf(listeners.client);
  stack.defer(() => {
    readiness.fail('running', 'stopping');
    health.setAll('not_serving');
  });

  const opened = stack.move();
  const stop = (): Promise<void> => opened.disposeAsync();
  return {
    listeners: { ...listeners, ops: { host: ops.host, port: ops.port } },
    metrics,
    async whenReady(signal) {
      await node.whenReady(signal);
      watchOpenMode(config, node, logger);
      node.reporter.start();
      await announcer?.start(listeners);
      readiness.pass(metadataKnown);
      followReadiness(readiness, health, healthNames);
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

function followReadiness(
  readiness: Readiness,
  health: ReturnType<typeof createGatewayHealth>,
  names: readonly string[],
): void {
  const report = (): void => {
    for (const name of names) health.set(name, readiness.ready ? 'serving' : 'not_serving');
  };
  readiness.onChange(report);
  report();
}

function openBuffers(config: GatewayConfig, ports: GatewayPorts, stack: AsyncDisposableStack): BufferPool {
  const idleBytesMax = config.limits['idle-buffer-bytes'];
  const buffers = openServerBuffers({ idleBytesMax, allocate: allocateServerBuffer }, nodeTimers, stack);
  ports.memoryBudget?.join('gateway-buffers', idleBufferUser(buffers, idleBytesMax));
  return buffers;
}

/** The readiness of a single-node server is that of its gateway. */
function requireData(readiness: Readiness, lost: AbortSignal): void {
  lost.addEventListener('abort', () => readiness.fail('data directory', lost.reason.message));
}

function requireSupport(readiness: Readiness, { watch }: GatewayNode): void {
  watch.onSupportChange((error) => {
    if (error === undefined) readiness.pass(metadataSupported);
    else readiness.fail(metadataSupported, error.message);
  });
}

/** Gateways have no IDs, so conditions name one by its address, or by its machine if that address says nothing. */
function subjectOf({ host, port }: Listener): Subject {
  return `gateway ${host === '0.0.0.0' || host === '::' ? hostname() : host}:${port}`;
}

function addNodeMetrics(
  metrics: MetricsRegistry,
  node: GatewayNode,
  security: TransportSecurity,
  evaluator: ProcessEvaluator,
): void {
  addMetadataMetrics(metrics, node.watch);
  node.gate.addMetrics(metrics);
  security.addMetrics(metrics);
  addQueryMetrics(metrics, node.queries, evaluator);
  addKeyMetrics(metrics, node.keys);
  observeResponses(metrics, 'fleetmq_gateway', node.budgets);
  metrics.observed(
    { name: 'fleetmq_gateway_waiting_reads', help: 'Reads that wait for the memory of their response.' },
    () => node.budgets.waiting,
  );
}

function addQueryMetrics(metrics: MetricsRegistry, queries: Queries, evaluator: ProcessEvaluator): void {
  metrics.observed(
    { name: 'fleetmq_gateway_queries', help: 'Open queries and event subscriptions.' },
    () => queries.count,
  );
  metrics.observed(
    { name: 'fleetmq_gateway_query_buffer_bytes', help: 'Unsent matches and groups that queries hold.' },
    () => queries.bufferedBytes,
  );
  metrics.observedCounter(
    { name: 'fleetmq_gateway_aborted_expressions', help: 'Expressions that exceeded their time or memory limit.' },
    () => evaluator.abortedJobs,
  );
}

function addKeyMetrics(metrics: MetricsRegistry, keys: KeyFeeds): void {
  metrics.observed(
    { name: 'fleetmq_gateway_key_subscriptions', help: 'Open subscriptions to some keys of a topic (onlyKeys).' },
    () => keys.subscriberCount,
  );
  metrics.observed(
    { name: 'fleetmq_gateway_key_index_bytes', help: 'Memory of the cache for readers of keys.' },
    () => keys.blocks.cache.bytes,
  );
  metrics.observedCounter(
    {
      name: 'fleetmq_gateway_key_loaded_bytes',
      help: 'Bytes that readers of keys got from brokers, because their cache did not have them.',
    },
    () => keys.blocks.loadedBytes,
  );
}

interface CallOptions {
  readonly buffers: BufferPool;
  readonly callsMax: number;
  readonly tooManyCalls: () => DomainError;
}

function callOptionsOf({ limits, security }: GatewayConfig, limitLog: LimitLog, buffers: BufferPool): CallOptions {
  const callsMax = withReserve(limits['calls-per-broker'], security);
  const text = `the gateway is at its limit of ${callsMax} open calls to one node (see limits.calls-per-broker)`;
  return {
    buffers,
    callsMax,
    tooManyCalls: () => limitLog.refusal(text, { retryAfterMs: 100, setting: 'limits.calls-per-broker' }),
  };
}

/**
 * Opens two connection pools: one for calls to brokers and controllers, and one with small buffers for subscriptions.
 */
function openPools(
  { limits }: GatewayConfig,
  security: TransportSecurity,
  { callsMax, ...options }: CallOptions,
  stack: AsyncDisposableStack,
) {
  // One connection to a broker carries at most 4,096 calls.
  const common = { ...options, keepalive, spreadCalls: true };
  const bufferBytes = limits['subscription-buffer-bytes'];
  const shared = { readMaxBytes: internalBytes, writeMaxBytes: internalBytes, callsMax };
  // A produce stream never has more bytes in flight than its window, so its requests always fit in the buffer.
  const sendBufferBytes = limits['stream-bytes'];
  const pool = stack.use(security.createPool({ limits: { ...shared, sendBufferBytes }, ...common }));
  const subscriptionPool = stack.use(
    security.createPool({
      // The flow-control window is the whole read-ahead buffer. The only other data held is the caller's next message.
      limits: { ...shared, receiveBufferBytes: 0 },
      windows: { streamBytes: Math.max(65_535, bufferBytes) },
      ...common,
    }),
  );
  return { pool, subscriptionPool };
}

/** Returns a lookup of transports that skips the socket for the listeners in this process. */
function preferLocal(pool: RpcPool, lanes: GatewayPorts['localLanes'], options: CallOptions): RpcPool['get'] {
  const local = new Map<string, LaneTransport>();
  for (const [url, lane] of lanes ?? []) {
    local.set(url, createLocalTransport(lane, { ...options, node: { role: 'gateway' }, socket: () => pool.get(url) }));
  }
  return (url) => local.get(url) ?? pool.get(url);
}

/** The maximum size of a message between nodes. */
const internalBytes = 16 * 1024 * 1024;

/** Brokers and controllers are on a nearby network, so short timeouts can detect a dead peer within seconds. */
const keepalive = { intervalMs: 5_000, timeoutMs: 5_000 };
