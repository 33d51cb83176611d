/** Changes many jobs, whose pages need not fit in memory together. Others may see a part of such a change before the rest. */
import type { JobPosition, JobStatus } from '@fleetmq/coordinator';
import { hasStatus, type LoadedJob, type Operation } from '@fleetmq/coordinator';
import { changedPagesMax } from './pager.ts';
import type { QueueRunner } from './queue-runner.ts';

/** Runs each position's change in turn, and returns the positions for which it returned false. It waits only for what is evicted. */
export async function skippedOf(
  { pager }: QueueRunner,
  positions: readonly JobPosition[],
  change: (position: JobPosition) => Operation<boolean>,
): Promise<JobPosition[]> {
  const skipped: JobPosition[] = [];
  await pager.runEach(positions, (position) =>
    change(position).andThen((isChanged) => isChanged || skipped.push(position)),
  );
  return skipped;
}

/** Applies `change` to the jobs with these statuses, below any `ends`, a page at a time. Returns how often it returned true. */
export async function changeAll(
  runner: QueueRunner,
  statuses: readonly JobStatus[],
  ends: readonly number[],
  change: (job: LoadedJob) => boolean,
  isLate: () => boolean = () => false,
): Promise<number> {
  const { queue, pager } = runner;
  let count = 0;
  for (const partition of runner.readers.keys()) {
    const endOffset = ends[partition] ?? Number.POSITIVE_INFINITY;
    for (const page of queue.table.pagesOf(partition, 0, endOffset)) {
      if (!hasStatus(queue, page, statuses)) continue;
      if (isLate()) return count;
      const changePage = queue.operations.jobsOf(page, statuses).andThen((jobs) => {
        for (const each of jobs) if (each.job.offset < endOffset && change(each)) count++;
      });
      await pager.run(changePage);
      if (queue.table.changedPageCount >= changedPagesMax) await runner.commit();
    }
  }
  return count;
}
