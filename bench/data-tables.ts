/** Summary tables of the `data` suite. */
import type { Measure } from './bench-case.ts';
import { formatCount, formatNumber, type Table } from './page.ts';
import { formatProblem } from './report.ts';
import { median } from './statistics.ts';
import type { CaseSummary, PhaseSummary } from './summary.ts';

/** The peak broker memory of each target under maximum load. */
export function memoryPeaks(cases: readonly CaseSummary[]): Table {
  const byTarget = Map.groupBy(cases, ({ target }) => target);
  const rows = [...byTarget].flatMap(([target, own]) => {
    const [most] = [...own].sort((one, other) => (other.peakMb ?? 0) - (one.peakMb ?? 0));
    if (most?.peakMb === undefined) return [];
    return [[`\`${target}\``, formatCount(most.peakMb), `\`${most.name}\``, most.title]];
  });
  return {
    title: 'Memory of a broker',
    columns: ['target', 'peak MB', 'in case', ''],
    rows,
    note: 'The largest VmHWM of any broker in any run of any case.',
  };
}

/** The tables of docs/benchmarks.md: FleetMQ's cases only, without their CPU costs. */
export function summaryTables(cases: readonly CaseSummary[]): Table[] {
  const rowsOf = (kind: Measure['kind'], cellsOf: (summary: CaseSummary) => string[]): string[][] =>
    cases
      .filter(({ measure, target }) => measure.kind === kind && target !== 'bare')
      .map((each) => [labelOf(each), ...(each.problem === undefined ? cellsOf(each) : [formatProblem(each.problem)])]);
  return [
    {
      title: 'Throughput',
      columns: ['Case', 'Produce, records/s', 'Consume, records/s', 'Cold read, records/s'],
      rows: rowsOf('throughput', ({ phases }) => [phases.produce, phases.consume, phases.cold].map(rateCell)),
      note: 'Ratios to the baseline are in parentheses.',
    },
    {
      title: 'Unary Produce calls',
      columns: ['Client', 'Calls/s'],
      rows: rowsOf('calls', ({ phases }) => [rateCell(phases.calls)]),
      note: 'Each call carries one 100 B record, with 64 concurrent callers.',
    },
    {
      title: 'End-to-end latency',
      columns: ['Rate', 'p50, ms', 'p99, ms', 'p99.9, ms'],
      rows: rowsOf('latency', ({ latency }) =>
        latency === undefined ? [] : [latency.p50, latency.p99, latency.p999].map(formatNumber),
      ),
      note: 'Records are 100 B.',
    },
  ];
}

function labelOf({ section, title, phases }: CaseSummary): string {
  const route = section === 'Through the gateway' ? ', through the gateway' : '';
  return `${title}${route}${disturbanceMark(Object.values(phases))}`;
}

function disturbanceMark(phases: readonly PhaseSummary[]): string {
  return phases.some(({ isDisturbed }) => isDisturbed) ? ' *' : '';
}

function rateCell(phase: PhaseSummary | undefined): string {
  if (phase === undefined) return '-';
  const ratio = phase.ratio === undefined ? '' : ` (${formatNumber(phase.ratio.median)})`;
  return `${formatCount(median(phase.perSecond))}${ratio}`;
}
