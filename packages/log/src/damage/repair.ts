/**
 * Replaces the corrupt bytes of a sealed segment, either with another copy of their frames or with frames that hold no
 * records. It writes a new file and swaps it in as compaction does, so a crash leaves the old segment or the new one.
 *
 * It never changes an offset or a leader epoch, and never removes bytes before a copy of them is durable elsewhere.
 */
import { emptiedFrame, FrameCursor, gapFrame, gapOffsetsMax, isGap, readBatchHeader } from '@fleetmq/record';
import { type Checksum, concatBytes, type DiskFile, DomainError } from '@fleetmq/shared';
import { swapSegments } from '../compaction/swap.ts';
import type { EpochEntry } from '../epochs.ts';
import { fileName } from '../files.ts';
import type { LogParts } from '../maintain.ts';
import { noProducer } from '../producers/producers.ts';
import { type Segment, syncOrFail } from '../segment.ts';
import { type Damage, formerFrame, type OffsetRange } from './damage.ts';

export interface RepairRequest extends OffsetRange {
  /** Another copy's frames for these offsets. Without them, the records are given up. */
  readonly frames: Uint8Array | undefined;
  /** The directory on the log's disk, and the start of the name, of the file that keeps the corrupt bytes. */
  readonly keep: { readonly folder: string; readonly name: string };
  /** The append time of a gap whose own is unknown. */
  readonly nowMs: number;
}

/** Positions in a file. */
type ByteRange = Pick<Damage, 'position' | 'endPosition'>;

const copyBytes = 1024 * 1024;

/** Returns the known corruption with exactly these offsets. Throws NOT_AVAILABLE if there is none. */
export function findDamage({ segments }: LogParts, { startOffset, endOffset }: OffsetRange): [Segment, Damage] {
  const segment = segments.find(startOffset);
  const damage = segment?.damaged.find((each) => each.startOffset === startOffset && each.endOffset === endOffset);
  if (segment !== undefined && damage !== undefined) return [segment, damage];
  throw new DomainError('NOT_AVAILABLE', `offsets ${startOffset} to ${endOffset - 1} have changed during the repair`);
}

/** See `PartitionLog.replacementFrom`. */
export function replacementFrom(parts: LogParts, range: OffsetRange, copy: Uint8Array): Uint8Array | undefined {
  const [, { startOffset, endOffset, position, endPosition }] = findDamage(parts, range);
  const { checksum } = parts.segments.folder;
  const cursor = new FrameCursor(copy);
  const pieces: Uint8Array[] = [];
  for (let next = startOffset; next < endOffset; ) {
    if (cursor.next() !== 'frame' || !cursor.hasValidChecksum(checksum)) return undefined;
    const { trailer } = cursor;
    const end = Math.min(trailer.endOffset, endOffset);
    // The same offset in the same leader epoch is the same record. Any other belongs to a log that has diverged.
    const isSame = [next, end - 1].every((offset) => epochAt(parts.epochs.entries, offset) === trailer.leaderEpoch);
    if (!isSame || trailer.baseOffset > next || end <= next) return undefined;
    if (isGap(cursor)) pieces.push(gapFrame({ ...trailer, baseOffset: next, endOffset: end }, checksum));
    else if (trailer.baseOffset === next && trailer.endOffset === end)
      pieces.push(copy.subarray(cursor.start, cursor.end));
    else return undefined;
    next = end;
  }
  const frames = concatBytes(pieces);
  // A less compacted copy would bring back records whose tombstones and abort markers this log may have dropped.
  const isCompacted = startOffset < parts.books.compaction.cleanedTo;
  return isCompacted && frames.length > endPosition - position ? undefined : frames;
}

/**
 * Repairs a segment that is sealed and below the recovery point, and returns the path of the corrupt bytes. `swap` runs
 * the step that must not fail partway.
 */
