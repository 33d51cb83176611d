/** Summarizes rounds as Markdown tables, in which every figure is a median with its confidence interval. */
import type { Comparison } from './apps/app-case.ts';
import { formatEstimate, formatRatio, formatRows } from './page.ts';
import { type Rounds, type Row, ratiosOfPairs, samplesOf, valuesIn } from './results.ts';
import { median } from './statistics.ts';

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
export function cellsOf(samples: Samples): Record<string, string> {
  const [first] = samples;
  const label = { Case: `${first.title}, ${first.unit}` };
  if ('values' in first) {
    const cells = Object.keys(first.values).map((column) => [column, formatEstimate(valuesIn(samples, column))]);
    return { ...label, ...Object.fromEntries(cells) };
  }
  const pairs = samples as readonly Comparison[];
  return {
    ...label,
    Measured: formatEstimate(pairs.map(({ value }) => value)),
    Baseline: formatEstimate(pairs.map(({ baseline }) => baseline)),
    Ratio: formatEstimate(ratiosOfPairs(pairs), formatRatio),
  };
}

/** Adds whether a comparison met its target. A run prints that for contributors, but the pages leave it out. */
export function cellsWithTarget(samples: Samples): Record<string, string> {
  const [first] = samples;
  const cells = cellsOf(samples);
  if ('values' in first) return cells;
  return { ...cells, Target: verdictOf(first.target, median(ratiosOfPairs(samples as readonly Comparison[]))) };
}

function verdictOf(target: Comparison['target'], ratio: number): string {
  if (target === undefined) return '';
  if ('atLeast' in target) return `at least ${target.atLeast}: ${ratio >= target.atLeast ? 'met' : 'missed'}`;
  return `at most ${target.atMost}: ${ratio <= target.atMost ? 'met' : 'missed'}`;
}
