/** The dialogs that reset and delete a group. The cluster refuses both while the group has members. */
import { type GroupReset, type PartitionReset, resetGroup } from '@fleetmq/client/formats';
import type { CommitResult, Position, ResetOptions } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { plural } from '../format.ts';
import { useClient } from '../state/client.ts';
import { navigate } from '../state/route.ts';
import { type Closable, FormDialog } from '../ui/dialog.tsx';
import { Field, type FormValues, Select } from '../ui/form.tsx';
import { Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import type { PartitionLag } from './partition-lag.ts';

interface GroupProps extends Closable {
  readonly groupId: string;
  readonly partitions: readonly PartitionLag[];
  readonly members: readonly unknown[];
}

const targets = [
  ['earliest', 'The oldest record'],
  ['latest', 'The end'],
  ['time', 'A time'],
  ['offset', 'An offset'],
] as const;

const idOf = ({ topic, partition }: PartitionReset): string => `${topic}/${partition}`;

const resetColumns: Column<PartitionReset>[] = [
  { title: 'Partition', cell: idOf },
  { title: 'Now', kind: 'number', cell: ({ previousOffset }) => previousOffset ?? 'None' },
  { title: 'After the reset', kind: 'number', cell: ({ offset }) => offset },
];

export function ResetDialog({ groupId, partitions, members, onClose }: GroupProps) {
  const { admin } = useClient();
  const [target, setTarget] = useState('earliest');
  /** `request` identifies the input, so that a reset is never applied with the preview of another. */
  const [preview, setPreview] = useState<{ request: string; reset: GroupReset } | undefined>(undefined);
  const submit = async (values: FormValues) => {
    const position = positionOf(values);
    const scope = scopeOf(values.text('scope'), partitions);
    const request = JSON.stringify([position, scope]);
    const dryRun = preview?.request !== request;
    const { lags } = await admin.groups.describe(groupId);
    const reset = await resetGroup(admin, { groupId, lags }, position, { ...scope, dryRun });
    assertAllSucceeded(reset.partitions, dryRun);
    if (!dryRun) return `Reset the offsets of ${plural(reset.partitions.length, 'partition')}.`;
    setPreview({ request, reset });
    return undefined;
  };
  const scopes = [...new Set(partitions.map(({ topic }) => topic)), ...partitions.map(({ id }) => id)];
  return (
    <FormDialog
      title="Reset offsets"
      action={preview ? 'Reset offsets' : 'Preview'}
      isDestructive={preview !== undefined}
      onSubmit={submit}
      onInput={() => setPreview(undefined)}
      onClose={onClose}
    >
      <MembersWarning count={members.length} />
      <div class="fields">
        <Select label="Topic or partition" name="scope" options={[['', 'All'], ...scopes]} />
        <Select label="Reset to" name="target" options={targets} onChange={setTarget} />
      </div>
      {target === 'time' && <Field label="Local time" name="time" type="datetime-local" step="any" required />}
      {target === 'offset' && <Field label="Offset" name="offset" inputmode="numeric" pattern="[0-9]+" required />}
      {preview && <Preview {...preview.reset} />}
    </FormDialog>
  );
}

function Preview({ partitions, effect }: GroupReset) {
  return (
    <>
      <div class="card">
        <Table label="Preview" columns={resetColumns} rows={partitions} keyOf={idOf} />
      </div>
      <Notice tone="warning">After the reset, the group {effect}. Its current offsets are not kept.</Notice>
    </>
  );
}

/** `choice` is the ID of a partition, a topic, or empty for all topics. */
function scopeOf(choice: string, partitions: readonly PartitionLag[]): ResetOptions {
  if (choice === '') return {};
  const chosen = partitions.find(({ id }) => id === choice);
  return chosen ? { partitions: [{ topic: chosen.topic, partition: chosen.partition }] } : { topics: [choice] };
}

function positionOf(values: FormValues): Position {
  const target = values.text('target');
  if (target === 'earliest' || target === 'latest') return target;
  return target === 'time' ? new Date(values.text('time')) : Number(values.text('offset'));
}

function assertAllSucceeded(results: readonly CommitResult[], isPreview: boolean): void {
  const failures = results.flatMap(({ error }) => error ?? []);
  if (failures.length === 0) return;
  const others = isPreview || failures.length === results.length ? '' : '\nThe other partitions were reset.';
  throw new Error(`${plural(failures.length, 'partition')} cannot be reset: ${failures[0]?.message}${others}`);
}

export function DeleteGroupDialog({ groupId, partitions, members, onClose }: GroupProps) {
  const { groups } = useClient().admin;
  const remove = async () => {
    await groups.delete(groupId);
    return `Deleted group ${groupId}.`;
  };
  return (
    <FormDialog
      title="Delete this group?"
      action="Delete group"
      isDestructive
      onSubmit={remove}
      onDone={() => navigate(['groups'])}
      onClose={onClose}
    >
      <MembersWarning count={members.length} />
      <p>
        This permanently deletes the committed offsets of <strong>{groupId}</strong> in{' '}
        {plural(partitions.length, 'partition')}. A consumer that joins it later may skip or repeat records.
      </p>
    </FormDialog>
  );
}

function MembersWarning({ count }: { count: number }) {
  return count === 0 ? null : (
    <Notice tone="warning">The group has {plural(count, 'member')}. Stop its consumers first.</Notice>
  );
}
