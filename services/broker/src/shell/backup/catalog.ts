/** Lists the backups in a store, and chooses the one that a request refers to. */
import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { ArchiveMetadata } from '@fleetmq/gen/broker/archive';
import {
  BackupTopicSchema,
  type ClusterBackup as ClusterBackupMessage,
  ClusterBackupSchema,
} from '@fleetmq/gen/client/backup';
import type { TopicState } from '@fleetmq/gen/controller/metadata_log';
import { compareText, isInternalTopic } from '@fleetmq/metadata';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { claimsDirectory, hasServed } from '../../domain/backup/claims.ts';
import type { History } from '../../domain/backup/history.ts';
import { type Lineage, Lineages } from '../../domain/backup/lineage.ts';
import type { PointName } from '../../domain/backup/names.ts';
import { toPlain } from '../../wire/backup/numbers.ts';
import type { Archive } from '../store/archive.ts';
import { ObjectFailure } from '../store/object-store.ts';
import { offsetCounts } from './rounds/term.ts';

/** This cluster's directory in each configured store. Other clusters' backups are in the sibling directories. */
export interface Stores {
  /** The directory in the store at `backup.url`. */
  readonly own: Archive | undefined;
  /** The directory in the store at `backup.restore-url`. */
  readonly source?: Archive | undefined;
  /** This cluster's `backup.name`. */
  readonly name?: string | undefined;
}

export interface ClusterBackup extends Lineage {
  /** The cluster's `backup.name`, or else the name of its first host, or else an empty string. */
  readonly label: string;
  readonly archive: Archive;
  readonly history: History;
  readonly newest: PointName;
  /** The newest point's metadata, or the error if it cannot be read. */
  readonly metadata: ArchiveMetadata | DomainError;
}

interface BackupChoice {
  /** A cluster's ID or name, or an empty string if the request names no cluster. */
  readonly clusterId: string;
  /** The topic that the backup must have. With an empty string, any topic will do. */
  readonly topic: string;
  readonly timeMs?: number | undefined;
  readonly isOwnWanted: boolean;
}

const listedMax = 10;

/** Returns the backups of all clusters that have used the store, most recent first. */
export async function listBackups(own: Archive, signal: AbortSignal): Promise<ClusterBackup[]> {
  const backups: ClusterBackup[] = [];
  const directories = await own.store.list('', signal);
  for (const { key } of directories) {
    if (!/^[\w-]+\/$/.test(key)) continue;
    const backup = await readBackup(own, key.slice(0, -1), signal).catch((error: unknown) => {
      // An unreadable directory such as lost+found is skipped. If its name is a cluster ID, the error is thrown
      // instead, because a restore could otherwise choose an older backup without noticing.
      if (!isDomainError(error) || signal.aborted || isClusterId(key.slice(0, -1))) throw error;
    });
    if (backup !== undefined) backups.push(backup);
  }
  const hasClaims = directories.some(({ key }) => claimsDirectory('').startsWith(key));
  return (hasClaims ? await withClaims(own, backups, signal) : backups).sort(
    (a, b) => b.newest.timeMs - a.newest.timeMs,
  );
}

/**
 * Sets each backup's `replaces` field from the claims in the store. If A, B and C served one name in that order, C
 * replaces B and A.
 */
async function withClaims(
  own: Archive,
  backups: readonly ClusterBackup[],
  signal: AbortSignal,
): Promise<ClusterBackup[]> {
  const replaced = new Map<string, string[]>();
  for (const name of new Set(backups.map((each) => each.name))) {
    const claims = await own.claims(name, signal);
    const served = [...new Set(claims.filter(hasServed).map(({ clusterId }) => clusterId))];
    for (const [index, clusterId] of served.entries()) replaced.set(`${name}/${clusterId}`, served.slice(index + 1));
  }
  return backups.map((each) => ({
    ...each,
    replaces: replaced.get(`${each.name}/${each.clusterId}`) ?? [],
  }));
}

/** Returns one cluster's backup in the store of `own`, or undefined if it has no restore point. */
export async function readBackup(
  own: Archive,
  clusterId: string,
  signal: AbortSignal,
): Promise<ClusterBackup | undefined> {
  const archive = own.of(clusterId);
  const history = await archive.history(signal);
  const { newest, lastComplete, firstMs } = history;
  if (newest === undefined) return undefined;
  const metadata = await archive.readMetadata(newest, signal).catch(unreadable);
  const identity = metadata instanceof DomainError ? undefined : metadata.identity;
  return {
    archive,
    history,
    newest,
    metadata,
    clusterId,
    name: identity?.name ?? '',
    label: identity?.name || (identity?.host ?? ''),
    isOwn: clusterId === own.clusterId,
    isSource: false,
    startedMs: Number(identity?.startedMs ?? firstMs),
    firstMs,
    lastMs: (lastComplete ?? newest).timeMs,
    wasComplete: lastComplete !== undefined,
    origin: identity?.origin && toPlain(identity.origin),
  };
}

/**
 * Lists the backups in both stores, or only those of `cluster` if that is a cluster ID. If the store at
 * `backup.restore-url` has backups, a failure of the cluster's own store only adds a remark to `notes`. A broken store
 * thus does not prevent a restore from the other one.
 */
