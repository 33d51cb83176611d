/** The dialogs that create and pause a queue, and that retry and discard its jobs. */
import { formatJob } from '@fleetmq/client/formats';
import type { JobPosition, QueueDescription } from '@fleetmq/client/web';
import { plural } from '../format.ts';
import { useClient } from '../state/client.ts';
import { navigate } from '../state/route.ts';
import { type Closable, FormDialog } from '../ui/dialog.tsx';
import { Field, type FormValues } from '../ui/form.tsx';

export function CreateQueueDialog({ onClose }: Closable) {
  const { admin } = useClient();
  const create = async (values: FormValues) => {
    const name = values.text('name');
    const settings = ['queue.attempts', 'queue.backoff.ms', 'queue.lease.ms']
      .map((setting) => [setting, values.text(setting).trim()])
      .filter(([, value]) => value !== '');
    const replicationFactor = values.number('replicas');
    await admin.queues.create(name, {
      partitions: values.number('partitions') ?? 1,
      ...(replicationFactor !== undefined && { replicationFactor }),
      config: Object.fromEntries(settings),
    });
    navigate(['queues', name]);
    return `Created queue ${name}.`;
  };
  return (
    <FormDialog title="Create a queue" action="Create" onSubmit={create} onClose={onClose}>
      <Field label="Name" name="name" required />
      <div class="fields">
        <Field
          label="Attempts"
          name="queue.attempts"
          type="number"
          min={1}
          placeholder="3"
          hint="Before a job is dead"
        />
        <Field label="Backoff" name="queue.backoff.ms" placeholder="1s" hint="Doubles with each failure" />
      </div>
      <Field
        label="Lease"
        name="queue.lease.ms"
        placeholder="20s"
        hint="A job is delivered again if its worker is silent for this long"
      />
      <div class="fields">
        <Field
          label="Partitions"
          name="partitions"
          type="number"
          min={1}
          placeholder="1"
          hint="One serves any number of workers"
        />
        <Field label="Replicas" name="replicas" type="number" min={1} placeholder="Up to 3" />
      </div>
    </FormDialog>
  );
}

/** Pauses an active queue, or resumes a paused one. */
export function PauseDialog({ queue: { name, paused }, onClose }: Closable & { queue: QueueDescription }) {
  const { admin } = useClient();
  const verb = paused ? 'Resume' : 'Pause';
  const toggle = async () => {
    await (paused ? admin.queues.resume(name) : admin.queues.pause(name));
    return `${verb}d queue ${name}.`;
  };
  return (
    <FormDialog title={`${verb} this queue?`} action={`${verb} queue`} onSubmit={toggle} onClose={onClose}>
      <p>
        {paused
          ? 'Workers will receive jobs again.'
          : 'Workers will receive no more jobs. Running jobs finish, and jobs can still be added.'}
      </p>
    </FormDialog>
  );
}

interface ChangeJobsProps extends Closable {
  readonly queue: QueueDescription;
  readonly action: 'retry' | 'discard';
  readonly job: JobPosition | 'dead';
  readonly onDone?: () => void;
}

export function ChangeJobsDialog({ queue, action, job, onDone, onClose }: ChangeJobsProps) {
  const { admin } = useClient();
  const isRetry = action === 'retry';
  const verb = isRetry ? 'Retry' : 'Discard';
  const what = job === 'dead' ? 'all dead jobs' : `job ${formatJob(job)}`;
  const change = async () => {
    const { count, skipped } = await admin.queues[action](queue.name, job === 'dead' ? job : [job]);
    if (skipped.length > 0) throw new Error(`Nothing was changed, because the state of ${what} no longer allows it.`);
    onDone?.();
    return `${isRetry ? 'Retried' : 'Discarded'} ${plural(count, 'job')}.`;
  };
  return (
    <FormDialog title={`${verb} ${what}?`} action={verb} isDestructive={!isRetry} onSubmit={change} onClose={onClose}>
      <p>
        {job === 'dead' && `The queue has ${plural(queue.dead, 'dead job')}. `}
        {isRetry
          ? 'A retried job is due at once, and a dead one gets all its attempts again.'
          : 'A discarded job never runs. This cannot be undone.'}
      </p>
    </FormDialog>
  );
}
