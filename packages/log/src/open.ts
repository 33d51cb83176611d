/**
 * Opens or creates a partition's log. It loads the checkpoint, segments, epochs and producers in that order, and
 * verifies each before trusting it (packages/log/README.md). When it resolves, everything that the log
 * reports is durable. Corrupt frames and missing segments do not keep it from opening, and `damaged` lists those that
 * it met. When it rejects with CORRUPT_LOG, nothing has been truncated, and the replica must be rebuilt or salvaged.
 */
import type { FrameCursor } from '@fleetmq/record';
import { type LeaderEpoch, type Offset, toOffset } from '@fleetmq/shared';
import { Bookkeeper } from './bookkeeper.ts';
import { type Checkpoint, decodeCheckpoint, encodeCheckpoint } from './checkpoint.ts';
import { type CompactionState, cutState, decodeCompaction, nothingCompacted } from './compaction/compaction-state.ts';
import { finishSwap } from './compaction/swap.ts';
import { defaultLogConfig, type LogConfig, logConfig } from './config.ts';
import { decodeEpochs, EpochCache } from './epochs.ts';
import { ErasureProgress } from './erasure/progress.ts';
import {
  checkpointName,
  compactionName,
  corruptLog,
  epochsName,
  fileName,
  offsetsOfKind,
  salvageName,
  seedName,
  swapName,
} from './files.ts';
import { Gate } from './gate.ts';
import { Log } from './log.ts';
import { type LogParts, recordDurableEnd } from './maintain.ts';
import { OpenSegments } from './open-segments.ts';
import type { LogOptions, PartitionLog } from './partition-log.ts';
import { producerVisitor, replayProducers } from './producers/producer-replay.ts';
import { decodeProducers, ProducerMemory } from './producers/producer-snapshot.ts';
import { type DurableSegments, missingCheckpoint, openDurable, readTail } from './recover.ts';
import { addMissing } from './repair/missing.ts';
import type { LogFolder } from './segment.ts';
import { Segments } from './segments.ts';

/** The limit on open sealed segments for a log that does not share a cache with others. */
const openSegmentsOfOneLog = 8;

/**
 * Throws INVALID_CONFIG, CORRUPT_LOG (naming the file and byte), DISK_FULL if a new log cannot be created,
 * LIMIT_EXCEEDED if too many files are open, or STORAGE_FAILED. No file is left open after an error.
 */
export async function openLog(options: LogOptions): Promise<PartitionLog> {
  const config = logConfig(options.config ?? {});
  const folder: LogFolder = {
    disk: options.disk,
    path: options.folder,
    checksum: options.checksum,
    timers: options.timers,
    isClosed: false,
    durableWrites: config.flushPolicy === 'fsync',
    onDamage: options.onDamage,
  };
  const stored = await readOrMakeCheckpoint(folder, options);
  await finishSwap(folder, await folder.disk.list(folder.path));
  const names = await folder.disk.list(folder.path);
  const durable = await openDurable(folder, stored, names, config.indexIntervalBytes);
  const held = options.openSegments ?? new OpenSegments(openSegmentsOfOneLog);
  const segments = new Segments(folder, config, durable.segments, held);
  try {
    return await openState(options, config, {
      segments,
      above: durable.above,
      recovery: durable.recovery,
      stored,
      names,
    });
  } catch (error) {
    await segments.close();
    throw error;
  }
}

interface FoundFiles extends Pick<DurableSegments, 'above' | 'recovery'> {
  readonly segments: Segments;
  readonly stored: Checkpoint;
  readonly names: readonly string[];
}

/** Loads the epochs and producer state, and recovers the frames above the recovery point. */
async function openState(options: LogOptions, config: LogConfig, found: FoundFiles): Promise<Log> {
  const { segments, above, recovery, stored, names } = found;
  const { folder } = segments;
  const snapshots = offsetsOfKind(names, 'producers');
  const epochs = await loadEpochs(segments, stored);
  const noteEpoch = ({ trailer }: FrameCursor): void =>
    epochs.note(trailer.leaderEpoch as LeaderEpoch, toOffset(trailer.baseOffset));
  if (recovery.offset > stored.recovery.offset)
    await segments.scan(stored.recovery.offset, recovery.offset, { visit: noteEpoch, skip: () => undefined });
  const producers = new ProducerMemory(config);
  await replayProducers({ segments, snapshots }, producers, recovery.offset);
  const { indexIntervalBytes, maxWriteBytes } = config;
  const { visit, skip } = producerVisitor(producers, folder);
  const tail = await readTail({
    segments,
    above,
    checkpoint: { ...stored, recovery },
    indexIntervalBytes,
    maxWriteBytes,
    visit(cursor) {
      noteEpoch(cursor);
      visit(cursor);
    },
    skip,
  });
  const knownEnds = folder.isSalvaging
    ? [options.committedEnd, ...snapshots]
    : [options.isOnlyCopy ? options.committedEnd : 0];
  const endOffset = toOffset(Math.max(tail.endOffset, ...knownEnds.map((end) => end ?? 0)));
  if (endOffset > tail.endOffset) {
    await addMissing(segments, tail.endOffset, endOffset);
    await segments.roll(endOffset);
    folder.producersLackFrom ??= tail.endOffset;
  }
  epochs.trimTo(stored.startOffset);
  // The untrusted tail has been durably removed. Clear `failed`, so that the next restart trusts new writes.
  const checkpoint = stored.failed ? await writeCheckpoint(folder, { ...stored, failed: false }) : stored;
  const compaction = await loadCompaction(folder, endOffset);
  // The last snapshot may list transactions whose records have since been deleted or compacted away.
  producers.transactions.forgetBelow(Math.max(stored.startOffset, compaction.cleanedTo));
  const books = new Bookkeeper({ folder, segments, epochs }, { checkpoint, compaction }, snapshots);
  // A leftover seed file belongs to a reset that is no longer pending, for example because a crash preceded it.
  if (names.includes(seedName)) await books.saveSeed(undefined);
  await books.dropSnapshotsAbove(endOffset);
  const erasures = await ErasureProgress.open(folder, names, endOffset);
  const parts = { segments, epochs, producers, books, erasures, gate: new Gate() };
  if (folder.isSalvaging || endOffset > tail.endOffset) await recordSalvage(parts, endOffset);
  return new Log(options, {
    parts,
    config,
    startOffset: checkpoint.startOffset,
    endOffset,
    unrecordedBytes: books.hasSnapshots ? tail.scannedBytes : segments.sizeBytes,
    recovery: {
      wasClean: checkpoint.clean && tail.scannedBytes === 0 && tail.cutBytes === 0,
      cutBytes: tail.cutBytes,
      recordedEnd: checkpoint.recovery.offset,
    },
  });
}

