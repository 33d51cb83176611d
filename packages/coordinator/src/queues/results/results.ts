/**
 * Keeps the results of finished jobs, for queues that set `queue.results.ms`. The results of one commit form a block, which is
 * evicted, loaded and dropped as a whole. They are not stored in the pages, because 128 results may not fit in one record.
 *
 * In a quiet queue, each commit has one result, which would need a slot and a summary of its own. Consecutive
 * small blocks are therefore merged once. A failover during a merge can leave a result in two blocks.
 */
import { assert } from '@fleetmq/shared';
import type { Losses } from '../memory/losses.ts';
import { evictedResultsBytesMax } from '../memory/memory.ts';
import type { JobTable } from '../storage/job-table.ts';
import { attachmentKind, openAttachment } from '../storage/record-codec.ts';
import {
  attemptsOf,
  type Job,
  type JobPosition,
  type QueueLimits,
  type QueueMoment,
  type QueueSettings,
} from '../values.ts';
import {
  blockOf,
  evictedKindOf,
  hasEvictedDuplicates,
  markInvalid,
  type ResultBlock,
  validOf,
} from './result-block.ts';
import { decodeResults, encodeResults, type JobResult } from './result-codec.ts';
import { ResultIndex } from './result-index.ts';

export type ResultCursor = Pick<JobResult, 'finishedMs' | 'partition' | 'offset'>;

const blockBytes = 262_144;
/** The target size of a merged block. Blocks below a quarter of both limits are merged until they reach either. */
const merged = { count: 128, size: 131_072 };
/** A merged block spans at most this fraction of `keepResultsMs`, because its oldest result stays on disk as long as its newest. */
const mergedSpan = 1 / 16;
/**
 * Even a queue without results remembers a cancellation or a duplicate for this long, so that the caller can learn of it. Such a
 * result is called a notice.
 */
export const noticeMs = 60_000;
const noBytes = new Uint8Array(0);

export class Results {
  /** How many results a limit has dropped early. */
  evictedCount = 0;
  readonly index: ResultIndex = new ResultIndex();
  /** The newest result in memory with each job ID. */
  readonly byId: Map<string, JobResult> = this.index.byId;
  /** The evicted blocks that must be loaded in order to correct or drop them. */
  readonly awaited: Set<ResultBlock> = new Set();
  readonly #table: JobTable;
  readonly #limits: QueueLimits;
  readonly #losses: Losses;
  #newest: ResultBlock | undefined;
  /** The small blocks that will be merged, oldest first, and their totals. */
  #unmerged = { blocks: [] as ResultBlock[], count: 0, size: 0 };
  #mergedSpanMs = 0;

  constructor(table: JobTable, limits: QueueLimits, losses: Losses) {
    this.#table = table;
    this.#losses = losses;
    this.#limits = limits;
    for (const block of table.evictedResults.splice(0)) this.#enterValid(block);
    for (const { slot, reader } of table.take(attachmentKind.results))
      this.#enterValid(blockOf(slot, decodeResults(reader)));
  }

  /** The estimated memory of the results. */
  get bytes(): number {
    return this.index.loadedBytes + this.index.evictedBytes;
  }

  /** Returns the job's result, unless it has expired. It must not be evicted. */
  get(position: JobPosition, moment: QueueMoment): JobResult | undefined {
    const result = this.index.get(position);
    assert(this.evictedBlockOf(position) === undefined, 'a result was used before it was loaded');
    return result !== undefined && isKept(result, moment) ? result : undefined;
  }

  /** Returns the kind of the job's result without loading it. An evicted result counts as kept until its whole block expires. */
  kindOf(position: JobPosition, moment: QueueMoment): JobResult['kind'] | undefined {
    const block = this.evictedBlockOf(position);
    return block === undefined ? this.get(position, moment)?.kind : evictedKindOf(block, position);
  }

  /** Returns the evicted block that has the job's result, or undefined if the result is in memory or does not exist. */
  evictedBlockOf(position: JobPosition): ResultBlock | undefined {
    if (this.index.evictedBytes === 0 || this.index.get(position) !== undefined) return undefined;
    return this.#hasEnded(position) ? this.index.evictedAt(position) : undefined;
  }

