import type { TopicDescription } from '@fleetmq/client/web';
import { type ConfigEntry, ConfigSource } from '@fleetmq/gen/common/metadata';
import { formatBytes, formatDuration, plural } from '../format.ts';
import { useClient } from '../state/client.ts';
import { type Closable, FormDialog, useDialog } from '../ui/dialog.tsx';
import { Button, Field, type FormValues } from '../ui/form.tsx';
import { IconButton } from '../ui/icon.tsx';
import { Badge, Card } from '../ui/layout.tsx';
import { Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { DeleteTopicDialog } from './topic-dialogs.tsx';
import { formatSize, type TopicStats } from './topic-stats.ts';

export function SettingsTab({
  description: { topic, config },
  stats,
}: {
  description: TopicDescription;
  stats: TopicStats | undefined;
}) {
  const contents =
    stats === undefined ? 'all its records' : `its ${plural(stats.records, 'record')} (${formatSize(stats)})`;
  const [dialog, open] = useDialog(contents);
  const remove = (
    <Button
      icon="trash"
      needs={['DELETE', 'topic', topic.name]}
      onClick={() =>
        open((onClose, latest) => (
          <DeleteTopicDialog kind="topic" name={topic.name} contents={latest} onClose={onClose} />
        ))
      }
    >
      Delete topic
    </Button>
  );
  return (
    <Card title="Settings" aside={!topic.internal && remove}>
      <SettingsTable topic={topic.name} config={config} />
      {dialog}
    </Card>
  );
}

export function SettingsTable({ topic, config }: { topic: string; config: readonly ConfigEntry[] }) {
  const [dialog, open] = useDialog();
  const edit = (entry: ConfigEntry) =>
    open((onClose) => <SettingDialog topic={topic} entry={entry} onClose={onClose} />);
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
          needs={['ALTER', 'topic', topic]}
          label={`Edit ${entry.name}`}
          onClick={() => edit(entry)}
        />
      ),
    },
  ];
  return (
    <>
      <Table label="Settings" columns={columns} rows={config} keyOf={({ name }) => name} />
      {dialog}
    </>
  );
}

function SettingValue({ name, value, note }: ConfigEntry) {
  if (note !== '')
    return (
      <>
        {value} <span class="muted">({note})</span>
      </>
    );
  const format = name.endsWith('.ms') ? formatDuration : name.endsWith('.bytes') ? formatBytes : undefined;
  const special = { '-1': 'unlimited', '-2': `the same as ${name.replace('local.', '')}` }[value];
  return (
    <>
      {value} {format && <span class="muted">({special ?? format(Number(value))})</span>}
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
    await admin.topics.configure(topic, text === '' ? { remove: [name] } : { config: { [name]: text } });
    return text === '' ? `Topic ${topic} now inherits ${name}.` : `Set ${name} to ${text}.`;
  };
  return (
    <FormDialog title={name} action="Save" onSubmit={save} onClose={onClose}>
      <p class="muted">{description}</p>
      <Field
        label="Value"
        name="value"
        defaultValue={value}
        hint="Units such as 7d and 10GiB are accepted. Leave it empty to inherit the default."
      />
      {/^(retention\.|cleanup\.)/.test(name) && (
        <Notice tone="warning">Records that the new value does not retain are deleted permanently.</Notice>
      )}
      {name === 'remote.storage.enable' && value === 'true' && (
        <Notice tone="warning">Turning this off permanently deletes the records that are in tiered storage.</Notice>
      )}
      {name === 'flush.policy' && <Notice tone="warning">Any policy but fsync can lose acknowledged records.</Notice>}
    </FormDialog>
  );
}
