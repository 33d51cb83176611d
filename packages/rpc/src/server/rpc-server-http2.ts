/**
 * The HTTP/2 half of a listener: it sets explicit protocol settings, tracks each session and closes those of abusive peers.
 * Lane streams go to the lane, and all others become request and response objects for the Node handler.
 *
 * Limits per session: streams, header list size, memory, resets in either direction (CVE-2023-44487, CVE-2025-8671), PING and
 * SETTINGS frames (CVE-2019-9512, CVE-2019-9515), time to the first SETTINGS, silence with open streams (checked by PING),
 * idle time, and time to receive a request body.
 * It overrides these Node defaults: 4,294,967,295 streams, a 64 KiB window, server push and 1,000 invalid frames.
 */

import * as http2 from 'node:http2';
import type { Socket } from 'node:net';
import { type Logger, TokenBucket } from '@fleetmq/shared';
import { headerBytes } from '../lane/client-headers.ts';
import { letGoOfStream } from '../lane/closed-stream.ts';
import type { Lane } from '../lane/server.ts';
import type { Arrivals } from './arrivals.ts';
import {
  connectionOfSession,
  describeConnection,
  type PeerConnection,
  rememberSession,
  whenClosed,
} from './connection.ts';
import { isAged, limitAge } from './connection-age.ts';
import { relayOf, sendGoAwayNotice } from './goaway-notice.ts';
import { peerDeadline } from './peer-deadline.ts';
import type { ListenerLimits, NodeHandler } from './rpc-server-limits.ts';
import { markAbandoned } from './server-ends.ts';

export interface Http2HalfOptions {
  readonly limits: ListenerLimits;
  readonly logger: Logger;
  readonly lane: Lane | undefined;
  readonly arrivals: Arrivals;
  readonly handler: NodeHandler;
  /** Whether requests to this path are streams, which may stay open indefinitely. */
  readonly isRequestStream: (path: string) => boolean;
  /** Called when a stream opens (+1) or closes (-1). */
  readonly onActive: (change: 1 | -1) => void;
}

/** A stream's error is followed by its close event. Without a listener one reset from a peer would end the process. */
const ignoreError = (): void => undefined;

/** The token cost of a SETTINGS frame, which is rarer and more expensive than a PING. */
const settingsCost = 20;

/**
 * After this many consecutive resets, a connection's streams are served one event loop turn later. Most streams of a
 * flood have been reset by then, which halves its cost. A client that cancels calls occasionally is unaffected.
 */
const resetsInRowMax = 10;

/** The cancellations that `isInOrder` accepts may be this many times as frequent as other resets. */
const cancelsPerReset = 50;

/** Node's own limit covers both kinds. It closes a connection without any event, so ours must be reached first. */
const nodeResets = 2 * cancelsPerReset;

interface SessionRecord {
  readonly socket: Socket;
  openStreams: number;
  /** The number of streams reset since the last one that ended normally. */
  resetsInRow: number;
  readonly resets: TokenBucket;
  readonly cancels: TokenBucket;
  readonly pings: TokenBucket;
  bytesSeen: number;
  seenAtMs: number;
  /** The number of checks since a PING was sent, while it is unacknowledged. */
  checksSincePing: number | undefined;
}

export class Http2Half {
  readonly #options: Http2HalfOptions;
  readonly #limits: ListenerLimits;
  readonly #server: http2.Http2Server;
  readonly #records = new Map<http2.ServerHttp2Session, SessionRecord>();
  readonly #watch: NodeJS.Timeout;
  /** The socket being accepted. A session does not expose its real socket. */
  #accepting: Socket | undefined;

