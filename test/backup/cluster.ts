/** Clusters in this process that back up to a temporary directory. */
import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Client, codec } from '@fleetmq/client/node';
import { type FleetOptions, startFleet } from '@fleetmq/testkit';

export const storeDirectory = () => mkdtempDisposableSync(join(tmpdir(), 'fleetmq-backup-'));

export function startBackedUp(
  directory: string,
  { brokers = 1, broker = {}, ...options }: FleetOptions & { broker?: object } = {},
) {
  const settings = {
    'backup.url': pathToFileURL(directory).href,
    'backup.interval-ms': '200ms',
    'groups.partitions': 2,
    'transactions.partitions': 2,
    ...broker,
  };
  return startFleet({ controllers: 1, brokers, settings: { broker: settings }, ...options });
}

/** Returns every record that a READ_COMMITTED consumer sees, ordered by partition and offset. */
export async function readAll(client: Client, topic: string) {
  const consumer = client.consumer({
    topic,
    from: 'earliest',
    until: 'end',
    isolation: 'committed',
    key: codec.string,
    value: codec.string,
  });
  const records = await Array.fromAsync(consumer, ({ partition, offset, timestampMs, key, value, headers }) => {
    return { partition, offset, timestampMs, key, value, headers: JSON.stringify(headers) };
  });
  return records.sort((a, b) => a.partition - b.partition || Number(a.offset) - Number(b.offset));
}

export async function restore({ admin: { backup } }: Client, options = {}, partial = false) {
  return await backup.restore((await backup.plan(options)).restoreId, { partial });
}

/** Returns the paths of one kind of object, of all clusters, in order. */
export function objectsOf(directory: string, kind: string): string[] {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return paths
    .filter((path) => path.includes(`/${kind}/`))
    .sort()
    .map((path) => join(directory, path));
}

/** Returns a group's committed offsets by `topic-partition`. */
export async function offsetsOf({ admin }: Client, groupId: string) {
  const { lags } = await admin.groups.describe(groupId);
  return Object.fromEntries(
    lags.map(({ topicPartition: at, committedOffset }) => [`${at?.topic}-${at?.partition}`, Number(committedOffset)]),
  );
}

/** Writes one batch per value to partition 0. */
export async function write(client: Client, topic: string, values: readonly string[]) {
  await using producer = client.producer();
  for (const value of values) await producer.send({ topic, partition: 0, value });
}

export const valuesOf = async (client: Client, topic: string) =>
  (await readAll(client, topic)).map(({ value }) => value);

export const numbered = (from: number, to: number, size = 0) =>
  Array.from({ length: to - from }, (_, i) => String(from + i).padEnd(size, '.'));
