/**
 * `fleetmq backup restore`. The restore runs in the cluster, and this command only starts and watches it. If an unfinished
 * restore already has the requested topics, the command attaches to it instead of planning another.
 */
import type { RestoredTopic, RestorePlan, RestoreProgress } from '@fleetmq/client';
import { isDomainError } from '@fleetmq/shared';
import type { Pair } from '../arguments/parse.ts';
import { confirm, type DestructiveOptions } from '../confirm.ts';
import { Cancelled, CommandError, describeFailure, exitCode, UsageError } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import { say, sayWhenIdle } from '../output/notices.ts';
import { type Block, type Column, printOne, table } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { countOf, listOf } from '../output/words.ts';
import type { Terminal } from '../terminal.ts';
import { limitWait, type Wait } from '../wait-limit.ts';
import {
  type Advice,
  type BackupSession,
  choiceAdvice,
  formatCluster,
  formatSpan,
  formatTime,
  problemBlocks,
  withBackup,
} from './backup-shared.ts';

interface RestoreOptions extends DestructiveOptions {
  readonly topic?: string;
  readonly as?: string;
  readonly at?: Date;
  readonly cluster?: string;
  readonly replicationFactor?: number;
  readonly config?: readonly Pair[];
  readonly partial?: boolean;
  readonly confirmOpen?: boolean;
}

export async function restore(terminal: Terminal, options: RestoreOptions): Promise<void> {
  await withBackup(terminal, options, adviceFor(options), async (session) => {
    const unfinished = await findUnfinished(session, options);
    const plan = unfinished?.plan ?? (await createPlan(terminal, options, session));
    if (unfinished !== undefined) {
      assertSameRestore(plan, options);
      await say(
        terminal,
        options,
        `attaching to unfinished restore ${plan.restoreId}, which keeps its time and settings`,
      );
    }
    if (options.output === 'table') await printOne(terminal, 'table', plan, () => formatPlan(plan));
    else for (const note of plan.notes) await say(terminal, options, note);

    if (unfinished === undefined && plan.problems.length > 0 && options.partial !== true) {
      await printOne(terminal, options.output, plan);
      throw incomplete(
        `the backup has ${countOf(plan.problems.length, 'problem')}, so nothing was restored`,
        'put any missing objects back and run this again, add --partial to restore the rest, or choose an earlier time with --at',
      );
    }
    // Attaching needs no confirmation, unless it gives up records.
    const yes = options.yes === true || (unfinished !== undefined && options.partial !== true);
    const skipping = options.partial === true ? ', and skip the records that are missing or corrupt' : '';
    const action = `${unfinished === undefined ? 'restore' : 'continue restoring'} ${subjectOf(plan)}${skipping}`;
    if (!(await confirm(terminal, { ...options, yes }, { action, plain: plan }))) return;
    const progress = await limitWait(terminal, options, (wait) => watch(wait, options, session, plan));
    await report(terminal, options, progress);
  });
}

function adviceFor({ topic }: RestoreOptions): Advice {
  const otherName =
    topic === undefined ? '--topic NAME to restore one topic' : '--as NAME to restore under another name';
  return {
    ...choiceAdvice,
    TOPIC_ALREADY_EXISTS: `if you have started this restore before, it is done and needs nothing more; otherwise add ${otherName}`,
    BACKUP_CORRUPT: 'put the object back and run this again, or choose an earlier time with --at',
  };
}

async function findUnfinished(
  session: BackupSession,
  { topic, as = topic }: RestoreOptions,
): Promise<RestoreProgress | undefined> {
  for (const id of session.restoreIds) {
    const progress = await session.backup.progress(id, session.bounds);
    const isMatch =
      topic === undefined
        ? progress.plan.isWholeCluster
        : progress.plan.topics.some(({ name, sourceName }) => sourceName === topic && name === as);
    if (isMatch && progress.state !== 'inactive') return progress;
  }
  return undefined;
}

/** A later `--at` can be the same request, because an age such as `-1h` advances and a plan ends where its backup does. */
function assertSameRestore(plan: RestorePlan, { at, cluster, replicationFactor }: RestoreOptions): void {
  const differences = {
    '--at': at !== undefined && at.getTime() < plan.timeMs,
    '--cluster': cluster !== undefined && cluster !== plan.clusterId && cluster !== plan.source?.name,
    '--replication-factor':
      replicationFactor !== undefined && plan.topics.some((each) => each.replicationFactor !== replicationFactor),
  };
  const [option] = Object.entries(differences).find(([, differs]) => differs) ?? [];
  if (option === undefined) return;
  throw new UsageError(
    `an unfinished restore of ${subjectOf(plan)} does not match ${option}`,
    `drop ${option} to attach to it, or first cancel it with ${cancellationOf(plan)}`,
  );
}

async function createPlan(
  terminal: Terminal,
  options: RestoreOptions,
  { backup, bounds }: BackupSession,
): Promise<RestorePlan> {
  const { topic, as, at, cluster: clusterId, replicationFactor, config = [] } = options;
  using _ = sayWhenIdle(terminal, options, () => 'reading the backup to plan the restore');
  return await backup.plan({
    topic,
    as,
    at,
    clusterId,
    replicationFactor,
    config: Object.fromEntries(config),
    confirmOpen: options.confirmOpen,
    ...bounds,
  });
}

