/**
 * Calls a lane in the same process without a socket, as the gateway of `fleetmq server` calls its broker. The calls carry
 * the same encoded messages, pass the same gate and end with the same errors as over HTTP/2. Messages are copied, because
 * each side reuses its memory.
 *
 * It serves raw unary and bidirectional calls. All others, and all calls once the listener is closing, use the socket.
 * The listener's drain does not wait for these calls, so the caller must stop first.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { type BufferPool, DomainError } from '@fleetmq/shared';
import type { NodeIdentity } from '@fleetmq/shared/runtime/identity';
import { methodPath } from '../call/routes.ts';
import type { LaneTransport, RawCallOptions } from '../lane/client.ts';
import type { Lane } from '../lane/server.ts';
import type { PeerConnection } from '../server/connection.ts';
import { LocalCall } from './local-call.ts';

declare module '@fleetmq/shared/runtime' {
  interface ServiceContext {
    /** Shared by the services of one process: their internal listeners by URL, which they call without a socket. */
    readonly localLanes?: Map<string, Lane> | undefined;
  }
}

export interface LocalCaller {
  /** The identity that the caller's certificate would prove. */
  readonly node: NodeIdentity;
  /** The pool that large responses are copied into. */
  readonly buffers: BufferPool | undefined;
  /** The limit on open calls, besides those that use the socket. Default 4,096. */
  readonly callsMax?: number;
  /** Returns the transport to the lane's listener. */
  readonly socket: () => LaneTransport;
}

export function createLocalTransport(lane: Lane, caller: LocalCaller): LaneTransport {
  const { node, buffers, socket, callsMax = 4_096 } = caller;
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
  const calls = new Set<LocalCall>();
  const onOver = (call: LocalCall): void => void calls.delete(call);
  const routeOf = (method: DescMethod) => (environment.draining.aborted ? undefined : lane.routeAt(methodPath(method)));
  const callOf = (method: DescMethod, { signal, timeoutMs, headers }: RawCallOptions): LocalCall => {
    if (calls.size >= callsMax) throw new DomainError('LIMIT_EXCEEDED', `${calls.size} local calls are open`);
    const header = (name: string): string | undefined => headers?.[name];
    const call = new LocalCall(method, { connection, signal, timeoutMs, header, buffers, onOver }, environment);
    if (!call.isOver) calls.add(call);
    return call;
  };
  const close = (): Promise<void> => {
    for (const call of calls) call.cancel('the transport was closed');
    return socket().close();
  };
  return {
    get baseUrl() {
      return socket().baseUrl;
    },
    get openCalls() {
      return calls.size + socket().openCalls;
    },
    unary: (...args) => socket().unary(...args),
    stream: (...args) => socket().stream(...args),
    rawServerStream: (...args) => socket().rawServerStream(...args),
    async rawUnary(method, message, options = {}) {
      const route = routeOf(method);
      if (route?.kind !== 'unary') return await socket().rawUnary(method, message, options);
      return await callOf(method, options).unary(route.handler, message);
    },
    rawBidi(method, options = {}) {
      const route = routeOf(method);
      if (route?.kind !== 'bidi_streaming') return socket().rawBidi(method, options);
      return callOf(method, options).bidi(route.handler);
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
