/** One topic: its figures and actions, above the tab that the URL selects. */
import type { TopicDescription } from '@fleetmq/client/web';
import { formatRate, plural } from '../format.ts';
import { AggregateTab } from '../records/aggregate-tab.tsx';
import { ImportDialog } from '../records/import-dialog.tsx';
import { ProduceDialog } from '../records/produce-dialogs.tsx';
import { RecordsTab } from '../records/records-tab.tsx';
import { ValuesTab } from '../records/values-tab.tsx';
import { isTransient, messageOf } from '../state/errors.ts';
import { type Resource, useResource } from '../state/resource.ts';
import { href, route } from '../state/route.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Card, Page, Tabs } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';
import { GroupsTab } from './groups-tab.tsx';
import { PartitionsTab } from './partitions-tab.tsx';
import { SchemaTab } from './schema-tab.tsx';
import { SettingsTab } from './settings-tab.tsx';
import { TopicSchemaProvider } from './topic-schema.tsx';
import { formatSize, readTopicStats, type TopicStats } from './topic-stats.ts';

const tabs = {
  records: 'Records',
  values: 'Values',
  aggregate: 'Aggregate',
  groups: 'Consumers',
  partitions: 'Partitions',
  schema: 'Schema',
  settings: 'Settings',
};

export function TopicScreen({ topic }: { topic: string }) {
  const tab = route.use().path[2] ?? 'records';
  const description = useResource(topic, ({ admin }, signal) => admin.topics.describe(topic, { signal }));
  const partitionCount = description.value?.topic.partitions.length ?? 0;
  const isRestoring = description.value?.topic.restoring === true;
  const isQueue = description.value?.config.some(({ name, value }) => name === 'cleanup.policy' && value === 'queue');
  const shape = { name: topic, partitionCount };
  const stats = useResource(topic, (client, signal) => readTopicStats(client, topic, signal));
  const [dialog, open] = useDialog();
  const actions = description.value?.topic.internal === false && (
    <>
      <Button
        icon="upload"
        needs={['WRITE', 'topic', topic]}
        onClick={() => open((onClose) => <ImportDialog topic={topic} onClose={onClose} />)}
      >
        Import
      </Button>
      <Button
        kind="primary"
        icon="plus"
        needs={['WRITE', 'topic', topic, 'any partition']}
        onClick={() => open((onClose) => <ProduceDialog topic={shape} onClose={onClose} />)}
      >
        Produce
      </Button>
    </>
  );
  return (
    <Page title={topic} parent="Topics" summary={stats.value && summaryOf(stats.value)} actions={actions}>
      {isRestoring && (
        <Notice tone="warning">
          The topic {topic} is being{' '}
          {description.value?.topic.importId ? 'imported from Kafka' : 'restored from a backup'}.
        </Notice>
      )}
      {isQueue && (
        <Notice>
          This topic is a <a href={href(['queues', topic])}>queue</a>. Its records include finished jobs, and retention
          does not apply.
        </Notice>
      )}
      {!isRestoring && tab !== 'partitions' && isTransient(stats.error) && (
        <Notice tone="warning">Offsets are unavailable: {messageOf(stats.error)}</Notice>
      )}
      {stats.value?.tieringProblems.map((line) => (
        <Notice key={line} tone="warning">
          Tiered storage {line}
        </Notice>
      ))}
      <Tabs base={['topics', topic]} tabs={tabs} current={tab} />
      <Loaded resource={description}>
        {(value) => (
          <TopicSchemaProvider topic={value.topic}>
            <Tab key={value.topic.topicId} tab={tab} description={value} stats={stats} />
          </TopicSchemaProvider>
        )}
      </Loaded>
      {dialog && description.value && (
        <TopicSchemaProvider topic={description.value.topic}>{dialog}</TopicSchemaProvider>
      )}
    </Page>
  );
}

function Tab({ tab, description, stats }: { tab: string; description: TopicDescription; stats: Resource<TopicStats> }) {
  const { name, partitions } = description.topic;
  if (description.topic.restoring && ['records', 'values', 'aggregate'].includes(tab)) return null;
  if (tab === 'records') return <RecordsTab topic={{ name, partitionCount: partitions.length }} />;
  if (tab === 'values') return <ValuesTab topic={name} />;
  if (tab === 'aggregate') return <AggregateTab topic={name} />;
  if (tab === 'groups') return <GroupsTab topic={name} />;
  if (tab === 'partitions') return <PartitionsTab description={description} stats={stats} />;
  if (tab === 'schema') return <SchemaTab description={description} />;
  if (tab === 'settings') return <SettingsTab description={description} stats={stats.value} />;
  return (
    <Card>
      <Empty title="This page does not exist" />
    </Card>
  );
}

function summaryOf(stats: TopicStats): string {
  const { partitions, records, recordsPerSecond } = stats;
  const parts = [plural(partitions.length, 'partition'), plural(records, 'record'), formatSize(stats)];
  return (recordsPerSecond === undefined ? parts : [...parts, formatRate(recordsPerSecond)]).join(' · ');
}
