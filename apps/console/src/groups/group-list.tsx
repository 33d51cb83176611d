import type { GroupSummary } from '@fleetmq/gen/client/consumer';
import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import { formatCount, formatDuration, plural, toMs, unknown } from '../format.ts';
import { useIsAllowed } from '../state/permissions.ts';
import { type Resource, useResource } from '../state/resource.ts';
import { href } from '../state/route.ts';
import { Sparkline } from '../ui/chart.tsx';
import { SearchBox, useSearch } from '../ui/form.tsx';
import { Card, Page } from '../ui/layout.tsx';
import { Empty, Loaded, NoneVisible, Notice, Snippet } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { catchUpText, GroupState, KafkaClients, trendText } from './group-status.tsx';
import { type LagSample, trendOf, withSample } from './lag-trend.ts';

interface Row extends GroupSummary {
  readonly samples: readonly LagSample[];
}

const samplesMax = 30;

const columns: Column<Row>[] = [
  {
    title: 'Group',
    cell: ({ groupId, protocolType }) => (
      <>
        <a href={href(['groups', groupId])}>{groupId}</a>
        <KafkaClients protocolType={protocolType} />
      </>
    ),
    sortBy: ({ groupId }) => groupId,
  },
  {
    title: 'State',
    width: 7.5,
    cell: ({ state }) => <GroupState state={state} />,
    sortBy: ({ state }) => state,
    isMinor: true,
  },
  {
    title: 'Members',
    kind: 'number',
    width: 6,
    isMinor: true,
    cell: (row) => row.memberCount,
    sortBy: (row) => row.memberCount,
  },
  { title: 'Lag', kind: 'number', width: 7.5, cell: ({ lag }) => formatCount(lag), sortBy: ({ lag }) => lag },
  {
    title: 'Time lag',
    kind: 'number',
    width: 6,
    cell: ({ lagTime }) => formatDuration(toMs(lagTime)),
    sortBy: ({ lagTime }) => toMs(lagTime),
  },
  {
    title: 'Trend',
    width: 11.5,
    isMinor: true,
    cell: ({ samples }) => (
      <>
        <Sparkline values={samples.map(({ lag }) => lag)} />
        {trendText(trendOf(samples))}
      </>
    ),
  },
  {
    title: 'Catches up',
    width: 9,
    isMinor: true,
    cell: ({ lag, lagTime, memberCount, samples }) =>
      lag === undefined ? unknown : catchUpText(trendOf(samples), memberCount, toMs(lagTime)),
  },
];

interface Groups extends Resource<Row[]> {
  /** The partitions of `__groups` whose groups the list lacks. */
  readonly missing: readonly { readonly partition: number; readonly reason: string }[];
}

/** Polls all groups, or those of one topic with their lag in it. */
export function useGroups(topic = ''): Groups {
  const history = useRef(new Map<string, readonly LagSample[]>());
  const missing = useRef<Groups['missing']>([]);
  const groups = useResource(`groups ${topic}`, async ({ admin }, signal) => {
    const lacking: Groups['missing'][number][] = [];
    const list = await admin.groups.list({ topic, lag: true, signal, onMissing: (each) => lacking.push(each) });
    missing.current = lacking;
    const atMs = Date.now();
    const rows = list.map((group) => ({
      ...group,
      samples: withSample(history.current.get(group.groupId) ?? [], atMs, group, samplesMax),
    }));
    history.current = new Map(rows.map(({ groupId, samples }) => [groupId, samples]));
    return rows;
  });
  return { ...groups, missing: missing.current };
}

export function MissingGroups({ missing }: Pick<Groups, 'missing'>) {
  return (
    <>
      {missing.map(({ partition, reason }) => (
        <Notice key={partition} tone="warning">
          The list lacks the groups of __groups-{partition}: {reason}
        </Notice>
      ))}
    </>
  );
}

export function GroupTable({ rows, empty }: { rows: readonly Row[]; empty: ComponentChildren }) {
  return <Table label="Groups" columns={columns} rows={rows} keyOf={({ groupId }) => groupId} empty={empty} />;
}

export function GroupList() {
  const groups = useGroups();
  const matches = useSearch();
  const mayBeHidden = !useIsAllowed(['DESCRIBE', 'group', '*']);
  const noGroups = mayBeHidden ? (
    <NoneVisible things="consumer groups" resource="them" />
  ) : (
    <Empty icon="groups" title="No consumer groups yet">
      <p>A group appears when a consumer joins it:</p>
      <Snippet label="the command" text="fleetmq consume greetings --group readers --from earliest" />
    </Empty>
  );
  return (
    <Page
      title="Groups"
      summary={groups.value && plural(groups.value.length, mayBeHidden ? 'visible group' : 'consumer group')}
    >
      <SearchBox label="Search groups" />
      <MissingGroups missing={groups.missing} />
      <Card>
        <Loaded resource={groups}>
          {(rows) => (
            <GroupTable
              rows={rows.filter(({ groupId }) => matches(groupId))}
              empty={rows.length === 0 ? noGroups : <Empty title="No group matches the search" />}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}
