/** Finds where `--from -N` starts. Erasure markers take offsets, and erased records leave gaps, so such a partition must be read. */
import type { Client, PartitionListing } from '@fleetmq/client';

interface Start {
  readonly topic: string;
  readonly partition: number;
  readonly from: number;
}

export async function startsOfLast(
  client: Client,
  target: Parameters<Client['admin']['listOffsets']>[0],
  count: number,
): Promise<Start[]> {
  const firsts = await client.admin.listOffsets(target, 'earliest', { sizes: true });
  const refs = firsts.map(({ topic, partition }) => ({ topic, partition }));
  const ends = await client.admin.listOffsets(refs, 'latest');
  const starts: Start[] = [];
  for (const [index, { topic, partition, offset: end }] of ends.entries()) {
    const first = firsts[index] as PartitionListing;
    const hasMarkers = first.markerCount !== undefined && count > 0;
    const from = hasMarkers ? await search(client, first, end, count) : Math.max(first.offset, end - count);
    starts.push({ topic, partition, from });
  }
  return starts;
}

/** Reads ever earlier ranges until it has passed `count` records. */
async function search(client: Client, first: PartitionListing, end: number, count: number): Promise<number> {
  const { topic, partition } = first;
  let missing = count;
  for (let until = end, span = count; until > first.offset; span *= 2) {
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
