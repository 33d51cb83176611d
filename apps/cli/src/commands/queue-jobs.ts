/** `fleetmq queue add`, `jobs`, `retry` and `discard`. */
import type { ChangedJobs, Client, JobOptions, JobPage, JobPosition, JobState } from '@fleetmq/client';
import { describeChanged, formatJob } from '@fleetmq/client/formats';
import { jobDelayHeader, jobIdHeader } from '@fleetmq/shared';
import type { Pair } from '../arguments/parse.ts';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { UsageError } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import { completedColumns, jobColumnsFor, type ListedJob, plainContents } from '../output/jobs.ts';
import { say } from '../output/notices.ts';
import { printOne, printRows } from '../output/print.ts';
import { countOf, listOf } from '../output/words.ts';
import { type CommonOptions, sayDone } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { jobsFailure, withQueue } from './queue.ts';
import { findJob, printResult, requireResults } from './queue-results.ts';

export interface RunFlags {
  readonly priority?: number;
  readonly attempts?: number;
  readonly backoff?: number;
  readonly fixedBackoff?: number;
}

/** `--backoff` doubles, as the queue's option of that name does. */
export function runOptionsIn(flags: RunFlags): Pick<JobOptions, 'priority' | 'attempts' | 'backoff'> {
  const { priority, attempts, backoff: delayMs, fixedBackoff } = flags;
  return { priority, attempts, backoff: delayMs === undefined ? fixedBackoff : { type: 'exponential', delayMs } };
}

interface AddOptions extends CommonOptions, RunFlags {
  readonly key?: string;
  readonly delay?: number;
  readonly id?: string;
  readonly ifPending?: 'keep' | 'replace';
  readonly maxWait?: number;
  readonly checkDuplicate?: boolean;
  readonly header?: readonly Pair[];
  readonly wait?: boolean;
}

export async function addJob(terminal: Terminal, name: string, value: string, options: AddOptions): Promise<void> {
  const { key, delay, id, ifPending, maxWait, checkDuplicate, header = [], wait = false } = options;
  const reserved = header.find(([name]) => name === jobDelayHeader || name === jobIdHeader);
  if (reserved !== undefined) throw new UsageError(`the header ${reserved[0]} is reserved: use --delay or --id`);
  if (id === undefined && (ifPending !== undefined || checkDuplicate))
    throw new UsageError(`${checkDuplicate ? '--check-duplicate' : '--if-pending'} needs --id`);
  if (maxWait !== undefined && ifPending !== 'replace') throw new UsageError('--max-wait needs --if-pending replace');
  const job = {
    key,
    headers: header,
    delayMs: delay,
    jobId: id,
    ifPending,
    maxWaitMs: maxWait,
    checkDuplicate,
    ...runOptionsIn(options),
  };
  await withQueue(terminal, options, name, async (client) => {
    const queue = await client.admin.queues.describe(name);
    const levels = queue.settings.priorityLevels ?? 1;
    if (job.priority !== undefined && (levels === 1 || job.priority > levels)) {
      const advice = `fleetmq queue config ${shellWord(name)} --priority-levels ${Math.max(2, job.priority)}`;
      throw new UsageError(`queue ${name} has ${levels === 1 ? 'no' : `only ${levels}`} priority levels`, advice);
    }
    if (wait) {
      requireResults(queue);
      // Waiting needs READ. A command that failed for that after adding its job would be run again.
      await client.admin.queues.jobPage(name, { state: 'running', limit: 1, omitRecords: true });
    }
    // By default, a checked job has the producer's longer timeout, which scripts may rely on.
    const isLimited = options.isTimeoutExplicit || !checkDuplicate;
    const producer = client.producer(isLimited ? { deliveryTimeoutMs: options.timeout } : {});
    const { partition, offset, isDuplicate } = await client.queue(name, { producer }).add(value, job);
    const unless =
      id === undefined || checkDuplicate || ifPending === 'replace' ? '' : ', unless its ID is a duplicate';
    const added = isDuplicate
      ? `queue ${name} dropped the job, because its ID is a duplicate`
      : `added job ${formatJob({ partition, offset })} to queue ${name}${unless}`;
    if (!wait)
      return printOne(terminal, options.output, { queue: name, partition, offset, isDuplicate }, () => [added]);
    if (options.output === 'table') await say(terminal, options, added);
    return printResult(terminal, options, client, name, { partition, offset });
  });
}

interface ListOptions extends CommonOptions {
  readonly state?: JobState | 'completed';
  readonly from?: JobPosition;
  readonly limit: number;
}

export async function listJobs(terminal: Terminal, name: string, options: ListOptions): Promise<void> {
  const { state, from, limit } = options;
  await withQueue(terminal, options, name, async ({ admin }) => {
    if (state === 'completed') requireResults(await admin.queues.describe(name));
    const jobs: ListedJob[] = [];
    let last: JobPage<ListedJob> | undefined;
    do {
      const page = { state, from: last?.next ?? from, limit: limit + 1 - jobs.length, signal: terminal.interrupted };
      last = await admin.queues.jobPage(name, page);
      jobs.push(...last.jobs);
    } while (last.next !== undefined && jobs.length <= limit);
    const shown = jobs.slice(0, limit);
    const columns = state === 'completed' ? completedColumns : jobColumnsFor(shown);
    await printRows(terminal, options.output, shown, columns, plainContents);
    const next = jobs[limit];
    if (next !== undefined)
      await say(terminal, options, `there are more jobs: continue with --from ${formatJob(next)}`);
  });
}

