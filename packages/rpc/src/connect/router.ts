/**
 * Routes Node requests to Connect's handlers, with our limits, interceptors and error messages. Unlike `connectNodeAdapter`, it
 * uses our logger, exposes the client's connection, and survives a request whose authority is not a valid URL. A gRPC client
 * that calls an unmounted method gets UNIMPLEMENTED as a gRPC status.
 */

import type { DescMethod } from '@bufbuild/protobuf';
import {
  type ConnectRouter,
  type ConnectRouterOptions,
  type ContextValues,
  createConnectRouter,
  createContextValues,
  type HandlerContext,
  type Interceptor,
  type MethodImpl,
} from '@connectrpc/connect';
import type { UniversalHandler } from '@connectrpc/connect/protocol';
import { compressionGzip, universalRequestFromNodeRequest } from '@connectrpc/connect-node';
import type { Claim } from '@fleetmq/shared';
import { assert, DomainError, type Logger } from '@fleetmq/shared';
import type { CallEnvironment } from '../call/environment.ts';
import { toConnectError } from '../call/errors.ts';
import { methodPath, type ServiceRoutes, streamsRequests } from '../call/routes.ts';
import type { TypedHandler } from '../call/version-check.ts';
import { inflateMessage } from '../lane/gzip.ts';
import { errorTrailers } from '../lane/status.ts';
import { connectionKey, connectionOf } from '../server/connection.ts';
import { refusalOf, refuse } from '../server/refusals.ts';
import type { NodeHandler } from '../server/rpc-server-limits.ts';
import { requestBody } from '../server/unread-body.ts';
import { exchangeOf } from '../web/exchange.ts';
import { streamHeaders } from '../web/stream-headers.ts';
import { bridged } from './bridge.ts';
import {
  abandonKey,
  admitRequest,
  callInterceptor,
  callOf,
  reservedKey,
  withCallDeadline,
  withRequestMemory,
} from './connect-call.ts';
import { withEarlyHeaders } from './early-headers.ts';
import { withGrpcWebText } from './grpc-web-text.ts';
import { defaultOptions, ownOptionsOf } from './method-options.ts';
import { withResetReason } from './reset-reason.ts';
import { sendResponse, withWholeBody } from './send-response.ts';
import { serverStreamHandler } from './server-stream.ts';
import { withTruncationCheck } from './truncated-request.ts';
import { type FastPath, unaryHandler } from './unary.ts';

export interface ConnectPartsOptions {
  readonly services: readonly ServiceRoutes[];
  readonly environment: CallEnvironment;
  readonly interceptors: readonly Interceptor[];
}

/** What a server framework needs to mount the services: for `fastifyConnectPlugin` or `connectNodeAdapter`. */
export interface ConnectParts {
  /** The routes need these. */
  readonly routerOptions: ConnectRouterOptions;
  readonly routes: (router: ConnectRouter) => void;
  /** Creates a request's context values, including its connection. A framework must pass the raw Node request. */
  readonly contextValues: (request: Parameters<NodeHandler>[0]) => ContextValues;
  /** The fast path for unary calls. It cannot run interceptors, so a server that has any lacks it. */
  readonly serveUnary?: FastPath | undefined;
  /** The same for server streams. */
  readonly serveStream?: FastPath | undefined;
  /** For a framework that serves calls in a further protocol itself. */
  readonly environment: CallEnvironment;
}

/** Requests may be compressed, as on the lane. */
const gzip: typeof compressionGzip = {
  ...compressionGzip,
  decompress: (bytes, messageBytesMax) =>
    inflateMessage(bytes, messageBytesMax).catch((error: DomainError) => {
      throw toConnectError(error);
    }),
};

/** Fails an assertion when a method of a service has neither a typed nor a raw handler. */
export function connectParts({ services, environment, interceptors }: ConnectPartsOptions): ConnectParts {
  const { limits } = environment;
  const routerOptions: ConnectRouterOptions = {
    ...defaultOptions(limits),
    acceptCompression: [gzip],
    // Never compress responses. The large ones hold record batches, which are already compressed.
    compressMinBytes: Number.POSITIVE_INFINITY,
    requestGate: (context) => admitRequest(context, environment),
    interceptors: [callInterceptor, ...interceptors],
  };
  return {
    routerOptions,
    environment,
    serveUnary: interceptors.length === 0 ? unaryHandler(services, environment) : undefined,
    serveStream: interceptors.length === 0 ? serverStreamHandler(services, environment) : undefined,
    contextValues: (request) => createContextValues().set(connectionKey, connectionOf(request)),
    routes(router) {
      for (const service of services) mountService(router, service, environment);
    },
  };
}

