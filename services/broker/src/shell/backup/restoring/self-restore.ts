/**
 * Implements `backup.restore-on-start`. Before a single-node server opens its port, it takes the lease on its
 * `backup.name`. It then restores the backup of the last server that used that name, unless its own disk is at least as
 * new. It ignores other backups in the store, such as one left by a drill (a test restore).
 *
 * The server refuses to start in three cases: it would start empty without `backup.start-empty`, the backup lacks records,
 * or another server has served since this disk was last used.
 */

import type { RestorePlan } from '@fleetmq/gen/broker/archive';
import { RestoreState } from '@fleetmq/gen/client/backup';
import { backupRestoreIdOf } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { type Clock, DomainError, type Logger, pause, type Random, type Timers } from '@fleetmq/shared';
import { hasServed } from '../../../domain/backup/claims.ts';
import { Lineages } from '../../../domain/backup/lineage.ts';
import { timeOfRestore } from '../../../domain/backup/names.ts';
import type { Archive } from '../../store/archive.ts';
import { type ClusterBackup, formatBackups, formatTime, hasTopics, listBackups, readBackup } from '../catalog.ts';
import type { Identity } from '../continuity/identity.ts';
import type { Lease } from '../continuity/lease.ts';
import type { BackupCoordinator } from '../coordinator.ts';
import { planRestore } from '../planning/planner.ts';
import type { RestorePlans } from './restore-plans.ts';
import type { Restores } from './restores.ts';

interface BackupParts {
  readonly coordinator: BackupCoordinator;
  readonly identity: Identity;
  readonly plans: RestorePlans;
  readonly restores: Restores;
  archive(): Archive;
  startRounds(): void;
}

