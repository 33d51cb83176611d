/**
 * Finds the end of the last record that a deletion from the front of the log removes. It can be followed by offsets
 * without records, such as a transaction marker's, and a consumer positioned there has missed nothing.
 */
import { isDomainError, type Offset, toOffset } from '@fleetmq/shared';
import { scanFrames } from './scan.ts';
import type { Segments } from './segments.ts';

/**
 * Returns the offset after the last record before `offset`. The search starts at the nearest indexed frame, and if it
 * finds no record, assumes that one ends where that frame starts. Returns `offset` if the frames cannot be read.
 */
export async function endOfRecordsBefore(segments: Segments, offset: Offset): Promise<Offset> {
  const segment = segments.find(offset - 1);
  if (segment === undefined) return offset;
  try {
    return await segments.with(segment, async (file, index) => {
      const place = index.placeOf(offset - 1);
      let end = place.offset;
      const range = { ...place, end: segment.size };
      const { fault } = await scanFrames(file, range, segments.folder.checksum, ({ trailer }) => {
        if (trailer.baseOffset >= offset) return false;
        if (trailer.recordCount > 0) end = Math.min(trailer.endOffset, offset);
        return true;
      });
      return fault === undefined ? toOffset(end) : offset;
    });
  } catch (error) {
    if (isDomainError(error)) return offset;
    throw error;
  }
}
