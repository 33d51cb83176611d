/** `fleetmq backup status`, `list`, `verify`, `sync` and `resume`. */
import type { BackupStatus, BackupTopic, ClusterBackup, RestoreProgress, VerifyProgress } from '@fleetmq/client';
import { backupHealthOf, formatDuration } from '@fleetmq/client/formats';
import { confirm, type DestructiveOptions } from '../confirm.ts';
import { CommandError, exitCode, Unhealthy } from '../failure.ts';
import { say, sayWhenIdle } from '../output/notices.ts';
import { type Block, type Column, printOne, printRows, table } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { countOf, formatBytes, listOf } from '../output/words.ts';
import { type CommonOptions, ifAvailable, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import {
  attachCommand,
  backupIsOff,
  choiceAdvice,
  formatCluster,
  formatSpan,
  formatTime,
  problemBlocks,
  withBackup,
} from './backup-shared.ts';

export async function showStatus(terminal: Terminal, options: CommonOptions): Promise<void> {
  await withClient(terminal, options, async ({ admin: { backup } }) => {
    const signal = terminal.interrupted;
    const status = await backup.status({ signal });
    const { state, needsAttention, text } = backupHealthOf(status);
    const restoreIds = status?.restoreIds ?? (await backup.unfinishedRestores({ signal })) ?? [];
    if (status === undefined && restoreIds.length === 0) {
      await printOne(terminal, options.output, { state });
      throw backupIsOff();
    }
    // A restore's progress needs more permissions than the status does.
    const restores = await Promise.all(
      restoreIds.map((id) => ifAvailable(options, (bounds) => backup.progress(id, { ...bounds, signal }))),
    );
    await printOne(terminal, options.output, { state, ...status, restores: restores.filter(Boolean) }, () => [
      ...(status ? formatStatus(status, text) : []),
      ...restoreIds.flatMap((id, index) => formatRestore(id, restores[index])),
    ]);
    if (status === undefined) return;
    if (needsAttention || state === 'unrestored')
      throw new Unhealthy(`the backup is ${text}`, adviceFor(state, status));
  });
}

const restoreAdvice = 'fleetmq backup restore, or fleetmq backup resume if this cluster does not replace that one';

function adviceFor(state: string, { isHeld, problem, expiryProblem, coordinatorId }: BackupStatus): string {
  if (state === 'unrestored') return restoreAdvice;
  if (state === 'blocked')
    return 'put the objects back and run the restore again, or run it with --partial to skip them';
  if (isHeld) return 'fleetmq backup list to see what the store has';
  if (state === 'failing' && problem === undefined && expiryProblem !== undefined)
    return 'do what the message says, and deleting resumes within an hour';
  return `correct the cause, and the backup resumes automatically; see the log of broker ${coordinatorId}`;
}

function formatStatus(status: BackupStatus, health: string): Block[] {
  const { url, backupTimeMs, lagMs, intervalMs, retentionMs, laggingPartitions, laggingPartitionCount } = status;
  const facts = {
    state: health,
    url,
    'backup time': backupTimeMs === undefined ? 'none yet' : formatTime(backupTimeMs),
    lag: `${formatDuration(lagMs)} (uploads every ${formatDuration(intervalMs)})`,
    retention: formatDuration(retentionMs),
    coordinator: `broker ${status.coordinatorId}`,
    ...(status.excludedTopics && { 'left out': `${listOf(status.excludedTopics)} (backup.enable=false)` }),
    ...(status.unrestored && { 'next step': restoreAdvice }),
    ...(status.sharesDisk && { warning: 'the store is on the same file system as the data: is its disk mounted?' }),
  };
  const shown = laggingPartitionCount > laggingPartitions.length ? `, including these ${laggingPartitions.length}` : '';
  return [
    ...Object.entries(facts).map(([name, value]) => `${name.padEnd(12)} ${value}`),
    ...problemBlocks(`${countOf(laggingPartitionCount, 'lagging partition')}${shown}:`, laggingPartitions),
  ];
}

function formatRestore(id: string, progress: RestoreProgress | undefined): string[] {
  if (progress === undefined) return ['', `restore ${id} is unfinished`];
  const { plan, state, isOpen, restoredOffsets, totalOffsets, retrying } = progress;
  const topics = listOf(plan.topics.map(({ name }) => name));
  return [
    '',
    `restore ${id} is ${state}: ${restoredOffsets} of ${countOf(totalOffsets, 'offset')} of ${topics}`,
    ...(isOpen ? ['  the topics are open, but some of their old records have not been copied yet'] : []),
    ...(retrying === undefined ? [] : [`  retrying: ${retrying}`]),
    `  to attach: ${attachCommand(plan)}`,
  ];
}

const topicColumns: Column<BackupTopic>[] = [
  { title: 'TOPIC', value: ({ name }) => name },
  { title: 'PARTITIONS', value: ({ partitionCount }) => partitionCount, align: 'right' },
  { title: 'OFFSETS', value: ({ offsetCount }) => offsetCount, align: 'right' },
  { title: 'DELETED AFTER', value: ({ deletedTimeMs: ms }) => (ms === undefined ? '-' : formatTime(ms)) },
];

export async function listBackups(terminal: Terminal, options: CommonOptions): Promise<void> {
  const clusters = await withBackup(terminal, options, {}, ({ backup, bounds }) => backup.list(bounds));
  if (options.output !== 'table') await printRows(terminal, options.output, clusters, []);
  else if (clusters.length === 0) await say(terminal, options, 'the store has no backups yet');
  else await printOne(terminal, 'table', clusters, () => clusters.flatMap(formatBackup).slice(1));
}

function formatBackup(backup: ClusterBackup): Block[] {
  const { topics, problem } = backup;
  const head = ['', `cluster ${formatCluster(backup)}: ${formatSpan(backup)}`];
  if (problem !== undefined) return [...head, `its topics cannot be listed: ${problem}`];
  return [...head, topics.length === 0 ? 'no topics' : table(topics, topicColumns)];
}

export async function verifyBackup(
  terminal: Terminal,
  options: CommonOptions & { readonly cluster?: string },
): Promise<void> {
  const result = await withBackup(terminal, options, choiceAdvice, async ({ backup, bounds }) => {
    const bar = await startProgress(terminal, options, 1);
    const onProgress = (now: VerifyProgress): void => {
      const bytes = `${formatBytes(now.checkedBytes)} of ${formatBytes(now.totalBytes)}`;
      bar.update(now.checkedBytes / (now.totalBytes || 1), `${bytes}, ${countOf(now.problems.length, 'problem')}`);
    };
    return await backup.verify({ ...bounds, clusterId: options.cluster, onProgress }).finally(() => bar.stop());
  });
  const { clusterId, checkedObjects, checkedBytes, problems } = result;
  const isIntact = problems.length === 0;
  const checked = `checked ${countOf(checkedObjects, 'object')} (${formatBytes(checkedBytes)})`;
  await printOne(terminal, options.output, { intact: isIntact, ...result }, () => [
    `the backup of cluster ${clusterId} is ${isIntact ? 'intact' : 'not intact'}: ${checked}`,
    ...problemBlocks('Missing or corrupt:', problems),
  ]);
  if (isIntact) return;
  throw new CommandError({
    exitCode: exitCode.failed,
    code: 'BACKUP_CORRUPT',
    message: `the backup has ${countOf(problems.length, 'problem')}`,
    advice:
      'a cluster now uploads again what its own backup lacks; for tiered records, other times and other clusters, put the objects back or restore with --partial',
  });
}

export function syncBackup(terminal: Terminal, options: CommonOptions): Promise<void> {
  return waitForBackup(terminal, options, 'sync');
}

export async function resumeBackup(
  terminal: Terminal,
  options: DestructiveOptions & { readonly reclaim?: boolean },
): Promise<void> {
  const [status, clusters] = await withBackup(terminal, options, {}, ({ backup, bounds }) =>
    Promise.all([backup.status(bounds), backup.list(bounds)]),
  );
  if (status === undefined) throw backupIsOff();
  const { isHeld, problem, unrestored, expiryProblem, retentionMs } = status;
  const { reclaim = false } = options;
  if (expiryProblem !== undefined && !reclaim)
    await say(terminal, options, `expired objects are not being deleted: ${expiryProblem}`);
  const isWaiting = isHeld || unrestored !== undefined;
  if (!isWaiting && !reclaim) {
    await say(terminal, options, 'the backup is not waiting for a decision, so nothing was changed');
    if (problem !== undefined) await waitForBackup(terminal, options, 'sync');
    return;
  }
  if (isHeld) await say(terminal, options, `the backup has stopped because ${problem}`);
  const latestMs = clusters.find(({ isOwn }) => isOwn)?.latestTimeMs;
  const replacement =
    latestMs === undefined
      ? `start a new backup in ${status.url}`
      : `make this cluster's data the backup's newest state. What the backup has now can then be restored only with --at ${formatTime(latestMs)}, for up to ${formatDuration(retentionMs)}`;
  const decision = isHeld ? replacement : `stop reporting this backup, which stays in the store: ${unrestored}`;
  const deletion = `let this cluster delete whatever it no longer needs in ${status.url}, even the only copy of records that a clone or its original still has`;
  const action = [reclaim && deletion, isWaiting && decision].filter(Boolean).join(', and ');
  if (await confirm(terminal, options, { action, plain: { problem, unrestored } }))
    await waitForBackup(terminal, options, 'resume', { reclaim });
}

async function waitForBackup(
  terminal: Terminal,
  options: CommonOptions,
  method: 'sync' | 'resume',
  request: { readonly reclaim?: boolean } = {},
): Promise<void> {
  const advice = { TIMEOUT: 'fleetmq backup status to see what is lagging, or a longer --timeout' };
  const backupTimeMs = await withBackup(terminal, options, advice, async ({ backup, bounds }) => {
    using _ = sayWhenIdle(terminal, options, () => 'waiting for the backup; fleetmq backup status shows what it lacks');
    return await backup[method]({ ...bounds, ...request });
  });
  await printOne(terminal, options.output, { backupTimeMs }, () => [
    `the backup has everything that was committed before ${formatTime(backupTimeMs)}`,
  ]);
}
