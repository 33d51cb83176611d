/**
 * Replaces the corrupt bytes of a sealed segment, either with another copy of their frames or with frames that hold no
 * records. It writes a new file and swaps it in as compaction does, so a crash leaves the old segment or the new one.
 *
 * It never changes an offset or a leader epoch, and never removes bytes before a copy of them is durable elsewhere.
 */
import { attribute, emptiedFrame, FrameCursor, gapFrame, gapOffsetsMax, isGap, readBatchHeader } from '@fleetmq/record';
import { type Checksum, concatBytes, type DiskFile, DomainError, type LeaderEpoch, toOffset } from '@fleetmq/shared';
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
/** Stands for the offsets that stay corrupt when only a part of a range is repaired. No frame starts with a zero. */
const unrepaired = new Uint8Array(8);

/** Returns the known corruption that includes these offsets. Throws NOT_AVAILABLE if there is none. */
export function findDamage({ segments }: LogParts, { startOffset, endOffset }: OffsetRange): [Segment, Damage] {
  const segment = segments.find(startOffset);
  const damage = segment?.damaged.find((each) => each.startOffset <= startOffset && endOffset <= each.endOffset);
  if (segment !== undefined && damage !== undefined) return [segment, damage];
  throw new DomainError('NOT_AVAILABLE', `offsets ${startOffset} to ${endOffset - 1} have changed during the repair`);
}

/** See `PartitionLog.replacementFrom`. */
export function replacementFrom(
  parts: LogParts,
  range: OffsetRange,
  copy: Uint8Array,
  isCommitted: boolean,
): Uint8Array | undefined {
  const [, damage] = findDamage(parts, range);
  const { startOffset, endOffset } = range;
  const { checksum } = parts.segments.folder;
  const cursor = new FrameCursor(copy);
  const pieces: Uint8Array[] = [];
  for (let next = startOffset; next < endOffset;) {
    if (cursor.next() !== 'frame' || !cursor.hasValidChecksum(checksum)) return undefined;
    const { trailer } = cursor;
    const end = Math.min(trailer.endOffset, endOffset);
    if (next < trailer.baseOffset && trailer.baseOffset <= parts.books.recorded.startOffset) {
      // No copy has the records that were deleted, and nobody can read them.
      pieces.push(gapFrame({ ...trailer, baseOffset: next, endOffset: trailer.baseOffset }, checksum));
      next = trailer.baseOffset;
    }
    const fits = (offset: number) => mayHaveEpoch(parts, damage, offset, trailer.leaderEpoch, isCommitted);
    if (!fits(next) || !fits(end - 1) || trailer.baseOffset > next || end <= next) return undefined;
    if (isGap(cursor)) pieces.push(gapFrame({ ...trailer, baseOffset: next, endOffset: end }, checksum));
    else if (trailer.baseOffset === next && trailer.endOffset === end)
      pieces.push(copy.subarray(cursor.start, cursor.end));
    else return undefined;
    next = end;
  }
  const frames = concatBytes(pieces);
  // A less compacted copy would bring back records whose tombstones and abort markers this log may have dropped.
  const isCompacted = startOffset < parts.books.compaction.cleanedTo;
  const isWhole = startOffset === damage.startOffset && endOffset === damage.endOffset;
  const isSameSize = isWhole && frames.length <= damage.endPosition - damage.position;
  return isCompacted && !isSameSize ? undefined : frames;
}

/** The same offset in the same leader epoch is the same record. Any other belongs to a log that has diverged. */
function mayHaveEpoch(parts: LogParts, damage: Damage, offset: number, epoch: number, isCommitted: boolean): boolean {
  const epochs = parts.epochs.entries;
  if (epochAt(epochs, offset) === epoch) return true;
  // An epoch that began among lost frames seems to begin at the first frame after them, or not at all.
  const following = epochs.find(({ startOffset }) => startOffset > offset);
  if ((following?.startOffset ?? parts.segments.active?.endOffset) !== damage.endOffset) return false;
  if (!isCommitted) return following?.epoch === epoch;
  const least = epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? 0;
  return least <= epoch && epoch <= (following?.epoch ?? epoch);
}

/** Whether any of these verified frames belongs to a transaction. */
export function hasTransactions(frames: Uint8Array): boolean {
  const cursor = new FrameCursor(frames);
  while (cursor.next() === 'frame') {
    if (readBatchHeader(frames, cursor.batchStart, cursor.end).attributes & attribute.transactional) return true;
  }
  return false;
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
  const copy = request.frames && replacementFrom(parts, request, request.frames, true);
  if (request.frames !== undefined && copy === undefined)
    throw new DomainError('CORRUPT_BATCH', `the frames cannot replace those from offset ${request.startOffset}`);
  const path = `${folder}/${fileName(segment.baseOffset, 'repaired')}`;
  const keptPath = segment.absence === undefined ? `${request.keep.folder}/${request.keep.name}` : '';
  try {
    const size = await segments.with(segment, async (file) => {
      const head = request.startOffset > damage.startOffset ? [unrepaired] : [];
      const rest = request.endOffset < damage.endOffset ? [unrepaired] : [];
      const former = head.length + rest.length === 0 ? await formerFrame(file, damage, checksum) : undefined;
      const frames = copy ?? withoutRecords(parts, request, former);
      if (keptPath !== '') {
        await disk.makeFolder(request.keep.folder);
        await writeFile(parts, keptPath, file, [damage]);
        await disk.syncFolder(request.keep.folder);
      }
      const before = { position: 0, endPosition: damage.position };
      const after = { position: damage.endPosition, endPosition: segment.size };
      return writeFile(parts, path, file, [before, ...head, frames, ...rest, after]);
    });
    if (copy !== undefined) await noteEpochs(parts, copy);
    // The copy may have erased records, and markers that this log has not applied.
    await parts.erasures.rewind(segment.baseOffset);
    parts.erasures.markersEnd = Math.max(parts.erasures.markersEnd, request.endOffset);
    await swap(() => swapSegments(parts, [segment], { path, size, index: undefined }));
    // A pass that began meanwhile has read the old segment.
    await parts.erasures.rewind(segment.baseOffset);
    return keptPath;
  } finally {
    await disk.remove(path);
  }
}

async function noteEpochs({ epochs, books }: LogParts, frames: Uint8Array): Promise<void> {
  const before = epochs.entries;
  const cursor = new FrameCursor(frames);
  const { trailer } = cursor;
  while (cursor.next() === 'frame') {
    if (trailer.endOffset > books.recorded.startOffset)
      epochs.backdate(trailer.leaderEpoch as LeaderEpoch, toOffset(trailer.baseOffset));
  }
  if (epochs.entries !== before) await books.record({});
}

/** Returns frames that keep the offsets and, if it is known, whatever the producer state is rebuilt from. */
function withoutRecords(parts: LogParts, range: RepairRequest, former: FrameCursor | undefined): Uint8Array {
  const { checksum } = parts.segments.folder;
  if (former === undefined) return gapsOver(range, parts.epochs.entries, range.nowMs, checksum);
  const { bytes, batchStart, end, trailer } = former;
  if (trailer.recordCount === 0) return bytes;
  const header = readBatchHeader(bytes, batchStart, end);
  return header.producerId === noProducer
    ? gapsOver(range, parts.epochs.entries, trailer.appendTimeMs, checksum)
    : emptiedFrame(header, trailer, checksum);
}

function gapsOver(range: OffsetRange, epochs: readonly EpochEntry[], appendTimeMs: number, checksum: Checksum) {
  const gaps: Uint8Array[] = [];
  for (let baseOffset = range.startOffset; baseOffset < range.endOffset;) {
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
