/**
 * A Channel over `fetch`. It replaces the transports of connect-web, which cannot pass bytes through and would add
 * protobuf's JSON format to every page.
 */
import { type DescMethodServerStreaming, type DescMethodUnary, fromBinary } from '@bufbuild/protobuf';
import { Code, ConnectError } from '@connectrpc/connect';
import { createDeadlineSignal, createLinkedAbortController, createMethodUrl } from '@connectrpc/connect/protocol';
import { codeFromHttpStatus, errorFromJson } from '@connectrpc/connect/protocol-connect';
import { ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import { concatBytes, DomainError, ForeignError } from '@fleetmq/shared';
import {
  type Channel,
  encodeRequest,
  headersOf,
  type RawMessage,
  type ServerStreamCall,
  type UnaryCall,
} from './channel.ts';
import { toClientError } from './errors.ts';
import type { WebProtocol } from './web-protocols.ts';

export function createFetchChannel(address: string, protocol: WebProtocol, fetch: typeof globalThis.fetch): Channel {
  async function* exchange(
    method: DescMethodUnary | DescMethodServerStreaming,
    request: RawMessage,
    call: Partial<UnaryCall> & Pick<ServerStreamCall, 'onData'>,
  ): AsyncGenerator<Uint8Array, void> {
    const kind = method.methodKind;
    const timeoutMs = call.timeoutMs && Math.ceil(call.timeoutMs);
    const deadline = createDeadlineSignal(timeoutMs);
    const ending = createLinkedAbortController(call.signal, deadline.signal);
    const { signal } = ending;
    let response: Response | undefined;
    try {
      response = await fetch(createMethodUrl(address, method), {
        method: 'POST',
        // Cloudflare Workers do not accept 'error'.
        redirect: 'manual',
        headers: protocol.headers(kind, timeoutMs, headersOf(call)),
        body: protocol.body(kind, ArrayBuffer.isView(request) ? request : concatBytes(request)) as BodyInit,
        signal,
      });
      if (response.type === 'opaqueredirect' || (response.status >= 300 && response.status < 400)) {
        const text = `${address} responded with a redirect, which the client never follows: use the gateway's final URL`;
        throw new DomainError('NOT_AVAILABLE', text, { outcomeUnknown: true });
      }
      if (!response.ok) await checkRefusal(response);
      for await (const message of protocol.read(kind, call.onData ? watched(response, call.onData) : response)) {
        yield message;
        if (signal.aborted) throw signal.reason;
      }
    } catch (thrown) {
      if (signal.aborted) throw toClientError(ConnectError.from(signal.reason, Code.Canceled));
      const error = ConnectError.from(thrown);
      throw response === undefined ? toClientError(error) : errorOfResponse(error);
    } finally {
      deadline.cleanup();
      ending.abort();
    }
  }

  async function rawUnary(method: DescMethodUnary, request: RawMessage, call: UnaryCall): Promise<Uint8Array> {
    let response: Uint8Array | undefined;
    for await (const message of exchange(method, request, call)) {
      if (response !== undefined) throw malformed('the response has more than one message');
      response = message;
    }
    if (response === undefined) throw malformed('the response has no message');
    return response;
  }

  return {
    address,
    rawUnary,
    rawServerStream: exchange,
    async unary(method, request, call) {
      const response = await rawUnary(method, encodeRequest(method.input, request), call);
      try {
        return fromBinary(method.output, response);
      } catch (thrown) {
        throw malformed(thrown);
      }
    },
  };
}

/**
 * Throws the error in a JSON body. A gateway refuses an unknown path or host with a JSON error even if
 * the call is a stream, and only that body distinguishes its 404 from a proxy's.
 */
async function checkRefusal(response: Response): Promise<void> {
  const { status, headers } = response;
  // A 413 means the same whatever its body says.
  if (status === 413 || !headers.get('content-type')?.startsWith('application/json')) return;
  const bare = new ConnectError(`HTTP ${status}`, codeFromHttpStatus(status));
  const body = await response.json().catch(() => null);
  throw errorFromJson(body, headers, bare);
}

/** Converts the failure of a call whose response has begun. */
function errorOfResponse(cause: ConnectError): DomainError {
  const error = toClientError(cause);
  const { code, message, outcomeUnknown } = error;
  if (cause.findDetails(ErrorResponseSchema).length > 0) return error;
  return new ForeignError(code, message, { outcomeUnknown, cause });
}

function malformed(reason: unknown): DomainError {
  return errorOfResponse(ConnectError.from(reason, Code.Internal));
}

/** Returns the response, and calls `onData` for each chunk of its body. */
function watched(response: Response, onData: (bytes: number) => void): Response {
  const pieces = new TransformStream<Uint8Array, Uint8Array>({
    transform(piece, to) {
      onData(piece.length);
      to.enqueue(piece);
    },
  });
  return response.body === null ? response : new Response(response.body.pipeThrough(pieces), response);
}
