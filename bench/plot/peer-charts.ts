/** The charts of the `peers` suite, in which systems are grouped by durability. */
import { baseline, oneNode, type System, threeNodes } from '../peers/systems.ts';
import { keyedWorks } from '../peers/works.ts';
import type { CaseSummary } from '../summary.ts';
import type { BarChart, BarGroup, BarRow } from './bar-chart.ts';
import { callsBar, latencyColumns, rowOf, throughputColumns } from './bars.ts';

const clusters = [
  { systems: oneNode, where: 'One node' },
  { systems: threeNodes, where: 'Three nodes' },
] as const;

export function peerCharts(cases: readonly CaseSummary[]): Readonly<Record<string, BarChart>> {
  const caseOf = (system: System, work: string): CaseSummary | undefined =>
    cases.find(({ name }) => name === `${system.name}-${work}`);
  const rowsFor = (work: string) => (system: System) => rowOf(system.title, toneOf(system), caseOf(system, work));
  const keyedRows = (system: System): BarRow[] => {
    const bars = keyedWorks.map(({ name }) => callsBar(caseOf(system, name)));
    return bars.some((bar) => bar !== undefined) ? [{ label: system.title, tone: toneOf(system), bars }] : [];
  };
  return {
    'bench-peers': {
      title: 'FleetMQ and its peers: one Node client, one partition',
      subtitle: 'Each system with its fastest Node clients, on the same disk, in the same rounds',
      columns: throughputColumns,
      groups: [...groupsOf(', 1 KiB', rowsFor('1k')), ...groupsOf(', 100 B', rowsFor('100b'))],
    },
    'bench-peers-keyed': {
      title: 'FleetMQ and its peers: keyed sends',
      subtitle: '64 callers each await one keyed record of 100 B. Each column has its own scale',
      columns: keyedWorks.map(({ title }) => ({ title, hint: 'records/s' })),
      groups: groupsOf('', keyedRows),
    },
    'bench-peers-latency': {
      title: 'FleetMQ and its peers: end-to-end latency',
      subtitle: 'Records of 100 B, 500 per second, timed from when each was due',
      columns: latencyColumns,
      groups: groupsOf('', rowsFor('latency')),
    },
  };
}

function groupsOf(size: string, rowsOf: (system: System) => BarRow[]): BarGroup[] {
  return clusters
    .flatMap(({ systems, where }) =>
      [true, false].map((syncs) => ({
        title: `${where}${size}, ${syncs ? 'synced to disk before acknowledging' : 'acknowledged from the page cache'}`,
        rows: systems.filter((system) => system.syncs === syncs).flatMap(rowsOf),
      })),
    )
    .filter(({ rows }) => rows.length > 0);
}

function toneOf(system: System): BarRow['tone'] {
  if (system === baseline) return 'ceiling';
  return system.name.startsWith('fleetmq') ? 'ours' : 'other';
}
