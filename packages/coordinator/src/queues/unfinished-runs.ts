/**
 * Tells a partition's replicas which records a queue still needs, so that a parked job does not keep the finished ones after it.
 * The encoding is that of `RetainJobsRequest.runs`. An outdated list is safe, because a finished job never becomes unfinished.
 */
import { WireReader, WireWriter } from '@fleetmq/shared';
import { unfinishedOffsets } from './overview.ts';
import type { SafeParts } from './queue-steps.ts';
import { jobState } from './values.ts';

/** This fits in a request, and holds about a million runs. */
const bytesMax = 3 * 1_048_576;
/** A job that will finish within this time is simply waited for. */
const parkedMs = 60_000;

interface JobList {
  readonly runs: Uint8Array;
  /** The number of jobs that were visited. */
  readonly jobCount: number;
  /** Whether a finished job follows an unfinished one, so that trimming cannot remove it. */
  readonly hasHoles: boolean;
  /** False if the runs were too many. Those with few finished jobs between them are then joined, and those jobs stay on disk. */
  readonly isExact: boolean;
}

/** Whether the partition's oldest unfinished job is parked. An evicted job counts as parked. */
export function startsWithParked(queue: SafeParts, partition: number, wallMs: number): boolean {
  const [offset] = unfinishedOffsets(queue, partition);
  if (offset === undefined) return false;
  const job = queue.table.getLoaded({ partition, offset });
  return job === undefined || job.state === jobState.dead || Math.max(wallMs, job.dueMs) >= job.addedMs + parkedMs;
}

/** `cancelled` has the offsets of unread or running jobs that count as finished. */
export function unfinishedRunsOf(queue: SafeParts, partition: number, cancelled: readonly number[] = []): JobList {
  for (let gapMax = 0; ; gapMax = 4 * gapMax + 3) {
    const list = encodeRuns(queue, partition, new Set(cancelled), gapMax);
    if (list !== undefined) return list;
  }
}

/** The last run is a finished one. Returns undefined if the runs exceed `bytesMax`. */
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
    for (const reader = new WireReader(runs); !reader.done; ) ends.push((ends.at(-1) ?? 0) + reader.varint());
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
