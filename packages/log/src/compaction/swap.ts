/**
 * Replaces segments with the file that compaction made from them, so that a crash at any point leaves either the old
 * segments or the new file (packages/log/README.md, "Changing the log"). A single rename gives the new file
 * the first segment's name. If it replaces several segments, a note written beforehand lists them, and recovery removes
 * either those segments or the new file.
 */
import { readTrailer, trailerBytes } from '@fleetmq/record';
import { isDomainError, type Offset, toOffset } from '@fleetmq/shared';
import { corruptLog, fileName, newEnvelope, offsetsOfKind, openEnvelope, sealEnvelope, swapName } from '../files.ts';
import type { Gate } from '../gate.ts';
import { type LogFolder, mustFinish, Segment, syncOrFail } from '../segment.ts';
import type { Segments } from '../segments.ts';
import type { SparseIndex } from '../sparse-index.ts';

/** A complete, durable file that is not yet part of the log. */
export interface CleanedSegment {
  readonly path: string;
  readonly size: number;
  /** If it is undefined, the index is built from the file. */
  readonly index: SparseIndex | undefined;
}

interface SwapNote {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly size: number;
}

const magic = 'FMQS';

/** Replaces the consecutive segments `sources`. Once started, the swap must finish before the log changes again. */
export async function swapSegments(
  { segments, gate }: { readonly segments: Segments; readonly gate: Gate },
  sources: readonly Segment[],
  cleaned: CleanedSegment,
): Promise<void> {
  const { folder } = segments;
  const first = sources[0] as Segment;
  const { endOffset } = sources.at(-1) as Segment;
  const segment = new Segment(folder, { baseOffset: first.baseOffset, size: cleaned.size, endOffset });
  segment.index = cleaned.index;
  segment.indexIsProven = cleaned.index !== undefined;
  if (sources.length > 1) await writeNote(folder, { baseOffset: first.baseOffset, endOffset, size: cleaned.size });
  await folder.disk.remove(first.indexPath);
  await sync(folder);
  // Wait for earlier reads, which have the old files open. Later reads will find the new file.
  await gate.change(async () => {
    await segments.closeFiles(sources);
    await folder.disk.rename(cleaned.path, first.path);
    segments.replace(sources, segment);
  });
  await mustFinish(folder, async () => {
    await sync(folder);
    for (const source of sources.slice(1)) await removeSegment(folder, source.baseOffset);
    if (sources.length > 1) await removeNote(folder);
  });
  await segments.saveIndex(segment);
}

/**
 * Completes or rolls back a swap that a crash interrupted, and removes unused replacement files. Call this before
 * anything else looks at the segments. Throws CORRUPT_LOG if the swap's note cannot be read.
 */
export async function finishSwap(folder: LogFolder, names: readonly string[]): Promise<void> {
  const { disk, path, checksum } = folder;
  if (names.includes(swapName)) {
    const note = decodeNote(await disk.readFile(`${path}/${swapName}`), checksum);
    if (note === undefined) throw corruptLog(`${path}/${swapName}`, 0, 'the segment swap note is corrupt');
    const bases = offsetsOfKind(names, 'log');
    // A swap that failed to start because too many files were open leaves its note, and its first segment may have been
    // deleted since.
    if (bases.includes(note.baseOffset) && (await isSwapped(folder, note))) {
      const replaced = bases.filter((base) => base > note.baseOffset && base < note.endOffset);
      for (const base of replaced) await removeSegment(folder, base);
      await sync(folder);
    }
    await removeNote(folder);
  }
  const unused = (['cleaned', 'repaired'] as const).flatMap((kind) =>
    offsetsOfKind(names, kind).map((base) => fileName(base, kind)),
  );
  for (const name of unused) await disk.remove(`${path}/${name}`);
  if (unused.length > 0) await sync(folder);
}

async function isSwapped({ disk, path }: LogFolder, note: SwapNote): Promise<boolean> {
  const file = await disk.open(`${path}/${fileName(note.baseOffset, 'log')}`, 'read');
  try {
    if ((await file.size()) !== note.size) return false;
    return readTrailer(await file.read(note.size - trailerBytes, trailerBytes)).endOffset === note.endOffset;
  } catch (error) {
    if (isDomainError(error) && error.code === 'CORRUPT_BATCH') return false;
    throw error;
  } finally {
    await file.close();
  }
}

async function removeSegment({ disk, path }: LogFolder, base: Offset): Promise<void> {
  for (const kind of ['index', 'log'] as const) await disk.remove(`${path}/${fileName(base, kind)}`);
}

async function writeNote({ disk, path, checksum }: LogFolder, note: SwapNote): Promise<void> {
  const writer = newEnvelope(magic).varint(note.baseOffset).varint(note.endOffset).varint(note.size);
  await disk.writeFileAtomic(`${path}/${swapName}`, sealEnvelope(writer, checksum));
}

/** Removes the note, but only after the changes that it describes are durable. */
async function removeNote(folder: LogFolder): Promise<void> {
  await sync(folder);
  await folder.disk.remove(`${folder.path}/${swapName}`);
  await sync(folder);
}

function decodeNote(bytes: Uint8Array | undefined, checksum: LogFolder['checksum']): SwapNote | undefined {
  return openEnvelope(bytes, magic, checksum, (reader) => ({
    baseOffset: toOffset(reader.varint()),
    endOffset: toOffset(reader.varint()),
    size: reader.varint(),
  }));
}

function sync({ disk, path }: LogFolder): Promise<void> {
  return syncOrFail(() => disk.syncFolder(path), path);
}
