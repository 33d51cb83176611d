/**
 * Recovers the segments from a log's directory (docs/internals/storage-format.md, "Recovery"). It truncates a torn tail
 * and removes leftover files. If it finds corruption, it changes nothing and fails with a CORRUPT_LOG that names the
 * file and byte.
 *
 * It never truncates below the recovery point, because of a failed read, or in any segment but the last.
 */
import { type FrameCursor, readTrailer, trailerBytes } from '@fleetmq/record';
import { type DiskFile, isDomainError, type Offset, toOffset } from '@fleetmq/shared';
import type { Checkpoint } from './checkpoint.ts';
import { checkpointName, corruptLog, fileName, offsetsOfKind } from './files.ts';
import { indexedFrame, scanFrames } from './scan.ts';
import { type LogFolder, Segment, syncOrFail } from './segment.ts';
import type { Segments } from './segments.ts';
import { SparseIndex } from './sparse-index.ts';
import { isTornTail } from './tail.ts';

const copyBytes = 1024 * 1024;

/** What was durable when the checkpoint was written. */
export interface DurableSegments {
  /** The last one holds the recovery point, and ends there for now. Empty: the log has no segment yet. */
  readonly segments: readonly Segment[];
  /** Bases of the segments that begin above it. */
  readonly above: readonly Offset[];
}

/** The segments of the log that `checkpoint` belongs to, up to its recovery point: what lies above is not looked at. */
export async function openDurable(
  folder: LogFolder,
  checkpoint: Checkpoint,
  names: readonly string[],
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
    segments.push(await openSealed(folder, bases[i] as Offset, bases[i + 1] as Offset));
  }
  segments.push(await openToPoint(folder, checkpoint));
  return { segments, above: bases.slice(recoveryIndex + 1) };
}

export interface TailOptions extends Pick<DurableSegments, 'above'> {
  /** Of `openDurable`: they get what the tail has. */
  readonly segments: Segments;
  readonly checkpoint: Checkpoint;
  readonly indexIntervalBytes: number;
  /** What one write may have had, unless it was a single frame. */
  readonly maxWriteBytes: number;
  /** Gets each good frame above the recovery point, in their order; the cursor is its own only for the call. */
  readonly visit: (cursor: FrameCursor) => void;
}

export interface TailEnd {
  readonly endOffset: Offset;
  /** Bytes of a torn tail that were cut. */
  readonly cutBytes: number;
  /** Bytes above the recovery point that were read and are good. */
  readonly scannedBytes: number;
}

/** Reads what lies above the recovery point, once: every frame is verified, and cut is where that is right. The active segment is synced. */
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

/** Removes what an interrupted deletion left in front, and what came after a failure. Returns the bases that stay. */
async function removeLeftovers(folder: LogFolder, checkpoint: Checkpoint, names: readonly string[]): Promise<Offset[]> {
  const { startOffset, clean, failed, recovery } = checkpoint;
  const bases = offsetsOfKind(names, 'log');
  // The recovery point may be the end of a segment that has nothing above the log start: its successor was begun since.
  let first = bases.filter((base) => base <= Math.min(startOffset, recovery.segment)).length - 1;
  // A deletion begins with a snapshot of the producers there. Without one, what lies before is all that tells of them.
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
  // What a killed process has made or removed may still be undone by a power cut: a removed segment would come back.
  if (!clean || kept.length < bases.length) await syncOrFail(() => folder.disk.syncFolder(folder.path), folder.path);
  return kept;
}

/** A segment below the recovery point: not read, but its last trailer must lead to the next segment. */
async function openSealed(folder: LogFolder, baseOffset: Offset, nextBase: Offset): Promise<Segment> {
  const segment = new Segment(folder, { baseOffset, size: 0, endOffset: nextBase });
  try {
    segment.size = await (await segment.file()).size();
    await checkEnd(segment, segment.size, nextBase);
    return segment;
  } finally {
    await segment.close();
  }
}

