/**
 * The committed log of each partition, which every replica must match byte for byte below its high watermark. Each
 * frame is taken from the first replica that reported it as committed. Frames are read directly from the brokers'
 * disks, bypassing the code under test.
 */
import type { Replica } from '@fleetmq/broker/sim';
import type { MemoryDisk } from '@fleetmq/log/testing';
import { attribute, FrameCursor, openBatch, type RecordView, readBatchHeader, viewRecords } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { nodeChecksum } from '@fleetmq/shared/node';
import type { Counts } from '../../counts.ts';
import { wallStartMs } from '../../process.ts';
import { RememberedBatches } from './remembered.ts';
import { storedSegment } from './stored-segment.ts';

interface CommittedFrame {
  readonly endOffset: number;
  readonly leaderEpoch: number;
  readonly crc: number;
  /** See `madeAtMs`. */
  readonly madeAtMs: number;
}

const segmentName = /\/(\d{20})\.log$/;

/** The committed log of one partition. */
export class CommittedLog {
  readonly #frames = new Map<number, CommittedFrame>();
  /** For a compacted log: each batch's producer and sequence, by base offset. */
  readonly #batches = new Map<number, string>();
  readonly #counts: Counts;
  #end = 0;
  /** Ranges below `#end` that were already deleted on the replicas compared so far. Others may still have them. */
  readonly #unknown: { readonly from: number; readonly to: number }[] = [];
  /** The greatest high watermark that any leader has had. */
  highWatermark = 0;

  constructor(counts: Counts) {
    this.#counts = counts;
  }

  /** The offset up to which the log's bytes are known. */
  get end(): number {
    return this.#end;
  }

  /** The virtual time at which the newest record in this range was created, or infinity if any time is unknown. */
  madeAtMs(from: number, to: number): number {
    let newestMs = Number.NEGATIVE_INFINITY;
    for (let offset = from; offset < to;) {
      const frame = this.#frames.get(offset);
      if (frame === undefined) return Number.POSITIVE_INFINITY;
      newestMs = Math.max(newestMs, frame.madeAtMs);
      offset = frame.endOffset;
    }
    return newestMs;
  }

  /**
   * Compares a replica's stored frames from `from` up to its high watermark. Returns the offset at which to resume, or
   * a description of the mismatch. With `isDamaged`, it stops at a corrupt frame, which the broker must detect on
   * reading. With `isCompacted`, it compares only frames that still have all their records.
   */
  compare(
    replica: Replica,
    memory: MemoryDisk,
    from: number,
    { isDamaged, isCompacted }: { readonly isDamaged: boolean; readonly isCompacted: boolean },
  ): number | string {
    const { highWatermark } = replica.state;
    const remembered = new RememberedBatches(isCompacted ? this.#batches : undefined);
    let compared = from;
    let next: number | undefined;
    for (const path of segmentsOf(memory, replica, from)) {
      // A merged segment appears before the segments that it replaces are deleted.
      if (isCompacted && startOfSegment(path) < (next ?? 0)) continue;
      if (next !== undefined && next !== startOfSegment(path)) {
        return isDamaged ? compared : `a segment begins at ${startOfSegment(path)}, the one before it ends at ${next}`;
      }
      next = startOfSegment(path);
      const cursor = new FrameCursor(storedSegment(memory, path));
      while (cursor.next() === 'frame') {
        const { baseOffset, endOffset, leaderEpoch, recordCount } = cursor.trailer;
        if (endOffset > highWatermark) return remembered.wrongIn(replica, from, compared) ?? compared;
        if (baseOffset !== next && !isDamaged) return `the batch at ${baseOffset} is where ${next} should be`;
        if (isDamaged && (baseOffset !== next || !cursor.hasValidChecksum(nodeChecksum))) return compared;
        next = endOffset;
        if (baseOffset < from) continue;
        const crc = nodeChecksum.crc32(cursor.bytes.subarray(cursor.start, cursor.end));
        // Transaction markers have no records.
        const isWhole = !isCompacted || recordCount === endOffset - baseOffset;
        if (!isWhole) this.#counts.add('compacted batches seen');
        const frame = { endOffset, leaderEpoch, crc, madeAtMs: madeAtMsOf(cursor) };
        const wrong = isWhole ? this.#take(baseOffset, frame, isCompacted) : undefined;
        if (wrong !== undefined) return wrong;
        remembered.note(cursor);
        compared = endOffset;
      }
    }
    return remembered.wrongIn(replica, from, compared) ?? compared;
  }

  #take(baseOffset: number, frame: CommittedFrame, isCompacted: boolean): string | undefined {
    const known = this.#frames.get(baseOffset);
    if (known === undefined) {
      const isUnknown =
        isCompacted || this.#unknown.some(({ from, to }) => from <= baseOffset && frame.endOffset <= to);
      if (baseOffset < this.#end && !isUnknown)
        return `a batch starts at ${baseOffset}, inside another committed batch`;
      if (baseOffset > this.#end) this.#unknown.push({ from: this.#end, to: baseOffset });
      this.#frames.set(baseOffset, frame);
      this.#end = Math.max(this.#end, frame.endOffset);
      return undefined;
    }
    const isEqual = known.endOffset === frame.endOffset && known.crc === frame.crc;
    return isEqual ? undefined : `the batch at ${baseOffset} is ${describe(frame)}, not ${describe(known)}`;
  }
}

/** The paths of a replica's segments that may extend past `from`, in order. */
export function segmentsOf(
  memory: MemoryDisk,
  replica: Pick<Replica, 'topicId' | 'partition'>,
  from = 0,
): readonly string[] {
  const infix = `${replica.topicId}-${replica.partition}/`;
  const segments = memory
    .paths()
    .filter((path) => path.includes(infix) && segmentName.test(path) && !path.includes('stray'));
  const ends = segments.slice(1).map(startOfSegment);
  return segments.filter((_, position) => (ends[position] ?? Number.POSITIVE_INFINITY) > from);
}

/** All records that a replica has on its disk, in order, committed or not. */
export function* recordsOf(
  memory: MemoryDisk,
  replica: Parameters<typeof segmentsOf>[1],
): Generator<RecordView, void, undefined> {
  let next = 0;
  for (const path of segmentsOf(memory, replica)) {
    // A merged segment appears before the segments that it replaces are deleted.
    if (startOfSegment(path) < next) continue;
    const cursor = new FrameCursor(storedSegment(memory, path));
    while (cursor.next() === 'frame') {
      next = cursor.trailer.endOffset;
      if (cursor.trailer.recordCount === 0) continue;
      yield* viewRecords(openBatch(cursor.bytes.subarray(cursor.batchStart, cursor.end), { codecs: nodeCodecs }));
    }
  }
}

/**
 * The batch's creation time by its producer's clock, which is correct. Returns infinity for a batch that a broker
 * built, because the broker's clock is under test.
 */
function madeAtMsOf({ bytes, batchStart, end }: FrameCursor): number {
  const { producerId, attributes, maxTimestampMs } = readBatchHeader(bytes, batchStart, end);
  const isOfProducer = producerId !== 0n && (attributes & attribute.control) === 0 && maxTimestampMs > 0;
  return isOfProducer ? maxTimestampMs - wallStartMs : Number.POSITIVE_INFINITY;
}

function startOfSegment(path: string): number {
  return Number(segmentName.exec(path)?.[1]);
}

function describe({ endOffset, leaderEpoch, crc }: CommittedFrame): string {
  return `up to ${endOffset}, epoch ${leaderEpoch}, checksum ${crc.toString(16)}`;
}
