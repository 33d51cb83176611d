/**
 * The charts of the `data` suite: throughput by size, replication and endpoint, and latency by rate and replication.
 */
import type { CaseSummary } from '../summary.ts';
import type { BarChart, BarGroup, BarRow } from './bar-chart.ts';
import { latencyColumns, rowOf, throughputColumns } from './bars.ts';

const sizes = [
  ['100b', '100 B'],
  ['1k', '1 KiB'],
  ['64k', '64 KiB'],
] as const;
const rates = [100, 500, 5_000] as const;

export function dataCharts(cases: readonly CaseSummary[]): Readonly<Record<string, BarChart>> {
  const byName = new Map(cases.map((each) => [each.name, each]));
  const row = (label: string, tone: BarRow['tone'], name: string): BarRow[] => rowOf(label, tone, byName.get(name));
  const filled = (groups: readonly BarGroup[]): BarGroup[] => groups.filter(({ rows }) => rows.length > 0);
  return {
    'bench-data': {
      title: 'FleetMQ: one Node client, one partition, uncompressed',
      subtitle: 'ACK_ALL, synced on every replica before the acknowledgment; the baseline is only HTTP/2 and fdatasync',
      columns: throughputColumns,
      groups: filled(
        sizes.map(([name, title]) => ({
          title: `Records of ${title}`,
          rows: [
            ...row('baseline', 'ceiling', `bare-${name}-r1`),
            ...row('direct to the broker', 'ours', name),
            ...row('through the gateway', 'ours', `${name}-gateway`),
            ...row('replication 3', 'ours', `${name}-r3`),
          ],
        })),
      ),
    },
    'bench-latency': {
      title: 'FleetMQ: end-to-end latency',
      subtitle: 'Records of 100 B at a fixed rate, timed from when each was due; ACK_ALL, synced to disk',
      columns: latencyColumns,
      groups: filled(
        rates.map((rate) => ({
          title: `${rate} records/s`,
          rows: [
            ...row('baseline', 'ceiling', `bare-latency-${rate}-r1`),
            ...row('replication 1', 'ours', `latency-${rate}-r1`),
            ...row('replication 3', 'ours', `latency-${rate}-r3`),
          ],
        })),
      ),
    },
  };
}
