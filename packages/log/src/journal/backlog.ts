/**
 * A file's backlog: the bytes that are durable in the journal but may not have reached the file yet. They are contiguous,
 * and are kept in memory until a write-back has made them durable in the file.
 */
import { type Disk, type DiskFile, WireWriter } from '@fleetmq/shared';
import { Serial } from '../gate.ts';
import { syncOrFail } from '../segment.ts';
import { encodePath } from './format.ts';

/** Bytes and their position in a file. */
export interface Extent {
  readonly position: number;
  readonly bytes: Uint8Array;
}

export class Backlog {
  readonly path: string;
  readonly encodedPath: Uint8Array;
  /** The newest generation that has an entry for this file. */
  generation = 0;
  /** The position after the last byte that recovery would replay. */
  end = 0;
  /** Whether recovery must ignore the file's entries. It gets no new ones until they have all been retired. */
  isRevoked = false;
  /** Whether some of the bytes may not be durable in the journal, because their write or its sync may have failed. */
  isDoubtful = false;
  #bytes = new WireWriter(0);
  /** The greatest length since the last `trim`. */
  #peakLength = 0;
  /** Whether a write-back is reading the bytes. */
  #isDraining = false;
  readonly #writes = new Serial();

  constructor(path: string) {
    this.path = path;
    this.encodedPath = encodePath(path);
  }

  get length(): number {
    return this.#bytes.length;
  }

  /** A view, which is valid until the next append. During a write-back, it is valid until that ends. */
  get extent(): Extent {
    return { position: this.end - this.length, bytes: this.#bytes.finish() };
  }

  /** Whether the journal may take a write at this position. */
  accepts(position: number): boolean {
    return !this.isRevoked && (position === this.end || (position > this.end && this.length === 0));
  }

  /** A gap before `position` means that a direct write has stored the earlier backlog. Only recovery finds one. */
  append(buffers: readonly Uint8Array[], position: number): void {
    if (position !== this.end) this.#bytes = new WireWriter(0);
    this.end = position;
    const memory = this.#bytes.finish().buffer as ArrayBuffer;
    for (const buffer of buffers) {
      this.#bytes.raw(buffer);
      this.end += buffer.length;
    }
    this.#peakLength = Math.max(this.#peakLength, this.length);
    // V8 would count the outgrown memory of all backlogs toward its next full garbage collection.
    if (this.length > memory.byteLength && memory.byteLength > 0 && !this.#isDraining) memory.transfer(0);
  }

  /** Frees the spare memory if less than a quarter of it has been used since the last call. */
  trim(): void {
    const bytes = this.#bytes.finish();
    if (bytes.buffer.byteLength > 4 * this.#peakLength) this.#bytes = new WireWriter(0).raw(bytes);
    this.#peakLength = bytes.length;
  }

  /** Makes the backlog durable in its file, or drops it if the file has been removed. */
  writeBack(disk: Disk): Promise<void> {
    return this.#drain(async ({ position, bytes }) => {
      const file = bytes.length === 0 ? undefined : await openIfExists(disk, this.path);
      try {
        if (file !== undefined) await writeDurably(file, [bytes], position);
      } finally {
        await file?.close();
      }
    });
  }

  /** Makes the backlog and the `buffers` that follow it durable, with one write to the open file. */
  writeThrough(file: DiskFile, buffers: readonly Uint8Array[]): Promise<void> {
    return this.#drain(({ position, bytes }) => writeDurably(file, [bytes, ...buffers], position));
  }

  /** Runs a sync of the file while no write-back is in flight, because only one of them might learn of a failure (P21). */
  betweenWrites(sync: () => Promise<void>): Promise<void> {
    return this.#writes.run(sync);
  }

  /**
   * Whatever is appended during the write remains. A busy file reuses its memory, because memory that lasts until the next
   * checkpoint is freed only by a full garbage collection.
   */
  #drain(write: (extent: Extent) => Promise<void>): Promise<void> {
    return this.#writes.run(async () => {
      const { extent } = this;
      this.#isDraining = true;
      try {
        await write(extent);
      } finally {
        this.#isDraining = false;
      }
      const all = this.#bytes.finish();
      this.#bytes = new WireWriter(new Uint8Array(all.buffer)).raw(all.subarray(extent.bytes.length));
    });
  }
}

export function writeDurably(file: DiskFile, buffers: readonly Uint8Array[], position: number): Promise<void> {
  const written = file.write(buffers, position);
  return file.writesAreDurable === true ? written : written.then(() => syncOrFail(() => file.sync(), file.path));
}

export function folderOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

async function openIfExists(disk: Disk, path: string): Promise<DiskFile | undefined> {
  try {
    return await disk.open(path, 'read-write', { durableWrites: true });
  } catch (error) {
    if ((await disk.list(folderOf(path))).includes(path.slice(path.lastIndexOf('/') + 1))) throw error;
    return undefined;
  }
}

/** The backlogs of all files that have entries in the journal. */
export class Backlogs {
  readonly #byPath = new Map<string, Backlog>();
  /** No set is empty. */
  readonly #byFolder = new Map<string, Set<Backlog>>();

  get size(): number {
    return this.#byPath.size;
  }

  all(): Backlog[] {
    return [...this.#byPath.values()];
  }

  get(path: string): Backlog | undefined {
    return this.#byPath.get(path);
  }

  /** Returns the backlog of this file, or those of the files in this directory. */
  at(path: string): Backlog[] {
    const own = this.#byPath.get(path);
    return own === undefined ? [...(this.#byFolder.get(path) ?? [])] : [own];
  }

  /** Records that the file has an entry in this generation. */
  note(path: string, generation: number): Backlog {
    let backlog = this.#byPath.get(path);
    if (backlog === undefined) {
      backlog = new Backlog(path);
      this.#byPath.set(path, backlog);
      this.#byFolder.set(folderOf(path), (this.#byFolder.get(folderOf(path)) ?? new Set<Backlog>()).add(backlog));
    }
    backlog.generation = generation;
    return backlog;
  }

  /** Forgets the files that have no entries in this generation or later. */
  retireBelow(generation: number): void {
    for (const [folder, backlogs] of this.#byFolder) {
      for (const backlog of backlogs) {
        if (backlog.generation >= generation) continue;
        backlogs.delete(backlog);
        this.#byPath.delete(backlog.path);
      }
      if (backlogs.size === 0) this.#byFolder.delete(folder);
    }
  }
}
