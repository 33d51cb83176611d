/**
 * An in-memory Disk that can lose power, fill up and fail. It tracks written and synced state separately, for both file
 * contents and directory entries. In `afterPowerLoss`, the caller chooses whether each unsynced piece survives: 512
 * bytes of a write, a size change, or a created, renamed or removed name. It behaves as badly as the port allows, and
 * never worse.
 *
 * It is deterministic, with no clock or randomness of its own. Each call to the port consists of one or more
 * operations, which `intercept` sees.
 */
import { type Disk, DomainError, type FileStatus, type OpenMode, type OpenOptions } from '@fleetmq/shared';
import { type Admission, type DiskOperation, MemoryFile } from './memory-file.ts';
import { Inode, type Survives } from './memory-inode.ts';

export type { DiskOperation, OperationKind } from './memory-file.ts';
export type { Survives } from './memory-inode.ts';

/** A failure injected into an operation. */
export interface DiskFault {
  readonly error: DomainError;
  /** The number of bytes that a write stores before it fails. Default 0. Other failed operations have no effect. */
  readonly writtenBytes?: number;
}

export interface MemoryDiskOptions {
  /** The total capacity for all files. A write that exceeds it is cut short with DISK_FULL. Default: no limit. */
  readonly capacityBytes?: number;
  /** Whether the disk supports files whose writes are synchronous. Default false. */
  readonly hasDurableWrites?: boolean;
  /** Called before each operation, and may make it fail. */
  readonly intercept?: (operation: DiskOperation) => DiskFault | undefined;
}

const temporarySuffix = '~';

/** A directory change that moves a file from `source` to `target`. A creation or removal has only one of them. */
interface NameChange {
  readonly folder: string;
  readonly source: string | undefined;
  readonly target: string | undefined;
  readonly inode: Inode;
}

export class MemoryDisk implements Disk {
  readonly #options: MemoryDiskOptions;
  /** Overrides the option of the same name, so that a test can start injecting faults later. */
  intercept: MemoryDiskOptions['intercept'];
  capacityBytes: number;
  readonly hasDurableWrites: boolean;
  readonly #names = new Map<string, Inode>();
  readonly #durableNames = new Map<string, Inode>();
  #nameChanges: NameChange[] = [];
  readonly #folders = new Set<string>();
  #isOff = false;

  constructor(options: MemoryDiskOptions = {}) {
    this.#options = options;
    this.intercept = options.intercept;
    this.hasDurableWrites = options.hasDurableWrites ?? false;
    this.capacityBytes = options.capacityBytes ?? Number.POSITIVE_INFINITY;
  }

  /** From now on every call fails and changes nothing. */
  powerOff(): void {
    this.#isOff = true;
  }

