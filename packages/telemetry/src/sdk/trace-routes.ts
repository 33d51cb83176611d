/**
 * Wraps a listener's handlers in server spans: one for each call, or for each request of a ProduceStream. A call that is
 * not sampled reaches its handler unchanged. The listener's gate runs first, so a caller whom it refuses causes no span.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { ConnectError } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { type GateCall, type ServiceRoutes, toDomainError } from '@fleetmq/rpc';
import { gateCallOf, type Handler, streamsResponses, wrapHandlers } from '@fleetmq/security/gate';
import { DomainError, type Logger } from '@fleetmq/shared';
import { logContext } from '@fleetmq/shared/node';
import type { Context } from '@opentelemetry/api';
import { spanKey, streamTraceKey } from '../call-trace.ts';
import { ProduceTrace, parentInRequest } from './produce-trace.ts';
import { failureIn } from './response-failure.ts';
import { type Failure, ServerSpan } from './server-span.ts';
import { parentOf, type ServerTracer, spanNameOf } from './server-tracer.ts';

export interface TraceRoutesOptions {
  readonly tracer: ServerTracer;
  readonly logger: Logger;
  /** Whether a request without a parent may start a trace. */
  readonly startsTraces: boolean;
}

const cancelled = new DomainError('CANCELLED', 'the call was cancelled, or its deadline passed');

type End = (failure?: Failure) => void;

export function traceRoutes(routes: readonly ServiceRoutes[], options: TraceRoutesOptions): ServiceRoutes[] {
  return routes.map((each) => ({
    ...each,
    ...wrapHandlers(each, (method, handler) => traced(method, handler, options)),
  }));
}

function traced(method: DescMethod, handler: Handler, { tracer, logger, startsTraces }: TraceRoutesOptions): Handler {
  const name = spanNameOf(method);
  const needsParent = !startsTraces || method === ConsumerService.method.groupHeartbeat;
  const start = (call: GateCall, parent: Context | undefined): ServerSpan | undefined => {
    const span = parent === undefined && needsParent ? undefined : tracer.start(name, parent);
    return span && new ServerSpan(span, call);
  };
  /** An unexpected error is converted here, so that its log line has the trace ID. */
  const fail = (thrown: unknown, end: End): never => {
    const error = toDomainError(thrown, logger);
    end(error);
    throw thrown instanceof ConnectError ? thrown : error;
  };

  return (input, context) => {
    const call = gateCallOf(method, context);
    if (method === ProducerService.method.produceStream) {
      const trace = new ProduceTrace((parent) => start(call, parent));
      call.values.set(streamTraceKey, trace);
      return watched(
        () => handler(input, context),
        (failure) => trace.close(failure),
        fail,
      );
    }
    const hasParentField = method === ProducerService.method.produce;
    const span = start(
      call,
      parentOf(call.header) ?? (hasParentField ? parentInRequest(input as Uint8Array) : undefined),
    );
    if (span === undefined) return handler(input, context);
    call.values.set(spanKey, span);
    const end: End = (failure) => span.end(failure);
    if (streamsResponses(method)) return watched(() => handler(input, context), end, fail, span);
    return logContext.run(span, async () => {
      try {
        const response = await handler(input, context);
        end(failureIn(method.output, response));
        return response;
      } catch (thrown) {
        return fail(thrown, end);
      }
    });
  };
}

/** Calls `end` when a response stream ends for any reason. Unlike a generator, it passes `return` on immediately. */
function watched(
  open: () => unknown,
  end: End,
  fail: (thrown: unknown, end: End) => never,
  span?: ServerSpan,
): AsyncIterableIterator<unknown> {
  let iterator: AsyncIterator<unknown> | undefined;
  const next = async (): Promise<IteratorResult<unknown>> => {
    try {
      iterator ??= (open() as AsyncIterable<unknown>)[Symbol.asyncIterator]();
      const result = await iterator.next();
      if (result.done === true) end();
      return result;
    } catch (thrown) {
      return fail(thrown, end);
    }
  };
  const responses: AsyncIterableIterator<unknown> = {
    [Symbol.asyncIterator]: () => responses,
    next: span === undefined ? next : () => logContext.run(span, next),
    return() {
      end(cancelled);
      return iterator?.return?.() ?? Promise.resolve({ done: true, value: undefined });
    },
  };
  return responses;
}
