/**
 * Finds the objects of remote logs that nothing can read any longer. They may be the only copy of their records, so it
 * needs proof, which stays valid however outdated this broker's metadata is: a remote log's start never decreases, and a
 * deleted topic never returns. That proof says nothing about a copy of the cluster, which is what `isAllowed` is for.
 */
import type { MetadataSnapshotImage } from '@fleetmq/metadata';
import type { PointName } from '../../domain/backup/names.ts';
import { keyOf, type PartitionRef } from '../../domain/backup/position.ts';
import { parseRemoteDirectory, remoteDirectory } from '../../domain/tiering/names.ts';
import type { Archive, Point } from '../store/archive.ts';
import { objectsPast, type RemoteObject } from '../store/remote-objects.ts';
import { borrowedBy, borrowedByPoints, lentStarts } from './borrowed-logs.ts';

export interface RemoteReferences {
  /** The metadata from before the points were listed. */
  readonly live: Pick<MetadataSnapshotImage, 'version' | 'partitions'>;
  /** Called after the listing, and only if the store has remote logs. */
  readonly isAllowed: () => Promise<boolean>;
  readonly oldest: readonly Point[];
  readonly newest: PointName;
  /** The kept points, oldest first. Those of a restored topic may refer to the objects of another one. */
  readonly kept?: readonly PointName[];
}

const keysPerPage = 1_000;

/** Yields pages of keys to delete. */
export async function* expiredRemoteKeys(
  archive: Archive,
  { live, isAllowed, oldest, newest, kept = [] }: RemoteReferences,
  signal: AbortSignal,
): AsyncGenerator<string[]> {
  const partitions = await archive.list('remote', parseRemoteDirectory, signal);
  if (partitions.length === 0 || !(await isAllowed())) return;
  const current = new Map(live.partitions.map((partition) => [keyOf(partition), partition]));
  const latest = await archive.readPoint(newest, signal);
  const { deletions } = await archive.readMetadata(newest, signal);
  const restorable = new Set(deletions.map(({ topicId }) => topicId));
  const borrowed = [
    ...borrowedBy([...live.partitions, ...oldest.flatMap(({ positions }) => [...positions.values()])]),
    ...(await borrowedByPoints(archive, kept, signal)),
  ];
  const lent = lentStarts(borrowed, archive.clusterId);
  for (const partition of partitions) {
    const key = keyOf(partition);
    const earlier = oldest.map(({ positions }) => positions.get(key));
    const later = [latest.positions.get(key), current.get(key)].filter((each) => each !== undefined);
    if (later.length === 0 && !earlier.some(Boolean) && !restorable.has(partition.topicId) && !lent.has(key)) {
      yield* keysWhile(archive, partition, ({ metadataVersion }) => metadataVersion <= live.version, signal);
      continue;
    }
    const starts = [...earlier, ...later].map((each) => each?.remote?.startOffset ?? 0);
    const start = Math.min(...starts, lent.get(key) ?? Number.POSITIVE_INFINITY);
    if (start > 0) yield* keysWhile(archive, partition, ({ endOffset }) => endOffset <= start, signal);
  }
}

/** Yields the keys of all the cluster's remote logs. */
export async function* allRemoteKeys(archive: Archive, signal: AbortSignal): AsyncGenerator<string[]> {
  for (const partition of await archive.list('remote', parseRemoteDirectory, signal))
    yield* keysWhile(archive, partition, () => true, signal);
}

/** If all objects are expired, the last key is that of their directory. */
async function* keysWhile(
  archive: Archive,
  partition: PartitionRef,
  isExpired: (name: RemoteObject) => boolean,
  signal: AbortSignal,
): AsyncGenerator<string[]> {
  const keys: string[] = [];
  for await (const found of objectsPast(archive, partition, 0, signal)) {
    if (!isExpired(found)) return yield keys;
    if (keys.push(found.object.key) === keysPerPage) yield keys.splice(0);
  }
  yield [...keys, archive.keyOf(remoteDirectory(partition), '')];
}