function mountService(router: ConnectRouter, mounted: ServiceRoutes, environment: CallEnvironment): void {
  const { limits } = environment;
  for (const method of mounted.service.methods) {
    const route = mounted.raw.find((candidate) => candidate.method === method);
    const serve = route === undefined ? typedMethod(mounted, method) : bridged(route, callOf);
    router.rpc(method, serve, ownOptionsOf(method, limits));
    const plain = withEarlyHeaders(router.handlers.pop() as UniversalHandler);
    const isLimited = environment.largeRequests !== undefined && !streamsRequests(method);
    const handler = isLimited ? withRequestMemory(plain, limits.readMaxBytes) : plain;
    router.handlers.push(withCallDeadline(withGrpcWebText(withTruncationCheck(handler, limits.readMaxBytes))));
  }
}

function typedMethod({ typed }: ServiceRoutes, method: DescMethod): MethodImpl<DescMethod> {
  const handler = typed[method.localName] as TypedHandler | undefined;
  assert(typeof handler === 'function', `${methodPath(method)} is mounted without a handler`);
  // The library does not know the deadline, which `withCallDeadline` has hidden from it.
  const serve = (input: unknown, context: HandlerContext): unknown =>
    handler.call(typed, input, { ...context, timeoutMs: () => callOf(context).deadlineMs });
  return serve as MethodImpl<DescMethod>;
}

/** The handler for servers that have no framework of their own. */
export function connectHandler(parts: ConnectParts, logger: Logger): NodeHandler {
  const router = createConnectRouter(parts.routerOptions);
  parts.routes(router);
  const handlers = new Map(router.handlers.map((handler) => [handler.requestPath, handler]));
  return (request, response) => {
    if (parts.serveUnary?.(request, response) === true) return;
    const path = (request.url ?? '').split('?', 1)[0] ?? '';
    const handler = handlers.get(path);
    setProtocolHeaders(handler?.method, request, response);
    if (handler === undefined) {
      answerUnknown(path, request, response);
      return;
    }
    if (parts.serveStream?.(request, response) === true) return;
    checkAuthority(request);
    const values = parts.contextValues(request).set(abandonKey, () => exchangeOf(request, response).reset(true));
    const reserved: { claim?: Claim | undefined } = {};
    values.set(reservedKey, reserved);
    const universal = universalRequestFromNodeRequest(request, response, undefined, values);
    const signal = withResetReason(universal.signal, request);
    handler({ ...universal, signal, body: requestBody(request, response) })
      .then((answer) => (handler.method.methodKind === 'unary' ? withWholeBody(answer) : answer))
      .then((answer) => {
        const refusal = answer.body === undefined ? refusalOf(answer.status, handler.method, request) : undefined;
        if (refusal === undefined) return sendResponse(answer, response, values, parts.environment);
        answer.header?.forEach((value, name) => void response.setHeader(name, value));
        return refuse(answer.status, refusal, request, response);
      })
      .catch((error: unknown) => {
        logger.debug({ err: error, path }, 'a response was not delivered');
      })
      .finally(() => reserved.claim?.release());
  };
}

/** Throws if the request's host is missing or not valid in a URL. The listener then returns 400. */
function checkAuthority(request: Parameters<NodeHandler>[0]): void {
  const authority = 'authority' in request ? request.authority : request.headers.host;
  if (!URL.canParse(`http://${authority ?? ''}`)) throw new Error("the request's host is not valid in a URL");
}

function setProtocolHeaders(method: DescMethod | undefined, ...[request, response]: Parameters<NodeHandler>): void {
  const contentType = request.headers['content-type'] ?? '';
  if (/^application\/grpc/i.test(contentType)) response.setHeader('grpc-accept-encoding', gzip.name);
  else if (/^application\/connect\+/i.test(contentType)) response.setHeader('connect-accept-encoding', gzip.name);
  if (method === undefined || method.methodKind === 'unary') return;
  for (const [name, value] of Object.entries(streamHeaders)) response.setHeader(name, value);
}

function answerUnknown(path: string, ...[request, response]: Parameters<NodeHandler>): void {
  const error = new DomainError('UNIMPLEMENTED', `${path} is not served here`);
  const contentType = request.headers['content-type'] ?? '';
  if (!/^application\/grpc/i.test(contentType)) {
    refuse(404, error, request, response);
    return;
  }
  request.resume();
  response.setHeader('content-type', contentType);
  for (const [name, value] of Object.entries(errorTrailers(error))) response.setHeader(name, value);
  response.end();
}
