/**
 * A log's segments, oldest first, and their open files. It rolls, truncates and removes segments; callers decide when.
 *
 * Invariants: each segment ends where the next one starts; only the last (active) segment grows; `OpenSegments` limits
 * how many sealed segments are open. A segment's file is synced before it is rolled, and the directory is synced before
 * anything in the new segment counts as durable.
 */
import type { FrameCursor } from '@fleetmq/record';
import { assert, type DiskFile, type Offset } from '@fleetmq/shared';
import type { LogConfig } from './config.ts';
import { CorruptFileError, corruptLog } from './files.ts';
import type { OpenSegments } from './open-segments.ts';
import { type Damage, DamagedRangeError, formerFrame } from './repair/damage.ts';
import { scanFrames } from './scan.ts';
import { type LogFolder, mustFinish, Segment, syncOrFail } from './segment.ts';
import { SparseIndex } from './sparse-index.ts';

/** See `Segments.scan`. */
export interface HeaderVisitor {
  readonly visit: (cursor: FrameCursor) => void;
  readonly skip: (damage: Damage) => void;
}

export class Segments {
  readonly folder: LogFolder;
  #list: Segment[];
  /** The cache of open segments, which may be shared with other logs. */
  readonly #held: OpenSegments;
  #config: LogConfig;
  /** Called once each time that a sealed segment's index needs to be saved. */
  onUnsavedIndex: ((segment: Segment) => void) | undefined;

  constructor(folder: LogFolder, config: LogConfig, list: readonly Segment[], held: OpenSegments) {
    this.folder = folder;
    this.#held = held;
    this.#config = config;
    this.#list = [...list];
  }

  configure(config: LogConfig): void {
    this.#config = config;
    this.folder.durableWrites = config.flushPolicy === 'fsync';
  }

  get list(): readonly Segment[] {
    return this.#list;
  }

  get active(): Segment | undefined {
    return this.#list.at(-1);
  }

  get sizeBytes(): number {
    let total = 0;
    for (const segment of this.#list) total += segment.size;
    return total;
  }

  /** The corruption that has been found, in order. */
  get damaged(): Damage[] {
    return this.folder.hasHadDamage ? this.#list.flatMap(({ damaged }) => damaged) : [];
  }

  /** Returns the segment that contains `offset`, or undefined if there is none. */
  find(offset: number): Segment | undefined {
    let low = 0;
    let high = this.#list.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#list[middle] as Segment).baseOffset <= offset) low = middle + 1;
      else high = middle;
    }
    const segment = this.#list[low - 1];
    return segment !== undefined && offset < segment.endOffset ? segment : undefined;
  }

  /**
   * Verifies and visits the frames from the one that contains `from` up to offset `upTo`, to rebuild state from their
   * headers. A frame with one flipped bit is visited as it was, and other corruption is passed to `skip`, which may
   * throw. The cursor is valid only during each call to `visit`.
   */
  async scan(from: number, upTo: number, { visit, skip }: HeaderVisitor): Promise<void> {
    const { checksum } = this.folder;
    for (const segment of [...this.#list]) {
      if (segment.endOffset <= from || segment.baseOffset >= upTo) continue;
      // If a wrong index causes a retry, the scan resumes here, so that each frame is visited only once.
      let next = Math.max(from, segment.baseOffset);
      await this.with(segment, async (file, index) => {
        while (next < Math.min(upTo, segment.endOffset)) {
          const range = { ...index.placeOf(next), end: segment.size };
          const { fault, position } = await scanFrames(file, range, checksum, (cursor) => {
            const { baseOffset, endOffset } = cursor.trailer;
            if (baseOffset >= upTo) return false;
            if (endOffset <= next) return true;
            visit(cursor);
            next = endOffset;
            return true;
          });
          if (fault === undefined || next >= upTo) return;
          const damage = segment.damaged.find((each) => each.position === position && each.endOffset > next);
          if (damage === undefined) throw corruptLog(segment.path, position, fault);
          const former = await formerFrame(file, damage, checksum);
          if (former === undefined) skip(damage);
          else visit(former);
          next = damage.endOffset;
        }
      });
    }
  }

  /**
   * Runs `use` with the segment's file open and its index loaded. If `use` meets a bad frame, either the log is corrupt
   * or an index loaded from disk is wrong, so it is retried once with an index rebuilt from the frames. That index leads
   * around the corruption. If `use` still reaches it, this throws a DamagedRangeError.
   */
  async with<Result>(segment: Segment, use: (file: DiskFile, index: SparseIndex) => Promise<Result>): Promise<Result> {
    const { indexIntervalBytes } = this.#config;
    segment.users++;
    try {
      let index = await segment.loadIndex(indexIntervalBytes);
      const file = await segment.file();
      for (let isRetry = false; ; isRetry = true) {
        // Check this before the call, because another reader may rebuild the index in the meantime.
        const known = segment.indexIsProven && segment.index === index ? segment.damaged : [];
        try {
          return await use(file, index);
        } catch (error) {
          if (!(error instanceof CorruptFileError)) throw error;
          const damage = known.find(({ position }) => position === error.position);
          if (damage !== undefined) throw new DamagedRangeError(damage);
          if (isRetry) throw error;
          index = await segment.rebuildIndex(indexIntervalBytes);
        }
      }
    } finally {
      segment.users--;
      await this.#noteUse(segment);
    }
  }

  /**
   * Creates a new active segment at `baseOffset`, which must be the end of the old one. After DISK_FULL or
   * LIMIT_EXCEEDED, the old one is still active.
   */
  async roll(baseOffset: Offset): Promise<Segment> {
    const old = this.active;
    assert(old === undefined || (old.endOffset === baseOffset && old.size > 0), `roll at ${baseOffset}`);
    await old?.sync();
    const segment = new Segment(this.folder, { baseOffset, size: 0, endOffset: baseOffset });
    segment.index = new SparseIndex(baseOffset);
    segment.indexIsProven = true;
    await this.#create(segment);
    this.#list.push(segment);
    if (old !== undefined) await this.#noteSealed(old);
    return segment;
  }

  /** Makes an existing segment the active one. It must start where the current active segment ends. */
  async adopt(segment: Segment): Promise<void> {
    const old = this.active;
    this.#list.push(segment);
    if (old !== undefined) await this.#noteSealed(old);
  }

  /**
   * Creates the segment's file. A failure must not leave an empty file, because the old segment may then grow past that
   * file's base offset.
   */
  async #create(segment: Segment): Promise<void> {
    const { disk, path } = this.folder;
    // If this fails, it has created nothing.
    await segment.file('create');
    try {
      // A crash may have brought back the index of a removed segment with the same name.
      await disk.remove(segment.indexPath);
      await syncOrFail(() => disk.syncFolder(path), path);
    } catch (error) {
      await segment.close();
      await disk.remove(segment.path);
      // A log without segments needs no sync, because its first segment will have the same base offset again.
      if (this.active !== undefined) await mustFinish(this.folder, () => disk.syncFolder(path));
      throw error;
    }
  }

