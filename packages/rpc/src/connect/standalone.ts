/** Released parts for a Connect router that an application assembles itself, and the contexts of its handlers. */
import type { DescMethod, DescService } from '@bufbuild/protobuf';
import {
  createHandlerContext,
  type HandlerContext,
  type Interceptor,
  type MethodImpl,
  type ServiceImpl,
} from '@connectrpc/connect';
import { type Logger, silentLogger } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { type CallOptions, createCallEnvironment } from '../call/environment.ts';
import type { RawContext, RawRoute } from '../call/routes.ts';
import { connectionKey } from '../server/connection.ts';
import { bridged } from './bridge.ts';
import { callKey, innerCallKey, openCall, runInCall, timeoutKey, timeoutOf } from './connect-call.ts';

const unlimited = Number.POSITIVE_INFINITY;
const timerMaxMs = 2 ** 31 - 1;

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
    const timeoutMs = values.get(timeoutKey) ?? timeoutOf(requestHeader);
    const call = openCall({ ...request, requestHeader, values }, environment).admit(timeoutMs);
    values.set(innerCallKey, call);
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
  return bridged(route, (context) => rawContextOf(withDeadline(context), draining));
}

/** Gives a context the earliest deadline that applies. If no call enforces the client's hidden one, its signal does. */
export function withDeadline(context: HandlerContext, unaryTimeoutMaxMs = unlimited): HandlerContext {
  const { values, method } = context;
  const hiddenMs = values.get(timeoutKey);
  const isEnforced =
    values.get(callKey) !== undefined || (method.methodKind === 'unary' && values.get(innerCallKey) !== undefined);
  if (hiddenMs !== undefined && !isEnforced) {
    const timeoutMs = Math.min(hiddenMs, timerMaxMs, method.methodKind === 'unary' ? unaryTimeoutMaxMs : unlimited);
    const timed = createHandlerContext({ ...context, timeoutMs, requestSignal: context.signal });
    // This clears the timer when the request ends.
    context.signal.addEventListener('abort', () => timed.abort(context.signal.reason), { once: true });
    return { ...context, signal: timed.signal, timeoutMs: timed.timeoutMs };
  }
  return {
    ...context,
    timeoutMs() {
      const all = [context.timeoutMs(), values.get(callKey)?.deadlineMs, values.get(innerCallKey)?.deadlineMs];
      const leftMs = Math.min(...all.map((ms) => ms ?? unlimited));
      return leftMs === unlimited ? undefined : leftMs;
    },
  };
}

export function rawContextOf(
  { method, signal, values, requestHeader, timeoutMs }: HandlerContext,
  draining: AbortSignal,
): RawContext {
  return {
    method,
    signal,
    draining,
    values,
    get deadlineMs(): number | undefined {
      const leftMs = timeoutMs();
      return leftMs === undefined ? undefined : Math.max(0, leftMs);
    },
    header: (name) => requestHeader.get(name) ?? undefined,
    peer: values.get(connectionKey).address,
    connection: values.get(connectionKey),
    adopt: (claim) => claim.release(true),
  };
}
