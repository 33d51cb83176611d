/** Counts writes by their result. A failed write is reported in the response body, so its RPC has the code OK. */
import type { ErrorName } from '@fleetmq/shared';
import type { MetricsRegistry } from './metrics.ts';

export type OnWrite = (code: ErrorName | 'OK') => void;

/** These start at 0, because Prometheus cannot see the increase with which a series first appears. */
const initialCodes = [
  'OK',
  'DISK_FULL',
  'LIMIT_EXCEEDED',
  'NOT_AVAILABLE',
  'NOT_ENOUGH_REPLICAS',
  'STORAGE_FAILED',
  'TIMEOUT',
] as const satisfies readonly (ErrorName | 'OK')[];

/** `note` is added to the help text, and says what this service counts. */
export function countWrites(registry: MetricsRegistry, prefix: string, note = ''): OnWrite {
  const help = `Writes of one batch to one partition, by result code, including OK. ${note}`.trim();
  const counts = new Map<string, number>(initialCodes.map((code) => [code, 0]));
  registry.observedCounter({ name: `${prefix}_writes`, help, labels: ['code'] }, () =>
    [...counts].map(([code, value]) => ({ labels: [code], value })),
  );
  return (code) => counts.set(code, (counts.get(code) ?? 0) + 1);
}
