/**
 * Tells a partition's replicas which records a queue still needs. Without that list, one *parked* job, which is dead or waits for
 * long, would keep all finished jobs after it on disk. The list alternates between runs of finished and unfinished offsets, as in
 * `RetainJobsRequest.runs`. An outdated list is safe, because a finished job never becomes unfinished.
 */
import { WireReader, WireWriter } from '@fleetmq/shared';
import type { SafeParts } from '../paging/queue-steps.ts';
import { jobState } from '../values.ts';
import { unfinishedOffsets } from './overview.ts';

/** The size limit of a list. It fits in a request, and holds about a million runs. */
const bytesMax = 3 * 1_048_576;
/** A job that is due within this time of its append, and is not yet older than that, does not count as parked. */
const parkedMs = 60_000;

interface JobList {
  readonly runs: Uint8Array;
  /** The number of jobs that were visited. */
  readonly jobCount: number;
  /** Whether a finished job follows an unfinished one, so that deleting the start of the log cannot remove it. */
  readonly hasHoles: boolean;
  /**
   * False if there were too many runs. Unfinished runs that are close together are then joined, and the finished jobs between
   * them stay on disk.
   */
  readonly isExact: boolean;
}

/** Whether the partition's oldest unfinished job is parked. An evicted job counts as parked. */
export function startsWithParked(queue: SafeParts, partition: number, wallMs: number): boolean {
  const [offset] = unfinishedOffsets(queue, partition);
  if (offset === undefined) return false;
  const job = queue.table.getLoaded({ partition, offset });
  return job === undefined || job.state === jobState.dead || Math.max(wallMs, job.dueMs) >= job.addedMs + parkedMs;
}

/** Returns a partition's list. `cancelled` has the offsets of unread or running jobs that count as finished. */
export function unfinishedRunsOf(queue: SafeParts, partition: number, cancelled: readonly number[] = []): JobList {
  for (let gapMax = 0; ; gapMax = 4 * gapMax + 3) {
    const list = encodeRuns(queue, partition, new Set(cancelled), gapMax);
    if (list !== undefined) return list;
  }
}

/**
 * Joins unfinished runs that are at most `gapMax` apart. The list ends with a finished run, because everything after it is
 * needed. Returns undefined if it exceeds `bytesMax`.
 */
function encodeRuns(
  queue: SafeParts,
  partition: number,
  cancelled: ReadonlySet<number>,
  gapMax: number,
): JobList | undefined {
  const writer = WireWriter.transient(256);
  let [start, end, jobCount] = [0, 0, 0];
  let hasHoles = false;
  const keep = (startOffset: number, endOffset: number): void => {
    if (writer.length === 0) {
      writer.varint(startOffset);
      start = startOffset;
    } else if (startOffset > end + gapMax) {
      writer.varint(end - start).varint(startOffset - end);
      start = startOffset;
      hasHoles = true;
    }
    end = endOffset;
  };
  for (const offset of unfinishedOffsets(queue, partition)) {
    jobCount++;
    if (!cancelled.has(offset)) keep(offset, offset + 1);
    if (writer.length > bytesMax) return undefined;
  }
  let unreadOffset = queue.table.cursor(partition);
  for (const offset of [...cancelled].sort((left, right) => left - right)) {
    if (offset > unreadOffset) keep(unreadOffset, offset);
    unreadOffset = Math.max(unreadOffset, offset + 1);
  }
  keep(unreadOffset, Number.POSITIVE_INFINITY);
  if (writer.length > bytesMax) return undefined;
  return { runs: writer.finish().slice(), jobCount, hasHoles, isExact: gapMax === 0 };
}

export class UnfinishedRuns {
  /** Every offset from this one on is needed. */
  readonly endOffset: number;
  /** Where each run ends. Those at odd indexes are unfinished. */
  readonly #ends: Float64Array;

  constructor(runs: Uint8Array) {
    const ends: number[] = [];
    for (const reader = new WireReader(runs); !reader.done;) ends.push((ends.at(-1) ?? 0) + reader.varint());
    this.#ends = Float64Array.from(ends);
    this.endOffset = ends.at(-1) ?? 0;
  }

  /** Whether any offset from `startOffset` up to, but not including, `endOffset` is needed. */
  hasAny(startOffset: number, endOffset: number): boolean {
    const ends = this.#ends;
    let [low, high] = [0, ends.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((ends[middle] as number) <= startOffset) low = middle + 1;
      else high = middle;
    }
    return low % 2 === 1 || endOffset > (ends[low] ?? 0);
  }

  /** The number of needed offsets below `endOffset`. */
  countBefore(endOffset: number): number {
    let count = Math.max(0, endOffset - this.endOffset);
    for (let run = 1; run < this.#ends.length; run += 2)
      count += Math.max(0, Math.min(this.#ends[run] as number, endOffset) - (this.#ends[run - 1] as number));
    return count;
  }
}
