/**
 * Removes from one stored chunk the records that the leader's log no longer has.
 *
 * It never adds a record, and keeps every frame's offsets, every marker and a compacted log's tombstones. Copying the log
 * instead could bring a deleted row back, because replicas compact independently: one leader would drop the tombstone, and
 * its successor upload the row again.
 */
import { type FrameMeans, openFrame, thinFrame } from '@fleetmq/log/internal';
import { FrameCursor, type OpenBatch, type RecordView } from '@fleetmq/record';
import { eachRecordOf } from '@fleetmq/record/internal';
import { concatBytes, DomainError } from '@fleetmq/shared';
import { inSlices, nextSlice, StepMeter } from '@fleetmq/shared/internal';
import type { Archive, IndexEntry, Part } from '../store/archive.ts';
import type { ListedChunk } from '../store/chunk-listing.ts';
import { intactPrefix } from '../store/range-reader.ts';
import { countRecords, eachPart } from '../store/runs.ts';
import type { Job } from './upload-batch.ts';

export interface ThinningContext extends FrameMeans {
  readonly job: Job;
  readonly archive: Archive;
  readonly signal: AbortSignal;
}

export interface ThinnedChunk {
  readonly parts: readonly Part[];
  /** See `ArchiveIndex.record_count`. */
  readonly recordCount: number;
}

/** The offsets of the records that the log has in a frame, or `all` if it has lost none. */
type Remaining = 'all' | ReadonlySet<number>;

const none: Remaining = new Set();

/** Returns undefined if the chunk can stay. Throws BACKUP_CORRUPT if it cannot be rewritten. */
export async function thinChunk(chunk: ListedChunk, context: ThinningContext): Promise<ThinnedChunk | undefined> {
  const { job, archive, signal } = context;
  const { key } = chunk.object;
  const { startOffset } = job.result.position;
  let recordCount = 0;
  for await (const part of eachPart(job, Math.max(startOffset, chunk.startOffset), chunk.endOffset))
    recordCount += countRecords([part]);
  const storedCount = await archive.readRecordCount(key, signal);
  if (storedCount === recordCount && startOffset <= chunk.startOffset) return undefined;

  const bytes = await archive.fetch(key, signal);
  const parts: Part[] = [];
  // If the log has lost only tombstones, the new count still saves later passes the download.
  let hasChanged = storedCount !== undefined && recordCount < storedCount;
  for (const entry of archive.indexOf(key, bytes)) {
    const stored = (bytes as Uint8Array).subarray(entry.position, entry.position + entry.length);
    // New checksums would hide the corruption.
    if (intactPrefix(stored, entry, archive.checksum).endOffset !== entry.endOffset)
      throw new DomainError('BACKUP_CORRUPT', `${key} is corrupt`);
    const frames = await thinPart(entry, stored, context);
    hasChanged ||= frames !== stored;
    parts.push({ ...entry, frames });
  }
  return hasChanged ? { parts, recordCount } : undefined;
}

/** Returns `stored` itself if it loses nothing. */
async function thinPart(entry: IndexEntry, stored: Uint8Array, context: ThinningContext): Promise<Uint8Array> {
  const { replica, log } = context.job;
  const keepsTombstones = replica.config.compacts || (!replica.config.isQueue && log.compactedOffset > 0);
  const inLog = await remainingIn(entry, context);
  const frames: Uint8Array[] = [];
  const meter = new StepMeter();
  let hasChanged = false;
  for (const cursor = new FrameCursor(stored); cursor.next() === 'frame'; ) {
    const remaining = cursor.trailer.recordCount === 0 ? 'all' : (inLog.get(cursor.trailer.baseOffset) ?? none);
    const thinned = remaining === 'all' ? undefined : await thinTo(remaining, keepsTombstones, cursor, context);
    hasChanged ||= thinned !== undefined;
    frames.push(thinned ?? stored.subarray(cursor.start, cursor.end));
    if (meter.add(cursor.end - cursor.start)) await nextSlice(context.timers);
  }
  return hasChanged ? concatBytes(frames) : stored;
}

/** Returns what the log has of the frames at these offsets, by their base offsets. It decodes only those with gaps. */
async function remainingIn(entry: IndexEntry, context: ThinningContext): Promise<Map<number, Remaining>> {
  const { startOffset } = context.job.result.position;
  const remaining = new Map<number, Remaining>();
  for await (const { frames } of eachPart(context.job, Math.max(startOffset, entry.startOffset), entry.endOffset)) {
    for (const cursor = new FrameCursor(frames); cursor.next() === 'frame'; ) {
      const { baseOffset, endOffset, recordCount } = cursor.trailer;
      if (recordCount === endOffset - baseOffset && baseOffset >= startOffset) remaining.set(baseOffset, 'all');
      else if (recordCount > 0) remaining.set(baseOffset, await offsetsFrom(startOffset, cursor, context));
    }
  }
  return remaining;
}

async function offsetsFrom(startOffset: number, cursor: FrameCursor, means: FrameMeans): Promise<Set<number>> {
  const offsets = new Set<number>();
  const note = ({ offset }: RecordView): void => {
    if (offset >= startOffset) offsets.add(offset);
  };
  await inSlices(means.timers, eachRecordOf(await open(cursor, means), note));
  return offsets;
}

/** Returns undefined if the frame loses nothing. */
async function thinTo(
  offsets: ReadonlySet<number>,
  keepsTombstones: boolean,
  cursor: FrameCursor,
  means: FrameMeans,
): Promise<Uint8Array | undefined> {
  const isRemoved = (record: RecordView): boolean =>
    !offsets.has(record.offset) && !(keepsTombstones && record.value === undefined);
  const { frame, removedRecords } = await thinFrame(cursor, await open(cursor, means), isRemoved, means);
  if (removedRecords > 0 && frame === undefined) throw notRewritable(cursor);
  return frame;
}

async function open(cursor: FrameCursor, { codecs }: FrameMeans): Promise<OpenBatch> {
  const batch = await openFrame(cursor, codecs);
  if (batch === undefined) throw notRewritable(cursor);
  return batch;
}

function notRewritable({ trailer }: FrameCursor): DomainError {
  return new DomainError('BACKUP_CORRUPT', `the batch at offset ${trailer.baseOffset} cannot be rewritten`);
}
