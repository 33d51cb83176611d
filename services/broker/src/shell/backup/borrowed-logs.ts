/** Finds the objects that a cluster or its restore points have borrowed, which no expiry may delete. */
import type { RemoteLog } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { mapConcurrently } from '@fleetmq/shared/internal';
import { formatPoint, type PointName } from '../../domain/backup/names.ts';
import { keyOf, type PartitionRef } from '../../domain/backup/position.ts';
import { borrowedSpans } from '../../domain/tiering/borrowing.ts';
import type { Archive } from '../store/archive.ts';
import type { ObjectStore } from '../store/object-store.ts';

/** The lender's objects that end after `startOffset` are needed. */
export interface BorrowedLog extends PartitionRef {
  readonly clusterId: string;
  readonly startOffset: number;
}

type Log = PartitionRef & { readonly remote?: RemoteLog | undefined };

const readsMax = 4;
/** The borrowed of the points that were read last time, by store, cluster and name. A point never changes. */
const known = new WeakMap<ObjectStore, Map<string, ReadonlyMap<string, readonly BorrowedLog[]>>>();

export function borrowedBy(logs: Iterable<Log>): BorrowedLog[] {
  return [...logs].flatMap(({ partition, remote }) =>
    borrowedSpans(remote).map(({ source: { clusterId, topicId }, startOffset }) => ({
      clusterId,
      topicId,
      partition,
      startOffset,
    })),
  );
}

/** `points` are oldest first. A restored topic starts an edition and then only returns its borrowed, so each edition's first point has all. */
export async function borrowedByPoints(
  archive: Archive,
  points: readonly PointName[],
  signal: AbortSignal,
): Promise<BorrowedLog[]> {
  const byCluster = known.get(archive.store) ?? new Map<string, ReadonlyMap<string, readonly BorrowedLog[]>>();
  known.set(archive.store, byCluster);
  const read = async (name: PointName): Promise<readonly BorrowedLog[] | undefined> => {
    try {
      const cached = byCluster.get(archive.clusterId)?.get(formatPoint(name));
      return cached ?? borrowedBy((await archive.readPoint(name, signal)).positions.values());
    } catch (error) {
      if (error instanceof DomainError && error.code === 'BACKUP_CORRUPT') return undefined;
      throw error;
    }
  };
  const firstReadable = async (edition: readonly PointName[]): Promise<[string, readonly BorrowedLog[]][]> => {
    for (const name of edition) {
      const borrowed = await read(name);
      if (borrowed !== undefined) return [[formatPoint(name), borrowed]];
    }
    return [];
  };
  const editions = [...Map.groupBy(points, ({ edition }) => edition).values()];
  const byPoint = new Map((await mapConcurrently(editions, readsMax, firstReadable)).flat());
  byCluster.set(archive.clusterId, byPoint);
  return [...byPoint.values()].flat();
}

/** Returns the first offset that one cluster has lent of each of its partitions, by `keyOf`. */
export function lentStarts(borrowed: readonly BorrowedLog[], clusterId: string): Map<string, number> {
  const starts = new Map<string, number>();
  for (const log of borrowed.filter((each) => each.clusterId === clusterId))
    starts.set(keyOf(log), Math.min(log.startOffset, starts.get(keyOf(log)) ?? log.startOffset));
  return starts;
}