export async function repairSegment(
  parts: LogParts,
  request: RepairRequest,
  swap: (steps: () => Promise<void>) => Promise<void>,
): Promise<string> {
  const [segment, damage] = findDamage(parts, request);
  const { segments } = parts;
  const { disk, checksum, path: folder } = segments.folder;
  const copy = request.frames && replacementFrom(parts, damage, request.frames);
  if (request.frames !== undefined && copy === undefined)
    throw new DomainError('CORRUPT_BATCH', `the frames cannot replace those from offset ${damage.startOffset}`);
  const path = `${folder}/${fileName(segment.baseOffset, 'repaired')}`;
  const keptPath = `${request.keep.folder}/${request.keep.name}`;
  try {
    const size = await segments.with(segment, async (file) => {
      const frames = copy ?? withoutRecords(parts, damage, await formerFrame(file, damage, checksum), request.nowMs);
      await disk.makeFolder(request.keep.folder);
      await writeFile(parts, keptPath, file, [damage]);
      await disk.syncFolder(request.keep.folder);
      const before = { position: 0, endPosition: damage.position };
      const after = { position: damage.endPosition, endPosition: segment.size };
      return writeFile(parts, path, file, [before, frames, after]);
    });
    await swap(() => swapSegments(parts, [segment], { path, size, index: undefined }));
    return keptPath;
  } finally {
    await disk.remove(path);
  }
}

/** Returns frames that keep the offsets and, if it is known, whatever the producer state is rebuilt from. */
function withoutRecords(parts: LogParts, damage: Damage, former: FrameCursor | undefined, nowMs: number): Uint8Array {
  const { checksum } = parts.segments.folder;
  if (former === undefined) return gapsOver(damage, parts.epochs.entries, nowMs, checksum);
  const { bytes, batchStart, end, trailer } = former;
  if (trailer.recordCount === 0) return bytes;
  const header = readBatchHeader(bytes, batchStart, end);
  return header.producerId === noProducer
    ? gapsOver(damage, parts.epochs.entries, trailer.appendTimeMs, checksum)
    : emptiedFrame(header, trailer, checksum);
}

function gapsOver(range: OffsetRange, epochs: readonly EpochEntry[], appendTimeMs: number, checksum: Checksum) {
  const gaps: Uint8Array[] = [];
  for (let baseOffset = range.startOffset; baseOffset < range.endOffset; ) {
    const epochEnd = epochs.find(({ startOffset }) => startOffset > baseOffset)?.startOffset ?? range.endOffset;
    const endOffset = Math.min(range.endOffset, epochEnd, baseOffset + gapOffsetsMax);
    gaps.push(gapFrame({ baseOffset, endOffset, leaderEpoch: epochAt(epochs, baseOffset), appendTimeMs }, checksum));
    baseOffset = endOffset;
  }
  return concatBytes(gaps);
}

/** An offset below the log start counts as part of the first epoch. */
function epochAt(epochs: readonly EpochEntry[], offset: number): number {
  return (epochs.findLast(({ startOffset }) => startOffset <= offset) ?? epochs[0])?.epoch ?? 0;
}

/** Writes a durable file from bytes and ranges of `source`, and returns its size. */
async function writeFile(
  { segments }: LogParts,
  path: string,
  source: DiskFile,
  pieces: readonly (Uint8Array | ByteRange)[],
): Promise<number> {
  const file = await segments.folder.disk.open(path, 'create');
  let size = 0;
  const append = async (bytes: Uint8Array): Promise<void> => {
    await file.write([bytes], size);
    size += bytes.length;
  };
  try {
    await file.truncate(0);
    for (const piece of pieces) {
      if (piece instanceof Uint8Array) await append(piece);
      else {
        for (let at = piece.position; at < piece.endPosition; at += copyBytes)
          await append(await source.read(at, Math.min(copyBytes, piece.endPosition - at)));
      }
    }
    await syncOrFail(() => file.sync(), path);
    return size;
  } finally {
    await file.close();
  }
}
