/** The table of jobs. It hides the columns that would say the same in every row, which leaves more room for values and errors. */
import { escapeText, formatJob, toText } from '@fleetmq/client/formats';
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { formatCount, formatDuration, unknown } from '../format.ts';
import { ShortContent } from '../records/record-drawer.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { comparedLength, errorExcerptsOf, excerptsOf } from './excerpts.ts';
import { JobProgress } from './job-progress.tsx';
import { contentOf, type JobQuery, type ListedJob } from './job-search.ts';
import { StateBadge } from './state-badge.tsx';

interface JobTableProps {
  readonly jobs: readonly ListedJob[];
  readonly state: JobQuery['state'];
  readonly select: (job: ListedJob) => void;
  readonly empty: ComponentChildren;
}

export function JobTable({ jobs, state, select, empty }: JobTableProps) {
  const columns = useMemo(() => columnsFor(jobs, state), [jobs, state]);
  const names = useMemo(() => namesOf(jobs), [jobs]);
  const opener: Column<ListedJob> = {
    title: 'Job',
    width: widthOf(names, 11.5),
    cell: (job) => (
      <button
        type="button"
        class="link row-button"
        aria-label={`Job ${escapeText(nameOf(job))}`}
        onClick={() => select(job)}
      >
        {excerptSpan(names[jobs.indexOf(job)] as string)}
      </button>
    ),
  };
  return (
    <div class="jobs">
      <Table label="Jobs" columns={[opener, ...columns]} rows={jobs} keyOf={formatJob} empty={empty} />
    </div>
  );
}

const nameOf = (job: ListedJob): string => job.id ?? formatJob(job);

/** Two lines of the column hold about this many characters. */
const nameLengthMax = 36;

function namesOf(jobs: readonly ListedJob[]): string[] {
  const names = jobs.map(nameOf);
  return excerptsOf(names).map((excerpt, index) => {
    const name = names[index] as string;
    return name.length > nameLengthMax ? excerpt : name;
  });
}

function widthOf(texts: readonly string[], maxRem: number): number {
  return Math.min(maxRem, 2 + 0.625 * Math.max(4, ...texts.map(({ length }) => length)));
}

function numberColumn(title: string, cell: (job: ListedJob) => string): Column<ListedJob> {
  return { title, kind: 'number', width: 5.5, isMinor: true, cell };
}

const since = (ms: number): string => formatDuration(Math.max(0, Date.now() - ms));

function columnsFor(jobs: readonly ListedJob[], tab: JobQuery['state']): Column<ListedJob>[] {
  const attempts = numberColumn('Attempts', ({ attempt }) => formatCount(attempt));
  if (tab === 'completed') {
    return [
      attempts,
      { ...numberColumn('Finished', ({ dueAtMs = 0 }) => `${since(dueAtMs)} ago`), width: 8 },
      { title: 'Result', kind: 'mono', cell: contentCell(jobs, contentOf, 'not kept') },
    ];
  }
  const hasErrors = jobs.some(({ error }) => error !== undefined);
  const hasMarks = jobs.some(markOf);
  const dueIn = ({ state, dueAtMs = 0 }: ListedJob): string =>
    state === 'delayed' ? formatDuration(Math.max(0, dueAtMs - Date.now())) : unknown;
  return [
    {
      title: 'State',
      width: hasMarks ? 12 : 6,
      isHidden: tab !== undefined && !hasMarks,
      cell: (job) => (
        <>
          <StateBadge state={job.state} />
          {markOf(job) && <span class="muted"> {markOf(job)}</span>}
        </>
      ),
    },
    attempts,
    numberColumn('Age', ({ addedAtMs }) => since(addedAtMs)),
    { ...numberColumn('Due in', dueIn), isHidden: jobs.every(({ state }) => state !== 'delayed') },
    {
      title: 'Key',
      kind: 'mono',
      width: 8,
      isMinor: true,
      isHidden: jobs.every(({ key }) => key === null),
      cell: contentCell(jobs, ({ key }) => key ?? undefined, 'none'),
    },
    { title: 'Value', kind: 'mono', cell: contentCell(jobs, contentOf, 'none') },
    { title: 'Last error', isMinor: true, isHidden: !hasErrors, cell: errorCell(jobs) },
    ...(jobs.some(({ progress }) => progress !== undefined) ? [progressColumn] : []),
  ];
}

function markOf({ holdsQueue, isReplaced }: ListedJob): string | undefined {
  if (holdsQueue) return 'holds queue';
  return isReplaced ? 'replaced' : undefined;
}

const progressColumn: Column<ListedJob> = {
  title: 'Progress',
  width: 9,
  isMinor: true,
  cell: ({ progress }) => (progress === undefined ? unknown : <JobProgress progress={progress} />),
};

function contentCell(
  jobs: readonly ListedJob[],
  bytesOf: (job: ListedJob) => Uint8Array | undefined,
  absent: string,
): Column<ListedJob>['cell'] {
  const textOf = (job: ListedJob): string | undefined => {
    const bytes = bytesOf(job);
    return bytes && toText(bytes.subarray(0, comparedLength), { isPrefix: bytes.length > comparedLength });
  };
  const excerpts = excerptsByJob(jobs, textOf, excerptsOf);
  return (job) => excerpts.get(job) ?? <ShortContent bytes={bytesOf(job)} absent={absent} />;
}

function errorCell(jobs: readonly ListedJob[]): Column<ListedJob>['cell'] {
  const excerpts = excerptsByJob(jobs, ({ error }) => error, errorExcerptsOf);
  return (job) => excerpts.get(job) ?? unknown;
}

/** Leaves out the jobs that have no text. */
function excerptsByJob(
  jobs: readonly ListedJob[],
  textOf: (job: ListedJob) => string | undefined,
  shorten: (texts: readonly string[]) => string[],
): Map<ListedJob, ComponentChildren> {
  const rows = jobs.map((job) => ({ job, text: textOf(job) ?? '' })).filter(({ text }) => text !== '');
  const excerpts = shorten(rows.map(({ text }) => text));
  return new Map(rows.map(({ job }, index) => [job, excerptSpan(excerpts[index] as string)]));
}

function excerptSpan(text: string): ComponentChildren {
  const escaped = escapeText(text);
  return (
    <span class="excerpt" title={escaped}>
      {escaped}
    </span>
  );
}
