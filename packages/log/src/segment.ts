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
import { type Damage, locateDamage } from './repair/damage.ts';
import type { SegmentTimes } from './retention.ts';
import { indexedFrame, type ScanEnd, scanFrames } from './scan.ts';
import { SparseIndex } from './sparse-index.ts';

/** How long `mustFinish` waits before retrying when too many files are open. */
const openRetryMs = 200;

/** The log's directory and the ports that all of its parts share. */
export interface LogFolder {
  readonly disk: Disk;
  /** The directory's path on the disk. */
  readonly path: string;
  readonly checksum: Checksum;
  readonly timers: Pick<Timers, 'after'>;
  /** Once this is set, the log accepts no more calls and starts no potentially long wait. */
  isClosed: boolean;
  /** Whether files opened from now on make each write durable by itself, if the disk supports that. */
  durableWrites: boolean;
  /** Set once corruption is found, so that an intact log need not look through its segments for any. */
  hasHadDamage?: boolean;
  /** Set while the log opens at an operator's request, with whatever it still has. */
  isSalvaging?: boolean;
  /** The first corrupt offset that this process had to leave out of the producer state. */
  producersLackFrom?: number;
  /** Called when corruption is found in a segment. */
  readonly onDamage?: (() => void) | undefined;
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
  /** The index, if it is loaded. It is kept up to date for the active segment. */
  index: SparseIndex | undefined;
  /** Whether this process built the index from the frames, in which case a failed lookup is not the index's fault. */
  indexIsProven = false;
  /** The corruption that this process has found, in order. */
  damaged: readonly Damage[] = [];
  /** Says what is wrong with the file, if it is missing or empty (repair/missing.ts). */
  absence: string | undefined;
  /** Whether the in-memory index covers more than its file does, or has no file. */
  indexIsUnsaved = false;
  /**
   * A sealed segment's times, cached on first use. Retention checks every log repeatedly, and must not keep their files
   * open.
   */
  times: SegmentTimes | undefined;
  /** These count the writes that an unsafe flush policy left unsynced, and how many of them a later sync covered. */
  #unsynced = 0;
  #synced = 0;
  /** The number of reads in progress. The file stays open while there are any. */
  users = 0;
  /** Whether the segment has been removed from the log. */
  isRemoved = false;
  readonly #folder: LogFolder;
  #file: Promise<DiskFile> | undefined;
  #rebuilding: Promise<SparseIndex> | undefined;

  constructor(folder: LogFolder, extent: SegmentExtent) {
    this.#folder = folder;
    this.baseOffset = extent.baseOffset;
    this.size = extent.size;
    this.endOffset = extent.endOffset;
    this.path = `${folder.path}/${fileName(extent.baseOffset, 'log')}`;
    this.indexPath = `${folder.path}/${fileName(extent.baseOffset, 'index')}`;
  }

  /** Returns the file, opening it if necessary. `create` creates it, but does not make its directory entry durable. */
  file(mode: 'read-write' | 'create' = 'read-write'): Promise<DiskFile> {
    this.#file ??= this.#open(mode);
    return this.#file;
  }

  /**
   * Makes the file durable. Even a full disk is reported as STORAGE_FAILED, because the file's state is unknown after a
   * failed sync (P21).
   */
  async sync(): Promise<void> {
    const unsynced = this.#unsynced;
    await syncOrFail(async () => (await this.file()).sync(), this.path);
    this.#synced = Math.max(this.#synced, unsynced);
  }

  /** Records a write that `syncRest` must make durable. */
  noteUnsynced(): void {
    this.#unsynced++;
  }

  /**
   * Syncs the file only if it has unsynced writes. No other sync may run concurrently with a synchronous write, because
   * the kernel reports a failure only once. If the other sync received it, the write would count as durable (P21).
   */
  async syncRest(): Promise<void> {
    if (this.#synced < this.#unsynced) await this.sync();
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await (await file)?.close();
  }

  /** Returns the index from memory or from its file, or rebuilds it. */
  async loadIndex(intervalBytes: number): Promise<SparseIndex> {
    if (this.index !== undefined) return this.index;
    const { disk, checksum } = this.#folder;
    const stored = SparseIndex.decode(await disk.readFile(this.indexPath), this.baseOffset, checksum);
    const completed = stored === undefined ? undefined : await this.#complete(stored, intervalBytes);
    if (completed === undefined) return this.rebuildIndex(intervalBytes);
    this.index ??= completed;
    return this.index;
  }

  /** Extends a stored index to the end of the segment. Returns undefined if it does not match the frames. */
  async #complete(stored: SparseIndex, intervalBytes: number): Promise<SparseIndex | undefined> {
    // The index may have been saved when the segment was longer than the part recovered so far.
    if (stored.coveredPosition > this.size) stored.rewind(this.size);
    try {
      await this.extendIndex(stored, this.size, intervalBytes);
    } catch (error) {
      if (isDomainError(error) && error.code === 'CORRUPT_LOG') return undefined;
      throw error;
    }
    return stored.coveredOffset === this.endOffset ? stored : undefined;
  }

