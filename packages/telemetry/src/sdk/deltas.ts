/** Turns cumulative counters and histograms into their increase since an earlier collection. Gauges stay as they are. */
import type { CollectedFamily, HistogramSeries, ValueSeries } from '@fleetmq/shared/node';

/** A series that has decreased was removed and created again, so all of its value is new. */
export function increaseSince(earlier: CollectedFamily | undefined, family: CollectedFamily): CollectedFamily {
  if (family.type === 'counter' && earlier?.type === 'counter') {
    return { ...family, series: subtractEach(family.series, earlier.series, subtractCounter) };
  }
  if (family.type === 'histogram' && earlier?.type === 'histogram') {
    return { ...family, series: subtractEach(family.series, earlier.series, subtractHistogram) };
  }
  return family;
}

function subtractEach<Series extends { readonly labels: object }>(
  current: readonly Series[],
  earlier: readonly Series[],
  subtract: (now: Series, before: Series) => Series,
): Series[] {
  const byLabels = new Map(earlier.map((series) => [JSON.stringify(series.labels), series]));
  return current.map((now) => {
    const before = byLabels.get(JSON.stringify(now.labels));
    return before === undefined ? now : subtract(now, before);
  });
}

function subtractCounter(now: ValueSeries, before: ValueSeries): ValueSeries {
  return now.value < before.value ? now : { ...now, value: now.value - before.value };
}

function subtractHistogram(now: HistogramSeries, before: HistogramSeries): HistogramSeries {
  const counts = now.counts.map((count, bucket) => count - (before.counts[bucket] ?? 0));
  if (counts.some((count) => count < 0)) return now;
  return { ...now, counts, sum: now.sum - before.sum, count: now.count - before.count };
}
