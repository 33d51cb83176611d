/**
 * One segment: its offset range, its file while open and its index while loaded. `size` and `endOffset` cover what may
 * be read, which is complete, written frames that are also durable under the `fsync` policy. Only the writer may touch
 * the file past `size`.
 */
import {
  type Checksum,
  type Disk,
  type DiskFile,
  DomainError,
  isDomainError,
  type Offset,
  type Timers,
} from '@fleetmq/shared';
import { corruptLog, fileName } from './files.ts';
import type { SegmentTimes } from './retention.ts';
import { indexedFrame, scanFrames } from './scan.ts';
import { SparseIndex } from './sparse-index.ts';

/** So long after there were too many open files steps that must end go on. */
const openRetryMs = 200;

/** What every part of a log works with. */
export interface LogFolder {
  readonly disk: Disk;
  /** Path of the folder on the disk. */
  readonly path: string;
  readonly checksum: Checksum;
  readonly timers: Pick<Timers, 'after'>;
  /** The log takes no more calls, and waits for nothing that may take long. */
  isClosed: boolean;
  /** Files that are opened from now on make each write durable, where the disk can. */
  durableWrites: boolean;
}

export interface SegmentExtent {
  readonly baseOffset: Offset;
  readonly size: number;
  readonly endOffset: Offset;
}

export class Segment {
  readonly baseOffset: Offset;
  readonly path: string;
  readonly indexPath: string;
  size: number;
  endOffset: Offset;
  /** In memory; kept up to date for the active segment. */
  index: SparseIndex | undefined;
  /** The index was computed from the frames in this life, so a misleading entry is not its fault. */
  indexIsProven = false;
  /** The index says more than its file, if there is one. */
  indexIsUnsaved = false;
  /** Of a sealed segment, once somebody has asked: retention looks at all logs again and again, and is not to keep their files open. */
  times: SegmentTimes | undefined;
  /** Writes that no sync of theirs follows, as an unsafe flush policy has it, and how many of them another one has made durable. */
  #unsynced = 0;
  #synced = 0;
  /** Reads under way: the file stays open. */
  users = 0;
  /** No longer part of the log. */
  isRemoved = false;
  readonly #folder: LogFolder;
  #file: Promise<DiskFile> | undefined;

  constructor(folder: LogFolder, extent: SegmentExtent) {
    this.#folder = folder;
    this.baseOffset = extent.baseOffset;
    this.size = extent.size;
    this.endOffset = extent.endOffset;
    this.path = `${folder.path}/${fileName(extent.baseOffset, 'log')}`;
    this.indexPath = `${folder.path}/${fileName(extent.baseOffset, 'index')}`;
  }

  /** The file, opened if it is not. `create` makes it; its name is not durable yet. */
  file(mode: 'read-write' | 'create' = 'read-write'): Promise<DiskFile> {
    this.#file ??= this.#open(mode);
    return this.#file;
  }

  /** Makes the file durable. A failure is STORAGE_FAILED, of a full disk too: after a failed sync nothing is known (P21). */
  async sync(): Promise<void> {
    const unsynced = this.#unsynced;
    await syncOrFail(async () => (await this.file()).sync(), this.path);
    this.#synced = Math.max(this.#synced, unsynced);
  }

  /** Something was written that `syncRest` has to make durable. */
  noteUnsynced(): void {
    this.#unsynced++;
  }

  /**
   * Makes durable what no write has made so itself. Beside a write that does, there must be no other sync: the kernel tells a failure once, and
   * if that one hears of it the write counts as durable (P21).
   */
  async syncRest(): Promise<void> {
    if (this.#synced < this.#unsynced) await this.sync();
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await (await file)?.close();
  }

  /** The index, from memory, from its file, or computed anew. CORRUPT_LOG when it has to be computed and a frame is bad. */
  async loadIndex(intervalBytes: number): Promise<SparseIndex> {
    if (this.index !== undefined) return this.index;
    const { disk, checksum } = this.#folder;
    const stored = SparseIndex.decode(await disk.readFile(this.indexPath), this.baseOffset, checksum);
    const completed = stored === undefined ? undefined : await this.#complete(stored, intervalBytes);
    if (completed === undefined) return this.rebuildIndex(intervalBytes);
    this.index ??= completed;
    return this.index;
  }

  /** An index from disk with what came after it; undefined when it does not belong to these frames. */
  async #complete(stored: SparseIndex, intervalBytes: number): Promise<SparseIndex | undefined> {
    // It was written while the log grew on beyond what is read of it now.
    if (stored.coveredPosition > this.size) stored.rewind(this.size);
    try {
      await this.extendIndex(stored, this.size, intervalBytes);
    } catch (error) {
      if (isDomainError(error) && error.code === 'CORRUPT_LOG') return undefined;
      throw error;
    }
    return stored.coveredOffset === this.endOffset ? stored : undefined;
  }

  /** Computes the index from the frames. CORRUPT_LOG at the first bad one; the index in memory is then the old one, and not to blame. */
  async rebuildIndex(intervalBytes: number): Promise<SparseIndex> {
    const index = new SparseIndex(this.baseOffset);
    try {
      // What the writer adds meanwhile it notes in the old one.
      do await this.extendIndex(index, this.size, intervalBytes);
      while (index.coveredPosition < this.size);
      this.index = index;
      return index;
    } finally {
      this.indexIsProven = true;
    }
  }

  /** Notes the frames between what `index` covers and `end`. CORRUPT_LOG at a bad one. */
  async extendIndex(index: SparseIndex, end: number, intervalBytes: number): Promise<void> {
    const range = { position: index.coveredPosition, end, offset: index.coveredOffset };
    const scanned = await scanFrames(await this.file(), range, this.#folder.checksum, (cursor) => {
      index.note(indexedFrame(cursor), intervalBytes);
      return true;
    });
    if (scanned.fault !== undefined) throw corruptLog(this.path, scanned.position, scanned.fault);
    this.indexIsUnsaved ||= range.position < end;
  }

  async #open(mode: 'read-write' | 'create'): Promise<DiskFile> {
    try {
      const { disk, durableWrites } = this.#folder;
      return await disk.open(this.path, mode, { durableWrites });
    } catch (error) {
      this.#file = undefined;
      throw error;
    }
  }
}

/** Runs a sync of `path`, whose failures all mean the same, but for too many open files (LIMIT_EXCEEDED): then it was not begun. */
export async function syncOrFail(sync: () => Promise<void>, path: string): Promise<void> {
  try {
    await sync();
  } catch (error) {
    if (isDomainError(error) && error.code === 'LIMIT_EXCEEDED') throw error;
    throw new DomainError('STORAGE_FAILED', `sync of ${path} failed`, { cause: error });
  }
}

/**
 * Steps behind the point of no return: whatever stops them leaves the log unusable, a full disk too. Only for too many open files they wait, and
 * are done again from the first: those that were done must be as good done twice.
 */
export async function mustFinish(folder: LogFolder, steps: () => Promise<void>): Promise<void> {
  const { disk, path, timers } = folder;
  for (let attempt = 1; ; attempt++) {
    try {
      // What was removed must not come back behind what is removed next.
      if (attempt > 1) await syncOrFail(() => disk.syncFolder(path), path);
      return await steps();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (error.code !== 'LIMIT_EXCEEDED' || folder.isClosed) throw stoppedHalfWay(error);
    }
    await new Promise<void>((resolve) => timers.after(openRetryMs, resolve));
  }
}

function stoppedHalfWay(cause: DomainError): DomainError {
  return new DomainError('STORAGE_FAILED', `a change to the log failed partway: ${cause.message}`, { cause });
}
