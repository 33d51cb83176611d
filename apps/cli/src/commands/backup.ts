/** `fleetmq backup status`, `list`, `verify` and `sync`. */
import type { BackupStatus, BackupTopic, ClusterBackup, RestoreProgress, VerifyProgress } from '@fleetmq/client';
import { backupHealthOf, formatDuration } from '@fleetmq/client/formats';
import { CommandError, exitCode, Unhealthy } from '../failure.ts';
import { say, sayWhenIdle } from '../output/notices.ts';
import { type Block, type Column, printOne, printRows, table } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { countOf, formatBytes, listOf } from '../output/words.ts';
import { type CommonOptions, ifAvailable, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { attachCommand, backupIsOff, choiceAdvice, formatTime, problemBlocks, withBackup } from './backup-shared.ts';

export async function showStatus(terminal: Terminal, options: CommonOptions): Promise<void> {
  await withClient(terminal, options, async ({ admin: { backup } }) => {
    const signal = terminal.interrupted;
    const status = await backup.status({ signal });
    const { state, needsAttention, text } = backupHealthOf(status);
    if (status === undefined) {
      await printOne(terminal, options.output, { state });
      throw backupIsOff();
    }
    // A restore's progress needs more permissions than the status does, and a store that works.
    const restores = await Promise.all(
      status.restoreIds.map((id) => ifAvailable(options, (bounds) => backup.progress(id, { ...bounds, signal }))),
    );
    await printOne(terminal, options.output, { state, ...status, restores: restores.filter(Boolean) }, () => [
      ...formatStatus(status, text),
      ...status.restoreIds.flatMap((id, index) => formatRestore(id, restores[index])),
    ]);
    if (!needsAttention) return;
    const advice =
      state === 'blocked'
        ? 'put the objects back and run the restore again, or run it with --partial to skip them'
        : `correct the cause, and the backup resumes automatically; see the log of broker ${status.coordinatorId}`;
    throw new Unhealthy(`the backup is ${text}`, advice);
  });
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
  };
  const shown = laggingPartitionCount > laggingPartitions.length ? `, including these ${laggingPartitions.length}` : '';
  return [
    ...Object.entries(facts).map(([name, value]) => `${name.padEnd(12)} ${value}`),
    ...problemBlocks(`${countOf(laggingPartitionCount, 'lagging partition')}${shown}:`, laggingPartitions),
  ];
}

function formatRestore(id: string, progress: RestoreProgress | undefined): string[] {
  if (progress === undefined) return ['', `restore ${id} is unfinished`];
  const { plan, state, restoredOffsets, totalOffsets, retrying } = progress;
  const topics = listOf(plan.topics.map(({ name }) => name));
  return [
    '',
    `restore ${id} is ${state}: ${restoredOffsets} of ${countOf(totalOffsets, 'offset')} of ${topics}`,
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
  else await printOne(terminal, 'table', clusters, () => clusters.flatMap(formatCluster).slice(1));
}

function formatCluster({ clusterId, isOwn, earliestTimeMs, latestTimeMs, topics, problem }: ClusterBackup): Block[] {
  const span =
    latestTimeMs === undefined
      ? `begun at ${formatTime(earliestTimeMs)}, but never complete`
      : `restorable from ${formatTime(earliestTimeMs)} to ${formatTime(latestTimeMs)}`;
  const head = ['', `cluster ${clusterId}${isOwn ? ' (this cluster)' : ''}: ${span}`];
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
      'a cluster now uploads again what its own backup lacks; for other times and clusters, put the objects back or restore with --partial',
  });
}

export async function syncBackup(terminal: Terminal, options: CommonOptions): Promise<void> {
  const advice = { TIMEOUT: 'fleetmq backup status to see what is lagging, or a longer --timeout' };
  const backupTimeMs = await withBackup(terminal, options, advice, async ({ backup, bounds }) => {
    using _ = sayWhenIdle(terminal, options, () => 'waiting for the backup; fleetmq backup status shows what it lacks');
    return await backup.sync(bounds);
  });
  await printOne(terminal, options.output, { backupTimeMs }, () => [
    `the backup has everything that was committed before ${formatTime(backupTimeMs)}`,
  ]);
}
