/** Keeps React state in step with tables and feeds. However many are open, the client carries them on one stream. */
import { type ConsumedErasure, type ConsumedRecord, codec, type HistoryPage, type Table } from '@fleetmq/client/web';
import { useCallback, useEffect, useState } from 'react';
import { client, showError } from './api.ts';

export type Message = ConsumedRecord<string, string>;

/** Runs a task while the component is mounted, and again `pauseMs` after it has ended or failed. */
export function useTask(task: (signal: AbortSignal) => Promise<unknown>, pauseMs = 3000): void {
  useEffect(() => {
    const stop = new AbortController();
    async function repeat(): Promise<void> {
      while (!stop.signal.aborted) {
        await task(stop.signal).catch((error) => {
          // A denial means that the user has lost a room, which is about to disappear from the page.
          if (!stop.signal.aborted && error.code !== 'UNAUTHORIZED') showError(error);
        });
        await new Promise((resolve) => setTimeout(resolve, pauseMs));
      }
    }
    void repeat();
    return () => stop.abort();
  }, [task, pauseMs]);
}

/** Returns the rows whose keys begin with `prefix`, without that prefix, and the table once it has loaded. */
export function useTable<Value>(topic: string, prefix: string): [Map<string, Value>, Table<string, Value>?] {
  const [state, setState] = useState<[Map<string, Value>, Table<string, Value>?]>([new Map()]);
  const follow = useCallback(
    async (signal: AbortSignal) => {
      const table = await client.table(topic, { onlyKeys: { prefix }, value: codec.json<Value>(), signal });
      const show = () =>
        setState([new Map([...table].map(([key, value]) => [key.slice(prefix.length), value])), table]);
      table.on('change', show);
      show();
      await new Promise((resolve, reject) => {
        signal.onabort = resolve;
        table.on('error', reject);
      }).finally(() => table.close());
    },
    [topic, prefix],
  );
  useTask(follow);
  return state;
}

const source = { topic: 'chat.messages', key: codec.string, value: codec.string };

const erases = (erasure: ConsumedErasure<string>, { key, partition, offset }: Message): boolean =>
  key === erasure.key && partition === erasure.partition && offset >= erasure.fromOffset && offset < erasure.toOffset;

/** Returns a room's messages, oldest first, and a function that loads older ones if there are any. */
export function useHistory(room: string): [Message[], (() => Promise<void>) | undefined] {
  const [page, setPage] = useState<Omit<HistoryPage<string, string>, 'newer'>>({ records: [] });
  // These are kept, because a page of older messages may be in flight when one of them is erased.
  const [erasures, setErasures] = useState<ConsumedErasure<string>[]>([]);
  const follow = useCallback(
    async (signal: AbortSignal) => {
      const options = { ...source, onlyKeys: [room], signal };
      const newest = await client.history({ ...options, limit: 50 });
      setPage(newest);
      const onErase = (erasure: ConsumedErasure<string>) => setErasures((old) => [...old, erasure]);
      for await (const message of client.consumer({ ...options, from: newest.newer, onErase })) {
        setPage((old) => ({ ...old, records: [...old.records, message] }));
      }
    },
    [room],
  );
  useTask(follow);
  async function loadOlder(): Promise<void> {
    const earlier = await client.history({ ...source, onlyKeys: [room], limit: 50, before: page.older });
    // After a double click, the second response finds that the cursor has moved.
    setPage((old) => (old.older === page.older ? { ...earlier, records: [...earlier.records, ...old.records] } : old));
  }
  const messages = page.records.filter((message) => !erasures.some((erasure) => erases(erasure, message)));
  return [messages, page.older && loadOlder];
}

/** Returns the newest `limit` messages of each room, with one request and one feed for all of them. */
export function useRecent(rooms: Map<string, unknown>, limit: number): Record<string, Message[]> {
  const [recent, setRecent] = useState<Record<string, Message[]>>({});
  const follow = useCallback(
    async (signal: AbortSignal) => {
      const change = (room: string, update: (old: Message[]) => Message[]) =>
        setRecent((old) => ({ ...old, [room]: update(old[room] ?? []) }));
      const options = { ...source, onlyKeys: [...rooms.keys()], signal };
      const { records, newer } = await client.history({ ...options, perKey: true, limit });
      const loaded: Record<string, Message[]> = {};
      for (const message of records) loaded[message.key!] = [...(loaded[message.key!] ?? []), message];
      setRecent(loaded);
      const feed = client.consumer({
        ...options,
        from: newer,
        onErase: (erasure) => change(erasure.key, (old) => old.filter((message) => !erases(erasure, message))),
        onDenied: (lost) => {
          for (const room of lost) change(room, () => []);
        },
      });
      for await (const message of feed) change(message.key!, (old) => [...old, message].slice(-limit));
    },
    [rooms, limit],
  );
  useTask(follow);
  return recent;
}
