/** Looks up single jobs wherever they are, and waits for their ends. Like every call, these return only committed state. */

import {
  createJob,
  type Fate,
  type Job,
  type JobPosition,
  jobResponseBytes,
  jobState,
  type Lookup,
  limitWait,
  type Operation,
  type SafeQueue,
} from '@fleetmq/coordinator';
import { type Clock, DomainError, pause, type Timers, whenAborted } from '@fleetmq/shared';
import type { JobView } from '../../wire/queue.ts';
import { type FoundId, isDuplicate, newestWithId, type UnreadJob, unreadAt } from './backlog.ts';
import type { IdSearch } from './backlog-ids.ts';
import type { QueueRunner } from './queue-runner.ts';

/** A job that need not be in the queue's table. */
export type FoundJob = JobView<JobPosition>;

export interface JobsWait {
  readonly positions: readonly JobPosition[];
  readonly waiterId: string;
  /** Whether a gateway is waiting for its end users. */
  readonly isShared: boolean;
  readonly maxWaitMs: number;
  readonly signals: readonly AbortSignal[];
  readonly clock: Clock;
  readonly timers: Timers;
}

const utf8 = new TextDecoder();

/** `wanted` is a position or an ID. */
export async function getJob(
  runner: QueueRunner,
  wanted: JobPosition | string,
  signal: AbortSignal,
): Promise<FoundJob | undefined> {
  await runner.catchUp();
  const { position, unread, isRemembered }: FoundId =
    typeof wanted === 'string'
      ? await newestWithId(runner, wanted, { signal, scans: true })
      : { position: wanted, unread: (await unreadAt(runner, [wanted]).next()).value };
  if (position === undefined) return await describeJob(runner, undefined, undefined);
  const describe = async ({ foreseen }: Lookup): Promise<FoundJob | undefined> => {
    // A spilled ID cannot be found by its position.
    const isSpilled = isRemembered && foreseen.kind === 'unknown';
    const fate: Fate = isSpilled ? { kind: 'completed', at: position, result: undefined } : foreseen;
    const found = await describeJob(runner, fate, unread);
    return found && fate.kind === 'completed' ? { ...found, id: fate.result?.id ?? '' } : found;
  };
  return await runner.pager.run(
    runner.queue.operations.lookup(position, runner.moment(), unread?.fields).andThen(describe),
  );
}

/** See `GetJobRequest.check_duplicate`. */
export async function checkDuplicate(runner: QueueRunner, position: JobPosition, search: IdSearch): Promise<boolean> {
  await runner.catchUp();
  const duplicate = await isDuplicate(runner, position, search);
  await runner.commit();
  return duplicate;
}

/** Returns undefined for an unknown job. */
export async function describeJob(
  runner: QueueRunner,
  fate: Fate | undefined,
  unread: UnreadJob | undefined,
): Promise<FoundJob | undefined> {
  const found = fate?.kind === 'unread' ? unread && unreadView(runner, unread) : fate && viewOf(runner, fate);
  await runner.commit();
  if (fate?.kind !== 'unfinished' && fate?.kind !== 'dead') return found?.status && found;
  return (await runner.withRecords([found as JobView<Job>]))[0];
}

/** Returns the jobs that have ended, under their requested positions. That may be none once the wait is over. */
export async function awaitJobs(runner: QueueRunner, wait: JobsWait): Promise<FoundJob[]> {
  const deadlineMs = wait.clock.monotonicMs() + wait.maxWaitMs;
  const ended = await untilEnded(runner, wait, deadlineMs);
  await runner.commit();
  return ended;
}

