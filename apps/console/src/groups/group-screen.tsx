/** One consumer group: its lag in records and in time, its partitions and its members. */
import type { GroupDescription } from '@fleetmq/client/web';
import type { GroupMember } from '@fleetmq/gen/client/consumer';
import { useRef } from 'preact/hooks';
import { formatCount, formatDuration, formatPartitions, formatRounded, plural, unknown } from '../format.ts';
import { useIsSecured } from '../session/session.ts';
import { useResource } from '../state/resource.ts';
import { href } from '../state/route.ts';
import { TimeChart } from '../ui/chart.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Card, Facts, Page } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { DeleteGroupDialog, ResetDialog } from './group-dialogs.tsx';
import { catchUpText, GroupState, KafkaClients, trendText } from './group-status.tsx';
import { type LagSample, trendOf, withSample } from './lag-trend.ts';
import { type PartitionLag, toPartitionLag } from './partition-lag.ts';

interface Group extends GroupDescription {
  readonly partitions: readonly PartitionLag[];
  /** Undefined if the lag of any partition is unknown, or the group has committed nothing. */
  readonly lag: bigint | undefined;
  readonly samples: readonly LagSample[];
}

const samplesMax = 900;

export function GroupScreen({ groupId }: { groupId: string }) {
  const samples = useRef<readonly LagSample[]>([]);
  const group = useResource(groupId, async ({ admin }, signal): Promise<Group> => {
    const description = await admin.groups.describe(groupId, { signal });
    const partitions = description.lags.map(toPartitionLag);
    const { lag } = description.group;
    samples.current = withSample(
      samples.current,
      Date.now(),
      { lag, memberCount: description.members.length },
      samplesMax,
    );
    return { ...description, partitions, lag, samples: samples.current };
  });
  const { value } = group;
  const [dialog, open] = useDialog(value);
  const summary = value && (
    <>
      <GroupState state={value.group.state} />
      <KafkaClients protocolType={value.group.protocolType} /> {plural(value.members.length, 'member')}
      <Subscription members={value.members} />
    </>
  );
  const actions = value && (
    <>
      <Button
        icon="trash"
        needs={['DELETE', 'group', groupId]}
        onClick={() =>
          open((onClose, latest = value) => <DeleteGroupDialog groupId={groupId} {...latest} onClose={onClose} />)
        }
      >
        Delete
      </Button>
      <Button
        needs={['READ', 'group', groupId]}
        onClick={() =>
          open((onClose, { members } = value) => (
            <ResetDialog groupId={groupId} partitions={value.partitions} members={members} onClose={onClose} />
          ))
        }
      >
        Reset offsets
      </Button>
    </>
  );
  return (
    <Page title={groupId} parent="Groups" summary={summary} actions={actions}>
      <Loaded resource={group}>{(loaded) => <GroupDetails {...loaded} />}</Loaded>
      {dialog}
    </Page>
  );
}

/** The members of a group may subscribe to different topics, for example during a deployment. */
function Subscription({ members }: { members: readonly GroupMember[] }) {
  const topics = [...new Set(members.flatMap((member) => member.topics))].sort();
  const patterns = [...new Set(members.flatMap(({ topicPattern }) => topicPattern || []))].sort();
  const entries = [
    ...topics.map((topic) => (
      <a key={topic} href={href(['topics', topic])}>
        {topic}
      </a>
    )),
    ...patterns.map((pattern) => <code key={pattern}>{patternText(pattern)}</code>),
  ];
  return <>{entries.flatMap((entry, index) => [index === 0 ? ' · Subscribes to ' : ', ', entry])}</>;
}

/** Brokers match the whole name, so the client wraps a RegExp in wildcards. This shows the RegExp that the user wrote. */
function patternText(pattern: string): string {
  const [, ignoresCase, source = `^(?:${pattern})$`] = /^(\(\?i\))?\.\*\(\?:(.*)\)\.\*$/s.exec(pattern) ?? [];
  return `/${source}/${ignoresCase ? 'i' : ''}`;
}

function subscriptionOf({ topics, topicPattern }: GroupMember): string {
  return [...topics, ...(topicPattern === '' ? [] : [patternText(topicPattern)])].join(', ') || unknown;
}

