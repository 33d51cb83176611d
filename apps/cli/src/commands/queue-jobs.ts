/** `fleetmq queue add`, `jobs`, `show`, `retry` and `discard`. */
import type { ChangedJobs, JobDescription, JobPosition, JobState } from '@fleetmq/client';
import { bytesToJson, formatDuration, formatJob } from '@fleetmq/client/formats';
import { jobDelayHeader, jobIdHeader } from '@fleetmq/shared';
import type { Pair } from '../arguments/parse.ts';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { CommandError, exitCode, UsageError } from '../failure.ts';
import { escapeBytes, shellWord } from '../output/escape.ts';
import { say } from '../output/notices.ts';
import { type Column, printOne, printRows } from '../output/print.ts';
import { countOf, listOf } from '../output/words.ts';
import { type CommonOptions, sayDone } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { withQueue } from './queue.ts';

interface AddOptions extends CommonOptions {
  readonly key?: string;
  readonly delay?: number;
  readonly id?: string;
  readonly header?: readonly Pair[];
}

export async function addJob(terminal: Terminal, name: string, value: string, options: AddOptions): Promise<void> {
  const { key, delay, id, header = [] } = options;
  const reserved = header.find(([name]) => name === jobDelayHeader || name === jobIdHeader);
  if (reserved !== undefined) throw new UsageError(`the header ${reserved[0]} is reserved: use --delay or --id`);
  const pairs = [...header];
  if (delay !== undefined) pairs.push([jobDelayHeader, String(delay)]);
  if (id !== undefined) pairs.push([jobIdHeader, id]);
  const headers = pairs.map(([key, text]) => ({ key, value: Buffer.from(text) }));
  await withQueue(terminal, options, name, async (client) => {
    // A producer would also write to a topic that is not a queue.
    await client.admin.queues.describe(name);
    const producer = client.producer({ deliveryTimeoutMs: options.timeout });
    const { partition, offset } = await producer.send(name, value, { key, headers });
    const unless = id === undefined ? '' : ', unless its ID is a duplicate';
    await printOne(terminal, options.output, { queue: name, partition, offset }, () => [
      `added job ${formatJob({ partition, offset })} to queue ${name}${unless}`,
    ]);
  });
}

const cellLength = 40;

function shorten(text: string): string {
  const characters = [...text.slice(0, 4 * cellLength)];
  return characters.length > cellLength ? `${characters.slice(0, cellLength - 3).join('')}...` : text;
}

const textOf = (bytes: Uint8Array | null): string => (bytes === null ? '-' : escapeBytes(bytes));

const jobColumns: Column<JobDescription>[] = [
  { title: 'JOB', value: formatJob },
  { title: 'STATE', value: ({ state }) => state },
  { title: 'ATTEMPTS', value: ({ attempt }) => attempt, align: 'right' },
  { title: 'AGE', value: ({ addedAtMs }) => formatDuration(Math.max(0, Date.now() - addedAtMs)), align: 'right' },
  {
    title: 'DUE IN',
    value: ({ state, dueAtMs = 0 }) => (state === 'delayed' ? formatDuration(Math.max(0, dueAtMs - Date.now())) : '-'),
    align: 'right',
  },
  { title: 'KEY', value: ({ key }) => shorten(textOf(key)) },
  { title: 'VALUE', value: ({ value }) => shorten(textOf(value)) },
  { title: 'ERROR', value: ({ error = '-' }) => shorten(error) },
];

/** Keys, values and headers have the form that they have in an exported record. */
function plainJob({ key, value, headers, ...job }: JobDescription): object {
  return {
    ...job,
    key: key && bytesToJson(key),
    value: value && bytesToJson(value),
    headers: headers.map((header) => [header.key, bytesToJson(header.value)]),
  };
}

interface ListOptions extends CommonOptions {
  readonly state?: JobState;
  readonly from?: JobPosition;
  readonly limit: number;
}

export async function listJobs(terminal: Terminal, name: string, options: ListOptions): Promise<void> {
  const { state, from, limit } = options;
  await withQueue(terminal, options, name, async ({ admin }) => {
    const jobs: JobDescription[] = [];
    for await (const job of admin.queues.jobs(name, { state, from, limit: limit + 1 })) jobs.push(job);
    await printRows(terminal, options.output, jobs.slice(0, limit), jobColumns, plainJob);
    const next = jobs[limit];
    if (next !== undefined)
      return say(terminal, options, `there are more jobs: continue with --from ${formatJob(next)}`);
    if (state !== undefined && state !== 'waiting') return;
    const { unread } = await admin.queues.describe(name);
    if (unread > 0)
      await say(terminal, options, `not listed: ${countOf(unread, 'record')} that the coordinator has not read yet`);
  });
}

