/**
 * Routes that serve data-path RPCs as raw bytes: a handler receives and returns encoded protobuf messages, and decodes only
 * what it needs. A route names its method by the generated descriptor, so its path and kind come from the contract. The lane
 * serves it directly over gRPC, and `bridge.ts` serves it over Connect, gRPC-Web and JSON.
 *
 * Ownership: request bytes are views of receive buffers, so a handler must copy any that outlive its call. Response bytes
 * belong to the runtime until the call ends and must not be changed. To reuse their memory, return an OwnedMessage, which is
 * notified once they have been sent.
 */
import type { DescMethod, DescService } from '@bufbuild/protobuf';
import type { ContextValues, ServiceImpl } from '@connectrpc/connect';
import type { Claim, DomainError } from '@fleetmq/shared';
import type { RawMessage } from '../lane/frames.ts';
import type { PeerConnection } from '../server/connection.ts';
import { type TypedHandler, withVersionCheck } from './version-check.ts';

/** What a raw handler knows of its call. */
export interface RawContext {
  readonly method: DescMethod;
  /** Aborts when the caller cancels, the deadline passes, the connection dies or the server gives up; the reason is a DomainError. */
  readonly signal: AbortSignal;
  /**
   * Aborts when the server begins to close: a long stream then ends cleanly, a long poll answers what it has. For a subscription, it
   * also aborts when its connection reaches the maximum age.
   */
  readonly draining: AbortSignal;
  /** Milliseconds that are left now, 0 or more; undefined for a call without deadline. Measured on the monotonic clock. */
  readonly deadlineMs: number | undefined;
  /** A request header by its lower-case name. */
  readonly header: (name: string) => string | undefined;
  /** `address:port` of the caller. */
  readonly peer: string;
  readonly connection: PeerConnection;
  /** What the gate and others have learnt about this call, such as its principal. */
  readonly values: ContextValues;
  /** Calls back once, when the call's HTTP stream has closed. Not every transport has it. */
  readonly onClose?: ((callback: () => void) => void) | undefined;
  /** Takes over the memory that the handler has reserved for its next response, and frees it once that has been sent. */
  adopt(claim: Claim): void;
  /** When the client last took a part of a large response, in running time. */
  readonly readAtMs?: number | undefined;
  /** Abandons a client that does not read, even if the outcome is decided. The lane resets the stream with ENHANCE_YOUR_CALM. */
  readonly giveUp?: ((reason: DomainError) => void) | undefined;
}

export function headerReader(
  headers: Readonly<Record<string, string | string[] | undefined>> = {},
): RawContext['header'] {
  return (name) => {
    const value = headers[name];
    return Array.isArray(value) ? value.join(', ') : value;
  };
}

export type RawUnaryHandler = (request: Uint8Array, context: RawContext) => Promise<RawMessage>;
export type RawServerStreamHandler = (request: Uint8Array, context: RawContext) => AsyncIterable<RawMessage>;
export type RawClientStreamHandler = (requests: AsyncIterable<Uint8Array>, context: RawContext) => Promise<RawMessage>;
export type RawBidiHandler = (requests: AsyncIterable<Uint8Array>, context: RawContext) => AsyncIterable<RawMessage>;

export type RawRoute =
  | { readonly kind: 'unary'; readonly method: DescMethod; readonly handler: RawUnaryHandler }
  | { readonly kind: 'server_streaming'; readonly method: DescMethod; readonly handler: RawServerStreamHandler }
  | { readonly kind: 'client_streaming'; readonly method: DescMethod; readonly handler: RawClientStreamHandler }
  | { readonly kind: 'bidi_streaming'; readonly method: DescMethod; readonly handler: RawBidiHandler };

type MethodOf<Kind extends DescMethod['methodKind']> = DescMethod & { methodKind: Kind };

export function rawUnary(method: MethodOf<'unary'>, handler: RawUnaryHandler): RawRoute {
  return { kind: 'unary', method, handler };
}