  /** Returns the kept results of completed jobs, newest first, from `start` on. The blocks must be loaded. */
  completed(moment: QueueMoment, start?: ResultCursor, blocks: ResultBlock[] = this.index.blocks()): JobResult[] {
    assert(
      blocks.every(({ summary }) => summary === undefined),
      'results were listed before they were loaded',
    );
    const isWanted = (result: JobResult): boolean => {
      const isCompleted = result.kind === 'returned' || result.kind === 'unreported';
      return isCompleted && isKept(result, moment) && (start === undefined || newestFirst(result, start) >= 0);
    };
    return blocks.flatMap(({ results }) => results.filter(isWanted)).sort(newestFirst);
  }

  /** Adds a job's result, if the queue keeps results, or if the result is a notice (`noticeMs`). */
  keep(
    job: Job,
    kind: JobResult['kind'],
    { wallMs, settings }: QueueMoment,
    bytes: Uint8Array = noBytes,
    original?: JobPosition,
  ): void {
    const isNotice = kind === 'cancelled' || kind === 'duplicate';
    if (settings.keepResultsMs === 0 && !isNotice) return;
    const id = original === undefined ? job.id : '';
    const { partition, offset, addedMs } = job;
    this.add({
      partition,
      offset,
      addedMs,
      finishedMs: wallMs,
      kind,
      attempt: attemptsOf(job),
      original,
      id,
      bytes,
      ...(job.keyText && { keyText: job.keyText }),
      ...(job.subject !== undefined && { subject: job.subject }),
    });
  }

