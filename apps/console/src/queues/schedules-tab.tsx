/** A queue's schedules, and the dialogs that set, show and remove one. */
import { escapeText, formatTiming, undecoded } from '@fleetmq/client/formats';
import type { ScheduleDescription } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { formatTime } from '../format.ts';
import { Content, Headers, ShortContent } from '../records/record-drawer.tsx';
import { useClient } from '../state/client.ts';
import { useResource } from '../state/resource.ts';
import { type Closable, Dialog, FormDialog, useDialog } from '../ui/dialog.tsx';
import { Button, Checkbox, Field, type FormValues, Select } from '../ui/form.tsx';
import { Card, Facts } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { ContentFields, contentsIn } from './fields.tsx';
import { StateBadge } from './state-badge.tsx';

type Schedule = ScheduleDescription<Uint8Array>;

const timingOf = (schedule: Schedule): string =>
  `${escapeText(formatTiming(schedule))}${schedule.skipIfPending ? ' unless pending' : ''}`;
const nextTimeOf = ({ nextAtMs }: Pick<Schedule, 'nextAtMs'>): string => formatTime(nextAtMs).slice(0, -4);

const columns: Column<Schedule>[] = [
  {
    title: 'State',
    width: 6,
    cell: ({ problem }) => <StateBadge state={problem === undefined ? 'active' : 'failing'} />,
  },
  { title: 'Timing', kind: 'mono', isMinor: true, cell: timingOf },
  { title: 'Next job', width: 11, isMinor: true, cell: nextTimeOf },
  { title: 'Value', kind: 'mono', isMinor: true, cell: ({ value }) => <ShortContent bytes={value} absent="none" /> },
];

export function SchedulesTab({ name }: { name: string }) {
  const schedules = useResource(name, (client, signal) => client.queue(name, undecoded).schedules({ signal }));
  const [selectedId, select] = useState<string | undefined>(undefined);
  const [dialog, open] = useDialog();
  const selected = schedules.value?.find(({ id }) => id === selectedId);
  const opener: Column<Schedule> = {
    title: 'Schedule',
    cell: ({ id }) => (
      <button type="button" class="link row-button" onClick={() => select(id)}>
        {escapeText(id)}
      </button>
    ),
  };
  const set = (
    <Button
      icon="plus"
      needs={['WRITE', 'topic', name]}
      onClick={() => open((onClose) => <SetDialog name={name} onClose={onClose} />)}
    >
      Set schedule
    </Button>
  );
  const none = (
    <Empty title="No schedules">
      <p>A schedule adds a job at fixed times or intervals.</p>
    </Empty>
  );
  return (
    <Card title="Schedules" aside={set}>
      <Loaded resource={schedules}>
        {(rows) => (
          <Table label="Schedules" columns={[opener, ...columns]} rows={rows} keyOf={({ id }) => id} empty={none} />
        )}
      </Loaded>
      {selected && <ScheduleDrawer name={name} schedule={selected} onClose={() => select(undefined)} />}
      {dialog}
    </Card>
  );
}

function ScheduleDrawer({ name, schedule, onClose }: Closable & { name: string; schedule: Schedule }) {
  const { id, key, value, headers, problem } = schedule;
  const client = useClient();
  const [dialog, open] = useDialog();
  const remove = async () => {
    await client.queue(name).unschedule(id);
    return `Removed schedule ${escapeText(id)}.`;
  };
  const confirm = (close: () => void) => (
    <FormDialog
      title="Remove this schedule?"
      action="Remove schedule"
      isDestructive
      onSubmit={remove}
      onDone={onClose}
      onClose={close}
    >
      <p>The jobs that it has added stay in the queue. An application that sets it at startup will create it again.</p>
    </FormDialog>
  );
  return (
    <Dialog title="Schedule" kind="drawer" onClose={onClose}>
      {problem !== undefined && <Notice tone="danger">Its job cannot be added: {escapeText(problem)}</Notice>}
      <Facts kind="list" facts={{ ID: escapeText(id), Timing: timingOf(schedule), 'Next job': nextTimeOf(schedule) }} />
      {key && <Content title="Key" bytes={key} />}
      <Content title="Value" bytes={value} />
      <Headers headers={headers} />
      <div class="row">
        <Button icon="trash" needs={['WRITE', 'topic', name]} onClick={() => open(confirm)}>
          Remove
        </Button>
      </div>
      {dialog}
    </Dialog>
  );
}

function SetDialog({ name, onClose }: Closable & { name: string }) {
  const client = useClient();
  const [kind, setKind] = useState('Cron');
  const set = async (values: FormValues) => {
    const { value, ...contents } = contentsIn(values);
    const options = { ...contents, skipIfPending: values.has('skipIfPending') };
    const timing =
      kind === 'Cron'
        ? { cron: values.text('cron').trim(), timeZone: values.text('timeZone').trim() || undefined }
        : { everyMs: values.duration('every') };
    const schedule = await client.queue(name).schedule(values.text('schedule'), timing, value, options);
    return `Set schedule ${escapeText(schedule.id)}. Its next job is at ${nextTimeOf(schedule)}.`;
  };
  return (
    <FormDialog title="Set a schedule" action="Save" onSubmit={set} onClose={onClose}>
      <div class="fields">
        <Field label="ID" name="schedule" required hint="Replaces a schedule with this ID" />
        <Select label="Timing" options={['Cron', 'Interval']} selected={kind} onChange={setKind} />
      </div>
      {kind === 'Cron' ? (
        <div class="fields">
          <Field label="Expression" name="cron" class="mono" required hint="Such as 30 6 * * 1-5" />
          <Field label="Time zone" name="timeZone" placeholder="UTC" hint="Such as Europe/Berlin" />
        </div>
      ) : (
        <Field label="Every" name="every" required hint="Such as 30s or 2h" />
      )}
      <Checkbox label="Skip while its last job is waiting or delayed" name="skipIfPending" />
      <ContentFields />
    </FormDialog>
  );
}
