/**
 * Decides when a queue's log is compacted, and what that keeps. Behind a parked job, each of the coordinator's lists of unfinished jobs
 * gets a pass, which rewrites the log only if that frees much space. Up to twice in each lag, a sweep removes all finished jobs, however
 * few they are, including those before the log's start that share a segment with later ones.
 *
 * Invariant: a record is removed only if it is before the log's start, or if a list of the current leader epoch calls it finished.
 */
import type { CompactionReport, CompactionRequest, PartitionLog } from '@fleetmq/log';
import type { NeededJobs, Replica } from '../partitions/replica.ts';

/** Compacts the log below `endOffset`. */
type Compact = (endOffset: number, request: Partial<CompactionRequest>) => Promise<CompactionReport>;

/** The jobs that were known to be finished at one moment. A sweep keeps to these, or it would never end in a busy queue. */
interface Finished {
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly list: NeededJobs | undefined;
  /** They include every job that had finished by this time, which may be 0. */
  readonly timeMs: number;
  /** The offset after the last of them. */
  readonly endOffset: number;
  readonly count: number;
}

/** The first sweep leaves the disk to a starting broker for this long. */
const startDelayMs = 600_000;

export class JobRemoval {
  /** The log has no job that finished before this time. */
  cleanTimeMs = 0;
  readonly #replica: Replica;
  readonly #log: PartitionLog;
  #usedList: NeededJobs | undefined;
  /** The number of records that the last pass kept. */
  #keptCount = Number.POSITIVE_INFINITY;
  #sweep: Finished | undefined;
  #swept: Finished | undefined;
  #sweepAtMs: number | undefined;
  /** A sweep that had to leave a batch is tried again, for example once its idempotency key has expired. */
  #retry: { readonly sweep: Finished; atMs?: number } | undefined;

  constructor(replica: Replica, log: PartitionLog) {
    this.#replica = replica;
    this.#log = log;
  }

  /** Begins a sweep if one is needed and due. */
  schedule(lagMs: number, monotonicMs: number, wallMs: number): void {
    this.#sweepAtMs = Math.min(this.#sweepAtMs ?? monotonicMs + startDelayMs, monotonicMs + lagMs / 2);
    if (this.#sweep !== undefined) return;
    const finished = this.#finished(wallMs);
    if (this.#isRemoved(finished)) this.#onRemoved(finished);
    else if (monotonicMs >= this.#sweepAtMs + (finished.timeMs > 0 ? 0 : lagMs / 4)) {
      // A complete list is worth waiting for, since the next sweep is half a lag away.
      this.#sweep = finished;
      this.#retry = undefined;
      this.#sweepAtMs = monotonicMs + lagMs / 2;
    } else if (this.#retry !== undefined) {
      this.#retry.atMs ??= monotonicMs + lagMs / 8;
      if (monotonicMs >= this.#retry.atMs) this.#sweep = this.#retry.sweep;
    }
  }

  /** Returns undefined if there is nothing to do. No record from `removableEnd` on can be removed yet. */
  async run(removableEnd: number, compact: Compact): Promise<CompactionReport | undefined> {
    const log = this.#log;
    const swept = this.#sweep && (await this.#continueSweep(this.#sweep, removableEnd, compact));
    if (swept !== undefined) return swept;
    const list = this.#list;
    if (list === undefined || list === this.#usedList || list.onlyForSweep) return undefined;
    if (list.endOffset <= log.startOffset) return undefined;
    this.#usedList = list;
    const isForced = this.#replica.isThinned && 2 * list.runs.countBefore(log.compactedOffset) < this.#keptCount;
    const report = await compact(list.endOffset, { isNeeded: (start, end) => list.runs.hasAny(start, end), isForced });
    if (report.readBytes > 0) this.#keptCount = list.runs.countBefore(log.compactedOffset);
    return report;
  }

  /** Another leader epoch may have reused a list's offsets. */
  get #list(): NeededJobs | undefined {
    const { neededJobs, state } = this.#replica;
    return neededJobs?.leaderEpoch === state.leaderEpoch ? neededJobs : undefined;
  }

  #finished(wallMs: number): Finished {
    const { leaderEpoch, assignment, localId } = this.#replica.state;
    const { startOffset } = this.#log;
    const list = this.#list;
    const endOffset = Math.max(startOffset, list?.endOffset ?? 0);
    const neededCount = list ? list.runs.countBefore(endOffset) - list.runs.countBefore(startOffset) : 0;
    // An empty partition gets no lists. A replica that is out of sync may yet copy finished jobs.
    const isEmpty = startOffset >= this.#log.endOffset && assignment?.inSyncReplicas.includes(localId) === true;
    const timeMs = isEmpty ? wallMs : (list?.completeTimeMs ?? 0);
    return { leaderEpoch, startOffset, list, timeMs, endOffset, count: endOffset - neededCount };
  }

  /** Within a leader epoch, finished jobs only become more, so the same count means the same jobs. */
  #isRemoved({ leaderEpoch, endOffset, count }: Finished): boolean {
    if (this.#swept?.leaderEpoch === leaderEpoch && this.#swept.count === count) return true;
    return this.#log.segmentAges().every(({ baseOffset }) => baseOffset >= endOffset);
  }

  #onRemoved(finished: Finished): void {
    this.#swept = finished;
    this.#retry = undefined;
    if (finished.timeMs > 0) this.cleanTimeMs = finished.timeMs;
  }

  async #continueSweep(sweep: Finished, removableEnd: number, compact: Compact): Promise<CompactionReport | undefined> {
    const { leaderEpoch, startOffset, endOffset, list } = sweep;
    const isNeeded = (start: number, end: number): boolean =>
      end > startOffset && (list === undefined || end > list.endOffset || list.runs.hasAny(start, end));
    const active = this.#log.segmentAges().at(-1);
    // This only seals the segment.
    if (active !== undefined && active.baseOffset < endOffset) await compact(0, { isNeeded, maxLagMs: 0 });
    if (leaderEpoch !== this.#replica.state.leaderEpoch) {
      this.#sweep = undefined;
      this.#retry = undefined;
      this.#sweepAtMs = undefined;
      return undefined;
    }
    const last = this.#log.segmentAges().findLast(({ baseOffset }) => baseOffset < endOffset);
    if (last !== undefined && last.endOffset > removableEnd) return undefined;
    const report = last && (await compact(last.endOffset, { isNeeded, isForced: true, maxLagMs: undefined }));
    this.#sweep = undefined;
    if (report === undefined || (report.thinnedTo ?? 0) >= endOffset) this.#onRemoved(sweep);
    else this.#retry = { sweep };
    return report;
  }
}
