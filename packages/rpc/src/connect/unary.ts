/**
 * A fast path for the most common Connect request: an uncompressed POST to a raw unary route. The Connect library
 * spends several times as long on its `Headers`, URL, signals and iterators as a small call's handler does, and converts
 * a large body without letting other calls run.
 *
 * It accepts only requests whose headers are entirely valid, and leaves all others to the library. It must respond exactly
 * as the library would, so it uses the library's serializers and errors, and unary.test.ts compares the two.
 */
import type { ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { ConnectError } from '@connectrpc/connect';
import { codeToHttpStatus, contentTypeUnaryRegExp, errorToJsonBytes } from '@connectrpc/connect/protocol-connect';
import { type Claim, inSlices, isDomainError, ordinaryBufferBytesMax } from '@fleetmq/shared';
import { Call, cancelledByClient } from '../call/call.ts';
import type { CallEnvironment } from '../call/environment.ts';
import { headerReader, methodPath, type RawRoute, type ServiceRoutes } from '../call/routes.ts';
import { joinPieces, messageLength, type RawMessage } from '../lane/frames.ts';
import { connectionKey, connectionOf } from '../server/connection.ts';
import { ResponseWriter, webWriting } from '../server/response-writer.ts';
import type { NodeHandler } from '../server/rpc-server-limits.ts';
import { exchangeOf } from '../web/exchange.ts';
import { BodyCodec } from './body-codec.ts';
import { connectErrorOf, failureOf } from './connect-call.ts';
import { defaultOptions, type MethodOptions, ownOptionsOf } from './method-options.ts';

type Request = Parameters<NodeHandler>[0];
type Response = Parameters<NodeHandler>[1];

/** Returns false, without touching the request, if the library has to serve it. */
export type FastPath = (request: Request, response: Response) => boolean;

interface Route {
  readonly raw: RawRoute & { readonly kind: 'unary' };
  readonly options: MethodOptions;
  readonly codec: BodyCodec;
}

const [jsonType, protoType] = ['application/json', 'application/proto'];

export function unaryHandler(services: readonly ServiceRoutes[], environment: CallEnvironment): FastPath {
  const { limits, logger } = environment;
  const routes = new Map<string | undefined, Route>();
  for (const raw of services.flatMap((service) => service.raw)) {
    if (raw.kind !== 'unary') continue;
    const options = { ...defaultOptions(limits), ...ownOptionsOf(raw.method, limits) };
    routes.set(methodPath(raw.method), { raw, options, codec: new BodyCodec(raw.method, options) });
  }
  return (request, response) => {
    const route = routes.get(request.url);
    if (route === undefined || !isSimple(request, route.options)) return false;
    serve(route, request, response, environment).catch((error: unknown) => {
      logger.debug({ err: error, path: request.url }, 'a response was not delivered');
    });
    return true;
  };
}

export function hasPlainAuthority({ headers }: Request): boolean {
  return /^[\w.-]+(:\d{1,5})?$/.test(String(headers[':authority'] ?? headers.host ?? ''));
}

function isSimple(request: Request, options: MethodOptions): boolean {
  const { method, headers } = request;
  return (
    method === 'POST' &&
    contentTypeUnaryRegExp.test(headers['content-type'] ?? '') &&
    (headers['connect-protocol-version'] === '1' || !options.requireConnectProtocolHeader) &&
    headers['content-encoding'] === undefined &&
    headers['grpc-timeout'] === undefined &&
    /^[1-9]\d{0,9}$/.test(String(headers['connect-timeout-ms'] ?? 1)) &&
    hasPlainAuthority(request) &&
    Number(headers['content-length']) <= options.readMaxBytes
  );
}

async function serve(
  { raw, codec }: Route,
  request: Request,
  response: Response,
  environment: CallEnvironment,
): Promise<void> {
  const { method, handler } = raw;
  const giveUp = (): void => exchangeOf(request, response).reset(true);
  const source = { connection: connectionOf(request), header: headerReader(request.headers), giveUp };
  const call = new Call(method, source, environment);
  const timeout = call.header('connect-timeout-ms');
  const isBinary = call.header('content-type')?.toLowerCase() === protoType;
  const type = isBinary ? protoType : jsonType;
  const requestBytes = Number(request.headers['content-length']);
  call.values.set(connectionKey, call.connection);
  call.admit(timeout === undefined ? undefined : Number(timeout));
  response.once('close', () => call.fail(cancelledByClient));
  let claim: Claim | undefined;
  const takeClaim = (output: RawMessage): RawMessage => {
    claim = call.takeClaim();
    return output;
  };
  try {
    if (requestBytes > ordinaryBufferBytesMax) await call.step(() => call.reserveRequest(requestBytes));
    const decoding = inSlices(environment.timers, codec.decode(await call.step(() => readBody(request)), isBinary));
    const input = decoding instanceof Promise ? await decoding : decoding;
    const output = await call.respond(() => handler(input, call), takeClaim);
    const encoding = inSlices(environment.timers, codec.encode(output, isBinary));
    const body = encoding instanceof Promise ? await encoding : encoding;
    const length = messageLength(body);
    if (length <= webWriting.bufferBytes) {
      claim?.release();
      return respond(response, 200, type, joinPieces(body));
    }
    const exchange = exchangeOf(request, response);
    const writer = new ResponseWriter(call, environment, exchange, webWriting);
    claim = writer.admit(body, claim);
    if (!exchange.isGone)
      (response as ServerResponse).writeHead(200, { 'content-type': type, 'content-length': length });
    writer.end(body, claim);
    exchange.onClose(() => writer.close());
  } catch (thrown) {
    claim?.release();
    call.fail(failureOf(thrown));
    const error = isDomainError(thrown) ? connectErrorOf(call, thrown) : ConnectError.from(thrown);
    request.resume();
    respond(response, codeToHttpStatus(error.code), jsonType, errorToJsonBytes(error, undefined));
  }
}

/** Rejects unless the whole body arrives. Node ends an HTTP/2 request that was reset like a complete one. */
function readBody(request: Request & Readable): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const finish = (): void => {
      const body = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
      if (body.length === Number(request.headers['content-length'])) resolve(body);
      else reject(cancelledByClient);
    };
    if (request.destroyed) return reject(cancelledByClient);
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', finish);
    request.on('close', () => request.readableEnded || reject(cancelledByClient));
  });
}

function respond(response: Response, status: number, type: string, body: Uint8Array): void {
  response.statusCode = status;
  response.setHeader('content-type', type);
  response.setHeader('content-length', body.length);
  response.end(body);
}
