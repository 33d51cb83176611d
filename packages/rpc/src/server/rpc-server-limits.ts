/**
 * The limits of a listener. Each but `connectionAge` has a default and cannot be disabled. The lane's own limits (message sizes,
 * deadlines and buffers) are in lane/limits.ts.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';

/** A request handler for both HTTP versions, as `connectNodeAdapter` and Fastify's `serverFactory` provide. */
export type NodeHandler = (
  request: IncomingMessage | Http2ServerRequest,
  response: ServerResponse | Http2ServerResponse,
) => void;

export interface ListenerLimits {
  /** The maximum number of open connections. Further ones are dropped. Default 10,000. */
  readonly connectionsMax: number;
  /** The maximum number of open connections from one address. Default 2,000. */
  readonly connectionsPerAddressMax: number;
  /** The timeout for the TLS handshake, the first bytes, HTTP/1.1 headers and the first SETTINGS. Default 10 s. */
  readonly firstBytesMs: number;
  /** The timeout for receiving a whole request. Streaming requests are exempt. Default 30 s. */
  readonly requestTimeoutMs: number;
  /**
   * A response that the client does not read for this long is aborted. Over HTTP/1.1, that closes the connection.
   * Default 5 min.
   */
  readonly stallMs: number;
  /** How long a connection may have no calls before it is closed. Default 5 min. */
  readonly idleMs: number;
  /** How long a peer with open streams may be silent before it is sent a PING. Default 30 s. */
  readonly pingMs: number;
  /** How long the peer has to acknowledge that PING. Default 10 s. */
  readonly pingTimeoutMs: number;
  /** How often connections are checked for timeouts. Default 1 s. */
  readonly checkMs: number;
  /** The maximum number of streams per HTTP/2 connection. Default 128, and more on internal listeners. */
  readonly streamsPerConnectionMax: number;
  /** The HTTP/2 flow control window of each stream. Default 1 MiB, because more measured no faster over loopback. */
  readonly streamWindowBytes: number;
  /** HTTP/2 flow control window of the connection. Default 16 MiB. */
  readonly connectionWindowBytes: number;
  /**
   * The maximum total size of request headers, including an OIDC token. Default 32 KiB, and more on internal listeners.
   */
  readonly headerBytesMax: number;
  /** The maximum number of request headers. Default 128. */
  readonly headerPairsMax: number;
  /**
   * The allowed burst of stream resets per connection, by either side. It is 50 times higher for streams that the
   * client cancels later than it opens them. Default 1,000.
   */
  readonly resetsBurst: number;
  /** The sustained rate of resets allowed per connection. Default 100. */
  readonly resetsPerSecond: number;
  /** The allowed burst of PING frames per connection. A SETTINGS frame counts as 20. Default 5,000. */
  readonly pingsBurst: number;
  /** The sustained rate of PING frames allowed per connection. Default 1,000. */
  readonly pingsPerSecond: number;
  /** How long `close()` waits for open calls. Default 10 s. */
  readonly drainMs: number;
  /**
   * After about `maxMs`, the client of an HTTP connection is asked to reconnect. Over HTTP/2, its calls are still accepted for
   * `graceMs`. Default: no limit.
   */
  readonly connectionAge?: { readonly maxMs: number; readonly graceMs: number } | undefined;
}

export const defaultListenerLimits: ListenerLimits = {
  connectionsMax: 10_000,
  connectionsPerAddressMax: 2_000,
  firstBytesMs: 10_000,
  requestTimeoutMs: 30_000,
  stallMs: 300_000,
  idleMs: 300_000,
  pingMs: 30_000,
  pingTimeoutMs: 10_000,
  checkMs: 1_000,
  streamsPerConnectionMax: 128,
  streamWindowBytes: 1024 * 1024,
  connectionWindowBytes: 16 * 1024 * 1024,
  headerBytesMax: 32 * 1024,
  headerPairsMax: 128,
  resetsBurst: 1_000,
  resetsPerSecond: 100,
  pingsBurst: 5_000,
  pingsPerSecond: 1_000,
  drainMs: 10_000,
};
