/**
 * Recovers the segments from a log's directory (docs/internals/storage-format.md, "Recovery"). It truncates a torn tail
 * and removes leftover files. It notes corrupt frames and continues after them. If files or their ends are missing, it
 * changes nothing and fails with a CORRUPT_LOG that names the file and byte.
 *
 * It never truncates below the recovery point, because of a failed read, or in any segment but the last.
 */
import { FrameCursor, frameBytesMin, Trailer, trailerBytes } from '@fleetmq/record';
import { type DiskFile, type Offset, toOffset } from '@fleetmq/shared';
import type { Checkpoint } from './checkpoint.ts';
import { type Damage, formerFrame, locateDamage } from './damage/damage.ts';
import { checkpointName, corruptLog, fileName, offsetsOfKind } from './files.ts';
import { indexedFrame, type ScanEnd, scanFrames } from './scan.ts';
import { type LogFolder, Segment, syncOrFail } from './segment.ts';
import type { HeaderVisitor, Segments } from './segments.ts';
import { SparseIndex } from './sparse-index.ts';
import { isLostSectorAt, isTornTail } from './tail.ts';

const copyBytes = 1024 * 1024;

/** The segments that were durable when the checkpoint was written. */
export interface DurableSegments {
  /** The last segment contains the recovery point and, for now, ends there. The list is empty if the log has none. */
  readonly segments: readonly Segment[];
  /** The base offsets of the segments after the one that contains the recovery point. */
  readonly above: readonly Offset[];
}

/** Opens the log's segments up to the recovery point in `checkpoint`, without examining anything above it. */
export async function openDurable(
  folder: LogFolder,
  checkpoint: Checkpoint,
  names: readonly string[],
  intervalBytes: number,
): Promise<DurableSegments> {
  const bases = await removeLeftovers(folder, checkpoint, names);
  const { recovery } = checkpoint;
  const recoveryIndex = bases.indexOf(recovery.segment);
  if (recoveryIndex < 0) {
    // Only a log that never had a segment, or was just reset, has none where the recovery point is.
    const isEmpty = bases.length === 0 && recovery.position === 0 && checkpoint.startOffset === recovery.offset;
    if (!isEmpty)
      throw corruptLog(pathOf(folder, recovery.segment), 0, 'the segment that holds the recovery point is missing');
    return { segments: [], above: [] };
  }
  const segments: Segment[] = [];
  for (let i = 0; i < recoveryIndex; i++) {
    segments.push(await openSealed(folder, bases[i] as Offset, bases[i + 1] as Offset, intervalBytes));
  }
  segments.push(await openToPoint(folder, checkpoint, intervalBytes));
  return { segments, above: bases.slice(recoveryIndex + 1) };
}

/** The visitor receives everything above the recovery point, in order. */
export interface TailOptions extends Pick<DurableSegments, 'above'>, HeaderVisitor {
  /** The segments from `openDurable`, which are extended with the tail's frames. */
  readonly segments: Segments;
  readonly checkpoint: Checkpoint;
  readonly indexIntervalBytes: number;
  /** The maximum size of one write, unless it was a single frame. */
  readonly maxWriteBytes: number;
}

export interface TailEnd {
  readonly endOffset: Offset;
  /** The number of bytes truncated from a torn tail. */
  readonly cutBytes: number;
  /** The number of valid bytes read above the recovery point. */
  readonly scannedBytes: number;
}

/**
 * Reads everything above the recovery point in one pass. It verifies each frame, truncates a torn tail and syncs the
 * active segment.
 */
export async function readTail(options: TailOptions): Promise<TailEnd> {
  const { segments, above, checkpoint } = options;
  let endOffset = checkpoint.recovery.offset;
  let cutBytes = 0;
  let scannedBytes = 0;
  for (let next = 0; next <= above.length && segments.active !== undefined; next++) {
    const found = await readOn(segments.active, above[next], options);
    endOffset = segments.active.endOffset;
    cutBytes += found.cutBytes;
    scannedBytes += found.scannedBytes;
    if (next < above.length) await segments.adopt(emptySegment(segments.folder, above[next] as Offset));
  }
  return { endOffset, cutBytes, scannedBytes };
}

/**
 * Removes the old segments that an interrupted deletion left, and any segments created after a failure. Returns the
 * base offsets of those that remain.
 */
