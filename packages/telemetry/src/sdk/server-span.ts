/**
 * The span of one request, with the attributes and status of the RPC semantic conventions
 * (https://opentelemetry.io/docs/specs/semconv/rpc/). It never contains a request's fields or records.
 */

import type { GateCall } from '@fleetmq/rpc';
import { DeadlinePassed } from '@fleetmq/rpc';
import { type DomainError, errorCatalogue, type TraceHeaders, traceHeadersOf } from '@fleetmq/shared';
import { type Span, SpanStatusCode } from '@opentelemetry/api';
import type { RequestSpan } from '../call-trace.ts';
import { spanNameOf } from './server-tracer.ts';

/** By convention, the other statuses are the caller's fault and do not mark a server's span as failed. */
const serverFaults = ['unknown', 'deadline_exceeded', 'unimplemented', 'internal', 'unavailable', 'data_loss'];

export type Failure = Pick<DomainError, 'code' | 'message'>;

export class ServerSpan implements RequestSpan {
  readonly headers: TraceHeaders;
  readonly #span: Span;
  readonly #isGrpc: boolean;

  constructor(span: Span, { method, header, connection }: GateCall) {
    this.#span = span;
    this.headers = traceHeadersOf(span.spanContext());
    this.#isGrpc = header('content-type')?.startsWith('application/grpc') === true;
    const { address } = connection;
    const colon = address.lastIndexOf(':');
    span.setAttributes({
      'rpc.system.name': this.#isGrpc ? 'grpc' : 'connectrpc',
      'rpc.method': spanNameOf(method),
      'network.peer.address': address.slice(0, colon).replace(/^\[|\]$/g, ''),
      'network.peer.port': Number(address.slice(colon + 1)),
    });
  }

  get logFields(): Record<string, string> | undefined {
    const { traceId, spanId } = this.#span.spanContext();
    return this.#span.isRecording() ? { trace_id: traceId, span_id: spanId } : undefined;
  }

  addEvent(name: string, attributes: Readonly<Record<string, string | number>>): void {
    if (this.#span.isRecording()) this.#span.addEvent(name, attributes);
  }

  /** Only the first call has an effect. */
  end(failure: Failure | undefined): void {
    const span = this.#span;
    if (!span.isRecording()) return;
    // A failure in the response body leaves the call's own status OK.
    const status = failure instanceof Error ? errorCatalogue[failure.code].status : 'ok';
    const grpcStatus = status.replace('canceled', 'cancelled').toUpperCase();
    span.setAttribute('rpc.status_code', this.#isGrpc ? grpcStatus : status);
    if (failure !== undefined) {
      const { code, message } = failure;
      span.setAttributes({ 'fleetmq.error.code': code, 'fleetmq.error.message': message });
      if (serverFaults.includes(errorCatalogue[code].status) && !(failure instanceof DeadlinePassed)) {
        span.setAttribute('error.type', code).setStatus({ code: SpanStatusCode.ERROR, message });
      }
    }
    span.end();
  }
}
