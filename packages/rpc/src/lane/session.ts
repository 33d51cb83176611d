/**
 * The HTTP/2 connections of a client transport. A connection is opened when a call needs it, and replaced when it is
 * lost or the peer sends GOAWAY. Calls on a retired connection continue until they end.
 *
 * A connection is also retired when the TLS options change, so that new calls use a renewed certificate.
 *
 * Normally one connection takes all calls, and those beyond the peer's stream limit wait in it. With `spreadCalls`,
 * they open further connections instead. At most one connection is being opened, and all waiting callers share that
 * attempt.
 *
 * A peer can never end the process: every socket and session keeps an error listener, so a peer that responds with
 * HTTP/1, garbage or nothing only fails its calls with NOT_AVAILABLE. `connectTimeoutMs` limits opening, including the
 * TLS handshake and the peer's first SETTINGS frame. A PING detects a silent peer with open calls within `keepaliveMs +
 * keepaliveTimeoutMs`, or later once that has proved too short for a slow link.
 */
import * as http2 from 'node:http2';
import type * as net from 'node:net';
// Under jsdom the global timers may be a browser's, which have no `unref`.
import { clearInterval, clearTimeout, setInterval, setTimeout } from 'node:timers';
import * as tls from 'node:tls';
import { ConnectionError, DomainError } from '@fleetmq/shared';
import { afterPoll } from './after-poll.ts';
import { type ClientTls, openSocket, reasonOf, watchOpening } from './client-socket.ts';
import { PingPatience } from './ping-patience.ts';

export type { ClientTls };

/** Node's `maxSendHeaderBlockLength`. */
const sentHeaderBytesMax = 64 * 1024;

export interface SessionOptions {
  readonly baseUrl: string;
  /** Returns the same object until the options change. */
  readonly tls: () => ClientTls | undefined;
  /** Default 5 s. */
  readonly connectTimeoutMs: number;
  /** The interval between PINGs while calls are open and the peer is silent. Default 30 s. */
  readonly keepaliveMs: number;
  /** How long the peer has to acknowledge a PING. Default 10 s. */
  readonly keepaliveTimeoutMs: number;
  /** See `keepalive.isDown` in `client.ts`. */
  readonly isDown?: ((hosts: readonly string[]) => Promise<boolean>) | undefined;
  /** Flow control window of each stream. Default 1 MiB. */
  readonly streamWindowBytes: number;
  /** Flow control window of the connection. Default 16 MiB. */
  readonly connectionWindowBytes: number;
  /** Memory that Node lets one session use, in MiB. Default 64. */
  readonly sessionMemoryMiB: number;
  readonly spreadCalls: boolean;
}

/** Stream IDs increase by two, up to 2^31. A session is retired long before they run out. */
const requestsPerSessionMax = 2 ** 29;

/** The stream limit that is assumed until the peer's SETTINGS arrive. RFC 9113, section 6.5.2, recommends no less. */
const assumedStreamsMax = 100;

/** How long a closing connection has to flush its last frames. */
const closeMs = 250;

/** A PING is late after this share of its timeout. */
const lateShare = 1 / 8;
const inquiryPauseMs = 200;

interface Connection {
  readonly session: http2.ClientHttp2Session;
  readonly socket: net.Socket;
  readonly tls: ClientTls | undefined;
  readonly opened: Promise<void>;
  isOpen: boolean;
  /** The peer's SETTINGS_MAX_CONCURRENT_STREAMS. */
  streamsMax: number;
  failure: Error | undefined;
  requests: number;
  openCalls: number;
}

