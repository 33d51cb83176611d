/**
 * Writes the response of a Connect handler to Node. It must never end a request that the client is still sending, because
 * `unread-body.ts` discards the rest. Connect's own `universalResponseToNodeResponse` resets such an HTTP/2 stream, and over
 * HTTP/1.1 it delays the response until more of the body has arrived and then closes the connection.
 */
import type { ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import type { ContextValues } from '@connectrpc/connect';
import type { UniversalServerResponse } from '@connectrpc/connect/protocol';
import { type DomainError, isDomainError } from '@fleetmq/shared';
import { cancelledByClient } from '../call/call.ts';
import type { CallEnvironment } from '../call/environment.ts';
import { toConnectError } from '../call/errors.ts';
import { previousAttemptsHeader } from '../call/retry-policy.ts';
import { headerReader } from '../call/routes.ts';
import {
  decodeStatusMessage,
  encodeStatusMessage,
  errorOfTrailers,
  errorTrailers,
  pushbackOf,
} from '../lane/status.ts';
import { refuse } from '../server/refusals.ts';
import { ResponseWriter, webWriting } from '../server/response-writer.ts';
import type { NodeHandler } from '../server/rpc-server-limits.ts';
import { exchangeOf } from '../web/exchange.ts';
import { callKey, reservedKey } from './connect-call.ts';
import { endStreamFrame } from './server-stream.ts';

type Response = Parameters<NodeHandler>[1];

/** Rejects if the body fails or the client has gone. */
export async function sendResponse(
  answer: UniversalServerResponse,
  response: Response,
  values: ContextValues,
  environment: CallEnvironment,
): Promise<void> {
  const write = chunkWriter(answer, response, values, environment);
  const chunks = answer.body?.[Symbol.asyncIterator]();
  // Node reports a failed write as an event too, which would be an uncaught exception.
  (response as Writable).on('error', () => undefined);
  try {
    // A handler can set headers until it produces its first chunk.
    let chunk = await chunks?.next();
    if (chunk?.done === true && isGrpcError(answer.trailer)) {
      sendOnlyTrailers(answer, response);
      return;
    }
    if (chunk === undefined || chunk.done === true) begin(answer, response);
    while (chunk !== undefined && chunk.done !== true) {
      await write(chunk.value);
      chunk = await chunks?.next();
    }
    if (answer.trailer !== undefined) response.addTrailers(trailersOf(answer, response));
    // The last bytes may still be in the buffer.
    response.setTimeout(environment.limits.stallMs);
    response.end();
  } catch (error) {
    chunks?.throw?.(error).catch(() => undefined);
    if (isDomainError(error) && error.code === 'LIMIT_EXCEEDED') {
      if (response.headersSent) values.get(callKey)?.giveUp?.(error);
      else sendRefusal(error, answer, response);
    }
    throw error;
  } finally {
    chunks?.return?.().catch(() => undefined);
  }
}

/**
 * The library produces a body with a chain of generators, each of which keeps its copy of the message until the next chunk is
 * requested. The budget counts only one copy, so a unary response runs them to their end before it is written.
 */
export function withWholeBody(answer: UniversalServerResponse): UniversalServerResponse {
  const { body } = answer;
  if (body === undefined) return answer;
  async function* whole(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    yield* await Array.fromAsync(chunks);
  }
  return { ...answer, body: whole(body) };
}

/** Replaces a response of which nothing was sent. In every protocol but unary Connect, a client would see only an HTTP status. */
function sendRefusal(error: DomainError, { header }: UniversalServerResponse, response: Response): void {
  const contentType = header?.get('content-type') ?? '';
  if (!/^application\/(grpc|connect\+)/.test(contentType)) {
    refuse(429, error, response.req, response);
    return;
  }
  const isGrpc = contentType.startsWith('application/grpc');
  const headers = { 'content-type': contentType, ...(isGrpc && errorTrailers(error)) };
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  if (isGrpc) response.end();
  else response.end(endStreamFrame(toConnectError(error)));
}

/** Connect and gRPC-Web have their status in the body. */
function isGrpcError(trailer: Headers | undefined): boolean {
  return (trailer?.get('grpc-status') ?? '0') !== '0';
}

/** A gRPC client never retries a call whose headers have arrived, so this sends them and the status in one frame ("Trailers-Only"). */
function sendOnlyTrailers(answer: UniversalServerResponse, response: Response): void {
  const headers = { ...Object.fromEntries(answer.header ?? []), ...trailersOf(answer, response) };
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  response.end();
}

/** The pushback is derived from the status, because the library also raises errors of its own. */
function trailersOf({ trailer }: UniversalServerResponse, response: Response): Record<string, string> {
  const trailers = Object.fromEntries(trailer ?? []);
  const message = trailers['grpc-message'];
  // The library also escapes punctuation such as commas and colons, which grpc-js would show undecoded.
  if (message !== undefined) trailers['grpc-message'] = encodeStatusMessage(decodeStatusMessage(message));
  const error = isGrpcError(trailer) ? errorOfTrailers(trailers) : undefined;
  if (error === undefined) return trailers;
  const header = headerReader(response.req.headers);
  return { ...trailers, ...pushbackOf(error, header(previousAttemptsHeader)) };
}

function begin({ status, header }: UniversalServerResponse, response: Response): void {
  if (!response.headersSent) (response as ServerResponse).writeHead(status, Object.fromEntries(header ?? []));
}

/** The function sends the headers before the first chunk, and resolves when the response can take another. */
function chunkWriter(
  answer: UniversalServerResponse,
  response: Response,
  values: ContextValues,
  environment: CallEnvironment,
): (chunk: Uint8Array) => Promise<void> {
  let writer: ResponseWriter | undefined;
  return async (chunk) => {
    const call = values.get(callKey);
    // Only an error has no call.
    if (call === undefined) {
      begin(answer, response);
      (response as Writable).write(chunk);
      return;
    }
    if (writer === undefined) {
      const exchange = exchangeOf(response.req, response);
      writer = new ResponseWriter(call, environment, exchange, webWriting);
      exchange.onClose(() => writer?.close());
    }
    const claim = writer.admit(chunk, values.get(reservedKey)?.claim ?? call.takeClaim());
    begin(answer, response);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    if (!writer.write(chunk, claim, resolve) && !(await promise)) throw cancelledByClient;
  };
}
