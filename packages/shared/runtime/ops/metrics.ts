/**
 * Counters, gauges and histograms, kept as plain numbers. `collect` returns them as data, for the ops listener and for exporters.
 * Callers keep a reference to their series, so the hot path only increments a field, with no allocation, lock or label lookup.
 * - Names start with `fleetmq_` and end in their unit (`_seconds`, `_bytes`); `_total` is added to the names of counters.
 * - A family has a limited number of series. Past the limit, all further label values share the series `other`.
 * - A family is either `summary` (few series, at /metrics) or `detail` (per partition and similar, at /metrics/detail).
 * - Reading changes nothing, so any number of scrapers and exporters get the same values.
 */
import { assert } from '@fleetmq/shared';
import type { CollectedFamily, HistogramSeries, Labels, ValueSeries } from './collected-metrics.ts';
import { prometheusText } from './prometheus-text.ts';

export interface FamilyOptions {
  readonly name: string;
  /** Plain text, which is also the metric's description in docs/reference/metrics.md. */
  readonly help: string;
  /** Label names, in the order in which `series()` takes their values. Default none. */
  readonly labels?: readonly string[];
  /** Default 1000. */
  readonly seriesMax?: number;
  /** Only on /metrics/detail. Default false. */
  readonly detail?: boolean;
}

export interface HistogramOptions extends FamilyOptions {
  /** The buckets' upper bounds in increasing order. `+Inf` is added. */
  readonly bounds: readonly number[];
}

/** One value that is read when the metrics are collected. */
export interface Reading {
  readonly labels?: readonly string[];
  readonly value: number;
}

type Readings = number | readonly Reading[];

/** Quantiles that are computed elsewhere, with the sum and number of all observations so far. */
export interface SummaryReading {
  readonly quantiles: ReadonlyMap<number, number>;
  readonly sum: number;
  readonly count: number;
}

type Part = 'summary' | 'detail';

/** What is known about a family even while it has no series. */
export interface MetricDeclaration extends Pick<CollectedFamily, 'name' | 'help' | 'type'> {
  readonly labels: readonly string[];
  readonly part: Part;
}

interface RegisteredFamily {
  readonly declaration: MetricDeclaration;
  readonly read: () => CollectedFamily;
  /** Set for a family that only `collect` reads. */
  readonly sample?: () => Promise<CollectedFamily>;
}

const seriesMaxDefault = 1_000;
/** Half of Prometheus's default scrape timeout. */
const sampleTimeoutMs = 5_000;

/** Latencies in seconds from 100 microseconds to 10 seconds. */
export const latencyBounds: readonly number[] = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** A value that only increases. `value` may be incremented directly. */
export class Counter {
  value = 0;

  add(amount = 1): void {
    this.value += amount;
  }
}

/** Goes up and down. `value` may be set directly. */
export class Gauge {
  value = 0;
}

export class Histogram {
  readonly bounds: readonly number[];
  /** The non-cumulative count of each bucket. The last bucket is above every bound. */
  readonly counts: Float64Array;
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.bounds.length && value > (this.bounds[bucket] as number)) bucket++;
    (this.counts[bucket] as number)++;
    this.sum += value;
  }
}

/** All series of one metric. Call `series()` during setup, and keep its result for the hot path. */
export interface Family<Series> {
  /** Returns the series for these label values, creating it on the first call. */
  series(...values: readonly string[]): Series;
  /** Forgets a series whose subject is gone. */
  drop(...values: readonly string[]): void;
}

export class MetricsRegistry {
  readonly #families = new Map<string, RegisteredFamily>();

  counter(options: FamilyOptions): Counter {
    return this.counters(options).series();
  }

  counters(options: FamilyOptions): Family<Counter> {
    const family = new SeriesFamily(options, () => new Counter());
    this.#add(totalOf(options), 'counter', () => family.collect(({ value }) => ({ value })));
    return family;
  }

  gauge(options: FamilyOptions): Gauge {
    return this.gauges(options).series();
  }

  gauges(options: FamilyOptions): Family<Gauge> {
    const family = new SeriesFamily(options, () => new Gauge());
    this.#add(options, 'gauge', () => family.collect(({ value }) => ({ value })));
    return family;
  }

  histogram(options: HistogramOptions): Histogram {
    return this.histograms(options).series();
  }

