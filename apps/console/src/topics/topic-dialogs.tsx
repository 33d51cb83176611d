/** The dialogs that create, grow and delete a topic. */

import { describeTopicBackup } from '@fleetmq/client/formats';
import { plural } from '../format.ts';
import { useBackup } from '../state/backup.ts';
import { useClient } from '../state/client.ts';
import { hasCode } from '../state/errors.ts';
import { navigate } from '../state/route.ts';
import { type Closable, FormDialog } from '../ui/dialog.tsx';
import { Field, type FormValues, Select, TextArea } from '../ui/form.tsx';
import { Notice } from '../ui/states.tsx';
import type { TopicShape } from './topic-stats.ts';

/** The cluster would take a plain number as milliseconds, which the field's label does not say. It knows the words for no limit. */
function retentionIn(values: FormValues): string {
  const text = values.text('retention').trim();
  return /^(-1|[a-z]*)$/i.test(text) ? text : String(values.duration('retention'));
}

export function CreateTopicDialog({ onClose }: Closable) {
  const { admin } = useClient();
  const create = async (values: FormValues) => {
    const name = values.text('name');
    const settings = [
      ['cleanup.policy', values.text('cleanup')],
      ['retention.ms', retentionIn(values)],
    ].filter(([, value]) => value !== '');
    for (const [setting, value] of values.pairs('settings')) settings.push([setting.trim(), value.trim()]);
    const repeated = settings.find(([setting], index) => settings.findIndex(([other]) => other === setting) < index);
    if (repeated !== undefined) throw new Error(`${repeated[0]} is given twice`);
    const replicationFactor = values.number('replicas');
    await admin.topics.create(name, {
      partitions: values.number('partitions') ?? 1,
      ...(replicationFactor !== undefined && { replicationFactor }),
      config: Object.fromEntries(settings),
    });
    return `Created topic ${name}.`;
  };
  return (
    <FormDialog
      title="Create a topic"
      action="Create"
      onSubmit={create}
      onDone={(values) => navigate(['topics', values.text('name')])}
      onClose={onClose}
    >
      <Field label="Name" name="name" required />
      <div class="fields">
        <Field label="Partitions" name="partitions" type="number" min={1} placeholder="1" />
        <Field label="Replicas" name="replicas" type="number" min={1} placeholder="Up to 3" />
      </div>
      <div class="fields">
        <Field label="Retention" name="retention" placeholder="Cluster default" hint="Such as 12h, 30d or unlimited" />
        <Select
          label="Cleanup policy"
          name="cleanup"
          options={[['', 'Cluster default'], 'delete', 'compact', 'compact,delete']}
        />
      </div>
      <TextArea label="Other settings" name="settings" hint="One name=value on each line" />
    </FormDialog>
  );
}

export function AddPartitionsDialog({ topic: { name, partitionCount }, onClose }: Closable & { topic: TopicShape }) {
  const { admin } = useClient();
  const add = async (values: FormValues) => {
    const { partitions } = await admin.topics.addPartitions(name, Number(values.text('total')));
    return `Topic ${name} now has ${plural(partitions.length, 'partition')}.`;
  };
  return (
    <FormDialog title="Add partitions" action="Add partitions" onSubmit={add} onClose={onClose}>
      <Field
        label="New total"
        name="total"
        type="number"
        min={partitionCount + 1}
        required
        hint={`The topic has ${plural(partitionCount, 'partition')}.`}
      />
      <Notice tone="warning">
        Partitions cannot be removed. Most keys move to another partition, so their new records may be consumed before
        their old ones.
      </Notice>
    </FormDialog>
  );
}

interface DeleteProps extends Closable {
  readonly kind: 'topic' | 'queue';
  readonly name: string;
  /** What is lost with it, such as `its 3 records`. */
  readonly contents: string;
}

export function DeleteTopicDialog({ kind, name, contents, onClose }: DeleteProps) {
  const { admin } = useClient();
  const { value, error } = useBackup();
  const backup = value?.status;
  const isBackupUnknown = error !== undefined;
  const remove = async () => {
    // A failure does not stop the deletion, which may be the way to free a disk while the store is down.
    const hasFailed =
      backup &&
      (await admin.backup.sync({ timeoutMs: 5_000 }).then(
        () => false,
        (failure) => !hasCode(failure, 'UNAUTHORIZED'),
      ));
    await (kind === 'queue' ? admin.queues.delete(name) : admin.topics.delete(name));
    return `Deleted ${kind} ${name}.${hasFailed ? ' Its last records may not be in the backup.' : ''}`;
  };
  return (
    <FormDialog
      title={`Delete this ${kind}?`}
      action={`Delete ${kind}`}
      isDestructive
      confirmName={name}
      onSubmit={remove}
      onDone={() => navigate([`${kind}s`])}
      onClose={onClose}
    >
      <p>
        This {backup ? 'deletes' : 'permanently deletes'} <strong>{name}</strong> and {contents}
        {!backup && isBackupUnknown && ', unless the cluster has a backup'}. Its producers and{' '}
        {kind === 'queue' ? 'workers' : 'consumers'} will fail.
      </p>
      {backup && <p>{describeTopicBackup(backup)}.</p>}
    </FormDialog>
  );
}
