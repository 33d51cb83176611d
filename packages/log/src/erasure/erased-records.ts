/** The erasure markers of one pass, and what they leave of a frame. It never removes a record that no marker covers. */
import {
  type BatchHeader,
  type Codecs,
  codecId,
  emptiedFrame,
  type FrameCursor,
  gapFrame,
  type OpenBatch,
  type RecordView,
  thinnedFrame,
} from '@fleetmq/record';
import { type Erasure, eachRecordOf, erases } from '@fleetmq/record/internal';
import { type Checksum, isDomainError, type Timers } from '@fleetmq/shared';
import { inSlices, type Steps, toLatin1 } from '@fleetmq/shared/internal';
import { noProducer } from '../producers/producers.ts';

export interface FrameMeans {
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly timers: Timers | undefined;
}

interface Range {
  readonly fromOffset: number;
  toOffset: number;
}

/** The largest batch that a topic accepts, and so the largest that every reader can receive. */
const uncompressedBytesMax = 3 * 1024 * 1024;

export class ErasedRecords {
  /** The ranges of each key, disjoint and in ascending order. */
  readonly #byKey = new Map<string, Range[]>();
  /** The first and the last offset that any marker covers, the latter exclusive. */
  readonly fromOffset: number;
  readonly toOffset: number;

  constructor(erasures: readonly Erasure[]) {
    for (const [key, ranges] of Map.groupBy(erasures, (each) => toLatin1(each.key)))
      this.#byKey.set(key, merged(ranges));
    this.fromOffset = erasures.reduce((least, { fromOffset }) => Math.min(least, fromOffset), Infinity);
    this.toOffset = erasures.reduce((most, { toOffset }) => Math.max(most, toOffset), 0);
  }

  has({ key, offset }: RecordView): boolean {
    const ranges = key && this.#byKey.get(toLatin1(key));
    if (ranges === undefined) return false;
    let low = 0;
    let high = ranges.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((ranges[middle] as Range).toOffset <= offset) low = middle + 1;
      else high = middle;
    }
    return erases(ranges[low] as Range, offset);
  }

  *countIn(batch: OpenBatch): Steps<number> {
    let count = 0;
    yield* eachRecordOf(batch, (record) => {
      if (this.has(record)) count++;
    });
    return count;
  }

  /**
   * Returns the frame without its erased records, or undefined if the others cannot be written in a form that readers
   * accept. It keeps its offsets and whatever producer and transaction state is rebuilt from.
   */
  async thin(
    cursor: FrameCursor,
    batch: OpenBatch,
    { codecs, checksum, timers }: FrameMeans,
  ): Promise<Uint8Array | undefined> {
    const { header } = batch;
    const count = await inSlices(timers, this.countIn(batch));
    if (count === batch.recordCount) return withoutRecords(cursor, header, checksum);
    const keep = (record: RecordView): boolean => !this.has(record);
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
}

function merged(erasures: readonly Erasure[]): Range[] {
  const ranges: Range[] = [];
  for (const { fromOffset, toOffset } of erasures.toSorted((left, right) => left.fromOffset - right.fromOffset)) {
    const last = ranges.at(-1);
    if (last !== undefined && fromOffset <= last.toOffset) last.toOffset = Math.max(last.toOffset, toOffset);
    else ranges.push({ fromOffset, toOffset });
  }
  return ranges;
}

/** Gaps are not merged, so that the replicas keep the same frame boundaries and can repair each other. */
function withoutRecords({ trailer }: FrameCursor, header: BatchHeader, checksum: Checksum): Uint8Array {
  const { producerId, idempotencyKey } = header;
  if (producerId !== noProducer || idempotencyKey !== '')
    return emptiedFrame(header, trailer, checksum, idempotencyKey);
  const { baseOffset, endOffset, leaderEpoch, appendTimeMs } = trailer;
  return gapFrame({ baseOffset, endOffset, leaderEpoch, appendTimeMs }, checksum);
}
