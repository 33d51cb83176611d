/**
 * Implements the Disk port on `node:fs`, under a root directory that only this process uses (see data-folder.ts). Every path
 * is checked first: it must be relative, contain no `..` and not end in a symbolic link. Directories are created with mode 0700
 * and files with 0600. A new or renamed entry survives a power failure only after its directory is synced, so `makeFolder` and
 * `writeFileAtomic` end with that fsync.
 * At the open-file limit, an open waits for another file to close, as most soon do, before it fails with LIMIT_EXCEEDED.
 * Names that end in `~` are the temporary files of atomic writes, which `list` hides. A crash leaves at most one per file, and
 * the next write of that file replaces it.
 */
import { constants, promises as fs, open } from 'node:fs';
import { dirname, resolve as resolvePath } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  assert,
  type Disk,
  type DiskFile,
  DomainError,
  type FileStatus,
  type OpenMode,
  type OpenOptions,
} from '@fleetmq/shared';
import { diskError, errnoOf, isOutOfFiles } from './disk-errors.ts';
import { checkedFolder, checkedPath } from './disk-path.ts';
import { diskSpaceOf } from './disk-space.ts';
import { NodeFile, statusOf } from './node-file.ts';
import { renameWhenClosed } from './rename.ts';

export interface NodeDiskOptions {
  /** The longest single read, and the largest file for `readFile`. Default 256 MiB. */
  readonly readBytesMax?: number;
}

const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;
// Windows has neither flag and cannot sync a directory, so it suits development but not durable storage.
const NO_FOLLOW = constants.O_NOFOLLOW ?? 0;
const ONLY_FOLDER = constants.O_DIRECTORY ?? 0;
// macOS has O_DSYNC too, but it leaves the data in the drive's cache, which Node's fdatasync flushes.
const DURABLE_WRITES = process.platform === 'linux' ? constants.O_DSYNC : 0;
const foldersSync = process.platform !== 'win32';
/** Windows may keep the name of a removed file until its last reader closes it, and the directory is not empty until then. */
const removeRetries = process.platform === 'win32' ? 5 : 0;
/** The retry count and interval for an open that hits the open file limit. */
const openRetries = 10;
const openRetryMs = 50;
/** NFS reports ESTALE for a path whose directory was deleted on the server. */
const nothingThere = new Set(['ENOENT', 'ENOTDIR', 'ELOOP', 'ESTALE']);

const openFlags: Record<OpenMode, number> = {
  read: constants.O_RDONLY | NO_FOLLOW,
  'read-write': constants.O_RDWR | NO_FOLLOW,
  create: constants.O_RDWR | constants.O_CREAT | NO_FOLLOW,
};

/** Opens the tree below `root`, creating the directory if necessary. */
export async function openNodeDisk(root: string, options: NodeDiskOptions = {}): Promise<Disk> {
  const readBytesMax = options.readBytesMax ?? 256 * 1024 * 1024;
  assert(readBytesMax > 0, `readBytesMax is above 0, not ${readBytesMax}`);
  try {
    const made = await fs.mkdir(root, { recursive: true, mode: FOLDER_MODE }).catch(throwRealCause);
    const folder = await fs.realpath(root);
    if (made !== undefined) await syncNewFolders(folder, await fs.realpath(made));
    return new NodeDisk(folder, resolvePath(root), readBytesMax);
  } catch (error) {
    throw diskError('open', root, error);
  }
}

/** A recursive `mkdir` reports ENOENT for a read-only or full file system. A plain one of the same path names the cause. */
async function throwRealCause(error: NodeJS.ErrnoException): Promise<never> {
  const target = await fs.readlink(error.path ?? '').catch(() => undefined);
  if (target !== undefined) error.message += `, which is a link to ${target}: that directory must exist`;
  else if (error.code === 'ENOENT' && error.path !== undefined) await fs.mkdir(error.path, FOLDER_MODE);
  throw error;
}

/** Makes new directories durable by syncing each one's parent, from `last` up to `first`. */
async function syncNewFolders(last: string, first: string): Promise<void> {
  for (let folder = last; folder.length >= first.length; folder = dirname(folder)) await syncAbsolute(dirname(folder));
}

async function syncAbsolute(folder: string): Promise<void> {
  const handle = await openFolder(folder);
  try {
    await handle?.sync();
  } finally {
    await handle?.close();
  }
}

/** Opens a directory for syncing. Returns undefined on platforms that cannot sync one. */
async function openFolder(folder: string): Promise<fs.FileHandle | undefined> {
  if (!foldersSync) return undefined;
  return whenAllowed(() => fs.open(folder, constants.O_RDONLY | ONLY_FOLDER | NO_FOLLOW));
}

async function whenAllowed<Opened>(open: () => Promise<Opened>): Promise<Opened> {
  for (let left = openRetries; ; left--) {
    try {
      return await open();
    } catch (error) {
      if (left === 0 || !isOutOfFiles(error)) throw error;
      await sleep(openRetryMs);
    }
  }
}

class NodeDisk implements Disk {
  readonly #root: string;
  /** The root as it was configured, which may lead through symbolic links. */
  readonly #givenRoot: string;
  readonly #readBytesMax: number;
  /** The latest pending replacement of each file, which serializes replacements of the same file. */
  readonly #replacing = new Map<string, Promise<void>>();

  constructor(root: string, givenRoot: string, readBytesMax: number) {
    this.#root = root;
    this.#givenRoot = givenRoot;
    this.#readBytesMax = readBytesMax;
  }

  async open(path: string, mode: OpenMode, { durableWrites = false }: OpenOptions = {}): Promise<DiskFile> {
    const flags = openFlags[mode] | (durableWrites ? DURABLE_WRITES : 0);
    return this.#openFile(path, checkedPath(path), flags);
  }

