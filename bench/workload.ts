/**
 * Defines what a case writes and reads, identically for every target so that their figures are comparable. A target
 * without partitions, codecs or acknowledgment levels ignores those fields, and its table says so.
 *
 * Values come from a ring that is built before the clock starts. They are incompressible.
 */
import { seededRandom } from '@fleetmq/shared';

export type AckLevel = 'none' | 'leader' | 'majority' | 'all';
export type CodecName = 'none' | 'lz4' | 'zstd' | 'snappy';

export interface Workload {
  /** The size of a value in bytes. Keys and headers are empty. */
  readonly size: number;
  readonly partitions: number;
  readonly replication: number;
  readonly acks: AckLevel;
  readonly codec: CodecName;
}

/** The default workload of a case. */
export const plainWorkload: Workload = {
  size: 1024,
  partitions: 1,
  replication: 1,
  acks: 'all',
  codec: 'none',
};

const ringBytes = 256 << 10;

/** The number of values is a power of two, so callers can use `values[i & (values.length - 1)]`. */
export function valuesOf({ size }: Pick<Workload, 'size'>): readonly Buffer[] {
  const random = seededRandom(size);
  const count = 2 ** Math.max(0, Math.floor(Math.log2(ringBytes / size)));
  return Array.from({ length: count }, () => Buffer.from(random.bytes(size)));
}
