/**
 * Decides when a queue's log is compacted, and what that keeps. Each of the coordinator's lists of unfinished jobs gets a pass,
 * which rewrites the log only if that frees much space. Twice in each lag, a sweep removes all finished jobs, however few they
 * are, including those before the log's start that share a segment with later ones.
 */
import type { CompactionReport, CompactionRequest, PartitionLog } from '@fleetmq/log';
import type { Replica } from '../partitions/replica.ts';

/** Compacts the log below `endOffset`. */
type Compact = (endOffset: number, request: Partial<CompactionRequest>) => Promise<CompactionReport>;

interface Sweep {
  readonly timeMs: number;
  /** The end of the last segment with a finished job, when the sweep began. */
  readonly endOffset: number;
  readonly finishedCount: number;
}

/** A coordinator repeats its list within this time, so a replica that has just started waits for it. */
const listIntervalMaxMs = 600_000;

export class JobRemoval {
  /** The log has no job that finished before this time. */
  cleanTimeMs = 0;
  readonly #replica: Replica;
  readonly #log: PartitionLog;
  #usedList: Replica['neededJobs'];
  /** The number of records that the last pass kept. */
  #keptCount = Number.POSITIVE_INFINITY;
  #sweptCount = 0;
  #sweep: Sweep | undefined;
  #sweepAtMs: number | undefined;

  constructor(replica: Replica, log: PartitionLog) {
    this.#replica = replica;
    this.#log = log;
  }

  /** Begins a sweep if one is due. */
  schedule(lagMs: number, monotonicMs: number, timeMs: number): void {
    this.#sweepAtMs ??= monotonicMs + Math.min(lagMs / 2, listIntervalMaxMs);
    this.#sweepAtMs = Math.min(this.#sweepAtMs, monotonicMs + lagMs / 2);
    if (monotonicMs < this.#sweepAtMs || this.#sweep !== undefined) return;
    this.#sweepAtMs = monotonicMs + lagMs / 2;
    const { startOffset } = this.#log;
    const list = this.#list;
    const finishedEnd = list?.endOffset ?? startOffset;
    const finishedCount =
      finishedEnd - (list ? list.runs.countBefore(finishedEnd) - list.runs.countBefore(startOffset) : 0);
    const last = this.#log.segmentAges().findLast(({ baseOffset }) => baseOffset < finishedEnd);
    if (last === undefined || finishedCount === this.#sweptCount) this.cleanTimeMs = timeMs;
    else this.#sweep = { timeMs, endOffset: last.endOffset, finishedCount };
  }

  /** Returns undefined if there is nothing to do. No record from `removableEnd` on can be removed yet. */
  async run(removableEnd: number, compact: Compact): Promise<CompactionReport | undefined> {
    const log = this.#log;
    const list = this.#list;
    if (this.#sweep !== undefined && this.#sweep.endOffset <= removableEnd)
      return await this.#continueSweep(this.#sweep, removableEnd, compact);
    if (list === undefined || list === this.#usedList) return undefined;
    this.#usedList = list;
    const isForced = this.#replica.isThinned && 2 * list.runs.countBefore(log.compactedOffset) < this.#keptCount;
    const report = await compact(list.endOffset, { isNeeded: (start, end) => list.runs.hasAny(start, end), isForced });
    if (report.readBytes > 0) this.#keptCount = list.runs.countBefore(log.compactedOffset);
    return report;
  }

  /** A list is of no use once the log has been trimmed past it, or in another leader epoch, which may have reused its offsets. */
  get #list(): Replica['neededJobs'] {
    const { neededJobs, state } = this.#replica;
    return neededJobs?.leaderEpoch === state.leaderEpoch && neededJobs.endOffset > this.#log.startOffset
      ? neededJobs
      : undefined;
  }

  async #continueSweep(sweep: Sweep, removableEnd: number, compact: Compact): Promise<CompactionReport | undefined> {
    const log = this.#log;
    const list = this.#list;
    const segments = log.segmentAges();
    const last = segments.findLast(({ baseOffset }) => baseOffset < sweep.endOffset);
    const isActive = last === segments.at(-1);
    const endOffset = last?.endOffset ?? 0;
    if (!isActive && endOffset > removableEnd) return undefined;
    const isNeeded = (start: number, end: number): boolean =>
      end > log.startOffset && (list === undefined || end > list.endOffset || list.runs.hasAny(start, end));
    // A lag of 0 seals the active segment.
    const report = await compact(endOffset, { isNeeded, isForced: !isActive, maxLagMs: isActive ? 0 : undefined });
    if (last !== undefined && log.compactedOffset < sweep.endOffset) return report;
    this.#sweep = undefined;
    this.#sweptCount = sweep.finishedCount;
    this.cleanTimeMs = sweep.timeMs;
    return report;
  }
}
