/**
 * One file that the node relies on: what the node knows about it, and how it is put back if something else deletes or
 * replaces it. Its content is then still behind an open descriptor, or in a copy in memory. A restoration writes that to
 * the path again, and moves the open handles to the new file, so that their users notice only a pause.
 *
 * Invariants: no call on a handle is in flight while the content is copied; no write succeeds between the detection of a
 * loss and the restoration; and a file that has taken the place of an open one is moved to `kept/`, never deleted.
 * The caller must not let `check`, `adopt` and its own changes to the path overlap.
 */

import { assert } from '../assert.ts';
import { DomainError, isDomainError } from '../errors/errors.ts';
import { deferred } from '../portable.ts';
import type { DiskFile, FileStatus, OpenMode, OpenOptions } from '../ports/ports.ts';
import { type DirectoryWatch, isSameFile, type StatDisk } from './directory-watch.ts';

export type FileProblem = 'deleted' | 'replaced' | 'truncated';

export interface FileContext {
  readonly disk: StatDisk;
  readonly directory: DirectoryWatch;
  /** The files that were written since their last check. */
  readonly written: Set<GuardedFile>;
  /** Runs a job while nothing else checks or changes the path. */
  exclusively<Result>(path: string, job: () => Promise<Result>): Promise<Result>;
  /** Waits until a deletion that is still running has had time to show whether it takes the whole directory. */
  settle(): Promise<void>;
  onRestored(file: GuardedFile, problem: FileProblem): void;
  /** Called when `failure` is set. */
  onUnrestored(file: GuardedFile): void;
  /** Called when the node has no source of the file's content. */
  onLost(file: GuardedFile, problem: FileProblem): void;
}

interface Descriptor {
  file: DiskFile;
  readonly reopen: () => Promise<DiskFile>;
}

const keptFolder = 'kept';
const chunkBytes = 1024 * 1024;

export class GuardedFile {
  readonly path: string;
  /** Why the last restoration failed. Writes fail with it until one succeeds. */
  failure: DomainError | undefined;
  readonly #context: FileContext;
  readonly #descriptors = new Set<Descriptor>();
  /** The descriptor that is open only to keep the content. */
  #pin: Descriptor | undefined;
  #copy: Uint8Array | undefined;
  /** The file cannot be shorter, unless something else has truncated it. */
  #sizeMin = 0;
  /** The status with which the file was last known to be the right one. */
  #verified: FileStatus | undefined;
  #restoring: Promise<void> | undefined;
  #callsInFlight = 0;
  #onIdle: (() => void) | undefined;
  #isForgotten = false;
  /** Whether the path holds the copy of a restoration that failed in its last steps. */
  #hasOwnCopy = false;

  constructor(path: string, context: FileContext) {
    this.path = path;
    this.#context = context;
  }

  get isOpen(): boolean {
    return this.#descriptors.size > 0;
  }