  add(result: JobResult): void {
    let block = this.#newest;
    if (block?.heap === undefined || block.size >= blockBytes || !this.#table.isPending(block.slot)) {
      this.#closeNewest();
      block = blockOf(this.#table.newSlot(), [result]);
      this.#newest = block;
      this.index.add(block);
      this.#store(block);
    } else this.index.append(block, result);
  }

  nextExpiryMs({ keepResultsMs }: QueueSettings): number {
    return (this.index.oldest?.lastMs ?? Number.POSITIVE_INFINITY) + Math.max(keepResultsMs, noticeMs);
  }

  /** Drops the blocks that have expired or exceed the limits. */
  advance(moment: QueueMoment): void {
    const { wallMs, settings } = moment;
    this.#mergedSpanMs = mergedSpan * Math.max(settings.keepResultsMs, noticeMs);
    while (!this.#isWithinLimits) this.dropOldest(moment);
    while (this.nextExpiryMs(settings) <= wallMs) {
      const block = this.index.oldest as ResultBlock;
      if (settings.keepResultsMs > 0 && hasEvictedDuplicates(block)) {
        this.awaited.add(block);
        return;
      }
      this.#remove(block);
      if (settings.keepResultsMs > 0) this.#renewDuplicates(block, moment);
      this.#table.detach(block.slot);
    }
  }

  dropOldest({ wallMs, settings }: QueueMoment): void {
    const block = this.index.oldest;
    assert(block !== undefined, 'there are no results to drop');
    if (wallMs - block.lastMs < settings.keepResultsMs) {
      this.evictedCount += block.count;
      this.#losses.add('results', block.count, block.lastMs);
    }
    this.#remove(block);
    this.#table.detach(block.slot);
  }

  /** Removes some results of a loaded block. */
  erase(block: ResultBlock, erased: ReadonlySet<JobResult>): void {
    assert(block.heap !== undefined && block.summary === undefined, 'results were erased that are not in memory');
    if (erased.size === 0) return;
    const kept = block.results.filter((result) => !erased.has(result));
    this.#remove(block);
    if (kept.length === 0) this.#table.detach(block.slot);
    else this.#enterWith(block, kept);
  }

  /**
   * Drops the results of jobs past the cursors. Call this when a cursor has moved back, because new jobs will reuse those
   * offsets.
   */
  dropUnread(): void {
    for (const block of this.index.blocks()) {
      this.index.delete(block);
      this.#enterValid(block);
    }
  }

  /** Evicts the blocks that were stored or loaded first, other than those in the `pinned` slots. */
  evict(pinned: ReadonlySet<number | undefined>, bytesMax: number): void {
    for (const block of this.index.loaded) {
      if (this.index.loadedBytes <= bytesMax) return;
      if (pinned.has(block.slot) || this.#table.isPending(block.slot)) continue;
      if (block === this.#newest) this.#newest = undefined;
      if (block === this.#unmerged.blocks[0]) this.#merge();
      if (!this.#table.isPending(block.slot) && !this.#unmerged.blocks.includes(block)) this.index.evict(block);
    }
  }

  /** Loads an evicted block. `value` is its record in the state log. */
  load(block: ResultBlock, value: Uint8Array): void {
    const opened = openAttachment(value);
    assert(opened?.kind === attachmentKind.results, 'a slot does not hold results');
    const results = validOf(block, decodeResults(opened.reader));
    this.#remove(block);
    this.#enterWith(block, results);
  }

  /**
   * Copies the results of an expiring block's duplicates into a new block, if their original jobs are unfinished or still have
   * results.
   */
  #renewDuplicates({ results }: ResultBlock, moment: QueueMoment): void {
    for (const result of results) {
      const { original } = result;
      if (original && (this.#table.isUnfinished(original) || this.kindOf(original, moment)))
        this.add({ ...result, finishedMs: moment.wallMs });
    }
  }

  get #isWithinLimits(): boolean {
    return this.index.evictedBytes <= evictedResultsBytesMax(this.#limits);
  }

  #closeNewest(): void {
    const block = this.#newest;
    if (block?.heap === undefined) return;
    if (block.count > merged.count / 4 || block.size > merged.size / 4) return;
    if (block.lastMs > (this.#unmerged.blocks[0] ?? block).firstMs + this.#mergedSpanMs) this.#merge();
    const unmerged = this.#unmerged;
    unmerged.blocks.push(block);
    unmerged.count += block.count;
    unmerged.size += block.size;
    if (unmerged.count >= merged.count || unmerged.size >= merged.size) this.#merge();
  }

  /** Moves all results into the first block. That is stored before the other blocks are deleted, so a failover loses none. */
  #merge(): void {
    const [first, ...others] = this.#unmerged.blocks;
    this.#unmerged = { blocks: [], count: 0, size: 0 };
    if (first === undefined || others.length === 0) return;
    this.#store(first);
    for (const block of others) {
      this.index.delete(block);
      for (const result of block.results) this.index.append(first, result);
      this.#table.detach(block.slot);
    }
  }

  #hasEnded(position: JobPosition): boolean {
    return position.offset < this.#table.cursor(position.partition) && !this.#table.isUnfinished(position);
  }

  /**
   * Adds a block to the index, without the results of unfinished jobs. A failover can keep a result and lose the end of its job,
   * which then runs again and may end differently.
   */
  #enterValid(block: ResultBlock): void {
    const hasEnded = (position: JobPosition): boolean => this.#hasEnded(position);
    if (block.summary === undefined) {
      this.#enterWith(block, block.results.filter(hasEnded));
      return;
    }
    if (markInvalid(block.summary, hasEnded)) this.awaited.add(block);
    this.index.add(block);
  }

  /** Adds a block to the index with these results in memory. If that is fewer than it had, the block is stored again. */
  #enterWith(block: ResultBlock, results: JobResult[]): void {
    if (results.length < block.count) this.#store(block);
    this.index.add(Object.assign(block, blockOf(block.slot, results)));
  }

  #store(block: ResultBlock): void {
    this.#table.attach(block.slot, () => encodeResults(block.results, block.size));
  }

  #remove(block: ResultBlock): void {
    this.index.delete(block);
    this.awaited.delete(block);
    this.#unmerged.blocks = this.#unmerged.blocks.filter((other) => other !== block);
    block.summary = undefined;
  }
}

function isKept({ original, kind, finishedMs }: JobResult, { wallMs, settings }: QueueMoment): boolean {
  const keptMs = Math.max(settings.keepResultsMs, kind === 'cancelled' ? noticeMs : 0);
  return original !== undefined || wallMs < finishedMs + keptMs;
}

export function newestFirst(left: ResultCursor, right: ResultCursor): number {
  return right.finishedMs - left.finishedMs || right.partition - left.partition || right.offset - left.offset;
}
