/**
 * Decides which requests get a span. The SDK's sampler chooses first, and a limit per second then applies to its choice,
 * because any caller can mark all its requests as sampled. Traces that start here get only a share of the limit, so that
 * a busy client without tracing cannot crowd out the traces of applications.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { parseTraceparent, type TraceHeaders } from '@fleetmq/shared';
import type { Counter, MetricsRegistry } from '@fleetmq/shared/node';
import {
  type Context,
  createTraceState,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  type Tracer,
  trace,
} from '@opentelemetry/api';

const rootShare = 0.1;
const serverKind = { kind: SpanKind.SERVER };

/** Returns undefined unless there is a valid `traceparent`. */
export function parentOf(header: (name: keyof TraceHeaders) => string | undefined): Context | undefined {
  const parent = parseTraceparent(header('traceparent'));
  if (parent === undefined) return undefined;
  const state = header('tracestate');
  const traceState = state ? { traceState: createTraceState(state) } : {};
  return trace.setSpanContext(ROOT_CONTEXT, { ...parent, ...traceState, isRemote: true });
}

export function spanNameOf(method: DescMethod): string {
  return `${method.parent.typeName}/${method.name}`;
}

export class ServerTracer {
  readonly #tracer: Tracer;
  readonly #spansPerSecond: number;
  readonly #recorded: Counter;
  readonly #limited: Counter;
  #second = { endsAtMs: 0, spans: 0, roots: 0 };

  constructor(tracer: Tracer, spansPerSecond: number, metrics: MetricsRegistry) {
    this.#tracer = tracer;
    this.#spansPerSecond = spansPerSecond;
    this.#recorded = metrics.counter({
      name: 'fleetmq_spans_recorded',
      help: 'Spans that this node has started. Only a node that exports traces has it.',
    });
    this.#limited = metrics.counter({
      name: 'fleetmq_spans_rate_limited',
      help: 'Sampled requests that got no span because of tracing.spans-per-second. Only a node that exports traces has it.',
    });
  }

  /** Returns undefined if the request is not sampled or is over the limit. */
  start(name: string, parent: Context | undefined): Span | undefined {
    const span = this.#tracer.startSpan(name, serverKind, parent ?? ROOT_CONTEXT);
    if (!span.isRecording()) return undefined;
    // The SDK keeps no reference to a span until it ends.
    const isAdmitted = this.#admit(parent === undefined);
    (isAdmitted ? this.#recorded : this.#limited).add();
    return isAdmitted ? span : undefined;
  }

  #admit(isRoot: boolean): boolean {
    const nowMs = performance.now();
    if (nowMs >= this.#second.endsAtMs) this.#second = { endsAtMs: nowMs + 1_000, spans: 0, roots: 0 };
    const second = this.#second;
    if (second.spans >= this.#spansPerSecond) return false;
    if (isRoot && second.roots++ >= this.#spansPerSecond * rootShare) return false;
    second.spans++;
    return true;
  }
}
