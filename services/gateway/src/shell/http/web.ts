/**
 * The HTTP side of the client listener: the RPCs that the lane does not serve, server-sent events, CORS, `/healthz` and the console. It is
 * a Fastify application with no socket of its own; the listener passes it both HTTP/1.1 and HTTP/2 requests.
 *
 * It never reads a body, because the RPC layer streams bodies under its own limits. Content types other than those of
 * the RPC protocols get 415 before any handler runs, so a cross-site form cannot make a call.
 */
import { createServer } from 'node:http';
import { Code, cors } from '@connectrpc/connect';
import fastifyCors from '@fastify/cors';
import { type ConnectParts, connectHandler, type NodeHandler, type ServiceRoutes } from '@fleetmq/rpc';
import { assert, type Logger } from '@fleetmq/shared';
import { type FastifyInstance, fastify } from 'fastify';
import { addConsole, type ConsoleOptions } from './console.ts';
import { addEventStream } from './event-stream.ts';
import { addRegistryHint } from './registry-hint.ts';

export interface WebOptions {
  /** They must be behind the gate already. */
  readonly services: readonly ServiceRoutes[];
  readonly allowsOrigin: (origin: string) => boolean;
  /** Request headers that browsers may send in addition to the built-in ones. */
  readonly extraHeaders: readonly string[];
  /** Undefined turns the console off. */
  readonly console: ConsoleOptions | undefined;
  readonly isReady: () => boolean;
  readonly logger: Logger;
}

/** How long a browser may cache a preflight response. */
const preflightMaxAgeS = 7_200;
const ownHeaders = ['authorization', 'last-event-id', 'traceparent', 'tracestate', 'baggage'];

export interface Web extends AsyncDisposable {
  readonly handler: NodeHandler;
}

export async function createWeb(parts: ConnectParts, options: WebOptions): Promise<Web> {
  let handler: NodeHandler | undefined;
  const app = fastify({
    // This server never listens. The protocol-sniffing listener owns the sockets and calls the handler.
    serverFactory(handle) {
      handler = handle as NodeHandler;
      return createServer();
    },
    logger: false,
    trustProxy: false,
    forceCloseConnections: false,
  });
  await app.register(fastifyCors, {
    origin: (origin, done) => done(null, origin !== undefined && options.allowsOrigin(origin)),
    methods: [...cors.allowedMethods],
    allowedHeaders: [...cors.allowedHeaders, ...ownHeaders, ...options.extraHeaders],
    exposedHeaders: [...cors.exposedHeaders],
    maxAge: preflightMaxAgeS,
    credentials: false,
    strictPreflight: true,
  });
  addRpcs(app, connectHandler(parts, options.logger));
  addEventStream(app, parts, options.services);
  addWrongPaths(app);
  addRegistryHint(app);
  addHealth(app, options.isReady);
  if (options.console !== undefined) addConsole(app, options.console);
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    if (status >= 500) options.logger.warn({ err: error, url: request.url }, 'a request could not be handled');
    return reply.code(status).send({ error: status >= 500 ? 'internal error' : error.message });
  });
  await app.ready();
  assert(handler !== undefined, 'Fastify has made its handler');
  return { handler, [Symbol.asyncDispose]: () => app.close() };
}

/**
 * Connect's own Fastify plugin is not used, because it returns an empty 200 response for requests that it cannot
 * handle, and writes to stderr.
 */
function addRpcs(app: FastifyInstance, serve: NodeHandler): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', (_request, _payload, done) => done(null));
  app.all('/:service/:method', (request, reply) => {
    for (const [name, value] of Object.entries(reply.getHeaders())) {
      if (value !== undefined) reply.raw.setHeader(name, value);
    }
    // This lets a page of an allowed origin see whether it has HTTP/2, or only six connections.
    const origin = reply.getHeader('access-control-allow-origin');
    if (origin !== undefined) reply.raw.setHeader('timing-allow-origin', origin);
    try {
      serve(request.raw, reply.raw);
    } catch {
      return reply.code(400).send({ error: 'the request could not be understood' });
    }
    return reply.hijack();
  });
}

/**
 * Gives a gRPC status to a call whose URL has an extra path, so that a new client fails at once. It has no error detail, because a
 * connected client must take a proxy that briefly fails to strip its prefix for an outage.
 */
function addWrongPaths(app: FastifyInstance): void {
  const message = 'the gateway serves no calls under this path: remove it from the URL, or have the proxy strip it';
  app.post('/:service/:method/*', (request, reply) => {
    if (!request.headers['content-type']?.startsWith('application/grpc')) return reply.callNotFound();
    return reply.code(404).headers({ 'grpc-status': Code.Unimplemented, 'grpc-message': message }).send();
  });
}

function addHealth(app: FastifyInstance, isReady: () => boolean): void {
  app.get('/healthz', (_, reply) => {
    const ready = isReady();
    return reply
      .code(ready ? 200 : 503)
      .header('cache-control', 'no-store')
      .send({ status: ready ? 'ready' : 'not ready' });
  });
}
