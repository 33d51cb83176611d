/**
 * Sends the response headers of a bidirectional call before its first message. Connect waits for that message, but some
 * clients, such as tonic, send no request until they have the headers, so each side would wait for the other.
 */
import { setImmediate } from 'node:timers/promises';
import type { UniversalHandler, UniversalHandlerFn, UniversalServerResponse } from '@connectrpc/connect/protocol';

/** Wraps a handler. Handlers of other kinds of method are returned unchanged. */
export function withEarlyHeaders(handler: UniversalHandler): UniversalHandler {
  if (handler.method.methodKind !== 'bidi_streaming') return handler;
  const serve: UniversalHandlerFn = async (request) => {
    const pending = handler(request);
    // Connect rejects a wrong HTTP method, version or content type without waiting for I/O. Any later outcome is a 200
    // whose status is in the body or the trailers.
    const immediate = await Promise.race([pending, setImmediate()]);
    if (immediate !== undefined) return immediate;
    const header = new Headers({ 'content-type': request.header.get('content-type')?.split(';')[0] ?? '' });
    const trailer = new Headers();
    return { status: 200, header, body: bodyOf(pending, trailer), trailer };
  };
  return Object.assign(serve, handler);
}

async function* bodyOf(pending: Promise<UniversalServerResponse>, trailer: Headers): AsyncIterable<Uint8Array> {
  // Connect's Node adapter writes the headers when it has a first chunk.
  yield new Uint8Array();
  const response = await pending;
  yield* response.body ?? [];
  response.trailer?.forEach((value, name) => void trailer.append(name, value));
}
