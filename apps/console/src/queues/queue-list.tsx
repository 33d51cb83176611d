import { queueStateOf } from '@fleetmq/client/formats';
import type { QueueDescription, QueueListing } from '@fleetmq/client/web';
import { formatCount, formatDuration, formatRate, plural } from '../format.ts';
import { useIsAllowed } from '../state/permissions.ts';
import { useResource } from '../state/resource.ts';
import { href } from '../state/route.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Button, SearchBox, useSearch } from '../ui/form.tsx';
import { Card, Page } from '../ui/layout.tsx';
import { Empty, Loaded, NoneVisible } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { CreateQueueDialog } from './queue-dialogs.tsx';
import { StateBadge } from './state-badge.tsx';

function measure(
  title: string,
  field: keyof QueueDescription & ('waiting' | 'delayed' | 'running' | 'dead' | 'oldestAgeMs' | 'workers'),
): Column<QueueListing> {
  const valueIn = (queue: QueueListing) => (queue.error === undefined ? queue[field] : undefined);
  const format = field === 'oldestAgeMs' ? formatDuration : formatCount;
  const isMinor = field !== 'waiting' && field !== 'dead';
  return { title, kind: 'number', width: 5.5, isMinor, cell: (queue) => format(valueIn(queue)), sortBy: valueIn };
}

function throughput(title: string, field: 'completed' | 'completedPerSecond'): Column<QueueListing> {
  const valueIn = (queue: QueueListing) => (queue.error === undefined ? queue.throughput?.[field] : undefined);
  const format = field === 'completed' ? formatCount : formatRate;
  const width = field === 'completed' ? 7 : 5.5;
  return { title, kind: 'number', width, isMinor: true, cell: (queue) => format(valueIn(queue)), sortBy: valueIn };
}

const columns: Column<QueueListing>[] = [
  { title: 'Name', cell: ({ name }) => <a href={href(['queues', name])}>{name}</a>, sortBy: ({ name }) => name },
  {
    title: 'State',
    width: 8,
    isMinor: true,
    cell: (queue) => <StateBadge state={queueStateOf(queue)} />,
    sortBy: queueStateOf,
  },
  measure('Waiting', 'waiting'),
  measure('Delayed', 'delayed'),
  measure('Running', 'running'),
  measure('Dead', 'dead'),
  throughput('Completed', 'completed'),
  throughput('Rate', 'completedPerSecond'),
  measure('Oldest', 'oldestAgeMs'),
  measure('Workers', 'workers'),
];

export function QueueList() {
  const queues = useResource('queues', ({ admin }, signal) => admin.queues.list({ signal }));
  const [dialog, open] = useDialog();
  const seesAll = useIsAllowed(['DESCRIBE', 'topic', '*']);
  const matches = useSearch();
  const none =
    seesAll === false ? (
      <NoneVisible things="queues" resource="their topics" />
    ) : (
      <Empty title="No queues yet">
        <p>A queue delivers each job to one worker at a time, with delays and retries.</p>
      </Empty>
    );
  const create = () => open((onClose) => <CreateQueueDialog onClose={onClose} />);
  return (
    <Page
      title="Queues"
      summary={queues.value && plural(queues.value.length, seesAll ? 'queue' : 'visible queue')}
      actions={
        <Button kind="primary" icon="plus" needs={['CREATE', 'topic']} onClick={create}>
          Create queue
        </Button>
      }
    >
      <div class="row">
        <SearchBox label="Search queues" />
      </div>
      <Card>
        <Loaded resource={queues}>
          {(list) => (
            <Table
              label="Queues"
              columns={columns}
              rows={list.filter(({ name }) => matches(name))}
              keyOf={({ name }) => name}
              empty={list.length === 0 ? none : <Empty title="No queue matches the search" />}
            />
          )}
        </Loaded>
      </Card>
      {dialog}
    </Page>
  );
}
