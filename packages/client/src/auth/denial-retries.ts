/**
 * Repeats a denied call once with a new token. It never repeats a call that may have changed anything. Producers retry the
 * denied batches of a response themselves, because only they can keep records in order.
 */
import type { Clock } from '@fleetmq/shared';
import { type Channel, onlyReads, type ServerStreamCall, type UnaryCall } from '../rpc/channel.ts';
import { asRetriable, isDenied, toClientError } from '../rpc/errors.ts';
import type { Denials } from '../rpc/ports.ts';

/** A stream's watchdog must not turn a denial into an outage while the token function hangs. */
const streamWaitMs = 5000;

export function withDenialRetries(channel: Channel, denials: Denials, clock: Clock): Channel {
  async function unary<Response>(
    call: UnaryCall,
    run: (call: UnaryCall) => Promise<Response>,
    hasDenial: (response: Response) => boolean,
  ): Promise<Response> {
    if (call.token !== undefined) return await run(call);
    const mark = denials.mark();
    const deadlineMs = clock.monotonicMs() + call.timeoutMs;
    const left = (): UnaryCall => ({ ...call, timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()) });
    const first = run(call);
    if (!(await first.then(hasDenial, isDenialStatus)) || !(await denials.renew(mark, left()))) return await first;
    const response = await run(left());
    if (!hasDenial(response)) denials.noteAllowed();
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
          else if (isRetry) denials.noteAllowed();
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
    ...channel,
    unary: (method, request, call) =>
      unary(
        call,
        (left) => channel.unary(method, request, left),
        (response) => isRepeatableDenial(method.name, response),
      ),
    rawUnary: (method, request, call) =>
      unary(
        call,
        (left) => channel.rawUnary(method, request, left),
        () => false,
      ),
    rawServerStream: (method, request, call) => stream(call, () => channel.rawServerStream(method, request, call)),
  };
}

function isDenialStatus(thrown: unknown): boolean {
  const { code, outcomeUnknown } = toClientError(thrown);
  return code === 'UNAUTHORIZED' && !outcomeUnknown;
}

/** A response may have a result for each topic or partition. A change is repeated only if all of them were denied. */
function isRepeatableDenial(method: string, response: object): boolean {
  const results = Object.values(response).flatMap((field) =>
    Array.isArray(field) && field[0]?.errorCode !== undefined ? field : [],
  );
  return isDenied(response) || (results.some(isDenied) && (onlyReads(method) || results.every(isDenied)));
}
