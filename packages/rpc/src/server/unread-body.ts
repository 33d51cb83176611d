/**
 * Handles a response that is complete before its request is, such as the error for an oversized message. Many clients read
 * nothing until they have sent everything, so the rest of the request must be read and discarded, or they never see the error.
 * The listener's request timeout limits how long that can take.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Readable, Writable } from 'node:stream';
import { ConnectError } from '@connectrpc/connect';
import { isDomainError } from '@fleetmq/shared';
import { cancelledByClient } from '../call/call.ts';
import { toConnectError } from '../call/errors.ts';
import { peerDeadline } from './peer-deadline.ts';
import type { NodeHandler } from './rpc-server-limits.ts';

const timedOut = 'HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n';

/** Returns the chunks of a request. Whatever the handler has not read when the response ends is discarded. */
export function requestBody(...[request, response]: Parameters<NodeHandler>): AsyncIterable<Uint8Array> {
  // An HTTP/2 response does not emit `finish` until the request has ended too, but its stream does.
  const output: Writable = 'stream' in response ? response.stream : response;
  output.once('finish', () => {
    // An iterator that is still waiting for a chunk would keep the stream paused.
    request.removeAllListeners('readable');
    request.resume();
  });
  return { [Symbol.asyncIterator]: () => chunksOf(request) };
}

async function* chunksOf(request: Readable): AsyncGenerator<Uint8Array> {
  try {
    // The default iterator destroys the request when the handler stops reading, which leaves the socket paused.
    yield* request.iterator({ destroyOnReturn: false });
  } catch (error) {
    // Node's own errors mean that the client has gone, and would be logged as unexpected.
    throw error instanceof ConnectError || isDomainError(error) ? error : toConnectError(cancelledByClient);
  }
}

/**
 * Node closes a connection without keep-alive as soon as the response is sent. With unread data, that causes a TCP reset,
 * which can erase the response at the client. This half-closes it until the request has ended (RFC 9112, section 9.6).
 */
export function closeAfterRequest(request: IncomingMessage, response: ServerResponse): void {
  const { socket } = request;
  response.prependOnceListener('finish', () => {
    if (request.complete) return;
    socket.destroySoon = () => {
      socket.end();
      request.once('end', () => socket.destroySoon());
    };
    request.once('end', () => Reflect.deleteProperty(socket, 'destroySoon'));
  });
}

/** Closes an HTTP/1.1 connection unless the rest of this request arrives in time. */
export function limitRequest(request: IncomingMessage, response: ServerResponse, timeoutMs: number): void {
  if (request.complete || request.destroyed) return;
  const { socket } = request;
  const cancelDeadline = peerDeadline(timeoutMs, () => {
    if (request.complete) return;
    if (!response.headersSent && socket.writable) socket.write(timedOut);
    socket.destroy();
  });
  // A request that is incomplete when its response ends may never close.
  const stop = (): void => {
    cancelDeadline();
    socket.off('close', stop);
  };
  request.once('close', stop);
  socket.once('close', stop);
}
