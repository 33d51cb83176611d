/** What operators do to a queue. Each call sees the jobs that were added before it, and returns only committed state. */

import type { LoadedJob } from '@fleetmq/coordinator';
import { type JobPosition, type NewJob, overviewOf } from '@fleetmq/coordinator';
import type { QueueDescription } from '../../wire/queue.ts';
import { unreadAt } from './backlog.ts';
import { changeAll, skippedOf } from './bulk-changes.ts';
import type { QueueRunner } from './queue-runner.ts';

type JobAction = 'retry' | 'cancel';

export interface JobChange {
  readonly count: number;
  readonly skipped: readonly JobPosition[];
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
    duplicateCount: runner.events.duplicate,
    workerCount: runner.workerCount,
    problem:
      queue.limitReached ??
      runner.stall ??
      runner.scheduler.problem ??
      (unreadCount > 0 ? queue.capacity.backlogLimit : undefined),
    scheduleCount: queue.timetable.list().length,
    isRateLimited: queue.rate.allowance(moment) === 0 && queue.schedule.next().length > 0,
    heldUntilMs: queue.heldUntilMs,
    ...queue.losses.windows(moment),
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

/** Returns the number of jobs that changed, and the positions of those that the action does not apply to. */
export async function changeJobs(
  runner: QueueRunner,
  action: JobAction,
  selection: readonly JobPosition[] | 'dead',
  skipsRunning = false,
): Promise<JobChange> {
  await runner.catchUp();
  if (action === 'retry' && selection !== 'dead') await readDelayed(runner, selection);
  const change =
    selection === 'dead' ? await changeDead(runner, action) : await changeSome(runner, action, selection, skipsRunning);
  runner.announceCancellations();
  runner.wake();
  await runner.commit();
  return change;
}

/** Only a job that has been read can be made due, so this reads up to the delayed ones, unless a limit or a failure stops it. */
async function readDelayed(runner: QueueRunner, positions: readonly JobPosition[]): Promise<void> {
  const { table, capacity } = runner.queue;
  const { wallMs } = runner.moment();
  const delayed: JobPosition[] = [];
  for await (const { fields } of unreadAt(runner, positions)) if (fields.dueMs > wallMs) delayed.push(fields);
  for (const position of delayed) capacity.readThrough(position);
  const countUnread = (): number =>
    delayed.reduce((sum, { partition, offset }) => sum + Math.max(0, offset + 1 - table.cursor(partition)), 0);
  for (let unread = countUnread(); unread > 0;) {
    await runner.catchUp();
    const left = countUnread();
    unread = left < unread ? left : 0;
  }
}

/** Discarding all dead jobs keeps no results, because they would displace the others. */
async function changeDead(runner: QueueRunner, action: JobAction): Promise<JobChange> {
  const moment = runner.moment();
  const change = (job: LoadedJob): boolean => (action === 'retry' ? job.retry(moment) : job.remove(moment));
  return { count: await changeAll(runner, ['dead'], [], change), skipped: [] };
}

async function changeSome(
  runner: QueueRunner,
  action: JobAction,
  positions: readonly JobPosition[],
  skipsRunning: boolean,
): Promise<JobChange> {
  const { queue, readers } = runner;
  const keyOf = ({ partition, offset }: JobPosition): string => `${partition}:${offset}`;
  const unread = new Map<string, NewJob>();
  for await (const { fields } of unreadAt(runner, action === 'cancel' ? positions : []))
    unread.set(keyOf(fields), fields);
  const endOffsets = readers.map(({ highWatermark }) => highWatermark);
  const moment = runner.moment();
  const skipped = await skippedOf(runner, positions, (position) => {
    const { operations } = queue;
    if (action === 'retry') return operations.job(position).andThen(({ retry }) => retry(moment));
    return operations.cancellable(position).andThen(({ job, cancel }) => {
      const fields = unread.get(keyOf(position)) ?? job;
      return fields !== undefined && !(skipsRunning && job?.lease !== undefined) && cancel(fields, endOffsets);
    });
  });
  return { count: positions.length - skipped.length, skipped };
}
