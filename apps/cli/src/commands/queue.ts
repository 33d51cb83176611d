/** The `fleetmq queue` commands that concern a whole queue. `queue-jobs.ts` has those about its jobs. */
import type { Client, ConfigureQueueOptions, QueueDescription, QueueListing, RateLimit } from '@fleetmq/client';
import {
  describeChanged,
  describeDuplicates,
  describeShortenedTimes,
  formatBytes,
  formatDuration,
  formatRateLimit,
  queueStateOf,
} from '@fleetmq/client/formats';
import { TopicMetadataSchema } from '@fleetmq/gen/common/metadata';
import { type SettingWithOption, settingsWithOptions } from '@fleetmq/metadata/queue-options';
import { isDomainError } from '@fleetmq/shared';
import { Option } from 'commander';
import type { Pair } from '../arguments/parse.ts';
import { defaultTextOf } from '../arguments/queue-settings.ts';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { CommandError, describeFailure, exitCode } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import { say } from '../output/notices.ts';
import { type Block, type Column, plainOf, printOne, printRows, table } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import { type CommonOptions, ifAvailable, sayDone, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { confirmDeletion } from './topic-delete.ts';

/** Like `withClient`. The usual advice for a missing topic would create one that is not a queue. */
export async function withQueue(
  terminal: Terminal,
  options: CommonOptions,
  name: string,
  use: (client: Client) => Promise<unknown>,
): Promise<void> {
  try {
    await withClient(terminal, options, use);
  } catch (error) {
    if (!isDomainError(error) || error.code !== 'TOPIC_NOT_FOUND') throw error;
    const advice = `fleetmq queue list, or fleetmq queue create ${shellWord(name)}`;
    throw new CommandError({ ...describeFailure(error), message: `there is no queue ${name}`, advice });
  }
}

export function jobsFailure(code: string, name: string, message: string): CommandError {
  return new CommandError({
    exitCode: exitCode.failed,
    code,
    message,
    advice: `fleetmq queue jobs ${shellWord(name)}`,
  });
}

interface SettingOptions extends CommonOptions {
  readonly config?: readonly Pair[];
  /** The flags of the settings, which `parseSetting` has converted to the client's values. */
  readonly [flag: string]: unknown;
}

/** Holds only the settings that were given. */
function settingsIn(options: SettingOptions): ConfigureQueueOptions {
  const settings: Record<string, unknown> = {};
  for (const { option } of settingsWithOptions) {
    const value = options[new Option(option.flag).attributeName()];
    if (value !== undefined) settings[option.name] = value;
  }
  return { ...settings, ...(options.config && { config: Object.fromEntries(options.config) }) };
}

interface CreateOptions extends SettingOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly ifNotExists?: boolean;
}

