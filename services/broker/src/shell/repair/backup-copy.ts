/** Reads the backup's copy of some offsets of a partition, as of the newest restore point. */
import type { OffsetRange } from '@fleetmq/log/internal';
import { concatBytes } from '@fleetmq/shared';
import { keyOf, type PartitionRef, rangeOf } from '../../domain/backup/position.ts';
import type { Archive } from '../store/archive.ts';
import { readRanges } from '../store/range-reader.ts';

/** Returns the frames up to the first that is missing or corrupt. Rejects with the store's errors. */
export async function readBackupCopy(
  archive: Archive,
  partition: PartitionRef,
  { startOffset, endOffset }: OffsetRange,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  const history = await archive.history(signal);
  const point = history.newest && (await archive.readPoint(history.newest, signal));
  const position = point?.positions.get(keyOf(partition));
  const stored = point && position && rangeOf(position, point.round);
  if (stored !== undefined && endOffset <= stored.endOffset) {
    const range = { ...stored, startOffset: Math.max(startOffset, stored.startOffset), endOffset };
    for await (const event of readRanges([range], { archive, history, signal })) {
      if (event.missing !== undefined) break;
      pieces.push(event.frames);
    }
  }
  return concatBytes(pieces);
}
