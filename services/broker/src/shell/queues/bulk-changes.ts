/** Changes many jobs, whose pages need not fit in memory together. Others may see a part of such a change before the rest. */
import type { Job, JobPosition, JobStatus } from '@fleetmq/coordinator';
import { hasStatus, jobsWithStatus, type Needs } from '@fleetmq/coordinator/internal';
import { changedPagesMax } from './pager.ts';
import type { QueueRunner } from './queue-runner.ts';

/** Applies `change` to each position in turn, and returns those for which it returned false. It waits only for what is evicted. */
export async function skippedOf(
  { pager }: QueueRunner,
  positions: readonly JobPosition[],
  needed: (needs: Needs, position: JobPosition) => readonly number[],
  change: (position: JobPosition) => boolean,
): Promise<JobPosition[]> {
  const skipped: JobPosition[] = [];
  await pager.runEach(positions, needed, (position) => {
    if (!change(position)) skipped.push(position);
  });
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
      const changePage = (): void => {
        for (const job of jobsWithStatus(queue, page, statuses)) if (job.offset < endOffset && change(job)) count++;
      };
      await pager.run((needs) => needs.page(page), changePage);
      if (queue.table.changedPageCount >= changedPagesMax) await runner.commit();
    }
  }
  return count;
}
