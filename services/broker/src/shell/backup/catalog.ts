/** Lists the backups in a store, and chooses the one that a request means. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { ArchiveMetadata } from '@fleetmq/gen/broker/archive';
import type { ClusterBackupSchema } from '@fleetmq/gen/client/backup';
import type { TopicState } from '@fleetmq/gen/controller/metadata_log';
import { compareText, isInternalTopic } from '@fleetmq/metadata';
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { History } from '../../domain/backup/history.ts';
import type { PointName } from '../../domain/backup/names.ts';
import { Archive } from './archive.ts';
import { offsetCounts } from './term.ts';

export interface ClusterBackup {
  readonly archive: Archive;
  readonly history: History;
  readonly newest: PointName;
  /** The newest point's metadata, or why it cannot be read. */
  readonly metadata: ArchiveMetadata | DomainError;
}

/** Returns the backups of all clusters that have used the store, most recent first. */
export async function listBackups({ store, checksum }: Archive, signal: AbortSignal): Promise<ClusterBackup[]> {
  const backups: ClusterBackup[] = [];
  for (const { key } of await store.list('', signal)) {
    if (!/^[\w-]+\/$/.test(key)) continue;
    const archive = new Archive(store, key.slice(0, -1), checksum);
    const history = await archive.history(signal);
    const { newest } = history;
    if (newest === undefined) continue;
    const metadata = await archive.readMetadata(newest, signal).catch(unreadable);
    backups.push({ archive, history, newest, metadata });
  }
  return backups.sort((a, b) => b.newest.timeMs - a.newest.timeMs);
}

interface BackupChoice {
  readonly clusterId: string;
  /** Empty for any topic. */
  readonly topic: string;
  readonly timeMs?: number | undefined;
  readonly isOwnWanted: boolean;
}

/**
 * Returns the backup of `clusterId`. If that is empty, returns this cluster's if `isOwnWanted` and it has the topic, and
 * otherwise the only other one that has it. Backups that start after `timeMs` count only if all do.
 */
export async function chooseBackup(
  own: Archive,
  { clusterId, topic, timeMs = Number.POSITIVE_INFINITY, isOwnWanted }: BackupChoice,
  notes: string[],
  signal: AbortSignal,
): Promise<ClusterBackup> {
  const backups = await listBackups(own, signal);
  const withTopic = backups.filter(({ archive, metadata }) => {
    if (clusterId !== '') return archive.clusterId === clusterId;
    if (metadata instanceof DomainError) return true;
    return [...userTopics(metadata), ...metadata.deletions].some(({ name }) => topic === '' || name === topic);
  });
  const started = withTopic.filter(({ history }) => (history.points[0] as PointName).timeMs <= timeMs);
  const matching = started.length > 0 ? started : withTopic;
  const mine = matching.find(({ archive }) => archive.clusterId === own.clusterId);
  const others = matching.filter((backup) => backup !== mine);
  const list = others.map(({ archive, newest }) => `${archive.clusterId} (${formatTime(newest.timeMs)})`).join(', ');
  if (mine !== undefined && (isOwnWanted || others.length === 0)) {
    if (others.length > 0) notes.push(`Other clusters' backups have it too, and their IDs select them: ${list}.`);
    return mine;
  }
  if (others.length > 1) {
    throw new DomainError(
      'INVALID_REQUEST',
      `the store has backups of several clusters, so choose one by its cluster ID: ${list}`,
    );
  }
  if (others[0] !== undefined) return others[0];
  const what =
    clusterId !== ''
      ? `of cluster ${JSON.stringify(clusterId.slice(0, 64))}`
      : `with ${topic === '' ? 'topics' : `topic ${topic}`}`;
  throw new DomainError('BACKUP_NOT_FOUND', `the store has no backup ${what}`);
}

export async function describeBackup(
  { archive, history, newest, metadata }: ClusterBackup,
  own: boolean,
  signal: AbortSignal,
): Promise<MessageInitShape<typeof ClusterBackupSchema>> {
  const { points, lastComplete } = history;
  const earliestMs = Math.min((points[0] as PointName).timeMs + 1, newest.timeMs);
  const head = {
    clusterId: archive.clusterId,
    own,
    earliestTime: timestampFromMs(earliestMs),
    ...(lastComplete && { latestTime: timestampFromMs(lastComplete.timeMs) }),
  };
  const point = await archive.readPoint(newest, signal).catch(unreadable);
  if (metadata instanceof DomainError) return { ...head, problem: metadata.message };
  if (point instanceof DomainError) return { ...head, problem: point.message };
  const counts = offsetCounts(point);
  const topics = [
    ...userTopics(metadata).map(({ name, topicId, partitionCount }) => {
      return { name, partitionCount, offsetCount: BigInt(counts.get(topicId) ?? 0) };
    }),
    ...metadata.deletions
      .filter(({ name }) => !isInternalTopic(name))
      .map(({ name, partitionCount, offsetCount, timeMs }) => {
        return { name, partitionCount, offsetCount, deletedTime: timestampFromMs(Number(timeMs)) };
      }),
  ];
  return { ...head, topics: topics.sort((a, b) => compareText(a.name, b.name)) };
}

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

function userTopics({ topics }: ArchiveMetadata): TopicState[] {
  return topics.flatMap(({ state }) => (state === undefined || state.internal ? [] : [state]));
}

export function unreadable(error: unknown): DomainError {
  if (isDomainError(error) && (error.code === 'BACKUP_CORRUPT' || error.code === 'UNSUPPORTED_VERSION')) return error;
  throw error;
}
