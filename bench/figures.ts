/** Summarizes rounds as Markdown tables, in which every figure is a median with its spread. */
import type { Comparison } from './apps/app-case.ts';
import { formatRows, formatSpread } from './page.ts';
import { type Rounds, type Row, samplesOf, valuesIn } from './results.ts';
import { median } from './statistics.ts';

type Samples = readonly [Row, ...Row[]];

/** Rows that have the same columns share a table. */
export function formatFigures(cases: readonly Rounds[], toCells: typeof cellsOf = cellsOf): string {
  const tables = Map.groupBy(cases.flatMap(samplesOf).map(toCells), (cells) => Object.keys(cells).join());
  return [...tables.values()]
    .map((rows) => formatRows({ columns: Object.keys(rows[0] ?? {}), rows: rows.map(Object.values) }))
    .join('\n\n');
}

/** Returns the text of a row by column. */
export function cellsOf(samples: Samples): Record<string, string> {
  const [first] = samples;
  const label = { Case: `${first.title}, ${first.unit}` };
  if ('values' in first) {
    const cells = Object.keys(first.values).map((column) => [column, formatSpread(valuesIn(samples, column))]);
    return { ...label, ...Object.fromEntries(cells) };
  }
  const pairs = samples as readonly Comparison[];
  return {
    ...label,
    Measured: formatSpread(pairs.map(({ value }) => value)),
    Baseline: formatSpread(pairs.map(({ baseline }) => baseline)),
    Ratio: formatSpread(ratiosOf(pairs)),
  };
}

/** Adds whether a comparison met its target. A run prints that for contributors, but the pages leave it out. */
export function cellsWithTarget(samples: Samples): Record<string, string> {
  const [first] = samples;
  if ('values' in first) return cellsOf(samples);
  return { ...cellsOf(samples), Target: verdictOf(first.target, median(ratiosOf(samples as readonly Comparison[]))) };
}

function ratiosOf(pairs: readonly Comparison[]): number[] {
  return pairs.map(({ value, baseline }) => value / baseline);
}

function verdictOf(target: Comparison['target'], ratio: number): string {
  if (target === undefined) return '';
  if ('atLeast' in target) return `at least ${target.atLeast}: ${ratio >= target.atLeast ? 'met' : 'missed'}`;
  return `at most ${target.atMost}: ${ratio <= target.atMost ? 'met' : 'missed'}`;
}
