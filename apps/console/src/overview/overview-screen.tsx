/** The first screen: the cluster's conditions, backup, throughput, nodes, reassignments and events. */
import type { ClusterDescription } from '@fleetmq/client/web';
import { type BrokerMetadata, BrokerState } from '@fleetmq/gen/common/metadata';
import type { ControllerStatus, ReassignmentProgress } from '@fleetmq/gen/controller/admin';
import type { ComponentChildren } from 'preact';
import { formatBytes, formatCount, formatTime, sum, toMs, unknown } from '../format.ts';
import { describeBackup, useBackup } from '../state/backup.ts';
import { isGatewayLost } from '../state/connection.ts';
import { hasCode } from '../state/errors.ts';
import { useResource } from '../state/resource.ts';
import { href } from '../state/route.ts';
import { FirstRecord } from '../topics/first-record.tsx';
import { Badge, Card, Facts, Page } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { ClusterEvents } from './cluster-events.tsx';
import { Conditions } from './conditions.tsx';
import { Throughput } from './throughput.tsx';

export function OverviewScreen() {
  const cluster = useResource('cluster', ({ admin }, signal) => admin.describeCluster({ signal }));
  const about = useResource('about', (client, signal) => client.ping({ signal }), 30_000).value;
  const isStale = isGatewayLost.use() || cluster.error !== undefined;
  const isDenied = hasCode(cluster.error, 'UNAUTHORIZED');
  return (
    <Page title="Overview" summary={about && `FleetMQ ${about.serverVersion} · ${about.clusterId}`}>
      <Conditions seesCluster={!isDenied && (cluster.value !== undefined || cluster.error !== undefined)} />
      {isDenied ? (
        <Card>
          <Empty icon="lock" title="The overview needs DESCRIBE on the cluster">
            <p>
              You can still use the <a href={href(['topics'])}>topics</a> and <a href={href(['groups'])}>groups</a> that
              your ACLs allow.
            </p>
          </Empty>
        </Card>
      ) : (
        <Loaded resource={cluster}>{(value) => <Cluster cluster={value} isStale={isStale} />}</Loaded>
      )}
    </Page>
  );
}

const brokerColumns: Column<BrokerMetadata>[] = [
  { title: 'ID', width: 4, cell: ({ broker }) => broker?.id },
  {
    title: 'Address',
    kind: 'mono',
    cell: ({ endpoints }) => addressOf(endpoints.find(({ listener }) => listener === 'client')),
  },
  { title: 'Rack', width: 6, isMinor: true, cell: ({ broker }) => broker?.rackId || unknown },
  {
    title: 'State',
    width: 7.5,
    cell: ({ state }) => {
      if (state === BrokerState.ACTIVE) return <Badge tone="good">Active</Badge>;
      return state === BrokerState.DRAINING ? (
        <Badge tone="warning">Draining</Badge>
      ) : (
        <Badge tone="danger">Fenced</Badge>
      );
    },
  },
];

const controllerColumns: Column<ControllerStatus>[] = [
  { title: 'ID', width: 4, cell: ({ controllerId }) => controllerId },
  { title: 'Address', kind: 'mono', cell: addressOf },
  {
    title: 'Role',
    width: 8,
    cell: ({ leader, active, voter }) => {
      if (leader) return <Badge tone="good">Leader</Badge>;
      return active ? <Badge>{voter ? 'Follower' : 'Learner'}</Badge> : <Badge tone="danger">Unreachable</Badge>;
    },
  },
];

function addressOf(node: { host: string; port: number } | undefined): string {
  if (!node?.host) return unknown;
  return `${node.host.includes(':') ? `[${node.host}]` : node.host}:${node.port}`;
}

/** Replaces the last column, which has the node's state. */
function withUnknownState<Row>(columns: Column<Row>[]): Column<Row>[] {
  return columns.map((column) =>
    column === columns.at(-1) ? { ...column, cell: () => <Badge>Unknown</Badge> } : column,
  );
}

/** The cluster counts internal topics too, so the number needs its own total. */
function underReplicatedOf({
  underReplicatedPartitionCount: count,
  partitionCount,
}: ClusterDescription): ComponentChildren {
  if (count === 0) return '0';
  return (
    <>
      {formatCount(count)} <span class="hint">of {formatCount(partitionCount)}, including internal topics</span>
    </>
  );
}

