/**
 * Finds the expired objects of remote logs, which hold the old records of tiered partitions. Such an object may be the
 * only copy of its records, so this file relies on just two facts, which are true even if this broker's metadata is
 * outdated: the start of a remote log never decreases, and a deleted topic never returns. For example, an object that
 * ends at offset 500 expires once the log starts at 500 or later in both the metadata and the oldest kept point.
 *
 * These facts say nothing about a copy of the cluster that shares the store, so `isAllowed` checks for one.
 */
import type { MetadataSnapshotImage } from '@fleetmq/metadata';
import type { PointName } from '../../../domain/backup/names.ts';
import { keyOf, type PartitionRef } from '../../../domain/backup/position.ts';
import { parseRemoteDirectory, remoteDirectory } from '../../../domain/tiering/names.ts';
import type { Archive, Point } from '../../store/archive.ts';
import { objectsPast, type RemoteObject } from '../../store/remote-objects.ts';
import { borrowedBy, borrowedByPoints, lentStarts } from './borrowed-logs.ts';

export interface RemoteReferences {
  /** The cluster's metadata, which must have been taken before the points were listed. */
  readonly live: Pick<MetadataSnapshotImage, 'version' | 'partitions'>;
  /** Returns whether remote logs may expire. It is called after listing them, and only if the store has any. */
  readonly isAllowed: () => Promise<boolean>;
  /** The oldest restore points that remain in the store. */
  readonly oldest: readonly Point[];
  readonly newest: PointName;
  /** The kept points, oldest first. A restored topic in one of them may borrow the objects of another topic. */
  readonly kept?: readonly PointName[];
}

const keysPerPage = 1_000;

/** Yields the keys of the expired objects, one page at a time. */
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

/** Yields the keys of all objects in the cluster's remote logs, one page at a time. */
export async function* allRemoteKeys(archive: Archive, signal: AbortSignal): AsyncGenerator<string[]> {
  for (const partition of await archive.list('remote', parseRemoteDirectory, signal))
    yield* keysWhile(archive, partition, () => true, signal);
}

/**
 * Yields the keys of a partition's objects, up to the first object that has not expired. If all have expired, it also
 * yields the key of their directory.
 */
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