  /** Keeps the content of a small file in memory, and a descriptor of any other. */
  async keep(content?: Uint8Array): Promise<void> {
    if (content !== undefined) this.#sizeMin = content.length;
    if (content !== undefined && content.length <= chunkBytes) this.#copy = new Uint8Array(content);
    if (this.#copy !== undefined || this.#pin !== undefined) return;
    const reopen = () => this.#context.disk.open(this.path, 'read');
    try {
      this.#pin = { file: await reopen(), reopen };
      this.#descriptors.add(this.#pin);
    } catch (error) {
      // The next check tries again.
      if (!isDomainError(error)) throw error;
    }
  }

  /** Windows cannot replace or remove an open file, and NFS would leave it behind under another name. */
  async unpin(): Promise<void> {
    const pin = this.#pin;
    if (pin === undefined) return;
    this.#pin = undefined;
    this.#descriptors.delete(pin);
    await pin.file.close();
  }

  /** Stops guarding the file. Its handles keep working. */
  forget(): Promise<void> {
    this.#isForgotten = true;
    this.failure = undefined;
    this.#context.written.delete(this);
    return this.unpin();
  }

  /** Whether a file that was just opened at this path is the one that is open already, if there is one. */
  async matches(opened: DiskFile): Promise<boolean> {
    const status = this.isOpen ? await opened.stat?.() : undefined;
    return status === undefined || this.#isOwn(status);
  }

  /** Returns the handle through which the node uses a file that it has opened at this path. */
  adopt(opened: DiskFile, mode: OpenMode, options: OpenOptions | undefined): DiskFile {
    const { path } = this;
    const { disk, exclusively } = this.#context;
    const reopen = () => disk.open(path, mode === 'read' ? mode : 'read-write', options);
    const descriptor = { file: opened, reopen };
    if (!this.isOpen) this.#verified = undefined;
    if (mode !== 'read') this.#copy = undefined;
    this.#descriptors.add(descriptor);
    return {
      path,
      writesAreDurable: opened.writesAreDurable ?? false,
      write: (buffers, position) => this.#call(() => this.#write(descriptor, buffers, position)),
      read: (position, length, into) => this.#call(() => descriptor.file.read(position, length, into)),
      sync: () => this.#call(() => this.#sync(descriptor)),
      size: () => exclusively(path, () => this.#size(descriptor)),
      truncate: (size) => exclusively(path, () => this.#truncate(descriptor, size)),
      close: () => exclusively(path, () => this.#close(descriptor)),
    };
  }

  /** Restores the file or reports its loss, if it has a problem. Rejects only if the file cannot be examined. */
  async check(): Promise<void> {
    if (this.#isForgotten) return;
    this.#context.directory.assertNotLost();
    this.#context.written.delete(this);
    const problem = await this.#problem();
    if (problem === undefined && this.failure === undefined) return;
    assert(this.#restoring === undefined, `two checks of ${this.path} overlap`);
    const { promise, resolve } = deferred<void>();
    this.#restoring = promise;
    try {
      await this.#resolveProblem();
    } finally {
      this.#restoring = undefined;
      resolve();
    }
  }

  async #call<Result>(call: () => Promise<Result>): Promise<Result> {
    while (this.#restoring !== undefined) await this.#restoring;
    this.#callsInFlight++;
    try {
      return await call();
    } finally {
      this.#callsInFlight--;
      if (this.#callsInFlight === 0) this.#onIdle?.();
    }
  }

  async #write({ file }: Descriptor, buffers: readonly Uint8Array[], position: number): Promise<void> {
    this.#context.directory.assertNotLost();
    if (this.failure !== undefined) throw this.failure;
    let end = position;
    for (const { length } of buffers) end += length;
    await file.write(buffers, position);
    if (end > position) this.#sizeMin = Math.max(this.#sizeMin, end);
    if (!this.#isForgotten) this.#context.written.add(this);
  }

  #sync({ file }: Descriptor): Promise<void> {
    this.#context.directory.assertNotLost();
    return file.sync();
  }

  async #size({ file }: Descriptor): Promise<number> {
    const size = await file.size();
    this.#sizeMin = Math.max(this.#sizeMin, size);
    return size;
  }

  async #truncate({ file }: Descriptor, size: number): Promise<void> {
    this.#context.directory.assertNotLost();
    try {
      await file.truncate(size);
    } finally {
      this.#sizeMin = Math.min(this.#sizeMin, size);
    }
  }

  async #close(descriptor: Descriptor): Promise<void> {
    if (!this.#descriptors.has(descriptor)) return;
    try {
      // The system frees a deleted file with its last descriptor.
      if (this.#descriptors.size === 1) await this.check();
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
    this.#descriptors.delete(descriptor);
    await descriptor.file.close();
  }

  async #problem(): Promise<FileProblem | undefined> {
    const sizeMin = this.#sizeMin;
    const status = await this.#context.disk.stat(this.path);
    if (status === undefined) return 'deleted';
    if (this.#copy !== undefined) return (await this.#equalsCopy(status, this.#copy)) ? undefined : 'replaced';
    const [open] = this.#descriptors;
    if (open !== undefined && !(await this.#isOwn(status))) return 'replaced';
    if (status.size >= sizeMin) return undefined;
    // A file system that caches attributes can report an old size for a path.
    return open !== undefined && (await open.file.size()) >= sizeMin ? undefined : 'truncated';
  }

  async #isOwn(status: FileStatus): Promise<boolean> {
    if (status.inode === this.#verified?.inode) return true;
    const [open] = this.#descriptors;
    this.#verified = await open?.file.stat?.();
    return this.#verified === undefined || isSameFile(status, this.#verified);
  }

  async #equalsCopy(status: FileStatus, copy: Uint8Array): Promise<boolean> {
    if (status.stamp === this.#verified?.stamp) return true;
    const bytes = status.size === copy.length ? await this.#context.disk.readFile(this.path) : undefined;
    const isEqual = bytes?.length === copy.length && bytes.every((byte, position) => byte === copy[position]);
    if (isEqual) this.#verified = status;
    return isEqual;
  }

  async #resolveProblem(): Promise<void> {
    const context = this.#context;
    if (this.#callsInFlight > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
    // A write during the first look changes the times by which a file with a renumbered inode is recognized.
    if (this.failure === undefined && (await this.#problem()) === undefined) return;
    await context.directory.assertInPlace('all');
    await context.settle();
    await context.directory.assertInPlace('all');
    const problem = (await this.#problem()) ?? (this.failure && 'deleted');
    if (problem === undefined) return;
    if (problem === 'truncated' || (this.#copy === undefined && !this.isOpen)) {
      this.failure = undefined;
      this.#sizeMin = 0;
      return context.onLost(this, problem);
    }
    try {
      await this.#restore();
      this.failure = undefined;
      context.onRestored(this, problem);
    } catch (cause) {
      if (!isDomainError(cause)) throw cause;
      const text = `${this.path} was ${problem}, and cannot be restored: ${cause.message}`;
      this.failure = new DomainError(cause.code, text, { cause });
      context.onUnrestored(this);
    }
  }

  async #restore(): Promise<void> {
    const { disk } = this.#context;
    const folder = parentOf(this.path);
    if (folder !== '') await disk.makeFolder(folder);
    if (this.#copy !== undefined) return disk.writeFileAtomic(this.path, this.#copy);
    const temporary = `${this.path}.restoring`;
    try {
      await this.#copyTo(temporary);
      if (!this.#hasOwnCopy) await this.#setIntruderAside();
      await disk.rename(temporary, this.path);
      this.#hasOwnCopy = true;
    } finally {
      await disk.remove(temporary);
    }
    await disk.syncFolder(folder);
    await this.#reopenAll();
    this.#hasOwnCopy = false;
  }

  async #copyTo(path: string): Promise<void> {
    const { disk } = this.#context;
    const [source] = this.#descriptors;
    assert(source !== undefined && this.#callsInFlight === 0, `${this.path} must be open and idle to be copied`);
    const size = await source.file.size();
    if ((await disk.freeBytes()) < size + chunkBytes)
      throw new DomainError('DISK_FULL', `the disk has no space for a copy of ${size} bytes`);
    const target = await disk.open(path, 'create');
    try {
      await target.truncate(0);
      for (let at = 0; at < size; at += chunkBytes) await target.write([await source.file.read(at, chunkBytes)], at);
      await target.sync();
    } finally {
      await target.close();
    }
  }

  async #setIntruderAside(): Promise<void> {
    const { disk } = this.#context;
    const status = await disk.stat(this.path);
    if (status === undefined || status.size === 0) return;
    await disk.makeFolder(keptFolder);
    await disk.rename(this.path, `${keptFolder}/${this.path.replaceAll('/', '.')}.${status.inode}.replaced`);
    await disk.syncFolder(keptFolder);
  }

  /** Either all descriptors move to the new file or none does. */
  async #reopenAll(): Promise<void> {
    const spare = new Map<Descriptor, DiskFile>();
    try {
      for (const descriptor of this.#descriptors) spare.set(descriptor, await descriptor.reopen());
      for (const [descriptor, file] of spare) {
        spare.set(descriptor, descriptor.file);
        descriptor.file = file;
      }
      this.#verified = undefined;
    } finally {
      await Promise.allSettled([...spare.values()].map((file) => file.close()));
    }
  }
}

export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}
