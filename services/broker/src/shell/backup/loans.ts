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
export interface Loan extends PartitionRef {
  readonly clusterId: string;
  readonly startOffset: number;
}

type Log = PartitionRef & { readonly remote?: RemoteLog | undefined };

const readsMax = 4;
/** The loans of the points that were read last time, by store, cluster and name. A point never changes. */
const known = new WeakMap<ObjectStore, Map<string, ReadonlyMap<string, readonly Loan[]>>>();

export function loansOf(logs: Iterable<Log>): Loan[] {
  return [...logs].flatMap(({ partition, remote }) =>
    borrowedSpans(remote).map(({ source: { clusterId, topicId }, startOffset }) => ({
      clusterId,
      topicId,
      partition,
      startOffset,
    })),
  );
}

/** `points` are oldest first. A restored topic starts an edition and then only returns its loans, so each edition's first point has all. */
export async function loansOfPoints(
  archive: Archive,
  points: readonly PointName[],
  signal: AbortSignal,
): Promise<Loan[]> {
  const byCluster = known.get(archive.store) ?? new Map<string, ReadonlyMap<string, readonly Loan[]>>();
  known.set(archive.store, byCluster);
  const read = async (name: PointName): Promise<readonly Loan[] | undefined> => {
    try {
      const cached = byCluster.get(archive.clusterId)?.get(formatPoint(name));
      return cached ?? loansOf((await archive.readPoint(name, signal)).positions.values());
    } catch (error) {
      if (error instanceof DomainError && error.code === 'BACKUP_CORRUPT') return undefined;
      throw error;
    }
  };
  const firstReadable = async (edition: readonly PointName[]): Promise<[string, readonly Loan[]][]> => {
    for (const name of edition) {
      const loans = await read(name);
      if (loans !== undefined) return [[formatPoint(name), loans]];
    }
    return [];
  };
  const editions = [...Map.groupBy(points, ({ edition }) => edition).values()];
  const byPoint = new Map((await mapConcurrently(editions, readsMax, firstReadable)).flat());
  byCluster.set(archive.clusterId, byPoint);
  return [...byPoint.values()].flat();
}

/** Returns the first offset that one cluster has lent of each of its partitions, by `keyOf`. */
export function lentStarts(loans: readonly Loan[], clusterId: string): Map<string, number> {
  const starts = new Map<string, number>();
  for (const loan of loans.filter((each) => each.clusterId === clusterId))
    starts.set(keyOf(loan), Math.min(loan.startOffset, starts.get(keyOf(loan)) ?? loan.startOffset));
  return starts;
}
