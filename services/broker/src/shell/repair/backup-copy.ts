/** Reads the backup's copy of some offsets of a partition, as of the newest restore point. */
import type { OffsetRange } from '@fleetmq/log';
import { concatBytes, DomainError } from '@fleetmq/shared';
import { keyOf, type PartitionRef, rangeOf } from '../../domain/backup/position.ts';
import type { Archive } from '../store/archive.ts';
import { readRanges } from '../store/range-reader.ts';
import { type Copy, copyBytesMax, noFrames } from './copies.ts';

/** Rejects with the store's errors, and if the store is empty, because its disk may only be unmounted. */
export async function readBackupCopy(
  archive: Archive,
  partition: PartitionRef,
  wanted: OffsetRange,
  signal: AbortSignal,
): Promise<Copy> {
  const history = await archive.history(signal);
  if (history.newest === undefined)
    throw new DomainError('BACKUP_STORE_FAILED', 'the store has no restore point of this cluster');
  const point = await archive.readPoint(history.newest, signal);
  const position = point.positions.get(keyOf(partition));
  const stored = position && rangeOf(position, point.round);
  if (stored === undefined || stored.endOffset <= wanted.startOffset) return { frames: noFrames };
  if (stored.startOffset > wanted.startOffset) return { frames: noFrames, resumeOffset: stored.startOffset };
  const range = { ...stored, startOffset: wanted.startOffset, endOffset: Math.min(stored.endOffset, wanted.endOffset) };
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const event of readRanges([range], { archive, history, signal })) {
    if (event.missing !== undefined) {
      if (bytes > 0) break;
      return { frames: noFrames, resumeOffset: event.missing.endOffset, problem: event.missing.reason };
    }
    pieces.push(event.frames);
    bytes += event.frames.length;
    if (bytes >= copyBytesMax) break;
  }
  return { frames: concatBytes(pieces) };
}
