/**
 * One screen of a queue's jobs. The URL parameters `partition`, `from` and, for completed jobs, `time` say where it starts, and
 * `job` opens a job's drawer.
 */
import { type AnyJob, formatJob } from '@fleetmq/client/formats';
import type { JobCursor, QueueDescription } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { plural } from '../format.ts';
import { route, setParams, useParam } from '../state/route.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Card } from '../ui/layout.tsx';
import { Empty, Loaded } from '../ui/states.tsx';
import { FindJobDialog, positionIn } from './job-dialogs.tsx';
import { JobDrawer } from './job-drawer.tsx';
import { type JobQuery, useJobSearch } from './job-search.ts';
import { JobTable } from './job-table.tsx';
import { ChangeJobsDialog, DrainDialog } from './queue-dialogs.tsx';

interface JobsProps {
  readonly queue: QueueDescription;
  readonly state: JobQuery['state'];
}

export function JobsTab({ queue, state }: JobsProps) {
  const { name, dead, waiting, delayed } = queue;
  const [dialog, open] = useDialog(queue);
  const [selected, setSelected] = useState<AnyJob | undefined>(undefined);
  const opened = useParam('job');
  const position = positionIn(opened);
  const select = (job: AnyJob): void => {
    setSelected(job);
    setParams({ job: formatJob(job) });
  };
  // A dialog also reports its closing after the URL has moved on.
  const closeDrawer = (): void => {
    if (route.value.params.get('job') === opened) setParams({ job: '' });
  };
  const changeDead = (action: 'retry' | 'discard') => () =>
    open((onClose, latest) => (
      <ChangeJobsDialog name={name} action={action} jobs={{ dead: latest.dead }} onClose={onClose} />
    ));
  const actions = (
    <>
      {dead > 0 && (state === undefined || state === 'dead') && (
        <>
          <Button icon="back" needs={['WRITE', 'topic', name]} onClick={changeDead('retry')}>
            Retry all dead
          </Button>
          <Button icon="trash" needs={['DELETE', 'topic', name]} onClick={changeDead('discard')}>
            Discard all dead
          </Button>
        </>
      )}
      {waiting + delayed > 0 && (state === undefined || state === 'waiting' || state === 'delayed') && (
        <Button
          needs={['DELETE', 'topic', name]}
          onClick={() => open((onClose, latest) => <DrainDialog queue={latest} onClose={onClose} />)}
        >
          Drain
        </Button>
      )}
      <Button
        needs={['READ', 'topic', name]}
        onClick={() => open((onClose) => <FindJobDialog name={name} onFound={select} onClose={onClose} />)}
      >
        Find job
      </Button>
    </>
  );
  return (
    <Card title="Jobs" aside={actions}>
      {state === 'completed' && queue.settings.keepResultsMs === undefined ? (
        <Empty title="This queue does not keep completed jobs">
          <p>To list them with their results, set queue.results.ms under Settings.</p>
        </Empty>
      ) : (
        <JobList queue={queue} state={state} select={select} />
      )}
      {dialog}
      {position && (
        <JobDrawer
          key={opened}
          name={name}
          position={position}
          listed={selected && formatJob(selected) === opened ? selected : undefined}
          onClose={closeDrawer}
        />
      )}
    </Card>
  );
}

function useStart(): JobCursor | undefined {
  const partition = useParam('partition');
  const offset = useParam('from');
  const time = useParam('time');
  if (partition === '' && offset === '') return undefined;
  return { partition: Number(partition), offset: Number(offset), finishedAtMs: time === '' ? undefined : Number(time) };
}

function startAt(cursor: JobCursor | undefined): void {
  setParams({ partition: cursor?.partition, from: cursor?.offset, time: cursor?.finishedAtMs });
}

/** Unread jobs count as waiting, but some may prove to be delayed. */
function countOf({ queue, state }: JobsProps): number | undefined {
  if (state === undefined || state === 'completed') return undefined;
  return queue.unread === 0 || state === 'running' || state === 'dead' ? queue[state] : undefined;
}

function JobList({ queue, state, select }: JobsProps & { readonly select: (job: AnyJob) => void }) {
  const from = useStart();
  const search = useJobSearch({ name: queue.name, state, from, count: from ? undefined : countOf({ queue, state }) });
  const { jobs, next, isComplete } = search.value ?? {};
  const kind = `${state ?? 'unfinished'} jobs`;
  const empty = isComplete && <Empty title={`No ${from ? 'further ' : ''}${kind}`} />;
  return (
    <>
      <Loaded resource={search}>
        {(found) => <JobTable jobs={found.jobs} state={state} select={select} empty={empty} />}
      </Loaded>
      {(next !== undefined || from !== undefined) && (
        <div class="table-footer">
          <span role="status">
            {jobs && `${plural(jobs.length, 'job')} ${isComplete ? 'on this page' : 'so far'}`}
            {next && !isComplete && `. Searching for ${kind} at ${formatJob(next)}…`}
          </span>
          <Button disabled={!from} onClick={() => startAt(undefined)}>
            First page
          </Button>
          <Button disabled={!next || !isComplete} onClick={() => startAt(next)}>
            Next page
          </Button>
        </div>
      )}
    </>
  );
}
