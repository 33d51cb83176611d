/** What operators do to a queue. Each call sees the jobs that were added before it, and returns only committed state. */
import {
  type JobPosition,
  type JobStatus,
  jobResponseBytes,
  jobsFrom,
  type NewJob,
  overviewOf,
} from '@fleetmq/coordinator';
import type { JobView, QueueDescription } from '../../wire/queue.ts';
import { unreadAt } from './backlog.ts';
import type { QueueRunner } from './queue-runner.ts';

export interface JobQuery {
  readonly status: JobStatus | undefined;
  readonly start: JobPosition;
  readonly limit: number;
  readonly omitsRecords: boolean;
}

export interface JobChange {
  readonly count: number;
  readonly skipped: readonly JobPosition[];
}

export interface JobPage {
  readonly jobs: readonly JobView[];
  readonly next: JobPosition | undefined;
}

/** The state in memory, which may not be committed yet. */
export function measureQueue(runner: QueueRunner): QueueDescription {
  const { queue, readers } = runner;
  const moment = runner.moment();
  const { wallMs, settings } = moment;
  const overview = overviewOf(queue, wallMs);
  const cancelled = [...queue.index.tombstones].filter(
    ({ partition, offset }) => offset >= queue.table.cursor(partition),
  );
  const unreadCount = Math.max(
    0,
    readers.reduce((sum, reader) => sum + reader.unreadCount, -cancelled.length),
  );
  return {
    ...overview,
    ...queue.tally.throughput(moment.nowMs),
    counts: { ...overview.counts, waiting: overview.counts.waiting + unreadCount },
    unreadCount,
    workerCount: runner.workerCount,
    problem:
      queue.limitReached ??
      runner.stall ??
      runner.scheduler.problem ??
      (unreadCount > 0 ? queue.capacity.backlogLimit : undefined),
    scheduleCount: queue.timetable.list().length,
    isRateLimited: queue.rate.allowance(moment) === 0 && queue.nextJobs().length > 0,
    partitionCount: readers.length,
    settings,
  };
}

export async function describeQueue(runner: QueueRunner): Promise<QueueDescription> {
  await runner.catchUp();
  const description = measureQueue(runner);
  await runner.commit();
  return description;
}

export async function listJobs(
  runner: QueueRunner,
  { status, start, limit, omitsRecords }: JobQuery,
): Promise<JobPage> {
  await runner.catchUp();
  const views: JobView[] = [];
  for (const job of jobsFrom(runner.queue, start, runner.readers.length, status)) {
    if (views.push({ ...runner.view(job), id: job.id }) > limit) break;
  }
  await runner.commit();
  const page = views.slice(0, limit);
  const jobs = omitsRecords
    ? page.map((view) => ({ ...view, record: undefined, stack: '' }))
    : await runner.withRecords(page, jobResponseBytes);
  const last = (jobs.at(-1) ?? page.at(-1))?.job;
  return { jobs, next: views[views.findIndex(({ job }) => job === last) + 1]?.job };
}

/**
 * Returns the number of jobs that changed, and the positions of those that the action does not apply to. `discard` is
 * `cancel` without running and unread jobs, which is all that a cluster can store below metadata.version 17.
 */
export async function changeJobs(
  runner: QueueRunner,
  action: 'retry' | 'discard' | 'cancel',
  selection: readonly JobPosition[] | 'dead',
  skipsRunning = false,
): Promise<JobChange> {
  await runner.catchUp();
  const { queue, readers } = runner;
  // Discarding all dead jobs must not displace the results.
  const cancels = action === 'cancel' && selection !== 'dead';
  const keyOf = ({ partition, offset }: JobPosition): string => `${partition}:${offset}`;
  const unread = new Map<string, NewJob>();
  for await (const { fields } of unreadAt(runner, cancels ? selection : [])) unread.set(keyOf(fields), fields);
  const endOffsets = readers.map(({ highWatermark }) => highWatermark);
  const moment = runner.moment();
  const start = { partition: 0, offset: 0 };
  const jobs = selection === 'dead' ? [...jobsFrom(queue, start, readers.length, 'dead')] : selection;
  const skipped = jobs.filter((job) => {
    if (action === 'retry') return !queue.retry(job, moment);
    if ((skipsRunning || action === 'discard') && queue.table.get(job)?.lease !== undefined) return true;
    const fields = cancels ? (unread.get(keyOf(job)) ?? queue.table.get(job)) : undefined;
    return !(fields === undefined ? queue.discard(job, false) : queue.cancel(fields, endOffsets));
  });
  runner.announceCancellations();
  runner.wake();
  await runner.commit();
  return { count: jobs.length - skipped.length, skipped };
}
