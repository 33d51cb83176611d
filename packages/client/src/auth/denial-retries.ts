/**
 * Repeats a denied call once with a new token. It never repeats a call that may have changed anything. Producers retry the
 * denied batches of a response themselves, because only they can keep records in order.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import type { Clock } from '@fleetmq/shared';
import type { ServerStreamCall, UnaryCall } from '../rpc/channel.ts';
import { asRetriable, isDenied, toClientError } from '../rpc/errors.ts';
import type { Handlers, Interceptor, UnaryRequest } from '../rpc/interceptor.ts';
import type { Denials } from '../rpc/ports.ts';
import { isReadOnly } from '../rpc/read-only.ts';

/** A stream's watchdog must not turn a denial into an outage while the token function hangs. */
const streamWaitMs = 5000;

export function denialRetries(denials: Denials, clock: Clock): Interceptor {
  async function unary(next: Handlers['unary'], request: UnaryRequest): Promise<object> {
    const { method, isRaw, call } = request;
    if (call.token !== undefined) return await next(request);
    const hasDenial = (response: object): boolean => !isRaw && isRepeatableDenial(method, response);
    const mark = denials.mark();
    const deadlineMs = clock.monotonicMs() + call.timeoutMs;
    const left = (): UnaryCall => ({ ...call, timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()) });
    const first = next(request);
    if (!(await first.then(hasDenial, isDenialStatus)) || !(await denials.renew(mark, left()))) return await first;
    const response = await next({ ...request, call: left() });
    if (!hasDenial(response)) denials.noteAllowed?.();
    return response;
  }

  async function* stream(
    call: ServerStreamCall,
    open: () => AsyncIterable<Uint8Array>,
    isRetry = false,
  ): AsyncGenerator<Uint8Array> {
    const mark = denials.mark();
    let responses = 0;
    const renew = async (): Promise<boolean> =>
      (responses > 0 || !isRetry) && (await denials.renew(mark, { timeoutMs: streamWaitMs, signal: call.signal }));
    let isRenewed = false;
    try {
      for await (const response of open()) {
        if (responses === 0) {
          if (call.isDenial?.(response)) isRenewed = await renew();
          else if (isRetry) denials.noteAllowed?.();
        }
        if (isRenewed) break;
        responses++;
        yield response;
      }
    } catch (thrown) {
      isRenewed = isDenialStatus(thrown) && (await renew());
      if (!isRenewed) throw thrown;
      // Only the stream's owner knows where to resume.
      if (responses > 0) throw asRetriable(toClientError(thrown));
    }
    if (isRenewed) yield* stream(call, open, true);
  }

  return {
    unary: (next) => (request) => unary(next, request),
    stream: (next) => (request) => stream(request.call, () => next(request)),
  };
}

function isDenialStatus(thrown: unknown): boolean {
  const { code, outcomeUnknown } = toClientError(thrown);
  return code === 'UNAUTHORIZED' && !outcomeUnknown;
}

/** A response may have a result for each topic or partition. A change is repeated only if all of them were denied. */
function isRepeatableDenial(method: DescMethod, response: object): boolean {
  const results = Object.values(response).flatMap((field) =>
    Array.isArray(field) && field[0]?.errorCode !== undefined ? field : [],
  );
  return isDenied(response) || (results.some(isDenied) && (isReadOnly(method) || results.every(isDenied)));
}
