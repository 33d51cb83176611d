/**
 * Starts a service's listener: one port that serves gRPC, gRPC-Web and Connect over HTTP/1.1 and HTTP/2, with or without TLS.
 * The lane serves raw routes and Connect serves the rest. A listener exposes only the services that its caller lists.
 *
 * Shutdown order: send GOAWAY and refuse new connections -> abort `draining`, so that long streams end -> wait up to `drainMs`
 * for open calls -> fail the rest with SHUTTING_DOWN -> destroy the sockets. Closing is idempotent.
 */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import type { Interceptor } from '@connectrpc/connect';
import { type BufferPool, DomainError, type Logger, silentLogger } from '@fleetmq/shared';
import type { CallObservation, CallOptions, LaneLimits } from '../call/environment.ts';
import { type Gate, methodPath, type ServiceRoutes, streamsRequests } from '../call/routes.ts';
import { typedAsRaw } from '../call/typed-routes.ts';
import { type ConnectParts, connectHandler, connectParts } from '../connect/router.ts';
import { createLane, type Lane } from '../lane/server.ts';
import { callStreamRoutes } from '../multiplexer/server.ts';
import { logPlainPath } from '../tested-node.ts';
import { bind } from './bind.ts';
import { type HealthState, healthRoutes } from './health-service.ts';
import type { HostGuard } from './host-guard.ts';
import type { KafkaHandler } from './kafka-socket.ts';
import { reflectionRoutes } from './reflection.ts';
import { refuse } from './refusals.ts';
import type { ListenerLimits, NodeHandler } from './rpc-server-limits.ts';
import { createSniffingServer, type SniffingServer } from './rpc-server-listener.ts';
import type { ServerTls } from './tls.ts';

/** See `ListenerLimits` and `LaneLimits` for each number and its default. */
export type RpcServerLimits = ListenerLimits & LaneLimits;

/** The overrides for internal listeners. Nodes trust each other with more streams and larger messages. */
export const internalLimits: Partial<RpcServerLimits> = {
  readMaxBytes: 16 * 1024 * 1024,
  writeMaxBytes: 16 * 1024 * 1024,
  receiveBufferBytes: 32 * 1024 * 1024,
  streamsPerConnectionMax: 4_096,
  // A node reads its responses promptly.
  sliceBytes: Number.POSITIVE_INFINITY,
  // A forwarded caller has the groups of its token, in a longer encoding.
  headerBytesMax: 60 * 1024,
  // A gateway may cancel the calls of thousands of departing clients at once, on a connection that other clients share.
  resetsBurst: 65_536,
  resetsPerSecond: 16_384,
};

export interface RpcServerOptions extends Pick<CallOptions, 'largeRequests' | 'claimFor'> {
  /** Port 0 selects a free port. */
  readonly listen: { readonly host: string; readonly port: number };
  /** Further addresses at which the same port accepts connections. The limit on connections applies to each. */
  readonly otherHosts?: readonly string[] | undefined;
  /** Without it the listener speaks plaintext. */
  readonly tls?: ServerTls | undefined;
  /** Checks every request except those on the lane, which browsers cannot send. */
  readonly hostGuard?: HostGuard | undefined;
  /** Created with `serviceRoutes` or `typedRoutes`. */
  readonly services: readonly ServiceRoutes[];
  /** Serves the connections that speak Kafka's protocol. Without it, they are closed. */
  readonly kafka?: KafkaHandler | undefined;
  readonly limits?: Partial<RpcServerLimits>;
  /** These run inside the `Call` of a request that the Connect library serves. The lane has only `gate`. */
  readonly interceptors?: readonly Interceptor[];
  /** Whether the lane also serves the typed unary methods of `services`; see typed-routes.ts. Default false. */
  readonly typedOnLane?: boolean;
  /** Mounts CallService, which carries small calls on a shared stream. Default false. */
  readonly streamsCalls?: boolean;
  /** Authenticates and authorizes each call by its headers and certificate, on every path including the lane. */
  readonly gate?: Gate;
  /** The pool in which the lane assembles large request messages; see `LaneOptions`. */
  readonly buffers?: BufferPool;
  /** Called once per call with its outcome, for metrics. */
  readonly onCall?: (observation: CallObservation) => void;
  /** Called for each call or connection that is refused at a limit. */
  readonly onLimit?: (error: DomainError) => void;
  /** Mounts grpc.health.v1 over this state. */
  readonly health?: HealthState;
  /** Mounts server reflection over the mounted services. Default false. */
  readonly reflection?: boolean;
  readonly logger?: Logger;
  /** Replaces the plain handler, for a framework that serves more than RPCs. The lane stays in front of it. */
  readonly createHandler?: (parts: ConnectParts) => NodeHandler | Promise<NodeHandler>;
}

export interface RpcServer extends AsyncDisposable {
  readonly address: { readonly host: string; readonly port: number; readonly url: string };
  /** For `createLocalTransport`. */
  readonly lane: Lane;
  /** The number of open calls. */
  readonly activeCalls: number;
  readonly openConnections: number;
  /** Uses a new certificate for subsequent connections. */
  reloadTls(tls: ServerTls): void;
  /** Drains and closes the listener, as the file header describes. `drainMs` defaults to the limit (10 s). */
  close(options?: { readonly drainMs?: number }): Promise<void>;
  /** Closes abruptly, as a process exit would. Open calls get no further response. */
  cut(): Promise<void>;
}

