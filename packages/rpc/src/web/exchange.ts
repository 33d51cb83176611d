/** One HTTP request and its response, with the same methods for HTTP/1.1 and HTTP/2. */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Readable } from 'node:stream';
import { connectionOf, type PeerConnection, whenClosed } from '../server/connection.ts';
import { type Outlet, resetStream, StreamOutlet } from '../server/outlet.ts';
import type { NodeHandler } from '../server/rpc-server-limits.ts';
import { markAbandoned } from '../server/server-ends.ts';

export interface Exchange extends Outlet {
  readonly input: Readable;
  readonly hasBegun: boolean;
  begin(status: number, headers: OutgoingHttpHeaders): void;
  /** Drops what has not been sent. `isAbandoned` tells the client that it reads too slowly. */
  reset(isAbandoned: boolean): void;
  /** `listener` may be called more than once. */
  onClose(listener: () => void): void;
}

/** An `error` event is followed by `close`, and would end the process without a listener. */
const ignoreError = (): void => undefined;

/** It stops the listener's inactivity timeout. A `ResponseWriter` limits stalls itself, and leaves out the pauses of this process. */
export function exchangeOf(...[request, response]: Parameters<NodeHandler>): Exchange {
  const connection = connectionOf(request);
  if ('stream' in request) return new Http2Exchange(connection, request.stream);
  return new Http1Exchange(connection, request, response as ServerResponse);
}

class Http2Exchange extends StreamOutlet implements Exchange {
  readonly input: ServerHttp2Stream;

  constructor(connection: PeerConnection, stream: ServerHttp2Stream) {
    super(connection, stream);
    this.input = stream;
    stream.setTimeout(0);
  }

  get hasBegun(): boolean {
    return this.output.headersSent;
  }

  begin(status: number, headers: OutgoingHttpHeaders): void {
    this.output.respond({ ...headers, ':status': status });
  }

  reset(isAbandoned: boolean): void {
    resetStream(this.output, isAbandoned ? constants.NGHTTP2_ENHANCE_YOUR_CALM : constants.NGHTTP2_CANCEL);
  }

  onClose(listener: () => void): void {
    if (this.output.destroyed) listener();
    else this.output.on('close', listener);
  }
}

class Http1Exchange implements Exchange {
  readonly connection: PeerConnection;
  readonly input: IncomingMessage;
  readonly output: ServerResponse;
  readonly windowBytes = Number.POSITIVE_INFINITY;

  constructor(connection: PeerConnection, request: IncomingMessage, response: ServerResponse) {
    this.connection = connection;
    this.input = request;
    this.output = response;
    response.on('error', ignoreError);
    response.setTimeout(0);
  }

  get isGone(): boolean {
    return this.output.destroyed || this.input.socket.destroyed;
  }

  get hasBegun(): boolean {
    return this.output.headersSent;
  }

  begin(status: number, headers: OutgoingHttpHeaders): void {
    this.output.writeHead(status, headers);
  }

  reset(isAbandoned: boolean): void {
    if (isAbandoned) markAbandoned(this.connection);
    this.input.socket.destroy();
  }

  onClose(listener: () => void): void {
    this.output.on('close', listener);
    // The response to a pipelined request has no socket until its turn, and so does not notice when that closes.
    if (this.output.socket === null || this.isGone) whenClosed(this.connection, listener);
  }
}
