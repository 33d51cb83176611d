/** One page of a queue's jobs. The URL parameters `partition` and `from` say where it starts. */
import { type AnyJob, escapeText, formatJob } from '@fleetmq/client/formats';
import type { JobDescription, JobPosition, JobState, QueueDescription } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { formatCount, formatDuration, plural, unknown } from '../format.ts';
import { ShortContent } from '../records/record-drawer.tsx';
import { useResource } from '../state/resource.ts';
import { setParams, useParam } from '../state/route.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Card } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { FindJobDialog } from './job-dialogs.tsx';
import { JobDrawer } from './job-drawer.tsx';
import { JobProgress } from './job-progress.tsx';
import { ChangeJobsDialog } from './queue-dialogs.tsx';
import { StateBadge } from './state-badge.tsx';

/** A page is polled, so it ends early if its values are large. */
const pageJobsMax = 50;
const pageBytesMax = 1024 * 1024;

interface JobPage {
  readonly jobs: readonly JobDescription[];
  readonly next?: JobPosition;
}

async function readPage(listed: AsyncIterable<JobDescription>): Promise<JobPage> {
  const jobs: JobDescription[] = [];
  let bytes = 0;
  for await (const job of listed) {
    if (jobs.length === pageJobsMax || bytes >= pageBytesMax) return { jobs, next: job };
    jobs.push(job);
    bytes += job.value?.length ?? 0;
  }
  return { jobs };
}

export function JobsTab({ queue, state }: { queue: QueueDescription; state: JobState | undefined }) {
  const { name, dead, unread } = queue;
  const from = { partition: Number(useParam('partition')), offset: Number(useParam('from')) };
  const isFirstPage = from.partition === 0 && from.offset === 0;
  const page = useResource(formatJob(from), ({ admin }, signal) =>
    readPage(admin.queues.jobs(name, { state, from, limit: pageJobsMax + 1, signal })),
  );
  const [dialog, open] = useDialog();
  const [selected, select] = useState<AnyJob | undefined>(undefined);
  const changeDead = (action: 'retry' | 'discard') => () =>
    open((onClose) => <ChangeJobsDialog name={name} action={action} jobs={{ dead }} onClose={onClose} />);
  const bulkActions = dead > 0 && (state === undefined || state === 'dead') && (
    <>
      <Button icon="back" needs={['WRITE', 'topic', name]} onClick={changeDead('retry')}>
        Retry all dead
      </Button>
      <Button icon="trash" needs={['DELETE', 'topic', name]} onClick={changeDead('discard')}>
        Discard all dead
      </Button>
    </>
  );
  const actions = (
    <>
      {bulkActions}
      <Button
        needs={['READ', 'topic', name]}
        onClick={() => open((onClose) => <FindJobDialog name={name} onFound={select} onClose={onClose} />)}
      >
        Find job
      </Button>
    </>
  );
  const next = page.value?.next;
  return (
    <Card title="Jobs" aside={actions}>
      {unread > 0 && (state === undefined || state === 'waiting') && (
        <Notice>The list leaves out {plural(unread, 'record')} that the coordinator has not read yet.</Notice>
      )}
      <Loaded resource={page}>
        {({ jobs }) => (
          <JobTable
            jobs={jobs}
            select={select}
            none={`No ${isFirstPage ? '' : 'further '}${state ?? 'unfinished'} jobs`}
          />
        )}
      </Loaded>
      {(next !== undefined || !isFirstPage) && (
        <div class="table-footer">
          <span role="status">{page.value && `${plural(page.value.jobs.length, 'job')} on this page`}</span>
          <Button disabled={isFirstPage} onClick={() => setParams({ partition: '', from: '' })}>
            First page
          </Button>
          <Button disabled={!next} onClick={() => setParams({ partition: next?.partition, from: next?.offset })}>
            Next page
          </Button>
        </div>
      )}
      {dialog}
      {selected && <JobDrawer name={name} listed={selected} onClose={() => select(undefined)} />}
    </Card>
  );
}

const errorLengthMax = 200;

const columns: Column<JobDescription>[] = [
  { title: 'State', width: 6, cell: ({ state }) => <StateBadge state={state} /> },
  { title: 'Attempts', kind: 'number', width: 5.5, isMinor: true, cell: ({ attempt }) => formatCount(attempt) },
  {
    title: 'Age',
    kind: 'number',
    width: 5.5,
    isMinor: true,
    cell: ({ addedAtMs }) => formatDuration(Math.max(0, Date.now() - addedAtMs)),
  },
  {
    title: 'Due in',
    kind: 'number',
    width: 5.5,
    isMinor: true,
    cell: ({ state, dueAtMs = 0 }) =>
      state === 'delayed' ? formatDuration(Math.max(0, dueAtMs - Date.now())) : unknown,
  },
  {
    title: 'Key',
    kind: 'mono',
    width: 7,
    isMinor: true,
    cell: ({ key }) => <ShortContent bytes={key ?? undefined} absent="none" />,
  },
  { title: 'Value', kind: 'mono', cell: ({ value }) => <ShortContent bytes={value ?? undefined} absent="none" /> },
  { title: 'Last error', isMinor: true, cell: ({ error = unknown }) => escapeText(error.slice(0, errorLengthMax)) },
];

const progressColumn: Column<JobDescription> = {
  title: 'Progress',
  width: 9,
  isMinor: true,
  cell: ({ progress }) => (progress === undefined ? unknown : <JobProgress progress={progress} />),
};

const nameOf = (job: JobDescription): string => (job.id === undefined ? formatJob(job) : escapeText(job.id));
const nameWidthMaxRem = 13;

interface JobTableProps {
  readonly jobs: readonly JobDescription[];
  readonly select: (job: JobDescription) => void;
  readonly none: string;
}

function JobTable({ jobs, select, none }: JobTableProps) {
  const opener: Column<JobDescription> = {
    title: 'Job',
    width: Math.min(nameWidthMaxRem, 2 + 0.625 * Math.max(4, ...jobs.map((job) => nameOf(job).length))),
    cell: (job) => (
      <button type="button" class="link row-button" aria-label={`Job ${nameOf(job)}`} onClick={() => select(job)}>
        {nameOf(job)}
      </button>
    ),
  };
  const shown = [opener, ...columns, ...(jobs.some(({ progress }) => progress !== undefined) ? [progressColumn] : [])];
  return (
    <div class="jobs">
      <Table label="Jobs" columns={shown} rows={jobs} keyOf={formatJob} empty={<Empty title={none} />} />
    </div>
  );
}
