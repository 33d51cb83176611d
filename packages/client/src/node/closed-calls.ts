/** Names the cause when closing the client has cancelled a call, because the transport's own message speaks only of its connections. */
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { Interceptor } from '../rpc/interceptor.ts';

const text = 'the client is closed: await each call before close(), or before the end of an "await using" block';

/** Producers and consumers, which make the raw calls, have their own messages. */
export function explainClosed(isClosed: () => boolean): Interceptor {
  async function explain(call: () => Promise<object>, signal: AbortSignal | undefined): Promise<object> {
    try {
      return await call();
    } catch (error) {
      if (!isClosed() || signal?.aborted || !isDomainError(error) || error.code !== 'CANCELLED') throw error;
      throw new DomainError('CANCELLED', text, { cause: error, outcomeUnknown: error.outcomeUnknown });
    }
  }
  return {
    unary: (next) => (request) => (request.isRaw ? next(request) : explain(() => next(request), request.call.signal)),
  };
}
