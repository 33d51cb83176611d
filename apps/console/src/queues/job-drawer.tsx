/** One job in full. Its contents, error and worker ID are only ever rendered as text nodes. */
import { type AnyJob, escapeLines, escapeText, formatJob, isFinished, jobAt } from '@fleetmq/client/formats';
import { formatCount, formatTime, plural } from '../format.ts';
import { Content, Headers } from '../records/record-drawer.tsx';
import { useResource } from '../state/resource.ts';
import { type Closable, Dialog, useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Facts } from '../ui/layout.tsx';
import { Notice } from '../ui/states.tsx';
import { JobProgress } from './job-progress.tsx';
import { ChangeJobsDialog } from './queue-dialogs.tsx';
import { StateBadge } from './state-badge.tsx';

/** The drawer follows the job's state itself, because the job may leave the list from which it was opened. */
export function JobDrawer({ name, listed, onClose }: Closable & { name: string; listed: AnyJob }) {
  const { value: current } = useResource(
    formatJob(listed),
    async (client, signal) => (await jobAt(client, name, listed, { signal })) ?? null,
  );
  const job = current ?? listed;
  const { state, attempt, expiredLeases, dueAtMs, workerId, error, stack, result, progress } = job;
  const { id, priority, key, value, headers, addedAtMs } = listed;
  const isGone = current === null;
  const [dialog, open] = useDialog();
  const change = (action: 'retry' | 'discard') => () =>
    open((close) => <ChangeJobsDialog name={name} action={action} jobs={listed} onDone={onClose} onClose={close} />);
  const attempts = `${formatCount(attempt)}${expiredLeases > 0 ? ` (${plural(expiredLeases, 'lease')} expired)` : ''}`;
  const facts = {
    ...(id !== undefined && { ID: escapeText(id) }),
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
    <Dialog title={`Job ${formatJob(listed)}`} kind="drawer" onClose={onClose}>
      {isGone && <Notice>This job has completed or been discarded.</Notice>}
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
      {!isGone && !isFinished(job) && (
        <div class="row">
          {(state === 'dead' || state === 'delayed') && (
            <Button icon="back" needs={['WRITE', 'topic', name]} onClick={change('retry')}>
              Retry now
            </Button>
          )}
          <Button icon="trash" needs={['DELETE', 'topic', name]} onClick={change('discard')}>
            Discard
          </Button>
        </div>
      )}
      {dialog}
    </Dialog>
  );
}