interface SelectOptions extends DestructiveOptions {
  readonly dead?: boolean;
  readonly id?: string;
}

function selectionIn(jobs: readonly JobPosition[], { dead = false }: SelectOptions): readonly JobPosition[] | 'dead' {
  if (dead === jobs.length > 0) throw new UsageError(`give either jobs or --dead${dead ? ', not both' : ''}`);
  return dead ? 'dead' : jobs;
}

/** Returns the ID that selects the job, if one does. */
function idIn(jobs: readonly JobPosition[], { id, dead }: SelectOptions): string | undefined {
  if (id !== undefined && (jobs.length > 0 || dead)) throw new UsageError('give only one of jobs, --id and --dead');
  return id;
}

export async function retryJobs(
  terminal: Terminal,
  name: string,
  jobs: readonly JobPosition[],
  options: SelectOptions,
): Promise<void> {
  const id = idIn(jobs, options);
  const wanted = id === undefined ? selectionIn(jobs, options) : { id };
  await withQueue(terminal, options, name, async (client) => {
    const selection = wanted !== 'dead' && 'id' in wanted ? [await findJob(client, name, wanted.id)] : wanted;
    const retried = await client.admin.queues.retry(name, selection);
    const changed = selection === 'dead' ? { ...retried, skipped: [] } : retried;
    await report(terminal, options, name, changed, {
      verb: 'retried',
      rule: await whyNotRetried(client, name, changed.skipped),
    });
    if (selection === 'dead') await noteReplaced(terminal, options, client, name);
  });
}

/** Only the first jobs are looked up, and only if the user may read them. */
async function whyNotRetried({ admin }: Client, name: string, skipped: readonly JobPosition[]): Promise<string> {
  const jobs = await Promise.all(skipped.slice(0, 16).map((job) => admin.queues.job(name, job).catch(() => undefined)));
  return jobs.length > 0 && jobs.every((job) => job?.isReplaced)
    ? `a newer job with the same ID has replaced ${skipped.length > 1 ? 'each' : 'it'}, and a retry would bring back an older value`
    : 'only dead and delayed jobs can be retried, unless a newer job has replaced them';
}

/** Explains the dead jobs that are left after all were retried. */
async function noteReplaced(
  terminal: Terminal,
  options: CommonOptions,
  { admin }: Client,
  name: string,
): Promise<void> {
  const dead = await admin.queues.describe(name).then(
    (queue) => queue.dead,
    () => 0,
  );
  const reason = 'a job that a newer one has replaced is not retried, and others may have failed again';
  if (dead > 0) await say(terminal, options, `the queue still has ${countOf(dead, 'dead job')}: ${reason}`);
}

interface DiscardOptions extends SelectOptions {
  readonly skipRunning?: boolean;
}

export async function discardJobs(
  terminal: Terminal,
  name: string,
  jobs: readonly JobPosition[],
  options: DiscardOptions,
): Promise<void> {
  const id = idIn(jobs, options);
  if (id !== undefined) return await discardById(terminal, name, id, options);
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
    const changed = await admin.queues.discard(name, selection, { skipRunning: options.skipRunning });
    const rule = options.skipRunning
      ? 'only unfinished jobs that are not running are discarded with --skip-running'
      : 'only unfinished jobs can be discarded';
    await report(terminal, options, name, changed, { verb: 'discarded', rule });
  });
}

async function discardById(terminal: Terminal, name: string, id: string, options: DiscardOptions): Promise<void> {
  requireConfirmable(terminal, options, `discard a job of queue ${name}`);
  await withQueue(terminal, options, name, async (client) => {
    const { partition, offset, state } = await findJob(client, name, id);
    const job = { partition, offset };
    const action = `permanently discard job ${formatJob(job)} (${state}) of queue ${name}`;
    if (!(await confirm(terminal, options, { action, plain: { queue: name, jobs: [job] } }))) return;
    if (options.skipRunning) {
      const changed = await client.admin.queues.discard(name, [job], { skipRunning: true });
      return await report(terminal, options, name, changed, {
        verb: 'discarded',
        rule: 'it is running or has finished',
      });
    }
    const changed = (await client.queue(name).cancel(id)) ? { count: 1, skipped: [] } : { count: 0, skipped: [job] };
    await report(terminal, options, name, changed, { verb: 'discarded', rule: 'it has already finished' });
  });
}

/** The command fails if it skipped a job that the user named, so that a script does not assume that it changed. */
async function report(
  terminal: Terminal,
  options: CommonOptions,
  name: string,
  changed: ChangedJobs,
  { verb, rule }: { readonly verb: string; readonly rule: string },
): Promise<void> {
  const { skipped } = changed;
  await sayDone(terminal, options, `${verb} ${describeChanged(changed, 'all dead jobs')}`, { queue: name, ...changed });
  if (skipped.length > 0) throw jobsFailure('JOBS_SKIPPED', name, `skipped ${listOf(skipped.map(formatJob))}: ${rule}`);
}
