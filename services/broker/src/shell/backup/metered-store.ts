/** Counts the requests to the backup's store. */
import type { MetricsRegistry } from '@fleetmq/shared/runtime';
import type { ObjectStore } from './object-store.ts';

/** The metrics exist even without a store. */
export function meteredStore(store: ObjectStore | undefined, registry: MetricsRegistry): ObjectStore | undefined {
  const prefix = 'fleetmq_broker_backup';
  const requests = registry.counters({
    name: `${prefix}_requests`,
    help: 'Operations on the backup store, by kind.',
    labels: ['operation'],
  });
  const failures = registry.counter({
    name: `${prefix}_failures`,
    help: 'Operations on the backup store that failed.',
  });
  const uploaded = registry.counter({ name: `${prefix}_uploaded_bytes`, help: 'Bytes written to the backup store.' });
  const count = <Result>(operation: keyof ObjectStore, result: Promise<Result>): Promise<Result> => {
    requests.series(operation).add();
    result.catch(() => failures.add());
    return result;
  };
  return (
    store && {
      async put(key, pieces, signal) {
        await count('put', store.put(key, pieces, signal));
        for (const { length } of pieces) uploaded.add(length);
      },
      get: (...args) => count('get', store.get(...args)),
      list: (...args) => count('list', store.list(...args)),
      delete: (...args) => count('delete', store.delete(...args)),
    }
  );
}
