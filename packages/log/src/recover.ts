/**
 * Recovers the segments from a log's directory (packages/log/README.md, "Recovery"). It truncates a torn tail
 * and removes leftover files. It notes corrupt frames and missing offsets, and continues after them. If the end of the
 * log is lost, so that acknowledged offsets could be reused, it fails with a CORRUPT_LOG that names the file.
 *
 * It never truncates below the recovery point, because of a failed read, or in any segment but the last.
 */
import { type FrameCursor, Trailer, trailerBytes } from '@fleetmq/record';
import { type DiskFile, DomainError, type Offset, toOffset } from '@fleetmq/shared';
import type { Checkpoint, RecoveryPoint } from './checkpoint.ts';
import { checkpointName, corruptLog, fileName, offsetsOfKind, salvageAdvice } from './files.ts';
import { formerFrame, locateDamage } from './repair/damage.ts';
import { addMissing, missingSegment } from './repair/missing.ts';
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
  /** The checkpoint's recovery point or, if its file no longer reaches it, the start of the next segment. */
  readonly recovery: RecoveryPoint;
}

/** Opens the log's segments up to the recovery point in `checkpoint`, without examining anything above it. */
export async function openDurable(
  folder: LogFolder,
  checkpoint: Checkpoint,
  names: readonly string[],
  intervalBytes: number,
): Promise<DurableSegments> {
  const bases = await removeLeftovers(folder, checkpoint, names);
  let { recovery } = checkpoint;
  // Only a log that never had a segment, or was just reset, has none where the recovery point is.
  if (bases.length === 0 && recovery.position === 0 && checkpoint.startOffset === recovery.offset)
    return { segments: [], above: [], recovery };
  const loss = await lossAt(folder, recovery, bases);
  if (loss !== undefined) {
    const next = bases.find((base) => base > recovery.segment) ?? (await restartAtEnd(folder, checkpoint, loss));
    if (!bases.includes(next)) bases.push(next);
    recovery = { segment: next, position: 0, offset: next };
  }
  const recoveryIndex = bases.indexOf(recovery.segment);
  const segments: Segment[] = [];
  const [first = recovery.segment] = bases;
  if (first > checkpoint.startOffset)
    segments.push(await missingSegment(folder, firstBase(names, checkpoint.startOffset), first));
  for (let i = 0; i < recoveryIndex; i++) {
    segments.push(...(await openSealed(folder, bases[i] as Offset, bases[i + 1] as Offset, intervalBytes)));
  }
  segments.push(await openToPoint(folder, recovery, intervalBytes));
  return { segments, above: bases.slice(recoveryIndex + 1), recovery };
}

/** Says why the segment of the recovery point does not reach that point, or returns undefined if it does. */
async function lossAt(folder: LogFolder, { segment, position }: RecoveryPoint, bases: readonly Offset[]) {
  const path = pathOf(folder, segment);
  if (!bases.includes(segment)) return `${path} is missing`;
  const file = await folder.disk.open(path, 'read');
  try {
    const size = await file.size();
    return size < position ? `${path} is truncated: it has ${size} of at least ${position} bytes` : undefined;
  } finally {
    await file.close();
  }
}

/** Creates an empty segment after the lost end of a log, if that end is known, and returns its base offset. */
async function restartAtEnd(folder: LogFolder, { recovery, clean, failed }: Checkpoint, loss: string): Promise<Offset> {
  if (!clean && !failed && !folder.isSalvaging) throw unknownEnd(folder, loss);
  await folder.disk.writeFileAtomic(pathOf(folder, recovery.offset), new Uint8Array(0));
  return recovery.offset;
}

/** Returns the base offset of a missing first segment, or else an earlier offset at which a frame started. */
function firstBase(names: readonly string[], startOffset: Offset): Offset {
  const last = (kind: 'index' | 'producers') => offsetsOfKind(names, kind).findLast((each) => each <= startOffset);
  return last('index') ?? last('producers') ?? toOffset(0);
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
    if (endOffset < (above[next] ?? endOffset)) {
      await addMissing(segments, endOffset, above[next] as Offset);
      for (const damage of segments.active.damaged) options.skip(damage);
    }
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
 * Opens a segment below the recovery point, followed by a missing one if its frames end before the next segment. It
 * reads only the last trailer, unless that does not end where the next segment starts.
 */
async function openSealed(
  folder: LogFolder,
  baseOffset: Offset,
  nextBase: Offset,
  intervalBytes: number,
): Promise<Segment[]> {
  const segment = new Segment(folder, { baseOffset, size: 0, endOffset: nextBase });
  try {
    segment.size = await (await segment.file()).size();
    segment.endOffset = await endOfFrames(segment, intervalBytes);
  } finally {
    await segment.close();
  }
  if (segment.endOffset === nextBase) return [segment];
  return [...(segment.size > 0 ? [segment] : []), await missingSegment(folder, segment.endOffset, nextBase)];
}

/** Returns the offset at which the segment's frames end, corrupt ones included. Throws if that is past its end offset. */
async function endOfFrames(segment: Segment, intervalBytes: number): Promise<Offset> {
  const { size, endOffset } = segment;
  const at = Math.max(0, size - trailerBytes);
  const bytes = await (await segment.file()).read(at, size - at);
  const trailer = new Trailer();
  if (trailer.read(bytes, bytes.length) && trailer.endOffset === endOffset) return endOffset;
  const { coveredOffset } = await segment.rebuildIndex(intervalBytes);
  if (coveredOffset <= endOffset) return toOffset(coveredOffset);
  throw corruptLog(segment.path, at, `the frame ends at offset ${coveredOffset}, expected ${endOffset}`);
}

/** Opens the segment that contains the recovery point, up to that point. */
async function openToPoint(folder: LogFolder, recovery: RecoveryPoint, intervalBytes: number): Promise<Segment> {
  const { segment: baseOffset, position, offset } = recovery;
  const segment = new Segment(folder, { baseOffset, size: position, endOffset: offset });
  try {
    if (position > 0 && (await endOfFrames(segment, intervalBytes)) !== offset)
      throw corruptLog(segment.path, position, `expected a frame that ends here, at offset ${offset}`);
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
    if (!Number.isFinite(damage.endOffset) || damage.endOffset <= damage.startOffset)
      throw corruptLog(segment.path, scanned.position, scanned.fault);
    if (former === undefined) skip(damage);
    else visit(former);
    segment.damaged = [...segment.damaged, damage];
    folder.hasHadDamage = true;
    index.skip(damage.endOffset, damage.endPosition);
    scanned = await scanFrom({ ...scanned, position: damage.endPosition, offset: damage.endOffset });
  }
  if (nextBase !== undefined && scanned.offset > nextBase) {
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
export function missingCheckpoint(folder: LogFolder, names: readonly string[]): Error {
  if (names.length === 0) return unknownEnd(folder, `${folder.path} is missing or empty`);
  return unknownEnd(
    folder,
    `${folder.path}/${checkpointName} is ${names.includes(checkpointName) ? 'corrupt' : 'missing'}`,
  );
}

function unknownEnd(folder: LogFolder, what: string): Error {
  return new DomainError('CORRUPT_LOG', `${what}, so the end of the log is unknown; ${salvageAdvice(folder)}`);
}
