/**
 * Finds out from a store whether its backups may have erased data. It relies on nothing that a coordinator remembers, so a
 * restart or a failover changes no result.
 */
import type { ArchiveMetadata } from '@fleetmq/gen/broker/archive';
import type { ClusterImage } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { type PointName, parseChunk, parseStamp, timeOfRestore } from '../../domain/backup/names.ts';
import { type BackupEvidence, hasLeftovers, isClean, type Scope } from '../../domain/erasure-status/store-holders.ts';
import type { ClusterBackup } from '../backup/catalog.ts';
import { scopeOf, type TopicInquiry } from './inquiry.ts';

/** Returns the logs with the topic's name that the backup has, or has had since its oldest point. */
export async function scopeIn(backup: ClusterBackup, { topic }: TopicInquiry, signal: AbortSignal): Promise<Scope> {
  const { archive, history, metadata } = backup;
  if (metadata instanceof DomainError) throw metadata;
  const editions: ArchiveMetadata[] = [await archive.readMetadata(history.points[0] as PointName, signal), metadata];
  const topics = editions.flatMap((each) => [...each.topics.flatMap(({ state }) => state ?? []), ...each.deletions]);
  return topics.some(({ name }) => name === topic.name) ? scopeOf(topic, topics) : [];
}

/** Returns how the names of the scope's chunks begin. */
export function chunkPrefixes(scope: Scope): Set<string> {
  return new Set(scope.map(({ topicId, partition }) => `${topicId}-${partition === undefined ? '' : `${partition}-`}`));
}

export async function backupEvidence(
  { archive, history, newest }: ClusterBackup,
  inquiry: TopicInquiry,
  signal: AbortSignal,
): Promise<BackupEvidence> {
  const { scope } = inquiry;
  const isCleanAt = async (name: PointName): Promise<boolean> =>
    isClean(await archive.readPoint(name, signal), scope, inquiry);
  if (!(await isCleanAt(newest))) return { state: 'unclean' };
  const oldest = await archive.readPoint(history.points[0] as PointName, signal);
  if (!isClean(oldest, scope, inquiry))
    return { state: 'expiring', cleanPointMs: await firstTimeOf(history.points, isCleanAt) };
  const [firstTail] = await archive.list('tails', parseStamp, signal, { limit: 1 });
  for (const prefix of chunkPrefixes(scope)) {
    const chunks = await archive.list('chunks', parseChunk, signal, { prefix });
    if (hasLeftovers(oldest, history, chunks, firstTail)) return { state: 'deleting', cleanPointMs: oldest.timeMs };
  }
  return { state: 'gone' };
}

/** Finds the time of the first clean point by bisection. The last point must be clean. */
async function firstTimeOf(
  points: readonly PointName[],
  isCleanAt: (name: PointName) => Promise<boolean>,
): Promise<number> {
  let low = 0;
  let high = points.length - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (await isCleanAt(points[middle] as PointName)) high = middle;
    else low = middle + 1;
  }
  return (points[low] as PointName).timeMs;
}

/** Returns the other backups that the topic's records may have come from. Clusters that only share the store are left out. */
export function earlierBackups(
  backups: readonly ClusterBackup[],
  cluster: ClusterImage,
  inquiry: TopicInquiry,
): ClusterBackup[] {
  const ancestors = ancestorsOf(backups, cluster, inquiry);
  return backups.filter(({ clusterId, isOwn }) => !isOwn && ancestors.includes(clusterId));
}

/** Returns the IDs of the clusters that the topic's records may have come from, and whose backups the stores no longer have. */
export function deletedBackups(
  backups: readonly ClusterBackup[],
  cluster: ClusterImage,
  inquiry: TopicInquiry,
): string[] {
  return ancestorsOf(backups, cluster, inquiry).filter((id) => !backups.some(({ clusterId }) => clusterId === id));
}

function ancestorsOf(
  backups: readonly ClusterBackup[],
  { origin }: ClusterImage,
  { topic: { restoredBy } }: TopicInquiry,
): string[] {
  const own = backups.find(({ isOwn }) => isOwn);
  const ancestors = new Set([origin?.clusterId, own?.origin?.clusterId, ...(own?.replaces ?? [])]);
  // The restore of a single topic does not record its source.
  if (restoredBy !== undefined && restoredBy !== origin?.restoreId) {
    const restoredMs = timeOfRestore(restoredBy) ?? 0;
    for (const { clusterId, isSource, lastMs } of backups)
      if (isSource || lastMs < restoredMs) ancestors.add(clusterId);
  }
  for (const id of ancestors) ancestors.add(backups.find(({ clusterId }) => clusterId === id)?.origin?.clusterId);
  return [...ancestors].filter((id) => id !== undefined);
}
