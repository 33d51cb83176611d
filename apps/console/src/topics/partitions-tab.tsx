import type { TopicDescription } from '@fleetmq/client/web';
import type { PartitionMetadata } from '@fleetmq/gen/common/metadata';
import { formatBytes, unknown } from '../format.ts';
import { messageOf } from '../state/errors.ts';
import type { Resource } from '../state/resource.ts';
import { href } from '../state/route.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Badge, Card } from '../ui/layout.tsx';
import { Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { AddPartitionsDialog } from './topic-dialogs.tsx';
import type { TopicStats } from './topic-stats.ts';

export function PartitionsTab({
  description: { topic, failedReplicas },
  stats,
}: {
  description: TopicDescription;
  stats: Resource<TopicStats>;
}) {
  const [dialog, open] = useDialog();
  const shape = { name: topic.name, partitionCount: topic.partitions.length };
  const statsOf = ({ partition }: PartitionMetadata) => stats.value?.partitions[partition];
  const size = (title: string, field: 'sizeBytes' | 'remoteBytes'): Column<PartitionMetadata> => ({
    title,
    kind: 'number',
    width: 6.5,
    isMinor: true,
    cell: (row) => formatBytes(statsOf(row)?.[field]),
    sortBy: (row) => statsOf(row)?.[field],
  });
  const columns: Column<PartitionMetadata>[] = [
    {
      title: 'Partition',
      width: 4.75,
      cell: ({ partition }) => <a href={href(['topics', topic.name], { partition })}>{partition}</a>,
    },
    { title: 'State', width: 8.75, cell: (row) => <PartitionState {...row} /> },
    {
      title: 'Leader',
      width: 5,
      isMinor: true,
      cell: ({ leaderId }) => leaderId || unknown,
      sortBy: ({ leaderId }) => leaderId,
    },
    { title: 'Replicas', isMinor: true, cell: ({ replicas }) => replicas.join(', ') },
    { title: 'In sync', isMinor: true, cell: ({ inSyncReplicas }) => inSyncReplicas.join(', ') },
    { title: 'Start offset', kind: 'number', width: 9, isMinor: true, cell: (row) => statsOf(row)?.start ?? unknown },
    {
      title: 'End offset',
      kind: 'number',
      width: 9,
      cell: (row) => statsOf(row)?.end ?? unknown,
      sortBy: (row) => statsOf(row)?.end,
    },
    ...(stats.value?.remoteBytes === undefined
      ? [size('Size', 'sizeBytes')]
      : [size('Local', 'sizeBytes'), size('Remote', 'remoteBytes')]),
  ];
  const add = (
    <Button
      icon="plus"
      needs={['ALTER', 'topic', topic.name]}
      onClick={() => open((onClose) => <AddPartitionsDialog topic={shape} onClose={onClose} />)}
    >
      Add partitions
    </Button>
  );
  return (
    <Card title="Partitions" aside={!topic.internal && add}>
      {failedReplicas.slice(0, 5).map(({ topicPartition, brokerId, reason }) => (
        <Notice key={`${topicPartition?.partition} ${brokerId}`} tone="danger">
          The replica of partition {topicPartition?.partition} on broker {brokerId} has failed: {reason}
        </Notice>
      ))}
      {stats.error !== undefined && <Notice tone="warning">Offsets are unavailable: {messageOf(stats.error)}</Notice>}
      <Table label="Partitions" columns={columns} rows={topic.partitions} keyOf={({ partition }) => partition} />
      {dialog}
    </Card>
  );
}

function PartitionState({ leaderId, replicas, inSyncReplicas, addingReplicas, removingReplicas }: PartitionMetadata) {
  if (leaderId === 0) return <Badge tone="danger">Offline</Badge>;
  if (addingReplicas.length + removingReplicas.length > 0) return <Badge>Reassigning</Badge>;
  if (inSyncReplicas.length < replicas.length) return <Badge tone="warning">Under-replicated</Badge>;
  return <Badge tone="good">In sync</Badge>;
}
