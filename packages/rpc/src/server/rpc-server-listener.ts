/**
 * Serves HTTP/1.1, HTTP/2 and Kafka's protocol on one port, distinguishing them by ALPN or by their first bytes. It then passes
 * the socket to an inner HTTP/1.1 server, to the HTTP/2 half or to the Kafka handler, none of which listens itself.
 *
 * It owns all of the listener's sockets, so that it can limit them (in total, per address, and in time to the first bytes), drain
 * them and destroy the rest. The inner HTTP/1.1 server enforces its header timeout only after its `listening`
 * event, which is therefore emitted manually; a test covers this.
 * Nothing that a peer sends can throw into the event loop: a connection that speaks none of these is closed.
 */

import * as http from 'node:http';
import type { Http2ServerResponse } from 'node:http2';
import * as net from 'node:net';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import * as tls from 'node:tls';
import { DomainError, LimitLog, type Logger, silentLogger } from '@fleetmq/shared';
import { nodeClock, noteAccepted } from '@fleetmq/shared/node';
import type { Lane } from '../lane/server.ts';
import { Arrivals } from './arrivals.ts';
import { connectionOf, describeConnection, isRetired } from './connection.ts';
import { isAged, limitAge } from './connection-age.ts';
import { type KafkaHandler, kafkaSocketOf } from './kafka-socket.ts';
import { Http2Half } from './rpc-server-http2.ts';
import { defaultListenerLimits, type ListenerLimits, type NodeHandler } from './rpc-server-limits.ts';
import { markAbandoned } from './server-ends.ts';
import { type Protocol, sniffProtocol } from './sniff.ts';
import { type ServerTls, tlsServerOptions } from './tls.ts';
import { watchHandshakes } from './tls-handshakes.ts';
import { closeAfterRequest, limitRequest } from './unread-body.ts';

export interface SniffingServerOptions {
  readonly tls?: ServerTls | undefined;
  /** Serves plain gRPC calls of its routes; everything else goes to the handler. */
  readonly lane?: Lane | undefined;
  readonly kafka?: KafkaHandler | undefined;
  readonly limits?: Partial<ListenerLimits>;
  readonly logger?: Logger;
  /** Called for each connection that is refused at the limit. */
  readonly onLimit?: ((error: DomainError) => void) | undefined;
  /** See `Http2HalfOptions`. Default: no path. */
  readonly isRequestStream?: (path: string) => boolean;
  /** Called when the drain starts, so that long-lived streams can end gracefully. */
  readonly onDrain?: () => void;
  /** Called if calls are still open at the drain deadline, to end them with a status before the sockets close. */
  readonly onDrainDeadline?: () => void;
}

/** A `net.Server` whose `close` drains. */
export interface SniffingServer extends net.Server {
  /**
   * Stops accepting, sends GOAWAY, waits up to `drainMs` (default: the limit) for open calls, and destroys the rest.
   */
  drain(drainMs?: number): Promise<void>;
  /** Destroys every connection immediately, as a process exit would, and closes the server. */
  cut(): Promise<void>;
  /** The number of open requests and streams. */
  readonly activeCalls: number;
  readonly openConnections: number;
  /** Uses a new certificate for subsequent connections. */
  reloadTls(tls: ServerTls): void;
}

/** After the last call has ended, peers get this long to close their side. */
const lingerMs = 250;

/**
 * Disconnects are routine, so this logs nothing. Node does not destroy a TLS socket on an alert after the handshake.
 */
function dropOnError(socket: net.Socket): void {
  socket.on('error', () => socket.destroy());
}

export function createSniffingServer(handler: NodeHandler, options: SniffingServerOptions = {}): SniffingServer {
  const limits = { ...defaultListenerLimits, ...options.limits };
  const listener = new Listener(handler, options, limits);
  const { tls: material } = options;
  const tlsServer = material && tls.createServer({ ...tlsServerOptions(material, limits.firstBytesMs), noDelay: true });
  const server = net.createServer({ noDelay: true }, (socket) => {
    if (tlsServer === undefined) listener.sniff(socket);
    else listener.arrivals.addSocket(socket, limits.firstBytesMs, () => tlsServer.emit('connection', socket));
  });
  if (tlsServer !== undefined) watchHandshakes(tlsServer, options, (socket) => listener.acceptTls(socket));
  server.maxConnections = limits.connectionsMax;
  const limitLog = new LimitLog(options.logger ?? silentLogger, nodeClock);
  const full = `connections beyond ${limits.connectionsMax} are being closed (at a gateway, see limits.connections)`;
  server.on('drop', () => {
    const refusal = limitLog.refusal(full, { retryAfterMs: 0, setting: 'limits.connections', isFull: true });
    options.onLimit?.(refusal);
  });
  server.prependListener('connection', (socket: net.Socket) => listener.track(socket));

  const stopAccepting = server.close.bind(server);
  let draining: Promise<void> | undefined;
  const drain = (drainMs: number = limits.drainMs): Promise<void> => {
    if (draining === undefined) {
      stopAccepting();
      draining = listener.drain(drainMs);
    }
    return draining;
  };
  const cut = (): Promise<void> => {
    listener.cut();
    return drain(0);
  };
  return Object.defineProperties(server, {
    drain: { value: drain },
    cut: { value: cut },
    activeCalls: { get: () => listener.activeCalls },
    openConnections: { get: () => listener.openConnections },
    reloadTls: { value: (next: ServerTls) => tlsServer?.setSecureContext(tlsServerOptions(next, limits.firstBytesMs)) },
    close: {
      value: (callback?: () => void) => {
        if (callback !== undefined) server.once('close', () => callback());
        void drain();
        return server;
      },
    },
    closeIdleConnections: { value: () => listener.closeIdle() },
  }) as SniffingServer;
}