export async function createQueue(terminal: Terminal, name: string, options: CreateOptions): Promise<void> {
  const { partitions, replicationFactor, ifNotExists = false } = options;
  const wanted = {
    ...settingsIn(options),
    ...(partitions !== undefined && { partitions }),
    ...(replicationFactor !== undefined && { replicationFactor }),
  };
  await withClient(terminal, options, async ({ admin }) => {
    const topic = await admin.queues.create(name, wanted).catch(async (error: unknown) => {
      if (!ifNotExists || !isDomainError(error) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error;
      const existing = await admin.queues.create(name, { ...wanted, ifNotExists });
      await say(terminal, options, `queue ${name} already exists; its partitions and settings were not changed`);
      return existing;
    });
    const replicas = topic.partitions[0]?.replicas.length ?? 0;
    await printOne(terminal, options.output, plainOf(TopicMetadataSchema, topic), () => [
      `queue ${name}: ${countOf(topic.partitions.length, 'partition')}, ${countOf(replicas, 'replica')} each`,
    ]);
  });
}

const age = (ms: number | undefined): string => (ms === undefined ? '-' : formatDuration(ms));

function countColumn(title: string, pick: (queue: QueueDescription) => string | number): Column<QueueListing> {
  return { title, align: 'right', value: (queue) => (queue.error === undefined ? pick(queue) : '?') };
}

const countColumns = [
  countColumn('WAITING', ({ waiting }) => waiting),
  countColumn('DELAYED', ({ delayed }) => delayed),
  countColumn('RUNNING', ({ running }) => running),
  countColumn('DEAD', ({ dead }) => dead),
  countColumn('OLDEST', ({ oldestAgeMs }) => age(oldestAgeMs)),
  countColumn('WORKERS', ({ workers }) => workers),
];

export async function listQueues(terminal: Terminal, options: CommonOptions): Promise<void> {
  const queues = await withClient(terminal, options, ({ admin }) => admin.queues.list());
  const columns: Column<QueueListing>[] = [
    { title: 'QUEUE', value: ({ name }) => name },
    ...countColumns,
    { title: 'STATE', value: queueStateOf },
  ];
  await printRows(terminal, options.output, queues, columns, (queue) =>
    queue.error ? { name: queue.name, error: { code: queue.error.code, message: queue.error.message } } : queue,
  );
  for (const queue of queues) {
    const problem = queue.error === undefined ? queue.problem : queue.error.message;
    if (problem !== undefined) await say(terminal, options, `${queue.name}: ${problem}`);
  }
}

/** `value` is undefined if the setting is not in use. */
function formatSetting(setting: SettingWithOption, value: unknown): string {
  if (value === undefined) return defaultTextOf(setting);
  if (setting.option.per !== undefined) return formatRateLimit(value as RateLimit);
  if (setting.kind === 'duration') return formatDuration(Number(value));
  return setting.kind === 'size' ? formatBytes(Number(value)) : String(value);
}

/** The settings have the names of their flags. */
function settingsTable({ settings }: QueueDescription): Block {
  const values: Readonly<Record<string, unknown>> = settings;
  const rows = settingsWithOptions.map(
    (setting): Pair => [setting.option.flag.slice('--'.length), formatSetting(setting, values[setting.option.name])],
  );
  return table(rows, [
    { title: 'SETTING', value: ([name]) => name },
    { title: 'VALUE', value: ([, value]) => value },
  ]);
}

function throughputLine(throughput: NonNullable<QueueDescription['throughput']>): string {
  const { completed, completedPerSecond, failedPerSecond } = throughput;
  const rates = `${completedPerSecond.toFixed(2)} completed/s, ${failedPerSecond.toFixed(2)} failed/s`;
  return `${countOf(completed, 'job')} completed; in the last minute ${rates}`;
}

function holdLine(name: string, untilMs: number): string {
  const advice = `see fleetmq queue jobs ${shellWord(name)} --state delayed`;
  return `a postponed job holds the queue until ${new Date(untilMs).toISOString()}: ${advice}`;
}

export async function describeQueue(terminal: Terminal, name: string, options: CommonOptions): Promise<void> {
  await withQueue(terminal, options, name, async ({ admin }) => {
    const queue = await admin.queues.describe(name);
    const { partitions, coordinatorId, problem, heldUntilMs, unread, schedules, throughput } = queue;
    const duplicates = describeDuplicates(queue);
    await printOne(terminal, options.output, queue, () => [
      `queue ${name}  ${queueStateOf(queue)}  ${countOf(partitions, 'partition')}  coordinator ${coordinatorId}`,
      ...(problem === undefined ? [] : [`problem: ${problem}`]),
      ...describeShortenedTimes(queue).map((text) => `problem: ${text}`),
      ...(heldUntilMs === undefined ? [] : [holdLine(name, heldUntilMs)]),
      ...(schedules === 0 ? [] : [`${countOf(schedules, 'schedule')}: see fleetmq queue schedules ${shellWord(name)}`]),
      '',
      table([queue], [...countColumns, countColumn('LONGEST WAIT', ({ longestWaitMs }) => age(longestWaitMs))]),
      ...(unread === 0 ? [] : [`WAITING includes ${countOf(unread, 'record')} that the coordinator has not read yet`]),
      ...(throughput === undefined ? [] : [throughputLine(throughput)]),
      ...(duplicates === undefined ? [] : [duplicates]),
      '',
      settingsTable(queue),
    ]);
  });
}

/** Prints the queue's settings, after the change if there is one. */
export async function configureQueue(terminal: Terminal, name: string, options: SettingOptions): Promise<void> {
  const settings = settingsIn(options);
  await withQueue(terminal, options, name, async ({ admin }) => {
    if (Object.keys(settings).length > 0) await admin.queues.configure(name, settings);
    const queue = await admin.queues.describe(name);
    await printOne(terminal, options.output, queue.settings, () => [settingsTable(queue)]);
  });
}

export async function pauseQueue(terminal: Terminal, name: string, options: CommonOptions): Promise<void> {
  await withQueue(terminal, options, name, ({ admin }) => admin.queues.pause(name));
  await sayDone(terminal, options, `paused queue ${name}`, { queue: name, paused: true });
}

export async function resumeQueue(terminal: Terminal, name: string, options: CommonOptions): Promise<void> {
  await withQueue(terminal, options, name, ({ admin }) => admin.queues.resume(name));
  await sayDone(terminal, options, `resumed queue ${name}`, { queue: name, paused: false });
}

export async function drainQueue(
  terminal: Terminal,
  name: string,
  options: DestructiveOptions & { readonly delayed?: boolean },
): Promise<void> {
  const { delayed = false } = options;
  const what = `the waiting${delayed ? ' and delayed' : ''} jobs of queue ${name}`;
  requireConfirmable(terminal, options, `remove ${what}`);
  await withQueue(terminal, options, name, async ({ admin }) => {
    const queue = await admin.queues.describe(name);
    const jobs = { waiting: queue.waiting, ...(delayed && { delayed: queue.delayed }) };
    const plan = { action: `permanently remove ${what} (${contentsOf(jobs, 'none')})`, plain: { queue: name, jobs } };
    if (!(await confirm(terminal, options, plan))) return;
    const drained = await admin.queues.drain(name, { delayed, signal: terminal.interrupted });
    const text = `removed ${describeChanged(drained, 'the jobs')} from queue ${name}`;
    await sayDone(terminal, options, text, { queue: name, ...drained });
  });
}

export async function purgeQueue(terminal: Terminal, name: string, options: DestructiveOptions): Promise<void> {
  requireConfirmable(terminal, options, `remove all jobs of queue ${name}`);
  await withQueue(terminal, options, name, async (client) => {
    const { jobs, contents } = await countJobs(client, name, options);
    const what = `all jobs of queue ${name} (${contents})`;
    const plan = { action: `permanently remove ${what}`, plain: { queue: name, purged: false, jobs } };
    if (!(await confirm(terminal, options, plan))) return;
    await client.admin.queues.purge(name);
    await sayDone(terminal, options, `removed ${what}`, { queue: name, purged: true, jobs });
  });
}

export async function deleteQueue(terminal: Terminal, name: string, options: DestructiveOptions): Promise<void> {
  requireConfirmable(terminal, options, `delete queue ${name}`);
  await withQueue(terminal, options, name, async (client) => {
    const { jobs, contents } = await countJobs(client, name, options);
    const what = `queue ${name} (${contents})`;
    if (!(await confirmDeletion(terminal, options, client.admin, what, { queue: name, deleted: false, jobs }))) return;
    await client.admin.queues.delete(name);
    await sayDone(terminal, options, `deleted ${what}`, { queue: name, deleted: true });
  });
}

/** A queue whose coordinator is down can still be emptied and deleted. */
async function countJobs(
  { admin }: Client,
  name: string,
  options: CommonOptions,
): Promise<{ jobs?: object; contents: string }> {
  const queue = await ifAvailable(
    options,
    (bounds) => admin.queues.describe(name, bounds),
    (error) => {
      if (!error.retriable) throw error;
    },
  );
  if (queue === undefined) return { contents: 'an unknown number of jobs' };
  const { waiting, delayed, running, dead } = queue;
  const jobs = { waiting, delayed, running, dead };
  return { jobs, contents: contentsOf(jobs, 'empty') };
}

function contentsOf(jobs: Readonly<Record<string, number>>, none: string): string {
  const counts = Object.entries(jobs).flatMap(([state, count]) => (count === 0 ? [] : `${count} ${state}`));
  return counts.join(', ') || none;
}
