/**
 * Caps very long deadlines, as the lane does. Connect would reject one above the server's maximum, and immediately end a stream
 * whose deadline overflows a timer.
 */
import type { UniversalHandler, UniversalHandlerFn } from '@connectrpc/connect/protocol';
import { formatTimeout, parseTimeout, timeoutPattern, timerMsMax } from '../lane/timeout.ts';

/** Whole seconds, so that no unit of a header rounds it up. */
export const longestTimeoutMs: number = timerMsMax - (timerMsMax % 1_000);

/** The same handler, with `maxMs` for callers that name more. What is malformed is left to it. */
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
