/** An application's own OpenTelemetry setup, which is the same in Node and in a browser apart from its context manager. */
import { context, trace } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { AlwaysOnSampler, BatchSpanProcessor, ParentBasedSampler, TracerProvider } from '@opentelemetry/sdk-trace';

export function startApp(name, receiverUrl, contextManager) {
  const exporter = new OTLPTraceExporter({ url: `${receiverUrl}/v1/traces` });
  const provider = new TracerProvider({
    resource: resourceFromAttributes({ 'service.name': name }),
    sampler: new ParentBasedSampler({ root: new AlwaysOnSampler() }),
    spanProcessors: [new BatchSpanProcessor({ exporter, scheduledDelayMillis: 20 })],
  });
  context.setGlobalContextManager(contextManager.enable());
  trace.setGlobalTracerProvider(provider);
  return provider;
}

/** Runs the work in a span, and returns its trace ID. */
export function inSpan(name, work) {
  return trace.getTracer('app').startActiveSpan(name, async (span) => {
    try {
      await work();
      return span.spanContext().traceId;
    } finally {
      span.end();
    }
  });
}
