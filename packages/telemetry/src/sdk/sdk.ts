/**
 * Assembles one node's OpenTelemetry SDK. Sampling, batching and the exporters take their settings from the OTEL_*
 * variables. No request waits for an export: finished spans go to a bounded queue, which drops new ones while it is full.
 */
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from '@fleetmq/shared';
import { DiagLogLevel, diag } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { detectResources, envDetector, type Resource, resourceFromAttributes } from '@opentelemetry/resources';
import { type SpanExporter, TracerProvider } from '@opentelemetry/sdk-trace';
import type { Telemetry, TelemetryOptions } from '../telemetry.ts';
import { ExportHealth } from './export-health.ts';
import { exporterOptions } from './exporter-options.ts';
import { MetricExport } from './metric-export.ts';
import { ServerTracer } from './server-tracer.ts';
import { traceRoutes } from './trace-routes.ts';
import { batcherFromEnv, samplerFromEnv, spanLimitsFromEnv } from './trace-variables.ts';

/** How long a shutdown waits for the collector. */
const flushMs = 1_000;

export function startSdk(options: TelemetryOptions, signals: Record<'traces' | 'metrics', boolean>): Telemetry {
  const { version, config, metrics, logger, conditions } = options;
  logSdkWarnings(logger);
  const resource = resourceOf(options);
  const scope = { name: '@fleetmq/telemetry', version };
  const provider = signals.traces
    ? new TracerProvider({
        resource,
        sampler: samplerFromEnv(),
        spanLimits: spanLimitsFromEnv(),
        spanProcessors: [batcherFromEnv(spanExporter(options))],
      })
    : undefined;
  const tracer =
    provider && new ServerTracer(provider.getTracer(scope.name, version), config.tracing['spans-per-second'], metrics);
  const metricExport = signals.metrics ? new MetricExport(metrics, { resource, scope, logger, conditions }) : undefined;
  logger.info(signals, 'exporting telemetry over OTLP');
  return {
    traced: (listener, routes) =>
      tracer === undefined ? routes : traceRoutes(routes, { tracer, logger, startsTraces: listener === 'client' }),
    async [Symbol.asyncDispose]() {
      const flushed = Promise.allSettled([provider?.shutdown(), metricExport?.close()]);
      const waiting = new AbortController();
      await Promise.race([flushed, delay(flushMs, undefined, waiting)]);
      waiting.abort();
    },
  };
}

/** OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES override these defaults. */
function resourceOf({ role, config, version }: TelemetryOptions): Resource {
  return resourceFromAttributes({
    'service.name': `fleetmq-${role}`,
    'service.version': version,
    'service.instance.id': `${role}-${config.node?.id ?? `${hostname()}-${process.pid}`}`,
    'host.name': hostname(),
    'process.pid': process.pid,
  }).merge(detectResources({ detectors: [envDetector] }));
}

function spanExporter({ metrics, logger, conditions }: TelemetryOptions): SpanExporter {
  const otlp = new OTLPTraceExporter(exporterOptions('TRACES'));
  const health = new ExportHealth('traces', logger, conditions);
  const exported = metrics.counter({
    name: 'fleetmq_spans_exported',
    help: 'Spans that the collector has accepted. Only a node that exports traces has it.',
  });
  return {
    export: (spans, done) =>
      otlp.export(spans, (result) => {
        if (health.note(result)) exported.add(spans.length);
        done(result);
      }),
    shutdown: () => otlp.shutdown(),
  };
}

/** The SDK reports an invalid variable only to this logger, which the whole process shares. */
function logSdkWarnings(logger: Logger): void {
  const warn = (text: string): void => logger.warn({ text }, 'OpenTelemetry warning');
  const ignore = (): void => undefined;
  // A failed export arrives as JSON. ExportHealth reports those, once per outage.
  const error = (text: string): void => (text.startsWith('{') ? undefined : warn(text));
  diag.setLogger(
    { error, warn, info: ignore, debug: ignore, verbose: ignore },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
}
