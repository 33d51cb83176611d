/** The charts of the `peers` suite, which have a group of bars for each row of its tables. */
import { describeOrigins } from '../origins.ts';
import { formatEstimate } from '../page.ts';
import { type CaseReport, samplesOf, valuesIn } from '../results.ts';
import { median } from '../statistics.ts';
import { type BarRow, drawBarChart } from './bar-chart.ts';

/** A row with a colon has the CPU time of a rate, and is not drawn. */
const charts = [
  { file: 'bench-peers', title: 'Bulk writes and reads', rows: /^(Produce|Consume)[^:]*$/, hint: 'records/s' },
  { file: 'bench-peers-keyed', title: 'Keyed sends by 64 callers', rows: /^Keyed[^:]*$/, hint: 'records/s' },
  { file: 'bench-peers-latency', title: 'End-to-end latency', rows: /latency/, hint: 'ms' },
];

interface Chart {
  readonly title: string;
  /** In the repository. */
  readonly path: string;
  readonly svg: string;
}

export function peerCharts(reports: readonly [CaseReport, ...CaseReport[]]): Chart[] {
  return charts.map(({ file, title, rows, hint }) => {
    const groups = reports.flatMap(samplesOf).flatMap((samples) => {
      const [first] = samples;
      if (!('values' in first) || !rows.test(first.title)) return [];
      const bars = Object.keys(first.values).map((system) => rowOf(system, valuesIn(samples, system)));
      return [{ title: first.title, rows: bars }];
    });
    const subtitle = 'Each system with its fastest Node client, on the same disk, in the same rounds';
    const chart = { title, subtitle, columns: [{ title: 'Median (interval)', hint }], groups };
    return { title, path: `docs/img/${file}.svg`, svg: drawBarChart(chart, describeOrigins(reports)) };
  });
}

function rowOf(label: string, values: readonly number[]): BarRow {
  return {
    label,
    tone: label === 'FleetMQ' ? 'ours' : 'other',
    bars: [{ value: median(values), text: formatEstimate(values) }],
  };
}
