/** What the key indexes of one broker share, so that their memory, open files and concurrency are limited together. */
import type { Codecs } from '@fleetmq/record';
import {
  assert,
  type Checksum,
  type Disk,
  type DiskFile,
  isDomainError,
  type Logger,
  Semaphore,
  type Timers,
} from '@fleetmq/shared';
import type { PageRef } from './pages.ts';

export interface KeyIndexLimits {
  readonly pageBytes: number;
  /** The memory for verified pages. */
  readonly cacheBytes: number;
  /** The memory for runs that are not on disk. From half of it on, every new run is written. */
  readonly unwrittenBytes: number;
  /** An index's newest runs are written once they cover this much of the log, which a restart would otherwise rescan. */
  readonly tailBytes: number;
  /** A scan ends at the first frame after this many entries, which it sorts in memory. */
  readonly scanEntries: number;
  /** The records of frames from this size on can be read individually. */
  readonly largeFrameBytes: number;
  /** A search that has read this many pages without a result lets its lookup scan the log for a while. */
  readonly searchPages: number;
  readonly openFiles: number;
}

const defaultLimits: KeyIndexLimits = {
  pageBytes: 4096,
  cacheBytes: 32 * 1024 * 1024,
  unwrittenBytes: 32 * 1024 * 1024,
  tailBytes: 256 * 1024,
  scanEntries: 24_000,
  largeFrameBytes: 32 * 1024,
  searchPages: 128,
  openFiles: 128,
};

export interface KeyIndexPorts {
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly codecs: Codecs;
  readonly logger: Logger;
  /** With these, scans, merges and long lookups run in slices. */
  readonly timers?: Timers;
  /** Accounts for a write, or throws DISK_FULL. */
  readonly admitWrite: (bytes: number) => void;
  /** Receives the size of the frames that were read for indexing. */
  readonly onScanned: (bytes: number) => void;
}

/** A leaf's bytes, or the children of an inner page. */
export type Page = Uint8Array | readonly PageRef[];

interface OpenFile {
  readonly file: Promise<DiskFile>;
  users: number;
}

interface UnwrittenRun {
  readonly sizeBytes: number;
  isEvicted: boolean;
}

/** About how much larger an inner page is once it has been decoded. */
const decodedRatio = 10;

export class KeyIndexResources {
  readonly ports: KeyIndexPorts;
  readonly limits: KeyIndexLimits;
  /** Scans of the store have their own permits, so that its outage does not delay the others. */
  readonly scans: Readonly<Record<'local' | 'remote', Semaphore>> = {
    local: new Semaphore(2),
    remote: new Semaphore(2),
  };
  /** Least recently used first, like `#files`. */
  readonly #pages = new Map<PageRef, Page>();
  readonly #files = new Map<string, OpenFile>();
  readonly #unwritten = new Set<UnwrittenRun>();
  #pageBytes = 0;
  #unwrittenBytes = 0;
  /** The number of runs that were dropped because they fit neither on the disk nor into memory. */
  evictions = 0;

  constructor(ports: KeyIndexPorts, limits: Partial<KeyIndexLimits> = {}) {
    this.ports = ports;
    this.limits = { ...defaultLimits, ...limits };
  }

  get memoryBytes(): number {
    return this.#pageBytes + this.#unwrittenBytes;
  }

  get cachedBytes(): number {
    return this.#pageBytes;
  }

  get isShortOfMemory(): boolean {
    return this.#unwrittenBytes > this.limits.unwrittenBytes / 2;
  }

  cachedPage(ref: PageRef): Page | undefined {
    const page = this.#pages.get(ref);
    if (page === undefined) return undefined;
    this.#pages.delete(ref);
    this.#pages.set(ref, page);
    return page;
  }

  cachePage(ref: PageRef, page: Page): void {
    if (!this.#pages.has(ref)) this.#pageBytes += memoryOf(ref);
    this.#pages.set(ref, page);
    if (this.#pageBytes <= this.limits.cacheBytes) return;
    // Finding the first entry of a map is slow after many deletions, so this evicts many at once.
    this.shrinkCache(this.limits.cacheBytes * 0.95);
  }

  shrinkCache(bytesMax: number): void {
    for (const oldest of this.#pages.keys()) {
      if (this.#pageBytes <= bytesMax) return;
      this.#pages.delete(oldest);
      this.#pageBytes -= memoryOf(oldest);
    }
  }

  /** Accounts for a run in memory. If there are too many, it evicts the oldest, which their indexes then drop. */
  hold(run: UnwrittenRun): void {
    assert(!this.#unwritten.has(run), 'the memory of a run was counted twice');
    this.#unwrittenBytes += run.sizeBytes;
    for (const oldest of this.#unwritten) {
      if (this.#unwrittenBytes <= this.limits.unwrittenBytes) break;
      this.release(oldest);
      oldest.isEvicted = true;
      this.evictions++;
    }
    this.#unwritten.add(run);
  }

  release(run: UnwrittenRun): void {
    if (this.#unwritten.delete(run)) this.#unwrittenBytes -= run.sizeBytes;
  }

  async withFile<Result>(path: string, use: (file: DiskFile) => Promise<Result>): Promise<Result> {
    const open = this.#files.get(path) ?? { file: this.ports.disk.open(path, 'read'), users: 0 };
    this.#files.delete(path);
    this.#files.set(path, open);
    open.users++;
    try {
      return await use(await open.file);
    } catch (error) {
      if (this.#files.get(path) === open) this.#files.delete(path);
      throw error;
    } finally {
      open.users--;
      if (open.users === 0 && this.#files.get(path) !== open) await closeQuietly(open);
      if (this.#files.size > this.limits.openFiles) await this.closeFile(this.#files.keys().next().value as string);
    }
  }

  /** If the file is being read, its last reader closes it. */
  async closeFile(path: string): Promise<void> {
    const open = this.#files.get(path);
    this.#files.delete(path);
    if (open?.users === 0) await closeQuietly(open);
  }
}

function memoryOf({ height, length }: PageRef): number {
  return height === 0 ? length : length * decodedRatio;
}

/** Nothing was written, so a failure loses nothing. */
async function closeQuietly({ file }: OpenFile): Promise<void> {
  try {
    await (await file).close();
  } catch (error) {
    if (!isDomainError(error)) throw error;
  }
}
