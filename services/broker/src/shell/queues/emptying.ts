/** Drains a queue, and completes a purge. Both take the partitions' ends, so that a retry spares the jobs that were added since. */
import type { JobStatus } from '@fleetmq/coordinator';
import { DomainError, LimitExceeded } from '@fleetmq/shared';
import { changeAll } from './bulk-changes.ts';
import type { QueueRunner } from './queue-runner.ts';

export interface Drained {
  readonly count: number;
  readonly isDone: boolean;
  readonly ends: readonly number[];
}

/** A drain responds after about this long, and its caller continues it. */
const drainMs = 3_000;

/**
 * Removes the waiting jobs below `ends`, and optionally the delayed ones. It reads the backlog like any other job, so that
 * duplicates and replacements take effect, and no job is leased meanwhile.
 */
export async function drainQueue(runner: QueueRunner, delayed: boolean, given: readonly number[]): Promise<Drained> {
  const { queue, readers } = runner;
  const stableEnds = await Promise.all(readers.map((reader) => reader.findEnd()));
  const ends = stableEnds.map((end, partition) => (given.length === 0 ? end : Math.min(end, given[partition] ?? 0)));
  const statuses: JobStatus[] = delayed ? ['waiting', 'delayed'] : ['waiting'];
  const deadlineMs = runner.moment().nowMs + drainMs;
  const isLate = (): boolean => runner.moment().nowMs >= deadlineMs;
  const cursors = (): number[] => ends.map((end, partition) => Math.min(end, queue.table.cursor(partition)));
  let [count, isDone] = [0, false];
  queue.suspensions++;
  try {
    while (!isLate()) {
      const before = cursors();
      const moment = runner.moment();
      const removed = await changeAll(runner, statuses, ends, (job) => job.remove(moment), isLate);
      count += removed;
      isDone = !isLate() && before.every((cursor, partition) => cursor === ends[partition]);
      if (isDone || isLate()) break;
      await runner.catchUp();
      if (removed > 0 || cursors().join() !== before.join()) continue;
      // The caller gets its count first. Another pass would not let the event loop turn.
      if (count > 0) break;
      throw stuck(runner);
    }
  } finally {
    queue.suspensions--;
    runner.wake();
  }
  await runner.commit();
  return { count, isDone, ends };
}

function stuck({ queue, stall, topic }: QueueRunner): DomainError {
  const limit = queue.capacity.readLimit;
  const text = `the backlog of ${topic.name} cannot be drained`;
  if (limit !== undefined) return new LimitExceeded(`${text}, because ${limit}`, { retriable: false });
  return new DomainError('NOT_AVAILABLE', `${text} yet: ${stall ?? 'it is being read'}`, { retryAfterMs: 250 });
}

/** Frees the IDs of the completed jobs below `ends` whose records have been deleted. */
export async function forgetJobIds(runner: QueueRunner, ends: readonly number[]): Promise<void> {
  for (const [partition, reader] of runner.readers.entries()) {
    await reader.findEnd();
    const endOffset = Math.min(ends[partition] ?? 0, reader.logStartOffset);
    await runner.pager.run(runner.queue.operations.purge(partition, endOffset));
  }
  runner.wake();
  await runner.commit();
}
