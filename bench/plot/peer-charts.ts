/** The charts of the `peers` suite, which have a group of bars for each row of its tables. */
import { formatIfStable, isUnstable } from '../page.ts';
import { type CaseReport, samplesOf, valuesIn } from '../results.ts';
import { median } from '../statistics.ts';
import { type BarRow, drawBarChart } from './bar-chart.ts';

const charts = [
  { file: 'bench-peers', title: 'Bulk writes and reads', rows: /^(Produce|Consume)/, hint: 'records/s' },
  { file: 'bench-peers-keyed', title: 'Keyed sends by 64 callers', rows: /^Keyed/, hint: 'records/s' },
  { file: 'bench-peers-latency', title: 'End-to-end latency', rows: /latency/, hint: 'ms' },
];

/** Returns the SVG of each chart by its path in the repository. */
export function peerCharts(reports: readonly [CaseReport, ...CaseReport[]]): Record<string, string> {
  const [{ commit, machine, rounds }] = reports;
  const files = charts.map(({ file, title, rows, hint }) => {
    const groups = reports.flatMap(samplesOf).flatMap((samples) => {
      const [first] = samples;
      if (!('values' in first) || !rows.test(first.title)) return [];
      const bars = Object.keys(first.values).map((system) => rowOf(system, valuesIn(samples, system)));
      return [{ title: first.title, rows: bars }];
    });
    const subtitle = 'Each system with its fastest Node client, on the same disk, in the same rounds';
    const chart = { title, subtitle, columns: [{ title: 'Median (spread)', hint }], groups };
    return [`docs/img/${file}.svg`, drawBarChart(chart, `Commit ${commit}, ${machine}, ${rounds.length} rounds`)];
  });
  return Object.fromEntries(files);
}

function rowOf(label: string, values: readonly number[]): BarRow {
  return {
    label,
    tone: label === 'FleetMQ' ? 'ours' : 'other',
    bars: [{ value: isUnstable(values) ? 0 : median(values), text: formatIfStable(values) }],
  };
}
