/** `fleetmq group list` and `describe`. */
import { create } from '@bufbuild/protobuf';
import type { Admin, GroupDescription, PartitionRef } from '@fleetmq/client';
import {
  DescribeGroupResponseSchema,
  type GroupLag,
  type GroupMember,
  type GroupSummary,
  GroupSummarySchema,
} from '@fleetmq/gen/client/consumer';
import { errorName, formatTopicPartition } from '@fleetmq/shared';
import { say } from '../output/notices.ts';
import { type Block, type Column, plainOf, printOne, printRows, table } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import { type CommonOptions, ifAvailable, pause, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

const groupColumns: Column<GroupSummary>[] = [
  { title: 'GROUP', value: ({ groupId }) => groupId },
  { title: 'STATE', value: ({ state }) => state },
  { title: 'MEMBERS', value: ({ memberCount }) => memberCount, align: 'right' },
  { title: 'LAG', value: ({ lag }) => lag ?? '-', align: 'right' },
];

/** Shown only if the list has a group of Kafka clients. */
const clientsColumn: Column<GroupSummary> = {
  title: 'CLIENTS',
  value: (group) => kafkaClientsOf(group) ?? (group.memberCount > 0 ? 'FleetMQ' : '-'),
};

function kafkaClientsOf({ protocolType }: GroupSummary): string | undefined {
  return protocolType === '' ? undefined : `Kafka (${protocolType})`;
}

export async function listGroups(
  terminal: Terminal,
  options: CommonOptions & { readonly prefix?: string },
): Promise<void> {
  const { prefix = '' } = options;
  const missing: string[] = [];
  const groups = await withClient(terminal, options, ({ admin }) =>
    admin.groups.list({
      prefix,
      lag: true,
      onMissing: ({ partition, reason }) =>
        missing.push(`the list lacks the groups of __groups-${partition}: ${reason}`),
    }),
  );
  const columns = groups.some(kafkaClientsOf) ? [...groupColumns, clientsColumn] : groupColumns;
  await printRows(terminal, options.output, groups, columns, (group) => plainOf(GroupSummarySchema, group));
  for (const text of missing) await say(terminal, {}, `warning: ${text}`);
}

interface DescribeOptions extends CommonOptions {
  readonly watch?: boolean;
  readonly interval: number;
}

/** A group's position in one partition. */
interface Progress extends PartitionRef {
  /** Undefined if the group has not committed in this partition. */
  readonly committed: bigint | undefined;
  /** The high watermark, or the reason why it is unknown. */
  readonly end: bigint | string;
  /** Undefined if it is unknown. */
  readonly lag?: bigint | undefined;
  readonly unsubscribed?: boolean;
}

const progressColumns: Column<Progress>[] = [
  { title: 'TOPIC', value: ({ topic }) => topic },
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'COMMITTED', value: ({ committed }) => committed ?? '-', align: 'right' },
  { title: 'END', value: ({ end }) => end, align: 'right' },
  { title: 'LAG', value: formatLag, align: 'right' },
];

const memberColumns: Column<GroupMember>[] = [
  { title: 'MEMBER', value: ({ memberId }) => memberId },
  { title: 'INSTANCE', value: ({ instanceId }) => instanceId },
  { title: 'CLIENT', value: ({ clientId }) => clientId },
  { title: 'PARTITIONS', value: ({ assignment }) => formatAssignment(assignment) },
  { title: 'HOST', value: ({ clientHost }) => clientHost },
];