/** The frame that ends at `position` must end the offsets at `endOffset`. */
async function checkEnd(segment: Segment, position: number, endOffset: Offset): Promise<void> {
  const at = Math.max(0, position - trailerBytes);
  const bytes = await (await segment.file()).read(at, position - at);
  try {
    const found = readTrailer(bytes).endOffset;
    if (found === endOffset) return;
    throw corruptLog(segment.path, at, `the frame ends at offset ${found}, expected ${endOffset}`);
  } catch (error) {
    if (!isDomainError(error) || error.code !== 'CORRUPT_BATCH') throw error;
    throw corruptLog(segment.path, at, `expected a frame that ends here, at offset ${endOffset}`);
  }
}

/** The segment of the recovery point, up to there. */
async function openToPoint(folder: LogFolder, { recovery }: Checkpoint): Promise<Segment> {
  const { segment: baseOffset, position, offset } = recovery;
  const segment = new Segment(folder, { baseOffset, size: position, endOffset: offset });
  try {
    const size = await (await segment.file()).size();
    if (size < position) {
      throw corruptLog(segment.path, size, `the file ends here, but was durable up to byte ${position}`);
    }
    if (position > 0) await checkEnd(segment, position, offset);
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

/** Reads a segment from where it ends so far, and lets it and its index grow by what is good. `nextBase` undefined: it is the last. */
async function readOn(
  segment: Segment,
  nextBase: Offset | undefined,
  { segments: { folder }, checkpoint: { clean, failed }, indexIntervalBytes, maxWriteBytes, visit }: TailOptions,
): Promise<Omit<TailEnd, 'endOffset'>> {
  const file = await segment.file();
  const size = await file.size();
  const { size: position, endOffset: offset } = segment;
  const end = failed ? position : size;
  const index = await segment.loadIndex(indexIntervalBytes);
  let lastFrame = position;
  const scanned = await scanFrames(file, { position, end, offset }, folder.checksum, (cursor, start) => {
    lastFrame = start;
    index.note(indexedFrame(cursor), indexIntervalBytes);
    visit(cursor);
    return true;
  });
  if (nextBase !== undefined && (scanned.fault !== undefined || scanned.offset !== nextBase)) {
    const what = scanned.fault ?? `the segment ends at offset ${scanned.offset}, but the next starts at ${nextBase}`;
    throw corruptLog(segment.path, scanned.position, what);
  }
  if (scanned.fault !== undefined) {
    const tail = await file.read(scanned.position, end - scanned.position);
    if (!isTornTail(tail, scanned, folder.checksum)) {
      throw corruptLog(segment.path, scanned.position, `${scanned.fault}, followed by intact frames`);
    }
  }
  segment.size = scanned.position;
  segment.endOffset = toOffset(scanned.offset);
  if (scanned.position < size) await file.truncate(scanned.position);
  // What a killed process wrote may be in memory only; after a clean close there is nothing to do.
  if (nextBase === undefined && !(clean && size === position)) {
    const lastWrite = Math.max(position, Math.min(lastFrame, scanned.position - maxWriteBytes));
    await writeAnew(file, lastWrite, scanned.position);
    await segment.sync();
  }
  return { cutBytes: size - scanned.position, scannedBytes: scanned.position - position };
}

/**
 * The sync of the last write may have failed when the process could not say so any more. Then its pages count as written, and no further
 * sync would keep them (P21), unless they are written once more.
 */
async function writeAnew(file: DiskFile, from: number, end: number): Promise<void> {
  for (let position = from; position < end; position += copyBytes) {
    await file.write([await file.read(position, Math.min(copyBytes, end - position))], position);
  }
}

function pathOf(folder: LogFolder, baseOffset: Offset): string {
  return `${folder.path}/${fileName(baseOffset, 'log')}`;
}

/** CORRUPT_LOG for a folder that has segments and no checkpoint that could be believed. */
export function missingCheckpoint(folder: LogFolder): Error {
  return corruptLog(`${folder.path}/${checkpointName}`, 0, 'missing or corrupt, so the durable end is unknown');
}
