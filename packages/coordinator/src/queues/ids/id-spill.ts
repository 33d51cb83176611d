/**
 * Moves the oldest IDs of finished jobs from their pages into a new segment (spilled-ids.ts), while the queue keeps working. It
 * reads the pages, stores the segment, and only then deletes the jobs, so every ID is in at least one place, even after a
 * failover.
 *
 * An evicted page usually has only finished jobs. Such a page is deleted without being loaded into the queue's indexes.
 */
import { chunksOf } from '@fleetmq/shared';
import type { QueueState } from '../memory/queue-memory.ts';
import type { PageSummary } from '../paging/evicted-page.ts';
import { Operation } from '../paging/operation.ts';
import { evictedJobsOf, logOffsetsOf } from '../paging/paging.ts';
import { pageOffsets } from '../storage/record-codec.ts';
import type { PendingRead } from '../storage/stored-pages.ts';
import { entriesOf, jobsOf, slotsToLoad, type TablePage } from '../storage/table-page.ts';
import { isStandIn, type Job, jobState } from '../values.ts';
import { SegmentBuilder } from './segment-builder.ts';

/** The I/O that the caller must do before it resumes the generator. If a step fails, the caller may skip it. */
export type SpillStep =
  | { readonly kind: 'read'; readonly reads: readonly PendingRead[] }
  | { readonly kind: 'commit' }
  | { readonly kind: 'run'; readonly operation: Operation<void> };

/** The jobs of one page whose IDs have been copied into the segment. */
interface Taken {
  readonly page: TablePage;
  readonly summary: PageSummary | undefined;
  /** One character for each of those jobs, whose code is the job's offset in the page. */
  readonly characters: string;
}

/**
 * A spill moves this fraction of the IDs. The newest stay in their pages, because most duplicates follow soon after the original.
 */
const spilledShare = 3 / 4;
const pagesPerStep = 16;
const blocksPerCommit = 16;

/** Runs one spill, and returns whether it found any IDs to move. */
export function* spillIds(queue: QueueState, bytesMax: number): Generator<SpillStep, boolean> {
  const { index, spilledIds } = queue;
  const idCount = Math.ceil(spilledShare * index.rememberedCount);
  const builder = new SegmentBuilder(idCount, bytesMax);
  spilledIds.builder = builder;
  const isCurrent = (): boolean => spilledIds.builder === builder;
  try {
    const taken = yield* collect(queue, builder, idCount);
    if (builder.idCount === 0 || !isCurrent()) return builder.idCount > 0;
    const segment = spilledIds.addSegment(builder);
    for (const block of builder.blocks.keys()) {
      spilledIds.addBlock(segment, block, builder.blocks[block]?.finish() as Uint8Array);
      if ((block + 1) % blocksPerCommit === 0) yield { kind: 'commit' };
      if (!isCurrent()) return true;
    }
    spilledIds.storeHead(segment);
    for (const each of taken) yield { kind: 'run', operation: release(queue, each, isCurrent) };
    yield { kind: 'commit' };
    return true;
  } finally {
    spilledIds.builder = undefined;
  }
}

function* collect(queue: QueueState, builder: SegmentBuilder, idCount: number): Generator<SpillStep, Taken[]> {
  const taken: Taken[] = [];
  const isDone = (): boolean => builder.isFull || builder.idCount >= idCount;
  const take = (page: TablePage, evicted: readonly Job[]): void => {
    const jobs = isDone() ? [] : [...evicted, ...page.jobs].filter((job) => isSpillable(queue, job));
    if (jobs.length === 0) return;
    for (const job of jobs) builder.add(job);
    const characters = String.fromCharCode(...jobs.map(({ offset }) => offset % pageOffsets));
    taken.push({ page, summary: page.summary, characters });
  };
  for (const pages of chunksOf(oldestPages(queue), pagesPerStep)) {
    if (isDone()) break;
    const reads: PendingRead[] = [];
    for (const page of pages) {
      const { summary } = page;
      const finish: PendingRead['finish'] = ([value, ...changes]) => {
        if (page.summary === summary) take(page, evictedJobsOf(page, value as Uint8Array, changes));
      };
      if (summary === undefined) take(page, []);
      else if (summary.validBefore === undefined) reads.push({ logOffsets: logOffsetsOf(queue.table, page), finish });
    }
    yield { kind: 'read', reads };
  }
  return taken;
}

/** The ID of a removed job is not spilled, because it is needed only until the backlog has been read (removed-ids.ts). */
function isSpillable({ table }: QueueState, job: Job): boolean {
  return job.state === jobState.finished && job.id !== '' && job.backlog === undefined && !table.mayBeRead(job);
}

function oldestPages({ table }: QueueState): TablePage[] {
  const found: { readonly page: TablePage; readonly finishedMs: number }[] = [];
  for (const page of table.pages()) {
    const finished = entriesOf(page).find(
      (entry) => entry.state === jobState.finished && (isStandIn(entry) || entry.id !== ''),
    );
    if (finished !== undefined) found.push({ page, finishedMs: finished.dueMs });
  }
  return found.sort((left, right) => left.finishedMs - right.finishedMs).map(({ page }) => page);
}

/**
 * Returns the operation that deletes a page's spilled jobs. A finished job never changes, so any job that is still at one of
 * these offsets is the one that was copied.
 */
function release({ table, index }: QueueState, taken: Taken, isCurrent: () => boolean): Operation<void> {
  const { page, summary, characters } = taken;
  const isWhole = (): boolean =>
    page.summary === summary && page.jobs.length === 0 && summary?.states.length === characters.length;
  const step = (): void => {
    if (!isCurrent()) return;
    if (isWhole()) {
      index.removePage(page);
      table.clear(page);
      return;
    }
    const isTaken = ({ offset }: Job): boolean => characters.includes(String.fromCharCode(offset % pageOffsets));
    for (const job of jobsOf(page).filter(isTaken)) index.delete(job);
  };
  return new Operation(() => (isWhole() ? [] : slotsToLoad(page)), step);
}
