/**
 * Runs one call of an erasure. The queue keeps working meanwhile, so the phases follow a job's life, and nothing can move from a place that
 * is yet to be searched into one that has been: schedules, jobs, results, and what finished jobs have left in pages and saved values.
 * The jobs' chunks are erased before the jobs, while the queue still knows whose they are, and again at the end, for what was written meanwhile.
 *
 * Invariant: once the last call has returned, a committed record supersedes every record of the state log that holds erased data.
 */
import { fromBinary } from '@bufbuild/protobuf';
import {
  firstUnfinishedOffset,
  type JobResult,
  type LoadedResults,
  type NewJob,
  noticeMs,
  pageOffsets,
  type ResultBlock,
} from '@fleetmq/coordinator';
import { RecordSchema } from '@fleetmq/gen/common/types';
import { type Clock, LimitExceeded, nextSlice, pause, type Timers } from '@fleetmq/shared';
import { selectsRecord } from '../../domain/erasure-selector.ts';
import { selectsOwner } from '../../domain/job-keys.ts';
import { type ErasureCursor, erasurePhase } from '../../wire/queue-erasure.ts';
import { ChunkErasure, type ChunkErasureRequest } from './chunk-erasing.ts';
import { changedPagesMax } from './pager.ts';
import type { QueueRunner } from './queue-runner.ts';

interface ErasureRequest extends ChunkErasureRequest {
  readonly signal: AbortSignal;
  readonly cursor: ErasureCursor;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** See EraseJobsResponse. */
interface ErasureProgress {
  readonly count: number;
  readonly chunkCount: number;
  readonly cursor: ErasureCursor;
  readonly fraction: number;
  readonly notErased: string[];
}

/** When the results finished that were selected, and those whose owner is unknown. */
interface FoundResults {
  readonly selectedMs: number[];
  readonly unmatchedMs: number[];
}

/** A call responds after about this long, and its caller continues it. */
const stepMs = 2_000;
/** The search of the jobs counts as this fraction of the work. */
const jobsFraction = 0.9;
const stoppingCheckMs = 50;

export class ErasureStep {
  readonly #runner: QueueRunner;
  readonly #request: ErasureRequest;
  readonly #cursor: ErasureCursor;
  readonly #chunks: ChunkErasure;
  readonly #deadlineMs: number;
  #count = 0;

  constructor(runner: QueueRunner, request: ErasureRequest) {
    this.#runner = runner;
    this.#request = request;
    this.#cursor = { ...request.cursor };
    this.#chunks = new ChunkErasure(runner, request, this.#cursor);
    this.#deadlineMs = request.clock.monotonicMs() + stepMs;
  }

  async run(): Promise<ErasureProgress> {
    const cursor = this.#cursor;
    try {
      do await this.#advance();
      while (cursor.phase !== erasurePhase.done && !this.#isLate);
    } finally {
      this.#runner.announceCancellations();
      this.#runner.wake();
    }
    await this.#runner.commit();
    const notErased = cursor.phase === erasurePhase.done ? remainsOf(cursor, this.#runner.topic.name) : [];
    return { count: this.#count, chunkCount: this.#chunks.count, cursor, fraction: this.#fraction, notErased };
  }

  get #isLate(): boolean {
    return this.#request.clock.monotonicMs() >= this.#deadlineMs;
  }

  get #fraction(): number {
    const { phase, partition, position, endOffset } = this.#cursor;
    if (phase === erasurePhase.chunks) return 0;
    if (phase !== erasurePhase.jobs) return phase === erasurePhase.done ? 1 : jobsFraction;
    const { readers } = this.#runner;
    const startOffset = Math.min(position, readers[partition]?.logStartOffset ?? 0);
    const searched = (position - startOffset) / Math.max(1, endOffset - startOffset);
    return (jobsFraction * (partition + searched)) / readers.length;
  }

  #advance(): Promise<void> {
    const { phase } = this.#cursor;
    if (phase === erasurePhase.schedules) return this.#eraseSchedules();
    if (phase === erasurePhase.chunks) return this.#eraseChunks(erasurePhase.jobs);
    if (phase === erasurePhase.lateChunks) return this.#eraseChunks(erasurePhase.done);
    if (phase === erasurePhase.jobs) return this.#searchJobs();
    if (phase === erasurePhase.results) return this.#searchResults();
    return phase === erasurePhase.pages ? this.#foldPages() : this.#sweepValues();
  }