  histograms(options: HistogramOptions): Family<Histogram> {
    const { name, help, bounds } = options;
    const rising = bounds.every((bound, i) => i === 0 || bound > (bounds[i - 1] as number));
    assert(bounds.length > 0 && rising, `the bounds of ${name} rise: ${bounds.join(', ')}`);
    const family = new SeriesFamily(options, () => new Histogram(bounds));
    this.#register(options, 'histogram', {
      read: () => ({ name, help, type: 'histogram', bounds, series: family.collect(histogramValues) }),
    });
    return family;
  }

  /** A gauge whose values are read when the metrics are collected, so nothing has to keep them up to date. */
  observed(options: FamilyOptions, read: () => Readings): void {
    this.#add(options, 'gauge', () => seriesOf(options, read()));
  }

  /** Like `observed`, for a number that only rises and is counted elsewhere. */
  observedCounter(options: FamilyOptions, read: () => Readings): void {
    this.#add(totalOf(options), 'counter', () => seriesOf(options, read()));
  }

  observedSummary(options: Omit<FamilyOptions, 'labels'>, read: () => SummaryReading): void {
    const { name, help } = options;
    this.#register({ ...options, labels: ['quantile'] }, 'summary', {
      read() {
        const { quantiles, sum, count } = read();
        const series = [...quantiles].map(([quantile, value]) => ({ labels: { quantile: String(quantile) }, value }));
        return { name, help, type: 'summary', series, sum, count };
      },
    });
  }

  /**
   * A gauge that needs I/O or has many series, and that only `collect` reads. Concurrent collections share one call of
   * `read`. The family has no series if that call fails or takes more than 5 s, so a hung disk cannot fail a scrape.
   */
  sampled(options: FamilyOptions, read: () => Readings | Promise<Readings>): void {
    this.#addSampled(options, 'gauge', read);
  }

  /** Like `sampled`, for numbers that only rise. */
  sampledCounter(options: FamilyOptions, read: () => Readings | Promise<Readings>): void {
    this.#addSampled(totalOf(options), 'counter', read);
  }

  /** Returns the current values of all summary families, or of all detail families. */
  async collect(part: Part = 'summary'): Promise<CollectedFamily[]> {
    const families = this.#familiesOf(part);
    const sampled = await Promise.all(families.map(({ sample }) => sample?.()));
    return families.map(({ read }, index) => sampled[index] ?? read());
  }

  /** Like `collect`, but synchronous and cheap, because it leaves out the sampled families. */
  snapshot(part: Part = 'summary'): CollectedFamily[] {
    return this.#familiesOf(part).flatMap(({ read, sample }) => (sample === undefined ? [read()] : []));
  }

  /** A snapshot in the Prometheus text format. */
  print(part: Part = 'summary'): string {
    return prometheusText(this.snapshot(part));
  }

  declarations(): MetricDeclaration[] {
    return Array.from(this.#families.values(), ({ declaration }) => declaration);
  }

  #familiesOf(part: Part): RegisteredFamily[] {
    return [...this.#families.values()].filter(({ declaration }) => declaration.part === part);
  }

  #add(options: FamilyOptions, type: 'counter' | 'gauge', read: () => ValueSeries[]): void {
    const { name, help } = options;
    this.#register(options, type, { read: () => ({ name, help, type, series: read() }) });
  }

  #addSampled(options: FamilyOptions, type: 'counter' | 'gauge', read: () => Readings | Promise<Readings>): void {
    const empty = { name: options.name, help: options.help, type, series: [] };
    let pending: Promise<CollectedFamily> | undefined;
    const measure = async (): Promise<CollectedFamily> => ({ ...empty, series: seriesOf(options, await read()) });
    const sample = (): Promise<CollectedFamily> => {
      pending ??= measure()
        .catch(() => empty)
        .finally(() => {
          pending = undefined;
        });
      return unlessLate(pending, empty);
    };
    this.#register(options, type, { read: () => empty, sample });
  }

  #register(
    options: FamilyOptions,
    type: CollectedFamily['type'],
    readers: Omit<RegisteredFamily, 'declaration'>,
  ): void {
    const { name, help, labels = [], detail } = options;
    assert(/^fleetmq_[a-z0-9_]*[a-z0-9]$/.test(name), `a metric's name begins with fleetmq_: ${name}`);
    assert(!this.#families.has(name), `the metric ${name} is there already`);
    const part = detail === true ? 'detail' : 'summary';
    this.#families.set(name, { ...readers, declaration: { name, help, type, labels, part } });
  }
}

class SeriesFamily<Series> implements Family<Series> {
  readonly #options: FamilyOptions;
  readonly #create: () => Series;
  readonly #entries = new Map<string, { readonly labels: Labels; readonly series: Series }>();

  constructor(options: FamilyOptions, create: () => Series) {
    this.#options = options;
    this.#create = create;
  }

  series(...values: readonly string[]): Series {
    const isFull = this.#entries.size >= (this.#options.seriesMax ?? seriesMaxDefault);
    return this.#find(values) ?? this.#findOrCreate(isFull ? values.map(() => 'other') : values);
  }

  drop(...values: readonly string[]): void {
    this.#entries.delete(JSON.stringify(values));
  }

  collect<Values>(valuesOf: (series: Series) => Values): (Values & { readonly labels: Labels })[] {
    return [...this.#entries.values()].map(({ labels, series }) => ({ labels, ...valuesOf(series) }));
  }

  #find(values: readonly string[]): Series | undefined {
    return this.#entries.get(JSON.stringify(values))?.series;
  }

  #findOrCreate(values: readonly string[]): Series {
    const series = this.#find(values) ?? this.#create();
    this.#entries.set(JSON.stringify(values), { labels: labelsOf(this.#options, values), series });
    return series;
  }
}

function totalOf(options: FamilyOptions): FamilyOptions {
  return { ...options, name: `${options.name}_total` };
}

function histogramValues({ counts, sum }: Histogram): Omit<HistogramSeries, 'labels'> {
  return { counts: [...counts], sum, count: counts.reduce((total, count) => total + count, 0) };
}

function seriesOf(options: FamilyOptions, readings: Readings): ValueSeries[] {
  const all: readonly Reading[] = typeof readings === 'number' ? [{ value: readings }] : readings;
  return all
    .slice(0, options.seriesMax ?? seriesMaxDefault)
    .map(({ labels = [], value }) => ({ labels: labelsOf(options, labels), value }));
}

function labelsOf({ labels: names = [] }: FamilyOptions, values: readonly string[]): Labels {
  assert(names.length === values.length, `labels [${names.join(', ')}] got the values [${values.join(', ')}]`);
  return Object.fromEntries(names.map((name, i) => [name, values[i] as string]));
}

function unlessLate<Value>(value: Promise<Value>, fallback: Value): Promise<Value> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, sampleTimeoutMs, fallback).unref();
    void value.then(resolve).finally(() => clearTimeout(timer));
  });
}
