/** Opens a gateway's client listener, which serves every protocol, and the optional one for Kafka clients. */

import { nodeTranscoding } from '@fleetmq/kafka/node';
import {
  type HealthState,
  type KafkaSocket,
  listenerLimitsOf,
  observeCalls,
  type RpcServer,
  type RpcServerLimits,
  type ServiceRoutes,
  type TlsFiles,
  type TransportSecurity,
} from '@fleetmq/rpc';
import { withReserve } from '@fleetmq/security';
import { type BufferPool, DomainError, type Logger, nearCapacity, ordinaryBufferBytesMax } from '@fleetmq/shared';
import { ampleBytes, latencyBounds, type MetricsRegistry, type Readiness } from '@fleetmq/shared/node';
import { memoryLimitBytes } from '@fleetmq/shared/runtime/memory-limit';
import type { GatewayConfig } from './config.ts';
import type { BrokerAddress } from './domain/kafka-brokers.ts';
import { loopbackOrigins, originMatcher } from './domain/origins.ts';
import { consoleOptionsOf } from './shell/http/console.ts';
import { createWeb } from './shell/http/web.ts';
import type { Announcer, KafkaListener } from './shell/kafka/announcer.ts';
import { KafkaServer } from './shell/kafka/server.ts';
import type { GatewayNode } from './shell/node.ts';

interface ListenerOptions {
  readonly config: GatewayConfig;
  readonly security: TransportSecurity;
  readonly services: readonly ServiceRoutes[];
  readonly health: HealthState;
  readonly readiness: Readiness;
  readonly metrics: MetricsRegistry;
  readonly logger: Logger;
  /** The pool that holds large requests. */
  readonly buffers: BufferPool;
  readonly node: GatewayNode;
  /** Present with `kafka.advertise.all-gateways`. */
  readonly announcer: Announcer | undefined;
}

/** The listeners are closed with `stack`. */
export async function openListeners(
  options: ListenerOptions,
  stack: AsyncDisposableStack,
): Promise<{ readonly client: RpcServer['address']; readonly kafka?: RpcServer['address'] }> {
  const server = createKafkaServer(options.node, options.metrics);
  const client = stack.use(await openClientListener(options, server, stack));
  const kafka = stack.use(await openKafkaListener(options, server));
  const { conditions } = options.node;
  const capacity = { max: options.config.limits.connections, what: 'connections', setting: 'limits.connections' };
  const used = (): number => Math.max(client.openConnections, kafka?.openConnections ?? 0);
  conditions.watch(() => nearCapacity(conditions.node, { ...capacity, used: used() }));
  return { client: client.address, ...(kafka && { kafka: kafka.address }) };
}

async function openClientListener(
  options: ListenerOptions,
  kafka: KafkaServer | undefined,
  stack: AsyncDisposableStack,
): Promise<RpcServer> {
  const { config, security, services, health, readiness, metrics, logger } = options;
  const { listen } = config;
  const { budgets } = options.node;
  const allowsOrigin = originMatcher(config.cors.origins ?? loopbackOrigins);
  return await security.listen('client', {
    listen: { host: listen.client.host, port: listen.client.port },
    otherHosts: listen.client['other-hosts'],
    services,
    allowsOrigin,
    limits: serverLimitsOf(config),
    kafka: kafka && kafkaHandlerOf(options, kafka, 'client'),
    health,
    streamsCalls: true,
    buffers: options.buffers,
    largeRequests: limitsLargeRequests(config) ? budgets.batches : undefined,
    claimFor: (call) => budgets.claimFor(call),
    reflection: config.reflection.enabled,
    logger,
    onCall: observeCalls(metrics),
    onLimit: (error) => options.node.conditions.noteRefusal(error),
    async createHandler(parts) {
      const web = { allowsOrigin, extraHeaders: config.cors.headers, isReady: () => readiness.ready, logger };
      return stack.use(await createWeb(parts, { ...web, services, console: consoleOptionsOf(config) })).handler;
    },
  });
}

