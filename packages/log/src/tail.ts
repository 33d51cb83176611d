/**
 * Distinguishes a torn tail from corruption, as a pure function of the bytes after the last valid frame
 * (packages/log/README.md, "Recovery").
 *
 * At most one write is unsynced at any time, so a crash leaves part of a single write, whose later pages may have
 * reached the disk without the earlier ones. Truncation discards data, so any doubt is resolved against truncating.
 */
import { FrameCursor, frameTag, gapBytes } from '@fleetmq/record';
import type { Checksum } from '@fleetmq/shared';

/** The unit that a disk writes or loses atomically. */
export const sectorBytes = 512;
/** The limit on candidate frames to verify. A tail with more was crafted to slow recovery, and is not truncated. */
const candidatesMax = 1000;

export interface TailPosition {
  /** The file position of the tail's first byte. */
  readonly position: number;
  /** The offset that the next frame would have. */
  readonly offset: number;
  /** The epoch of the last valid frame. */
  readonly leaderEpoch: number;
}

/** Whether the bytes from the first bad frame to the end of the file are an incomplete write. */
export function isTornTail(bytes: Uint8Array, place: TailPosition, checksum: Checksum): boolean {
  let candidates = 0;
  for (let at = bytes.indexOf(frameTag); at >= 0; at = bytes.indexOf(frameTag, at + 1)) {
    const cursor = new FrameCursor(bytes, at);
    if (cursor.next() !== 'frame') continue;
    if (at > 0 && !couldFollow(cursor, place)) continue;
    if (++candidates > candidatesMax) return false;
    if (cursor.hasValidChecksum(checksum)) return hasLostSector(bytes.subarray(0, at), place.position);
  }
  return true;
}

/**
 * Whether this frame could be a later frame of the log. A record takes at least two bytes, so the distance from the
 * last valid frame limits how many offsets can be missing. If there is space for a gap frame in between, however, any
 * number can be.
 */
function couldFollow(cursor: FrameCursor, place: TailPosition): boolean {
  const { baseOffset, leaderEpoch } = cursor.trailer;
  const missed = baseOffset - place.offset;
  const mayBe = missed <= cursor.start || cursor.start >= gapBytes;
  return missed > 0 && mayBe && leaderEpoch >= place.leaderEpoch;
}

/**
 * Whether `bytes`, which start at file position `position`, contain an aligned sector of zeros. In the first sector,
 * only the part after the last valid frame counts, because a lost write leaves the sector's earlier content intact.
 */
function hasLostSector(bytes: Uint8Array, position: number): boolean {
  const first = (sectorBytes - (position % sectorBytes)) % sectorBytes;
  if (first > 0 && first <= bytes.length && isZero(bytes.subarray(0, first))) return true;
  for (let at = first; at + sectorBytes <= bytes.length; at += sectorBytes) {
    if (isZero(bytes.subarray(at, at + sectorBytes))) return true;
  }
  return false;
}

/** Whether `bytes`, which start at file position `position`, have only zeros in the sector of their byte `at`. */
export function isLostSectorAt(bytes: Uint8Array, position: number, at: number): boolean {
  const start = at - ((position + at) % sectorBytes);
  return isZero(bytes.subarray(Math.max(0, start), start + sectorBytes));
}

function isZero(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0);
}
