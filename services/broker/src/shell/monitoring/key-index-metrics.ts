/** The size and the lag of this broker's key indexes. */
import type { MetricsRegistry } from '@fleetmq/shared/node';
import type { KeyIndexes } from '../keys/key-indexes.ts';

export function observeKeyIndexes(metrics: MetricsRegistry, indexes: KeyIndexes): void {
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.observed({ name: `fleetmq_broker_key_index_${name}`, help }, read);
  gauge('bytes', 'Size of the key indexes on disk.', () => indexes.sum(({ diskBytes }) => diskBytes));
  gauge('memory_bytes', 'Cached pages and unwritten entries of the key indexes.', () => indexes.memoryBytes);
  gauge('lag', 'Committed offsets that the key indexes do not cover yet.', () => indexes.sum(({ lag }) => lag));
}