async function removeLeftovers(folder: LogFolder, checkpoint: Checkpoint, names: readonly string[]): Promise<Offset[]> {
  const { startOffset, clean, failed, recovery } = checkpoint;
  const bases = offsetsOfKind(names, 'log');
  // The recovery point may be at the end of a segment that is entirely below the log start, if the next segment was
  // created after the checkpoint.
  let first = bases.filter((base) => base <= Math.min(startOffset, recovery.segment)).length - 1;
  // A deletion first snapshots the producers at the segment that it keeps. Without that snapshot, the earlier segments
  // are the only source of producer state.
  const snapshots = new Set(offsetsOfKind(names, 'producers'));
  while (first > 0 && !snapshots.has(bases[first] as Offset)) first--;
  if (first < 0 && bases.length > 0) {
    throw corruptLog(
      pathOf(folder, bases[0] as Offset),
      0,
      `the segment that holds the log start ${startOffset} is missing`,
    );
  }
  const kept = bases.slice(Math.max(0, first)).filter((base) => !failed || base <= recovery.segment);
  for (const base of bases) {
    if (kept.includes(base)) continue;
    await folder.disk.remove(`${folder.path}/${fileName(base, 'index')}`);
    await folder.disk.remove(pathOf(folder, base));
  }
  // A power failure could still undo a killed process's directory changes, and bring a removed segment back.
  if (!clean || kept.length < bases.length) await syncOrFail(() => folder.disk.syncFolder(folder.path), folder.path);
  return kept;
}

/**
 * Opens a segment below the recovery point. It checks only that the last trailer ends where the next segment starts.
 */
async function openSealed(
  folder: LogFolder,
  baseOffset: Offset,
  nextBase: Offset,
  intervalBytes: number,
): Promise<Segment> {
  const segment = new Segment(folder, { baseOffset, size: 0, endOffset: nextBase });
  try {
    segment.size = await (await segment.file()).size();
    await checkEnd(segment, folder, intervalBytes);
    return segment;
  } finally {
    await segment.close();
  }
}

/** Checks that the segment's last frame ends at its end offset, or else that this frame is there but corrupt. */
async function checkEnd(segment: Segment, folder: LogFolder, intervalBytes: number): Promise<void> {
  const { size, endOffset } = segment;
  const at = Math.max(0, size - trailerBytes);
  const bytes = await (await segment.file()).read(at, size - at);
  const trailer = new Trailer();
  const found = trailer.read(bytes, bytes.length) ? trailer.endOffset : undefined;
  if (found === endOffset) return;
  await segment.rebuildIndex(intervalBytes);
  const last = segment.damaged.at(-1);
  const isCorrupt = last?.endPosition === size && last.endOffset === endOffset;
  if (isCorrupt && !(await isCutShort(await segment.file(), last, folder))) return;
  const what =
    found === undefined
      ? `expected a frame that ends here, at offset ${endOffset}`
      : `the frame ends at offset ${found}, expected ${endOffset}`;
  throw corruptLog(segment.path, at, what);
}

/** Whether the corrupt bytes at the end of a file are only the start of a frame, so that the rest of the file is missing. */
async function isCutShort(file: DiskFile, damage: Damage, { checksum }: LogFolder): Promise<boolean> {
  const cursor = new FrameCursor(await file.read(damage.position, frameBytesMin));
  const length = damage.endPosition - damage.position;
  const isPartial = cursor.next() === 'partial' && (cursor.end === 0 || cursor.end > length);
  return isPartial && (await formerFrame(file, damage, checksum)) === undefined;
}

/** Opens the segment that contains the recovery point, up to that point. */
async function openToPoint(folder: LogFolder, { recovery }: Checkpoint, intervalBytes: number): Promise<Segment> {
  const { segment: baseOffset, position, offset } = recovery;
  const segment = new Segment(folder, { baseOffset, size: position, endOffset: offset });
  try {
    const size = await (await segment.file()).size();
    if (size < position) {
      throw corruptLog(segment.path, size, `the file ends here, but was durable up to byte ${position}`);
    }
    if (position > 0) await checkEnd(segment, folder, intervalBytes);
    return segment;
  } catch (error) {
    await segment.close();
    throw error;
  }
}

function emptySegment(folder: LogFolder, baseOffset: Offset): Segment {
  const segment = new Segment(folder, { baseOffset, size: 0, endOffset: baseOffset });
  segment.index = new SparseIndex(baseOffset);
  segment.indexIsProven = true;
  return segment;
}

