/**
 * Calls a lane in the same process without a socket, as the gateway of `fleetmq server` calls its broker. The calls carry
 * the same encoded messages, pass the same gate and end with the same errors as over HTTP/2. Messages are copied, because
 * each side reuses its memory.
 *
 * It serves raw unary and bidirectional calls. All others, and all calls once the listener is closing, use the socket.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import type { BufferPool } from '@fleetmq/shared';
import type { LaneTransport, RawCallOptions } from './client.ts';
import type { PeerConnection } from './connection.ts';
import { LocalCall } from './local-call.ts';
import type { NodeIdentity } from './node-identity.ts';
import { methodPath } from './raw.ts';
import type { Lane } from './server.ts';

export interface LocalCaller {
  /** The identity that the caller's certificate would prove. */
  readonly node: NodeIdentity;
  /** The pool that large responses are copied into. */
  readonly buffers: BufferPool | undefined;
  /** Returns the transport to the lane's listener. */
  readonly socket: () => LaneTransport;
}

export function createLocalTransport(lane: Lane, { node, buffers, socket }: LocalCaller): LaneTransport {
  const { environment } = lane;
  const connection: PeerConnection = {
    address: '127.0.0.1:0',
    encrypted: false,
    protocol: 'http2',
    certificate: undefined,
    node,
    commonName: undefined,
    certificateExpiresAtMs: undefined,
  };
  const routeOf = (method: DescMethod) => (environment.draining.aborted ? undefined : lane.routeAt(methodPath(method)));
  const callOf = (method: DescMethod, { signal, timeoutMs, headers }: RawCallOptions): LocalCall =>
    new LocalCall(method, { connection, signal, timeoutMs, header: (name) => headers?.[name], buffers }, environment);
  return {
    get baseUrl() {
      return socket().baseUrl;
    },
    get openCalls() {
      return socket().openCalls;
    },
    unary: (...args) => socket().unary(...args),
    stream: (...args) => socket().stream(...args),
    rawServerStream: (...args) => socket().rawServerStream(...args),
    rawUnary(method, message, options = {}) {
      const route = routeOf(method);
      if (route?.kind !== 'unary') return socket().rawUnary(method, message, options);
      return callOf(method, options).unary(route.handler, message);
    },
    rawBidi(method, options = {}) {
      const route = routeOf(method);
      if (route?.kind !== 'bidi_streaming') return socket().rawBidi(method, options);
      return callOf(method, options).bidi(route.handler);
    },
    close: () => socket().close(),
    [Symbol.asyncDispose]: () => socket().close(),
  };
}
