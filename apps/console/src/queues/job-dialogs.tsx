/** The dialogs that add a job and find one. */
import { type AnyJob, formatJob, undecoded } from '@fleetmq/client/formats';
import type { Client, JobPosition } from '@fleetmq/client/web';
import { useClient } from '../state/client.ts';
import { useIsAllowed } from '../state/permissions.ts';
import { type Closable, FormDialog, useCloseSignal } from '../ui/dialog.tsx';
import { Field, type FormValues, Select } from '../ui/form.tsx';
import { ContentFields, contentsIn } from './fields.tsx';

export function AddJobDialog({ name, onClose }: Closable & { name: string }) {
  const client = useClient();
  const mayRead = useIsAllowed(['READ', 'topic', name]) === true;
  const add = async (values: FormValues) => {
    const { value, ...options } = contentsIn(values);
    const jobId = values.text('jobId') || undefined;
    const delayMs = values.duration('delay');
    const checkDuplicate = jobId !== undefined && mayRead;
    const added = await client.queue(name).add(value, { ...options, jobId, delayMs, checkDuplicate });
    if (added.isDuplicate)
      throw new Error('The job was dropped, because an unfinished, dead or recently completed job has its ID.');
    const isCertain = jobId === undefined || checkDuplicate;
    return `Added job ${formatJob(added)}${isCertain ? '' : ', unless its ID is a duplicate, which you need READ to see'}.`;
  };
  return (
    <FormDialog title="Add a job" action="Add" onSubmit={add} onClose={onClose}>
      <ContentFields />
      <div class="fields">
        <Field label="Delay" name="delay" placeholder="None" hint="Such as 30s or 2h, up to 366d" />
        <Field label="Job ID" name="jobId" class="mono" placeholder="None" hint="A duplicate is dropped" />
      </div>
    </FormDialog>
  );
}

export function positionIn(text: string): JobPosition | undefined {
  const [, partition = 0, offset] = /^(?:(\d+):)?(\d+)$/.exec(text.trim()) ?? [];
  return offset === undefined ? undefined : { partition: Number(partition), offset: Number(offset) };
}

/** Text in the form `PARTITION:OFFSET` is also tried as a position if no job has it as its ID. */
async function findJob(
  client: Client,
  name: string,
  values: FormValues,
  signal: AbortSignal,
): Promise<AnyJob | undefined> {
  const queue = client.queue(name, undecoded);
  const text = values.text('job');
  const position = positionIn(text);
  if (values.text('by') === 'Job ID') {
    const job = await queue.job(text, { signal });
    if (job !== undefined) return { ...job, id: text };
    if (position === undefined || !text.includes(':')) return undefined;
  }
  if (position === undefined) throw new Error('A position is PARTITION:OFFSET, or OFFSET for partition 0.');
  return await queue.job(position, { signal });
}

export function FindJobDialog({ name, onFound, onClose }: Closable & { name: string; onFound: (job: AnyJob) => void }) {
  const client = useClient();
  const signal = useCloseSignal();
  const find = async (values: FormValues) => {
    const job = await findJob(client, name, values, signal);
    if (job === undefined)
      throw new Error('The queue does not know this job. It forgets finished jobs unless it keeps their results.');
    onClose();
    onFound(job);
    return undefined;
  };
  return (
    <FormDialog title="Find a job" action="Find" onSubmit={find} onClose={onClose}>
      <div class="fields">
        <Field label="Job" name="job" class="mono" required hint="An ID, or a position such as 0:42" />
        <Select label="Find by" name="by" options={['Job ID', 'Position']} />
      </div>
    </FormDialog>
  );
}
