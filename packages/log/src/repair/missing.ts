/**
 * Stands in for a segment file that is missing or empty, so that its offsets are a corrupt range like any other. It
 * changes nothing on disk: a repair creates the file, and so may an operator who has a copy.
 */
import type { DiskFile, Offset } from '@fleetmq/shared';
import { fileName } from '../files.ts';
import { absentFile, type LogFolder, Segment } from '../segment.ts';
import type { Segments } from '../segments.ts';

class MissingSegment extends Segment {
  override async file(): Promise<DiskFile> {
    return absentFile(this.path);
  }
}

/** Returns a sealed segment in which all these offsets are corrupt. */
export async function missingSegment(folder: LogFolder, baseOffset: Offset, endOffset: Offset): Promise<Segment> {
  // A corrupt range needs at least one byte, which every read then fails to find.
  const segment = new MissingSegment(folder, { baseOffset, size: 1, endOffset });
  segment.absence = await absenceAt(folder, baseOffset);
  await segment.rebuildIndex(1);
  return segment;
}

/** Adds the offsets from the end of the last segment up to `endOffset` as missing. */
export async function addMissing(segments: Segments, startOffset: Offset, endOffset: Offset): Promise<void> {
  const { active, folder } = segments;
  const missing = await missingSegment(folder, startOffset, endOffset);
  if (active?.size !== 0) return segments.adopt(missing);
  await segments.closeFiles([active]);
  segments.replace([active], missing);
}

async function absenceAt({ disk, path }: LogFolder, baseOffset: Offset): Promise<string> {
  const names = await disk.list(path);
  const name = fileName(baseOffset, 'log');
  if (names.includes(name)) return `${path}/${name} is empty`;
  // Without an index, nothing shows that a segment started here.
  const isCertain = baseOffset === 0 || names.includes(fileName(baseOffset, 'index'));
  return `${path}/${name} is missing${isCertain ? '' : ', or the segment before it is truncated'}`;
}
