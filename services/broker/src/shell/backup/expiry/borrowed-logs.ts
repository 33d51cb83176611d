/**
 * Finds the objects that a cluster or its restore points have borrowed, so that expiry does not delete them. A restored
 * tiered topic borrows the remote log that it was restored from: it reads that log's objects where they are, until it
 * has made its own copies. The cluster that owns the objects is called the lender.
 */
import type { RemoteLog } from '@fleetmq/metadata';
import { DomainError, mapConcurrently } from '@fleetmq/shared';
import { formatPoint, type PointName } from '../../../domain/backup/names.ts';
import { keyOf, type PartitionRef } from '../../../domain/backup/position.ts';
import { borrowedSpans } from '../../../domain/tiering/borrowing.ts';
import type { Archive } from '../../store/archive.ts';
import type { ObjectStore } from '../../store/object-store.ts';

/** Names a lender's remote log. The borrower needs all of its objects that end after `startOffset`. */
export interface BorrowedLog extends PartitionRef {
  readonly clusterId: string;
  readonly startOffset: number;
}

type Log = PartitionRef & { readonly remote?: RemoteLog | undefined };

const readsMax = 4;
/**
 * The results of the last `borrowedByPoints` call, by store, cluster ID and point name. They stay valid, because points
 * never change.
 */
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

/**
 * Returns the logs that any of these points borrows. `points` must be ordered oldest first. It reads only the first
 * readable point of each edition (version of the metadata). That is enough, because a restore starts a new edition, and
 * its topics borrow less and less from then on.
 */
export async function borrowedByPoints(
  archive: Archive,
  points: readonly PointName[],
  signal: AbortSignal,
): Promise<BorrowedLog[]> {
  const byCluster = known.getOrInsertComputed(archive.store, () => new Map());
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

/** Returns the first offset that each partition of this cluster has lent, by `keyOf`. */
export function lentStarts(borrowed: readonly BorrowedLog[], clusterId: string): Map<string, number> {
  const starts = new Map<string, number>();
  for (const log of borrowed.filter((each) => each.clusterId === clusterId))
    starts.set(keyOf(log), Math.min(log.startOffset, starts.get(keyOf(log)) ?? log.startOffset));
  return starts;
}
