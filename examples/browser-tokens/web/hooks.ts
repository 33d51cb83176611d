/** Keeps React in step with views, presence and tables. However many are open, the client carries them on one stream. */
import { codec, type LiveStatus, type LiveStore, type Table } from '@fleetmq/client/web';
import { useEffect, useState, useSyncExternalStore } from 'react';
import { client, showError } from './api.ts';

function report(error: LiveStatus['error']): void {
  // A denial means that the user has lost a room, which is about to disappear from the page.
  if (error && error.code !== 'UNAUTHORIZED') showError(error);
}

export function useLive<Snapshot extends LiveStatus>(store: LiveStore<Snapshot>): Snapshot {
  const snapshot = useSyncExternalStore(store.subscribe, store.snapshot);
  useEffect(() => report(snapshot.error), [snapshot.error]);
  return snapshot;
}

/** Returns the rows whose keys begin with `prefix`, without that prefix, and the table once it has loaded. */
export function useTable<Value>(topic: string, prefix: string): [Map<string, Value>, Table<string, Value>?] {
  const [state, setState] = useState<[Map<string, Value>, Table<string, Value>?]>([new Map()]);
  useEffect(() => {
    const stop = new AbortController();
    const { signal } = stop;
    async function open(): Promise<void> {
      const table = await client.table(topic, { onlyKeys: { prefix }, value: codec.json<Value>(), signal });
      const rows = () => new Map([...table].map(([key, value]) => [key.slice(prefix.length), value]));
      signal.onabort = () => table.close();
      table.on('change', () => setState([rows(), table]));
      table.on('error', retry);
      setState([rows(), table]);
    }
    function retry(error: LiveStatus['error']): void {
      if (signal.aborted) return;
      report(error);
      setTimeout(() => open().catch(retry), 3000);
    }
    open().catch(retry);
    return () => stop.abort();
  }, [topic, prefix]);
  return state;
}
