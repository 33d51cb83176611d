/** `fleetmq queue show` and `result`, which follow one job by its position or its ID. */
import { type Client, JobError, type JobPosition, type QueueDescription } from '@fleetmq/client';
import { type AnyJob, bytesToJson, formatJob, isFinished, undecoded } from '@fleetmq/client/formats';
import { isDomainError } from '@fleetmq/shared';
import { CommandError, describeFailure, exitCode, UsageError } from '../failure.ts';
import { escapeBytes, shellWord } from '../output/escape.ts';
import { linesOfJob, plainContents } from '../output/jobs.ts';
import { printOne } from '../output/print.ts';
import type { CommonOptions } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { jobsFailure, withQueue } from './queue.ts';

interface JobOptions extends CommonOptions {
  readonly id?: string;
}

function wantedJob(position: JobPosition | undefined, { id }: JobOptions): JobPosition | string {
  if (position !== undefined && id !== undefined) throw new UsageError('give either a job or --id, not both');
  const wanted = position ?? id;
  if (wanted === undefined) throw new UsageError('give either a job or --id');
  return wanted;
}

/** Unless the queue keeps results, scripts can rely on a completed job being absent. */
async function keptJobAt(client: Client, name: string, position: JobPosition): Promise<AnyJob | undefined> {
  const job = await client.queue(name, undecoded).job(position);
  return job && isFinished(job) && job.dueAtMs === undefined ? undefined : job;
}

export async function findJob(client: Client, name: string, wanted: JobPosition | string): Promise<AnyJob> {
  const isId = typeof wanted === 'string';
  const job = await (isId ? client.queue(name, undecoded).job(wanted) : keptJobAt(client, name, wanted));
  if (job !== undefined) return job;
  const which = isId ? `with the ID ${wanted}` : formatJob(wanted);
  const reasons = 'it is finished, it cannot be read yet, or it never existed';
  throw jobsFailure('JOB_NOT_FOUND', name, `queue ${name} has no job ${which}: ${reasons}`);
}

export async function showJob(
  terminal: Terminal,
  name: string,
  position: JobPosition | undefined,
  options: JobOptions,
): Promise<void> {
  const wanted = wantedJob(position, options);
  await withQueue(terminal, options, name, async (client) => {
    const job = await findJob(client, name, wanted);
    await printOne(terminal, options.output, plainContents(job), () => linesOfJob(job));
  });
}

export async function showResult(
  terminal: Terminal,
  name: string,
  position: JobPosition | undefined,
  options: JobOptions,
): Promise<void> {
  const wanted = wantedJob(position, options);
  await withQueue(terminal, options, name, async (client) => {
    requireResults(await client.admin.queues.describe(name));
    await printResult(terminal, options, client, name, await findJob(client, name, wanted));
  });
}

export function requireResults({ name, settings }: QueueDescription): void {
  if (settings.keepResultsMs !== undefined) return;
  throw new UsageError(`queue ${name} keeps no results`, `fleetmq queue config ${shellWord(name)} --keep-results 1h`);
}

/** Waits for up to `--timeout`. */
export async function printResult(
  terminal: Terminal,
  options: CommonOptions,
  client: Client,
  name: string,
  { partition, offset }: JobPosition,
): Promise<void> {
  const job = { partition, offset };
  const bounds = { timeoutMs: options.timeout, signal: terminal.interrupted };
  const result = await client
    .queue(name, undecoded)
    .result(job, bounds)
    .catch((error: unknown) => {
      throw explainNoResult(error, name, job);
    });
  const plain = { queue: name, ...job, result: bytesToJson(result) };
  await printOne(terminal, options.output, plain, () => (result.length === 0 ? [] : [escapeBytes(result)]));
}

const failureCodes = { cancelled: 'JOB_CANCELLED', completed: 'RESULT_NOT_KEPT', unknown: 'JOB_NOT_FOUND' };

/** The usual advice for a timeout is to retry, which after `add --wait` would add a second job. */
function explainNoResult(error: unknown, name: string, position: JobPosition): unknown {
  const job = formatJob(position);
  if (isDomainError(error) && (error.code === 'TIMEOUT' || error.code === 'CANCELLED')) {
    const message = `stopped waiting for job ${job}, which stays in the queue`;
    return new CommandError({
      ...describeFailure(error),
      message,
      advice: `fleetmq queue result ${shellWord(name)} ${job}`,
    });
  }
  if (!(error instanceof JobError)) return error;
  const { state, message } = error;
  if (state !== 'dead') return new CommandError({ exitCode: exitCode.failed, code: failureCodes[state], message });
  const advice = `fleetmq queue show ${shellWord(name)} ${job}`;
  return new CommandError({
    exitCode: exitCode.failed,
    code: 'JOB_DEAD',
    message: `job ${job} is dead: ${message}`,
    advice,
  });
}
