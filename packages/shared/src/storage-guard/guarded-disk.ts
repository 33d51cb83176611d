/**
 * A disk that knows which files the node relies on, because it sees the node read, write, rename and remove them. A change
 * that did not pass through it is therefore someone else's, and the node's own changes can never raise an alarm.
 *
 * It looks at the data directory before each call that takes a path, so it never writes into a directory that has taken
 * the place of the node's. The node must remove or rename a directory with guarded files directly, not through its parent.
 */

import { Semaphore } from '../async/semaphore.ts';
import type { Disk, DiskFile, OpenMode, OpenOptions } from '../ports/ports.ts';
import { type FileContext, GuardedFile, parentOf } from './guarded-file.ts';

/**
 * A `kept` file can always be restored, because its content stays in memory or behind a descriptor. A `watched` file can be
 * restored only while the node has it open. Other files are derived, temporary or the operator's, and are not guarded.
 */
export type FileRole = 'kept' | 'watched' | undefined;

/** A path that has a guarded file, or a job that may find one. */
interface Slot {
  readonly jobs: Semaphore;
  jobCount: number;
  file: GuardedFile | undefined;
}

export class GuardedDisk implements Disk {
  readonly freeBytes: Disk['freeBytes'];
  readonly #context: FileContext;
  readonly #roleOf: (path: string) => FileRole;
  /** Keyed by directory and then by path. No inner map is empty. */
  readonly #slots = new Map<string, Map<string, Slot>>();

  constructor(context: Omit<FileContext, 'exclusively'>, roleOf: (path: string) => FileRole) {
    this.#context = { ...context, exclusively: (path, job) => this.#exclusively(path, job) };
    this.#roleOf = roleOf;
    this.freeBytes = () => context.disk.freeBytes();
  }