async function untilEnded(runner: QueueRunner, wait: JobsWait, deadlineMs: number): Promise<FoundJob[]> {
  const { signals, clock, timers } = wait;
  // A duplicate's result may be evicted while it waits, and must not be loaded again for every look.
  const originals = new Map<JobPosition, JobPosition>();
  const subjectOf = (job: JobPosition): JobPosition => originals.get(job) ?? job;
  const isOpen = (job: JobPosition): boolean => isKnownToBeOpen(runner.queue, subjectOf(job));
  const find = (job: JobPosition): Operation<FoundJob | undefined> =>
    runner.queue.operations.lookup(job, runner.moment()).andThen((lookup) => {
      originals.set(job, lookup.fate.at);
      return endedView(runner, job, lookup);
    });
  const look = (): Promise<FoundJob[]> => {
    const others = wait.positions.filter((job) => !isOpen(job));
    return endedOf(runner, others, find);
  };
  runner.watches.release(wait.waiterId);
  let ended = await look();
  // A request that need not wait is not subject to the limits on waiting.
  if (ended.length > 0) return ended;
  runner.watches.release(wait.waiterId);
  using admitted = runner.watches.admit(wait.waiterId, wait.positions.length, wait.isShared);
  while (ended.length === 0) {
    const leftMs = deadlineMs - clock.monotonicMs();
    if (leftMs < 1 || [admitted.signal, ...signals].some(({ aborted }) => aborted)) break;
    // A job may have ended during the last look.
    await pause(timers, wait.positions.every(isOpen) ? leftMs : 0, admitted.signal, (wake) => {
      const watch = runner.watches.watch(wait.positions.map(subjectOf), wake);
      const stops = [watch, ...signals.map((signal) => whenAborted(signal, wake))];
      return () => stops.map((stop) => stop());
    });
    ended = await look();
  }
  return ended;
}

/** Whether the job is unread, waiting, delayed or running. That needs nothing to be loaded. */
function isKnownToBeOpen({ table }: SafeQueue, position: JobPosition): boolean {
  const state = table.stateOf(position);
  if (state === undefined) return position.offset >= table.cursor(position.partition);
  return state !== jobState.dead && table.isUnfinished(position);
}

/** Collects the jobs that `find` returns, until they fill a response. Throws INVALID_CONFIG. */
export async function endedOf(
  runner: QueueRunner,
  positions: readonly JobPosition[],
  find: (position: JobPosition) => Operation<FoundJob | undefined>,
): Promise<FoundJob[]> {
  requireResults(runner);
  const ended: FoundJob[] = [];
  let bytes = 0;
  const collect = (job: FoundJob | undefined): void => {
    if (job === undefined) return;
    ended.push(job);
    bytes += sizeOfEnded(job);
  };
  await runner.pager.runEach(
    positions,
    (position) => find(position).andThen(collect),
    () => bytes >= jobResponseBytes,
  );
  return ended;
}

export function sizeOfEnded({ result, error, stack }: FoundJob): number {
  return (result?.length ?? 0) + 3 * error.length + stack.length;
}

/** Throws INVALID_CONFIG. */
export function requireResults(runner: QueueRunner): void {
  if (runner.moment().settings.keepResultsMs > 0) return;
  const text = `the queue ${runner.topic.name} keeps no results: set its keepResultsMs before you add the job`;
  throw new DomainError('INVALID_CONFIG', text);
}

/** Returns undefined unless the job has ended or is unknown. */
export function endedView(runner: QueueRunner, job: JobPosition, { fate, result }: Lookup): FoundJob | undefined {
  if (fate.kind === 'unfinished' || fate.kind === 'unread') return undefined;
  const view = viewOf(runner, fate);
  return { ...view, job, addedMs: result?.addedMs ?? view.addedMs, record: undefined };
}

export function viewOf(runner: QueueRunner, fate: Fate): FoundJob {
  if (fate.kind === 'unfinished' || fate.kind === 'dead') return runner.view(fate.at);
  const result = 'result' in fate ? fate.result : undefined;
  return {
    job: fate.at,
    status: 'result' in fate ? fate.kind : undefined,
    addedMs: result?.addedMs,
    dueMs: result?.finishedMs ?? 0,
    attempt: result?.attempt ?? 0,
    expirations: 0,
    error: result?.kind === 'unreported' ? utf8.decode(result.bytes) || 'its worker does not report results' : '',
    stack: '',
    workerId: '',
    record: undefined,
    result: result?.kind === 'returned' ? result.bytes : undefined,
  };
}

export function unreadView(runner: QueueRunner, { fields, record }: UnreadJob): JobView {
  const job = createJob(fields);
  if (fields.maxWaitMs !== undefined) limitWait(job, fields.maxWaitMs, undefined);
  return { ...runner.view(job), record: record.standaloneBytes };
}
