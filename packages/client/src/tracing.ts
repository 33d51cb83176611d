/**
 * Traces a client with the application's own OpenTelemetry SDK, in Node or in a browser. Only this entry point needs
 * the optional peer dependency `@opentelemetry/api`.
 */
import { isSampled } from '@fleetmq/shared';
import { type Context, context, ROOT_CONTEXT, SpanKind, type TracerProvider, trace } from '@opentelemetry/api';
import { checkArgument } from './options/call-bounds.ts';
import { checkOptions, is } from './options/check-options.ts';
import type { TracingHooks } from './producer/tracing-hooks.ts';
import { intercept } from './rpc/interceptor.ts';
import type { TracedRecord } from './rpc/tracing-hooks.ts';
import { callSpans } from './tracing/call-spans.ts';
import { ProcessSpans, runInSpan } from './tracing/process-span.ts';
import { SendSpan, sendsByBatch } from './tracing/send-span.ts';
import { startCall } from './tracing/spans.ts';

export interface TracingOptions {
  /** Default: the global provider, even if it is registered later. */
  readonly tracerProvider?: TracerProvider | undefined;
  /**
   * The share of sends and handler calls without a parent span that may start a trace, from 0 to 1. The SDK's sampler
   * then applies to those. Asking that sampler takes longer than sending a small record, so a busy client should sample
   * here. Default 1.
   */
  readonly rootSampleRatio?: number | undefined;
  /**
   * Also writes `traceparent` into the records of traces that are not sampled, so that consumers follow that decision
   * instead of sampling for themselves. It adds about 70 bytes to every record. Default false.
   */
  readonly propagateUnsampled?: boolean | undefined;
}

/** Pass it to `connect` as `tracing`. Several clients can share it. */
export interface Tracing {
  /**
   * Runs a handler in a consumer span, and resolves with its result. For one record, the span continues the producer's
   * trace. For a list, it links to the records' producers. Use it in the body of a loop; `run` does this automatically.
   *
   * @example
   * for await (const record of consumer) await tracing.process(record, () => handle(record));
   * @example
   * for await (const { records } of consumer.batches()) await tracing.process(records, () => insertRows(records));
   */
  process<Result>(records: TracedRecord | readonly TracedRecord[], handler: () => Result): Promise<Awaited<Result>>;
  /** For the client. Applications do not call these. */
  readonly hooks: TracingHooks;
}

const optionRules = {
  tracerProvider: is.objectWith('a TracerProvider', 'getTracer'),
  rootSampleRatio: is.number(0, 1),
  propagateUnsampled: is.boolean,
};
const recordsRule = is.rule(
  'a consumed record or a list of them',
  (value) => 'offset' in Object(value) || Array.isArray(value),
);
const producerKind = { kind: SpanKind.PRODUCER };

/**
 * Creates the tracing for one or more clients. Import it from `@fleetmq/client/tracing`, and pass its result to
 * `connect` as `tracing`.
 *
 * @see docs/operating/tracing.md
 * @throws INVALID_CONFIG for an invalid or unknown option.
 * @example
 * const tracing = openTelemetry();
 * await using client = await connect({ url: 'localhost:7600', tracing });
 */
export function openTelemetry(options: TracingOptions = {}): Tracing {
  const checked = checkOptions('openTelemetry()', options, optionRules);
  const { tracerProvider = trace, rootSampleRatio = 1, propagateUnsampled = false } = checked;
  const tracer = tracerProvider.getTracer('@fleetmq/client');
  const isSkipped = (parent: Context): boolean =>
    trace.getSpan(parent) === undefined && Math.random() >= rootSampleRatio;
  const spans = new ProcessSpans(tracer, isSkipped);
  return {
    process(records, handler) {
      checkArgument('records', records, recordsRule);
      checkArgument('handler', handler, is.function);
      const ambient = context.active();
      const span = 'offset' in records ? spans.ofRecord(records, ambient) : spans.ofBatch(records, ambient);
      return runInSpan(span, ambient, handler);
    },
    hooks: {
      bind: (work) => context.bind(context.active(), work),
      channel: (channel) => intercept(channel, callSpans(channel, tracer)),
      startSend(topic) {
        const ambient = context.active();
        const parent = trace.getSpanContext(ambient);
        if (isSkipped(ambient) || (parent !== undefined && !isSampled(parent) && !propagateUnsampled)) return undefined;
        const span = tracer.startSpan(typeof topic === 'string' ? `send ${topic}` : 'send', producerKind, ambient);
        const own = span.spanContext();
        return isSampled(own) || (propagateUnsampled && trace.isSpanContextValid(own)) ? new SendSpan(span) : undefined;
      },
      startProduce(method, channel, batches) {
        // A span has one parent, so a request that several sends share links to the others.
        const [parent, ...others] = new Set(batches.flatMap((batch) => [...(sendsByBatch.get(batch) ?? [])]));
        if (parent === undefined) return undefined;
        const links = others.map((span) => ({ context: span.spanContext() }));
        return startCall(tracer, { method, channel }, trace.setSpan(ROOT_CONTEXT, parent), links);
      },
      handler: (eachRecord, group) => (record, attempt) => {
        // The context in which `run` was called would gather every record without a producer in one endless trace.
        const span = spans.ofRecord(record, ROOT_CONTEXT);
        if (group !== undefined) span?.setAttribute('messaging.consumer.group.name', group);
        return span ? runInSpan(span, ROOT_CONTEXT, () => eachRecord(record, attempt)) : eachRecord(record, attempt);
      },
    },
  };
}