  constructor(options: Http2HalfOptions) {
    this.#options = options;
    this.#limits = options.limits;
    this.#server = createServer(options.limits);
    this.#server.on('session', (session) => this.#onSession(session, this.#accepting as Socket));
    this.#server.on('sessionError', (error, session) => this.#onSessionError(error, session));
    this.#server.on('stream', (stream, headers, _flags, rawHeaders) => {
      this.#onStream(stream as http2.ServerHttp2Stream, headers, rawHeaders);
    });
    this.#watch = setInterval(() => this.#watchSessions(), options.limits.checkMs);
    this.#watch.unref();
  }

  /** Takes over a socket whose peer speaks HTTP/2. */
  accept(socket: Socket): void {
    this.#accepting = socket;
    this.#server.emit('connection', this.#limits.connectionAge === undefined ? socket : relayOf(socket));
    this.#accepting = undefined;
  }

  /** Sends GOAWAY on every session. Open streams continue, and new ones are refused. */
  goAway(): void {
    for (const session of this.#records.keys()) session.close();
  }

  /** Stops the periodic check. The listener owns the sockets and destroys them. */
  close(): void {
    clearInterval(this.#watch);
  }

  #onSession(session: http2.ServerHttp2Session, socket: Socket): void {
    const nowMs = performance.now();
    const { resetsBurst, resetsPerSecond, pingsBurst, pingsPerSecond } = this.#limits;
    const record: SessionRecord = {
      socket,
      openStreams: 0,
      resetsInRow: 0,
      resets: new TokenBucket({ burst: resetsBurst, perSecond: resetsPerSecond }, nowMs),
      cancels: new TokenBucket(
        { burst: cancelsPerReset * resetsBurst, perSecond: cancelsPerReset * resetsPerSecond },
        nowMs,
      ),
      pings: new TokenBucket({ burst: pingsBurst, perSecond: pingsPerSecond }, nowMs),
      bytesSeen: 0,
      seenAtMs: nowMs,
      checksSincePing: undefined,
    };
    this.#records.set(session, record);
    rememberSession(session, describeConnection(socket, 'http2', watchForDrop(session, socket)));
    this.#limitAge(session, socket);
    if (!session.destroyed) session.setLocalWindowSize(this.#limits.connectionWindowBytes);
    const cancelDeadline = peerDeadline(this.#limits.firstBytesMs, () => session.destroy());
    session.once('remoteSettings', cancelDeadline);
    session.on('remoteSettings', () => this.#countPing(session, record, settingsCost));
    session.on('ping', () => this.#countPing(session, record, 1));
    session.once('close', () => {
      cancelDeadline();
      this.#records.delete(session);
    });
  }

  #limitAge(session: http2.ServerHttp2Session, socket: Socket): void {
    const { connectionAge } = this.#limits;
    if (connectionAge === undefined) return;
    const connection = connectionOfSession(session);
    limitAge(connection, connectionAge.maxMs, () => {
      if (session.closed || session.destroyed) return;
      sendGoAwayNotice(socket);
      const cancelGrace = peerDeadline(connectionAge.graceMs, () => session.close());
      whenClosed(connection, cancelGrace);
    });
  }

  /** Node closes a connection for a protocol error or one of its own limits. Network errors are routine. */
  #onSessionError(error: NodeJS.ErrnoException, session: http2.ServerHttp2Session): void {
    const { logger } = this.#options;
    const peer = connectionOfSession(session).address;
    if (error.code?.startsWith('ERR_HTTP2_')) logger.warn({ peer }, `connection closed: ${error.message}`);
    else logger.debug({ err: error }, 'HTTP/2 session failed');
  }

  #onStream(stream: http2.ServerHttp2Stream, headers: http2.IncomingHttpHeaders, rawHeaders: string[]): void {
    // This must come first. A stream that was reset within a connection's first bytes emits `error` even if no handler
    // ever sees it, and an `error` event without a listener ends the process.
    stream.on('error', ignoreError);
    const session = stream.session as http2.ServerHttp2Session | undefined;
    const record = session && this.#records.get(session);
    if (session === undefined || record === undefined) return;
    if (stream.destroyed) {
      this.#countReset(session, record);
      return;
    }
    record.openStreams++;
    this.#options.onActive(1);
    const { bytesRead } = record.socket;
    stream.once('close', () => {
      record.openStreams--;
      this.#options.onActive(-1);
      if (isInOrder(stream, record.socket.bytesRead > bytesRead)) record.resetsInRow = 0;
      else this.#countReset(session, record);
      if (stream.rstCode === http2.constants.NGHTTP2_CANCEL && !record.cancels.take(performance.now()))
        this.#calm(session, record, 'too many calls were cancelled');
      letGoOfStream(stream);
    });
    const { lane, arrivals } = this.#options;
    if (lane?.routeAt(withoutQuery(headers[':path']))?.kind === 'server_streaming')
      arrivals.add(stream, () => this.#serve(stream, headers, rawHeaders));
    else if (record.resetsInRow < resetsInRowMax) this.#serve(stream, headers, rawHeaders);
    else {
      setImmediate(() => {
        if (!stream.destroyed) this.#serve(stream, headers, rawHeaders);
      });
    }
  }

  #serve(stream: http2.ServerHttp2Stream, headers: http2.IncomingHttpHeaders, rawHeaders: string[]): void {
    const route = this.#options.lane?.find(headers);
    // Node enforces `maxHeaderListSize` only once the peer has acknowledged the SETTINGS frame.
    if (headerBytes(rawHeaders) > this.#limits.headerBytesMax) refuseHeaders(stream);
    else if (route !== undefined) this.#options.lane?.serve(route, stream, headers);
    else this.#serveNode(stream, headers, rawHeaders);
    // An empty request may have ended while the stream waited for its turn.
    if (stream.readableEnded) stream.emit('end');
  }

  /** An abnormal reset by either side costs a token. A connection that runs out of tokens is closed. */
  #countReset(session: http2.ServerHttp2Session, record: SessionRecord): void {
    record.resetsInRow++;
    if (!record.resets.take(performance.now())) this.#calm(session, record, 'too many streams were reset');
  }

  /** Rate-limits frames that are cheap for the peer but that the server must acknowledge. */
  #countPing(session: http2.ServerHttp2Session, record: SessionRecord, cost: number): void {
    if (!record.pings.take(performance.now(), cost)) this.#calm(session, record, 'too many PING or SETTINGS frames');
  }

  #calm(session: http2.ServerHttp2Session, record: SessionRecord, reason: string): void {
    if (session.destroyed) return;
    this.#options.logger.warn({ peer: record.socket.remoteAddress }, `connection closed: ${reason}`);
    session.goaway(http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
    abandon(session);
  }

  #serveNode(stream: http2.ServerHttp2Stream, headers: http2.IncomingHttpHeaders, rawHeaders: string[]): void {
    if (!this.#options.isRequestStream(headers[':path'] ?? '')) {
      const cancelDeadline = peerDeadline(this.#limits.requestTimeoutMs, () => {
        // A request can be complete although nothing has read it, as a GET is.
        if (stream.state.remoteClose !== 1) stream.close(http2.constants.NGHTTP2_CANCEL);
      });
      stream.once('close', cancelDeadline);
    }
    // This inactivity timeout also fires when there is nothing to write.
    stream.setTimeout(this.#limits.stallMs, () => {
      if (stream.writableLength > 0) stream.close(http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
    });
    const request = new http2.Http2ServerRequest(stream, headers, {}, rawHeaders);
    this.#options.handler(request, new http2.Http2ServerResponse(stream));
  }

  #watchSessions(): void {
    const nowMs = performance.now();
    for (const [session, record] of this.#records) this.#watchSession(session, record, nowMs);
  }

  #watchSession(session: http2.ServerHttp2Session, record: SessionRecord, nowMs: number): void {
    if (session.destroyed) {
      record.socket.destroy(); // It has had time to flush, and Node would wait for the peer forever.
      return;
    }
    // Node sends no PING after GOAWAY, so each side would take a quiet call for a dead peer. SETTINGS are acknowledged too.
    const hasAgedCalls = record.openStreams > 0 && isAged(connectionOfSession(session));
    if (hasAgedCalls && !session.pendingSettingsAck) session.settings({});
    const { bytesRead } = record.socket;
    if (bytesRead !== record.bytesSeen) {
      record.bytesSeen = bytesRead;
      record.seenAtMs = nowMs;
      record.checksSincePing = undefined;
      return;
    }
    const { idleMs, pingMs, pingTimeoutMs, checkMs } = this.#limits;
    const silentMs = nowMs - record.seenAtMs;
    if (record.openStreams === 0) {
      // A session that is still closing by now has an unresponsive peer.
      if (session.closed && silentMs >= pingMs) session.destroy();
      else if (silentMs >= idleMs) session.close();
    } else if (record.checksSincePing !== undefined) {
      // The timeout counts checks instead of time, so that a stall of this process is not held against the peer.
      if (++record.checksSincePing * checkMs >= pingTimeoutMs) abandon(session);
    } else if (silentMs >= pingMs) {
      record.checksSincePing = 0;
      // The acknowledgment shows up in `bytesRead`. After GOAWAY, no PING is sent and only the deadline applies.
      session.ping(() => undefined);
    }
  }
}