export async function listStores(
  { own, source }: Stores,
  cluster: string,
  notes: string[],
  signal: AbortSignal,
): Promise<ClusterBackup[]> {
  const list = async (archive: Archive | undefined): Promise<ClusterBackup[]> => {
    if (archive === undefined) return [];
    return isClusterId(cluster)
      ? [(await readBackup(archive, cluster, signal)) ?? []].flat()
      : listBackups(archive, signal);
  };
  const backups = (await list(source)).map((backup) => ({ ...backup, isOwn: false, isSource: true }));
  try {
    return [...backups, ...(await list(own))].sort((a, b) => b.newest.timeMs - a.newest.timeMs);
  } catch (error) {
    if (!isDomainError(error) || backups.length === 0) throw error;
    notes.push(`Only backup.restore-url was searched: ${error.message}.`);
    return backups;
  }
}

/**
 * Returns the backup that the request refers to, by the rules in `lineage.ts`, and names the alternatives in `notes`. It
 * never guesses: if two unrelated clusters match equally well, for example, the error asks for a cluster ID.
 */
export async function chooseBackup(
  stores: Stores,
  { clusterId: cluster, topic, timeMs, isOwnWanted }: BackupChoice,
  notes: string[],
  signal: AbortSignal,
): Promise<ClusterBackup> {
  const backups = await listStores(stores, cluster, notes, signal);
  const isIn = ({ metadata }: ClusterBackup): boolean =>
    metadata instanceof DomainError ||
    [...userTopics(metadata), ...metadata.deletions].some(({ name }) => topic === '' || name === topic);
  const lineages = new Lineages(backups);
  const candidates = lineages.candidates({ cluster, ownName: stores.name ?? '', timeMs, isOwnWanted, isIn });
  if (candidates.length > 1) {
    const text = `the store has backups of several clusters, so choose one by its cluster ID: ${formatBackups(candidates)}`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  const [chosen] = candidates;
  if (chosen === undefined) {
    const whose = cluster === '' ? '' : ` of cluster ${JSON.stringify(cluster.slice(0, 64))}`;
    const what = isClusterId(cluster) ? '' : ` with ${topic === '' ? 'topics' : `topic ${topic}`}`;
    throw new DomainError('BACKUP_NOT_FOUND', `the store has no backup${whose}${what}`);
  }
  const others = lineages.heads(backups.filter(isIn)).filter((backup) => backup !== chosen);
  if (cluster === '' && others.length > 0)
    notes.push(`Other clusters' backups have it too, and their IDs select them: ${formatBackups(others)}.`);
  return chosen;
}

export function hasTopics({ metadata }: ClusterBackup): boolean {
  return metadata instanceof DomainError || userTopics(metadata).length > 0;
}

export function formatBackups(backups: readonly ClusterBackup[]): string {
  const texts = backups.slice(0, listedMax).map(({ clusterId, label, isOwn, firstMs, lastMs, origin }) => {
    const span = `${formatTime(firstMs)} to ${formatTime(lastMs)}`;
    const facts = [isOwn && 'this cluster', label, span, origin && `restored from ${origin.clusterId}`];
    return `${clusterId} (${facts.filter(Boolean).join(', ')})`;
  });
  return texts.join(', ') + (backups.length > listedMax ? ` and ${backups.length - listedMax} more` : '');
}

/** Describes a backup without listing its topics, so it reads nothing from the store. */
export function summarizeBackup(backup: ClusterBackup): ClusterBackupMessage {
  const { clusterId, label, isOwn, isSource, firstMs, newest, history, origin } = backup;
  return create(ClusterBackupSchema, {
    clusterId,
    name: label,
    own: isOwn,
    atRestoreUrl: isSource,
    earliestTime: timestampFromMs(Math.min(firstMs + 1, newest.timeMs)),
    ...(history.lastComplete && { latestTime: timestampFromMs(backup.lastMs) }),
    ...(origin && { originClusterId: origin.clusterId, originTime: timestampFromMs(origin.timeMs) }),
  });
}

export async function describeBackup(backup: ClusterBackup, signal: AbortSignal): Promise<ClusterBackupMessage> {
  const { archive, newest, metadata } = backup;
  const head = summarizeBackup(backup);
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
  return {
    ...head,
    topics: topics.sort((a, b) => compareText(a.name, b.name)).map((each) => create(BackupTopicSchema, each)),
  };
}

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

function isClusterId(text: string): boolean {
  return /^[0-9a-f]{32}$/.test(text);
}

function userTopics({ topics }: ArchiveMetadata): TopicState[] {
  return topics.flatMap(({ state }) => (state === undefined || state.internal ? [] : [state]));
}

/** A `catch` handler. It returns an error that concerns a single object, such as corruption, and rethrows any other. */
export function unreadable(error: unknown): DomainError {
  if (error instanceof ObjectFailure) return error;
  if (isDomainError(error) && (error.code === 'BACKUP_CORRUPT' || error.code === 'UNSUPPORTED_VERSION')) return error;
  throw error;
}
