/**
 * Tells a partition's replicas which records a queue still needs, so that a parked job does not keep the finished ones after it.
 * The encoding is that of `RetainJobsRequest.runs`. An outdated list is safe, because a finished job never becomes unfinished.
 */
import { WireReader, WireWriter } from '@fleetmq/shared';
import { unfinishedOffsets } from './overview.ts';
import type { Queue } from './queue.ts';
import type { Job } from './values.ts';

/** This fits in a request, and holds about a million runs. */
const bytesMax = 3 * 1_048_576;
/** A job that will finish within this time is simply waited for. */
const parkedMs = 60_000;

/** Returns undefined unless a parked job precedes finished ones. `jobCount` is the number of jobs that were visited. */
export function unfinishedRunsOf(
  queue: Queue,
  partition: number,
  wallMs: number,
): { readonly runs: Uint8Array | undefined; readonly jobCount: number } {
  const [offset] = unfinishedOffsets(queue, partition);
  if (offset === undefined || !isParked(queue.table.getLoaded({ partition, offset }), wallMs))
    return { runs: undefined, jobCount: 0 };
  // If the runs are too many, those with few finished jobs between them are joined, and those jobs stay on disk.
  for (let gapMax = 0; ; gapMax = 4 * gapMax + 3) {
    const encoded = encodeRuns(unfinishedOffsets(queue, partition), queue.table.cursor(partition), gapMax);
    if (encoded !== undefined) return encoded;
  }
}

/** An evicted job counts as parked. */
function isParked(job: Job | undefined, wallMs: number): boolean {
  return job === undefined || job.state === 'archived' || Math.max(wallMs, job.dueMs) >= job.addedMs + parkedMs;
}

/** Returns undefined if the runs exceed `bytesMax`. */
function encodeRuns(
  offsets: Iterable<number>,
  cursor: number,
  gapMax: number,
): { readonly runs: Uint8Array | undefined; readonly jobCount: number } | undefined {
  const writer = WireWriter.transient(256);
  let [start, end, jobCount, firstOffset] = [0, 0, 0, 0];
  for (const offset of offsets) {
    if (jobCount++ === 0) {
      writer.varint(offset);
      firstOffset = start = offset;
    } else if (offset > end + gapMax) {
      if (writer.length >= bytesMax) return undefined;
      writer.varint(end - start).varint(offset - end);
      start = offset;
    }
    end = offset + 1;
  }
  if (cursor - firstOffset <= jobCount) return { runs: undefined, jobCount };
  writer.varint(end - start).varint(Math.max(0, cursor - end));
  return { runs: writer.finish().slice(), jobCount };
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
