/** `fleetmq group list | describe | seek | delete`. */
import type { Client, CommitResult, GroupDescription, PartitionRef } from '@fleetmq/client';
import type { GroupLag, GroupMember, GroupSummary } from '@fleetmq/gen/client/consumer';
import { errorName, formatTopicPartition, isDomainError } from '@fleetmq/shared';
import { Unhealthy } from '../failure.ts';
import { type Position, UsageError } from '../parse.ts';
import { type Column, formatTable, plainOf, printOne, printRows } from '../print.ts';
import { type CommonOptions, confirm, listFormats, outputOf, sayDone, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { pause } from '../watching.ts';

export interface ListGroupsOptions extends CommonOptions {
  readonly prefix?: string;
}

const groupColumns: Column<GroupSummary>[] = [
  { title: 'GROUP', value: ({ groupId }) => groupId },
  { title: 'STATE', value: ({ state }) => state },
  { title: 'MEMBERS', value: ({ memberCount }) => memberCount, align: 'right' },
];

export async function listGroups(terminal: Terminal, options: ListGroupsOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { GroupSummarySchema } = await import('@fleetmq/gen/client/consumer');
  await withClient(terminal, options, async ({ admin }) => {
    const groups = await admin.groups.list({ prefix: options.prefix ?? '' });
    await printRows(terminal, format, groups, groupColumns, (group) => plainOf(GroupSummarySchema, group));
  });
}

export interface DescribeGroupOptions extends CommonOptions {
  readonly watch?: boolean;
  readonly interval: number;
}

/** How far a group has come in one partition. */
interface Progress extends PartitionRef {
  /** Undefined: the group has no offset of it, and where it begins is up to its reader. */
  readonly committed: bigint | undefined;
  /** End of what can be read, or why it is not known. */
  readonly end: bigint | string;
}

const progressColumns: Column<Progress>[] = [
  { title: 'TOPIC', value: ({ topic }) => topic },
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'COMMITTED', value: ({ committed }) => committed ?? '-', align: 'right' },
  { title: 'END', value: ({ end }) => end, align: 'right' },
  { title: 'LAG', value: (each) => lagOf(each) ?? (each.committed === undefined ? '-' : '?'), align: 'right' },
];

const memberColumns: Column<GroupMember>[] = [
  { title: 'MEMBER', value: ({ memberId }) => memberId },
  { title: 'INSTANCE', value: ({ instanceId }) => instanceId },
  { title: 'CLIENT', value: ({ clientId }) => clientId },
  { title: 'PARTITIONS', value: ({ assignment }) => partitionsOf(assignment) },
];

/** A watch in JSON is one document per look, and so the same as NDJSON. */
export async function describeGroup(terminal: Terminal, id: string, options: DescribeGroupOptions): Promise<void> {
  const asked = outputOf(options, listFormats, 'table');
  const format = options.watch === true && asked === 'json' ? 'ndjson' : asked;
  const { DescribeGroupResponseSchema } = await import('@fleetmq/gen/client/consumer');
  const { create } = await import('@bufbuild/protobuf');
  await withClient(terminal, options, async ({ admin }) => {
    do {
      const described = await admin.groups.describe(id);
      const { group, members, lags } = described;
      const message = create(DescribeGroupResponseSchema, { group, members: [...members], lags: [...lags] });
      const withoutOffset = await findWithoutOffset(admin, described);
      const plain = { ...(plainOf(DescribeGroupResponseSchema, message) as object), withoutOffset };
      await printOne(terminal, format, plain, () => formatGroup(terminal, described, withoutOffset));
    } while (options.watch === true && (await pause(options.interval, terminal.interrupted)));
  });
}

interface WithoutOffset extends PartitionRef {
  /** Undefined: nobody can say it now. */
  readonly highWatermark: bigint | undefined;
}

const endsWithinMs = 2_000;

/** Partitions that members have, and the group has committed nothing in. */
async function findWithoutOffset(
  admin: Client['admin'],
  { members, lags }: GroupDescription,
): Promise<readonly WithoutOffset[]> {
  const keyOf = ({ topic, partition }: PartitionRef): string => formatTopicPartition(topic, partition);
  const known = new Set(lags.flatMap(({ topicPartition }) => (topicPartition ? [keyOf(topicPartition)] : [])));
  const found = members.flatMap(({ assignment }) => assignment.filter((each) => !known.has(keyOf(each))));
  try {
    const ends = await admin.listOffsets(found, 'latest', { timeoutMs: endsWithinMs });
    return ends.map(({ topic, partition, offset }) => ({ topic, partition, highWatermark: BigInt(offset) }));
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return found.map(({ topic, partition }) => ({ topic, partition, highWatermark: undefined }));
  }
}

