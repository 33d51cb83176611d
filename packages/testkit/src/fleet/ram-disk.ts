/**
 * An in-memory Disk, for clusters that leave nothing behind. A restarted node finds everything that it wrote, as after
 * a process exit; power loss is not modeled. An open file survives being unlinked, as it does on a real disk.
 *
 * Disks share a `RamSpace`, which limits the total size of their files. A write beyond it fails with DISK_FULL and
 * writes nothing.
 */
import { type Disk, type DiskFile, DomainError, type OpenMode } from '@fleetmq/shared';
import { checkedFolder, checkedPath } from '@fleetmq/shared/node';
import { RamFile } from './ram-file.ts';

export class RamSpace {
  readonly bytesMax: number;
  #usedBytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get freeBytes(): number {
    return this.bytesMax - this.#usedBytes;
  }

  /** Throws DISK_FULL and reserves nothing if the bytes do not fit. A negative number releases space. */
  take(bytes: number, path: string): void {
    if (bytes > this.freeBytes) {
      const text =
        `no space to write ${bytes} bytes to ${path}: ${this.#usedBytes} of ` +
        `${this.bytesMax} bytes of in-memory storage are in use`;
      throw new DomainError('DISK_FULL', text);
    }
    this.#usedBytes += bytes;
  }
}

/** A file and its references, which are its name and its open handles. Its space is released with the last one. */
class Inode {
  readonly #space: RamSpace;
  readonly file = new RamFile();
  #holders = 1;

  constructor(space: RamSpace) {
    this.#space = space;
  }

  hold(): void {
    this.#holders++;
  }

  letGo(): void {
    if (--this.#holders === 0) this.#space.take(-this.file.size, '');
  }

  resize(size: number, path: string): void {
    this.#space.take(size - this.file.size, path);
    this.file.resize(size);
  }
}

type Folder = Map<string, Inode | Folder>;

export class RamDisk implements Disk {
  readonly #space: RamSpace;
  readonly #root: Folder = new Map();

  constructor(space: RamSpace) {
    this.#space = space;
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const { folder, name } = this.#place(path);
    let found = folder.get(name);
    if (found instanceof Map) throw failed(`${path} is a directory`);
    if (found === undefined) {
      if (mode !== 'create') throw failed(`${path} does not exist`);
      found = new Inode(this.#space);
      folder.set(name, found);
    }
    return new OpenFile(path, found, mode !== 'read');
  }

  async list(folder: string): Promise<readonly string[]> {
    return [...(this.#folder(checkedFolder(folder))?.keys() ?? [])].sort();
  }

  async readFile(path: string): Promise<Uint8Array | undefined> {
    const found = this.#find(checkedPath(path));
    if (!(found instanceof Inode)) return undefined;
    const bytes = new Uint8Array(found.file.size);
    found.file.read(0, bytes);
    return bytes;
  }

  async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const { folder, name } = this.#place(path);
    const inode = new Inode(this.#space);
    inode.resize(bytes.length, path);
    inode.file.write(bytes, 0);
    this.#put(folder, name, inode);
  }

  async makeFolder(path: string): Promise<void> {
    let folder = this.#root;
    for (const name of checkedPath(path).split('/')) {
      const next = folder.get(name) ?? new Map();
      if (next instanceof Inode) throw failed(`a component of ${path} is not a directory`);
      folder.set(name, next);
      folder = next;
    }
  }

  async rename(source: string, target: string): Promise<void> {
    const from = this.#place(source);
    const to = this.#place(target);
    const moved = from.folder.get(from.name);
    if (moved === undefined) throw failed(`${source} does not exist`);
    from.folder.delete(from.name);
    this.#put(to.folder, to.name, moved);
  }

  async remove(path: string): Promise<void> {
    const steps = checkedPath(path).split('/');
    const name = steps.pop() as string;
    const folder = this.#folder(steps.join('/'));
    release(folder?.get(name));
    folder?.delete(name);
  }

  /** The next incarnation sees everything that was written. */
  async syncFolder(path: string): Promise<void> {
    if (this.#folder(checkedFolder(path)) === undefined) throw failed(`directory ${path} does not exist`);
  }

  async freeBytes(): Promise<number> {
    return this.#space.freeBytes;
  }

  /** Releases all of the disk's space. */
  clear(): void {
    release(this.#root);
    this.#root.clear();
  }

  #put(folder: Folder, name: string, found: Inode | Folder): void {
    release(folder.get(name));
    folder.set(name, found);
  }

  #find(path: string): Inode | Folder | undefined {
    let found: Inode | Folder | undefined = this.#root;
    if (path === '') return found;
    for (const name of path.split('/')) found = found instanceof Map ? found.get(name) : undefined;
    return found;
  }

  #folder(path: string): Folder | undefined {
    const found = this.#find(path);
    return found instanceof Map ? found : undefined;
  }

  /** Locates a path's directory entry, whether or not it exists. */
  #place(path: string): { readonly folder: Folder; readonly name: string } {
    const steps = checkedPath(path).split('/');
    const name = steps.pop() as string;
    const folder = this.#folder(steps.join('/'));
    if (folder === undefined) throw failed(`the directory of ${path} does not exist`);
    return { folder, name };
  }
}

/** Writes to memory need no sync. */
class OpenFile implements DiskFile {
  readonly path: string;
  readonly writesAreDurable = true;
  readonly #inode: Inode;
  readonly #isWritable: boolean;
  #isClosed = false;

  constructor(path: string, inode: Inode, isWritable: boolean) {
    this.path = path;
    this.#inode = inode;
    this.#isWritable = isWritable;
    inode.hold();
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    const { file } = this.#open('write');
    const length = buffers.reduce((total, bytes) => total + bytes.length, 0);
    if (length === 0) return;
    this.#inode.resize(Math.max(file.size, position + length), this.path);
    let at = position;
    for (const bytes of buffers) {
      file.write(bytes, at);
      at += bytes.length;
    }
  }

  async read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    const { file } = this.#open('read');
    const target = into?.subarray(0, length) ?? new Uint8Array(Math.max(0, Math.min(length, file.size - position)));
    return target.subarray(0, file.read(position, target));
  }

  async sync(): Promise<void> {
    this.#open('sync');
  }

  async truncate(size: number): Promise<void> {
    this.#open('write').resize(size, this.path);
  }

  async size(): Promise<number> {
    return this.#open('measure').file.size;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#inode.letGo();
  }

  #open(operation: string): Inode {
    if (this.#isClosed) throw failed(`cannot ${operation} ${this.path}: the file is closed`);
    if (operation === 'write' && !this.#isWritable) throw failed(`${this.path} is open read-only`);
    return this.#inode;
  }
}

function release(found: Inode | Folder | undefined): void {
  if (found instanceof Inode) found.letGo();
  else for (const each of found?.values() ?? []) release(each);
}

function failed(text: string): DomainError {
  return new DomainError('STORAGE_FAILED', text);
}
