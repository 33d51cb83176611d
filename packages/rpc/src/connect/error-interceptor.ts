/**
 * Converts whatever a handler throws to a ConnectError with an ErrorResponse, and reports each call's outcome to the metrics.
 * It must be the first interceptor, so that it also converts the errors of the others.
 *
 * A ConnectError passes through unchanged, because it comes from a standard service with its own statuses. When the client of a
 * response stream disconnects, the handler's iterator gets `return()`; Connect would leave it suspended and never run its
 * `finally` blocks.
 */
import { ConnectError, type Interceptor, type StreamResponse } from '@connectrpc/connect';
import type { ErrorName, Logger } from '@fleetmq/shared';
import { toConnectError, toDomainError } from '../call/errors.ts';
import type { CallObservation } from '../call/limits.ts';

type StreamMessage = StreamResponse['message'] extends AsyncIterable<infer Message> ? Message : never;

export interface ErrorInterceptorOptions {
  readonly logger: Logger;
  /** Called once per call with its outcome. It must not throw. */
  readonly onCall?: ((observation: CallObservation) => void) | undefined;
}

export function errorInterceptor({ logger, onCall }: ErrorInterceptorOptions): Interceptor {
  return (next) => async (request) => {
    const startedAt = performance.now();
    const observe = (code: ErrorName | 'OK'): void =>
      onCall?.({ method: request.method, code, durationMs: performance.now() - startedAt });
    const convert = (thrown: unknown): ConnectError => {
      const error = toDomainError(thrown, logger);
      observe(error.code);
      return thrown instanceof ConnectError ? thrown : toConnectError(error);
    };
    try {
      const response = await next(request);
      if (response.stream) {
        return { ...response, message: watched(response.message, request.signal, convert, observe, logger) };
      }
      observe('OK');
      return response;
    } catch (error) {
      throw convert(error);
    }
  };
}

async function* watched(
  messages: StreamResponse['message'],
  signal: AbortSignal,
  convert: (thrown: unknown) => ConnectError,
  observe: (code: 'OK') => void,
  logger: Logger,
): StreamResponse['message'] {
  const iterator = messages[Symbol.asyncIterator]();
  let interrupt: (reason: unknown) => void = () => undefined;
  const onAbort = (): void => {
    interrupt(signal.reason);
    iterator.return?.().catch((error: unknown) => logger.warn({ err: error }, 'a handler failed during cancellation'));
  };
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    for (;;) {
      // Promise.race with one long-lived promise would leak a reaction per message.
      const next = await new Promise<IteratorResult<StreamMessage>>((resolve, reject) => {
        interrupt = reject;
        iterator.next().then(resolve, reject);
      });
      if (signal.aborted) throw signal.reason;
      if (next.done === true) break;
      yield next.value;
    }
    observe('OK');
  } catch (error) {
    throw convert(error);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