/** Manages the accepted connections. */
class Listener {
  readonly arrivals = new Arrivals();
  readonly #handler: NodeHandler;
  readonly #options: SniffingServerOptions;
  readonly #limits: ListenerLimits;
  readonly #logger: Logger;
  readonly #http1: http.Server;
  readonly #http2: Http2Half;
  readonly #sockets = new Set<net.Socket>();
  readonly #sniffing = new Set<net.Socket>();
  /** The open HTTP/1.1 responses. */
  readonly #answers = new Set<http.ServerResponse>();
  readonly #perAddress = new Map<string, number>();
  readonly #draining = new AbortController();
  #active = 0;
  #onQuiet: (() => void) | undefined;
  #isDraining = false;
  /** Stays true briefly after the drain starts, so that requests that have already arrived are served. */
  #takesConnections = true;

  constructor(handler: NodeHandler, options: SniffingServerOptions, limits: ListenerLimits) {
    this.#handler = handler;
    this.#options = options;
    this.#limits = limits;
    this.#logger = options.logger ?? silentLogger;
    this.#http1 = createHttp1(limits, (request, response) => this.#serveHttp1(request, response));
    this.#http2 = new Http2Half({
      limits,
      logger: this.#logger,
      lane: options.lane,
      arrivals: this.arrivals,
      handler: (request, response) => this.#serve(request, response),
      isRequestStream: options.isRequestStream ?? (() => false),
      onActive: (change) => this.#changeActive(change),
    });
  }

  get openConnections(): number {
    return this.#sockets.size;
  }

  get activeCalls(): number {
    return this.#active;
  }

  /** Counts a connection for its whole lifetime. */
  track(socket: net.Socket): void {
    noteAccepted();
    dropOnError(socket);
    const address = socket.remoteAddress ?? '';
    const count = (this.#perAddress.get(address) ?? 0) + 1;
    this.#perAddress.set(address, count);
    this.#sockets.add(socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      const left = (this.#perAddress.get(address) ?? 1) - 1;
      if (left === 0) this.#perAddress.delete(address);
      else this.#perAddress.set(address, left);
    });
    if (count > this.#limits.connectionsPerAddressMax) socket.destroy();
  }

  sniff(socket: net.Socket): void {
    this.#sniffing.add(socket);
    const giveUp = sniffProtocol(socket, this.#limits.firstBytesMs, (protocol) => {
      this.#sniffing.delete(socket);
      if (protocol === 'other' || !this.#takesConnections) socket.destroy();
      else this.#hand(socket, protocol);
    });
    socket.once('close', () => {
      giveUp();
      this.#sniffing.delete(socket);
    });
  }

  acceptTls(socket: tls.TLSSocket): void {
    dropOnError(socket);
    if (!this.#takesConnections) socket.destroy();
    // Kafka clients do not use ALPN.
    else if (!socket.alpnProtocol && this.#options.kafka !== undefined) this.sniff(socket);
    else this.#hand(socket, socket.alpnProtocol === 'h2' ? 'http2' : 'http1');
  }

  closeIdle(): void {
    this.#http1.closeIdleConnections();
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async drain(drainMs: number): Promise<void> {
    this.#isDraining = true;
    // Otherwise a client would send its next request on a connection that closes after the response.
    for (const answer of this.#answers) if (!answer.headersSent) answer.setHeader('connection', 'close');
    // Serve the requests that have arrived but will be read only in the next turn. Node refuses every new stream after
    // its GOAWAY, and cannot send the preliminary GOAWAY that only asks the client to stop (RFC 9113, section 6.8).
    for (let turn = 0; turn < 2; turn++) await setImmediate();
    this.#takesConnections = false;
    this.#http2.goAway();
    for (const socket of this.#sniffing) socket.destroy();
    this.#options.onDrain?.();
    this.#draining.abort(new DomainError('SHUTTING_DOWN', 'the server is closing'));
    this.#http1.closeIdleConnections();
    if (!(await this.#quiet(drainMs))) {
      this.#options.onDrainDeadline?.();
      await this.#quiet(lingerMs);
    }
    await this.#linger();
    for (const socket of this.#sockets) socket.destroy();
    this.#http2.close();
    this.#http1.close();
  }

  #hand(socket: net.Socket, protocol: Protocol): void {
    if (protocol === 'http2') this.#http2.accept(socket);
    else if (protocol === 'kafka') void this.#serveKafka(socket);
    else {
      const connection = describeConnection(socket, protocol);
      const { connectionAge } = this.#limits;
      if (connectionAge !== undefined) limitAge(connection, connectionAge.maxMs);
      // Each pipelined request waits for the socket to close.
      socket.setMaxListeners(0);
      this.#http1.emit('connection', socket);
    }
  }

  /** The connection counts as one call, so that a drain waits for its responses. */
  async #serveKafka(socket: net.Socket): Promise<void> {
    this.#changeActive(1);
    await this.#options.kafka?.(kafkaSocketOf(socket, this.#draining.signal));
    socket.destroySoon();
    this.#changeActive(-1);
  }

  #serve(...[request, response]: Parameters<NodeHandler>): void {
    try {
      this.#handler(request, response);
    } catch (error) {
      this.#logger.warn({ err: error, url: request.url }, 'a request could not be handled');
      refuse(response, 400, 'the request could not be understood');
    }
  }

  #serveHttp1(request: http.IncomingMessage, response: http.ServerResponse): void {
    this.#changeActive(1);
    this.#answers.add(response);
    response.once('close', () => {
      this.#answers.delete(response);
      if (this.#isDraining || isRetired(connectionOf(request))) request.socket.destroySoon();
      this.#changeActive(-1);
    });
    closeAfterRequest(request, response);
    const limit = (): void => limitRequest(request, response, this.#limits.requestTimeoutMs);
    if (this.#options.isRequestStream?.(request.url ?? '') === true) response.once('finish', limit);
    else limit();
    const { socket } = request;
    // This inactivity timeout also fires when there is nothing to write.
    response.setTimeout(this.#limits.stallMs, () => {
      if (socket.writableLength === 0) return;
      markAbandoned(connectionOf(request));
      socket.destroy();
    });
    const isGrpc = isPlainGrpc(request.headers['content-type']);
    if (this.#isDraining || isGrpc || isAged(connectionOf(request))) response.setHeader('connection', 'close');
    if (isGrpc) refuse(response, 505, 'gRPC needs HTTP/2: over HTTP/1.1 use Connect or gRPC-Web');
    else this.#serve(request, response);
  }

  #changeActive(change: 1 | -1): void {
    this.#active += change;
    if (this.#active === 0) this.#onQuiet?.();
  }

  /** Resolves with true when no calls are open, or with false on a timeout. */
  #quiet(withinMs: number): Promise<boolean> {
    if (this.#active === 0) return Promise.resolve(true);
    return new Promise((resolve) => {
      const end = (isQuiet: boolean): void => {
        clearTimeout(timer);
        this.#onQuiet = undefined;
        resolve(isQuiet);
      };
      const timer = setTimeout(() => end(false), withinMs);
      this.#onQuiet = () => end(true);
    });
  }

  /** Gives peers a moment to close their side. */
  async #linger(): Promise<void> {
    const abort = new AbortController();
    const closed = [...this.#sockets].map((socket) => new Promise((resolve) => socket.once('close', resolve)));
    await Promise.race([
      Promise.all(closed),
      sleep(lingerMs, undefined, { signal: abort.signal }).catch(() => undefined),
    ]);
    abort.abort();
  }
}

function createHttp1(limits: ListenerLimits, handler: http.RequestListener): http.Server {
  const server = http.createServer(
    {
      maxHeaderSize: limits.headerBytesMax,
      headersTimeout: limits.firstBytesMs,
      // Node's own limit would also end a stream of requests. See `limitRequest`.
      requestTimeout: 0,
      keepAliveTimeout: limits.idleMs,
      connectionsCheckingInterval: limits.checkMs,
      noDelay: true,
      requireHostHeader: true,
    },
    handler,
  );
  server.maxHeadersCount = limits.headerPairsMax;
  server.emit('listening');
  return server;
}

function isPlainGrpc(contentType: string | undefined): boolean {
  return contentType !== undefined && /^application\/grpc(\+|;|\s|$)/i.test(contentType);
}

function refuse(response: http.ServerResponse | Http2ServerResponse, status: number, text: string): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  response.statusCode = status;
  response.setHeader('content-type', 'text/plain; charset=utf-8');
  response.end(`${text}\n`);
}