  /** Powers this disk off and returns the disk as it is found after the restart. */
  afterPowerLoss(survives: Survives): MemoryDisk {
    this.powerOff();
    const next = new MemoryDisk(this.#options);
    next.intercept = undefined;
    for (const folder of this.#folders) next.#folders.add(folder);
    const names = new Map(this.#durableNames);
    for (const change of this.#nameChanges) {
      if (survives({ path: change.target ?? change.source ?? '', what: 'name' })) applyName(names, change);
    }
    const survivors = new Map<Inode, Inode>();
    for (const [path, inode] of names) {
      const survivor = survivors.get(inode) ?? inode.survivor(path, survives);
      survivors.set(inode, survivor);
      next.#names.set(path, survivor);
      next.#durableNames.set(path, survivor);
    }
    return next;
  }

  /**
   * Returns the disk as the next process finds it after this one is killed. All writes are visible, but the unsynced
   * ones are still not durable.
   */
  afterKill(): MemoryDisk {
    this.powerOff();
    const next = new MemoryDisk(this.#options);
    next.intercept = undefined;
    for (const folder of this.#folders) next.#folders.add(folder);
    for (const [path, inode] of this.#names) next.#names.set(path, inode);
    for (const [path, inode] of this.#durableNames) next.#durableNames.set(path, inode);
    next.#nameChanges = [...this.#nameChanges];
    return next;
  }

  /** Returns a fully durable copy of what readers see now, for tests that corrupt files. */
  clone(): MemoryDisk {
    const copy = new MemoryDisk(this.#options);
    for (const folder of this.#folders) copy.#folders.add(folder);
    for (const [path, inode] of this.#names) copy.put(path, inode.content.slice());
    return copy;
  }

  /** Stores a durable file, bypassing fault injection. */
  put(path: string, bytes: Uint8Array): void {
    const inode = new Inode();
    inode.content = bytes;
    inode.durable = bytes;
    this.#names.set(path, inode);
    this.#durableNames.set(path, inode);
  }

  /** Returns a file's content as readers see it, bypassing fault injection. */
  peek(path: string): Uint8Array | undefined {
    return this.#names.get(path)?.content;
  }

  /** Describes a file, bypassing fault injection. */
  statusOf(path: string): FileStatus | undefined {
    return this.#names.get(path)?.status;
  }

  /** Returns what would remain of a file if a power failure lost everything unsynced, bypassing fault injection. */
  peekDurable(path: string): Uint8Array | undefined {
    return this.#durableNames.get(path)?.durable;
  }

  /**
   * Simulates bit rot by applying `change` to both the durable and the visible content of a file, which open files see
   * too. `change` is called once for each, and must not modify its argument.
   */
  damage(path: string, change: (bytes: Uint8Array) => Uint8Array): void {
    this.#names.get(path)?.damage(change);
  }

  /** Simulates a failed sync on Linux: the unsynced data now counts as written, but a power failure loses it. */
  giveUpUnsynced(path: string): void {
    this.#names.get(path)?.giveUpUnsynced();
  }

  /** Removes a file as if it had never existed. */
  lose(path: string): void {
    this.#names.delete(path);
    this.#durableNames.delete(path);
    this.#nameChanges = this.#nameChanges.filter(({ target }) => target !== path);
  }

  /** Returns the paths of all files, sorted. */
  paths(): string[] {
    return [...this.#names.keys()].sort();
  }

  async open(path: string, mode: OpenMode, { durableWrites = false }: OpenOptions = {}): Promise<MemoryFile> {
    this.#begin({ kind: 'open', path, bytes: 0 });
    let inode = this.#names.get(path);
    if (inode === undefined) {
      if (mode !== 'create')
        throw new DomainError('STORAGE_FAILED', `${path} does not exist`, { cause: { code: 'ENOENT' } });
      inode = new Inode();
      this.#rename({ folder: folderOf(path), source: undefined, target: path, inode });
    }
    return new MemoryFile(this, path, inode, durableWrites && this.hasDurableWrites);
  }

  async list(folder: string): Promise<readonly string[]> {
    this.#begin({ kind: 'read', path: folder, bytes: 0 });
    const children = new Set<string>();
    for (const path of [...this.#names.keys(), ...this.#folders]) {
      const child = childOf(folder, path);
      if (child !== undefined && !child.endsWith(temporarySuffix)) children.add(child);
    }
    return [...children].sort();
  }

  async readFile(path: string): Promise<Uint8Array | undefined> {
    this.#begin({ kind: 'read', path, bytes: 0 });
    return this.#names.get(path)?.content.slice();
  }

  async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const temporary = `${path}${temporarySuffix}`;
    const file = await this.open(temporary, 'create');
    await file.truncate(0);
    await file.write([bytes], 0);
    await file.sync();
    await file.close();
    await this.rename(temporary, path);
    await this.syncFolder(folderOf(path));
  }

  async makeFolder(path: string): Promise<void> {
    this.#begin({ kind: 'open', path, bytes: 0 });
    const steps = path.split('/');
    for (let i = 1; i <= steps.length; i++) this.#folders.add(steps.slice(0, i).join('/'));
  }

  async rename(source: string, target: string): Promise<void> {
    this.#begin({ kind: 'rename', path: source, bytes: 0 });
    if (this.#folders.has(source) || [...this.#names.keys()].some((path) => path.startsWith(`${source}/`))) {
      this.#renameFolder(source, target);
      return;
    }
    const inode = this.#names.get(source);
    if (inode === undefined) throw new DomainError('STORAGE_FAILED', `${source} does not exist`);
    this.#rename({ folder: folderOf(target), source, target, inode });
  }

  async remove(path: string): Promise<void> {
    this.#begin({ kind: 'remove', path, bytes: 0 });
    for (const [name, inode] of [...this.#names]) {
      if (name !== path && !name.startsWith(`${path}/`)) continue;
      this.#rename({ folder: folderOf(name), source: name, target: undefined, inode });
    }
    for (const folder of [...this.#folders]) {
      if (folder === path || folder.startsWith(`${path}/`)) this.#folders.delete(folder);
    }
  }

  async syncFolder(path: string): Promise<void> {
    this.#begin({ kind: 'sync-folder', path, bytes: 0 });
    for (const change of this.#nameChanges) if (change.folder === path) applyName(this.#durableNames, change);
    this.#nameChanges = this.#nameChanges.filter((change) => change.folder !== path);
  }

  async freeBytes(): Promise<number> {
    return Math.max(0, this.capacityBytes - this.#usedBytes());
  }

  /**
   * Applies injected faults and the capacity limit to a file's operation. Returns how many bytes of a write succeed,
   * and the error that ends it.
   */
  admit(operation: DiskOperation, growth: number): Admission {
    if (this.#isOff) throw powerIsOff();
    const fault = this.intercept?.(operation);
    if (fault !== undefined) return { bytes: Math.min(fault.writtenBytes ?? 0, operation.bytes), error: fault.error };
    const isBounded = growth > 0 && this.capacityBytes !== Number.POSITIVE_INFINITY;
    const missing = isBounded ? growth - (this.capacityBytes - this.#usedBytes()) : 0;
    if (missing <= 0) return { bytes: operation.bytes, error: undefined };
    const error = new DomainError('DISK_FULL', `no space for ${missing} of ${operation.bytes} bytes`);
    return { bytes: Math.max(0, operation.bytes - missing), error };
  }

  #begin(operation: DiskOperation): void {
    const { error } = this.admit(operation, 0);
    if (error !== undefined) throw error;
  }

  /**
   * Renames a directory and its contents, which is durable immediately. Even on a disk where it is not, a new directory
   * with the old name would still be a different directory.
   */
  #renameFolder(source: string, target: string): void {
    const moved = <Path extends string | undefined>(path: Path): Path =>
      path === source || path?.startsWith(`${source}/`) ? (`${target}${path.slice(source.length)}` as Path) : path;
    for (const names of [this.#names, this.#durableNames]) {
      const entries = [...names];
      names.clear();
      for (const [path, inode] of entries) names.set(moved(path), inode);
    }
    const folders = [...this.#folders];
    this.#folders.clear();
    for (const folder of folders) this.#folders.add(moved(folder));
    this.#nameChanges = this.#nameChanges.map((change) => ({
      ...change,
      folder: moved(change.folder),
      source: moved(change.source),
      target: moved(change.target),
    }));
  }

  #rename(change: NameChange): void {
    applyName(this.#names, change);
    this.#nameChanges.push(change);
  }

  #usedBytes(): number {
    let total = 0;
    for (const inode of new Set(this.#names.values())) total += inode.content.length;
    return total;
  }
}

function powerIsOff(): DomainError {
  return new DomainError('STORAGE_FAILED', 'the power is off');
}

function applyName(names: Map<string, Inode>, change: NameChange): void {
  if (change.source !== undefined) names.delete(change.source);
  if (change.target !== undefined) names.set(change.target, change.inode);
}

function folderOf(path: string): string {
  return path.includes('/') ? path.slice(0, path.lastIndexOf('/')) : '';
}

function childOf(folder: string, path: string): string | undefined {
  const prefix = folder === '' ? '' : `${folder}/`;
  return path.startsWith(prefix) && path !== folder ? path.slice(prefix.length).split('/')[0] : undefined;
}