async function formatGroup(
  terminal: Terminal,
  { group, members, lags }: GroupDescription,
  withoutOffset: readonly WithoutOffset[],
): Promise<string> {
  const all = [
    ...lags.map(progressOf),
    ...withoutOffset.map(({ highWatermark, ...place }) => ({
      ...place,
      committed: undefined,
      end: highWatermark ?? '?',
    })),
  ];
  const known = all.map(lagOf).filter((lag) => lag !== undefined);
  const total = known.reduce((sum, lag) => sum + lag, 0n);
  const more = known.length === all.length ? '' : ' and more';
  const lag = known.length === 0 && all.length > 0 ? 'not known' : `${total}${more}`;
  const lagTable = await formatTable(terminal, all, progressColumns);
  const memberTable = members.length === 0 ? '' : `\n${await formatTable(terminal, members, memberColumns)}`;
  return `group ${group.groupId}  ${group.state}  lag ${lag}\n\n${lagTable}${memberTable}\n`;
}

/** A partition may have nobody who can say where it ends. */
function progressOf({ topicPartition, committedOffset, highWatermark, errorCode }: GroupLag): Progress {
  const { topic = '', partition = 0 } = topicPartition ?? {};
  return { topic, partition, committed: committedOffset, end: errorCode === 0 ? highWatermark : errorName(errorCode) };
}

/** Undefined: not known. */
function lagOf({ committed, end }: Progress): bigint | undefined {
  if (committed === undefined || typeof end === 'string') return undefined;
  return end > committed ? end - committed : 0n;
}

/** `orders 0,2 payments 1` */
function partitionsOf(assignment: readonly PartitionRef[]): string {
  const byTopic = Map.groupBy(assignment, ({ topic }) => topic);
  const numbers = (refs: readonly PartitionRef[]) => refs.map(({ partition }) => partition).sort((a, b) => a - b);
  return [...byTopic].map(([topic, refs]) => `${topic} ${numbers(refs).join(',')}`).join(' ');
}

export interface SeekOptions extends CommonOptions {
  readonly to: Position;
  readonly topic?: readonly string[];
  readonly partition?: readonly number[];
  readonly dryRun?: boolean;
}

const offsetColumns: Column<CommitResult>[] = [
  { title: 'TOPIC', value: ({ topic }) => topic },
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'OFFSET', value: ({ offset, error }) => error?.code ?? offset ?? 'none', align: 'right' },
];

export async function seekGroup(terminal: Terminal, id: string, options: SeekOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { to, topic: topics = [], partition, dryRun = false } = options;
  if (typeof to === 'object' && 'back' in to) throw new UsageError('--to takes earliest, latest, an offset or @<time>');
  if (partition !== undefined && topics.length === 0) throw new UsageError('-p needs -t: partitions of which topic?');
  await withClient(terminal, options, async (client) => {
    const partitions = await partitionsToSeek(client, topics, partition);
    const results = await client.admin.groups.reset(id, to, { partitions, dryRun });
    await printRows(terminal, format, results, offsetColumns, ({ topic, partition: number, offset, error }) => {
      return { topic, partition: number, offset, ...(error && { error: error.code, message: error.message }) };
    });
    const failed = results.filter(({ error }) => error !== undefined);
    if (failed.length > 0) throw new Unhealthy(`${failed.length} partitions were not moved`);
  });
}

async function partitionsToSeek(
  { admin }: Client,
  topics: readonly string[],
  numbers: readonly number[] | undefined,
): Promise<PartitionRef[]> {
  if (numbers !== undefined) return topics.flatMap((topic) => numbers.map((partition) => ({ topic, partition })));
  const listings = await Promise.all(topics.map((topic) => admin.listOffsets(topic, 'earliest')));
  return listings.flat().map(({ topic, partition }) => ({ topic, partition }));
}

export interface DeleteGroupOptions extends CommonOptions {
  readonly yes?: boolean;
}

export async function deleteGroup(terminal: Terminal, id: string, options: DeleteGroupOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  await confirm(terminal, `Delete group ${id} with its offsets?`, options.yes);
  await withClient(terminal, options, ({ admin }) => admin.groups.delete(id));
  await sayDone(terminal, options, format, `group ${id} is deleted`, { groupId: id, deleted: true });
}
