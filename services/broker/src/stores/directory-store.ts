/**
 * Stores objects as files, in a directory that brokers on several machines may share. An object is written under a unique
 * name in `.tmp` and then renamed. Listings omit names that start with a dot, which also hides NFS's `.nfs*` files.
 *
 * An unmounted disk leaves an empty mount point, where nothing may be written by accident. Once a top-level directory
 * has been seen, only writing a key directly inside it creates it again.
 *
 * A call on a hung mount blocks one of libuv's threads, which the logs need too. Each call therefore does one file
 * operation at a time, and only a few calls run at once.
 */
import { randomUUID } from 'node:crypto';
import type { Dir } from 'node:fs';
import { type FileHandle, lstat, mkdir, open, opendir, readdir, rmdir, stat, unlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { errnoOf, LinkedPath } from '@fleetmq/shared/node';
import { renameWhenClosed } from '@fleetmq/shared/runtime/rename';
import type { Leftover } from '../domain/erasure-status/store-holders.ts';
import {
  type Budget,
  type ByteRange,
  type ListOptions,
  ObjectFailure,
  type ObjectStore,
  type StoredObject,
} from '../shell/store/object-store.ts';
import { checkedKey, deleteInBatches, isValidKey, StoreCalls } from './store-calls.ts';

const fileMode = 0o600;
const directoryMode = 0o700;
/** Long listings and deletions are split into calls of this many files, each with its own timeout. */
const filesPerCall = 100;
const sweepIntervalMs = 3_600_000;
/** Far longer than any write, and than the difference between the clocks of machines that share the directory. */
const staleAfterMs = 24 * 3_600_000;
/** The temporary files of this process's writes in flight. */
const inFlight = new Set<string>();

const causes: Readonly<Record<string, string>> = {
  ENOSPC: 'the store is full',
  EDQUOT: 'the store is full',
  EACCES: "the broker's user has no access",
  EPERM: "the broker's user has no access",
  EROFS: 'the file system is read-only',
};
/** Network file systems and failing disks report these for a read that may succeed when it is retried. */
const transientCodes = ['EIO', 'ESTALE', 'EINTR', 'EAGAIN', 'EBUSY', 'ETIMEDOUT', 'EHOSTDOWN', 'EMFILE', 'ENFILE'];
const retryDelaysMs = [20, 200, 1_000];
/** These can affect one file while the others work. */
const fileCodes = ['EACCES', 'EPERM', 'EIO', 'ESTALE', 'EBUSY', 'ELOOP', 'EISDIR', 'EBADMSG'];

export class DirectoryStore implements ObjectStore, AsyncDisposable {
  readonly #location: LinkedPath;
  /** Where the latest call has found the directory. */
  #root: string;
  readonly #calls: StoreCalls;
  /** The names of the top-level directories that have been seen or written. */
  readonly #seen = new Set<string>();
  #nextSweepMs = 0;

  constructor(root: string, timeoutMs = 60_000) {
    this.#root = root;
    this.#location = new LinkedPath(root);
    const threads = Number(process.env['UV_THREADPOOL_SIZE']) || 4;
    // Both budgets together leave half of the threads to the logs.
    const slots = Math.max(1, Math.min(4, Math.floor(threads / 4)));
    const runningMax = { reads: slots, uploads: slots };
    this.#calls = new StoreCalls(pathToFileURL(root).href, { runningMax, waitMs: timeoutMs, runMs: timeoutMs });
  }

  put(key: string, pieces: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
    return this.#run(`write ${key}`, signal, 'uploads', async (abandoned) => {
      const path = this.#pathOf(key);
      await this.#createDirectories(key);
      await this.#sweep();
      const temporary = join(this.#temporaries, randomUUID());
      inFlight.add(temporary);
      try {
        await withFile(temporary, 'wx', (file) => writeDurably(file, pieces));
        // The caller of an abandoned write may have reused the pieces.
        abandoned.throwIfAborted();
        await renameWhenClosed(temporary, path);
      } catch (error) {
        await unlink(temporary).catch(() => {});
        throw error;
      } finally {
        inFlight.delete(temporary);
      }
      // Another writer may have created a parent directory and not synced it yet.
      await syncDirectories(dirname(path), this.#root);
    });
  }

  get(
    key: string,
    signal: AbortSignal,
    range?: ByteRange,
    budget: Budget = 'uploads',
  ): Promise<Uint8Array | undefined> {
    return this.#run(`read ${key}`, signal, budget, async (abandoned) => {
      const read = (): Promise<Uint8Array> => withFile(this.#pathOf(key), 'r', (file) => readRange(file, range));
      const bytes = await retried(read, abandoned).catch(ignoreAbsent).catch(blameFile);
      if (bytes !== undefined) this.#notice(key);
      else if (this.#needsMount(key)) await this.#checkMounted(key);
      return bytes;
    });
  }

  leftovers(signal: AbortSignal): Promise<Leftover[]> {
    return this.#run('list .tmp', signal, 'reads', () => this.#leftovers());
  }

  async list(
    prefix: string,
    signal: AbortSignal,
    options: ListOptions = {},
    budget: Budget = 'uploads',
  ): Promise<StoredObject[]> {
    const { after = '', limit = Infinity } = options;
    const action = `list ${prefix || 'its contents'}`;
    const parent = prefix.slice(0, prefix.lastIndexOf('/') + 1);
    const keys: string[] = [];
    await this.#run(action, signal, budget, async (abandoned) => {
      const entries = await this.#openDirectory(parent, abandoned, (path) => readdir(path, { withFileTypes: true }));
      for (const entry of entries ?? []) {
        const name = parent + entry.name;
        if (!name.startsWith(prefix) || !isValidKey(name)) continue;
        const target = entry.isSymbolicLink()
          ? await retried(() => stat(this.#pathOf(name)), abandoned).catch(() => entry)
          : entry;
        const key = target.isDirectory() ? `${name}/` : name;
        if (parent === '') this.#notice(key);
        if (key > after) keys.push(key);
      }
    });
    keys.sort();
    const objects: StoredObject[] = [];
    for (let next = 0; next < keys.length && objects.length < limit;) {
      const batch = keys.slice(next, next + Math.min(filesPerCall, limit - objects.length));
      next += batch.length;
      await this.#run(action, signal, budget, async (abandoned) => {
        for (const key of batch) {
          const size = key.endsWith('/') ? 0 : await sizeOf(this.#pathOf(key), abandoned);
          if (size !== undefined) objects.push({ key, size });
        }
      });
    }
    return objects;
  }

  async *scan(directory: string, signal: AbortSignal): AsyncGenerator<string[]> {
    const action = `list ${directory}`;
    const opened = Promise.withResolvers<Dir | undefined>();
    try {
      const entries = await this.#run(action, signal, 'uploads', (abandoned) => {
        opened.resolve(
          this.#openDirectory(directory, abandoned, (path) => opendir(path, { bufferSize: filesPerCall })),
        );
        return opened.promise;
      });
      while (entries !== undefined) {
        const keys = await this.#run(action, signal, 'uploads', () => readPage(entries, directory));
        if (keys.length === 0) return;
        yield keys;
      }
    } finally {
      // On a hung mount, the directory is opened or closed long after the call was abandoned.
      opened.promise.then((entries) => entries?.close()).catch(() => {});
    }
  }

  delete(keys: readonly string[], signal: AbortSignal): Promise<void> {
    return deleteInBatches(keys, filesPerCall, (batch) =>
      this.#run('delete objects', signal, 'uploads', (abandoned) =>
        deleteInBatches(batch, 1, ([key = '']) => {
          abandoned.throwIfAborted();
          const path = this.#pathOf(key);
          const removal = key.endsWith('/') ? rmdir(path).catch(ignore('ENOTEMPTY', 'EEXIST', 'EBUSY')) : unlink(path);
          return removal.catch(ignoreAbsent).catch(blameFile);
        }),
      ),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#calls.close();
  }

  get #temporaries(): string {
    return join(this.#root, '.tmp');
  }

  #pathOf(key: string): string {
    return join(this.#root, checkedKey(key));
  }

  #run<Result>(
    action: string,
    signal: AbortSignal,
    budget: Budget,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const explained = async (abandoned: AbortSignal): Promise<Result> => {
      try {
        this.#root = await this.#location.locate();
        abandoned.throwIfAborted();
        return await work(abandoned);
      } catch (error) {
        throw error instanceof ObjectFailure ? error : new Error(explain(error as Error));
      }
    };
    return this.#calls.run(action, signal, explained, budget);
  }

  #notice(key: string): void {
    if (key.includes('/')) this.#seen.add(topOf(key));
  }

  #needsMount(key: string): boolean {
    return key.split('/').length > 2 && this.#seen.has(topOf(key));
  }

  async #checkMounted(key: string): Promise<void> {
    const path = this.#pathOf(topOf(key));
    if ((await stat(path).catch(ignoreAbsent)) === undefined)
      throw new Error(`the directory ${path} has disappeared; is its disk mounted?`);
  }

  async #createDirectories(key: string): Promise<void> {
    const parents = key
      .split('/')
      .slice(0, -1)
      .map((_, index, names) => join(this.#root, ...names.slice(0, index + 1)));
    if (this.#needsMount(key)) {
      await this.#checkMounted(key);
      parents.shift();
    } else {
      const created = await mkdir(this.#root, { recursive: true, mode: directoryMode });
      if (created !== undefined) await syncDirectories(this.#root, dirname(created));
    }
    // These are not recursive, so they fail if the disk has been unmounted since the check.
    for (const path of [...parents, this.#temporaries]) await mkdir(path, directoryMode).catch(ignore('EEXIST'));
    this.#notice(key);
  }

  /** Returns undefined if there is no such directory. A broken link, or a root that is a file, must not look empty. */
  async #openDirectory<Entries>(
    key: string,
    signal: AbortSignal,
    read: (path: string) => Promise<Entries>,
  ): Promise<Entries | undefined> {
    const path = resolve(this.#pathOf(key));
    const entries = await retried(() => read(path), signal).catch(ignoreAbsent);
    if (entries !== undefined) {
      this.#notice(key);
      return entries;
    }
    if ((await stat(this.#root).catch(ignore('ENOENT')))?.isFile())
      throw new Error(`${this.#root} is not a directory (ENOTDIR)`);
    for (let each = path; each !== dirname(each); each = dirname(each)) {
      if (await stat(each).catch(ignoreAbsent)) break;
      if ((await lstat(each).catch(ignoreAbsent))?.isSymbolicLink())
        throw new Error(`the target of the link ${each} is missing; is its disk mounted?`);
    }
    return undefined;
  }

  /** Removes the temporary files that crashes left behind. A file that cannot be removed must not fail a write. */
  async #sweep(): Promise<void> {
    if (performance.now() < this.#nextSweepMs) return;
    this.#nextSweepMs = performance.now() + sweepIntervalMs;
    for (const { key, writtenMs } of await this.#leftovers())
      if (Date.now() - writtenMs > staleAfterMs) await unlink(join(this.#root, key)).catch(() => {});
  }

  async #leftovers(): Promise<Leftover[]> {
    const found: Leftover[] = [];
    for (const name of (await readdir(this.#temporaries).catch(ignoreAbsent)) ?? []) {
      const path = join(this.#temporaries, name);
      const stats = inFlight.has(path) ? undefined : await stat(path).catch(() => undefined);
      if (stats === undefined) continue;
      // An idle cluster writes to its store about once a day.
      found.push({ key: `.tmp/${name}`, writtenMs: stats.mtimeMs, expiresMs: stats.mtimeMs + 2 * staleAfterMs });
    }
    return found;
  }
}

async function withFile<Result>(
  path: string,
  flags: string,
  use: (file: FileHandle) => Promise<Result>,
): Promise<Result> {
  const file = await open(path, flags, fileMode);
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

async function writeDurably(file: FileHandle, pieces: readonly Uint8Array[]): Promise<void> {
  let rest = pieces.filter(({ length }) => length > 0);
  while (rest.length > 0) {
    // A full disk first causes a short write. The next write reports the error.
    let { bytesWritten } = await file.writev(rest);
    rest = rest.flatMap((piece) => {
      const written = Math.min(bytesWritten, piece.length);
      bytesWritten -= written;
      return written === piece.length ? [] : [piece.subarray(written)];
    });
  }
  await file.sync();
}

async function readRange(
  file: FileHandle,
  { start, length }: ByteRange = { start: 0, length: Infinity },
): Promise<Uint8Array> {
  const { size } = await file.stat();
  const bytes = new Uint8Array(Math.max(0, Math.min(length, size - start)));
  let filled = 0;
  while (filled < bytes.length) {
    const { bytesRead } = await file.read(bytes, filled, bytes.length - filled, start + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return bytes.subarray(0, filled);
}

/** Syncs `deepest` and its ancestors up to `top`. Windows and some network file systems cannot sync a directory. */
async function syncDirectories(deepest: string, top: string): Promise<void> {
  if (process.platform === 'win32') return;
  await withFile(deepest, 'r', (directory) => directory.sync()).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EINVAL' && error.code !== 'ENOTSUP') throw error;
  });
  if (deepest.length > top.length) await syncDirectories(dirname(deepest), top);
}

async function readPage(entries: Dir, directory: string): Promise<string[]> {
  const keys: string[] = [];
  while (keys.length < filesPerCall) {
    const entry = await entries.read();
    if (entry === null) break;
    if (!entry.isDirectory() && isValidKey(entry.name)) keys.push(directory + entry.name);
  }
  return keys;
}

/** A broken link or a damaged file has size 0 and stays in the listing, so that reading it reports the problem. */
async function sizeOf(path: string, signal: AbortSignal): Promise<number | undefined> {
  try {
    const stats = await retried(() => stat(path), signal).catch(ignoreAbsent);
    return stats?.size ?? ((await lstat(path).catch(ignoreAbsent)) && 0);
  } catch (error) {
    return ignore(...fileCodes)(error as Error) ?? 0;
  }
}

async function retried<Result>(read: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
  for (const delayMs of retryDelaysMs) {
    try {
      return await read();
    } catch (error) {
      if (!transientCodes.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
    await sleep(delayMs, undefined, { signal });
  }
  return read();
}

function topOf(key: string): string {
  return key.slice(0, key.indexOf('/'));
}

/** A temporary file's name is omitted, because it would make the message differ with each attempt. */
function explain(error: NodeJS.ErrnoException): string {
  const code = errnoOf(error) ?? '';
  const reason = error.message.replace(/(?<=\.tmp)[/\\][\da-f-]{36}/, '');
  return code in causes ? `${causes[code]} (${reason})` : reason;
}

function blameFile(error: NodeJS.ErrnoException): never {
  throw fileCodes.includes(error.code ?? '') ? new ObjectFailure(explain(error)) : error;
}

function ignore(...codes: readonly string[]): (error: NodeJS.ErrnoException) => undefined {
  return (error) => {
    if (!codes.includes(error.code ?? '')) throw error;
  };
}

const ignoreAbsent = ignore('ENOENT', 'ENOTDIR');
