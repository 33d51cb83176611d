/**
 * Connect's adapter reports every reset of an HTTP/2 stream as a cancellation by the client. Our listener also resets a stream
 * whose client reads nothing, and a handler must be able to tell the two apart (server-ends.ts).
 */
import type { IncomingMessage } from 'node:http';
import { constants, type Http2ServerRequest } from 'node:http2';
import { Code, ConnectError } from '@connectrpc/connect';

/** Returns a signal that aborts with the adapter's `signal`, but with a reached limit as its reason after such a reset. */
export function withResetReason(signal: AbortSignal, request: IncomingMessage | Http2ServerRequest): AbortSignal {
  if (!('stream' in request)) return signal;
  const corrected = new AbortController();
  const onAbort = (): void => {
    const isStalled = request.stream.rstCode === constants.NGHTTP2_ENHANCE_YOUR_CALM;
    corrected.abort(isStalled ? new ConnectError('the client read nothing', Code.ResourceExhausted) : signal.reason);
  };
  signal.addEventListener('abort', onAbort, { once: true });
  return corrected.signal;
}
