import type { TopicDescription } from '@fleetmq/client/web';
import { type ConfigEntry, ConfigSource } from '@fleetmq/gen/common/metadata';
import { formatBytes, formatDuration } from '../format.ts';
import { useClient } from '../state/client.ts';
import { type Closable, FormDialog, useDialog } from '../ui/dialog.tsx';
import { Button, Field, type FormValues } from '../ui/form.tsx';
import { IconButton } from '../ui/icon.tsx';
import { Badge, Card } from '../ui/layout.tsx';
import { Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { DeleteTopicDialog } from './topic-dialogs.tsx';
import type { TopicStats } from './topic-stats.ts';

export function SettingsTab({
  description: { topic, config },
  stats,
}: {
  description: TopicDescription;
  stats: TopicStats | undefined;
}) {
  const [dialog, open] = useDialog();
  const edit = (entry: ConfigEntry) =>
    open((onClose) => <SettingDialog topic={topic.name} entry={entry} onClose={onClose} />);
  const columns: Column<ConfigEntry>[] = [
    { title: 'Setting', kind: 'mono', cell: ({ name }) => name },
    { title: 'Value', cell: (entry) => <SettingValue {...entry} /> },
    {
      title: 'Source',
      width: 9,
      isMinor: true,
      cell: ({ source }) =>
        source === ConfigSource.TOPIC ? (
          <Badge tone="good">This topic</Badge>
        ) : (
          <span class="muted">{source === ConfigSource.CLUSTER ? 'Cluster' : 'Default'}</span>
        ),
    },
    {
      title: 'Edit',
      kind: 'actions',
      width: 3.5,
      cell: (entry) => (
        <IconButton
          icon="edit"
          needs={['ALTER', 'topic', topic.name]}
          label={`Edit ${entry.name}`}
          onClick={() => edit(entry)}
        />
      ),
    },
  ];
  const remove = (
    <Button
      icon="trash"
      needs={['DELETE', 'topic', topic.name]}
      onClick={() => open((onClose) => <DeleteTopicDialog name={topic.name} stats={stats} onClose={onClose} />)}
    >
      Delete topic
    </Button>
  );
  return (
    <Card title="Settings" aside={!topic.internal && remove}>
      <Table label="Settings" columns={columns} rows={config} keyOf={({ name }) => name} />
      {dialog}
    </Card>
  );
}

function SettingValue({ name, value }: ConfigEntry) {
  const format = name.endsWith('.ms') ? formatDuration : name.endsWith('.bytes') ? formatBytes : undefined;
  return (
    <>
      {value} {format && <span class="muted">({value === '-1' ? 'unlimited' : format(Number(value))})</span>}
    </>
  );
}

function SettingDialog({
  topic,
  entry: { name, value, description },
  onClose,
}: Closable & { topic: string; entry: ConfigEntry }) {
  const { admin } = useClient();
  const save = async (values: FormValues) => {
    const text = values.text('value').trim();
    await admin.alterTopicConfig(topic, text === '' ? { remove: [name] } : { set: { [name]: text } });
    return text === '' ? `Topic ${topic} now inherits ${name}.` : `Set ${name} to ${text}.`;
  };
  return (
    <FormDialog title={name} action="Save" onSubmit={save} onClose={onClose}>
      <p class="muted">{description}</p>
      <Field
        label="Value"
        name="value"
        defaultValue={value}
        hint="Units such as 7d and 10GiB are accepted. Leave it empty to inherit the cluster's default."
      />
      {/^(retention\.|cleanup\.)/.test(name) && (
        <Notice tone="warning">Records that the new value does not retain are deleted permanently.</Notice>
      )}
      {name === 'flush.policy' && <Notice tone="warning">Any policy but fsync can lose acknowledged records.</Notice>}
    </FormDialog>
  );
}
