/**
 * Finds the expired frames at the front of a segment that is still too young to delete. A compacted log needs this,
 * because it grows slowly and compaction merges its segments, so one segment can span many times `retentionMs`.
 */
import { isDomainError } from '@fleetmq/shared';
import type { MaintenanceTime } from './retention.ts';
import { scanFrames } from './scan.ts';
import type { Segments } from './segments.ts';

/** Returns the offset after the expired frames that follow `from`, or `from` if there are none or they are unreadable. */
export async function endOfExpiredFrames(
  segments: Segments,
  from: number,
  { nowMs, highWatermark, agedOffset }: MaintenanceTime,
  retentionMs: number,
): Promise<number> {
  const segment = segments.find(from);
  if (segment === undefined || retentionMs < 0 || from >= highWatermark) return from;
  const isOld = (endOffset: number, appendTimeMs: number): boolean =>
    endOffset <= (agedOffset ?? 0) || nowMs - appendTimeMs > retentionMs;
  try {
    return await segments.with(segment, async (file, index) => {
      if (!isOld(from + 1, index.firstAppendMs)) return from;
      const range = { ...index.placeOf(from), end: segment.size };
      const { offset } = await scanFrames(file, range, segments.folder.checksum, ({ trailer }) => {
        const { endOffset, appendTimeMs } = trailer;
        return endOffset <= from || (endOffset <= highWatermark && isOld(endOffset, appendTimeMs));
      });
      return Math.max(from, offset);
    });
  } catch (error) {
    if (isDomainError(error)) return from;
    throw error;
  }
}
