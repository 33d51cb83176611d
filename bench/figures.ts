/** Summarizes rounds as Markdown tables, in which every figure is a median with its spread or its confidence interval. */
import type { Comparison } from './apps/app-case.ts';
import { formatIfStable, formatNumber, formatRows, formatSpread } from './page.ts';
import { type Rounds, type Row, samplesOf, valuesIn } from './results.ts';
import { median, medianInterval } from './statistics.ts';

type Samples = readonly [Row, ...Row[]];

/** Rows that have the same columns share a table. */
export function formatFigures(
  cases: readonly Rounds[],
  toCells: (samples: Samples) => Record<string, string> = cellsOf,
): string {
  const tables = Map.groupBy(
    cases.flatMap(samplesOf).map((samples) => toCells(samples)),
    (cells) => Object.keys(cells).join(),
  );
  return [...tables.values()]
    .map((rows) => formatRows({ columns: Object.keys(rows[0] ?? {}), rows: rows.map(Object.values) }))
    .join('\n\n');
}

/** Returns the text of a row by column. */
export function cellsOf(samples: Samples, format: typeof formatSpread = formatIfStable): Record<string, string> {
  const [first] = samples;
  const label = { Case: `${first.title}, ${first.unit}` };
  if ('values' in first) {
    const cells = Object.keys(first.values).map((column) => [column, format(valuesIn(samples, column))]);
    return { ...label, ...Object.fromEntries(cells) };
  }
  const pairs = samples as readonly Comparison[];
  return {
    ...label,
    Measured: format(pairs.map(({ value }) => value)),
    Baseline: format(pairs.map(({ baseline }) => baseline)),
    Ratio: (first.slices === undefined ? format : formatInterval)(ratiosOf(pairs)),
  };
}

/** Adds unstable figures, and whether a comparison met its target. A run prints those for contributors, but the pages leave them out. */
export function cellsWithTarget(samples: Samples): Record<string, string> {
  const [first] = samples;
  const cells = cellsOf(samples, formatSpread);
  if ('values' in first) return cells;
  return { ...cells, Target: verdictOf(first.target, median(ratiosOf(samples as readonly Comparison[]))) };
}

/** Returns a ratio for each pair of slices, or else for each round. */
function ratiosOf(pairs: readonly Comparison[]): number[] {
  return pairs.flatMap(
    ({ value, baseline, slices }) =>
      slices?.value.map((each, index) => each / (slices.baseline[index] as number)) ?? value / baseline,
  );
}

function formatInterval(ratios: readonly number[]): string {
  const [middle, interval] = [formatNumber(median(ratios)), medianInterval(ratios)];
  return interval === undefined ? middle : `${middle} (${interval.map(formatNumber).join(' to ')})`;
}

function verdictOf(target: Comparison['target'], ratio: number): string {
  if (target === undefined) return '';
  if ('atLeast' in target) return `at least ${target.atLeast}: ${ratio >= target.atLeast ? 'met' : 'missed'}`;
  return `at most ${target.atMost}: ${ratio <= target.atMost ? 'met' : 'missed'}`;
}