export class LaneSession {
  readonly #options: SessionOptions;
  readonly #url: URL;
  readonly #connections = new Set<Connection>();
  readonly #owners = new WeakMap<http2.ClientHttp2Stream, Connection>();
  readonly #patience: PingPatience;
  /** The connections that take new calls, oldest first. */
  readonly #active = new Set<Connection>();
  #closed = false;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#url = new URL(options.baseUrl);
    this.#patience = new PingPatience(options.keepaliveTimeoutMs);
  }

  /** How many streams the peer allows on the connection that the next call would use. */
  get streamsMax(): number {
    return this.#available()?.streamsMax ?? assumedStreamsMax;
  }

  /** Identifies the connection that the next call would use. Undefined unless that is open. */
  get connectionId(): object | undefined {
    const connection = this.#available();
    return connection?.isOpen ? connection.opened : undefined;
  }

  /** This end of the connection that the next call would use, as `address:port`. Undefined unless that is open. */
  get localAddress(): string | undefined {
    const connection = this.#available();
    return connection?.isOpen ? `${connection.socket.localAddress}:${connection.socket.localPort}` : undefined;
  }

  /** Opens a stream immediately. Returns undefined if no session is usable, and the caller must then await `ready`. */
  request(headers: readonly string[]): http2.ClientHttp2Stream | undefined {
    const connection = this.#available();
    if (connection === undefined || !connection.isOpen) return undefined;
    connection.requests++;
    connection.openCalls++;
    const stream = connection.session.request(headers, { endStream: false });
    this.#owners.set(stream, connection);
    stream.once('close', () => {
      connection.openCalls--;
      if (!this.#active.has(connection)) this.#retire(connection);
    });
    if (connection.requests >= requestsPerSessionMax) this.#retire(connection);
    return stream;
  }

  /** Resolves when a session is open. Rejects with NOT_AVAILABLE when that fails or takes too long. */
  async ready(): Promise<void> {
    if (this.#closed) throw new DomainError('CANCELLED', `the transport to ${this.#url.host} is closed`);
    await (this.#available() ?? this.#connect()).opened;
  }

  /** The size of request headers that the peer of this stream accepts, and that Node can send. */
  headerBytesMax(stream: http2.ClientHttp2Stream): number {
    const announced = this.#owners.get(stream)?.session.remoteSettings.maxHeaderListSize;
    return Math.min(announced ?? sentHeaderBytesMax, sentHeaderBytesMax);
  }

  /** Explains why this stream's connection was lost, for error messages. */
  failureText(stream: http2.ClientHttp2Stream): string {
    const failure = this.#owners.get(stream)?.failure;
    return failure === undefined ? 'the connection is lost' : reasonOf(failure);
  }

  /** Destroys all sessions, which ends their calls. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#active.clear();
    const closing = [...this.#connections].map(
      (connection) =>
        new Promise<void>((resolve) => {
          connection.session.once('close', () => resolve());
          connection.session.destroy();
          setTimeout(() => connection.socket.destroy(), closeMs).unref();
        }),
    );
    await Promise.all(closing);
  }

  /** The connection for the next call, which may still be opening. */
  #available(): Connection | undefined {
    for (const connection of this.#active) {
      const isFull = this.#options.spreadCalls && connection.openCalls >= connection.streamsMax;
      if (connection.isOpen && connection.tls !== this.#options.tls()) this.#retire(connection);
      else if (!isFull && isUsable(connection)) return connection;
    }
    return undefined;
  }

  /** Closes after the last call, because GOAWAY would overtake calls that are still queued in the session. */
  #retire(connection: Connection): void {
    this.#active.delete(connection);
    if (connection.openCalls === 0) connection.session.close();
  }

  #connect(): Connection {
    const tlsOptions = this.#options.tls();
    const socket = openSocket(this.#url, tlsOptions);
    const explain = watchOpening(socket);
    const session = http2.connect(this.#url, {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: this.#options.streamWindowBytes, maxHeaderListSize: 16_384 },
      maxSessionMemory: this.#options.sessionMemoryMiB,
      maxOutstandingPings: 10,
    });
    const opened = Promise.withResolvers<void>();
    opened.promise.catch(() => undefined); // Waiting callers get the rejection, but there may be none left.
    const connection: Connection = {
      session,
      socket,
      tls: tlsOptions,
      opened: opened.promise,
      isOpen: false,
      streamsMax: assumedStreamsMax,
      failure: undefined,
      requests: 0,
      openCalls: 0,
    };
    this.#connections.add(connection);
    this.#active.add(connection);
    const noteFailure = (error: Error): void => {
      connection.failure ??= error;
    };
    socket.on('error', (error) => {
      noteFailure(error);
      // A TLS alert after the handshake leaves the socket open, and the session without its close event.
      socket.destroy();
    });
    session.on('error', noteFailure);
    const timer = setTimeout(() => {
      cut(connection, new Error(`no HTTP/2 response within ${this.#options.connectTimeoutMs} ms`));
    }, this.#options.connectTimeoutMs);
    session.once('connect', () => {
      if (session.destroyed) return;
      if (socket instanceof tls.TLSSocket && socket.alpnProtocol !== 'h2') {
        cut(connection, new Error('the peer does not speak HTTP/2'));
        return;
      }
      session.setLocalWindowSize(this.#options.connectionWindowBytes);
    });
    session.on('remoteSettings', ({ maxConcurrentStreams = assumedStreamsMax }) => {
      clearTimeout(timer);
      connection.streamsMax = Math.max(1, maxConcurrentStreams);
      connection.isOpen = true;
      opened.resolve();
    });
    session.once('goaway', () => {
      this.#active.delete(connection);
    });
    const stopKeepalive = this.#keepAlive(connection);
    session.once('close', () => {
      clearTimeout(timer);
      stopKeepalive();
      this.#connections.delete(connection);
      this.#active.delete(connection);
      const cause = connection.failure;
      const { fault, text } = explain(cause);
      opened.reject(new ConnectionError('NOT_AVAILABLE', fault, `cannot reach ${this.#url.host}: ${text}`, { cause }));
    });
    return connection;
  }

  /**
   * Detects a peer that has vanished silently. It sends a PING only if calls are open and nothing arrived since the last
   * check.
   */
  #keepAlive(connection: Connection): () => void {
    const { session, socket } = connection;
    const patience = this.#patience;
    let bytesSeen = 0;
    let bytesAsked = 0;
    let answerBy: NodeJS.Timeout | undefined;
    const lose = (): void => {
      answerBy = undefined;
      // Any received byte shows that the peer is alive. On a slow link the acknowledgment is queued after other data, and
      // after GOAWAY no PING is sent.
      if (session.destroyed || socket.bytesRead !== bytesAsked) return;
      cut(connection, new Error(`no response to a PING within ${patience.ms} ms`));
      patience.noteLoss();
    };
    const look = (): void => {
      const isSilent = socket.bytesRead === bytesSeen;
      bytesSeen = socket.bytesRead;
      if (connection.openCalls === 0 && session.closed && isSilent) socket.destroy();
      if (connection.openCalls === 0 || !isSilent || answerBy !== undefined || session.destroyed) return;
      bytesAsked = bytesSeen;
      // After a stall of this process, the acknowledgment may be waiting unread.
      answerBy = setTimeout(() => afterPoll(lose), patience.ms);
      if (session.closed) return;
      this.#inquire(connection, bytesAsked, lateShare * patience.ms);
      session.ping((error, durationMs) => {
        clearTimeout(answerBy);
        answerBy = undefined;
        if (error === null) patience.noteAnswer(durationMs);
      });
    };
    const timer = setInterval(look, this.#options.keepaliveMs).unref();
    return () => {
      clearInterval(timer);
      clearTimeout(answerBy);
    };
  }

  /** Keeps asking whether the peer is known to be down, until it sends more than `bytesRead` or the connection ends. */
  #inquire(connection: Connection, bytesRead: number, delayMs: number): void {
    const { isDown } = this.#options;
    if (isDown === undefined) return;
    const { session, socket } = connection;
    const isSilent = (): boolean => !session.destroyed && socket.bytesRead === bytesRead;
    const ask = async (): Promise<void> => {
      if (!isSilent()) return;
      if (!(await isDown([this.#url.hostname, socket.remoteAddress ?? this.#url.hostname]))) {
        this.#inquire(connection, bytesRead, inquiryPauseMs);
      } else if (isSilent()) {
        cut(connection, new Error('no response to a PING, and the cluster reports that its machine is down'));
        // The report may be wrong, and the link only slow.
        this.#patience.noteLoss();
      }
    };
    setTimeout(ask, delayMs).unref();
  }
}

/** Destroys a connection immediately. Node would wait for its buffers to drain, although the peer may be gone. */
function cut(connection: Connection, reason: Error): void {
  connection.failure ??= reason;
  connection.session.destroy(reason);
  connection.socket.destroy();
}

function isUsable({ session }: Connection): boolean {
  return !session.closed && !session.destroyed;
}
