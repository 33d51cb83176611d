/** One job in full. Its contents, error and worker ID are only ever rendered as text nodes. */
import { escapeLines, escapeText, formatJob } from '@fleetmq/client/formats';
import type { JobDescription, QueueDescription } from '@fleetmq/client/web';
import { formatCount, formatTime, plural } from '../format.ts';
import { Content, Headers } from '../records/record-drawer.tsx';
import { useResource } from '../state/resource.ts';
import { type Closable, Dialog, useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Facts } from '../ui/layout.tsx';
import { Notice } from '../ui/states.tsx';
import { ChangeJobsDialog } from './queue-dialogs.tsx';
import { StateBadge } from './state-badge.tsx';

/** The drawer follows the job's state itself, because the job may leave the list from which it was opened. */
export function JobDrawer({ queue, listed, onClose }: Closable & { queue: QueueDescription; listed: JobDescription }) {
  const { value: current } = useResource(
    formatJob(listed),
    async ({ admin }, signal) => (await admin.queues.job(queue.name, listed, { signal })) ?? null,
  );
  const { state, attempt, expiredLeases, addedAtMs, dueAtMs, workerId, error } = current ?? listed;
  const { key, value, headers } = listed;
  const isGone = current === null;
  const [dialog, open] = useDialog();
  const change = (action: 'retry' | 'discard') => () =>
    open((close) => <ChangeJobsDialog queue={queue} action={action} job={listed} onDone={onClose} onClose={close} />);
  const facts = {
    ...(!isGone && { State: <StateBadge state={state} /> }),
    Attempts: `${formatCount(attempt)}${expiredLeases > 0 ? ` (${plural(expiredLeases, 'lease')} expired)` : ''}`,
    Added: formatTime(addedAtMs),
    ...(dueAtMs !== undefined && { [state === 'dead' ? 'Died' : 'Due']: formatTime(dueAtMs) }),
    ...(workerId !== undefined && { Worker: escapeText(workerId) }),
  };
  return (
    <Dialog title={`Job ${formatJob(listed)}`} kind="drawer" onClose={onClose}>
      {isGone && <Notice>This job has completed or been discarded.</Notice>}
      <Facts kind="list" facts={facts} />
      {error !== undefined && (
        <section class="stack tight" aria-label="Last error">
          <h3>Last error</h3>
          <pre class="content">{escapeLines(error)}</pre>
        </section>
      )}
      {key && <Content title="Key" bytes={key} />}
      {value && <Content title="Value" bytes={value} />}
      <Headers headers={headers} />
      {!isGone && state !== 'running' && (
        <div class="row">
          {state !== 'waiting' && (
            <Button icon="back" needs={['WRITE', 'topic', queue.name]} onClick={change('retry')}>
              Retry now
            </Button>
          )}
          <Button icon="trash" needs={['DELETE', 'topic', queue.name]} onClick={change('discard')}>
            Discard
          </Button>
        </div>
      )}
      {dialog}
    </Dialog>
  );
}
