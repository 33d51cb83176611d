/** Wraps the backup's store to count its requests, and to notice when it stops responding. */
import type { Clock } from '@fleetmq/shared';
import type { MetricsRegistry } from '@fleetmq/shared/node';
import type { ObjectStore } from './object-store.ts';

export interface MeteredStore extends ObjectStore {
  /** Returns how long requests have been in flight without any of them ending, or 0 if none is in flight. */
  silentMs(): number;
}

/** Registers the metrics and wraps the store. The metrics are registered even if there is no store. */
export function meteredStore(
  store: ObjectStore | undefined,
  registry: MetricsRegistry,
  clock: Clock,
): MeteredStore | undefined {
  const prefix = 'fleetmq_broker_backup';
  const requests = registry.counters({
    name: `${prefix}_requests`,
    help: 'Operations on the backup store, by operation: put, get, list or delete.',
    labels: ['operation'],
  });
  const failures = registry.counter({
    name: `${prefix}_failures`,
    help: 'Operations on the backup store that failed.',
  });
  const uploaded = registry.counter({ name: `${prefix}_uploaded_bytes`, help: 'Bytes written to the backup store.' });
  let [inFlight, sinceMs] = [0, 0];
  const count = <Result>(operation: keyof ObjectStore, result: Promise<Result>): Promise<Result> => {
    requests.series(operation).add();
    if (inFlight++ === 0) sinceMs = clock.monotonicMs();
    void result
      .catch(() => failures.add())
      .finally(() => {
        inFlight--;
        sinceMs = clock.monotonicMs();
      });
    return result;
  };
  return (
    store && {
      async put(key, pieces, signal) {
        await count('put', store.put(key, pieces, signal));
        for (const { length } of pieces) uploaded.add(length);
      },
      silentMs: () => (inFlight === 0 ? 0 : clock.monotonicMs() - sinceMs),
      get: (...args) => count('get', store.get(...args)),
      list: (...args) => count('list', store.list(...args)),
      ...(store.scan && { scan: store.scan.bind(store) }),
      ...(store.leftovers && { leftovers: store.leftovers.bind(store) }),
      ...(store.versions && { versions: store.versions }),
      delete: (...args) => count('delete', store.delete(...args)),
    }
  );
}
