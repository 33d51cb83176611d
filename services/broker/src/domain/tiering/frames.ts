/** Summarizes, slices and searches the frames of remote objects. The frames must have been verified. */
import {
  AbortedRanges,
  type EndedTransaction,
  findInBatch,
  frameTime,
  indexedFrame,
  type ReadAnswer,
  type ReadRequest,
  type TimeAnswer,
  type TimeQuery,
} from '@fleetmq/log';
import type { RemoteTransaction } from '@fleetmq/metadata';
import { attribute, FrameCursor, readBatchHeader } from '@fleetmq/record';
import type { Offset } from '@fleetmq/shared';

export interface FrameSummary {
  /** The highest timestamp of each part. */
  readonly maxTimesMs: readonly number[];
  readonly lastAppendMs: number;
  readonly lastEpoch: number;
  /** The transactions whose markers come after the frames. */
  readonly transactions: readonly RemoteTransaction[];
}

/** `earlier` are the transactions whose markers had not come before these parts. */
export function summarize(
  parts: readonly { readonly frames: Uint8Array }[],
  aborted: readonly EndedTransaction[],
  earlier: readonly RemoteTransaction[],
): FrameSummary {
  const ranges = new AbortedRanges(aborted);
  const open = new Map(earlier.map((transaction) => [transaction.producerId, transaction]));
  let [lastAppendMs, lastEpoch] = [0, 0];
  const maxTimesMs = parts.map(({ frames }) => {
    let maxTimeMs = 0;
    for (const cursor = new FrameCursor(frames); cursor.next() === 'frame';) {
      const { baseOffset, appendTimeMs, leaderEpoch } = cursor.trailer;
      const { attributes, producerId, producerEpoch, maxTimestampMs } = readBatchHeader(
        frames,
        cursor.batchStart,
        cursor.end,
      );
      maxTimeMs = Math.max(maxTimeMs, frameTime(maxTimestampMs, appendTimeMs));
      [lastAppendMs, lastEpoch] = [appendTimeMs, leaderEpoch];
      if ((attributes & attribute.control) !== 0) open.delete(producerId);
      else if ((attributes & attribute.transactional) !== 0)
        open.set(producerId, { producerId, producerEpoch, isAborted: ranges.has(producerId, baseOffset) });
    }
    return maxTimeMs;
  });
  return { maxTimesMs, lastAppendMs, lastEpoch, transactions: [...open.values()] };
}

/** Returns what `PartitionLog.read` would. */
export function sliceFrames(frames: Uint8Array, { from, upTo, maxBytes, mustFit }: ReadRequest): ReadAnswer {
  let [start, end, baseOffset, nextOffset] = [0, 0, from, from];
  for (const cursor = new FrameCursor(frames); cursor.next() === 'frame' && cursor.trailer.endOffset <= upTo;) {
    if (cursor.trailer.endOffset <= from) {
      [start, end] = [cursor.end, cursor.end];
      continue;
    }
    if (cursor.end - start > maxBytes && (mustFit || end > start)) break;
    if (end === start) baseOffset = cursor.trailer.baseOffset as Offset;
    [end, nextOffset] = [cursor.end, cursor.trailer.endOffset as Offset];
  }
  const bytes = frames.subarray(start, end);
  // A small response that waits for a stalled reader must not keep all the frames in memory.
  return { bytes: bytes.length < frames.length / 2 ? new Uint8Array(bytes) : bytes, baseOffset, nextOffset };
}

export function findInFrames(frames: Uint8Array, query: TimeQuery): TimeAnswer | undefined {
  for (const cursor = new FrameCursor(frames); cursor.next() === 'frame' && cursor.trailer.endOffset <= query.upTo;) {
    if (cursor.trailer.endOffset <= query.from) continue;
    const found = findInBatch(frames.subarray(cursor.batchStart, cursor.end), indexedFrame(cursor), query);
    if (found !== undefined) return found;
  }
  return undefined;
}
