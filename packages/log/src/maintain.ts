/**
 * The changes to a log other than appends: checkpoints, truncation, reset and deletion from the front. Each is a
 * sequence of durable steps (packages/log/README.md, "Changing the log"), so a crash between two steps leaves
 * the log in either its old or its new state. upkeep.ts runs one change at a time and pauses the writer when necessary.
 */
import { assert, isDomainError, type Offset, toOffset } from '@fleetmq/shared';
import type { Bookkeeper } from './bookkeeper.ts';
import type { EpochCache } from './epochs.ts';
import type { ErasureProgress } from './erasure/progress.ts';
import { corruptLog, isOutOfRoom } from './files.ts';
import type { Gate } from './gate.ts';
import type { ProducerMemory } from './producers/producer-snapshot.ts';
import { scanFrames } from './scan.ts';
import { mustFinish, type Segment, syncOrFail } from './segment.ts';
import type { Segments } from './segments.ts';

/** The parts of a log that a change touches. */
export interface LogParts {
  readonly segments: Segments;
  readonly epochs: EpochCache;
  readonly producers: ProducerMemory;
  readonly books: Bookkeeper;
  readonly erasures: ErasureProgress;
  readonly gate: Gate;
}

/** The frame boundary at which the log is truncated. */
export interface CutPoint {
  readonly segment: Segment;
  readonly position: number;
  readonly offset: Offset;
}

/**
 * Checkpoints the durable end, so that a restart has less to scan. Anything that an unsafe flush policy left unsynced
 * is synced first.
 */
export async function recordDurableEnd(parts: LogParts, clean: boolean): Promise<void> {
  const { segments, books } = parts;
  const recovery = books.durablePoint();
  if (segments.active !== undefined) {
    await segments.active.syncRest();
    await segments.saveIndex(segments.active);
  }
  await books.record({ recovery, clean });
}

/**
 * Finds the last frame boundary at or below `offset`, which must be inside the log. Throws CORRUPT_LOG if it meets a
 * corrupt frame on the way.
 */
export async function findCut(segments: Segments, offset: Offset): Promise<CutPoint> {
  const segment = segments.find(offset);
  assert(segment !== undefined, `no segment holds offset ${offset}`);
  return segments.with(segment, async (file, index) => {
    const range = { ...index.placeOf(offset), end: segment.size };
    const scanned = await scanFrames(
      file,
      range,
      segments.folder.checksum,
      ({ trailer }) => trailer.endOffset <= offset,
    );
    // An unreadable frame is not a reason to truncate there (P13).
    if (scanned.fault !== undefined) throw corruptLog(segment.path, scanned.position, scanned.fault);
    return { segment, position: scanned.position, offset: toOffset(scanned.offset) };
  });
}

/**
 * Truncates the log. After DISK_FULL or LIMIT_EXCEEDED, nothing has changed. After any other error, the log's parts may
 * be inconsistent.
 */
export async function cutAt(parts: LogParts, cut: CutPoint): Promise<void> {
  const { segments, epochs, producers, books, gate } = parts;
  const { disk, path } = segments.folder;
  await gate.change(async () => {
    // The steps below open the directory and must all complete, so do not start if it cannot be opened now.
    await syncOrFail(() => disk.syncFolder(path), path);
    if (books.recorded.recovery.offset > cut.offset) {
      const recovery = { segment: cut.segment.baseOffset, position: cut.position, offset: cut.offset };
      await books.record({ recovery });
    }
    await books.cutCompaction(cut.offset);
    await parts.erasures.rewind(cut.offset);
    await mustFinish(segments.folder, async () => {
      await books.dropSnapshotsAbove(cut.offset);
      await segments.truncate(cut.segment, cut.position, cut.offset);
      epochs.truncateTo(cut.offset);
      await books.rebuildProducers(producers, cut.offset);
    });
  });
}

/**
 * Discards everything, leaving an empty log at `offset` with the producer state `seed`. After DISK_FULL, nothing has
 * changed.
 */
export async function reset(parts: LogParts, offset: Offset, seed?: ProducerMemory): Promise<void> {
  const { segments, epochs, producers, books, gate } = parts;
  await gate.change(async () => {
    const seedBytes = seed === undefined ? undefined : books.encodeProducers(seed, offset);
    await parts.erasures.rewind(offset);
    await books.saveSeed(seedBytes);
    const recovery = { segment: offset, position: 0, offset };
    await books.record({ startOffset: offset, voidOffsets: 0, recovery, discard: true });
    await mustFinish(segments.folder, async () => {
      epochs.clear();
      producers.clear();
      await books.dropSnapshotsAbove(-1);
      await books.forgetCompaction();
      await segments.removeFiles(segments.dropFirst(segments.list.length));
      if (seed !== undefined) producers.replaceWith(seed);
      if (seedBytes !== undefined) await books.saveProducers(offset, seedBytes);
      await books.record({});
      await books.saveSeed(undefined);
    });
  });
}

/**
 * Snapshots the producer state at the start of `segment`, unless that snapshot exists, because the frames before it are
 * about to be removed. A corrupt or unreadable frame must not prevent their removal, so in that case the snapshot is
 * derived from the current state instead.
 */
export async function saveProducersBefore({ producers, books }: LogParts, segment: Segment): Promise<void> {
  const { baseOffset } = segment;
  if (books.hasSnapshotAt(baseOffset)) return;
  let known = producers.emptyCopy();
  try {
    await books.rebuildProducers(known, baseOffset);
  } catch (error) {
    if (!isDomainError(error) || isOutOfRoom(error)) throw error;
    known = producers.copyBelow(baseOffset);
  }
  await books.saveProducers(baseOffset, books.encodeProducers(known, baseOffset));
}

export interface DeletedFront {
  readonly segments: number;
  readonly bytes: number;
}

/**
 * Advances the log start to `startOffset` and removes the segments before `kept`, which are all below it. If every
 * segment is below it, `kept` is the active segment, or the one that was active. `deletedEnd` is the offset after the
 * last deleted record. `onStart` is called once the new start is durable and before any file is removed. After
 * DISK_FULL, nothing has changed.
 */
export async function deleteFront(
  parts: LogParts,
  {
    startOffset,
    deletedEnd,
    kept,
  }: { readonly startOffset: Offset; readonly deletedEnd: Offset; readonly kept: Segment | undefined },
  onStart: () => void,
): Promise<DeletedFront> {
  const { segments, epochs, books, gate } = parts;
  const recovery = books.durablePoint();
  await segments.active?.syncRest();
  await books.record({ startOffset, voidOffsets: startOffset - deletedEnd, recovery });
  onStart();
  epochs.trimTo(startOffset);
  const dropped = segments.dropFirst(kept === undefined ? 0 : segments.list.indexOf(kept));
  // Wait for earlier reads, which have the old files open.
  await gate.change(async () => undefined);
  await segments.removeFiles(dropped);
  return { segments: dropped.length, bytes: dropped.reduce((total, { size }) => total + size, 0) };
}
