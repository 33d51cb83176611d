/** Charts one computed column: over time if the query has windows, and otherwise as a bar for each group. */

import { escapeText } from '@fleetmq/client/formats';
import type { QueryColumn, QueryRow } from '@fleetmq/client/web';
import { formatCount, formatNumber, formatRounded, sum } from '../format.ts';
import { setParams, useParam } from '../state/route.ts';
import { BarChart, seriesMax, TimeChart } from '../ui/chart.tsx';
import { Segments } from '../ui/form.tsx';
import { Card } from '../ui/layout.tsx';
import { cellText } from './content.ts';

interface ChartProps {
  readonly columns: readonly QueryColumn[];
  /** Sorted by window. */
  readonly rows: readonly QueryRow[];
  readonly windowMs: number | undefined;
}

const barsMax = 10;
/** Windows without records are drawn as gaps, unless there would be more windows than this. */
const windowsMax = 20_000;

export function AggregateChart({ columns, rows, windowMs }: ChartProps) {
  const chosen = useParam('chart');
  const numberOf = (value: unknown): number | null =>
    typeof value === 'number' || typeof value === 'bigint' ? Number(value) : null;
  const measures = columns
    .filter(({ name, isKey }) => !isKey && rows.some(({ values }) => numberOf(values[name]) !== null))
    .map(({ name }) => name);
  const measure = measures.includes(chosen) ? chosen : measures[0];
  const keyCount = columns.filter(({ isKey }) => isKey).length;
  if (measure === undefined || keyCount === 0) return null;

  const valueIn = ({ values }: QueryRow): number | null => numberOf(values[measure]);
  const keysOf = ({ cells }: QueryRow): readonly string[] => cells.slice(windowMs === undefined ? 0 : 1, keyCount);
  const groups = [...Map.groupBy(rows, (row) => keysOf(row).join())].map(([id, members]) => ({
    id,
    label:
      keysOf(members[0] as QueryRow)
        .map(labelOf)
        .join(', ') || measure,
    members,
    value: sum(members.map((row) => valueIn(row) ?? 0)),
  }));
  const largest = groups.sort((a, b) => b.value - a.value).slice(0, windowMs === undefined ? barsMax : seriesMax);
  const aside = (
    <>
      {largest.length < groups.length && `The largest ${largest.length} of ${formatCount(groups.length)} groups`}
      {measures.length > 1 && (
        <Segments names={measures} current={measure} onChange={(chart) => setParams({ chart }, { replace: true })} />
      )}
    </>
  );
  if (windowMs === undefined) {
    return (
      <Card title={measure} aside={aside}>
        <BarChart label={measure} bars={largest} format={formatNumber} />
      </Card>
    );
  }

  const timesMs = windowStarts(rows, windowMs);
  // Sorting by group keeps each one's color while the values change.
  const series = largest
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map(({ label, members }) => {
      const byTime = new Map(members.map((row) => [startOf(row), valueIn(row)]));
      return { label, values: timesMs.map((time) => byTime.get(time) ?? null) };
    });
  return (
    <Card title={measure} aside={aside}>
      <TimeChart label={measure} timesMs={timesMs} series={series} format={formatRounded} formatLegend={formatNumber} />
    </Card>
  );
}

function labelOf(cell: string): string {
  return escapeText(cellText(cell)) || '(empty)';
}

function startOf({ cells }: QueryRow): number {
  return Date.parse(cellText(cells[0] as string));
}

function windowStarts(rows: readonly QueryRow[], windowMs: number): number[] {
  const present = [...new Set(rows.map(startOf))];
  const first = present[0] as number;
  const length = ((present.at(-1) as number) - first) / windowMs + 1;
  return length <= windowsMax ? Array.from({ length }, (_, index) => first + index * windowMs) : present;
}
