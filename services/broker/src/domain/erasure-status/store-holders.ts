/**
 * Decides whether a store may still hold erased data, and until when. The data is gone once the oldest restore point is clean,
 * and the store has no older object that this point does not need. The same rule applies to a bucket's old versions.
 */
import { extentOf, isNeeded, isReplaced } from '../backup/coverage.ts';
import type { History } from '../backup/history.ts';
import { type ChunkName, isCopy, type PointName, type Stamp } from '../backup/names.ts';
import { keyOf, type PartitionRef, type Position, rangeOf } from '../backup/position.ts';
import { type Deadlines, expiredMs } from './deadlines.ts';
import { dated, type Holder, type Inquiry, listOf, undated } from './holder.ts';

/** The logs that can have the data. An entry without a partition stands for the whole topic. */
export type Scope = readonly { readonly topicId: string; readonly partition?: number }[];

type Point = PointName & { readonly positions: ReadonlyMap<string, Position> };

export type BackupEvidence =
  | { readonly state: 'unclean' | 'gone' }
  /** `cleanPointMs` is the time of the first clean point. In `deleting`, the earlier points are gone, but not their objects. */
  | { readonly state: 'expiring' | 'deleting'; readonly cleanPointMs: number };

/** What an interrupted write has left outside the store's objects. The times are in milliseconds since 1970. */
export interface Leftover {
  readonly key: string;
  readonly writtenMs: number;
  readonly expiresMs: number;
}

export type Obstacle = keyof typeof obstacles;

export interface VersionEvidence {
  /** How long the lifecycle rules keep a deleted object. Infinite without a rule. */
  readonly keptMs: number;
  /** The shortest time for which Object Lock retains a new object, or 0. */
  readonly lockMs: number;
  /** Whether the bucket puts every new object under an event hold. */
  readonly hasDefaultEventHold: boolean;
  /** The latest retain-until date of the objects that may have the data. It is 0 without one, and infinite under a legal hold or an event hold. */
  readonly lockedUntilMs: number;
}

const obstacles = {
  held: 'The backup is on hold until an administrator decides',
  failing: 'The backup is failing',
  expiry: 'Its expired objects are not being deleted',
  restore: 'Nothing expires until a restore is finished or canceled',
};

const backupText = 'The backup may have the data, so that earlier times can be restored.';
/** S3 rounds a rule's date up to midnight UTC, and then takes about a day to apply it. */
const lifecycleDelayMs = 2 * 86_400_000;
const softDeleteMs = 7 * 86_400_000;
const versionActions =
  's3:GetBucketVersioning, s3:GetLifecycleConfiguration, s3:GetBucketObjectLockConfiguration, s3:ListBucketVersions, s3:GetObjectVersion, s3:GetObjectRetention and s3:GetObjectLegalHold';

export const unreadableStore: Holder = undated(
  'backup',
  'A backup may have the data, but its store cannot be read. Run fleetmq backup status and fleetmq backup verify.',
);

export const unknownVersions: Holder = undated(
  'old-versions',
  `The bucket may keep the data in old versions of its objects, which the brokers cannot inspect. Their log has the reason. Allow them ${versionActions}.`,
);

export const unlistableVersions: Holder = undated(
  'old-versions',
  `The bucket is versioned, and the brokers cannot inspect its old versions, so the status cannot tell whether they have the data. Allow the brokers ${versionActions}.`,
);

export const unknownVersioning: Holder = undated(
  'old-versions',
  `The brokers cannot inspect the bucket's versioning, so the status cannot tell whether old versions have the data. Allow them ${versionActions}. If the bucket has never been versioned, the first is enough, or you can set backup.s3.never-versioned instead.`,
);

export const tieredHolder: Holder = undated(
  'tiered',
  'The topic has tiered storage, from which single records cannot be erased. Delete all records up to the last affected one, as the guide to tiered storage describes.',
);

export function isInScope(scope: Scope, log: PartitionRef): boolean {
  return scope.some(({ topicId, partition = log.partition }) => topicId === log.topicId && partition === log.partition);
}

/** Returns whether none of the objects that this point or a later one needs can have the data. */
export function isClean({ timeMs, positions }: Point, scope: Scope, deadlines: Deadlines): boolean {
  const { settledMs, uploadedMs, disksMs } = deadlines;
  // Until then, a replica that has removed less can become the leader, and upload the data again.
  if (timeMs <= disksMs) return false;
  return [...positions.values()].every((position) => {
    if (position.tailRound !== 0 && position.tailTimeMs <= uploadedMs) return false;
    return position.cleanTimeMs > settledMs || position.endOffset === 0 || !isInScope(scope, position);
  });
}

/** Returns whether one of the objects is older than the oldest point, which does not need it. */
export function hasLeftovers(
  oldest: Point,
  history: Pick<History, 'includes'>,
  chunks: readonly ChunkName[],
  firstTail: Stamp | undefined,
): boolean {
  const { round, positions } = oldest;
  const isTailNeeded = (tail: Stamp): boolean =>
    tail.round > round || [...positions.values()].some((position) => rangeOf(position, round).firstRound <= tail.round);
  if (firstTail !== undefined && !isTailNeeded(firstTail)) return true;
  const copies = Map.groupBy(
    chunks.filter((chunk) => isCopy(chunk) && history.includes(chunk)),
    extentOf,
  );
  return chunks.some((chunk) => {
    if (chunk.round > round) return false;
    const position = positions.get(keyOf(chunk));
    if (position === undefined || !history.includes(chunk) || !isNeeded(chunk, position)) return true;
    const copyRounds = (copies.get(extentOf(chunk)) ?? []).map((copy) => copy.round);
    return isReplaced(chunk, copyRounds, position);
  });
}

