/** Finds jobs that the coordinator has not read yet. It may read them during the search, so callers must check again. */

import type { Job, JobPosition, NewJob } from '@fleetmq/coordinator';
import { isFinished } from '@fleetmq/coordinator';
import type { IdSearch } from './backlog-ids.ts';
import type { Peeked, ReadJob } from './job-reader.ts';
import type { RunningQueue } from './running-queue.ts';

export type UnreadJob = ReadJob;

export interface FoundId {
  readonly position: JobPosition | undefined;
  /** Present if the job is in the backlog. */
  readonly unread?: UnreadJob | undefined;
  /** Whether the job has completed, and still has its ID. */
  readonly isRemembered?: boolean;
}

/** Enough for the batch of one job. */
export const onePeekBytes = 4_096;

/** Yields the unread jobs at these positions. */
export function unreadAt(
  runner: RunningQueue,
  positions: readonly JobPosition[],
): AsyncGenerator<UnreadJob, undefined> {
  return peekAt(
    runner,
    positions.filter(({ partition, offset }) => offset >= runner.queue.table.cursor(partition)),
  );
}

/** Yields the jobs that the log has at these positions. `maxBytes` applies to each read. */
export async function* peekAt(
  { readers }: RunningQueue,
  positions: readonly JobPosition[],
  maxBytes?: number,
): AsyncGenerator<UnreadJob, undefined> {
  for (const [partition, own] of Map.groupBy(positions, (each) => each.partition)) {
    let peeked: Peeked | undefined;
    const wanted = new Set(own.map(({ offset }) => offset));
    for (const { offset } of own.sort((left, right) => left.offset - right.offset)) {
      if (offset >= (peeked?.nextOffset ?? 0))
        peeked = await readers[partition]?.peek(offset, own.length === 1 ? onePeekBytes : maxBytes, wanted);
      yield* peeked?.jobs.filter(({ fields }) => fields.offset === offset) ?? [];
    }
  }
}

/** Finds the newest job with this ID that is not a duplicate. */
export async function newestWithId(runner: RunningQueue, id: string, search: IdSearch): Promise<FoundId> {
  const { queue, backlogIds, pager } = runner;
  const first = await jobWithId(runner, id);
  if (first !== undefined && !isFinished(first)) return { position: first };
  const positions = await backlogIds.positionsOf(id, search);
  const live = positions.filter((at) => isLive(runner, id, at));
  const last = live.length > 1 ? await peekWithId(runner, id, live.at(-1)) : undefined;
  const unread =
    (last?.fields.ifPending === 'replace' ? last : await firstToRun(runner, id, live)) ??
    (await firstToRun(runner, id, positions.slice(-1)));
  // The queue may have read further in the meantime.
  const known = await jobWithId(runner, id);
  if (unread !== undefined && (known === undefined || isFinished(known))) return { position: unread.fields, unread };
  if (known === undefined) return { position: await pager.run(queue.operations.resultWithId(id)) };
  return { position: known, isRemembered: isFinished(known) && !known.isCancelled };
}

/** Returns the job that has been read with this ID, and has not been removed. It may be evicted again at once. */
export async function jobWithId(runner: RunningQueue, id: string): Promise<Readonly<Job> | undefined> {
  const job = await runner.pager.run(runner.queue.operations.withId(id, runner.moment()));
  return job?.backlog === undefined ? job : undefined;
}

/** Whether the job repeats one that has been read. */
function hasOriginal({ queue, pager }: RunningQueue, fields: NewJob): Promise<boolean> {
  return pager.run(queue.operations.originalOf(fields).andThen((original) => original !== undefined));
}

/** Whether the job at this position was dropped as a duplicate, or will be when it is read. */
export async function isDuplicate(runner: RunningQueue, position: JobPosition, search: IdSearch): Promise<boolean> {
  const { queue, backlogIds } = runner;
  const fields = (await unreadAt(runner, [position]).next()).value?.fields;
  let isForeseen = false;
  if (fields?.id && fields.ifPending !== 'replace' && isLive(runner, fields.id, fields)) {
    const { id, partition, offset, addedMs } = fields;
    const others = (await backlogIds.positionsOf(id, search)).filter(
      (at) => isLive(runner, id, at) && (at.partition !== partition || at.offset < offset),
    );
    const first = (await firstToRun(runner, id, others))?.fields;
    const isBehind = first !== undefined && (first.partition === partition || first.addedMs < addedMs);
    isForeseen = isBehind || (await hasOriginal(runner, fields));
  }
  if (position.offset >= queue.table.cursor(position.partition)) return isForeseen;
  return queue.results.kindOf(position, runner.moment()) === 'duplicate';
}

function isLive({ queue }: RunningQueue, id: string, at: JobPosition): boolean {
  return (
    !queue.cancelledIds.covers({ id, partition: at.partition, offset: at.offset }) &&
    !queue.table.getLoaded(at)?.isCancelled
  );
}

/** Returns the oldest of these jobs that does not repeat one that has been read. In each partition, those that do come first. */
async function firstToRun(
  runner: RunningQueue,
  id: string,
  positions: readonly JobPosition[],
): Promise<UnreadJob | undefined> {
  let oldest: UnreadJob | undefined;
  for (const own of Map.groupBy(positions, ({ partition }) => partition).values()) {
    let [low, high] = [0, own.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      const job = await peekWithId(runner, id, own[middle]);
      if (job === undefined) high -= own.splice(middle, 1).length;
      else if (await hasOriginal(runner, job.fields)) low = middle + 1;
      else {
        high = middle;
        if (oldest === undefined || job.fields.addedMs <= oldest.fields.addedMs) oldest = job;
      }
    }
  }
  return oldest;
}

async function peekWithId(
  runner: RunningQueue,
  id: string,
  at: JobPosition | undefined,
): Promise<UnreadJob | undefined> {
  const job = at && (await peekAt(runner, [at]).next()).value;
  return job?.fields.id === id ? job : undefined;
}