interface RpcParts extends ConnectParts {
  readonly lane: Lane;
  readonly isRequestStream: (path: string) => boolean;
  readonly beginDrain: () => void;
  readonly endCalls: () => void;
}

function createRpcParts(options: RpcServerOptions): RpcParts {
  const draining = new AbortController();
  const services = mountedServices(options, draining.signal, () => lane);
  const methods = services.flatMap(({ service }) => service.methods);
  const streamPaths = new Set(methods.filter(streamsRequests).map(methodPath));
  const gate = options.gate ?? services.find((routes) => routes.gate !== undefined)?.gate;
  const typed = options.typedOnLane === true ? options.services.flatMap(typedAsRaw) : [];
  const routes = [...services.flatMap(({ raw }) => raw), ...typed.filter(({ kind }) => kind === 'unary')];
  const lane: Lane = createLane({ ...options, draining: draining.signal, gate, routes });
  const parts = connectParts({ services, environment: lane.environment, interceptors: options.interceptors ?? [] });
  return {
    ...parts,
    lane,
    isRequestStream: (path) => streamPaths.has(path),
    beginDrain: () => draining.abort(new DomainError('SHUTTING_DOWN', 'the server is closing')),
    endCalls: () => lane.cancelAll(new DomainError('SHUTTING_DOWN', 'the server has closed')),
  };
}

function mountedServices(options: RpcServerOptions, draining: AbortSignal, lane: () => Lane): ServiceRoutes[] {
  const services = [...options.services];
  if (options.streamsCalls === true) services.push(callStreamRoutes(lane));
  if (options.health !== undefined) services.push(healthRoutes(options.health, draining));
  if (options.reflection === true) services.push(...reflectionRoutes(services.map(({ service }) => service)));
  return services;
}

/**
 * Resolves when the server is listening. If it cannot listen, rejects with an INVALID_CONFIG that names the address.
 */
export async function startRpcServer(options: RpcServerOptions): Promise<RpcServer> {
  const logger = options.logger ?? silentLogger;
  logPlainPath(logger);
  const parts = createRpcParts(options);
  const handler = await (options.createHandler?.(parts) ?? connectHandler(parts, logger));
  const others: Server[] = [];
  const server = createSniffingServer(withHostGuard(handler, options.hostGuard), {
    tls: options.tls,
    lane: parts.lane,
    kafka: options.kafka,
    onLimit: options.onLimit,
    logger,
    isRequestStream: parts.isRequestStream,
    onDrain() {
      for (const other of others) other.close();
      parts.beginDrain();
    },
    onDrainDeadline: parts.endCalls,
    ...(options.limits === undefined ? {} : { limits: options.limits }),
  });
  const { host } = options.listen;
  const { sliceBytes } = parts.environment.limits;
  const port = await listen(server, server, options.listen, sliceBytes);
  for (const otherHost of options.otherHosts ?? []) {
    const other = acceptingFor(server);
    others.push(other);
    await listen(other, server, { host: otherHost, port }, sliceBytes);
  }
  const scheme = options.tls === undefined ? 'http' : 'https';
  const close = (closeOptions: { readonly drainMs?: number } = {}): Promise<void> => server.drain(closeOptions.drainMs);
  return {
    address: { host, port, url: `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}` },
    lane: parts.lane,
    get activeCalls() {
      return server.activeCalls;
    },
    get openConnections() {
      return server.openConnections;
    },
    reloadTls: (tls) => server.reloadTls(tls),
    close,
    cut: () => server.cut(),
    [Symbol.asyncDispose]: () => close(),
  };
}

function withHostGuard(handler: NodeHandler, guard: HostGuard | undefined): NodeHandler {
  if (guard === undefined) return handler;
  return (request, response) => {
    const refusal = guard(request.headers);
    if (refusal === undefined) handler(request, response);
    else refuse(403, refusal, request, response);
  };
}

function acceptingFor(owner: SniffingServer): Server {
  const server = createServer({ noDelay: true }, (socket) => owner.emit('connection', socket));
  server.maxConnections = owner.maxConnections;
  return server.on('drop', () => owner.emit('drop'));
}

type Address = RpcServerOptions['listen'];

const nodeDefaultBacklog = 511;

async function listen(
  server: Server,
  owner: SniffingServer,
  { host, port }: Address,
  unsentBytes: number,
): Promise<number> {
  // All clients may reconnect at once, and one that does not fit waits a second or more to repeat its SYN. The kernel caps this value.
  const backlog = Math.max(owner.maxConnections, nodeDefaultBacklog);
  try {
    server.listen(await bind(host, port, unsentBytes), backlog);
    await once(server, 'listening');
  } catch (thrown) {
    const error = thrown as NodeJS.ErrnoException;
    const why = error.code === 'EADDRINUSE' ? 'the port is in use by another process' : error.message;
    await owner.drain(0);
    throw new DomainError('INVALID_CONFIG', `cannot listen on ${host}:${port}: ${why}`, { cause: error });
  }
  return (server.address() as AddressInfo).port;
}