  folders(): string[] {
    return [...this.#slots.keys()];
  }

  files(): GuardedFile[] {
    return this.folders().flatMap((folder) => this.filesIn(folder));
  }

  filesIn(folder: string): GuardedFile[] {
    return [...(this.#slots.get(folder)?.values() ?? [])].flatMap(({ file }) => file ?? []);
  }

  /** Whether a call is using the path, in which case a check would have to wait. */
  isBusy({ path }: GuardedFile): boolean {
    return (this.#slotAt(path)?.jobCount ?? 0) > 0;
  }

  check(file: GuardedFile): Promise<void> {
    return this.#exclusively(file.path, async (slot) => {
      await file.check();
      if (slot.file === file && file.failure === undefined && this.#roleOf(file.path) === 'kept') await file.keep();
    });
  }

  /** Stops guarding a file that no longer exists. Call it only during that file's check. */
  drop(file: GuardedFile): void {
    const slot = this.#slotAt(file.path);
    if (slot?.file === file) void this.#forget(slot);
  }

  async forgetFolder(folder: string): Promise<void> {
    for (const { path } of this.filesIn(folder)) await this.#exclusively(path, (slot) => this.#forget(slot));
  }

  open(path: string, mode: OpenMode, options?: OpenOptions): Promise<DiskFile> {
    const { disk } = this.#context;
    const folder = parentOf(path);
    if (this.#roleOf(path) === undefined) return this.#inFolder(folder, () => disk.open(path, mode, options));
    return this.#inFolder(folder, () => this.#exclusively(path, (slot) => this.#open(slot, path, mode, options)));
  }

  /** A file that waits for its restoration is listed, or the journal would discard the writes that it still holds for it. */
  async list(folder: string): Promise<readonly string[]> {
    const names = await this.#inFolder(folder, () => this.#context.disk.list(folder));
    const open = this.filesIn(folder).filter(({ isOpen }) => isOpen);
    return [...new Set([...names, ...open.map(({ path }) => path.slice(path.lastIndexOf('/') + 1))])].sort();
  }

  readFile(path: string): Promise<Uint8Array | undefined> {
    const { disk } = this.#context;
    if (this.#roleOf(path) === undefined) return this.#inFolder(parentOf(path), () => disk.readFile(path));
    const read = async (slot: Slot): Promise<Uint8Array | undefined> => {
      await slot.file?.check();
      const bytes = await disk.readFile(path);
      if (bytes !== undefined && slot.file === undefined) await this.#guard(slot, path, bytes);
      return bytes;
    };
    return this.#inFolder(parentOf(path), () => this.#exclusively(path, read));
  }

  writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const replace = async (slot: Slot): Promise<void> => {
      await this.#changing(slot, () => this.#context.disk.writeFileAtomic(path, bytes));
      if (this.#roleOf(path) !== undefined) await this.#guard(slot, path, bytes);
    };
    return this.#inFolder(parentOf(path), () => this.#exclusively(path, replace));
  }

  makeFolder(path: string): Promise<void> {
    return this.#inFolder(path, () => this.#context.disk.makeFolder(path));
  }

  /** The target is guarded from when it is next opened or read. */
  rename(source: string, target: string): Promise<void> {
    const rename = (): Promise<void> => this.#context.disk.rename(source, target);
    return this.#inFolder(parentOf(source), async () => {
      await this.forgetFolder(source);
      await this.#change(source, () => this.#change(target, rename));
    });
  }

  remove(path: string): Promise<void> {
    return this.#inFolder(parentOf(path), async () => {
      await this.forgetFolder(path);
      await this.#change(path, () => this.#context.disk.remove(path));
    });
  }

  syncFolder(path: string): Promise<void> {
    return this.#inFolder(path, () => this.#context.disk.syncFolder(path));
  }

  async #open(slot: Slot, path: string, mode: OpenMode, options: OpenOptions | undefined): Promise<DiskFile> {
    const { disk } = this.#context;
    // Creating a file would hide that it was deleted.
    if (mode === 'create') await slot.file?.check();
    if (slot.file?.failure !== undefined) throw slot.file.failure;
    let opened = await disk.open(path, mode, options);
    if ((await slot.file?.matches(opened).catch(() => false)) === false) {
      await opened.close();
      await slot.file?.check();
      if (slot.file?.failure !== undefined) throw slot.file.failure;
      opened = await disk.open(path, mode, options);
    }
    slot.file ??= new GuardedFile(path, this.#context);
    const handle = slot.file.adopt(opened, mode, options);
    if (this.#roleOf(path) === 'kept') await slot.file.keep();
    return handle;
  }

  async #guard(slot: Slot, path: string, content: Uint8Array): Promise<void> {
    slot.file = new GuardedFile(path, this.#context);
    if (this.#roleOf(path) === 'kept') await slot.file.keep(content);
  }

  #change(path: string, change: () => Promise<void>): Promise<void> {
    return this.#exclusively(path, (slot) => this.#changing(slot, change));
  }

  /** After most failures the file may have changed, so what was known about it is dropped then too. */
  async #changing(slot: Slot, change: () => Promise<void>): Promise<void> {
    await slot.file?.unpin();
    try {
      await change();
    } catch (error) {
      if (!isNotFound(error)) await this.#forget(slot);
      throw error;
    }
    await this.#forget(slot);
  }

  async #forget(slot: Slot): Promise<void> {
    const { file } = slot;
    slot.file = undefined;
    await file?.forget();
  }

  /** Runs a call on a path in this directory. If it finds a file or the directory missing, it runs again after their checks. */
  async #inFolder<Result>(folder: string, call: () => Promise<Result>): Promise<Result> {
    const { directory } = this.#context;
    await directory.assertInPlace('lock');
    try {
      return await call();
    } catch (error) {
      if (!isNotFound(error)) throw error;
      await directory.assertInPlace('all');
      const files = this.filesIn(folder);
      if (files.length === 0) throw error;
      for (const file of files) await this.check(file);
      return call();
    }
  }

  async #exclusively<Result>(path: string, job: (slot: Slot) => Promise<Result>): Promise<Result> {
    const folder = parentOf(path);
    const slots = this.#slots.get(folder) ?? new Map<string, Slot>();
    const slot = slots.get(path) ?? { jobs: new Semaphore(1), jobCount: 0, file: undefined };
    this.#slots.set(folder, slots.set(path, slot));
    slot.jobCount++;
    try {
      return await slot.jobs.run(() => job(slot));
    } finally {
      slot.jobCount--;
      if (slot.jobCount === 0 && slot.file === undefined) slots.delete(path);
      if (slots.size === 0) this.#slots.delete(folder);
    }
  }

  #slotAt(path: string): Slot | undefined {
    return this.#slots.get(parentOf(path))?.get(path);
  }
}

function isNotFound(error: unknown): boolean {
  return (error as { readonly cause?: { readonly code?: unknown } }).cause?.code === 'ENOENT';
}