export async function showJob(
  terminal: Terminal,
  name: string,
  position: JobPosition,
  options: CommonOptions,
): Promise<void> {
  await withQueue(terminal, options, name, async ({ admin }) => {
    const job = await admin.queues.job(name, position);
    if (job === undefined) {
      const reasons = 'it is finished, the coordinator has not read it yet, or it never existed';
      throw jobsFailure('JOB_NOT_FOUND', name, `queue ${name} has no job ${formatJob(position)}: ${reasons}`);
    }
    await printOne(terminal, options.output, plainJob(job), () => linesOf(job));
  });
}

function linesOf(job: JobDescription): string[] {
  const { state, attempt, expiredLeases, dueAtMs } = job;
  const fields: (readonly [string, string | undefined])[] = [
    ['job', formatJob(job)],
    ['state', state],
    ['attempts', expiredLeases === 0 ? `${attempt}` : `${attempt} (${countOf(expiredLeases, 'lease')} expired)`],
    ['added', new Date(job.addedAtMs).toISOString()],
    [state === 'dead' ? 'died' : 'due', dueAtMs === undefined ? undefined : new Date(dueAtMs).toISOString()],
    ['worker', job.workerId],
    ['error', job.error],
    ['key', job.key === null ? undefined : textOf(job.key)],
    ...job.headers.map(({ key, value }) => ['header', `${key}=${textOf(value)}`] as const),
    ['value', textOf(job.value)],
  ];
  // The further lines of a stack trace are indented, so that they cannot pass for a field.
  return fields.flatMap(([label, text]) =>
    (text?.split('\n') ?? []).map((line, index) => (index === 0 ? label : '').padEnd(10) + line),
  );
}

interface SelectOptions extends DestructiveOptions {
  readonly dead?: boolean;
}

function selectionIn(jobs: readonly JobPosition[], { dead = false }: SelectOptions): readonly JobPosition[] | 'dead' {
  if (dead === jobs.length > 0) throw new UsageError(`give either jobs or --dead${dead ? ', not both' : ''}`);
  return dead ? 'dead' : jobs;
}

export async function retryJobs(
  terminal: Terminal,
  name: string,
  jobs: readonly JobPosition[],
  options: SelectOptions,
): Promise<void> {
  const selection = selectionIn(jobs, options);
  await withQueue(terminal, options, name, async ({ admin }) => {
    const changed = await admin.queues.retry(name, selection);
    await report(terminal, options, name, changed, {
      verb: 'retried',
      rule: 'only dead and delayed jobs can be retried',
    });
  });
}

export async function discardJobs(
  terminal: Terminal,
  name: string,
  jobs: readonly JobPosition[],
  options: SelectOptions,
): Promise<void> {
  const selection = selectionIn(jobs, options);
  requireConfirmable(terminal, options, `discard jobs of queue ${name}`);
  await withQueue(terminal, options, name, async ({ admin }) => {
    const { dead } = await admin.queues.describe(name);
    const what =
      selection === 'dead'
        ? `all dead jobs (${dead})`
        : `job${jobs.length > 1 ? 's' : ''} ${listOf(jobs.map(formatJob))}`;
    const plain = { queue: name, ...(selection === 'dead' ? { dead } : { jobs }) };
    if (!(await confirm(terminal, options, { action: `permanently discard ${what} of queue ${name}`, plain }))) return;
    const changed = await admin.queues.discard(name, selection);
    const rule = 'only waiting, delayed and dead jobs can be discarded';
    await report(terminal, options, name, changed, { verb: 'discarded', rule });
  });
}

/** The command fails if it skipped a job that the user named, so that a script does not assume that it changed. */
async function report(
  terminal: Terminal,
  options: CommonOptions,
  name: string,
  { count, skipped }: ChangedJobs,
  { verb, rule }: { readonly verb: string; readonly rule: string },
): Promise<void> {
  await sayDone(terminal, options, `${verb} ${countOf(count, 'job')}`, { queue: name, count, skipped });
  if (skipped.length > 0) throw jobsFailure('JOBS_SKIPPED', name, `skipped ${listOf(skipped.map(formatJob))}: ${rule}`);
}

function jobsFailure(code: string, name: string, message: string): CommandError {
  return new CommandError({
    exitCode: exitCode.failed,
    code,
    message,
    advice: `fleetmq queue jobs ${shellWord(name)}`,
  });
}
