/**
 * Limits the lookups that a web client has in flight. Each feed makes one as it opens, and hundreds at once would exceed a
 * gateway's `limits.calls-per-subject` and keep a browser's connections from its writes.
 */
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { KeyService } from '@fleetmq/gen/client/keys';
import { type Clock, DomainError, Semaphore } from '@fleetmq/shared';
import { cancelled } from './errors.ts';
import type { Interceptor } from './interceptor.ts';

/** Ten tabs fit in the default limit. */
const lookupsMax = 12;

/** `pending` returns the number of lookups that are waiting or in flight. */
export function lookupTurns(clock: Clock): Interceptor & { pending(): number } {
  let pending = 0;
  const turns = new Semaphore(lookupsMax);
  let succeededAtMs = Number.NEGATIVE_INFINITY;
  return {
    pending: () => pending,
    unary: (next) => (request) => {
      const { method, call } = request;
      if (method.parent !== KeyService && method !== ConsumerService.method.listOffsets) return next(request);
      const queuedAtMs = clock.monotonicMs();
      const start = async (): Promise<object> => {
        // Waiting behind lookups that succeed is no sign of an outage, so it does not use up the timeout.
        const timeoutMs = call.timeoutMs - Math.floor(clock.monotonicMs() - Math.max(queuedAtMs, succeededAtMs));
        if (timeoutMs <= 0) throw new DomainError('TIMEOUT', `${method.name} waited behind lookups without a response`);
        const response = await next({ ...request, call: { ...call, timeoutMs } });
        succeededAtMs = clock.monotonicMs();
        return response;
      };
      pending++;
      return turns
        .run(start, undefined, call.signal)
        .catch((thrown: unknown) => Promise.reject(call.signal?.aborted ? cancelled(call.signal.reason) : thrown))
        .finally(() => pending--);
    },
  };
}
