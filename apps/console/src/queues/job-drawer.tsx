/** One job in full. Its contents, error and worker ID are only ever rendered as text nodes. */
import { type AnyJob, escapeLines, escapeText, formatJob, isFinished, undecoded } from '@fleetmq/client/formats';
import type { JobPosition } from '@fleetmq/client/web';
import { useRef } from 'preact/hooks';
import { formatCount, formatTime, plural } from '../format.ts';
import { Content, Headers } from '../records/record-drawer.tsx';
import { useResource } from '../state/resource.ts';
import { href, route } from '../state/route.ts';
import { CopyButton } from '../ui/copy-button.tsx';
import { type Closable, Dialog, useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Facts } from '../ui/layout.tsx';
import { Loaded, Notice } from '../ui/states.tsx';
import { JobProgress } from './job-progress.tsx';
import { ChangeJobsDialog } from './queue-dialogs.tsx';
import { StateBadge } from './state-badge.tsx';

interface DrawerProps extends Closable {
  readonly name: string;
  readonly position: JobPosition;
  /** What the list knows of the job, unless the drawer was opened by its URL. */
  readonly listed: AnyJob | undefined;
}

/** The drawer follows the job's state itself, because the job may leave the list from which it was opened. */
export function JobDrawer({ name, position, listed, onClose }: DrawerProps) {
  const resource = useResource(
    formatJob(position),
    async (client, signal) => (await client.queue(name, undecoded).job(position, { signal })) ?? null,
  );
  const current = resource.value;
  // A finished job has lost its ID and contents, so those of the last unfinished one stay on screen.
  const known = useRef(listed);
  if (current && (known.current === undefined || !isFinished(current))) known.current = current;
  const contents = known.current;
  return (
    <Dialog title={`Job ${formatJob(position)}`} kind="drawer" onClose={onClose}>
      {contents === undefined ? (
        <Loaded resource={resource}>
          {() => <Notice>The queue does not know this job. It may have completed or been discarded.</Notice>}
        </Loaded>
      ) : (
        <JobDetails
          name={name}
          job={current ?? contents}
          contents={contents}
          isGone={current === null}
          onClose={onClose}
        />
      )}
    </Dialog>
  );
}

interface DetailsProps extends Closable {
  readonly name: string;
  readonly job: AnyJob;
  readonly contents: AnyJob;
  readonly isGone: boolean;
}

function JobDetails({ name, job, contents, isGone, onClose }: DetailsProps) {
  const { state, attempt, expiredLeases, dueAtMs, workerId, error, stack, result, progress } = job;
  const { id, priority, key, value, headers, addedAtMs } = contents;
  const isUnfinished = !isGone && !isFinished(job);
  const [dialog, open] = useDialog();
  const change = (action: 'retry' | 'discard') => () =>
    open((close) => <ChangeJobsDialog name={name} action={action} jobs={job} onDone={onClose} onClose={close} />);
  const link = (): string => String(new URL(href(route.value.path, { job: formatJob(job) }), location.href));
  const attempts = `${formatCount(attempt)}${expiredLeases > 0 ? ` (${plural(expiredLeases, 'lease')} expired)` : ''}`;
  const facts = {
    ...(id !== undefined && {
      ID: (
        <span class="job-id">
          <span class="mono">{escapeText(id)}</span>
          <CopyButton label="the ID" text={() => id} />
        </span>
      ),
    }),
    ...(!isGone && { State: <StateBadge state={state} /> }),
    ...(!isGone && progress !== undefined && { Progress: <JobProgress progress={progress} /> }),
    ...(priority !== undefined && { Priority: priority }),
    ...((attempt > 0 || !isFinished(job)) && { Attempts: attempts }),
    ...(addedAtMs !== undefined && { Added: formatTime(addedAtMs) }),
    ...(dueAtMs !== undefined && {
      [isFinished(job) ? 'Finished' : state === 'dead' ? 'Died' : 'Due']: formatTime(dueAtMs),
    }),
    ...(workerId !== undefined && { Worker: escapeText(workerId) }),
  };
  return (
    <>
      <div class="row spread">
        <div class="row">
          {isUnfinished && (state === 'dead' || state === 'delayed') && !job.isReplaced && (
            <Button icon="back" needs={['WRITE', 'topic', name]} onClick={change('retry')}>
              Retry now
            </Button>
          )}
          {isUnfinished && (
            <Button icon="trash" needs={['DELETE', 'topic', name]} onClick={change('discard')}>
              Discard
            </Button>
          )}
        </div>
        <span class="row muted">
          Link <CopyButton label="the link to this job" text={link} />
        </span>
      </div>
      {isGone && <Notice>This job has completed or been discarded.</Notice>}
      {isUnfinished && job.isReplaced && (
        <Notice>A newer job with its ID has replaced this one, so it cannot be retried.</Notice>
      )}
      {isUnfinished && job.holdsQueue && (
        <Notice tone="warning">This job holds the queue. No job starts until it is due, retried or discarded.</Notice>
      )}
      <Facts kind="list" facts={facts} />
      {result && <Content title="Result" bytes={result} />}
      {state === 'completed' && !result && <Notice>Its result is not kept{error && `: ${escapeText(error)}`}.</Notice>}
      {state !== 'completed' && error !== undefined && (
        <section class="stack tight" aria-label="Last error">
          <h3>Last error</h3>
          <pre class="content">{escapeLines(stack === undefined ? error : `${error}\n${stack}`)}</pre>
        </section>
      )}
      {key && <Content title="Key" bytes={key} />}
      {value && <Content title="Value" bytes={value} />}
      <Headers headers={headers} />
      {dialog}
    </>
  );
}
