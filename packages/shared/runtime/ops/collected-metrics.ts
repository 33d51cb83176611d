/** Metrics as plain data, as `MetricsRegistry.collect` returns them. Counters and histograms are cumulative. */

export type Labels = Readonly<Record<string, string>>;

export interface ValueSeries {
  readonly labels: Labels;
  readonly value: number;
}

export interface HistogramSeries {
  readonly labels: Labels;
  /** The non-cumulative count of each bucket. The last bucket is above every bound. */
  readonly counts: readonly number[];
  readonly sum: number;
  readonly count: number;
}

export type CollectedFamily = {
  /** As Prometheus shows it, so the name of a counter ends in `_total`. */
  readonly name: string;
  readonly help: string;
} & (
  | { readonly type: 'counter' | 'gauge'; readonly series: readonly ValueSeries[] }
  | { readonly type: 'histogram'; readonly bounds: readonly number[]; readonly series: readonly HistogramSeries[] }
  /** Each series has a `quantile` label. An exporter without summaries can treat them as gauges. */
  | { readonly type: 'summary'; readonly series: readonly ValueSeries[]; readonly sum: number; readonly count: number }
);
