/** The README's table: a few workloads, each with the best result of the other systems that sync before they acknowledge. */
import type { Comparison } from './apps/app-case.ts';
import { formatNumber, formatRows, isUnstable } from './page.ts';
import { type Rounds, type Row, samplesOf } from './results.ts';
import { median } from './statistics.ts';

/** The description of each workload, by the title of its row in the results. */
const workloads: Readonly<Record<string, string>> = {
  'Produce 100 B': 'Bulk writes of 100 B to one partition',
  'Produce 1 KiB, three replicas': 'Bulk writes of 1 KiB to one partition with three replicas',
  'Keyed sends to 100 partitions': '64 callers that each await one record of 100 B, on 100 partitions',
  'Concurrency 64 against BullMQ': 'A worker that runs 64 empty jobs at a time',
  'End-to-end latency, p50': 'Median delay from producer to consumer at 500 records/s',
};

export function formatHeadline(cases: readonly Rounds[]): string {
  const samplesByTitle = new Map(cases.flatMap(samplesOf).map((samples) => [samples[0].title, samples]));
  const rows = Object.entries(workloads).map(([title, workload]) => {
    const samples = samplesByTitle.get(title);
    if (samples === undefined) throw new Error(`the results have no row "${title}"`);
    const { unit } = samples[0];
    const figures = figuresOf(samples);
    const own = figures.get('FleetMQ') as number[];
    const best = bestThatSyncs(figures, unit);
    return [
      `${workload}, ${unit}`,
      formatMedian(own),
      `${best.split(',')[0]}: ${formatMedian(figures.get(best))}`,
      formatRatio(own, figures.get(best) as number[], unit),
      formatMedian(figures.get('Kafka, default')),
    ];
  });
  return formatRows({
    columns: ['Workload', 'FleetMQ', 'Best other system that syncs', 'Against it, FleetMQ is', 'Kafka without syncing'],
    rows,
  });
}

export function formatMedian(figures: readonly number[] | undefined): string {
  if (figures === undefined) return '-';
  return isUnstable(figures) ? 'unstable' : formatNumber(median(figures));
}

/** Compares the medians. */
function formatRatio(own: readonly number[], other: readonly number[], unit: string): string {
  if (isUnstable(own) || isUnstable(other)) return '-';
  const ratio = median(own) / median(other);
  const speedup = unit === 'ms' ? 1 / ratio : ratio;
  return speedup >= 1 ? `${formatNumber(speedup)}× as fast` : `${formatNumber(1 / speedup)}× as slow`;
}

/** Returns the figures of each system, one for each round. */
function figuresOf(samples: readonly Row[]): Map<string, number[]> {
  const figures = samples.flatMap((row) => Object.entries('values' in row ? row.values : besideBullMq(row)));
  const bySystem = Map.groupBy(figures, ([system]) => system);
  return new Map([...bySystem].map(([system, own]) => [system, own.map(([, figure]) => figure)]));
}

function besideBullMq({ value, baseline }: Comparison): Record<string, number> {
  return { FleetMQ: value, 'BullMQ, syncing': baseline };
}

function bestThatSyncs(figures: ReadonlyMap<string, number[]>, unit: string): string {
  const ascending = [...figures]
    .filter(([system]) => system.endsWith(', syncing'))
    .sort(([, a], [, b]) => median(a) - median(b));
  const best = ascending.at(unit === 'ms' ? 0 : -1);
  if (best === undefined) throw new Error('the results have no other system that syncs');
  return best[0];
}
