/**
 * A fast path for the server streams of browsers: uncompressed Connect or gRPC-Web over HTTP/2, in binary or, for pages, in Connect's JSON. Their messages are
 * framed like gRPC's, so the lane sends them, and only the headers and the status differ.
 *
 * It accepts only requests whose headers are entirely valid, and leaves all others to the library. A malformed body fails
 * as it does over gRPC. Otherwise it must respond as the library would, and server-stream.test.ts compares the two.
 */
import type { IncomingHttpHeaders } from 'node:http2';
import { type DescMethod, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { ConnectError } from '@connectrpc/connect';
import { createMethodSerializationLookup, encodeEnvelope } from '@connectrpc/connect/protocol';
import { createEndStreamSerialization, endStreamFlag } from '@connectrpc/connect/protocol-connect';
import { setTrailerStatus, trailerFlag, trailerSerialize } from '@connectrpc/connect/protocol-grpc-web';
import type { CallEnvironment } from '../call/environment.ts';
import { toConnectError } from '../call/errors.ts';
import { methodPath, type ServiceRoutes } from '../call/routes.ts';
import { joinPieces, type RawMessage } from '../lane/frames.ts';
import { ServerCall, type WebFraming } from '../lane/server-call.ts';
import { parseTimeout, timeoutPattern } from '../lane/timeout.ts';
import { defaultOptions, isForPlainHttp, ownOptionsOf } from './method-options.ts';
import { type FastPath, hasPlainAuthority } from './unary.ts';

interface Protocol {
  isSimple(headers: IncomingHttpHeaders): boolean;
  timeoutMs(headers: IncomingHttpHeaders): number | undefined;
  statusFrame(error: ConnectError | undefined): Uint8Array;
}

/** A response can bring its own JSON, so that many share the text of a large part. It must equal the library's. */
interface WithJson {
  json(): RawMessage;
}

const jsonType = 'application/connect+json';
const endStream = createEndStreamSerialization(undefined);

const connect: Protocol = {
  isSimple: (headers) =>
    headers['connect-protocol-version'] === '1' &&
    headers['connect-content-encoding'] === undefined &&
    /^[1-9]\d{0,9}$/.test(String(headers['connect-timeout-ms'] ?? 1)),
  timeoutMs: (headers) => Number(headers['connect-timeout-ms']) || undefined,
  statusFrame: (error) =>
    encodeEnvelope(endStreamFlag, endStream.serialize({ metadata: new Headers(), ...(error && { error }) })),
};

const grpcWeb: Protocol = {
  isSimple: (headers) => timeoutPattern.test(String(headers['grpc-timeout'] ?? '1S')),
  timeoutMs: ({ 'grpc-timeout': text }) => (text === undefined ? undefined : parseTimeout(String(text))),
  statusFrame: (error) => encodeEnvelope(trailerFlag, trailerSerialize(setTrailerStatus(new Headers(), error))),
};

const protocols = new Map<string | undefined, Protocol>([
  ['application/connect+proto', connect],
  [jsonType, connect],
  ['application/grpc-web+proto', grpcWeb],
]);

export function serverStreamHandler(services: readonly ServiceRoutes[], environment: CallEnvironment): FastPath {
  const streams = services.flatMap(({ raw }) => raw).filter(({ kind }) => kind === 'server_streaming');
  const routes = new Map(streams.map((route) => [methodPath(route.method), route]));
  const forPages = streams.filter(({ method }) => isForPlainHttp(method));
  const jsonCodecs = new Map(forPages.map((route) => [route, jsonCodecOf(route.method, environment)]));
  return (request, response) => {
    const { method, headers, url = '' } = request;
    const [route, protocol] = [routes.get(url), protocols.get(headers['content-type'])];
    if (route === undefined || protocol === undefined || !('stream' in request) || request.stream.destroyed)
      return false;
    if (method !== 'POST' || 'grpc-encoding' in headers || !hasPlainAuthority(request) || !protocol.isSimple(headers))
      return false;
    const json = headers['content-type'] === jsonType ? jsonCodecs.get(route) : undefined;
    if (headers['content-type'] === jsonType && json === undefined) return false;
    const framing: WebFraming = {
      json,
      headers: { ...response.getHeaders(), 'content-type': headers['content-type'] },
      timeoutMs: protocol.timeoutMs(headers),
      statusFrame: (error) => protocol.statusFrame(error && toConnectError(error)),
    };
    // The lane limits stalls itself, without restarting a timer on every write.
    request.stream.setTimeout(0);
    new ServerCall(route, request.stream, headers, environment, framing).serve();
    return true;
  };
}

function jsonCodecOf(method: DescMethod, { limits }: CallEnvironment): WebFraming['json'] {
  const options = { ...defaultOptions(limits), ...ownOptionsOf(method, limits) };
  const library = createMethodSerializationLookup(method, undefined, options.jsonOptions, options);
  return {
    decode: (request) => toBinary(method.input, library.getI(false).parse(request)),
    encode: (response) =>
      hasJson(response)
        ? response.json()
        : library.getO(false).serialize(fromBinary(method.output, joinPieces(response))),
  };
}

function hasJson(response: RawMessage): response is RawMessage & WithJson {
  return 'json' in response;
}