export interface SelfRestoreOptions {
  readonly backup: BackupParts;
  readonly lease: Lease;
  readonly name: string;
  readonly mayStartEmpty: boolean;
  /** Whether the server is in open mode only because `security.mode` is not set. */
  readonly isOpenByDefault: boolean;
  /** See `RestoreRequest`. */
  readonly refusesSecured: boolean;
  readonly watch: MetadataWatch;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

const pollMs = 100;
const progressMs = 5_000;
const stallMs = 10 * 60_000;
/**
 * The number of failed backup rounds to tolerate. Rounds fail until the partitions' logs have opened, so this must
 * leave enough time for that.
 */
const failedRoundsMax = 12;
const byHand = 'start without backup.restore-on-start, run "fleetmq backup restore", and then set it again';

export async function restoreOnStart(options: SelfRestoreOptions): Promise<void> {
  const { backup, lease, signal } = options;
  // Taking the lease stops the server that is running now. Everything is therefore checked first, so that a replacement
  // with a wrong setting, for example, fails without causing an outage.
  const expected = await findSource(options);
  if (expected === undefined) await backUp(options);
  else if (backup.restores.closed.length === 0) await plan(expected, options);
  await lease.acquire(signal);

  const source = await findSource(options);
  if (source !== undefined) {
    await waitUntilOpen(backup.restores.closed[0] ?? (await start(source, options)), options);
    // This throws if the restore was begun by an earlier process, and another server has served since.
    await findSource(options);
  }
  if (!(await backUp(options)) && source !== undefined)
    throw new DomainError(
      'BACKUP_STORE_FAILED',
      `the restored data cannot be backed up: ${backup.coordinator.obstacle}`,
    );
  await lease.mark('serving', signal);
  await lease.renew(signal);
}

/** Returns the backup to restore, or undefined if the server should serve its own disk. Throws if it must not start. */
async function findSource(options: SelfRestoreOptions): Promise<ClusterBackup | undefined> {
  const { backup, lease, watch, signal } = options;
  const own = backup.archive();
  const served = (await lease.claims(signal)).filter(hasServed).map(({ clusterId }) => clusterId);
  const origin = await backup.identity.loadOrigin();
  const hasData =
    served.includes(own.clusterId) ||
    (origin !== undefined && !backup.restores.closed.includes(origin.restoreId)) ||
    watch.image.topics().some((topic) => !topic.internal && backupRestoreIdOf(topic) === undefined);
  const [last] = served;
  if (last === undefined) return hasData ? undefined : findUnclaimed(options);
  if (last === own.clusterId) return undefined;

  const head = await readBackup(own, last, signal);
  if (hasData) {
    const lastMs = head?.lastMs ?? 0;
    // The disk may be served if it was restored from that server's final state, or if an operator restored it after that
    // server's last backup, for example to go back to an earlier time.
    const isLatest = origin?.clusterId === last && origin.timeMs >= lastMs;
    const isLaterChoice = (timeOfRestore(origin?.restoreId ?? '') ?? 0) > lastMs;
    if (isLatest || isLaterChoice) return undefined;
    const text = `the data directory is not the newest state of this history, which cluster ${last} has served. Move the directory away to restore that state, or choose another backup.name to keep this one. To go back in time, stop that server before you restore`;
    throw new DomainError('INVALID_CONFIG', text);
  }
  if (head !== undefined) return head;
  const text = `the store has lost the backup of cluster ${last}, which served this history last. Put it back, or ${byHand}`;
  throw new DomainError('BACKUP_NOT_FOUND', text);
}

/**
 * Looks for the backup of a server that ran without `backup.restore-on-start`. It is used while no claim on the name
 * has reached `serving`.
 */
async function findUnclaimed({
  backup,
  name,
  mayStartEmpty,
  signal,
}: SelfRestoreOptions): Promise<ClusterBackup | undefined> {
  const all = await listBackups(backup.archive(), signal);
  const named = all.filter((each) => each.wasComplete && (each.name === name || each.metadata instanceof DomainError));
  if (named.length === 0 && !mayStartEmpty) {
    const text = `the store has no backup ${name === '' ? 'without a name' : `named ${name}`}. Check backup.url and backup.name, and that the disk is mounted. If this is the first start, set backup.start-empty for this start only`;
    throw new DomainError('BACKUP_NOT_FOUND', text);
  }
  const heads = new Lineages(all).heads(named);
  const choices = heads.some(hasTopics) ? heads.filter(hasTopics) : heads.slice(0, 1);
  if (choices.length <= 1) return choices.find(({ isOwn }) => !isOwn);
  throw new DomainError(
    'INVALID_CONFIG',
    `the store has several histories: ${formatBackups(choices)}. To choose one, ${byHand}`,
  );
}

/** Plans a restore to the last complete point, because a later, incomplete point could have only part of a transaction. */
async function plan(
  source: ClusterBackup,
  { backup, isOpenByDefault, refusesSecured, watch, random, clock, signal }: SelfRestoreOptions,
): Promise<RestorePlan> {
  const { clusterId, newest, lastMs } = source;
  const timeMs = newest.isComplete ? undefined : lastMs;
  const request = {
    clusterId,
    topic: '',
    newName: '',
    timeMs,
    replicationFactor: 0,
    config: new Map(),
    refusesSecured,
  };
  const planned = await planRestore(request, {
    own: backup.archive(),
    image: watch.image,
    random,
    nowMs: clock.wallMs(),
    signal,
  });
  const [problem] = planned.summary?.problems ?? [];
  if (problem !== undefined) throw incomplete(problem.reason);
  if (isOpenByDefault && planned.security.some(({ entry }) => entry.case === 'user')) {
    const text =
      'security.mode is required because the backup has users: set it to secured, or to open to give every client full access';
    throw new DomainError('INVALID_CONFIG', text);
  }
  return { ...planned, automatic: true };
}

/** Plans and starts the restore, and returns its ID. */
async function start(source: ClusterBackup, options: SelfRestoreOptions): Promise<string> {
  const { backup, logger, signal } = options;
  const planned = await plan(source, options);
  const { restoreId = '', notes } = planned.summary ?? {};
  logger.warn(
    { clusterId: source.clusterId, asOf: formatTime(source.lastMs), notes },
    'restoring the backup onto the empty disk',
  );
  await backup.plans.savePlan(planned);
  await backup.restores.start(restoreId, false, signal);
  return restoreId;
}

/**
 * Waits until the restore's own task has opened the topics, and rejects if it is blocked, cancelled or stalled. The old
 * records of tiered topics are copied later, while the server runs.
 */
async function waitUntilOpen(
  restoreId: string,
  { backup, clock, timers, logger, signal }: SelfRestoreOptions,
): Promise<void> {
  let loggedAtMs = clock.monotonicMs();
  let last = { offsets: 0, atMs: loggedAtMs };
  for (;;) {
    signal.throwIfAborted();
    const { state, restoredOffsets, totalOffsets, problems, retrying, topicsOpen } = await backup.restores.describe(
      restoreId,
      signal,
    );
    if (topicsOpen) return;
    if (state !== RestoreState.RUNNING) throw incomplete(problems?.[0]?.reason ?? 'the restore was cancelled');
    const offsets = Number(restoredOffsets);
    const nowMs = clock.monotonicMs();
    if (offsets !== last.offsets) last = { offsets, atMs: nowMs };
    if (nowMs - last.atMs >= stallMs) throw new DomainError('TIMEOUT', `the restore makes no progress: ${retrying}`);
    if (nowMs - loggedAtMs >= progressMs) {
      loggedAtMs = nowMs;
      logger.warn({ offsets, of: Number(totalOffsets), ...(retrying && { retrying }) }, 'still restoring');
    }
    await pause(timers, pollMs, signal);
  }
}

/**
 * Waits until the disk's data is in a complete restore point. Returns false if an offline partition prevents that.
 * Rejects if the store fails, or if it has newer data than the disk.
 */
async function backUp({ backup, timers, logger, signal }: SelfRestoreOptions): Promise<boolean> {
  const { coordinator } = backup;
  backup.startRounds();
  const progress = timers.every(progressMs, () => logger.warn({}, 'backing up the data before opening the port'));
  try {
    return await coordinator.sync(signal, failedRoundsMax);
  } catch (error) {
    if (!coordinator.isHeld) throw error;
    throw new DomainError(
      'BACKUP_STORE_FAILED',
      `${coordinator.problem}, after starting without backup.restore-on-start`,
    );
  } finally {
    progress.cancel();
  }
}

function incomplete(reason: string): DomainError {
  return new DomainError(
    'BACKUP_CORRUPT',
    `the backup is incomplete (${reason}). Put the objects back, or ${byHand}. Add --at for an earlier time that is intact, or --partial to skip what is missing`,
  );
}
