/**
 * Removes the bytes of the records before a log's start. Deleting whole segments leaves them in the first one that stays, where no
 * search and no marker reaches them, and without retention it stays forever.
 */
import type { CompactionAccess } from '../compaction/rewriter.ts';
import type { ThinningReport, ThinningRequest } from './request.ts';
import { type Removed, SegmentThinner } from './segment-thinner.ts';

/** Throws NOT_AVAILABLE if the log is truncated meanwhile, or the segment is deleted. */
export async function removeTrimmed(access: CompactionAccess, request: ThinningRequest): Promise<ThinningReport> {
  const { start } = access.state;
  const thinner = new SegmentThinner(access, request);
  const trimmed: Removed = {
    fromOffset: 0,
    toOffset: start,
    isComplete: true,
    has: ({ offset }) => offset < start,
    mayHave: (fromOffset) => fromOffset < start,
  };
  // A replica that has just restarted may not know yet that these records are committed.
  let hasMore = thinner.committedEnd < start;
  for (const segment of thinner.segmentsIn(0, start)) hasMore ||= !(await thinner.thin(segment, trimmed));
  return { ...thinner.report, hasMore };
}
