/** A uniform view of raw and typed handlers of every method kind, so that one wrapper can serve them all. */
import type { DescMethod } from '@bufbuild/protobuf';
import type { HandlerContext } from '@connectrpc/connect';
import {
  connectionKey,
  decodeRequest,
  type GateCall,
  type RawContext,
  type RawRoute,
  type ServiceRoutes,
} from '@fleetmq/rpc';

export { streamsRequests, streamsResponses } from '@fleetmq/rpc';

export type Context = RawContext | HandlerContext;

/** `input` is one request or an async iterable of them, as bytes for a raw handler and decoded for a typed one. */
export type Handler = (input: unknown, context: Context) => unknown;

export function wrapHandlers(
  { service, typed, raw }: ServiceRoutes,
  wrap: (method: DescMethod, handler: Handler) => Handler,
): ServiceRoutes {
  const wrapped = Object.entries(typed).map(([name, handler]) => {
    return [name, wrap(service.method[name] as DescMethod, handler as unknown as Handler)];
  });
  return {
    service,
    typed: Object.fromEntries(wrapped),
    raw: raw.map((route) => ({ ...route, handler: wrap(route.method, route.handler as Handler) }) as RawRoute),
  };
}

export function isRaw(context: Context): context is RawContext {
  return 'draining' in context;
}

export function gateCallOf(method: DescMethod, context: Context): GateCall {
  if (isRaw(context)) return context;
  const { values, requestHeader } = context;
  const header = (name: string): string | undefined => requestHeader.get(name) ?? undefined;
  return { method, header, values, connection: values.get(connectionKey) };
}

/** Throws INVALID_REQUEST for bytes that are not a request of this method. */
export function decoded(method: DescMethod, request: unknown): unknown {
  return request instanceof Uint8Array ? decodeRequest(method, request) : request;
}