/** Saves the state that was accepted with its gaps, so that the next restart does not need the lost bytes either. */
async function recordSalvage(parts: LogParts, endOffset: Offset): Promise<void> {
  const {
    books,
    producers,
    segments: { folder },
  } = parts;
  await books.saveProducers(endOffset, books.encodeProducers(producers, endOffset));
  await recordDurableEnd(parts, false);
  await folder.disk.remove(`${folder.path}/${salvageName}`);
  await folder.disk.syncFolder(folder.path);
  folder.isSalvaging = false;
}

async function readOrMakeCheckpoint(folder: LogFolder, options: LogOptions): Promise<Checkpoint> {
  const { disk, path, checksum } = folder;
  const { mustExist = false } = options;
  const names = await disk.list(path);
  folder.isSalvaging = names.includes(salvageName);
  const stored = decodeCheckpoint(await disk.readFile(`${path}/${checkpointName}`), checksum);
  if (stored !== undefined) return stored.discard ? finishReset(folder, stored, names) : stored;
  const [firstBase] = offsetsOfKind(names, 'log');
  const isNew = !mustExist && !names.includes(checkpointName) && firstBase === undefined;
  if (!isNew && !folder.isSalvaging) throw missingCheckpoint(folder, names);
  const startOffset = firstBase ?? options.startOffset ?? toOffset(0);
  await disk.makeFolder(path);
  const recovery = { segment: startOffset, position: 0, offset: startOffset };
  return writeCheckpoint(folder, {
    startOffset,
    voidOffsets: 0,
    recovery,
    clean: false,
    discard: false,
    failed: false,
  });
}

/** Completes a `resetTo` that a crash interrupted, by removing the remaining files. */
async function finishReset(folder: LogFolder, checkpoint: Checkpoint, names: readonly string[]): Promise<Checkpoint> {
  const { disk, path } = folder;
  const seed = await readSeed(folder, checkpoint.startOffset);
  for (const kind of ['index', 'producers', 'log', 'cleaned'] as const) {
    for (const offset of offsetsOfKind(names, kind)) await disk.remove(`${path}/${fileName(offset, kind)}`);
  }
  for (const name of [epochsName, compactionName, swapName]) await disk.remove(`${path}/${name}`);
  await disk.syncFolder(path);
  if (seed !== undefined) await disk.writeFileAtomic(`${path}/${fileName(checkpoint.startOffset, 'producers')}`, seed);
  return writeCheckpoint(folder, { ...checkpoint, discard: false });
}

/**
 * Returns the producer state that the reset to `offset` starts with, or undefined if there is none. Throws CORRUPT_LOG
 * if it cannot be read.
 */
async function readSeed({ disk, path, checksum }: LogFolder, offset: Offset): Promise<Uint8Array | undefined> {
  const bytes = await disk.readFile(`${path}/${seedName}`);
  if (bytes === undefined) return undefined;
  if (decodeProducers(bytes, offset, new ProducerMemory(defaultLogConfig), checksum)) return bytes;
  throw corruptLog(`${path}/${seedName}`, 0, 'the initial producer state of the reset is corrupt');
}

async function writeCheckpoint(folder: LogFolder, checkpoint: Checkpoint): Promise<Checkpoint> {
  const bytes = encodeCheckpoint(checkpoint, folder.checksum);
  await folder.disk.writeFileAtomic(`${folder.path}/${checkpointName}`, bytes);
  return checkpoint;
}

/**
 * Loads the stored epochs below the recovery point, or rebuilds them from the frames if none are stored. Later epochs
 * are added when the tail is read.
 */
async function loadEpochs(segments: Segments, { recovery }: Checkpoint): Promise<EpochCache> {
  const { disk, path, checksum } = segments.folder;
  const stored = decodeEpochs(await disk.readFile(`${path}/${epochsName}`), checksum);
  const below = stored?.filter((entry) => entry.startOffset < recovery.offset) ?? [];
  const epochs = new EpochCache(below);
  epochs.dirty = below.length !== stored?.length;
  const first = segments.list[0]?.baseOffset ?? recovery.offset;
  if (below.length > 0 || first >= recovery.offset) return epochs;
  await segments.scan(first, recovery.offset, {
    visit: ({ trailer }) => epochs.note(trailer.leaderEpoch as LeaderEpoch, toOffset(trailer.baseOffset)),
    skip: () => undefined,
  });
  return epochs;
}

async function loadCompaction({ disk, path, checksum }: LogFolder, endOffset: Offset): Promise<CompactionState> {
  const stored = decodeCompaction(await disk.readFile(`${path}/${compactionName}`), checksum);
  return cutState(stored ?? nothingCompacted, endOffset);
}