function withoutQuery(path = ''): string {
  const queryAt = path.indexOf('?');
  return queryAt < 0 ? path : path.slice(0, queryAt);
}

function abandon(session: http2.ServerHttp2Session): void {
  markAbandoned(connectionOfSession(session));
  session.destroy();
}

/**
 * Whether a stream ended normally, and so does not count as a reset. That includes a cancellation after the response
 * has started, as in every short read of a server stream, and one that arrives later than its request, as for a long
 * poll. Such a stream counted toward the concurrency limit. A flood sends each reset together with its request.
 */
function isInOrder({ rstCode, headersSent }: http2.ServerHttp2Stream, hasWaited: boolean): boolean {
  const { NGHTTP2_NO_ERROR, NGHTTP2_CANCEL } = http2.constants;
  return rstCode === NGHTTP2_NO_ERROR || (rstCode === NGHTTP2_CANCEL && (headersSent || hasWaited));
}

function watchForDrop(session: http2.ServerHttp2Session, socket: Socket): PeerConnection['onDropped'] {
  const listeners = new Set<() => void>();
  const onEnd = (): void => {
    // A GOAWAY in either direction has already closed the session, unless it was the notice of the maximum age.
    const isExpected = session.closed || session.destroyed || isAged(connectionOfSession(session));
    if (!isExpected) for (const listener of listeners) listener();
    listeners.clear();
  };
  // These must run before Node's own listeners, which destroy the session.
  socket.prependOnceListener('end', onEnd).prependOnceListener('error', onEnd);
  return (listener) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
}