export function rawServerStream(method: MethodOf<'server_streaming'>, handler: RawServerStreamHandler): RawRoute {
  return { kind: 'server_streaming', method, handler };
}

export function rawClientStream(method: MethodOf<'client_streaming'>, handler: RawClientStreamHandler): RawRoute {
  return { kind: 'client_streaming', method, handler };
}

export function rawBidi(method: MethodOf<'bidi_streaming'>, handler: RawBidiHandler): RawRoute {
  return { kind: 'bidi_streaming', method, handler };
}

export function streamsRequests({ methodKind }: DescMethod): boolean {
  return methodKind === 'client_streaming' || methodKind === 'bidi_streaming';
}

export function streamsResponses({ methodKind }: DescMethod): boolean {
  return methodKind === 'server_streaming' || methodKind === 'bidi_streaming';
}

/** A new string for each call would be hashed again at each lookup. */
const paths = new WeakMap<DescMethod, string>();

/** Path of a method in a URL: `/package.Service/Method`. */
export function methodPath(method: DescMethod): string {
  const path = paths.get(method) ?? `/${method.parent.typeName}/${method.name}`;
  paths.set(method, path);
  return path;
}

/** What a gate knows about a call. It runs after the headers have arrived, before the handler receives the request. */
export type GateCall = Pick<RawContext, 'method' | 'header' | 'connection' | 'values'>;
/** Throws a DomainError to refuse the call. It may set `values` for the handler. */
export type Gate = (call: GateCall) => void | Promise<void>;

/** A service as the server mounts it: every method is either typed or raw. */
export interface ServiceRoutes {
  readonly service: DescService;
  readonly typed: Partial<ServiceImpl<DescService>>;
  readonly raw: readonly RawRoute[];
  /** The gate of the listener that mounts this service. It also sees the calls to health and reflection. */
  readonly gate?: Gate;
}

interface RawHandlers {
  unary: RawUnaryHandler;
  server_streaming: RawServerStreamHandler;
  client_streaming: RawClientStreamHandler;
  bidi_streaming: RawBidiHandler;
}

/** The raw handlers of some methods of a service; each must suit its method's kind. */
export type RawServiceImpl<Service extends DescService, Names extends keyof Service['method']> = {
  [Name in Names]: RawHandlers[Service['method'][Name]['methodKind']];
};

/** The methods of a service that are not raw, each of them required. */
export type TypedServiceImpl<Service extends DescService, RawNames> = {
  [Name in Exclude<keyof ServiceImpl<Service>, RawNames>]: ServiceImpl<Service>[Name];
};

/** A service without raw methods. */
export function typedRoutes<Service extends DescService>(service: Service, typed: ServiceImpl<Service>): ServiceRoutes {
  return { service, typed: wrapTyped(service, typed), raw: [] };
}

/**
 * Joins the two halves of a service. A method that is in neither half does not compile, so a new RPC of the contract
 * cannot be forgotten.
 */
export function serviceRoutes<Service extends DescService, RawNames extends keyof Service['method']>(
  service: Service,
  raw: RawServiceImpl<Service, RawNames>,
  typed: TypedServiceImpl<Service, RawNames>,
): ServiceRoutes {
  const routes = Object.entries(raw).map(
    ([name, handler]) =>
      ({ kind: service.method[name]?.methodKind, method: service.method[name], handler }) as RawRoute,
  );
  return { service, typed: wrapTyped(service, typed), raw: routes };
}

/**
 * Adds what runs before every typed handler, on real listeners and in the simulator alike. Raw handlers check the API
 * version while they decode (`readVersion`), which saves a second pass over the request.
 */
function wrapTyped(service: DescService, typed: object): ServiceRoutes['typed'] {
  const handlers = typed as Partial<Record<string, TypedHandler>>;
  const wrapped: Record<string, unknown> = {};
  for (const method of service.methods) {
    const handler = handlers[method.localName];
    if (handler !== undefined) wrapped[method.localName] = withVersionCheck(method, handler.bind(typed));
  }
  return wrapped as ServiceRoutes['typed'];
}
