/**
 * A log's segments, oldest first, and their open files. It rolls, truncates and removes segments; callers decide when.
 *
 * Invariants: each segment ends where the next one starts; only the last (active) segment grows; `OpenSegments` limits
 * how many sealed segments are open. A segment's file is synced before it is rolled, and the directory is synced before
 * anything in the new segment counts as durable.
 */
import type { FrameCursor } from '@fleetmq/record';
import { assert, type DiskFile, isDomainError, type Offset } from '@fleetmq/shared';
import type { LogConfig } from './config.ts';
import { corruptLog } from './files.ts';
import type { OpenSegments } from './open-segments.ts';
import { scanFrames } from './scan.ts';
import { type LogFolder, mustFinish, Segment, syncOrFail } from './segment.ts';
import { SparseIndex } from './sparse-index.ts';

export class Segments {
  readonly folder: LogFolder;
  #list: Segment[];
  /** Those of other logs may be among them. */
  readonly #held: OpenSegments;
  #config: LogConfig;
  /** Told, once each time, of a sealed segment whose index is to be saved. */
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

  /** The segment that holds `offset`; undefined when none does. */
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
   * Walks the frames from the one that holds `from` up to offset `upTo`, all verified. CORRUPT_LOG at a bad one. The cursor
   * is the visitor's only for the call.
   */
  async scan(from: number, upTo: number, visit: (cursor: FrameCursor) => void): Promise<void> {
    for (const segment of [...this.#list]) {
      if (segment.endOffset <= from || segment.baseOffset >= upTo) continue;
      // Where an index has misled the walk goes on from here, so that each frame is visited once.
      let next = Math.max(from, segment.baseOffset);
      await this.with(segment, async (file, index) => {
        const range = { ...index.placeOf(next), end: segment.size };
        const scanned = await scanFrames(file, range, this.folder.checksum, (cursor) => {
          const { baseOffset, endOffset } = cursor.trailer;
          if (baseOffset >= upTo) return false;
          if (endOffset <= next) return true;
          visit(cursor);
          next = endOffset;
          return true;
        });
        if (scanned.fault !== undefined) throw corruptLog(segment.path, scanned.position, scanned.fault);
      });
    }
  }

  /**
   * Runs `use` with the segment's file open and its index loaded. When that says CORRUPT_LOG, either the log is damaged or an index from
   * disk has misled: `use` runs once more, with one made from the frames. CORRUPT_LOG when the index cannot be made.
   */
  async with<Result>(segment: Segment, use: (file: DiskFile, index: SparseIndex) => Promise<Result>): Promise<Result> {
    const { indexIntervalBytes } = this.#config;
    segment.users++;
    try {
      const index = await segment.loadIndex(indexIntervalBytes);
      const file = await segment.file();
      // Another reader may have it made anew meanwhile.
      const isProven = segment.indexIsProven && segment.index === index;
      try {
        return await use(file, index);
      } catch (error) {
        if (isProven || !isDomainError(error) || error.code !== 'CORRUPT_LOG') throw error;
        return await use(file, await segment.rebuildIndex(indexIntervalBytes));
      }
    } finally {
      segment.users--;
      await this.#noteUse(segment);
    }
  }

  /** Makes a new active segment at `baseOffset`, the end of the old one. DISK_FULL and LIMIT_EXCEEDED leave the old one active. */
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

  /** Takes in a segment that is there already and begins where the active one ends; it is the active one from now on. */
  async adopt(segment: Segment): Promise<void> {
    const old = this.active;
    this.#list.push(segment);
    if (old !== undefined) await this.#noteSealed(old);
  }

  /** An empty file must not stay behind when this fails: the old segment may grow beyond where it would begin. */
  async #create(segment: Segment): Promise<void> {
    const { disk, path } = this.folder;
    // Where this fails it has made nothing.
    await segment.file('create');
    try {
      // A crash may have brought back the index of a removed segment of this name.
      await disk.remove(segment.indexPath);
      await syncOrFail(() => disk.syncFolder(path), path);
    } catch (error) {
      await segment.close();
      await disk.remove(segment.path);
      // A log without segments begins at the same place again.
      if (this.active !== undefined) await mustFinish(this.folder, () => disk.syncFolder(path));
      throw error;
    }
  }

  /** Forgets the first `count` segments; the caller removes their files with `removeFiles` once no read is under way. */
  dropFirst(count: number): Segment[] {
    const dropped = this.#list.splice(0, count);
    for (const segment of dropped) segment.isRemoved = true;
    return dropped;
  }

  /** Closes the files of sealed segments; whoever needs one opens it anew. */
  async closeFiles(segments: readonly Segment[]): Promise<void> {
    for (const segment of segments) {
      this.#held.forget(segment);
      await segment.close();
    }
  }

  /** `segment` takes the place of sealed ones that follow one another. Their files are the caller's business. */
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

  /** Removes the newest segments down to `segment` and cuts that one at `size`; each step is durable before the next. */
  async truncate(segment: Segment, size: number, endOffset: Offset): Promise<void> {
    while (this.active !== segment) {
      const newest = this.#list.pop();
      assert(newest !== undefined, 'the segment to truncate must be in the list');
      newest.isRemoved = true;
      await this.removeFiles([newest]);
    }
    this.#held.forget(segment);
    const index = await this.#indexUpTo(segment, size);
    await this.folder.disk.remove(segment.indexPath);
    // A power cut must not bring the old index back: the segment may grow to the same size with other frames.
    await syncOrFail(() => this.folder.disk.syncFolder(this.folder.path), this.folder.path);
    await (await segment.file()).truncate(size);
    await segment.sync();
    segment.index = index;
    segment.times = undefined;
    segment.size = size;
    segment.endOffset = endOffset;
  }

  /** Writes the index of a sealed segment to its file, for the next life. */
  async saveIndex(segment: Segment): Promise<void> {
    const { disk, checksum } = this.folder;
    await this.with(segment, async (_, index) => {
      await disk.writeFileAtomic(segment.indexPath, index.encode(checksum));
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

  /** What came to it since its index was written is in memory alone. */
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