  #begin(phase: number, partition = 0): void {
    Object.assign(this.#cursor, { phase, partition, position: 0, endOffset: 0, streamRank: 0 });
  }

  async #eraseSchedules(): Promise<void> {
    const { queue, scheduler } = this.#runner;
    for (const { id, record } of queue.timetable.list()) {
      const { key, headers } = fromBinary(RecordSchema, record);
      if (!selectsRecord(this.#request.selector, { key, headers })) continue;
      this.#count++;
      if (!this.#request.validateOnly) queue.timetable.remove(id);
    }
    await scheduler.finishRemoved();
    this.#begin(erasurePhase.chunks);
  }

  async #eraseChunks(nextPhase: number): Promise<void> {
    if (!(await this.#chunks.advance())) this.#begin(nextPhase);
  }

  /** A worker reports a job only once its chunks are stored. One that takes longer than a step is left to the status. */
  async #awaitErasedRuns(): Promise<void> {
    const { clock, timers, signal } = this.#request;
    const runner = this.#runner;
    if (runner.moment().settings.streamTopic === undefined) return;
    const untilMs = clock.monotonicMs() + stepMs;
    const { stopping } = runner.queue.index;
    runner.announceCancellations();
    while (stopping.size > 0 && clock.monotonicMs() < untilMs && !signal.aborted)
      await pause(timers, stoppingCheckMs, signal);
  }

  /** Searches one read of the queue's log, so only the pages of selected jobs are loaded. */
  async #searchJobs(): Promise<void> {
    const { queue, readers } = this.#runner;
    const cursor = this.#cursor;
    const reader = readers[cursor.partition];
    if (reader === undefined) return this.#begin(erasurePhase.results);
    if (cursor.endOffset === 0) {
      await reader.findEnd();
      cursor.position = firstUnfinishedOffset(queue, cursor.partition);
      cursor.endOffset = reader.highWatermark;
    }
    const { jobs, nextOffset } = await reader.peek(cursor.position);
    for (const { fields, record } of jobs) {
      if (!selectsRecord(this.#request.selector, record)) continue;
      cursor.position = fields.offset;
      if (!(await this.#erase(fields))) return;
      if (queue.table.changedPageCount >= changedPagesMax) await this.#runner.commit();
    }
    cursor.position = nextOffset;
    if (nextOffset >= cursor.endOffset) this.#begin(erasurePhase.jobs, cursor.partition + 1);
  }

  /** Returns false if the job must be tried again. */
  async #erase(fields: NewJob): Promise<boolean> {
    const runner = this.#runner;
    const { queue, pager } = runner;
    const erasure = queue.operations.erasable(fields).andThen(({ isUnfinished, erase }) => {
      if (!this.#request.validateOnly) erase(runner.moment());
      if (isUnfinished) this.#count++;
    });
    try {
      await pager.run(erasure);
    } catch (error) {
      if (!(error instanceof LimitExceeded)) throw error;
      if (await this.#readBacklog(fields)) return false;
      this.#cursor.skippedCount++;
    }
    return true;
  }

  /** A job that has been read needs no tombstone. Returns false if a limit or an open transaction keeps this one from being read. */
  async #readBacklog({ partition, offset }: NewJob): Promise<boolean> {
    const { queue, readers } = this.#runner;
    queue.capacity.readThrough({ partition, offset });
    if (!queue.wantsJobs(partition, readers.length)) return false;
    if (offset >= ((await readers[partition]?.findEnd()) ?? 0)) return false;
    await this.#runner.catchUp();
    await this.#runner.commit();
    queue.sweep();
    return true;
  }

  /** Merging moves results between blocks, so the position is a time: every result that finished before it has been seen. */
  async #searchResults(): Promise<void> {
    const { queue, pager } = this.#runner;
    const { validateOnly, timers } = this.#request;
    const cursor = this.#cursor;
    const blocks = queue.results.index.blocks().filter(({ lastMs }) => lastMs >= cursor.position);
    const starts = blocks.map((block) => ({ block, startMs: Math.max(block.firstMs, cursor.position) }));
    const found: FoundResults = { selectedMs: [], unmatchedMs: [] };
    let endMs = Number.POSITIVE_INFINITY;
    for (const { block, startMs } of starts.sort((left, right) => left.startMs - right.startMs)) {
      await nextSlice(timers);
      const stops = this.#isLate && startMs > cursor.position;
      const search = queue.operations.results(block).andThen((loaded) => this.#searchBlock(block, loaded, found));
      if (stops || !(await pager.run(search))) {
        endMs = startMs;
        break;
      }
      // A changed block cannot be evicted.
      if (queue.table.isPending(block.slot)) await this.#runner.commit();
    }
    const isInRange = (finishedMs: number): boolean => finishedMs >= cursor.position && finishedMs < endMs;
    this.#count += (validateOnly ? found.selectedMs.filter(isInRange) : found.selectedMs).length;
    cursor.unmatchedCount += found.unmatchedMs.filter(isInRange).length;
    if (Number.isFinite(endMs)) cursor.position = endMs;
    else this.#begin(validateOnly ? erasurePhase.done : erasurePhase.pages);
  }

  /** Returns false if the block has been merged into another, or has expired. */
  #searchBlock(block: ResultBlock, loaded: LoadedResults, found: FoundResults): boolean {
    if (block.heap === undefined) return false;
    const { selector, validateOnly } = this.#request;
    const expiryMs = block.lastMs + Math.max(this.#runner.moment().settings.keepResultsMs, noticeMs);
    const selected = new Set<JobResult>();
    for (const result of block.results) {
      const isSelected = selectsOwner(selector, result);
      if (isSelected) {
        selected.add(result);
        found.selectedMs.push(result.finishedMs);
      } else if (isSelected === undefined && result.bytes.length > 0) {
        found.unmatchedMs.push(result.finishedMs);
        this.#cursor.unmatchedUntilMs = Math.max(this.#cursor.unmatchedUntilMs, expiryMs);
      }
    }
    if (!validateOnly) loaded.erase(selected);
    return true;
  }

  /** Any page that has changes may hold the errors of a job that the user had, and that finished before the erasure. */
  async #foldPages(): Promise<void> {
    const { queue, pager, readers } = this.#runner;
    const { partition, position } = this.#cursor;
    await this.#runner.commit();
    if (partition >= readers.length) return this.#begin(erasurePhase.values);
    for (const page of queue.table.pagesOf(partition, position)) {
      if (page.changeSlots.length === 0) continue;
      await pager.run(queue.operations.foldChanges(page));
      this.#cursor.position = (page.number + 1) * pageOffsets;
      if (this.#isLate) return;
      if (queue.table.changedPageCount >= changedPagesMax) await this.#runner.commit();
    }
    this.#begin(erasurePhase.pages, partition + 1);
  }

  async #sweepValues(): Promise<void> {
    const { values } = this.#runner.queue;
    for (let left = values.sweepsPerRound; left > 0; left--) {
      await nextSlice(this.#request.timers);
      // A sweep skips the pages that have unstored changes, and there are none just after a commit has begun.
      const committed = this.#runner.commit();
      values.sweep();
      await committed;
    }
    await this.#awaitErasedRuns();
    this.#begin(erasurePhase.lateChunks);
  }
}

function remainsOf(cursor: ErasureCursor, queue: string): string[] {
  const { skippedCount, unmatchedCount, unmatchedUntilMs, unsearchedCount } = cursor;
  const sentences: string[] = [];
  if (skippedCount > 0)
    sentences.push(
      `The queue ${queue} cannot read far enough into its backlog to erase ${skippedCount} of the jobs. Erase again once workers have shortened the backlog.`,
    );
  if (unmatchedCount > 0)
    sentences.push(
      `The queue ${queue} has not kept the key or the subject for ${unmatchedCount} of its results, which may belong to anyone. They expire by ${new Date(unmatchedUntilMs).toISOString()}, or sooner if you lower queue.results.ms.`,
    );
  if (unsearchedCount > 0)
    sentences.push(
      `Part of the output of the queue ${queue} was not searched, because it is corrupt. See fleetmq cluster health, repair it, and erase again.`,
    );
  return sentences;
}