/** `isStale` is true if the description is from before the cluster stopped responding. */
function Cluster({ cluster, isStale }: { cluster: ClusterDescription; isStale: boolean }) {
  const { brokers, controllers } = cluster;
  // The cluster's own totals include internal topics, which the list of topics hides.
  const topics = useResource('topics', ({ admin }, signal) => admin.topics.list({ signal }), 5_000).value;
  const backupLine = describeBackup(useBackup());
  const activeCount = brokers.filter(({ state }) => state === BrokerState.ACTIVE).length;
  const facts = {
    'Active brokers': isStale ? unknown : `${activeCount} of ${brokers.length}`,
    Topics: formatCount(topics?.length),
    Partitions: formatCount(topics && sum(topics.map(({ partitionCount }) => partitionCount))),
    'Under-replicated': isStale ? unknown : underReplicatedOf(cluster),
  };
  return (
    <>
      {!isStale && brokers.length > 1 && <ServerLoss />}
      {backupLine && !isStale && <Notice tone={backupLine.tone}>{backupLine.text}</Notice>}
      {topics?.length === 0 ? (
        <Card>
          <FirstRecord />
        </Card>
      ) : (
        <>
          <Facts kind="tiles" facts={facts} />
          <Throughput />
        </>
      )}
      <Reassignments />
      <div class="columns">
        <Card title="Brokers">
          <Table
            label="Brokers"
            columns={isStale ? withUnknownState(brokerColumns) : brokerColumns}
            rows={brokers}
            keyOf={({ broker }) => broker?.id ?? ''}
            empty={<Empty title="No brokers" />}
          />
        </Card>
        <Card title="Controllers">
          <Table
            label="Controllers"
            columns={isStale ? withUnknownState(controllerColumns) : controllerColumns}
            rows={controllers}
            keyOf={({ controllerId }) => controllerId}
          />
        </Card>
      </div>
      <div class="columns">
        <ClusterEvents />
      </div>
    </>
  );
}

/** Says whether a cluster that has grown by invitation can lose a machine, and what it is doing to get there. */
function ServerLoss() {
  const { value, error } = useResource('servers', ({ admin }, signal) => admin.servers.list({ signal }));
  if (error !== undefined || !value?.servers.length) return null;
  const { canLoseServer, summary, activity, donePartitions, totalPartitions } = value;
  return (
    <Notice tone={canLoseServer ? 'good' : 'warning'}>
      Servers: {summary}. {activity && `Now: ${activity}. `}
      {donePartitions < totalPartitions && (
        <progress aria-label="Partitions in place" value={donePartitions} max={totalPartitions} />
      )}
    </Notice>
  );
}

const reassignmentColumns: Column<ReassignmentProgress>[] = [
  { title: 'ID', kind: 'mono', isMinor: true, cell: ({ reassignmentId }) => reassignmentId },
  {
    title: 'Started',
    width: 11,
    isMinor: true,
    cell: ({ startTime }) => formatTime(toMs(startTime) ?? 0).slice(0, -4),
  },
  { title: 'Partitions', kind: 'number', width: 8, cell: (row) => `${row.donePartitions} of ${row.totalPartitions}` },
  {
    title: 'Copied',
    kind: 'number',
    width: 12,
    isMinor: true,
    cell: (row) => `${formatBytes(Number(row.copiedBytes))} of ${formatBytes(Number(row.totalBytes))}`,
  },
  {
    title: 'Progress',
    cell: (row) => (
      <progress aria-label="Bytes copied" value={Number(row.copiedBytes)} max={Number(row.totalBytes) || 1} />
    ),
  },
];

function Reassignments() {
  const running = useResource('reassignments', async ({ admin }, signal) =>
    (await admin.reassignments.list({ signal })).progress.filter(({ endTime }) => endTime === undefined),
  );
  if (!running.value?.length) return null;
  return (
    <Card title="Reassignments in progress">
      <Loaded resource={running}>
        {(rows) => (
          <Table label="Reassignments" columns={reassignmentColumns} rows={rows} keyOf={(row) => row.reassignmentId} />
        )}
      </Loaded>
    </Card>
  );
}
