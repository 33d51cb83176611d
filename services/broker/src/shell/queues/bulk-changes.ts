/** Changes many jobs, whose pages need not fit in memory together. Others may see a part of such a change before the rest. */
import type { Job, JobPosition, JobStatus } from '@fleetmq/coordinator';
import { hasStatus, jobsWithStatus } from '@fleetmq/coordinator/internal';
import { changedPagesMax } from './pager.ts';
import type { QueueRunner } from './queue-runner.ts';

/** Applies `change` to each position in turn, and returns those for which it returned false. It waits only for evicted pages. */
export async function skippedOf(
  runner: QueueRunner,
  positions: readonly JobPosition[],
  change: (position: JobPosition) => boolean,
): Promise<JobPosition[]> {
  const skipped: JobPosition[] = [];
  for (let index = 0; index < positions.length; ) {
    await runner.pager.withPages(() => {
      // The positions of loaded pages are changed in one step, so no worker can lease a job between two of them.
      do {
        const position = positions[index] as JobPosition;
        if (!change(position)) skipped.push(position);
        index++;
      } while (index < positions.length && !runner.queue.table.evictedState(positions[index] as JobPosition));
    });
    await commitIfLarge(runner);
  }
  return skipped;
}

/** Applies `change` to the jobs with these statuses, below any `ends`, a page at a time. Returns how often it returned true. */
export async function changeAll(
  runner: QueueRunner,
  statuses: readonly JobStatus[],
  ends: readonly number[],
  change: (job: Job) => boolean,
  isLate: () => boolean = () => false,
): Promise<number> {
  const { queue, pager } = runner;
  let count = 0;
  for (const partition of runner.readers.keys()) {
    const endOffset = ends[partition] ?? Number.POSITIVE_INFINITY;
    for (const page of queue.table.pagesOf(partition, 0, endOffset)) {
      if (!hasStatus(queue, page, statuses)) continue;
      if (isLate()) return count;
      await pager.withPages(() => {
        for (const job of jobsWithStatus(queue, page, statuses)) if (job.offset < endOffset && change(job)) count++;
      });
      await commitIfLarge(runner);
    }
  }
  return count;
}

async function commitIfLarge(runner: QueueRunner): Promise<void> {
  if (runner.queue.table.changedPageCount >= changedPagesMax) await runner.commit();
}
