/** Keeps React in step with views, presence and the address. However many views are open, the client carries them on one stream. */
import { codec, type DomainError } from '@fleetmq/client/page';
import { useEffect, useMemo, useSyncExternalStore } from 'react';
import { client, showError } from './api.ts';

interface Store<Snapshot> {
  readonly subscribe: (listener: () => void) => () => void;
  readonly snapshot: () => Snapshot;
}

export function useLive<Snapshot extends { error?: DomainError | undefined }>(store: Store<Snapshot>): Snapshot {
  const snapshot = useSyncExternalStore(store.subscribe, store.snapshot);
  const { error } = snapshot;
  useEffect(() => {
    // A denial means that the user has lost something, such as a room, which is about to disappear from the page.
    if (error && error.code !== 'UNAUTHORIZED') showError(error);
  }, [error]);
  return snapshot;
}

function onNavigation(listener: () => void): () => void {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

/** Returns the part of the address after `#`. */
export function useHash(): string {
  return useSyncExternalStore(onNavigation, () => location.hash.slice(1));
}

/**
 * Returns the newest value of each key that begins with `prefix`, by the rest of that key, and whether they have loaded.
 * The value `false` marks a removed row.
 */
export function useRows<Value>(topic: string, prefix: string): [Map<string, Value>, boolean] {
  const view = useMemo(
    () => client.view({ topic, onlyKeys: { prefix }, perKey: true, limit: 1, value: codec.json<Value | false>() }),
    [topic, prefix],
  );
  const { records, status } = useLive(view);
  const rows = useMemo(
    () => new Map(records.flatMap(({ key, value }) => (value === false ? [] : [[key.slice(prefix.length), value]]))),
    [records, prefix],
  );
  return [rows, status === 'ready'];
}
