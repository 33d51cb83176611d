/** Finds where `--from -N` starts. Markers, aborted records and compaction leave offsets without a record, so it has to read the partitions. */
import type { Client, PartitionListing } from '@fleetmq/client';
import { mapConcurrently } from '@fleetmq/shared';

interface Start {
  readonly topic: string;
  readonly partition: number;
  readonly from: number;
}

const searchesMax = 8;

export async function startsOfLast(
  client: Client,
  target: Parameters<Client['admin']['listOffsets']>[0],
  count: number,
): Promise<Start[]> {
  const firsts = await client.admin.listOffsets(target, 'earliest');
  const refs = firsts.map(({ topic, partition }) => ({ topic, partition }));
  const ends = await client.admin.listOffsets(refs, 'latest', { isolation: 'committed' });
  return await mapConcurrently([...ends.entries()], searchesMax, async ([index, { topic, partition, offset: end }]) => {
    const from = await search(client, firsts[index] as PartitionListing, end, count);
    return { topic, partition, from };
  });
}

/** Reads ever earlier ranges until it has passed `count` records. */
async function search(client: Client, first: PartitionListing, end: number, count: number): Promise<number> {
  const { topic, partition } = first;
  if (count === 0) return end;
  let missing = count;
  for (let until = end, span = count; until - first.offset > missing; span *= 2) {
    const from = Math.max(first.offset, until - span);
    const offsets: number[] = [];
    // The command itself reports what cannot be read.
    const options = { until, outOfRange: 'earliest', onUnreadable: () => undefined } as const;
    for await (const { offset } of client.consumer({ ...options, assignment: [{ topic, partition, from }] }))
      offsets.push(offset);
    if (offsets.length >= missing) return offsets.at(-missing) as number;
    missing -= offsets.length;
    until = from;
  }
  return first.offset;
}