  async list(folder: string): Promise<readonly string[]> {
    try {
      const names = await fs.readdir(this.#absolute(checkedFolder(folder)));
      return names.filter((name) => !name.endsWith('~')).sort();
    } catch (error) {
      if (errnoOf(error) === 'ENOENT') return [];
      throw diskError('list', folder, error);
    }
  }

  async readFile(path: string): Promise<Uint8Array | undefined> {
    let file: DiskFile;
    try {
      file = await this.open(path, 'read');
    } catch (error) {
      if (error instanceof DomainError && errnoOf(error.cause) === 'ENOENT') return undefined;
      throw error;
    }
    try {
      return await file.read(0, await file.size());
    } finally {
      await file.close();
    }
  }

  writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const before = this.#replacing.get(path) ?? Promise.resolve();
    // Run even if the previous replacement failed, since its own caller gets that error.
    const replacement = before.then(
      () => this.#replace(path, bytes),
      () => this.#replace(path, bytes),
    );
    this.#replacing.set(path, replacement);
    const forget = (): void => {
      if (this.#replacing.get(path) === replacement) this.#replacing.delete(path);
    };
    replacement.then(forget, forget);
    return replacement;
  }

  async makeFolder(path: string): Promise<void> {
    const steps = checkedFolder(path).split('/');
    for (let depth = 1; depth <= steps.length; depth++) {
      const folder = steps.slice(0, depth).join('/');
      try {
        await fs.mkdir(this.#absolute(folder), { mode: FOLDER_MODE });
      } catch (error) {
        if (errnoOf(error) !== 'EEXIST') throw diskError('make folder', folder, error);
      }
      // Sync even if the directory existed, because the process that created it may have crashed before syncing.
      await this.syncFolder(steps.slice(0, depth - 1).join('/'));
    }
    await this.syncFolder(path);
  }

  async rename(source: string, target: string): Promise<void> {
    const [from, to] = [checkedPath(source), checkedPath(target)];
    try {
      await renameWhenClosed(this.#absolute(from), this.#absolute(to));
    } catch (error) {
      throw diskError(`rename to ${target}`, source, error);
    }
  }

  async remove(path: string): Promise<void> {
    const checked = checkedPath(path);
    try {
      await fs.rm(this.#absolute(checked), { recursive: true, force: true, maxRetries: removeRetries });
    } catch (error) {
      throw diskError('remove', path, error);
    }
  }

  async syncFolder(path: string): Promise<void> {
    const folder = checkedFolder(path);
    try {
      await syncAbsolute(this.#absolute(folder));
    } catch (error) {
      throw diskError('sync folder', path, error);
    }
  }

  async freeBytes(): Promise<number> {
    try {
      return diskSpaceOf(await fs.statfs(this.#root)).freeBytes;
    } catch (error) {
      throw diskError('measure', '', error);
    }
  }

  async stat(path: string): Promise<FileStatus | undefined> {
    const absolute = this.#absolute(checkedFolder(path));
    try {
      if (path === '' && (await this.#isReplaced())) return undefined;
      return statusOf(await fs.lstat(absolute, { bigint: true }));
    } catch (error) {
      if (nothingThere.has(errnoOf(error) ?? '')) return undefined;
      throw diskError('stat', path, error);
    }
  }

  /**
   * Whether the configured path now leads to another directory, which the next start would take for this one. A path that leads
   * nowhere has only lost a link, as when an old release is pruned.
   */
  async #isReplaced(): Promise<boolean> {
    if (this.#givenRoot === this.#root) return false;
    const target = await fs.realpath(this.#givenRoot).catch(() => undefined);
    return target !== undefined && target !== this.#root;
  }

  /**
   * Opens the directory first, because failing to open it after the rename would leave a change that is not durable.
   */
  async #replace(path: string, bytes: Uint8Array): Promise<void> {
    const temporary = `${checkedPath(path)}~`;
    const parent = path.split('/').slice(0, -1).join('/');
    const folder = await openFolder(this.#absolute(parent)).catch((error: unknown) => {
      throw diskError('open', parent, error);
    });
    try {
      await this.#writeAndRename(path, temporary, bytes);
      await folder?.sync().catch((error: unknown) => {
        throw diskError('sync folder', parent, error);
      });
    } finally {
      await folder?.close();
    }
  }

  async #writeAndRename(path: string, temporary: string, bytes: Uint8Array): Promise<void> {
    const file = await this.#openFile(path, temporary, openFlags.create | constants.O_TRUNC);
    try {
      try {
        await file.write([bytes], 0);
        await file.sync();
      } finally {
        await file.close();
      }
      await renameWhenClosed(this.#absolute(temporary), this.#absolute(path));
    } catch (error) {
      // The write has failed already; the leftover only takes space, and the next write replaces it if this fails too.
      await fs.rm(this.#absolute(temporary), { force: true }).catch(() => undefined);
      throw error instanceof DomainError ? error : diskError('replace', path, error);
    }
  }

  #openFile(name: string, path: string, flags: number): Promise<NodeFile> {
    return whenAllowed(() => this.#openOnce(name, path, flags));
  }

  #openOnce(name: string, path: string, flags: number): Promise<NodeFile> {
    return new Promise((resolve, reject) => {
      open(this.#absolute(path), flags, FILE_MODE, (error, fd) => {
        if (error) reject(diskError('open', name, error));
        else {
          const writesAreDurable = DURABLE_WRITES !== 0 && (flags & DURABLE_WRITES) !== 0;
          resolve(new NodeFile(name, fd, { readBytesMax: this.#readBytesMax, writesAreDurable }));
        }
      });
    });
  }

  #absolute(path: string): string {
    return path === '' ? this.#root : `${this.#root}/${path}`;
  }
}
