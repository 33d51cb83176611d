/**
 * Gives every unary call a deadline, and responds by then even if the handler ignores its signal. A stream has only the deadline
 * that its client sets, which is enforced in the same way. The lane does the same for raw routes. timeout-bound.ts has already
 * capped the deadline at the server's maximum.
 */
import { type ContextKey, createContextKey, type Interceptor } from '@connectrpc/connect';
import { DomainError } from '@fleetmq/shared';

/** When the call's default deadline expires, on the `performance.now()` clock. Undefined if the caller set its own. */
export const deadlineKey: ContextKey<number | undefined> = createContextKey<number | undefined>(undefined, {
  description: 'default deadline',
});

export interface DeadlineInterceptorOptions {
  readonly defaultTimeoutMs: number;
}

export function deadlineInterceptor({ defaultTimeoutMs }: DeadlineInterceptorOptions): Interceptor {
  return (next) => async (request) => {
    if (request.stream) return untilAborted(next(request), request.signal);
    const controller = new AbortController();
    const late = Promise.withResolvers<never>();
    late.promise.catch(() => undefined);
    const end = (reason: unknown): void => {
      controller.abort(reason);
      late.reject(reason);
    };
    const onAbort = (): void => end(request.signal.reason);
    // If the deadline has already passed, the signal will not fire again.
    if (request.signal.aborted) onAbort();
    request.signal.addEventListener('abort', onAbort, { once: true });
    let timer: NodeJS.Timeout | undefined;
    if (!request.header.has('grpc-timeout') && !request.header.has('connect-timeout-ms')) {
      request.contextValues.set(deadlineKey, performance.now() + defaultTimeoutMs);
      const error = new DomainError('TIMEOUT', `the default deadline of ${defaultTimeoutMs} ms has passed`);
      timer = setTimeout(() => end(error), defaultTimeoutMs);
    }
    try {
      return await Promise.race([next({ ...request, signal: controller.signal }), late.promise]);
    } finally {
      clearTimeout(timer);
      request.signal.removeEventListener('abort', onAbort);
    }
  };
}

/** Rejects when the signal aborts, even if the handler is still waiting for a request message that never arrives. */
function untilAborted<Answer>(answer: Promise<Answer>, signal: AbortSignal): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason);
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort, { once: true });
    answer.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort));
  });
}
