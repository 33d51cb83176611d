/**
 * Exports the node's metrics registry over OTLP at an interval, under the names and labels that /metrics shows. The hot
 * path keeps its plain counters. A failed export loses nothing: values are cumulative, or else deltas since the last export
 * that the collector accepted.
 */
import type { Conditions, Logger } from '@fleetmq/shared';
import type { CollectedFamily, MetricsRegistry } from '@fleetmq/shared/node';
import { type HrTime, ValueType } from '@opentelemetry/api';
import {
  type ExportResult,
  ExportResultCode,
  getNumberFromEnv,
  type InstrumentationScope,
  millisToHrTime,
} from '@opentelemetry/core';
import { OTLPMetricExporter } from '@opentelemetry/exporter-metrics-otlp-proto';
import type { Resource } from '@opentelemetry/resources';
import { AggregationTemporality, DataPointType, InstrumentType, type MetricData } from '@opentelemetry/sdk-metrics';
import { increaseSince } from './deltas.ts';
import { ExportHealth } from './export-health.ts';
import { exporterOptions } from './exporter-options.ts';

interface MetricExportOptions {
  readonly resource: Resource;
  readonly scope: InstrumentationScope;
  readonly logger: Logger;
  readonly conditions?: Conditions | undefined;
}

export class MetricExport {
  readonly #registry: MetricsRegistry;
  readonly #options: MetricExportOptions;
  readonly #exporter = new OTLPMetricExporter(exporterOptions('METRICS'));
  /** The exporter reads the preference. Each of its values treats counters and histograms alike. */
  readonly #temporality = this.#exporter.selectAggregationTemporality(InstrumentType.COUNTER);
  /** For deltas, each family as the collector last accepted it. A family that a collection lacks keeps its entry. */
  readonly #accepted = new Map<string, CollectedFamily>();
  readonly #health: ExportHealth;
  readonly #timer: NodeJS.Timeout;
  #startTime = millisToHrTime(Date.now());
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
    const metrics = families.map((family) =>
      metricOf(increaseSince(this.#accepted.get(family.name), family), period, this.#temporality),
    );
    const result = await new Promise<ExportResult>((resolve) =>
      this.#exporter.export({ resource, scopeMetrics: [{ scope, metrics }] }, resolve),
    );
    if (this.#temporality === AggregationTemporality.DELTA && result.code === ExportResultCode.SUCCESS) {
      for (const family of families) this.#accepted.set(family.name, family);
      this.#startTime = period.endTime;
    }
    return result;
  }
}

function metricOf(
  family: CollectedFamily,
  period: Readonly<Record<'startTime' | 'endTime', HrTime>>,
  aggregationTemporality: AggregationTemporality,
): MetricData {
  const { name, help: description } = family;
  const unit = /_seconds(_total)?$/.test(name) ? 's' : /_bytes(_total)?$/.test(name) ? 'By' : '';
  const common = {
    descriptor: { name, description, unit, valueType: ValueType.DOUBLE },
    aggregationTemporality,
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