function refuseHeaders(stream: http2.ServerHttp2Stream): void {
  stream.respond({ ':status': 431 }, { endStream: true });
  stream.close(http2.constants.NGHTTP2_NO_ERROR);
}

function createServer(limits: ListenerLimits): http2.Http2Server {
  return http2.createServer({
    settings: {
      maxConcurrentStreams: limits.streamsPerConnectionMax,
      initialWindowSize: limits.streamWindowBytes,
      maxHeaderListSize: limits.headerBytesMax,
      enablePush: false,
    },
    maxHeaderListPairs: limits.headerPairsMax,
    // Beyond this, Node refuses every new stream and then closes the connection, so our own limits must be reached first. A
    // stream gives Node one slice of its response at a time.
    maxSessionMemory: 32 + limits.streamsPerConnectionMax,
    maxSessionInvalidFrames: 50,
    // Node counts a cancelled stream until the next turn, and refuses the streams that replace it meanwhile. A client that does so
    // with all its calls must keep its connection. Source: Http2Session::CanAddStream in Node's src/node_http2.cc.
    maxSessionRejectedStreams: 8 * limits.streamsPerConnectionMax,
    maxOutstandingPings: 10,
    maxSettings: 32,
    streamResetBurst: limits.resetsBurst * nodeResets,
    streamResetRate: limits.resetsPerSecond * nodeResets,
    unknownProtocolTimeout: limits.firstBytesMs,
  });
}
