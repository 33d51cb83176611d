/**
 * Caps very long deadlines, as the lane does. Connect would reject one above the server's maximum, and immediately end a stream
 * whose deadline overflows a timer.
 */
import type { UniversalHandler, UniversalHandlerFn } from '@connectrpc/connect/protocol';
import { formatTimeout, parseTimeout, timeoutPattern, timerMsMax } from '../lane/timeout.ts';

/** A whole number of seconds, so that formatting it for a header never rounds it up. */
export const longestTimeoutMs: number = timerMsMax - (timerMsMax % 1_000);

/** Wraps a handler so that deadlines are capped at `maxMs`. Malformed deadlines pass through unchanged. */
export function withTimeoutBound(handler: UniversalHandler, maxMs: number): UniversalHandler {
  const serve: UniversalHandlerFn = (request) => {
    const { header } = request;
    const grpcTimeout = header.get('grpc-timeout') ?? '';
    if (timeoutPattern.test(grpcTimeout) && parseTimeout(grpcTimeout) > maxMs) {
      header.set('grpc-timeout', formatTimeout(maxMs));
    }
    const connectTimeout = header.get('connect-timeout-ms') ?? '';
    if (/^\d{1,10}$/.test(connectTimeout) && Number(connectTimeout) > maxMs) {
      header.set('connect-timeout-ms', `${maxMs}`);
    }
    return handler(request);
  };
  return Object.assign(serve, handler);
}