export function backupHolder(
  evidence: BackupEvidence,
  obstacle: Obstacle | undefined,
  inquiry: Inquiry,
): Holder | undefined {
  if (evidence.state === 'gone') return undefined;
  if (obstacle !== undefined)
    return undated('backup', `${backupText} ${obstacles[obstacle]}: run fleetmq backup status.`);
  return dated('backup', backupText, backupDueMs(evidence, inquiry), inquiry);
}

/** A late rewrite moves the date, but an early one does not, because thinning may yet remove its point. */
function backupDueMs(evidence: BackupEvidence, { rewrittenMs, nowMs, schedule }: Inquiry): number {
  const plannedMs = expiredMs(rewrittenMs, schedule);
  if (!('cleanPointMs' in evidence)) return nowMs > rewrittenMs ? rewrittenMs : plannedMs;
  if (evidence.state === 'deleting' && nowMs <= plannedMs) return plannedMs;
  return Math.max(plannedMs, expiredMs(evidence.cleanPointMs, schedule));
}

/** `backup` is the holder of the current objects, if there still is one. */
export function versionsHolder(
  evidence: VersionEvidence,
  backup: Holder | undefined,
  inquiry: Inquiry,
  formatTime: (timeMs: number) => string,
): Holder {
  const { keptMs, lockMs, lockedUntilMs, hasDefaultEventHold } = evidence;
  const kind = 'old-versions';
  const head = 'The bucket is versioned, so it keeps the objects that the backup deletes.';
  if (!Number.isFinite(lockedUntilMs))
    return undated(kind, `${head} Some are under a legal hold or an event hold, which must be lifted.`);
  const lock = ` Object Lock retains those written so far until ${formatTime(lockedUntilMs)}.`;
  const text = lockedUntilMs > inquiry.nowMs ? head + lock : head;
  if (!Number.isFinite(keptMs))
    return undated(kind, `${text} Add a lifecycle rule with NoncurrentVersionExpiration for the backup's prefix.`);
  const plannedMs = expiredMs(inquiry.rewrittenMs, inquiry.schedule);
  const deletedMs = backup === undefined ? plannedMs : backup.untilMs;
  if (deletedMs === undefined) return undated(kind, `${text} They get a date once the backup has one.`);
  // Objects with the data can be written, and locked, until the rewrite. That is as late as the backup is.
  const lastWriteMs = inquiry.rewrittenMs + (deletedMs - plannedMs);
  if (hasDefaultEventHold && inquiry.nowMs <= lastWriteMs) {
    const hold = `It puts new objects under an event hold, and the backup may write the data until ${formatTime(lastWriteMs)}.`;
    return undated(kind, `${text} ${hold} Lift the holds after that time.`);
  }
  const untilMs = Math.max(deletedMs + keptMs, lastWriteMs + lockMs, lockedUntilMs) + lifecycleDelayMs;
  return dated(kind, text, untilMs, inquiry, { overdue: 'Check that the store applies its lifecycle rule.' });
}

/**
 * Google Cloud Storage keeps deleted objects, and its S3 API shows neither them nor the bucket's setting. So this holder ends by
 * the clock. `backup` is the holder of the current objects, if there still is one.
 */
export function softDeleteHolders(backup: Holder | undefined, inquiry: Inquiry): Holder[] {
  const text =
    "Google's soft delete keeps deleted objects for seven days by default. The brokers cannot see them, so check that the bucket has no longer duration.";
  const deletedMs = backup === undefined ? expiredMs(inquiry.rewrittenMs, inquiry.schedule) : backup.untilMs;
  if (deletedMs === undefined) return [undated('old-versions', text)];
  const untilMs = deletedMs + softDeleteMs;
  return untilMs > inquiry.nowMs ? [dated('old-versions', text, untilMs, inquiry)] : [];
}

/** A file that was written after the rewrite cannot have the data. */
export function leftoverHolders(leftovers: readonly Leftover[], inquiry: Inquiry): Holder[] {
  const suspects = leftovers.filter(({ writtenMs }) => writtenMs <= inquiry.rewrittenMs);
  if (suspects.length === 0) return [];
  const names = listOf(suspects.map(({ key }) => JSON.stringify(key)));
  const untilMs = Math.max(...suspects.map(({ expiresMs }) => expiresMs));
  const advice = 'Delete that yourself.';
  return [
    dated('backup', `An interrupted write has left ${names} in the store.`, untilMs, inquiry, { overdue: advice }),
  ];
}

/** The status cannot read which topics such a backup had, so it counts for all of them. */
export function deletedBackupHolder(clusterId: string): Holder {
  return undated(
    'old-versions',
    `The bucket keeps old versions of the deleted backup of the earlier cluster ${clusterId}, which may have the data. Delete them, or wait for a lifecycle rule to do so.`,
  );
}

/** `replacedMs` is when `backup.restore-on-start` took over from that cluster. Nothing else deletes another cluster's backup. */
export function otherBackupHolder(clusterId: string, replacedMs: number | undefined, inquiry: Inquiry): Holder {
  const text = `The backup of the earlier cluster ${clusterId} may have the data.`;
  const untilMs = expiredMs(replacedMs ?? Number.POSITIVE_INFINITY, inquiry.schedule);
  const unlimited = 'Once you no longer need it, delete its directory in the store, with any old versions.';
  return dated('other-backup', text, untilMs, inquiry, { unlimited });
}
