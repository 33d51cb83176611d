/**
 * Describes the peer of a connection. The object is created once, on accept, so that the address is not formatted and the
 * certificate not parsed on every call. Raw handlers find it on their context, and typed handlers with
 * `context.values.get(connectionKey)`.
 *
 * `certificate` and the fields derived from it are set only if the TLS layer has verified it against the listener's CA.
 */
import type { X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Http2ServerRequest, Http2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { type ContextKey, createContextKey } from '@connectrpc/connect';
import { commonNameOf, type NodeIdentity, nodeIdentityOf } from '@fleetmq/shared/runtime/identity';
import { isTestedNode } from '../tested-node.ts';

export interface PeerConnection {
  /** `address:port` of the peer, IPv6 in brackets. */
  readonly address: string;
  readonly encrypted: boolean;
  /** By HTTP/2 the server asks with pings whether the peer still lives; by HTTP/1.1 it hears nothing of one that stands still. */
  readonly protocol: 'http1' | 'http2' | 'kafka';
  /** The verified client certificate; undefined without TLS, or when the listener did not ask for one. */
  readonly certificate: X509Certificate | undefined;
  /** The node that the certificate identifies; undefined for a client's certificate. */
  readonly node: NodeIdentity | undefined;
  /** The certificate's common name, if it has exactly one. */
  readonly commonName: string | undefined;
  /** When the certificate expires, in milliseconds since the epoch. The connection can outlive it. */
  readonly certificateExpiresAtMs: number | undefined;
  /**
   * Calls back if the peer closes or resets an HTTP/2 connection without GOAWAY, as the kernel does for a process that has
   * died. It does not if this server closes the connection. Returns a function that removes the listener.
   */
  readonly onDropped?: ((listener: () => void) => () => void) | undefined;
}

export const unknownConnection: PeerConnection = {
  address: 'unknown',
  encrypted: false,
  protocol: 'http1',
  ...describeCertificate(undefined),
};

/** Key of the connection in Connect's context values. */
export const connectionKey: ContextKey<PeerConnection> = createContextKey(unknownConnection, {
  description: 'connection of the caller',
});

const connections = new WeakMap<object, PeerConnection>();
const sockets = new WeakMap<PeerConnection, Socket>();
const sessions = new WeakMap<PeerConnection, Http2Session>();
const retired = new WeakSet<PeerConnection>();

/** Describes an accepted socket; for TLS after its handshake. */
export function describeConnection(
  socket: Socket,
  protocol: PeerConnection['protocol'],
  onDropped?: PeerConnection['onDropped'],
): PeerConnection {
  const { remoteAddress = 'unknown', remotePort = 0, remoteFamily } = socket;
  const host = remoteFamily === 'IPv6' ? `[${remoteAddress}]` : remoteAddress;
  const isTls = socket instanceof TLSSocket;
  const connection: PeerConnection = {
    address: `${host}:${remotePort}`,
    encrypted: isTls,
    protocol,
    ...(onDropped && { onDropped }),
    ...describeCertificate(isTls && socket.authorized ? socket.getPeerX509Certificate() : undefined),
  };
  connections.set(socket, connection);
  sockets.set(connection, socket);
  return connection;
}

function describeCertificate(certificate: X509Certificate | undefined) {
  return {
    certificate,
    node: certificate && nodeIdentityOf(certificate),
    commonName: certificate && commonNameOf(certificate),
    certificateExpiresAtMs: certificate?.validToDate.getTime(),
  };
}

/**
 * Whether nothing that was written to this connection waits in its socket any more. False where that cannot be known. HTTP/2 writes to
 * the handle of a socket, past everything that the socket itself would tell.
 */
export function hasSentAll(connection: PeerConnection): boolean {
  const socket = sockets.get(connection) as (Socket & { _handle?: { writeQueueSize?: number } | null }) | undefined;
  return isTestedNode && socket !== undefined && (socket.closed || socket._handle?.writeQueueSize === 0);
}

/** Remembers the connection of an HTTP/2 session, whose socket is hidden behind a proxy. */
export function rememberSession(session: Http2Session, connection: PeerConnection): void {
  connections.set(session, connection);
  sessions.set(connection, session);
}

/** Calls back at once if the connection has no open socket. */
export function whenClosed(connection: PeerConnection, callback: () => void): void {
  const socket = sockets.get(connection);
  if (socket === undefined || socket.destroyed) callback();
  else socket.on('close', callback);
}

/** Closes a connection once its open calls have ended. Behind a proxy, those may be of other callers. */
export function retireConnection(connection: PeerConnection): void {
  retired.add(connection);
  sessions.get(connection)?.close();
}

export function isRetired(connection: PeerConnection): boolean {
  return retired.has(connection);
}

/** The connection of a request that a server of ours has accepted. */
export function connectionOf(request: IncomingMessage | Http2ServerRequest): PeerConnection {
  const key = 'stream' in request ? request.stream.session : request.socket;
  return (key === undefined ? undefined : connections.get(key)) ?? unknownConnection;
}

/** The connection of a session that a server of ours has accepted. */
export function connectionOfSession(session: Http2Session | undefined): PeerConnection {
  return (session === undefined ? undefined : connections.get(session)) ?? unknownConnection;
}
