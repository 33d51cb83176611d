/** The log as its key index reads it: committed batches only, decompressed, and including those in tiered storage. */
import { attribute, FrameCursor, type OpenBatch, openBatchInBackground, UnreadableFrameError } from '@fleetmq/record';
import { DomainError, inSlices, isDomainError, type Steps } from '@fleetmq/shared';
import type { PartitionLog } from '../partition-log.ts';
import { AbortedRanges, type EndedTransaction } from '../producers/transactions.ts';
import type { ReadAnswer } from '../reader.ts';
import type { KeyIndexPorts } from './resources.ts';

export interface CommittedFrames extends ReadAnswer {
  readonly aborted: readonly EndedTransaction[];
}

export interface IndexSource {
  readonly log: PartitionLog;
  /** With tiered storage, this is before the start of `log`. */
  startOffset(): number;
  /** The last stable offset. */
  stableEnd(): number;
  highWatermark(): number;
  /** Like `PartitionLog.read` up to the high watermark. It throws UnreadableFrameError only for frames that readers may skip. */
  read(from: number, maxBytes: number): Promise<CommittedFrames>;
}

/** Receives each batch that is not aborted, and the whole frame of every batch. Returning false ends the iteration. */
export type BatchVisitor = (batch: OpenBatch | undefined, frame: FrameCursor) => Steps<boolean>;

/**
 * Visits the frames and then releases them. Returns the offset after the last one visited. The iteration ends before a
 * batch that cannot be decoded, and throws UnreadableFrameError if that is the first.
 */
export async function visitBatches(
  frames: CommittedFrames,
  { codecs, timers }: KeyIndexPorts,
  visit: BatchVisitor,
): Promise<number> {
  const aborted = new AbortedRanges(frames.aborted);
  const cursor = new FrameCursor(frames.bytes);
  let end: number | undefined;
  try {
    while (cursor.next() === 'frame') {
      const opening = openBatchInBackground(cursor.bytes.subarray(cursor.batchStart, cursor.end), { codecs });
      const batch = opening instanceof Promise ? await opening : opening;
      const { attributes, producerId } = batch.header;
      const isAborted = attributes === attribute.transactional && aborted.has(producerId, batch.baseOffset);
      const visiting = inSlices(timers, visit(isAborted ? undefined : batch, cursor));
      const wantsMore = visiting instanceof Promise ? await visiting : visiting;
      end = cursor.trailer.endOffset;
      if (!wantsMore) break;
    }
  } catch (error) {
    if (!isDomainError(error)) throw error;
    const { baseOffset, endOffset } = cursor.trailer;
    const text = `cannot read offsets ${baseOffset} to ${endOffset - 1}: ${error.message}`;
    if (end === undefined) throw new UnreadableFrameError(error.code, text, endOffset, error);
  } finally {
    frames.lease?.release();
  }
  if (end !== undefined) return end;
  throw new DomainError('NOT_AVAILABLE', `the batch at offset ${frames.baseOffset} is not committed yet`);
}

/** Returns the offset after the frames that a read has failed on, also while readers may not skip them yet. */
export function endOfUnreadable(error: unknown): number | undefined {
  if (error instanceof UnreadableFrameError) return error.resumeOffset;
  return isDomainError(error) && error.cause instanceof UnreadableFrameError ? error.cause.resumeOffset : undefined;
}

/** Returns the leader epoch of a local offset, and otherwise 0. */
export function epochAt(log: PartitionLog, offset: number): number {
  if (offset < log.startOffset || offset >= log.endOffset) return 0;
  return log.epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? 0;
}
