/** Jobs and the contents of schedules, as table columns, lines and JSON. */
import type { CompletedJob, JobDescription } from '@fleetmq/client';
import { type AnyJob, bytesToJson, formatDuration, formatJob, isFinished } from '@fleetmq/client/formats';
import { escapeBytes } from './escape.ts';
import type { Column } from './print.ts';
import { countOf } from './words.ts';

type Contents = Pick<AnyJob, 'key' | 'value' | 'headers' | 'result'>;

export type ListedJob = JobDescription | CompletedJob;

const cellLength = 40;

function shorten(text: string): string {
  const characters = [...text.slice(0, 4 * cellLength)];
  return characters.length > cellLength ? `${characters.slice(0, cellLength - 3).join('')}...` : text;
}

const textOf = (bytes: Uint8Array | null): string => (bytes === null ? '-' : escapeBytes(bytes));
const timeOf = (ms: number | undefined): string | undefined => (ms === undefined ? ms : new Date(ms).toISOString());

export const contentColumns: Column<Contents>[] = [
  { title: 'KEY', value: ({ key }) => shorten(textOf(key)) },
  { title: 'VALUE', value: ({ value }) => shorten(textOf(value)) },
];

const stateColumns: Column<ListedJob>[] = [
  { title: 'JOB', value: formatJob },
  { title: 'STATE', value: ({ state }) => state },
  { title: 'ATTEMPTS', value: ({ attempt }) => attempt, align: 'right' },
  { title: 'AGE', value: ({ addedAtMs }) => formatDuration(Math.max(0, Date.now() - addedAtMs)), align: 'right' },
  {
    title: 'DUE IN',
    value: ({ state, dueAtMs = 0 }) => (state === 'delayed' ? formatDuration(Math.max(0, dueAtMs - Date.now())) : '-'),
    align: 'right',
  },
];

const progressOf = ({ progress }: AnyJob): string | undefined =>
  progress === undefined ? undefined : JSON.stringify(progress);

function noteOf({ holdsQueue, isReplaced }: AnyJob): string | undefined {
  if (holdsQueue) return 'holds the queue';
  return isReplaced ? 'replaced by a newer job' : undefined;
}

export const completedColumns: Column<ListedJob>[] = [
  { title: 'JOB', value: formatJob },
  { title: 'ID', value: ({ id = '-' }) => shorten(id) },
  { title: 'ATTEMPTS', value: ({ attempt }) => attempt, align: 'right' },
  { title: 'FINISHED', value: ({ dueAtMs }) => timeOf(dueAtMs) ?? '-' },
  { title: 'RESULT', value: (job) => shorten(textOf((job.state === 'completed' && job.result) || null) || '-') },
];

const optionalCells: Record<string, (job: ListedJob) => string | undefined> = {
  ID: ({ id }) => id,
  PRIORITY: ({ priority }) => priority?.toString(),
  PROGRESS: progressOf,
  NOTE: noteOf,
};

/** Leaves out the optional columns that none of the jobs would fill. */
export function jobColumnsFor(jobs: readonly ListedJob[]): Column<ListedJob>[] {
  const optional = Object.entries(optionalCells)
    .filter(([, cell]) => jobs.some((job) => cell(job) !== undefined))
    .map(([title, cell]) => ({ title, value: (job: ListedJob) => shorten(cell(job) ?? '-') }));
  return [
    ...stateColumns,
    ...optional,
    ...contentColumns,
    { title: 'ERROR', value: ({ error = '-' }) => shorten(error) },
  ];
}

/** Keys, values and headers have the form that they have in an exported record. */
export function plainContents({ key, value, headers, result, ...rest }: Contents): object {
  return {
    ...rest,
    key: key && bytesToJson(key),
    value: value && bytesToJson(value),
    headers: headers.map((header) => [header.key, bytesToJson(header.value)]),
    result: result && bytesToJson(result),
  };
}

export function linesOfJob(job: AnyJob): string[] {
  const { state, attempt, expiredLeases, dueAtMs } = job;
  const attempts = expiredLeases === 0 ? `${attempt}` : `${attempt} (${countOf(expiredLeases, 'lease')} expired)`;
  const fields: (readonly [string, string | undefined])[] = [
    ['job', formatJob(job)],
    ['state', state],
    ['note', noteOf(job)],
    ['attempts', isFinished(job) && attempt === 0 ? undefined : attempts],
    ['added', timeOf(job.addedAtMs)],
    [isFinished(job) ? 'finished' : state === 'dead' ? 'died' : 'due', timeOf(dueAtMs)],
    ['id', state === 'completed' ? undefined : job.id],
    ['priority', job.priority?.toString()],
    ['worker', job.workerId],
    ['progress', progressOf(job)],
    ['error', job.error],
    ['stack', job.stack?.replace(/^ +/gm, '')],
    ['key', job.key === null ? undefined : textOf(job.key)],
    ...job.headers.map(({ key, value }) => ['header', `${key}=${textOf(value)}`] as const),
    ['value', isFinished(job) ? undefined : textOf(job.value)],
    ['result', job.result && (textOf(job.result) || '-')],
  ];
  // The further lines of a stack trace are indented, so that they cannot pass for a field.
  return fields.flatMap(([label, text]) =>
    (text?.split('\n') ?? []).map((line, index) => (index === 0 ? label : '').padEnd(10) + line),
  );
}
