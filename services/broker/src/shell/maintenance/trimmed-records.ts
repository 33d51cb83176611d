/**
 * Decides when a log removes the records before its start from the segment that stays. Retention moves the start all the time, so
 * a log does that at most twice in its lag.
 */
import type { PartitionLog } from '@fleetmq/log';

type Report = Awaited<ReturnType<NonNullable<PartitionLog['removeTrimmed']>>>;

interface Progress {
  /** The records before this offset are gone. */
  startOffset: number;
  /** So is everything that was deleted before this time. */
  cleanTimeMs: number;
  triedAtMs: number;
}

export class TrimmedRecords {
  readonly #logs = new WeakMap<PartitionLog, Progress>();

  /** Calls `remove` if that is due. Returns the time before which all deleted records are gone, or 0 if there is none. */
  async run(
    log: PartitionLog,
    lagMs: number,
    nowMs: number,
    remove: () => Promise<Report | undefined>,
  ): Promise<number> {
    const { startOffset } = log;
    const progress = this.#logs.getOrInsertComputed(log, () => ({ startOffset: 0, cleanTimeMs: 0, triedAtMs: 0 }));
    if (startOffset !== progress.startOffset) {
      if (Math.abs(nowMs - progress.triedAtMs) < lagMs / 2) return progress.cleanTimeMs;
      const report = await remove();
      if (report === undefined || report.hasMore) return progress.cleanTimeMs;
      progress.triedAtMs = nowMs;
      if (report.intactOffsets.length > 0) return progress.cleanTimeMs;
    }
    progress.startOffset = startOffset;
    progress.cleanTimeMs = nowMs;
    return nowMs;
  }
}
