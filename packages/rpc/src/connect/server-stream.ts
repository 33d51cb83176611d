/**
 * Serves the server streams of raw routes over Connect and gRPC-Web with a `WebCall`. Unlike the library, that shares the
 * bytes of a broadcast, lets a handler push, and keeps nothing of a response that it has sent.
 *
 * It accepts only uncompressed requests whose headers are entirely valid, and leaves all others to the library. A malformed body fails
 * as it does over gRPC. Otherwise it must respond as the library would, and server-stream.test.ts compares the two.
 */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { type DescMethod, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { ConnectError } from '@connectrpc/connect';
import { createMethodSerializationLookup, encodeEnvelope } from '@connectrpc/connect/protocol';
import { createEndStreamSerialization, endStreamFlag } from '@connectrpc/connect/protocol-connect';
import { setTrailerStatus, trailerFlag, trailerSerialize } from '@connectrpc/connect/protocol-grpc-web';
import type { DomainError } from '@fleetmq/shared';
import { SharedResponse } from '@fleetmq/shared';
import type { CallEnvironment, LaneLimits } from '../call/environment.ts';
import { toConnectError } from '../call/errors.ts';
import { methodPath, type ServiceRoutes } from '../call/routes.ts';
import { frameOf, joinPieces, type RawMessage } from '../lane/frames.ts';
import { SingleRequest } from '../lane/single-request.ts';
import { parseTimeout, timeoutPattern } from '../lane/timeout.ts';
import { type Ending, type StreamRoute, WebCall, type WebProtocol } from '../web/web-call.ts';
import { Base64Reader, toBase64 } from './grpc-web-text.ts';
import { defaultOptions, type MethodOptions, ownOptionsOf } from './method-options.ts';
import { type FastPath, hasPlainAuthority } from './unary.ts';

interface Protocol {
  isSimple(headers: IncomingHttpHeaders, options: MethodOptions): boolean;
  timeoutMs(headers: IncomingHttpHeaders): number | undefined;
  statusFrame(error: ConnectError | undefined): Uint8Array;
}

interface Format {
  readonly protocol: Protocol;
  /** Of the response. */
  readonly contentType: string;
  readonly encoding: 'binary' | 'json' | 'base64';
}

interface Route {
  readonly raw: StreamRoute;
  readonly options: MethodOptions;
  /** These convert between JSON and the handler's protobuf, and may throw. */
  fromJson(request: Uint8Array): Uint8Array;
  toJson(response: RawMessage): RawMessage;
}

const endStream = createEndStreamSerialization(undefined);

/** Returns the last frame of a Connect stream. */
export function endStreamFrame(error: ConnectError | undefined): Uint8Array {
  return encodeEnvelope(endStreamFlag, endStream.serialize({ metadata: new Headers(), ...(error && { error }) }));
}

const connect: Protocol = {
  isSimple: (headers, options) =>
    (headers['connect-protocol-version'] === '1' || !options.requireConnectProtocolHeader) &&
    headers['connect-content-encoding'] === undefined &&
    /^[1-9]\d{0,9}$/.test(String(headers['connect-timeout-ms'] ?? 1)),
  timeoutMs: (headers) => Number(headers['connect-timeout-ms']) || undefined,
  statusFrame: endStreamFrame,
};

const grpcWeb: Protocol = {
  isSimple: (headers) => timeoutPattern.test(String(headers['grpc-timeout'] ?? '1S')),
  timeoutMs: ({ 'grpc-timeout': text }) => (text === undefined ? undefined : parseTimeout(String(text))),
  statusFrame: (error) => encodeEnvelope(trailerFlag, trailerSerialize(setTrailerStatus(new Headers(), error))),
};

const formats: readonly Format[] = [
  { protocol: connect, contentType: 'application/connect+proto', encoding: 'binary' },
  { protocol: connect, contentType: 'application/connect+json', encoding: 'json' },
  { protocol: grpcWeb, contentType: 'application/grpc-web+proto', encoding: 'binary' },
  { protocol: grpcWeb, contentType: 'application/grpc-web+json', encoding: 'json' },
  { protocol: grpcWeb, contentType: 'application/grpc-web-text+proto', encoding: 'base64' },
];

export function serverStreamHandler(services: readonly ServiceRoutes[], environment: CallEnvironment): FastPath {
  const routes = new Map<string | undefined, Route>();
  for (const raw of services.flatMap((service) => service.raw)) {
    if (raw.kind === 'server_streaming') routes.set(methodPath(raw.method), routeOf(raw, environment.limits));
  }
  return (request, response) => {
    const { method, headers, url } = request;
    const route = routes.get(url);
    const format = route && formatOf(headers['content-type']);
    if (route === undefined || format === undefined || method !== 'POST' || 'grpc-encoding' in headers) return false;
    if (!hasPlainAuthority(request) || !format.protocol.isSimple(headers, route.options)) return false;
    const protocol = new Enveloped(route, format, headers, response.getHeaders());
    new WebCall(route.raw, protocol, environment, request, response).serve();
    return true;
  };
}

/** In gRPC-Web, protobuf is the default. */
function formatOf(requestType = ''): Format | undefined {
  const type = /^application\/grpc-web(-text)?$/.test(requestType) ? `${requestType}+proto` : requestType;
  return formats.find(({ contentType }) => contentType === type);
}

function routeOf(raw: StreamRoute, limits: LaneLimits): Route {
  const method: DescMethod = raw.method;
  const options = { ...defaultOptions(limits), ...ownOptionsOf(method, limits) };
  const library = createMethodSerializationLookup(method, undefined, options.jsonOptions, options);
  return {
    raw,
    options,
    fromJson: (request) => toBinary(method.input, library.getI(false).parse(request)),
    toJson: (response) =>
      response instanceof SharedResponse
        ? response.json()
        : library.getO(false).serialize(fromBinary(method.output, joinPieces(response))),
  };
}

/** A call whose messages are framed like gRPC's. */
class Enveloped implements WebProtocol {
  readonly headers: OutgoingHttpHeaders;
  readonly timeoutMs: number | undefined;
  readonly convert: WebProtocol['convert'];
  readonly #route: Route;
  readonly #format: Format;
  readonly #request: SingleRequest;
  readonly #base64: Base64Reader | undefined;

  constructor(route: Route, format: Format, requestHeaders: IncomingHttpHeaders, headers: OutgoingHttpHeaders) {
    this.headers = { ...headers, 'content-type': format.contentType };
    this.timeoutMs = format.protocol.timeoutMs(requestHeaders);
    this.convert = format.encoding === 'base64' ? toBase64 : undefined;
    this.#route = route;
    this.#format = format;
    this.#request = new SingleRequest(route.options.readMaxBytes);
    this.#base64 = format.encoding === 'base64' ? new Base64Reader() : undefined;
  }

  receive(chunk: Buffer): void {
    for (const bytes of this.#base64?.push(chunk) ?? [chunk]) this.#request.push(bytes);
  }

  request(): Uint8Array {
    if (this.#base64 !== undefined) this.#request.push(this.#base64.finish());
    const message = this.#request.finish();
    return this.#format.encoding === 'json' ? this.#route.fromJson(message) : message;
  }

  encode(response: RawMessage): RawMessage {
    if (!(response instanceof SharedResponse)) return this.#frame(response);
    return response.frameIn(this.#format, () => this.#frame(response));
  }

  end(error: DomainError | undefined): Ending {
    const { protocol, encoding } = this.#format;
    const frame = protocol.statusFrame(error && toConnectError(error));
    return { body: encoding === 'base64' ? toBase64(frame) : frame };
  }

  #frame(response: RawMessage): RawMessage {
    return frameOf(this.#format.encoding === 'json' ? this.#route.toJson(response) : response);
  }
}
