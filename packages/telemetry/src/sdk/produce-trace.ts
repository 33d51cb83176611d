/** Traces the requests of a ProduceStream by the trace context in each ProduceRequest. Its records are skipped unread. */

import { ProduceResponseSchema } from '@fleetmq/gen/client/producer';
import { ProduceRequestField, ProduceRequestTag } from '@fleetmq/gen/fields';
import { concatBytes, isDomainError, visitFields, WireReader, WireWriter, wireBytes } from '@fleetmq/shared';
import type { Context } from '@opentelemetry/api';
import type { StreamTrace } from '../call-trace.ts';
import { failureIn } from './response-failure.ts';
import type { Failure, ServerSpan } from './server-span.ts';
import { parentOf } from './server-tracer.ts';

const { records, traceparent, tracestate } = ProduceRequestField;
const utf8 = new TextDecoder();

/** Returns the parent that a ProduceRequest names. Its handler reports a malformed request. */
export function parentInRequest(request: Uint8Array): Context | undefined {
  const fields: Record<string, string> = {};
  try {
    visitFields(new WireReader(request), (number, reader) => {
      if (reader.wireType !== wireBytes) return;
      if (number === traceparent) fields['traceparent'] = utf8.decode(reader.view());
      else if (number === tracestate) fields['tracestate'] = utf8.decode(reader.view());
      else if (number === records) {
        reader.skip(wireBytes);
        reader.skipRun(ProduceRequestTag.records);
      }
    });
  } catch (error) {
    if (!isDomainError(error)) throw error;
  }
  return parentOf((name) => fields[name]);
}

export class ProduceTrace implements StreamTrace {
  readonly #startSpan: (parent: Context | undefined) => ServerSpan | undefined;
  /** The stream's window limits the number of requests without a response. */
  readonly #open = new Map<Uint8Array, ServerSpan>();

  constructor(startSpan: (parent: Context | undefined) => ServerSpan | undefined) {
    this.#startSpan = startSpan;
  }

  start(request: Uint8Array): ServerSpan | undefined {
    const span = this.#startSpan(parentInRequest(request));
    if (span !== undefined) this.#open.set(request, span);
    return span;
  }

  forward(request: Uint8Array): Uint8Array {
    const span = this.#startSpan(parentInRequest(request));
    if (span === undefined) return request;
    // Protobuf uses the last value of a field.
    const parent = new WireWriter(64).textField(traceparent, span.headers.traceparent).finish();
    const forwarded = concatBytes([request, parent]);
    this.#open.set(forwarded, span);
    return forwarded;
  }

  end(request: Uint8Array, response: Uint8Array | undefined): void {
    if (this.#open.size === 0) return;
    this.#open.get(request)?.end(response && failureIn(ProduceResponseSchema, response));
    this.#open.delete(request);
  }

  /** Ends the spans of the requests that the end of the stream left without a response. */
  close(failure: Failure = { code: 'CANCELLED', message: 'the stream ended before the response' }): void {
    for (const span of this.#open.values()) span.end(failure);
    this.#open.clear();
  }
}