  /** Drops the first `count` segments from the list. The caller calls `removeFiles` once no read is in progress. */
  dropFirst(count: number): Segment[] {
    const dropped = this.#list.splice(0, count);
    for (const segment of dropped) segment.isRemoved = true;
    return dropped;
  }

  /** Closes the files of sealed segments. They are reopened on demand. */
  async closeFiles(segments: readonly Segment[]): Promise<void> {
    for (const segment of segments) {
      this.#held.forget(segment);
      await segment.close();
    }
  }

  /** Replaces consecutive sealed segments with `segment` in the list. The caller is responsible for their files. */
  replace(sources: readonly Segment[], segment: Segment): void {
    const at = this.#list.indexOf(sources[0] as Segment);
    assert(at >= 0 && sources.every((source, i) => this.#list[at + i] === source), 'segments must be contiguous');
    this.#list.splice(at, sources.length, segment);
    for (const source of sources) source.isRemoved = true;
  }

  /** Removes the files of segments that are no longer in the list. */
  async removeFiles(segments: readonly Segment[]): Promise<void> {
    for (const segment of segments) {
      this.#held.forget(segment);
      await segment.close();
      await this.folder.disk.remove(segment.indexPath);
      await this.folder.disk.remove(segment.path);
    }
    if (segments.length > 0) await this.folder.disk.syncFolder(this.folder.path);
  }

  /** Removes the index files of the segments that end at or below `offset`. */
  async removeIndexesBelow(offset: Offset): Promise<void> {
    for (const { endOffset, indexPath } of this.#list) {
      if (endOffset <= offset) await this.folder.disk.remove(indexPath);
    }
  }

  /**
   * Removes the segments after `segment`, newest first, and truncates it to `size`. Each step is durable before the
   * next one starts.
   */
  async truncate(segment: Segment, size: number, endOffset: Offset): Promise<void> {
    while (this.active !== segment) {
      const newest = this.#list.pop();
      assert(newest !== undefined, 'the segment to truncate must be in the list');
      newest.isRemoved = true;
      await this.removeFiles([newest]);
    }
    this.#held.forget(segment);
    // Rewinding an index would lose the entries that lead around corruption.
    const index = segment.damaged.length > 0 ? undefined : await this.#indexUpTo(segment, size);
    await this.folder.disk.remove(segment.indexPath);
    // A power failure must not restore the old index, because the segment may regrow to that size with other frames.
    await syncOrFail(() => this.folder.disk.syncFolder(this.folder.path), this.folder.path);
    await (await segment.file()).truncate(size);
    await segment.sync();
    segment.index = index;
    segment.times = undefined;
    segment.size = size;
    segment.endOffset = endOffset;
    if (index === undefined) await segment.rebuildIndex(this.#config.indexIntervalBytes);
  }

  /** Saves a segment's index to its file, for use after a restart. That of a corrupt segment lacks some times. */
  async saveIndex(segment: Segment): Promise<void> {
    const { disk, checksum } = this.folder;
    await this.with(segment, async (_, index) => {
      if (segment.damaged.length === 0) await disk.writeFileAtomic(segment.indexPath, index.encode(checksum));
      segment.indexIsUnsaved = false;
    });
  }

  async close(): Promise<void> {
    for (const segment of this.#list) {
      this.#held.forget(segment);
      await segment.close();
    }
  }

  #indexUpTo(segment: Segment, size: number): Promise<SparseIndex> {
    return this.with(segment, async (_, index) => {
      index.rewind(size);
      await segment.extendIndex(index, size, this.#config.indexIntervalBytes);
      return index;
    });
  }

  /** Marks the index as unsaved, since the entries added after it was last written exist only in memory. */
  #noteSealed(segment: Segment): Promise<void> {
    segment.indexIsUnsaved = true;
    return this.#noteUse(segment);
  }

  async #noteUse(segment: Segment): Promise<void> {
    if (segment.isRemoved || segment === this.active) {
      this.#held.forget(segment);
      return;
    }
    if (segment.indexIsUnsaved && this.onUnsavedIndex !== undefined) {
      segment.indexIsUnsaved = false;
      this.onUnsavedIndex(segment);
    }
    await this.#held.noteUse(segment);
  }
}
