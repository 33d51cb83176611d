/** Summarizes rounds as Markdown tables, in which every figure is a median with its spread. */
import type { Comparison } from './apps/app-case.ts';
import { formatRows, formatSpread } from './page.ts';
import { type Rounds, type Row, samplesOf, valuesIn } from './results.ts';
import { median } from './statistics.ts';

/** Rows that have the same columns share a table. */
export function formatFigures(cases: readonly Rounds[]): string {
  const tables = Map.groupBy(cases.flatMap(samplesOf).map(cellsOf), (cells) => Object.keys(cells).join());
  return [...tables.values()]
    .map((rows) => formatRows({ columns: Object.keys(rows[0] ?? {}), rows: rows.map(Object.values) }))
    .join('\n\n');
}

/** Returns the text of a row by column. */
export function cellsOf(samples: readonly [Row, ...Row[]]): Record<string, string> {
  const [first] = samples;
  const label = { Case: `${first.title}, ${first.unit}` };
  if ('values' in first) {
    const cells = Object.keys(first.values).map((column) => [column, formatSpread(valuesIn(samples, column))]);
    return { ...label, ...Object.fromEntries(cells) };
  }
  const pairs = samples as readonly Comparison[];
  const ratios = pairs.map(({ value, baseline }) => value / baseline);
  return {
    ...label,
    Measured: formatSpread(pairs.map(({ value }) => value)),
    Baseline: formatSpread(pairs.map(({ baseline }) => baseline)),
    Ratio: formatSpread(ratios),
    Target: verdictOf(first.target, median(ratios)),
  };
}

function verdictOf(target: Comparison['target'], ratio: number): string {
  if (target === undefined) return '';
  if ('atLeast' in target) return `at least ${target.atLeast}: ${ratio >= target.atLeast ? 'met' : 'missed'}`;
  return `at most ${target.atMost}: ${ratio <= target.atMost ? 'met' : 'missed'}`;
}
