/**
 * Traces a channel's typed calls. An admin call may start a trace. Any other call only joins a span that is still
 * recording, because the client's background tasks inherit the context in which they happened to start.
 */
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { context, type Tracer, trace } from '@opentelemetry/api';
import type { Channel } from '../rpc/channel.ts';
import { errorOfResult, type WireResult } from '../rpc/errors.ts';
import type { Handlers, Interceptor, UnaryRequest } from '../rpc/interceptor.ts';
import { startCall } from './spans.ts';

export function callSpans(channel: Channel, tracer: Tracer): Interceptor {
  async function traced(next: Handlers['unary'], request: UnaryRequest): Promise<object> {
    const { method, call } = request;
    const isHeartbeat = method.name === ConsumerService.method.groupHeartbeat.name;
    const joinsTrace = !isHeartbeat && trace.getActiveSpan()?.isRecording() === true;
    if (!joinsTrace && method.parent !== AdminService) return await next(request);
    const span = startCall(tracer, { method, channel }, context.active());
    try {
      const response = await next({ ...request, call: { ...call, trace: span.headers } });
      const error = 'errorCode' in response && errorOfResult(response as unknown as WireResult, method.name);
      if (error) span.fail(error);
      return response;
    } catch (error) {
      span.fail(error);
      throw error;
    } finally {
      span.end();
    }
  }
  return { unary: (next) => (request) => (request.isRaw ? next(request) : traced(next, request)) };
}
