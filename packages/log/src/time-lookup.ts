/**
 * Finds the first record at or after a timestamp. The index narrows the search to a range of frames, and the records
 * within a frame give the exact offset. If they cannot be decompressed, the result is the frame's first offset, so that
 * a reader starts early rather than late.
 */
import { type Codecs, type OpenBatch, openBatch, readBatchHeader, viewRecords } from '@fleetmq/record';
import { isDomainError, type Offset, toOffset } from '@fleetmq/shared';
import { corruptLog } from './files.ts';
import type { TimeAnswer } from './partition-log.ts';
import { type Damage, DamagedRangeError } from './repair/damage.ts';
import { indexedFrame, scanFrames } from './scan.ts';
import type { Segment } from './segment.ts';
import type { Segments } from './segments.ts';

export interface TimeQuery {
  readonly timestampMs: number;
  /** Records below this offset are ignored. */
  readonly from: Offset;
  /** Frames that end above this offset are ignored. */
  readonly upTo: Offset;
  /** Used to search inside compressed batches. */
  readonly codecs: Codecs;
}

/** A batch that is appended later than this after its timestamp has been backdated, and not delayed by retries. */
const delayMaxMs = 120_000;

/** Searches the frames on disk, and returns undefined if none matches. Throws CORRUPT_LOG if it meets a corrupt one. */
export async function findByTime(segments: Segments, query: TimeQuery): Promise<TimeAnswer | undefined> {
  for (const segment of [...segments.list]) {
    if (segment.endOffset <= query.from || segment.size === 0) continue;
    if (segment.baseOffset >= query.upTo) break;
    const found = await findInSegment(segments, segment, query);
    if (found !== undefined) return unlessAfterDamage(segments, query, found);
  }
  return unlessAfterDamage(segments, query, undefined);
}

/** The index lacks the timestamps of corrupt frames, so those just before the result may hold the right record. */
async function unlessAfterDamage(segments: Segments, query: TimeQuery, found: TimeAnswer | undefined) {
  const offset = found?.offset ?? query.upTo;
  const damage = segments.damaged.findLast(({ endOffset }) => endOffset <= offset && endOffset > query.from);
  if (damage === undefined) return found;
  if (damage.endOffset === offset || (await mayReachTime(segments, damage, query.timestampMs)))
    throw new DamagedRangeError(damage);
  return found;
}

/** Judges by the next frame, which may be a marker or a delayed batch, and so need not be the result itself. */
async function mayReachTime(
  segments: Segments,
  { endOffset, endPosition }: Damage,
  timestampMs: number,
): Promise<boolean> {
  const segment = segments.find(endOffset);
  if (segment === undefined) return true;
  const position = segment.baseOffset === endOffset ? 0 : endPosition;
  let latestMs = Number.POSITIVE_INFINITY;
  await segments.with(segment, (file) =>
    scanFrames(
      file,
      { position, offset: toOffset(endOffset), end: segment.size },
      segments.folder.checksum,
      (cursor) => {
        const { timeMs, appendTimeMs } = indexedFrame(cursor);
        latestMs = appendTimeMs - timeMs <= delayMaxMs ? appendTimeMs : timeMs;
        return false;
      },
    ),
  );
  return timestampMs <= latestMs;
}

/** Finds the batch's first record that is at or after both the timestamp and the offset `from`. */
export function findInBatch(
  batch: Uint8Array,
  frame: { readonly baseOffset: number; readonly timeMs: number },
  query: TimeQuery,
): TimeAnswer | undefined {
  if (frame.timeMs < query.timestampMs) return undefined;
  const opened = openIfPossible(batch, query.codecs);
  if (opened === undefined) {
    return { offset: toOffset(Math.max(frame.baseOffset, query.from)), timestampMs: frame.timeMs };
  }
  for (const record of viewRecords(opened)) {
    if (record.offset >= query.from && record.timestampMs >= query.timestampMs) {
      return { offset: record.offset, timestampMs: record.timestampMs };
    }
  }
  return undefined;
}

/** A log written by release 0.1.0 can contain compressed batches that nobody can decompress. */
function openIfPossible(batch: Uint8Array, codecs: Codecs): OpenBatch | undefined {
  try {
    return openBatch(batch, { codecs });
  } catch (error) {
    if (!isDomainError(error) || readBatchHeader(batch).compressedEntries === 0) throw error;
    return undefined;
  }
}

async function findInSegment(segments: Segments, segment: Segment, query: TimeQuery): Promise<TimeAnswer | undefined> {
  return segments.with(segment, async (file, index) => {
    if (index.maxTimeMs < query.timestampMs) return undefined;
    const byTime = index.placeOfTime(query.timestampMs);
    const byOffset = index.placeOf(Math.max(query.from, segment.baseOffset));
    const place = byTime.position > byOffset.position ? byTime : byOffset;
    let found: TimeAnswer | undefined;
    const range = { ...place, end: segment.size };
    const scanned = await scanFrames(file, range, segments.folder.checksum, (cursor) => {
      if (cursor.trailer.endOffset > query.upTo) return false;
      if (cursor.trailer.endOffset <= query.from) return true;
      found = findInBatch(cursor.bytes.subarray(cursor.batchStart, cursor.end), indexedFrame(cursor), query);
      return found === undefined;
    });
    if (scanned.fault !== undefined) throw corruptLog(segment.path, scanned.position, scanned.fault);
    return found;
  });
}
