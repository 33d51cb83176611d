/**
 * Exports the node's metrics registry over OTLP at an interval, under the names and labels that /metrics shows. The hot
 * path keeps its plain counters. Values are cumulative, so a failed export loses nothing that the next one does not have.
 */
import type { Logger } from '@fleetmq/shared';
import type { Conditions } from '@fleetmq/shared/internal';
import type { CollectedFamily, MetricsRegistry } from '@fleetmq/shared/node';
import { type HrTime, ValueType } from '@opentelemetry/api';
import { type ExportResult, getNumberFromEnv, type InstrumentationScope, millisToHrTime } from '@opentelemetry/core';
import { OTLPMetricExporter } from '@opentelemetry/exporter-metrics-otlp-proto';
import type { Resource } from '@opentelemetry/resources';
import { AggregationTemporality, DataPointType, type MetricData } from '@opentelemetry/sdk-metrics';
import { ExportHealth } from './export-health.ts';

interface MetricExportOptions {
  readonly resource: Resource;
  readonly scope: InstrumentationScope;
  readonly logger: Logger;
  readonly conditions?: Conditions | undefined;
}

export class MetricExport {
  readonly #registry: MetricsRegistry;
  readonly #options: MetricExportOptions;
  readonly #exporter = new OTLPMetricExporter();
  readonly #health: ExportHealth;
  readonly #startTime = millisToHrTime(Date.now());
  readonly #timer: NodeJS.Timeout;
  #inFlight: Promise<void> | undefined;

  constructor(registry: MetricsRegistry, options: MetricExportOptions) {
    this.#registry = registry;
    this.#options = options;
    this.#health = new ExportHealth('metrics', options.logger, options.conditions);
    const intervalMs = getNumberFromEnv('OTEL_METRIC_EXPORT_INTERVAL') ?? 60_000;
    this.#timer = setInterval(() => void this.#export(), Math.min(Math.max(intervalMs, 100), 2 ** 31 - 1)).unref();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#export();
    await this.#exporter.shutdown();
  }

  /** At most one export is in flight. */
  #export(): Promise<void> {
    this.#inFlight ??= this.#send()
      .then(
        (result) => void this.#health.note(result),
        (error: unknown) => this.#options.logger.warn({ error }, 'cannot collect metrics'),
      )
      .finally(() => {
        this.#inFlight = undefined;
      });
    return this.#inFlight;
  }

  async #send(): Promise<ExportResult> {
    const { resource, scope } = this.#options;
    const families = (await this.#registry.collect()).filter(({ series }) => series.length > 0);
    const period = { startTime: this.#startTime, endTime: millisToHrTime(Date.now()) };
    const metrics = families.map((family) => metricOf(family, period));
    return await new Promise((resolve) =>
      this.#exporter.export({ resource, scopeMetrics: [{ scope, metrics }] }, resolve),
    );
  }
}

function metricOf(family: CollectedFamily, period: Readonly<Record<'startTime' | 'endTime', HrTime>>): MetricData {
  const { name, help: description } = family;
  const unit = /_seconds(_total)?$/.test(name) ? 's' : /_bytes(_total)?$/.test(name) ? 'By' : '';
  const common = {
    descriptor: { name, description, unit, valueType: ValueType.DOUBLE },
    aggregationTemporality: AggregationTemporality.CUMULATIVE,
  };
  if (family.type === 'histogram') {
    const dataPoints = family.series.map(({ labels, counts, sum, count }) => {
      const buckets = { boundaries: [...family.bounds], counts: [...counts] };
      return { ...period, attributes: labels, value: { buckets, sum, count } };
    });
    return { ...common, dataPointType: DataPointType.HISTOGRAM, dataPoints };
  }
  const dataPoints = family.series.map(({ labels, value }) => ({ ...period, attributes: labels, value }));
  return family.type === 'counter'
    ? { ...common, dataPointType: DataPointType.SUM, isMonotonic: true, dataPoints }
    : { ...common, dataPointType: DataPointType.GAUGE, dataPoints };
}
