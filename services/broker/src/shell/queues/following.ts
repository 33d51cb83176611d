/** Looks up single jobs wherever they are, and waits for their ends. Like every call, these return only committed state. */

import { createJob, type Fate, fateOf, type Job, type JobPosition, jobResponseBytes } from '@fleetmq/coordinator';
import { limitWait, PageFault } from '@fleetmq/coordinator/internal';
import { type Clock, DomainError, pause, type Timers, whenAborted } from '@fleetmq/shared';
import type { JobView } from '../../wire/queue.ts';
import { isDuplicate, newestWithId, type UnreadJob, unreadAt } from './backlog.ts';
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
  return await runner.pager.withPages(async () => {
    const { position, unread } =
      typeof wanted === 'string'
        ? await newestWithId(runner, wanted, { signal, scans: true })
        : { position: wanted, unread: (await unreadAt(runner, [wanted]).next()).value };
    const fate = position && foreseenFate(runner, position, unread);
    const found = await describeJob(runner, fate, unread);
    return found && fate?.kind === 'completed' ? { ...found, id: fate.result?.id ?? '' } : found;
  });
}

/** See `GetJobRequest.check_duplicate`. */
export async function checkDuplicate(runner: QueueRunner, position: JobPosition, search: IdSearch): Promise<boolean> {
  await runner.catchUp();
  const duplicate = await runner.pager.withPages(() => isDuplicate(runner, position, search));
  await runner.commit();
  return duplicate;
}

/** Like `fateOf`, but an unread job that will be dropped already has that fate. Throws a PageFault. */
export function foreseenFate(runner: QueueRunner, position: JobPosition, unread: UnreadJob | undefined): Fate {
  const { queue } = runner;
  const moment = runner.moment();
  const fate = fateOf(queue, position, moment);
  if (fate.kind !== 'unread' || unread === undefined) return fate;
  if (queue.cancelledIds.covers(unread.fields)) return { kind: 'cancelled', at: fate.at, result: undefined };
  return fateOf(queue, queue.originalOf(unread.fields) ?? fate.at, moment);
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
  const ended = await runner.pager.withPages(() => untilEnded(runner, wait, deadlineMs));
  await runner.commit();
  return ended;
}

async function untilEnded(runner: QueueRunner, wait: JobsWait, deadlineMs: number): Promise<FoundJob[]> {
  const { positions, signals, clock, timers } = wait;
  let { ended, open } = sortOut(runner, positions);
  runner.watches.release(wait.waiterId);
  // A request that need not wait is not subject to the limits on waiting.
  using admitted = ended.length > 0 ? undefined : runner.watches.admit(wait.waiterId, positions.length, wait.isShared);
  while (admitted !== undefined && ended.length === 0) {
    const leftMs = deadlineMs - clock.monotonicMs();
    if (leftMs < 1 || [admitted.signal, ...signals].some(({ aborted }) => aborted)) break;
    await pause(timers, leftMs, admitted.signal, (wake) => {
      const stops = [runner.watches.watch(open, wake), ...signals.map((signal) => whenAborted(signal, wake))];
      return () => stops.map((stop) => stop());
    });
    ({ ended, open } = sortOut(runner, positions));
  }
  return ended;
}

/** Throws INVALID_CONFIG. */
export function requireResults(runner: QueueRunner): void {
  if (runner.moment().settings.keepResultsMs > 0) return;
  const text = `the queue ${runner.topic.name} keeps no results: set its keepResultsMs before you add the job`;
  throw new DomainError('INVALID_CONFIG', text);
}

/** Throws a PageFault if no job is known to have ended. Otherwise the jobs of evicted pages are left to the next call. */
export function sortOut(
  runner: QueueRunner,
  positions: readonly JobPosition[],
): { ended: FoundJob[]; open: JobPosition[] } {
  requireResults(runner);
  const { queue } = runner;
  const moment = runner.moment();
  const [ended, open]: [FoundJob[], JobPosition[]] = [[], []];
  let fault: PageFault | undefined;
  let bytes = 0;
  for (const job of positions) {
    const result = queue.results.get(job, moment);
    const original = result?.original ?? job;
    const evictedState = queue.table.evictedState(original);
    if (evictedState === 'available') open.push(original);
    else if (evictedState !== undefined) fault ??= new PageFault([queue.table.slotOf(original) as number]);
    if (evictedState !== undefined) continue;
    const fate = fateOf(queue, job, moment);
    if (fate.kind === 'unfinished' || fate.kind === 'unread') open.push(fate.at);
    else if (bytes < jobResponseBytes) {
      const view = viewOf(runner, fate);
      bytes += (view.result?.length ?? 0) + 3 * view.error.length + view.stack.length;
      ended.push({ ...view, job, addedMs: result?.addedMs ?? view.addedMs, record: undefined });
    }
  }
  if (fault !== undefined && ended.length === 0) throw fault;
  return { ended, open };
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