const topicColumns: Column<RestoredTopic>[] = [
  { title: 'TOPIC', value: ({ name, sourceName }) => (name === sourceName ? name : `${name} (from ${sourceName})`) },
  { title: 'PARTITIONS', value: ({ partitionCount }) => partitionCount, align: 'right' },
  { title: 'REPLICAS', value: ({ replicationFactor }) => replicationFactor, align: 'right' },
  { title: 'OFFSETS', value: ({ offsetCount }) => offsetCount, align: 'right' },
];

function formatPlan(plan: RestorePlan): Block[] {
  const { clusterId, source, timeMs, topics, groupCount, userCount, aclCount, quotaCount, notes, problems } = plan;
  const counts = { topic: topics.length, group: groupCount, user: userCount, ACL: aclCount, quota: quotaCount };
  const contents = Object.entries(counts).map(([noun, count]) => countOf(count, noun));
  const hint = 'Notes (--at TIME chooses a time, and --config NAME=VALUE a setting):';
  return [
    `from cluster  ${formatCluster(source ?? { clusterId })}`,
    ...(source ? [`its backup    ${formatSpan(source)}`] : []),
    `as of         ${formatTime(timeMs)}`,
    `contents      ${contents.join(', ')}`,
    ...(topics.length > 0 ? ['', table(topics, topicColumns)] : []),
    ...(notes.length > 0 ? ['', hint, ...notes.map((note) => `  ${note}`)] : []),
    ...problemBlocks('Missing from the backup:', problems),
    '',
  ];
}

/** Starts or resumes the restore, and returns its progress once it is no longer running. */
async function watch(
  { terminal, noteProgress }: Wait,
  options: RestoreOptions,
  { backup, bounds }: BackupSession,
  plan: RestorePlan,
): Promise<RestoreProgress> {
  const bar = await startProgress(terminal, options, 1);
  let hasStarted = false;
  let wasOpen = false;
  let lastRetried: string | undefined;
  const onProgress = ({ state, isOpen = false, restoredOffsets, totalOffsets, retrying }: RestoreProgress): void => {
    noteProgress(`${isOpen} ${restoredOffsets}`);
    if (!hasStarted && state === 'running')
      bar.say(`restore ${plan.restoreId} runs in the cluster; Ctrl-C only stops watching it`);
    if (isOpen && !wasOpen && state === 'running')
      bar.say('the topics are open; their old records are read from the backup until they have been copied');
    [hasStarted, wasOpen] = [true, isOpen];
    if (retrying !== undefined && retrying !== lastRetried) bar.say(`retrying: ${retrying}`);
    lastRetried = retrying ?? lastRetried;
    bar.update(restoredOffsets / (totalOffsets || 1), `${restoredOffsets} of ${countOf(totalOffsets, 'offset')}`);
  };
  try {
    const signal = terminal.interrupted;
    return await backup.restore(plan.restoreId, { ...bounds, signal, partial: options.partial, onProgress });
  } catch (error) {
    const outlook = `the restore ${hasStarted ? 'continues' : 'may have started'} in the cluster`;
    const advice = `run the same command again to attach to it, or cancel it with ${cancellationOf(plan)}`;
    if (terminal.interrupted.aborted) throw new Cancelled(`stopped watching, but ${outlook}`, advice);
    if (!isDomainError(error) || !(hasStarted || error.outcomeUnknown)) throw error;
    throw new CommandError({ ...describeFailure(error), message: `${error.message}; ${outlook}`, advice });
  } finally {
    bar.stop();
  }
}

async function report(terminal: Terminal, options: RestoreOptions, progress: RestoreProgress): Promise<void> {
  const { plan, state, isOpen, problems } = progress;
  const gaps = problems.length + plan.problems.length > 0 ? ', without what was missing or corrupt' : '';
  await printOne(terminal, options.output, progress, () =>
    state === 'done'
      ? [`restored ${subjectOf(plan)}${gaps}`, ...problemBlocks('Skipped:', problems)]
      : problemBlocks('Missing or corrupt:', problems).slice(1),
  );
  if (state === 'inactive') throw new Cancelled('the restore was cancelled, because its topics were deleted');
  if (state !== 'blocked') return;
  const effect = isOpen
    ? 'so it still needs the backup; its topics are open, but those records cannot be read'
    : 'and its topics cannot be used until it finishes';
  throw incomplete(
    `the restore is blocked by ${countOf(problems.length, 'problem')}, ${effect}`,
    `put the objects back and run this again, or add --partial to skip them; for an earlier --at, first cancel the restore with ${cancellationOf(plan)}`,
  );
}

function incomplete(message: string, advice: string): CommandError {
  return new CommandError({ exitCode: exitCode.failed, code: 'BACKUP_CORRUPT', message, advice });
}

/** `topic orders as of TIME` or `3 topics as of TIME`. */
function subjectOf({ topics, timeMs }: RestorePlan): string {
  const what = topics.length === 1 ? `topic ${topics[0]?.name}` : countOf(topics.length, 'topic');
  return `${what} as of ${formatTime(timeMs)}`;
}

function cancellationOf({ topics }: RestorePlan): string {
  const names = listOf(topics.map(({ name }) => shellWord(name)));
  return topics.length === 1 ? `fleetmq topic delete ${names}` : `fleetmq topic delete for each of ${names}`;
}
