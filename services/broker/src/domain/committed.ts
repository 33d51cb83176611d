/**
 * Decides what a READ_COMMITTED consumer is served. It gets nothing at or above the last stable offset. Below that, the
 * batches of aborted transactions are replaced with gaps: empty batches that every client skips, as it does after
 * compaction. Markers are kept for clients that do their own filtering with the aborted ranges in the response.
 */
import { AbortedRanges, type EndedTransaction } from '@fleetmq/log';
import { attribute, FrameCursor, type Gap, gapFrame, readBatchHeader } from '@fleetmq/record';
import { type Checksum, concatBytes, DomainError } from '@fleetmq/shared';

/** Returns whether `isolation_level` is READ_COMMITTED, as it is if unset. Throws INVALID_REQUEST for an unknown level. */
export function readsCommitted(isolationLevel: number | undefined): boolean {
  if (isolationLevel === undefined) return true;
  if (isolationLevel <= 1) return isolationLevel === 1;
  throw new DomainError('INVALID_REQUEST', `invalid isolation_level ${isolationLevel}: expected 0 or 1`);
}

/** Replaces each run of aborted batches with one gap per leader epoch. Returns `frames` itself if none is aborted. */
export function hideAborted(frames: Uint8Array, aborted: readonly EndedTransaction[], checksum: Checksum): Uint8Array {
  const pieces: Uint8Array[] = [];
  const cursor = new FrameCursor(frames);
  const ranges = new AbortedRanges(aborted);
  let gap: Gap | undefined;
  let shownFrom = 0;
  const closeGap = (): void => {
    if (gap !== undefined) pieces.push(gapFrame(gap, checksum));
    gap = undefined;
  };
  while (cursor.next() === 'frame') {
    if (!isAborted(cursor, ranges)) {
      closeGap();
      continue;
    }
    const { baseOffset, endOffset, leaderEpoch, appendTimeMs } = cursor.trailer;
    if (cursor.start > shownFrom) pieces.push(frames.subarray(shownFrom, cursor.start));
    shownFrom = cursor.end;
    if (gap?.leaderEpoch !== leaderEpoch) closeGap();
    gap = { baseOffset: gap?.baseOffset ?? baseOffset, endOffset, leaderEpoch, appendTimeMs };
  }
  closeGap();
  if (pieces.length === 0) return frames;
  return concatBytes([...pieces, frames.subarray(shownFrom)]);
}

function isAborted({ bytes, batchStart, end, trailer }: FrameCursor, ranges: AbortedRanges): boolean {
  const { attributes, producerId } = readBatchHeader(bytes, batchStart, end);
  return attributes === attribute.transactional && ranges.has(producerId, trailer.baseOffset);
}