/**
 * Scans a segment from its current end, and extends it and its index with the frames that it finds. `nextBase` is
 * undefined for the last segment.
 */
async function readOn(
  segment: Segment,
  nextBase: Offset | undefined,
  { segments: { folder }, checkpoint: { clean, failed }, indexIntervalBytes, maxWriteBytes, visit, skip }: TailOptions,
): Promise<Omit<TailEnd, 'endOffset'>> {
  const file = await segment.file();
  const size = await file.size();
  const { size: position, endOffset: offset } = segment;
  const end = failed ? position : size;
  const index = await segment.loadIndex(indexIntervalBytes);
  let lastFrame = position;
  const scanFrom = (from: Pick<ScanEnd, 'position' | 'offset' | 'leaderEpoch'>): Promise<ScanEnd> =>
    scanFrames(file, { ...from, end }, folder.checksum, (cursor, start) => {
      lastFrame = start;
      index.note(indexedFrame(cursor), indexIntervalBytes);
      visit(cursor);
      return true;
    });
  let scanned = await scanFrom({ position, offset, leaderEpoch: 0 });
  while (scanned.fault !== undefined) {
    const fileEnd = { path: segment.path, position: end, offset: nextBase ?? Number.POSITIVE_INFINITY };
    const damage = await locateDamage(file, scanned, fileEnd, folder.checksum);
    const former = await formerFrame(file, damage, folder.checksum);
    if (nextBase === undefined && (await isTorn(file, { ...scanned, end }, former, folder))) break;
    const hasOffsets = damage.endOffset > damage.startOffset && Number.isFinite(damage.endOffset);
    if (!hasOffsets || (damage.endPosition === end && (await isCutShort(file, damage, folder))))
      throw corruptLog(segment.path, scanned.position, scanned.fault);
    if (former === undefined) skip(damage);
    else visit(former);
    segment.damaged = [...segment.damaged, damage];
    folder.hasHadDamage = true;
    index.skip(damage.endOffset, damage.endPosition);
    scanned = await scanFrom({ ...scanned, position: damage.endPosition, offset: damage.endOffset });
  }
  if (nextBase !== undefined && scanned.offset !== nextBase) {
    const what = `the segment ends at offset ${scanned.offset}, but the next starts at ${nextBase}`;
    throw corruptLog(segment.path, scanned.position, what);
  }
  segment.size = scanned.position;
  segment.endOffset = toOffset(scanned.offset);
  if (scanned.position < size) await file.truncate(scanned.position);
  // A killed process's writes may exist only in the page cache. After a clean close, there is nothing to do.
  if (nextBase === undefined && !(clean && size === position)) {
    const lastWrite = Math.max(position, Math.min(lastFrame, scanned.position - maxWriteBytes));
    await writeAnew(file, lastWrite, scanned.position);
    await segment.sync();
  }
  return { cutBytes: size - scanned.position, scannedBytes: scanned.position - position };
}

/** `former` is the first bad frame without its flipped bit. No incomplete write flips a bit, unless it lost a sector. */
async function isTorn(
  file: DiskFile,
  stop: ScanEnd & { readonly end: number },
  former: FrameCursor | undefined,
  { checksum }: LogFolder,
): Promise<boolean> {
  const tail = await file.read(stop.position, stop.end - stop.position);
  const flipped = former?.bytes.findIndex((byte, at) => byte !== tail[at]);
  if (flipped !== undefined && !isLostSectorAt(tail, stop.position, flipped)) return false;
  return isTornTail(tail, stop, checksum);
}

/**
 * Rewrites a range of the file. The sync of the last write may have failed without the process being able to record
 * that. The kernel then treats those pages as clean, and no later sync persists them (P21) unless they are written
 * again.
 */
async function writeAnew(file: DiskFile, from: number, end: number): Promise<void> {
  for (let position = from; position < end; position += copyBytes) {
    await file.write([await file.read(position, Math.min(copyBytes, end - position))], position);
  }
}

function pathOf(folder: LogFolder, baseOffset: Offset): string {
  return `${folder.path}/${fileName(baseOffset, 'log')}`;
}

/** Creates the CORRUPT_LOG error for an existing log that has no valid checkpoint. */
export function missingCheckpoint(folder: LogFolder): Error {
  return corruptLog(`${folder.path}/${checkpointName}`, 0, 'missing or corrupt, so the durable end is unknown');
}