  /**
   * Rebuilds the index from the frames, which also finds all the corruption in the segment. Concurrent calls share one
   * scan. Throws CORRUPT_LOG if some corrupt bytes cannot be attributed to any offset.
   */
  rebuildIndex(intervalBytes: number): Promise<SparseIndex> {
    this.#rebuilding ??= this.#rebuild(intervalBytes).finally(() => {
      this.#rebuilding = undefined;
    });
    return this.#rebuilding;
  }

  async #rebuild(intervalBytes: number): Promise<SparseIndex> {
    const index = new SparseIndex(this.baseOffset);
    const damaged: Damage[] = [];
    // The writer adds new frames to the old index in the meantime, so repeat until this one has caught up.
    while (index.coveredPosition < this.size) {
      const end = { path: this.path, position: this.size, offset: this.endOffset };
      const scanned = await this.#scanInto(index, end.position, intervalBytes);
      if (scanned.fault === undefined) continue;
      const damage = await locateDamage(await this.file(), scanned, end, this.#folder.checksum);
      if (damage.endOffset <= damage.startOffset) throw corruptLog(this.path, scanned.position, scanned.fault);
      damaged.push(this.absence === undefined ? damage : { ...damage, reason: this.absence });
      index.skip(damage.endOffset, damage.endPosition);
    }
    this.index = index;
    this.indexIsProven = true;
    this.damaged = damaged;
    if (damaged.length > 0) {
      this.#folder.hasHadDamage = true;
      this.#folder.onDamage?.();
    }
    return index;
  }

  /** Adds the frames between the end of `index` and byte `end`. Throws CORRUPT_LOG at a bad frame. */
  async extendIndex(index: SparseIndex, end: number, intervalBytes: number): Promise<void> {
    const scanned = await this.#scanInto(index, end, intervalBytes);
    if (scanned.fault !== undefined) throw corruptLog(this.path, scanned.position, scanned.fault);
  }

  async #scanInto(index: SparseIndex, end: number, intervalBytes: number): Promise<ScanEnd> {
    const range = { position: index.coveredPosition, end, offset: index.coveredOffset };
    const scanned = await scanFrames(await this.file(), range, this.#folder.checksum, (cursor) => {
      index.note(indexedFrame(cursor), intervalBytes);
      return true;
    });
    this.indexIsUnsaved ||= scanned.fault === undefined && range.position < end;
    return scanned;
  }

  async #open(mode: 'read-write' | 'create'): Promise<DiskFile> {
    try {
      const { disk, durableWrites } = this.#folder;
      const file = await disk.open(this.path, mode, { durableWrites });
      this.absence = undefined;
      return file;
    } catch (error) {
      if (mode === 'read-write' && (await this.#isMissing(error))) {
        // Its offsets become a corrupt range, as if the file had been missing when the log was opened.
        this.absence = `${this.path} is missing`;
        return absentFile(this.path);
      }
      this.#file = undefined;
      throw error;
    }
  }

  /** Whether an open has failed because something else has deleted the file. */
  async #isMissing(error: unknown): Promise<boolean> {
    if (!isDomainError(error) || error.code !== 'STORAGE_FAILED' || this.size === 0) return false;
    const { disk, path } = this.#folder;
    const names = await disk.list(path).catch(() => undefined);
    return names?.includes(fileName(this.baseOffset, 'log')) === false && !this.isRemoved;
  }
}

/** Stands in for a missing file. It is empty, and cannot be written. */
export function absentFile(path: string): DiskFile {
  const refuse = () => Promise.reject(new DomainError('CORRUPT_LOG', `${path} is missing`));
  const nothing = async () => undefined;
  return {
    path,
    read: async () => new Uint8Array(0),
    size: async () => 0,
    write: refuse,
    truncate: refuse,
    sync: nothing,
    close: nothing,
  };
}

/**
 * Runs a sync of `path` and reports any failure as STORAGE_FAILED. The exception is LIMIT_EXCEEDED (too many open
 * files), which means that the sync never started.
 */
export async function syncOrFail(sync: () => Promise<void>, path: string): Promise<void> {
  try {
    await sync();
  } catch (error) {
    if (isDomainError(error) && error.code === 'LIMIT_EXCEEDED') throw error;
    throw new DomainError('STORAGE_FAILED', `sync of ${path} failed`, { cause: error });
  }
}

/**
 * Runs steps that are past the point of no return, so any failure, even a full disk, leaves the log unusable. Only if
 * too many files are open does it wait and retry from the first step. The steps must therefore be idempotent.
 */
export async function mustFinish(folder: LogFolder, steps: () => Promise<void>): Promise<void> {
  const { disk, path, timers } = folder;
  for (let attempt = 1; ; attempt++) {
    try {
      // Make the earlier removals durable first, so that a crash cannot undo them while keeping the later ones.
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