/** Kafka clients with a protocol of their own, such as Connect's workers, have no readable subscription or assignment. */
function assignmentOf(member: GroupMember): string {
  return formatPartitions(member.assignment) || (subscriptionOf(member) === unknown ? unknown : 'None');
}

const memberColumns: Column<GroupMember>[] = [
  { title: 'Client ID', cell: ({ clientId }) => clientId },
  { title: 'Host', isMinor: true, cell: ({ clientHost }) => clientHost || unknown },
  { title: 'Member ID', kind: 'mono', isMinor: true, cell: ({ memberId }) => <span title={memberId}>{memberId}</span> },
  { title: 'Instance ID', isMinor: true, cell: ({ instanceId }) => instanceId || unknown },
  {
    title: 'Assignment',
    cell: (member) => <span title={assignmentOf(member)}>{assignmentOf(member)}</span>,
  },
  {
    title: 'Subscription',
    isMinor: true,
    cell: (member) => <span title={subscriptionOf(member)}>{subscriptionOf(member)}</span>,
  },
];

function GroupDetails({ partitions, members, lag, samples }: Group) {
  const owners = new Map(
    members.flatMap((member) => member.assignment.map(({ topic, partition }) => [`${topic}/${partition}`, member])),
  );
  const trend = trendOf(samples);
  const noOffsets = `The group has not committed any offsets${useIsSecured() ? ' in the topics that you may see' : ''}`;
  const columns: Column<PartitionLag>[] = [
    {
      title: 'Topic',
      cell: ({ topic, partition, committed }) => (
        <a href={href(['topics', topic], { partition, from: String(committed) })}>{topic}</a>
      ),
    },
    { title: 'Partition', kind: 'number', width: 4.75, cell: ({ partition }) => partition },
    { title: 'Committed', kind: 'number', width: 10, isMinor: true, cell: ({ committed }) => String(committed) },
    { title: 'End offset', kind: 'number', width: 10, isMinor: true, cell: ({ end }) => String(end ?? unknown) },
    { title: 'Lag', kind: 'number', width: 7.5, cell: (row) => formatCount(row.lag), sortBy: (row) => row.lag },
    {
      title: 'Time lag',
      kind: 'number',
      width: 7,
      isMinor: true,
      cell: ({ lagMs }) => formatDuration(lagMs),
      sortBy: ({ lagMs }) => lagMs,
    },
    { title: 'Consumer', isMinor: true, cell: ({ id }) => owners.get(id)?.clientId ?? unknown },
  ];
  const failure = partitions.find(({ errorMessage }) => errorMessage !== '');
  const deletedCount = partitions.reduce((sum, { deletedUnread }) => sum + deletedUnread, 0n);
  const longestMs = partitions.reduce((longest, { lagMs = Number.NaN }) => Math.max(longest, lagMs), 0);
  const facts = {
    'Lag in records': formatCount(lag),
    'Lag in time': lag === undefined || Number.isNaN(longestMs) ? unknown : formatDuration(longestMs),
    Trend: lag === undefined ? unknown : trendText(trend),
    'Catches up': lag === undefined ? unknown : catchUpText(trend, members.length, longestMs),
  };
  return (
    <>
      {failure && (
        <Notice tone="warning">
          The lag of {failure.id} is unknown: {failure.errorMessage}
        </Notice>
      )}
      {deletedCount > 0n && (
        <Notice tone="danger">
          Records were deleted before this group committed them. Its lag includes {formatCount(deletedCount)} of those.
        </Notice>
      )}
      <Facts kind="tiles" facts={facts} />
      {samples.length > 0 && (
        <Card title="Lag" aside="Since this page was opened">
          <TimeChart
            label="Lag in records"
            timesMs={samples.map(({ atMs }) => atMs)}
            series={[{ label: 'Records', values: samples.map((sample) => sample.lag) }]}
            format={formatRounded}
          />
        </Card>
      )}
      <Card title="Partitions">
        <Table
          label="Partitions"
          columns={columns}
          rows={partitions}
          keyOf={({ id }) => id}
          empty={<Empty title={noOffsets} />}
        />
      </Card>
      <Card title="Members">
        <Table
          label="Members"
          columns={memberColumns}
          rows={members}
          keyOf={({ memberId }) => memberId}
          empty={<Empty icon="groups" title="No consumer is running" />}
        />
      </Card>
    </>
  );
}
