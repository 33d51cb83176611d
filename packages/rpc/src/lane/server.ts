/**
 * The lane server: it picks plain gRPC calls to raw routes out of an HTTP/2 server's streams and serves them without decoding
 * their messages. Everything else (other content types, other paths, a missing `te: trailers`) is left to Connect, which
 * serves the same contract.
 */
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { assert, type DomainError } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { type CallEnvironment, type CallOptions, createCallEnvironment } from '../call/environment.ts';
import { methodPath, type RawRoute } from '../call/routes.ts';
import { ServerCall } from './server-call.ts';

export interface LaneOptions extends CallOptions {
  readonly routes: readonly RawRoute[];
}

export interface Lane {
  /** The listener's other transports use it too. */
  readonly environment: CallEnvironment;
  routeAt(path: string): RawRoute | undefined;
  /** The route that serves this request on the lane, if there is one. */
  find(headers: IncomingHttpHeaders): RawRoute | undefined;
  /** Serves a call. It never throws. */
  serve(route: RawRoute, stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void;
  /** The number of calls whose stream is still open. */
  readonly openCalls: number;
  /** Fails every call in the environment. */
  cancelAll(error: DomainError): void;
}

const grpcContentType = /^application\/grpc(\+proto)?\s*(;|$)/i;

export function createLane(options: LaneOptions): Lane {
  const routes = new Map<string, RawRoute>();
  for (const route of options.routes) {
    const path = methodPath(route.method);
    assert(!routes.has(path), `two raw routes for ${path}`);
    assert(route.kind === route.method.methodKind, `${path} is ${route.method.methodKind}, its route is ${route.kind}`);
    routes.set(path, route);
  }
  const environment = createCallEnvironment(options, { clock: nodeClock, timers: nodeTimers });
  let openCalls = 0;
  const onClose = (): void => void openCalls--;
  return {
    environment,
    routeAt: (path) => routes.get(path),
    find(headers) {
      const route = routes.get(headers[':path'] ?? '');
      if (route === undefined || headers[':method'] !== 'POST' || headers['te'] !== 'trailers') return undefined;
      return grpcContentType.test(headers['content-type'] ?? '') ? route : undefined;
    },
    serve(route, stream, headers) {
      const call = new ServerCall(route, stream, headers, environment);
      openCalls++;
      call.onClose(onClose);
      call.serve();
    },
    get openCalls() {
      return openCalls;
    },
    cancelAll(error) {
      for (const call of environment.calls) call.fail(error);
    },
  };
}
