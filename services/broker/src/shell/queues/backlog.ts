/** Finds jobs that the coordinator has not read yet. It may read them during the search, so callers must check again. */

import type { JobPosition } from '@fleetmq/coordinator';
import { LimitExceeded } from '@fleetmq/shared/internal';
import type { Peeked } from './job-reader.ts';
import type { QueueRunner } from './queue-runner.ts';

export type UnreadJob = Peeked['jobs'][number];

const searchBytesMax = 256 * 1_048_576;

/** Yields the unread jobs at these positions. */
export function unreadAt(runner: QueueRunner, positions: readonly JobPosition[]): AsyncGenerator<UnreadJob, undefined> {
  return peekAt(
    runner,
    positions.filter(({ partition, offset }) => offset >= runner.queue.table.cursor(partition)),
  );
}

/** Yields the jobs that the log has at these positions. `maxBytes` applies to each read. */
export async function* peekAt(
  { readers }: QueueRunner,
  positions: readonly JobPosition[],
  maxBytes?: number,
): AsyncGenerator<UnreadJob, undefined> {
  for (const [partition, own] of Map.groupBy(positions, (each) => each.partition)) {
    let peeked: Peeked | undefined;
    for (const { offset } of own.sort((left, right) => left.offset - right.offset)) {
      if (offset >= (peeked?.nextOffset ?? 0)) peeked = await readers[partition]?.peek(offset, maxBytes);
      yield* peeked?.jobs.filter(({ fields }) => fields.offset === offset) ?? [];
    }
  }
}

/** Returns the first unread job with this ID, preferably one that is not cancelled. Throws LIMIT_EXCEEDED. */
export async function unreadWithId({ queue, readers }: QueueRunner, id: string): Promise<UnreadJob | undefined> {
  let found: UnreadJob | undefined;
  let bytes = 0;
  for (const [partition, reader] of readers.entries()) {
    let offset = queue.table.cursor(partition);
    // The count may be outdated, and a partition that cannot be read must not look empty.
    const endOffset = offset + Math.max(1, reader.unreadCount);
    while (offset < endOffset) {
      if (bytes > searchBytesMax) {
        const text = "the backlog is too long to search for an ID: use the job's partition and offset";
        throw new LimitExceeded(text, { retriable: false });
      }
      const peeked = await reader.peek(offset);
      for (const job of peeked.jobs.filter(({ fields }) => fields.id === id)) {
        if (!queue.cancelledIds.covers(job.fields)) return job;
        found ??= job;
      }
      [offset, bytes] = [peeked.nextOffset, bytes + peeked.bytes];
    }
  }
  return found;
}