/** A request keeps its memory during the upload, so this would only slow down a gateway that has enough. */
function limitsLargeRequests({ limits }: GatewayConfig): boolean {
  const isLimited = (memoryLimitBytes() ?? ampleBytes) < ampleBytes;
  return isLimited && limits['message-bytes'] > ordinaryBufferBytesMax;
}

async function openKafkaListener(
  options: ListenerOptions,
  kafka: KafkaServer | undefined,
): Promise<RpcServer | undefined> {
  const { config, security, logger, node } = options;
  const { host, port } = config.listen.kafka;
  if (port === undefined) return undefined;
  if (kafka === undefined) throw unusedKafkaPort();
  return await security.listen('kafka', {
    listen: { host, port },
    services: [],
    limits: serverLimitsOf(config),
    kafka: kafkaHandlerOf(options, kafka, 'kafka'),
    onLimit: (error) => node.conditions.noteRefusal(error),
    logger,
  });
}

function kafkaHandlerOf({ config, announcer }: ListenerOptions, kafka: KafkaServer, listener: KafkaListener) {
  const brokersAt = announcer && ((address: BrokerAddress) => announcer.brokers(listener, address));
  return (socket: KafkaSocket) => kafka.serve(socket, config.kafka.advertise[listener], brokersAt);
}

export function connectionsMaxOf({ limits, security }: GatewayConfig): number {
  return withReserve(limits.connections, security, 1 / 8);
}

function serverLimitsOf(config: GatewayConfig): Partial<RpcServerLimits> {
  const { limits } = config;
  const { 'connection-age-ms': maxMs, 'connection-grace-ms': graceMs } = limits;
  return {
    connectionAge: maxMs === 0 ? undefined : { maxMs, graceMs },
    readMaxBytes: limits['message-bytes'],
    writeMaxBytes: limits['message-bytes'],
    connectionsMax: connectionsMaxOf(config),
    connectionsPerAddressMax: connectionsMaxOf(config),
    streamsPerConnectionMax: limits['streams-per-connection'],
    drainMs: limits['drain-ms'],
    ...listenerLimitsOf(limits),
  };
}

function createKafkaServer(node: GatewayNode, metrics: MetricsRegistry): KafkaServer | undefined {
  if (!node.config.kafka.enabled) return undefined;
  const durations = metrics.histograms({
    name: 'fleetmq_gateway_kafka_request_duration_seconds',
    help: 'Time from reading a Kafka request to having its response, by API.',
    labels: ['api'],
    bounds: latencyBounds,
  });
  const server = new KafkaServer({
    node,
    transcoding: { ...nodeTranscoding, checksum: node.ports.checksum },
    onRequest: (api, durationMs) => durations.series(api).observe(durationMs / 1_000),
  });
  metrics.observed(
    { name: 'fleetmq_gateway_kafka_connections', help: 'Open connections of Kafka clients.' },
    () => server.connectionCount,
  );
  return server;
}

export function unusedKafkaPort(): DomainError {
  return new DomainError('INVALID_CONFIG', 'listen.kafka.port is set, but kafka.enabled is false');
}

export function clientListenerOf({ listen }: GatewayConfig): TlsFiles | 'plaintext' | undefined {
  const { 'tls-cert': certFile, 'tls-key': keyFile, plaintext } = listen.client;
  if (certFile === undefined && keyFile === undefined) return plaintext ? 'plaintext' : undefined;
  if (plaintext) {
    throw new DomainError(
      'INVALID_CONFIG',
      'set listen.client.plaintext or listen.client.tls-cert and tls-key, not both',
    );
  }
  if (certFile === undefined || keyFile === undefined) {
    throw new DomainError('INVALID_CONFIG', 'set both listen.client.tls-cert and listen.client.tls-key, or neither');
  }
  return { certFile, keyFile };
}
