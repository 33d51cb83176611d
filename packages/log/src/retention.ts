/**
 * Chooses the segments that retention deletes. It is a pure function of sizes and times, and deletes nothing itself.
 *
 * A segment's age counts from its last append. Producers choose their records' timestamps, so those never count: an old one
 * would delete a record that was just acknowledged, and a future one would keep its segment forever.
 */
import type { Offset } from '@fleetmq/shared';
import type { LogConfig } from './config.ts';

/** What retention and compaction know about the time and about the log's progress. */
export interface MaintenanceTime {
  /** The earliest that the true time can be, in milliseconds since 1970-01-01 UTC. It decides what is old enough. */
  readonly nowMs: number;
  /** Records at or above this offset are left alone. */
  readonly highWatermark: Offset;
  /**
   * Records below this offset are known to be past `retentionMs` or `minLagMs`, whatever their times say. Default 0.
   */
  readonly agedOffset?: Offset;
}

export interface RetentionRequest extends MaintenanceTime {
  /** Whether the log start also moves past the expired frames of a segment that is kept. Default false. */
  readonly expiresFrames?: boolean;
}

export interface SegmentTimes {
  readonly lastAppendMs: number;
  /** Absent if it is unknown. */
  readonly firstAppendMs?: number;
}

export interface SegmentAge {
  readonly size: number;
  readonly endOffset: number;
  /** Called only if the segment's age matters. */
  times(): Promise<SegmentTimes>;
}

/**
 * Returns how many of `segments`, oldest first, to delete. A segment is deleted if it is below the log start, in excess
 * of `retentionBytes` or older than `retentionMs`, but only if all its records are below the high watermark.
 */
export async function countExpired(
  segments: readonly SegmentAge[],
  at: MaintenanceTime & { readonly startOffset: number },
  config: Pick<LogConfig, 'retentionBytes' | 'retentionMs'>,
): Promise<number> {
  let excess = segments.reduce((total, { size }) => total + size, 0) - config.retentionBytes;
  let count = 0;
  for (const segment of segments) {
    if (segment.endOffset > at.highWatermark || segment.size === 0) break;
    const tooMuch = config.retentionBytes >= 0 && excess >= segment.size;
    const isBelowStart = segment.endOffset <= at.startOffset;
    if (!isBelowStart && !tooMuch && !(await isOld(segment, at, config.retentionMs))) break;
    excess -= segment.size;
    count++;
  }
  return count;
}

async function isOld(
  segment: SegmentAge,
  { nowMs, agedOffset }: MaintenanceTime,
  retentionMs: number,
): Promise<boolean> {
  if (retentionMs < 0) return false;
  if (segment.endOffset <= (agedOffset ?? 0)) return true;
  const { lastAppendMs } = await segment.times();
  return nowMs - lastAppendMs > retentionMs;
}
