/**
 * Reads and writes the `traceparent` of W3C Trace Context (https://www.w3.org/TR/trace-context/#traceparent-header).
 * As the standard requires, an invalid value counts as absent: tracing never fails a call.
 */

/** The span that a call or a record belongs to. It has the shape of OpenTelemetry's `SpanContext`. */
export interface TraceParent {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceFlags: number;
}

/** The headers that carry a span's context, on a call or on a record. */
export type TraceHeaders = { readonly traceparent: string; readonly tracestate?: string };

/** Versions after 00 may append fields. */
const traceparentPattern = /^(?!ff)([\da-f]{2})-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-([\da-f]{2})(-.*)?$/;

export function parseTraceparent(text: string | undefined): TraceParent | undefined {
  const [, version, traceId, spanId, flags, more] = (text && traceparentPattern.exec(text.trim())) || [];
  if (traceId === undefined || (version === '00' && more !== undefined)) return undefined;
  return { traceId, spanId: spanId as string, traceFlags: Number.parseInt(flags as string, 16) };
}

export function traceHeadersOf(
  span: TraceParent & { readonly traceState?: { serialize(): string } | undefined },
): TraceHeaders {
  const traceparent = `00-${span.traceId}-${span.spanId}-${isSampled(span) ? '01' : '00'}`;
  const tracestate = span.traceState?.serialize();
  return tracestate ? { traceparent, tracestate } : { traceparent };
}

export function isSampled({ traceFlags }: TraceParent): boolean {
  return (traceFlags & 1) === 1;
}
