/**
 * Removes from one stored chunk the records that the leader's log no longer has. It holds the chunk and its copy in memory.
 *
 * It never adds a record, and keeps every frame's offsets, every marker and a compacted log's tombstones. Copying the log
 * instead could bring a deleted row back, because replicas compact independently: one leader would drop the tombstone, and
 * its successor upload the row again.
 */
import { type FrameMeans, openFrame, thinFrame } from '@fleetmq/log';
import { FrameCursor, type RecordView } from '@fleetmq/record';
import { concatBytes, DomainError, nextSlice, StepMeter } from '@fleetmq/shared';
import type { Archive, Part } from '../../store/archive.ts';
import type { ListedChunk } from '../../store/chunk-listing.ts';
import { intactPrefix } from '../../store/range-reader.ts';
import type { LogSurvey } from './log-survey.ts';

export interface ThinningContext extends FrameMeans, LogSurvey {
  readonly keepsTombstones: boolean;
  readonly archive: Archive;
  readonly signal: AbortSignal;
}

/** Returns the parts of the copy, or undefined if the chunk can stay. Throws BACKUP_CORRUPT if it cannot be rewritten. */
export async function thinChunk(chunk: ListedChunk, context: ThinningContext): Promise<Part[] | undefined> {
  const { remaining, fingerprint, archive, signal } = context;
  const { key } = chunk.object;
  if (remaining.hasAll(chunk.startOffset, chunk.endOffset)) return undefined;
  const storedFingerprint = chunk.fingerprint ?? (await archive.readFingerprint(key, signal));
  if (storedFingerprint === fingerprint) return undefined;

  const bytes = await archive.fetch(key, signal);
  const parts: Part[] = [];
  // Even if the log has lost only tombstones, the new fingerprint saves later passes the download.
  let hasChanged = storedFingerprint !== undefined;
  for (const entry of archive.indexOf(key, bytes)) {
    const stored = (bytes as Uint8Array).subarray(entry.position, entry.position + entry.length);
    // New checksums would hide the corruption.
    if (intactPrefix(stored, entry, archive.checksum).endOffset !== entry.endOffset)
      throw new DomainError('BACKUP_CORRUPT', `${key} is corrupt`);
    const frames = await thinPart(stored, context);
    hasChanged ||= frames !== stored;
    parts.push({ ...entry, frames });
  }
  return hasChanged ? parts : undefined;
}

/** Returns `stored` itself if it loses nothing. */
async function thinPart(stored: Uint8Array, context: ThinningContext): Promise<Uint8Array> {
  const frames: Uint8Array[] = [];
  const meter = new StepMeter();
  let hasChanged = false;
  for (const cursor = new FrameCursor(stored); cursor.next() === 'frame';) {
    const { baseOffset, endOffset, recordCount } = cursor.trailer;
    const isKept = recordCount === 0 || context.remaining.hasAll(baseOffset, endOffset);
    const thinned = isKept ? undefined : await withoutRemoved(cursor, context);
    hasChanged ||= thinned !== undefined;
    frames.push(thinned ?? stored.subarray(cursor.start, cursor.end));
    if (meter.add(cursor.end - cursor.start)) await nextSlice(context.timers);
  }
  return hasChanged ? concatBytes(frames) : stored;
}

/** Returns undefined if the frame loses nothing. */
async function withoutRemoved(cursor: FrameCursor, context: ThinningContext): Promise<Uint8Array | undefined> {
  const { remaining, keepsTombstones, codecs } = context;
  const isRemoved = ({ offset, value }: RecordView): boolean =>
    !remaining.hasAll(offset, offset + 1) && !(keepsTombstones && value === undefined);
  const batch = await openFrame(cursor, codecs);
  if (batch === undefined) throw notRewritable(cursor);
  const { frame, removedRecords } = await thinFrame(cursor, batch, isRemoved, context);
  if (removedRecords > 0 && frame === undefined) throw notRewritable(cursor);
  return frame;
}

function notRewritable({ trailer }: FrameCursor): DomainError {
  return new DomainError('BACKUP_CORRUPT', `the batch at offset ${trailer.baseOffset} cannot be rewritten`);
}
