/** Computes the ages of a log's segments, for retention. */
import { isDomainError } from '@fleetmq/shared';
import { isOutOfRoom } from './files.ts';
import { DamagedRangeError } from './repair/damage.ts';
import type { SegmentAge, SegmentTimes } from './retention.ts';
import type { Segment } from './segment.ts';
import type { Segments } from './segments.ts';

const unknownTimes: SegmentTimes = { lastAppendMs: Number.POSITIVE_INFINITY };

/** Returns the ages, oldest segment first. */
export function agesOf(segments: Segments): readonly (SegmentAge & { readonly baseOffset: number })[] {
  return segments.list.map((segment) => ({
    size: segment.size,
    baseOffset: segment.baseOffset,
    endOffset: segment.endOffset,
    times: () => timesOf(segments, segment),
  }));
}

/**
 * A segment whose end is unreadable takes the last append time of the next one, since it cannot be newer than that.
 * Otherwise it would block the deletion of every segment after it.
 */
async function timesOf(segments: Segments, segment: Segment): Promise<SegmentTimes> {
  if (segment.times !== undefined) return segment.times;
  const isSealed = segment !== segments.active;
  try {
    const times = await segments.with(segment, async (_, { firstAppendMs, lastAppendMs }) => ({
      firstAppendMs,
      lastAppendMs,
    }));
    const last = segment.damaged.at(-1);
    if (last?.endPosition === segment.size) throw new DamagedRangeError(last);
    if (isSealed) segment.times = times;
    return times;
  } catch (error) {
    const next = segments.list[segments.list.indexOf(segment) + 1];
    // The newest records are kept until later ones show their age.
    if (!next?.size && error instanceof DamagedRangeError) return unknownTimes;
    if (next === undefined || !isDomainError(error) || isOutOfRoom(error)) throw error;
    const { lastAppendMs } = await timesOf(segments, next);
    return { lastAppendMs };
  }
}
