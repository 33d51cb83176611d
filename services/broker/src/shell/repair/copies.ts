/**
 * Decides what can replace the start of a corrupt range. A range can be as large as several segments, and each source
 * may have only a part of it, so a repair proceeds piece by piece and gives up only the offsets that no source has.
 */
import type { OffsetRange, PartitionLog } from '@fleetmq/log';
import { attribute, FrameCursor, readBatchHeader } from '@fleetmq/record';
import { isDomainError } from '@fleetmq/shared';

/** What a source has at the first wanted offset. */
export interface Copy {
  readonly frames: Uint8Array;
  /** If there are no frames, the next offset that the source may have. */
  readonly resumeOffset?: number;
  /** If there are no frames, why the source may have them later. */
  readonly problem?: string | undefined;
}

export interface Source {
  /** `backup`, or a name such as `broker 2`. */
  readonly name: string;
  read(wanted: OffsetRange): Promise<Copy>;
}

export interface Piece extends OffsetRange {
  /** `isGivenUp` says that the frames only stand for records that the source has already given up. */
  readonly copy?: { readonly source: string; readonly frames: Uint8Array; readonly isGivenUp: boolean };
  /** The sources that may have the records, but cannot be read now. */
  readonly unreadable: string[];
  readonly warnings: string[];
}

export const backupSource = 'backup';
export const noFrames: Uint8Array = new Uint8Array(0);
/** A source stops reading at about this size, which limits the memory of a repair. */
export const copyBytesMax: number = 64 * 1024 * 1024;

/** Returns the first piece of `range`. In a log that `compacts`, a frame without records is not a sign of a loss. */
export async function firstPiece(
  log: PartitionLog,
  range: OffsetRange,
  sources: readonly Source[],
  compacts: boolean,
): Promise<Piece> {
  const { startOffset } = range;
  // The log may have only the end of a range whose start has been deleted.
  const wanted = { ...range, startOffset: Math.max(startOffset, log.startOffset) };
  const [unreadable, warnings] = [[] as string[], [] as string[]];
  let { endOffset } = range;
  let givenUp: Piece['copy'];
  for (const { name: source, read } of sources) {
    const { frames: found, resumeOffset, problem } = await read(wanted).catch(unreadableCopy);
    if (found.length === 0) {
      if (resumeOffset !== undefined && resumeOffset > wanted.startOffset)
        endOffset = Math.min(endOffset, resumeOffset);
      if (problem === undefined) continue;
      unreadable.push(source);
      warnings.push(`${source} may have a copy, but could not be read: ${problem}`);
      continue;
    }
    const run = firstRun(found, range.endOffset, compacts);
    const piece = { startOffset, endOffset: run.endOffset };
    const frames = run.endOffset > startOffset ? log.replacementFrom(piece, found, source === backupSource) : undefined;
    if (frames === undefined) {
      // A log can start within a frame, and only that frame is then of no use.
      const cursor = new FrameCursor(found);
      if (
        cursor.next() === 'frame' &&
        cursor.trailer.baseOffset < startOffset &&
        cursor.trailer.endOffset > startOffset
      )
        endOffset = Math.min(endOffset, cursor.trailer.endOffset);
      warnings.push(`${source} has a copy that cannot be used, because it has diverged or is compacted differently`);
      continue;
    }
    const copy = { source, frames, isGivenUp: run.isGivenUp };
    if (!run.isGivenUp) return { ...piece, copy, unreadable: [], warnings: [] };
    // Another source may still have the records.
    givenUp ??= copy;
    endOffset = Math.min(endOffset, run.endOffset);
  }
  const frames = givenUp && log.replacementFrom({ startOffset, endOffset }, givenUp.frames, true);
  return { startOffset, endOffset, unreadable, warnings, ...(givenUp && frames && { copy: { ...givenUp, frames } }) };
}

function unreadableCopy(error: unknown): Copy {
  if (!isDomainError(error)) throw error;
  return { frames: noFrames, problem: error.message };
}

/** Returns the end of the first frames that have all been given up, or of which none has. */
function firstRun(frames: Uint8Array, limit: number, compacts: boolean) {
  const cursor = new FrameCursor(frames);
  let [endOffset, isGivenUp] = [0, false];
  while (endOffset < limit && cursor.next() === 'frame') {
    const isEmpty = !compacts && cursor.trailer.recordCount === 0 && !isMarker(cursor);
    if (endOffset > 0 && isEmpty !== isGivenUp) break;
    [endOffset, isGivenUp] = [Math.min(limit, cursor.trailer.endOffset), isEmpty];
  }
  return { endOffset, isGivenUp };
}

function isMarker({ bytes, batchStart, end }: FrameCursor): boolean {
  return (readBatchHeader(bytes, batchStart, end).attributes & attribute.control) !== 0;
}
