/**
 * Finds where corruption in a segment ends, so that the frames after it stay readable. It changes nothing on disk.
 *
 * A record's value can hold bytes that look like a frame, so the search starts after the corrupt frame's own trailer or
 * declared length, and tries every position only if both are lost.
 */
import { RecordBatchTag } from '@fleetmq/gen/fields';
import {
  FrameCursor,
  frameBytesMax,
  frameBytesMin,
  frameTag,
  Trailer,
  trailerBytes,
  UnreadableFrameError,
} from '@fleetmq/record';
import type { Checksum, DiskFile } from '@fleetmq/shared';
import type { ScanEnd } from '../scan.ts';
import { withoutFlippedBit } from './flipped-bit.ts';

/** The offsets from `startOffset` up to, but not including, `endOffset`. */
export interface OffsetRange {
  readonly startOffset: number;
  readonly endOffset: number;
}

/** The bytes of a segment between two intact frames, and the offsets that they held. */
export interface Damage extends OffsetRange {
  readonly position: number;
  readonly endPosition: number;
  /** Names the file, the byte and the fault. */
  readonly reason: string;
  /** Whether the file, or the rest of it, is gone. */
  readonly isMissing?: boolean;
}

/** The CORRUPT_LOG error of a read that has reached corrupt frames. The frames from `resumeOffset` on can be read. */
export class DamagedRangeError extends UnreadableFrameError {
  readonly startOffset: number;

  constructor({ startOffset, endOffset, reason }: Pick<Damage, 'startOffset' | 'endOffset' | 'reason'>) {
    super('CORRUPT_LOG', `offsets ${startOffset} to ${endOffset - 1} are corrupt (${reason})`, endOffset);
    this.startOffset = startOffset;
  }
}

/** The end of the frames in a file. The offset is Infinity if it is unknown. */
interface FileEnd {
  readonly path: string;
  readonly position: number;
  readonly offset: number;
}

interface Boundary {
  readonly position: number;
  readonly offset: number;
}

/** Most searches end within the first size. The second holds a whole frame that starts anywhere in its first half. */
const [firstWindowBytes, windowBytesMax] = [4 * 1024 * 1024, 2 * frameBytesMax];
/** The first byte of a trailer. */
const trailerTag = RecordBatchTag.baseOffset;

/** Returns the corruption that stopped a scan. If no intact frame follows, it extends to `end`. */
export async function locateDamage(file: DiskFile, stop: ScanEnd, end: FileEnd, checksum: Checksum): Promise<Damage> {
  const { position, offset: startOffset } = stop;
  const start = { position, startOffset, reason: `${end.path} at byte ${position}: ${stop.fault}` };
  for (let at = position, size = firstWindowBytes; ; size = windowBytesMax) {
    const bytes = await file.read(at, Math.min(size, end.position - at));
    const window = { bytes, stop, endOffset: end.offset, checksum };
    const found = at === position ? afterFirstFrame(window) : firstIntact(window, 0);
    if (found !== undefined) return { ...start, endPosition: at + found.position, endOffset: found.offset };
    if (bytes.length < size) {
      const damage = { ...start, endPosition: end.position, endOffset: end.offset };
      if (!(await isCutShort(file, damage, checksum))) return damage;
      return { ...damage, reason: `${end.path} is truncated after byte ${position}`, isMissing: true };
    }
    if (size === windowBytesMax) at += frameBytesMax;
  }
}

/** Returns the frame that the corrupt bytes were, if one flipped bit explains them. See flipped-bit.ts for its uses. */
export async function formerFrame(
  file: DiskFile,
  damage: Damage,
  checksum: Checksum,
): Promise<FrameCursor | undefined> {
  const length = damage.endPosition - damage.position;
  if (length > frameBytesMax) return undefined;
  const frame = withoutFlippedBit(await file.read(damage.position, length), checksum);
  const isSame = frame?.trailer.baseOffset === damage.startOffset && frame.trailer.endOffset === damage.endOffset;
  return isSame ? frame : undefined;
}

/** Whether the corrupt bytes at the end of a file are only the start of a frame, so that the rest of the file is missing. */
async function isCutShort(file: DiskFile, damage: Damage, checksum: Checksum): Promise<boolean> {
  const cursor = new FrameCursor(await file.read(damage.position, frameBytesMin));
  const status = cursor.next();
  if (status !== 'partial') return status === 'end';
  const isPartial = cursor.end === 0 || cursor.end > damage.endPosition - damage.position;
  return isPartial && (await formerFrame(file, damage, checksum)) === undefined;
}

interface Window {
  readonly bytes: Uint8Array;
  readonly stop: ScanEnd;
  readonly endOffset: number;
  readonly checksum: Checksum;
}

/** Searches a window that starts with the corrupt frame. */
function afterFirstFrame(window: Window): Boundary | undefined {
  const { bytes, stop, endOffset, checksum } = window;
  const cursor = new FrameCursor(bytes);
  const declaredEnd = cursor.next() === 'partial' ? 0 : cursor.end;
  const ownEnd = endOfTrailer(bytes, stop.offset);
  for (const position of new Set([declaredEnd, ownEnd])) {
    const trailer = withoutFlippedBit(bytes.subarray(0, position), checksum)?.trailer;
    if (trailer?.baseOffset === stop.offset && trailer.endOffset <= endOffset)
      return { position, offset: trailer.endOffset };
  }
  return intactAt(window, ownEnd || declaredEnd) ?? firstIntact(window, Math.max(1, ownEnd));
}

/** Returns the position after the first trailer with this base offset, or 0 if there is none. */
function endOfTrailer(bytes: Uint8Array, baseOffset: number): number {
  const trailer = new Trailer();
  for (let at = bytes.indexOf(trailerTag); at >= 0; at = bytes.indexOf(trailerTag, at + 1)) {
    if (trailer.read(bytes, at + trailerBytes) && trailer.baseOffset === baseOffset) return at + trailerBytes;
  }
  return 0;
}

function firstIntact(window: Window, from: number): Boundary | undefined {
  const { bytes } = window;
  for (let at = bytes.indexOf(frameTag, from); at >= 0; at = bytes.indexOf(frameTag, at + 1)) {
    const found = intactAt(window, at);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns the boundary at `position` if an intact frame starts there that could follow the corruption. */
function intactAt({ bytes, stop, endOffset, checksum }: Window, position: number): Boundary | undefined {
  const cursor = new FrameCursor(bytes, position);
  if (position === 0 || cursor.next() !== 'frame') return undefined;
  const { trailer } = cursor;
  const follows = trailer.baseOffset > stop.offset && trailer.leaderEpoch >= stop.leaderEpoch;
  const isIntact = follows && trailer.endOffset <= endOffset && cursor.hasValidChecksum(checksum);
  return isIntact ? { position, offset: trailer.baseOffset } : undefined;
}
