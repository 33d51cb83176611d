/** The loads of the `peers` suite. */
import type { Measure } from '../bench-case.ts';

export interface Work {
  readonly name: string;
  readonly title: string;
  readonly size: number;
  readonly partitions: number;
  readonly measure: Measure;
}

const throughput: Measure = { kind: 'throughput', cold: false };

export const keyedWorks: readonly Work[] = [1, 12, 100].map((partitions) => ({
  name: `keyed-p${partitions}`,
  title: partitions === 1 ? '1 partition' : `${partitions} partitions`,
  size: 100,
  partitions,
  measure: { kind: 'keyed', callers: 64 },
}));

export const works: readonly Work[] = [
  { name: '1k', title: '1 KiB', size: 1024, partitions: 1, measure: throughput },
  { name: '100b', title: '100 B', size: 100, partitions: 1, measure: throughput },
  ...keyedWorks,
  {
    name: 'latency',
    title: '100 B, 500/s',
    size: 100,
    partitions: 1,
    measure: { kind: 'latency', perSecond: 500 },
  },
];
