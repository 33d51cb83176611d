/** The dialogs that create, pause, drain and purge a queue, and that retry and discard its jobs. */
import { describeChanged, formatJob } from '@fleetmq/client/formats';
import type { JobPosition, QueueDescription } from '@fleetmq/client/web';
import { plural } from '../format.ts';
import { useClient } from '../state/client.ts';
import { navigate } from '../state/route.ts';
import { type Closable, FormDialog } from '../ui/dialog.tsx';
import { Checkbox, Field, type FormValues } from '../ui/form.tsx';

export function CreateQueueDialog({ onClose }: Closable) {
  const { admin } = useClient();
  const create = async (values: FormValues) => {
    const name = values.text('name');
    const replicationFactor = values.number('replicas');
    const max = values.number('rateMax');
    await admin.queues.create(name, {
      partitions: values.number('partitions') ?? 1,
      ...(replicationFactor !== undefined && { replicationFactor }),
      attempts: values.number('attempts'),
      backoffMs: values.duration('backoff'),
      leaseMs: values.duration('lease'),
      rateLimit: max === undefined ? undefined : { max, perMs: values.duration('ratePer') ?? 1_000 },
      keepResultsMs: values.duration('keepResults'),
      keepDeadMs: values.duration('keepDead'),
      keepDeadCount: values.number('keepDeadCount'),
      priorityLevels: values.number('priorityLevels'),
      runningLimit: values.number('runningLimit'),
    });
    return `Created queue ${name}.`;
  };
  return (
    <FormDialog
      title="Create a queue"
      action="Create"
      onSubmit={create}
      onDone={(values) => navigate(['queues', values.text('name')])}
      onClose={onClose}
    >
      <Field label="Name" name="name" required />
      <div class="fields">
        <Field label="Attempts" name="attempts" type="number" min={1} placeholder="3" hint="Before a job is dead" />
        <Field label="Backoff" name="backoff" placeholder="1s" hint="Doubles with each failure" />
      </div>
      <div class="fields">
        <Field label="Lease" name="lease" placeholder="20s" hint="How long a worker may be silent" />
        <Field label="Keep results" name="keepResults" placeholder="None" hint="Such as 1h, up to 30d" />
      </div>
      <div class="fields">
        <Field label="Keep dead jobs" name="keepDead" placeholder="Unlimited" hint="Such as 7d, up to 366d" />
        <Field
          label="Dead job limit"
          name="keepDeadCount"
          type="number"
          min={0}
          placeholder="None"
          hint="The oldest are removed"
        />
      </div>
      <div class="fields">
        <Field
          label="Rate limit"
          name="rateMax"
          type="number"
          min={1}
          placeholder="None"
          hint="Attempts by all workers together"
        />
        <Field label="Per" name="ratePer" placeholder="1s" />
      </div>
      <div class="fields">
        <Field
          label="Running limit"
          name="runningLimit"
          type="number"
          min={1}
          placeholder="None"
          hint="Jobs at once, in all workers"
        />
        <Field
          label="Priority levels"
          name="priorityLevels"
          type="number"
          min={1}
          max={8}
          placeholder="1"
          hint="Up to 8"
        />
      </div>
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

/** `contents` is what is lost, such as `its 3 jobs`. */
export function PurgeDialog({ name, contents, onClose }: Closable & { name: string; contents: string }) {
  const { admin } = useClient();
  const purge = async () => {
    await admin.queues.purge(name);
    return `Purged queue ${name}.`;
  };
  return (
    <FormDialog
      title="Purge this queue?"
      action="Purge queue"
      isDestructive
      confirmName={name}
      onSubmit={purge}
      onClose={onClose}
    >
      <p>
        This empties <strong>{name}</strong>, and permanently removes {contents}. Its workers and schedules continue.
      </p>
    </FormDialog>
  );
}

export function DrainDialog({
  queue: { name, waiting, delayed, unread },
  onClose,
}: Closable & { queue: QueueDescription }) {
  const { admin } = useClient();
  // Unread jobs count as waiting, although some may be delayed.
  const jobsIn = (state: string, count: number): string =>
    unread > 0 ? `${state} jobs` : plural(count, `${state} job`);
  const drain = async (values: FormValues) => {
    const drained = await admin.queues.drain(name, { delayed: values.has('delayed') });
    return `Removed ${describeChanged(drained, 'the jobs')}.`;
  };
  return (
    <FormDialog
      title="Drain this queue?"
      action="Drain queue"
      isDestructive
      confirmName={name}
      onSubmit={drain}
      onClose={onClose}
    >
      <p>
        This permanently removes the {jobsIn('waiting', waiting)} of <strong>{name}</strong>. Running and dead jobs
        stay.
      </p>
      <Checkbox label={`Also remove the ${jobsIn('delayed', delayed)}`} name="delayed" />
    </FormDialog>
  );
}

interface ChangeJobsProps extends Closable {
  readonly name: string;
  readonly action: 'retry' | 'discard';
  /** One job, or all the dead ones. */
  readonly jobs: JobPosition | { readonly dead: number };
  readonly onDone?: () => void;
}

export function ChangeJobsDialog({ name, action, jobs, onDone, onClose }: ChangeJobsProps) {
  const { admin } = useClient();
  const isRetry = action === 'retry';
  const verb = isRetry ? 'Retry' : 'Discard';
  const what = 'dead' in jobs ? 'all dead jobs' : `job ${formatJob(jobs)}`;
  const change = async () => {
    const changed = await admin.queues[action](name, 'dead' in jobs ? 'dead' : [jobs]);
    const reason = isRetry ? 'is no longer dead or delayed, or a newer job has replaced it' : 'has finished';
    if (!('dead' in jobs) && changed.skipped.length > 0)
      throw new Error(`Nothing was changed, because ${what} ${reason}.`);
    return `${isRetry ? 'Retried' : 'Discarded'} ${describeChanged(changed, what)}.`;
  };
  return (
    <FormDialog
      title={`${verb} ${what}?`}
      action={verb}
      isDestructive={!isRetry}
      onSubmit={change}
      onDone={onDone}
      onClose={onClose}
    >
      <p>
        {'dead' in jobs && `The queue has ${plural(jobs.dead, 'dead job')}. `}
        {isRetry
          ? 'A retried job is due at once, and a dead one gets all its attempts again. A dead job that a newer one has replaced stays dead.'
          : 'A discarded job never starts again, and a running one is aborted. This cannot be undone.'}
      </p>
    </FormDialog>
  );
}
