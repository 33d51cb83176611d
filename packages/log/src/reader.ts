/**
 * Reads frames from one segment. Before any byte is returned, every frame's checksum is verified, and the offsets must
 * be contiguous from the requested one. The result is a single range of the file and is not copied again.
 */
import { clipGap, FrameCursor, isGap } from '@fleetmq/record';
import {
  type BufferPool,
  type Checksum,
  type DiskFile,
  inSlices,
  type Lease,
  type Offset,
  StepMeter,
  type Steps,
  type Timers,
  toOffset,
} from '@fleetmq/shared';
import { corruptLog } from './files.ts';
import type { Segment } from './segment.ts';
import type { Segments } from './segments.ts';
import type { FramePosition, SparseIndex } from './sparse-index.ts';

export interface ReadRequest {
  /** The first frame of the result contains this offset. */
  readonly from: Offset;
  /** No frame of the result ends above this offset. */
  readonly upTo: Offset;
  /** The maximum size of the result, unless its first frame alone is larger. */
  readonly maxBytes: number;
  /** Returns nothing if the first frame exceeds `maxBytes`, and avoids reading that frame. Default false. */
  readonly mustFit?: boolean | undefined;
  /** Reads durable frames from disk even if they are cached, in order to detect corruption. Default false. */
  readonly fromDisk?: boolean;
}

export interface ReadAnswer {
  /** Complete frames, which form the body of a fetch response. The caller owns them. */
  readonly bytes: Uint8Array;
  /** The offset of the first record in `bytes`, or `from` if it is empty. */
  readonly baseOffset: Offset;
  /** The offset after the last record in `bytes`, or `from` if it is empty. */
  readonly nextOffset: Offset;
  /** The caller's lease on `bytes`. Release it once they are no longer needed; simply dropping it is also safe. */
  readonly lease?: Lease | undefined;
}

export function emptyAnswer(offset: Offset): ReadAnswer {
  return { bytes: new Uint8Array(0), baseOffset: offset, nextOffset: offset };
}

export interface ReadMeans {
  /** The distance between index entries. */
  readonly intervalBytes: number;
  readonly buffers: BufferPool | undefined;
  /** With these, a large read is verified in slices. */
  readonly timers?: Timers | undefined;
}

const framesPerStep = 512;
const bytesPerStep = 512 * 1024;

/**
 * Reads frames from `segment`, which must contain `from`. The result ends before a corrupt frame. Throws a
 * DamagedRangeError if `from` is in one.
 */
export function readSegment(
  segments: Segments,
  segment: Segment,
  request: ReadRequest,
  { intervalBytes, buffers, timers }: ReadMeans,
): Promise<ReadAnswer> {
  const { checksum } = segments.folder;
  return segments.with(segment, (file, index) =>
    readFrames({ file, segment, checksum, index, intervalBytes, buffers, timers }, request),
  );
}

interface Source extends ReadMeans {
  readonly file: DiskFile;
  readonly segment: Segment;
  readonly checksum: Checksum;
  readonly index: SparseIndex;
}

async function readFrames(source: Source, request: ReadRequest): Promise<ReadAnswer> {
  const place = source.index.placeOf(request.from);
  // Index entries are this far apart only if the last frame between them is larger than `maxBytes`. The frames
  // before that one end within the interval.
  const isTooLong = place.nextPosition - place.position > request.maxBytes + source.intervalBytes;
  const extraBytes = request.mustFit && isTooLong ? 0 : request.maxBytes;
  let wanted = Math.min(extraBytes + source.intervalBytes, source.segment.size - place.position);
  for (;;) {
    const lease = source.buffers?.take(wanted);
    const bytes = await source.file.read(place.position, wanted, lease?.bytes);
    const collecting = inSlices(source.timers, collect(bytes, place, source, request));
    const collected = collecting instanceof Promise ? await collecting : collecting;
    const isWhole = 'bytes' in collected;
    if (request.mustFit && !(isWhole && collected.bytes.length <= request.maxBytes)) {
      lease?.release();
      return emptyAnswer(request.from);
    }
    if (isWhole) return { ...collected, lease };
    lease?.release();
    const available = source.segment.size - place.position;
    if (wanted >= available || collected.end > available)
      throw corruptLog(source.segment.path, place.position + collected.start, 'incomplete frame');
    wanted = Math.min(available, Math.max(collected.end, wanted * 2));
  }
}

/** Where a frame that was not read in full starts, and up to where to read instead. */
interface Unfinished {
  readonly start: number;
  readonly end: number;
}

/** Returns the result, unless `bytes` does not contain the whole first frame. */
function* collect(
  bytes: Uint8Array,
  place: FramePosition,
  source: Source,
  request: ReadRequest,
): Steps<ReadAnswer | Unfinished> {
  const meter = new StepMeter(framesPerStep, bytesPerStep);
  const cursor = new FrameCursor(bytes);
  const { trailer } = cursor;
  let expected = place.offset;
  let start = -1;
  let end = 0;
  let baseOffset: Offset = request.from;
  let nextOffset: Offset = request.from;
  for (;;) {
    const status = cursor.next();
    if (status === 'end' || status === 'partial') {
      if (start >= 0) break;
      // No frame has been found yet, so read more, up to the end of the partial frame if its length is known.
      return { start: cursor.position, end: status === 'partial' ? cursor.end : bytes.length };
    }
    if (status === 'frame' && meter.add(cursor.end - cursor.start)) yield;
    if (status === 'bad' || !cursor.hasValidChecksum(source.checksum) || trailer.baseOffset !== expected) {
      if (start >= 0) break;
      const position = place.position + (status === 'bad' ? cursor.position : cursor.start);
      throw corruptLog(source.segment.path, position, `no frame at offset ${expected}`);
    }
    expected = trailer.endOffset;
    if (expected <= request.from) continue;
    if (expected > request.upTo || (start >= 0 && cursor.end - start > request.maxBytes)) break;
    if (start < 0) {
      start = cursor.start;
      baseOffset = toOffset(trailer.baseOffset);
      // Compaction may have merged away the frame boundary at `from`. Clip the gap, so that a replica whose log ends
      // there can still resume from it.
      if (trailer.recordCount === 0 && baseOffset < request.from && isGap(cursor)) {
        clipGap(bytes, cursor.end, request.from, source.checksum);
        baseOffset = request.from;
      }
    }
    end = cursor.end;
    nextOffset = toOffset(expected);
  }
  return start < 0 ? emptyAnswer(request.from) : { bytes: bytes.subarray(start, end), baseOffset, nextOffset };
}
