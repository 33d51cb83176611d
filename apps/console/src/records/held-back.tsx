/** Explains the records that a read of committed records leaves out because they follow the start of an open transaction. */
import type { Client } from '@fleetmq/client/web';
import { formatPartitions, plural, sum, toMs } from '../format.ts';
import { useResource } from '../state/resource.ts';
import { href } from '../state/route.ts';
import { Notice } from '../ui/states.tsx';

export interface HeldBack {
  readonly partitions: readonly { readonly topic: string; readonly partition: number; readonly offsets: number }[];
  /** Oldest first. It lacks the transactions that the user may not describe. */
  readonly transactionalIds: readonly string[];
}

/** Each transaction takes a call to describe, and the oldest are the ones that hold records back. */
const describedMax = 20;
const namedMax = 3;

/** Returns undefined unless records are known to be held back. An empty `partition` stands for all. */
export function useHeldBack(search: {
  topic: string;
  partition: string;
  isUncommitted: boolean;
}): HeldBack | undefined {
  const { topic, partition, isUncommitted } = search;
  const { value, error } = useResource(JSON.stringify([topic, partition, isUncommitted]), async (client, signal) =>
    isUncommitted ? undefined : readHeldBack(client, topic, partition, signal),
  );
  return error === undefined ? value : undefined;
}

async function readHeldBack(
  { admin }: Client,
  topic: string,
  chosen: string,
  signal: AbortSignal,
): Promise<HeldBack | undefined> {
  const target = chosen === '' ? topic : [{ topic, partition: Number(chosen) }];
  // The ends are read first, so that records written between the two calls do not look held back.
  const ends = await admin.listOffsets(target, 'latest', { signal, isolation: 'uncommitted' });
  const stable = await admin.listOffsets(target, 'latest', { signal, isolation: 'committed' });
  const partitions = ends
    .map(({ partition, offset }, index) => ({ topic, partition, offsets: offset - (stable[index]?.offset ?? offset) }))
    .filter(({ offsets }) => offsets > 0);
  if (partitions.length === 0) return undefined;

  // The notice matters even if the names cannot be found.
  const open = await admin.transactions.list({ openOnly: true, signal }).catch(() => []);
  const oldest = open.sort((left, right) => (toMs(right.age) ?? 0) - (toMs(left.age) ?? 0)).slice(0, describedMax);
  const isHeld = (written: { topic: string; partition: number }): boolean =>
    written.topic === topic && partitions.some(({ partition }) => partition === written.partition);
  const ids = oldest.map(async ({ transactionalId }) => {
    const description = await admin.transactions.describe(transactionalId, { signal }).catch(() => undefined);
    return description?.partitions.some(isHeld) ? [transactionalId] : [];
  });
  return { partitions, transactionalIds: (await Promise.all(ids)).flat() };
}

export function HeldBackNotice({ heldBack }: { heldBack: HeldBack | undefined }) {
  if (heldBack === undefined) return null;
  const { partitions, transactionalIds: ids } = heldBack;
  const links = ids.slice(0, namedMax).map((id, index) => (
    <span key={id}>
      {index > 0 && ', '}
      <a href={href(['transactions'], { q: id })}>{id}</a>
    </span>
  ));
  return (
    <Notice tone="warning">
      {ids.length === 0 ? 'An open transaction' : `The open transaction${ids.length > 1 ? 's' : ''} of `}
      {links}
      {ids.length > namedMax && ' and others'} {ids.length > 1 ? 'hide' : 'hides'} up to{' '}
      {plural(sum(partitions.map(({ offsets }) => offsets)), 'record')} in {formatPartitions(partitions)}. A record
      appears once the transactions before it have ended.
    </Notice>
  );
}
