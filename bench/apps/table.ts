/** Summarizes the rounds of the `apps` or `requests` suite as one table of ratios and targets. */
import { formatCount, formatNumber, formatSpread, type Table } from '../page.ts';
import { median } from '../statistics.ts';
import type { Comparison } from './app-case.ts';

export interface AppResult {
  readonly name: string;
  readonly method: string;
  readonly rounds: readonly (readonly Comparison[])[];
  /** The peak resident size of the largest broker, over the whole case. */
  readonly peakMb: number;
}

export function appsTable(title: string, results: readonly AppResult[]): Table {
  return {
    title,
    columns: ['Case', 'Measured', 'Baseline', 'Ratio', 'Target', 'Met', 'Broker memory, MB'],
    rows: results.flatMap(rowsOf),
    note: [
      'Figures are medians across rounds, and a ratio is the median of the per-round ratios, with their spread.',
      "Broker memory is the largest broker's peak resident size during the case.",
      '',
      ...results.map(({ name, method }) => `- \`${name}\`: ${method}`),
    ].join('\n'),
  };
}

function rowsOf({ rounds, peakMb }: AppResult): string[][] {
  return (rounds[0] ?? []).map(({ title, unit, target }, index) => {
    const samples = rounds.map((round) => round[index] as Comparison);
    const ratios = samples.map(({ value, baseline }) => value / baseline);
    return [
      `${title}, ${unit}`,
      formatNumber(median(samples.map(({ value }) => value))),
      formatNumber(median(samples.map(({ baseline }) => baseline))),
      formatSpread(ratios),
      ...verdictOf(target, median(ratios)),
      formatCount(peakMb),
    ];
  });
}

function verdictOf(target: Comparison['target'], ratio: number): [target: string, isMet: string] {
  if (target === undefined) return ['', ''];
  if ('atLeast' in target) return [`at least ${target.atLeast}`, ratio >= target.atLeast ? 'yes' : 'no'];
  return [`at most ${target.atMost}`, ratio <= target.atMost ? 'yes' : 'no'];
}
