/** What the `fleetmq backup` commands share: the check that backup is on, advice that names options, and the table of problems. */
import type { Backup, BackupProblem, ClusterBackup, RestorePlan } from '@fleetmq/client';
import { type ErrorName, isDomainError } from '@fleetmq/shared';
import { CommandError, describeFailure, exitCode } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import { type Block, table } from '../output/print.ts';
import { type CommonOptions, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

export type Advice = Partial<Record<ErrorName, string>>;

export interface BackupSession {
  readonly backup: Backup;
  /** The unfinished restores. */
  readonly restoreIds: readonly string[];
  readonly bounds: { readonly timeoutMs: number; readonly signal: AbortSignal };
}

/** The status does not wait for the store, so by default an unavailable cluster is reported after the usual timeout. */
const statusTimeoutMs = 30_000;

export function backupIsOff(): CommandError {
  const advice =
    'set backup.url to s3://BUCKET/PREFIX or file:///PATH on every broker and restart them, as in fleetmq server --backup.url file:///mnt/backup';
  return new CommandError({ exitCode: exitCode.failed, code: 'BACKUP_OFF', message: 'backup is off', advice });
}

/** Runs `use` if the brokers have a store. The servers' errors name no options, so `advice` adds them by error code. */
export function withBackup<Result>(
  terminal: Terminal,
  options: CommonOptions,
  advice: Advice,
  use: (session: BackupSession) => Promise<Result>,
): Promise<Result> {
  const bounds = { timeoutMs: options.timeout, signal: terminal.interrupted };
  return withClient(terminal, options, async ({ admin: { backup } }) => {
    const restoreIds = await backup.unfinishedRestores({
      ...bounds,
      timeoutMs: options.isTimeoutExplicit ? options.timeout : statusTimeoutMs,
    });
    if (restoreIds === undefined) throw backupIsOff();
    try {
      return await use({ backup, restoreIds, bounds });
    } catch (error) {
      const own = isDomainError(error) ? advice[error.code] : undefined;
      throw own === undefined ? error : new CommandError({ ...describeFailure(error), advice: own });
    }
  });
}

/** For the commands that take `--cluster`. */
export const choiceAdvice: Advice = {
  BACKUP_NOT_FOUND: 'fleetmq backup list to see the clusters, times and topics that can be restored',
  INVALID_REQUEST: 'if the store has backups of several clusters, add --cluster ID; fleetmq backup list shows them',
};

/** The form that `--at` reads back exactly. */
export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

/** Returns a cluster's ID, followed by whatever tells it from the others. */
export function formatCluster({
  clusterId,
  name,
  isOwn,
  isAtRestoreUrl,
}: Pick<ClusterBackup, 'clusterId'> & Partial<ClusterBackup>): string {
  const facts = [name, isAtRestoreUrl && 'at backup.restore-url'].filter(Boolean);
  return `${clusterId}${facts.length > 0 ? ` [${facts.join(', ')}]` : ''}${isOwn ? ' (this cluster)' : ''}`;
}

export function formatSpan({ earliestTimeMs, latestTimeMs, origin }: ClusterBackup): string {
  const span =
    latestTimeMs === undefined
      ? `begun at ${formatTime(earliestTimeMs)}, but never complete`
      : `restorable from ${formatTime(earliestTimeMs)} to ${formatTime(latestTimeMs)}`;
  return origin ? `${span}; restored from ${origin.clusterId} as of ${formatTime(origin.timeMs)}` : span;
}

/** Returns the command that attaches to an unfinished restore. */
export function attachCommand({ isWholeCluster, topics: [first] }: RestorePlan): string {
  if (isWholeCluster || first === undefined) return 'fleetmq backup restore';
  const renamed = first.name === first.sourceName ? '' : ` --as ${shellWord(first.name)}`;
  return `fleetmq backup restore --topic ${shellWord(first.sourceName)}${renamed}`;
}

/** Returns a titled table, or nothing if there are no problems. */
export function problemBlocks(title: string, problems: readonly BackupProblem[]): Block[] {
  if (problems.length === 0) return [];
  const rows = table(problems, [
    { title: 'TOPIC', value: ({ topic }) => topic || '-' },
    { title: 'PARTITION', value: (each) => (isGeneral(each) ? '-' : each.partition), align: 'right' },
    { title: 'OFFSETS', value: formatOffsets },
    { title: 'REASON', value: ({ reason }) => reason },
  ]);
  return ['', title, rows];
}

/** A problem without a topic still has a partition if only the topic's name is unknown. */
function isGeneral({ topic, endOffset }: BackupProblem): boolean {
  return topic === '' && endOffset === 0;
}

/** The range is printed with its last offset, whereas `endOffset` is the one after it. */
function formatOffsets({ startOffset, endOffset }: BackupProblem): string {
  if (endOffset <= startOffset) return 'unknown';
  return endOffset === startOffset + 1 ? `${startOffset}` : `${startOffset}-${endOffset - 1}`;
}
