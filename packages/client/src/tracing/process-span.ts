/**
 * The consumer span around a handler. A single record's producer is the span's parent. A batch has many producers, so
 * its span links to them instead.
 */
import { parseTraceparent } from '@fleetmq/shared';
import {
  type Context,
  context,
  createTraceState,
  type Span,
  type SpanContext,
  SpanKind,
  type Tracer,
  trace,
} from '@opentelemetry/api';
import type { TracedRecord } from '../rpc/tracing-hooks.ts';
import { headerText } from '../values/serde.ts';
import { markFailed, messagingAttributes, positionAttributes } from './spans.ts';

const consumerKind = { kind: SpanKind.CONSUMER };

export class ProcessSpans {
  readonly #tracer: Tracer;
  readonly #isSkipped: (parent: Context) => boolean;

  /** Work for which `isSkipped` returns true gets no span. */
  constructor(tracer: Tracer, isSkipped: (parent: Context) => boolean) {
    this.#tracer = tracer;
    this.#isSkipped = isSkipped;
  }

  /** `ambient` is the parent if the record names none. */
  ofRecord(record: TracedRecord, ambient: Context): Span | undefined {
    const producer = producerOf(record);
    const parent = producer === undefined ? ambient : trace.setSpanContext(ambient, producer);
    if (this.#isSkipped(parent)) return undefined;
    const span = this.#tracer.startSpan(`process ${record.topic}`, consumerKind, parent);
    if (!span.isRecording()) return span;
    if (producer !== undefined) span.addLink({ context: producer });
    return span.setAttributes({
      ...messagingAttributes('process'),
      'messaging.destination.name': record.topic,
      ...positionAttributes(record),
    });
  }

  /** Only a sampled span reads the records' headers, so that the cost of the others does not grow with the batch. */
  ofBatch(records: readonly TracedRecord[], ambient: Context): Span | undefined {
    if (this.#isSkipped(ambient)) return undefined;
    const span = this.#tracer.startSpan('process', consumerKind, ambient);
    if (!span.isRecording()) return span;
    const linked = new Set<string>();
    for (const record of records) {
      const producer = producerOf(record);
      if (producer === undefined || linked.has(producer.spanId)) continue;
      linked.add(producer.spanId);
      span.addLink({ context: producer, attributes: positionAttributes(record) });
    }
    const topic = records[0]?.topic;
    if (topic !== undefined && records.every((record) => record.topic === topic)) {
      span.updateName(`process ${topic}`).setAttribute('messaging.destination.name', topic);
    }
    return span.setAttributes({ ...messagingAttributes('process'), 'messaging.batch.message_count': records.length });
  }
}

/** Runs the handler with the span active, if there is one, and ends the span when the handler's result settles. */
export async function runInSpan<Result>(
  span: Span | undefined,
  ambient: Context,
  handler: () => Result,
): Promise<Awaited<Result>> {
  if (span === undefined) return await handler();
  try {
    return await context.with(trace.setSpan(ambient, span), handler);
  } catch (error) {
    markFailed(span, error);
    throw error;
  } finally {
    span.end();
  }
}

function producerOf(record: TracedRecord): SpanContext | undefined {
  const parent = parseTraceparent(headerText(record, 'traceparent'));
  const state = parent && headerText(record, 'tracestate');
  return parent && { ...parent, isRemote: true, ...(state && { traceState: createTraceState(state) }) };
}
