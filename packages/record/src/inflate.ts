/**
 * Decompresses stored frames for a reader that does not accept their codec. The result holds the same records at the
 * same offsets, has its own checksums, and is never stored.
 *
 * Release 0.1.0 stored compressed batches without verifying them, so the decompression limits and the structure of the
 * records are checked again here.
 */
import { type Checksum, concatBytes, DomainError, type ErrorName, isDomainError } from '@fleetmq/shared';
import { type Codecs, inflateRecords, requireCodec } from './compression.ts';
import { checkInflated } from './decode.ts';
import { encodeHeader } from './encode.ts';
import { FrameCursor, nextValidFrame } from './frames.ts';
import { readBatchHeader } from './header.ts';
import { codecId } from './layout.ts';
import { corruptBatch, defaultInflationLimits, type InflationLimits } from './limits.ts';
import { frameEnds } from './seal.ts';

export interface InflateOptions {
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly limits?: InflationLimits;
}

export interface InflateFramesOptions extends InflateOptions {
  /** The IDs of the codecs that the reader accepts. */
  readonly accepted: ReadonlySet<number>;
  /** The maximum size of the result. Frames that do not fit are omitted, except for the first. Default 8 MiB. */
  readonly answerBytesMax?: number;
}

/** A stored batch cannot be decompressed. */
export class UnreadableFrameError extends DomainError {
  /** The offset after the batch. */
  readonly resumeOffset: number;

  constructor(code: ErrorName, message: string, resumeOffset: number, cause?: unknown) {
    super(code, message, { cause });
    this.resumeOffset = resumeOffset;
  }
}

/**
 * Returns the uncompressed equivalent of a stored frame, or the frame itself if it is not compressed. Throws
 * CORRUPT_BATCH, UNSUPPORTED_CODEC, or RECORD_TOO_LARGE if the decompression limits are exceeded.
 */
export function inflateFrame(frame: Uint8Array, options: InflateOptions): Uint8Array {
  const cursor = new FrameCursor(frame);
  if (!nextValidFrame(cursor, options.checksum)) throw corruptBatch('expected a frame, but the input is empty');
  const pieces = inflateCurrent(cursor, options);
  return pieces.length === 1 ? (pieces[0] as Uint8Array) : concatBytes(pieces);
}

/**
 * Decompresses the frames whose codec is not `accepted` and passes the others through. Returns the input itself if
 * nothing changed, and the number of frames returned. The result ends before an unreadable batch. If that batch is the
 * first, it throws an UnreadableFrameError.
 */
export function inflateFrames(
  bytes: Uint8Array,
  options: InflateFramesOptions,
): { readonly bytes: Uint8Array; readonly frames: number } {
  const answerBytesMax = options.answerBytesMax ?? 8 * 1024 * 1024;
  const pieces: Uint8Array[] = [];
  let frames = 0;
  let total = 0;
  let changed = false;
  const cursor = new FrameCursor(bytes);
  while (nextValidFrame(cursor, options.checksum)) {
    const codec = readBatchHeader(bytes, cursor.batchStart, cursor.end).compressionType;
    const taken = codec === codecId.none || options.accepted.has(codec);
    const frame = taken
      ? [bytes.subarray(cursor.start, cursor.end)]
      : inflateUnlessUnreadable(cursor, options, frames === 0);
    const length = frame?.reduce((sum, piece) => sum + piece.length, 0) ?? 0;
    if (frame === undefined || (frames > 0 && total + length > answerBytesMax)) {
      changed = true;
      break;
    }
    changed ||= !taken;
    pieces.push(...frame);
    frames++;
    total += length;
  }
  return { bytes: changed ? concatBytes(pieces) : bytes, frames };
}

function inflateUnlessUnreadable(
  cursor: FrameCursor,
  options: InflateOptions,
  isFirst: boolean,
): readonly Uint8Array[] | undefined {
  try {
    return inflateCurrent(cursor, options);
  } catch (error) {
    if (!isDomainError(error)) throw error;
    if (!isFirst) return undefined;
    const { baseOffset, endOffset } = cursor.trailer;
    const text = `cannot read offsets ${baseOffset} to ${endOffset - 1}: ${error.message}; to skip them, resume from offset ${endOffset}`;
    throw new UnreadableFrameError(error.code, text, endOffset, error);
  }
}

/** Returns the frame in pieces, so that its records are copied only once, into the response. */
function inflateCurrent(cursor: FrameCursor, options: InflateOptions): readonly Uint8Array[] {
  const { bytes, start, batchStart, end, trailer } = cursor;
  const limits = options.limits ?? defaultInflationLimits;
  const header = readBatchHeader(bytes, batchStart, end);
  if (header.compressedEntries === 0) return [bytes.subarray(start, end)];
  const carried = bytes.subarray(header.compressedStart, header.compressedEnd);
  const records = inflateRecords(requireCodec(options.codecs, header.compressionType), carried, limits);
  const count = checkInflated(records, limits);
  if (count !== trailer.recordCount)
    throw corruptBatch(`record_count is ${trailer.recordCount}, but the batch has ${count} records`);
  const { checksum } = options;
  const batchHeader = encodeHeader({ ...header, compressionType: codecId.none, crc: checksum.crc32(records) });
  const ends = frameEnds(
    {
      byteLength: batchHeader.length + records.length,
      bytesCrc: checksum.crc32(records, checksum.crc32(batchHeader)),
      recordCount: count,
      lastOffsetDelta: trailer.lastOffsetDelta,
    },
    trailer,
    checksum,
  );
  return [ends.head, batchHeader, records, ends.trailer];
}
