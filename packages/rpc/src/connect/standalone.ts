/** Parts for a Connect router that is not one of our listeners. They are released exports, which no service uses. */
import type { DescMethod, DescService } from '@bufbuild/protobuf';
import type { Interceptor, MethodImpl, ServiceImpl } from '@connectrpc/connect';
import { type Logger, silentLogger } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { type CallOptions, createCallEnvironment } from '../call/environment.ts';
import type { RawRoute } from '../call/routes.ts';
import { connectionKey } from '../server/connection.ts';
import { bridged } from './bridge.ts';
import { callKey, openCall, runInCall, timeoutOf } from './connect-call.ts';

const unlimited = Number.POSITIVE_INFINITY;

/** Converts whatever a handler throws to a ConnectError with an ErrorResponse, and reports each call's outcome. */
export function errorInterceptor(options: { readonly logger: Logger } & Pick<CallOptions, 'onCall'>): Interceptor {
  const environment = environmentOf(options, unlimited);
  return (next) => (request) => {
    const call = openCall({ ...request, requestHeader: request.header, values: request.contextValues }, environment);
    return runInCall(call, request, next);
  };
}

/** Gives a unary call without a deadline the default one. It leaves errors as they were thrown. */
export function deadlineInterceptor({ defaultTimeoutMs }: { readonly defaultTimeoutMs: number }): Interceptor {
  const environment = environmentOf({ logger: silentLogger }, defaultTimeoutMs);
  return (next) => (request) => {
    const { header: requestHeader, contextValues: values } = request;
    const call = openCall({ ...request, requestHeader, values }, environment).admit(timeoutOf(requestHeader));
    values.set(callKey, call);
    const signal = request.stream ? request.signal : call.signal;
    return call.respond(() => next({ ...request, signal })).catch(() => Promise.reject(call.thrown));
  };
}

function environmentOf(options: CallOptions, defaultTimeoutMs: number): ReturnType<typeof createCallEnvironment> {
  const limits = { defaultTimeoutMs, maxTimeoutMs: unlimited };
  return createCallEnvironment({ ...options, limits }, { clock: nodeClock, timers: nodeTimers });
}

/** The methods of raw routes for a ConnectRouter. `draining` aborts when the server begins to close. */
export function bridgeRaw(
  routes: readonly RawRoute[],
  draining: AbortSignal = new AbortController().signal,
): Partial<ServiceImpl<DescService>> {
  return Object.fromEntries(routes.map((route) => [route.method.localName, bridgeRoute(route, draining)]));
}

export function bridgeRoute(route: RawRoute, draining: AbortSignal): MethodImpl<DescMethod> {
  return bridged(route, ({ signal, values, requestHeader, timeoutMs }) => ({
    method: route.method,
    signal,
    draining,
    values,
    get deadlineMs(): number | undefined {
      const leftMs = timeoutMs() ?? values.get(callKey)?.deadlineMs;
      return leftMs === undefined ? undefined : Math.max(0, leftMs);
    },
    header: (name) => requestHeader.get(name) ?? undefined,
    peer: values.get(connectionKey).address,
    connection: values.get(connectionKey),
  }));
}
