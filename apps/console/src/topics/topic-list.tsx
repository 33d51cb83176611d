import type { TopicUsage } from '@fleetmq/client/web';
import type { TopicSummary } from '@fleetmq/gen/client/metadata';
import { formatBytes, formatCount, formatRate, plural } from '../format.ts';
import { messageOf } from '../state/errors.ts';
import { useIsAllowed } from '../state/permissions.ts';
import { useResource } from '../state/resource.ts';
import { href, useParam } from '../state/route.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Button, ParamCheckbox, SearchBox, useSearch } from '../ui/form.tsx';
import { Card, Page } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { FirstRecord } from './first-record.tsx';
import { KindCell, RecordsCell } from './topic-cells.tsx';
import { CreateTopicDialog } from './topic-dialogs.tsx';

export function TopicList() {
  const includeInternal = useParam('internal') !== '';
  const topics = useResource(`topics ${includeInternal}`, ({ admin }, signal) =>
    admin.topics.list({ includeInternal, signal }),
  );
  const [dialog, open] = useDialog();
  const noun = useIsAllowed(['DESCRIBE', 'topic', '*']) ? 'topic' : 'visible topic';
  const create = () => open((onClose) => <CreateTopicDialog onClose={onClose} />);
  return (
    <Page
      title="Topics"
      summary={topics.value && plural(topics.value.length, noun)}
      actions={
        <Button kind="primary" icon="plus" needs={['CREATE', 'topic']} onClick={create}>
          Create topic
        </Button>
      }
    >
      <div class="row spread">
        <SearchBox label="Search topics" />
        <ParamCheckbox label="Internal topics" name="internal" />
      </div>
      <Card>
        <Loaded resource={topics}>
          {(list) => (list.length === 0 ? <FirstRecord /> : <TopicTable topics={list} />)}
        </Loaded>
      </Card>
      {topics.value?.[0] && (
        <p class="muted">Records include a queue's finished jobs, and the values that a table has replaced.</p>
      )}
      {dialog}
    </Page>
  );
}

function TopicTable({ topics }: { topics: readonly TopicSummary[] }) {
  const matches = useSearch();
  // This is a separate poll, so that the list does not depend on the brokers.
  const usage = useResource('usage', async ({ admin }, signal) => {
    const { topics, missingBrokerIds } = await admin.metrics.topics({ signal });
    return { byName: new Map(topics.map((each) => [each.topic, each])), missingBrokerIds };
  });
  const hasTiers = topics.some(({ name }) => usage.value?.byName.get(name)?.remoteBytes !== undefined);
  const measure = (
    title: string,
    field: Exclude<keyof TopicUsage, 'topic' | 'tieringFailure'>,
    format: (value: number | undefined) => string,
  ): Column<TopicSummary> => {
    const valueIn = ({ name }: TopicSummary) => usage.value?.byName.get(name)?.[field];
    return {
      title,
      kind: 'number',
      width: 6.5,
      isMinor: field !== 'sizeBytes',
      cell: (row) => format(valueIn(row)),
      sortBy: valueIn,
    };
  };
  const columns: Column<TopicSummary>[] = [
    { title: 'Name', cell: ({ name }) => <a href={href(['topics', name])}>{name}</a>, sortBy: ({ name }) => name },
    { title: 'Kind', width: 4.5, cell: ({ name }) => <KindCell topic={name} /> },
    {
      title: 'Partitions',
      kind: 'number',
      width: 7,
      isMinor: true,
      cell: (row) => formatCount(row.partitionCount),
      sortBy: (row) => row.partitionCount,
    },
    {
      title: 'Replicas',
      kind: 'number',
      width: 6.5,
      isMinor: true,
      cell: (row) => row.replicationFactor,
      sortBy: (row) => row.replicationFactor,
    },
    { title: 'Records', kind: 'number', width: 7.5, isMinor: true, cell: ({ name }) => <RecordsCell topic={name} /> },
    measure(hasTiers ? 'Local' : 'Size', 'sizeBytes', formatBytes),
    ...(hasTiers ? [measure('Remote', 'remoteBytes', formatBytes)] : []),
    measure('Produced', 'recordsInPerSecond', formatRate),
    measure('Consumed', 'recordsOutPerSecond', formatRate),
  ];
  const missing = usage.value?.missingBrokerIds ?? [];
  return (
    <>
      {usage.error !== undefined && (
        <Notice tone="warning">Sizes and rates are unavailable: {messageOf(usage.error)}</Notice>
      )}
      {missing.length > 0 && (
        <Notice>Sizes and rates leave out the brokers that did not respond: {missing.join(', ')}.</Notice>
      )}
      <Table
        label="Topics"
        columns={columns}
        rows={topics.filter(({ name }) => matches(name))}
        keyOf={({ name }) => name}
        empty={<Empty title="No topic matches the search" />}
      />
    </>
  );
}
