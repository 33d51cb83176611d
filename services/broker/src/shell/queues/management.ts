/** What operators do to a queue. Each call sees the jobs that were added before it, and returns only committed state. */
import { type JobPosition, type JobStatus, jobResponseBytes, jobsFrom, overviewOf } from '@fleetmq/coordinator';
import type { JobView, QueueDescription } from '../../wire/queue.ts';
import type { QueueRunner } from './queue-runner.ts';

export interface JobQuery {
  readonly status: JobStatus | undefined;
  readonly start: JobPosition;
  readonly limit: number;
  readonly omitsRecords: boolean;
}

export interface JobPage {
  readonly jobs: readonly JobView[];
  readonly next: JobPosition | undefined;
}

/** The state in memory, which may not be committed yet. */
export function measureQueue(runner: QueueRunner): QueueDescription {
  const { queue, readers } = runner;
  const { wallMs, settings } = runner.moment();
  const overview = overviewOf(queue, wallMs);
  const unreadCount = readers.reduce((sum, reader) => sum + reader.unreadCount, 0);
  return {
    ...overview,
    counts: { ...overview.counts, waiting: overview.counts.waiting + unreadCount },
    unreadCount,
    workerCount: runner.workerCount,
    problem: queue.limitReached ?? readers.find(({ problem }) => problem !== undefined)?.problem,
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
    if (views.push(runner.view(job)) > limit) break;
  }
  await runner.commit();
  const page = views.slice(0, limit);
  const jobs = omitsRecords
    ? page.map((view) => ({ ...view, record: undefined }))
    : await runner.withRecords(page, jobResponseBytes);
  const last = (jobs.at(-1) ?? page.at(-1))?.job;
  return { jobs, next: views[views.findIndex(({ job }) => job === last) + 1]?.job };
}

/** Returns the number of jobs that changed, and the positions of those that the action does not apply to. */
export async function changeJobs(
  runner: QueueRunner,
  action: 'retry' | 'discard',
  selection: readonly JobPosition[] | 'dead',
): Promise<{ readonly count: number; readonly skipped: readonly JobPosition[] }> {
  await runner.catchUp();
  const { queue, readers } = runner;
  const moment = runner.moment();
  const start = { partition: 0, offset: 0 };
  const jobs = selection === 'dead' ? [...jobsFrom(queue, start, readers.length, 'dead')] : selection;
  const skipped = jobs.filter((job) => !(action === 'retry' ? queue.retry(job, moment) : queue.discard(job)));
  runner.wake();
  await runner.commit();
  return { count: jobs.length - skipped.length, skipped };
}
