/** Removes records from a frame, which keeps its offsets and whatever producer and transaction state is rebuilt from. */
import {
  type BatchHeader,
  type Codecs,
  codecId,
  eachRecordOf,
  emptiedFrame,
  type FrameCursor,
  gapFrame,
  type OpenBatch,
  type RecordView,
  thinnedFrame,
} from '@fleetmq/record';
import { type Checksum, inSlices, isDomainError, type Timers } from '@fleetmq/shared';
import { noProducer } from '../producers/producers.ts';

export interface FrameMeans {
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly timers: Timers | undefined;
}

export interface ThinnedFrame {
  readonly removedRecords: number;
  /** Undefined if there is nothing to remove, or the other records cannot be written in a form that readers accept. */
  readonly frame: Uint8Array | undefined;
}

/** The largest batch that a topic accepts, and so the largest that every reader can receive. */
const uncompressedBytesMax = 3 * 1024 * 1024;

export async function thinFrame(
  cursor: FrameCursor,
  batch: OpenBatch,
  isRemoved: (record: RecordView) => boolean,
  means: FrameMeans,
): Promise<ThinnedFrame> {
  let removedRecords = 0;
  const count = (record: RecordView): void => {
    if (isRemoved(record)) removedRecords++;
  };
  await inSlices(means.timers, eachRecordOf(batch, count));
  if (removedRecords === 0) return { removedRecords, frame: undefined };
  if (removedRecords === batch.recordCount)
    return { removedRecords, frame: withoutRecords(cursor, batch.header, means.checksum) };
  return { removedRecords, frame: await withOnly((record) => !isRemoved(record), cursor, batch, means) };
}

async function withOnly(
  keep: (record: RecordView) => boolean,
  cursor: FrameCursor,
  batch: OpenBatch,
  { codecs, checksum, timers }: FrameMeans,
): Promise<Uint8Array | undefined> {
  const { header } = batch;
  const options = { checksum, timers, idempotencyKey: header.idempotencyKey };
  const codec = header.compressedEntries > 0 ? codecs.get(header.compressionType) : undefined;
  try {
    return await thinnedFrame(batch, cursor.trailer, keep, { ...options, codec });
  } catch (error) {
    // The codec can only decompress, or its output would exceed the decompression limits.
    if (!isDomainError(error) || error.code !== 'UNSUPPORTED_CODEC') throw error;
  }
  const plain = { ...batch, header: { ...header, compressionType: codecId.none } };
  const frame = await thinnedFrame(plain, cursor.trailer, keep, { ...options, codec: undefined });
  return frame.length <= uncompressedBytesMax ? frame : undefined;
}

/** Gaps are not merged, so that the replicas keep the same frame boundaries and can repair each other. */
export function withoutRecords({ trailer }: FrameCursor, header: BatchHeader, checksum: Checksum): Uint8Array {
  const { producerId, idempotencyKey } = header;
  if (producerId !== noProducer || idempotencyKey !== '')
    return emptiedFrame(header, trailer, checksum, idempotencyKey);
  const { baseOffset, endOffset, leaderEpoch, appendTimeMs } = trailer;
  return gapFrame({ baseOffset, endOffset, leaderEpoch, appendTimeMs }, checksum);
}