/** With `--watch`, JSON output is one line per update, the same as NDJSON. */
export async function describeGroup(terminal: Terminal, id: string, options: DescribeOptions): Promise<void> {
  const { output, watch = false, interval } = options;
  const format = watch && output === 'json' ? 'ndjson' : output;
  await withClient(terminal, options, async ({ admin }) => {
    for (;;) {
      const described = await admin.groups.describe(id);
      const { group, members, lags } = described;
      const message = create(DescribeGroupResponseSchema, { group, members: [...members], lags: [...lags] });
      const withoutOffset = await findWithoutOffset(admin, described, options);
      const plain = { ...plainOf(DescribeGroupResponseSchema, message), withoutOffset };
      const isOpen = await printOne(terminal, format, plain, () => formatGroup(described, withoutOffset));
      if (!watch || !isOpen || !(await pause(terminal, interval))) return;
    }
  });
}

interface WithoutOffset extends PartitionRef {
  /** Undefined if the leader is unavailable. */
  readonly highWatermark: bigint | undefined;
}

/** The assigned partitions in which the group has not committed yet. */
async function findWithoutOffset(
  admin: Admin,
  { members, lags }: GroupDescription,
  options: CommonOptions,
): Promise<readonly WithoutOffset[]> {
  const keyOf = ({ topic, partition }: PartitionRef): string => formatTopicPartition(topic, partition);
  const known = new Set(lags.flatMap(({ topicPartition }) => (topicPartition ? [keyOf(topicPartition)] : [])));
  const found = members
    .flatMap(({ assignment }) => assignment.map(({ topic, partition }) => ({ topic, partition })))
    .filter((each) => !known.has(keyOf(each)));
  const ends = await ifAvailable(options, (bounds) =>
    admin.listOffsets(found, 'latest', { ...bounds, isolation: 'uncommitted' }),
  );
  return found.map((ref, index) => ({ ...ref, highWatermark: ends?.[index] && BigInt(ends[index].offset) }));
}

function formatGroup({ group, members, lags }: GroupDescription, withoutOffset: readonly WithoutOffset[]): Block[] {
  const all: Progress[] = [
    ...lags.map(progressOf),
    ...withoutOffset.map(({ highWatermark, ...ref }) => ({ ...ref, committed: undefined, end: highWatermark ?? '?' })),
  ].sort((one, other) => one.topic.localeCompare(other.topic, 'en') || one.partition - other.partition);
  const deletedCount = lags.reduce((sum, { deletedUnread }) => sum + deletedUnread, 0n);
  const known = all.map(({ lag }) => lag).filter((lag) => lag !== undefined);
  const total = known.reduce((sum, lag) => sum + lag, 0n);
  const sum = known.length === all.length ? `${total}` : `at least ${total}`;
  const lag = known.length === 0 && all.length > 0 ? 'not known' : sum;
  return [
    [`group ${group.groupId}`, group.state, `lag ${lag}`, kafkaClientsOf(group)].filter(Boolean).join('  '),
    '',
    table(all, progressColumns),
    ...(deletedCount === 0n
      ? []
      : [`LAG includes ${countOf(deletedCount, 'record')}, deleted before the group committed them`]),
    ...(members.length === 0 ? [] : ['', table(members, memberColumns)]),
    '',
  ];
}

function progressOf({
  topicPartition,
  committedOffset,
  highWatermark,
  errorCode,
  lag,
  unsubscribed,
}: GroupLag): Progress {
  const { topic = '', partition = 0 } = topicPartition ?? {};
  const end = errorCode === 0 ? highWatermark : errorName(errorCode);
  return { topic, partition, committed: committedOffset, end, lag, unsubscribed };
}

function formatLag({ committed, lag, unsubscribed }: Progress): bigint | string {
  if (unsubscribed === true) return 'unsubscribed';
  return lag ?? (committed === undefined ? '-' : '?');
}

/** `orders 0,2 payments 1` */
function formatAssignment(assignment: readonly PartitionRef[]): string {
  const byTopic = Map.groupBy(assignment, ({ topic }) => topic);
  const numbers = (refs: readonly PartitionRef[]) => refs.map(({ partition }) => partition).sort((a, b) => a - b);
  return [...byTopic].map(([topic, refs]) => `${topic} ${numbers(refs).join(',')}`).join(' ');
}
