/**
 * Limits the lookups that a web client has in flight. Each feed makes one as it opens, and hundreds at once would exceed a
 * gateway's `limits.calls-per-subject` and keep a browser's connections from its writes.
 */
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { KeyService } from '@fleetmq/gen/client/keys';
import { type Clock, DomainError, Semaphore } from '@fleetmq/shared';
import { cancelled, toClientError } from './errors.ts';
import type { Interceptor } from './interceptor.ts';

/** Ten tabs fit in the default limit. Over HTTP/1.1, more would only wait in the browser, where their timeouts run. */
const lookupsMax = { http2: 12, http1: 4 };
/** The caller of a lookup that has waited long has no time left for its own retries. */
const lateAttemptsMax = 3;

/** `isBusy` returns whether several lookups are waiting or in flight. */
export function lookupTurns(clock: Clock, isHttp1: () => boolean): Interceptor & { isBusy(): boolean } {
  let pending = 0;
  const turns = { http2: new Semaphore(lookupsMax.http2), http1: new Semaphore(lookupsMax.http1) };
  let succeededAtMs = Number.NEGATIVE_INFINITY;
  return {
    isBusy: () => pending > 2,
    unary: (next) => (request) => {
      const { method, call } = request;
      if (method.parent !== KeyService && method !== ConsumerService.method.listOffsets) return next(request);
      const queuedAtMs = clock.monotonicMs();
      const start = async (): Promise<object> => {
        // Waiting behind lookups that succeed is no sign of an outage, so it does not use up the timeout.
        const timeoutMs = call.timeoutMs - Math.floor(clock.monotonicMs() - Math.max(queuedAtMs, succeededAtMs));
        if (timeoutMs <= 0) throw new DomainError('TIMEOUT', `${method.name} waited behind lookups without a response`);
        const isLate = clock.monotonicMs() - queuedAtMs > call.timeoutMs;
        for (let attempt = 1; ; attempt++) {
          try {
            const response = await next({ ...request, call: { ...call, timeoutMs } });
            succeededAtMs = clock.monotonicMs();
            return response;
          } catch (thrown) {
            if (!isLate || attempt === lateAttemptsMax || toClientError(thrown).code !== 'TIMEOUT') throw thrown;
          }
        }
      };
      pending++;
      return turns[isHttp1() ? 'http1' : 'http2']
        .run(start, undefined, call.signal)
        .catch((thrown: unknown) => Promise.reject(call.signal?.aborted ? cancelled(call.signal.reason) : thrown))
        .finally(() => pending--);
    },
  };
}
