/**
 * Stores objects as files, in a directory that brokers on several machines may share. An object is written under a unique
 * name in `.tmp` and then renamed. Listings omit names that start with a dot, which also hides NFS's `.nfs*` files.
 *
 * A call on a hung mount blocks one of libuv's threads, which the logs need too. Each call therefore does one file
 * operation at a time, and only a few calls run at once.
 */
import { randomUUID } from 'node:crypto';
import { type FileHandle, mkdir, open, readdir, stat, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chunksOf } from '@fleetmq/shared';
import { renameWhenClosed } from '@fleetmq/shared/runtime/rename';
import type { ByteRange, ListOptions, ObjectStore, StoredObject } from '../shell/backup/object-store.ts';
import { checkedKey, StoreCalls } from './store-calls.ts';

const fileMode = 0o600;
const directoryMode = 0o700;
/** Long listings and deletions are split into calls of this many files, each with its own timeout. */
const filesPerCall = 100;
const sweepIntervalMs = 3_600_000;
/** Far longer than any write, and than the difference between the clocks of machines that share the directory. */
const staleAfterMs = 24 * 3_600_000;

const causes: Readonly<Record<string, string>> = {
  ENOSPC: 'the store is full',
  EDQUOT: 'the store is full',
  EACCES: "the broker's user has no access",
  EPERM: "the broker's user has no access",
};

export class DirectoryStore implements ObjectStore, AsyncDisposable {
  readonly #root: string;
  readonly #temporaries: string;
  readonly #calls: StoreCalls;
  #nextSweepMs = 0;

  constructor(root: string, timeoutMs = 60_000) {
    this.#root = root;
    this.#temporaries = join(root, '.tmp');
    const threads = Number(process.env['UV_THREADPOOL_SIZE']) || 4;
    const runningMax = Math.max(1, Math.min(4, Math.floor(threads / 2)));
    this.#calls = new StoreCalls(pathToFileURL(root).href, { runningMax, waitMs: timeoutMs, runMs: timeoutMs });
  }

  put(key: string, pieces: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
    return this.#run(`write ${key}`, signal, async (abandoned) => {
      const path = this.#pathOf(key);
      const created = await mkdir(this.#temporaries, { recursive: true, mode: directoryMode });
      if (created !== undefined) await syncDirectories(this.#root, dirname(created));
      await this.#sweep();
      const temporary = join(this.#temporaries, randomUUID());
      try {
        await withFile(temporary, 'wx', (file) => writeDurably(file, pieces));
        await mkdir(dirname(path), { recursive: true, mode: directoryMode });
        // The caller of an abandoned write may have reused the pieces.
        abandoned.throwIfAborted();
        await renameWhenClosed(temporary, path);
      } catch (error) {
        await unlink(temporary).catch(() => {});
        throw error;
      }
      // Another writer may have created a parent directory and not synced it yet.
      await syncDirectories(dirname(path), this.#root);
    });
  }

  get(key: string, signal: AbortSignal, range?: ByteRange): Promise<Uint8Array | undefined> {
    return this.#run(`read ${key}`, signal, () =>
      withFile(this.#pathOf(key), 'r', (file) => readRange(file, range)).catch(ignoreAbsent),
    );
  }

  async list(prefix: string, signal: AbortSignal, options: ListOptions = {}): Promise<StoredObject[]> {
    const { after = '', limit = Infinity } = options;
    const action = `list ${prefix || 'its contents'}`;
    const parent = prefix.slice(0, prefix.lastIndexOf('/') + 1);
    const entries = await this.#run(action, signal, () =>
      readdir(this.#pathOf(parent), { withFileTypes: true }).catch(ignoreAbsent),
    );
    const keys = (entries ?? [])
      .filter(({ name }) => !name.startsWith('.'))
      .map((entry) => parent + entry.name + (entry.isDirectory() ? '/' : ''))
      .filter((key) => key.startsWith(prefix) && key > after)
      .sort();
    const objects: StoredObject[] = [];
    while (keys.length > 0 && objects.length < limit) {
      const batch = keys.splice(0, Math.min(filesPerCall, limit - objects.length));
      await this.#run(action, signal, async () => {
        for (const key of batch) {
          const size = key.endsWith('/') ? 0 : (await stat(join(this.#root, key)).catch(ignoreAbsent))?.size;
          if (size !== undefined) objects.push({ key, size });
        }
      });
    }
    return objects;
  }

  async delete(keys: readonly string[], signal: AbortSignal): Promise<void> {
    for (const batch of chunksOf(keys, filesPerCall)) {
      await this.#run('delete objects', signal, async (abandoned) => {
        for (const key of batch) {
          abandoned.throwIfAborted();
          await unlink(this.#pathOf(key)).catch(ignoreAbsent);
        }
      });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#calls.close();
  }

  #pathOf(key: string): string {
    return join(this.#root, checkedKey(key));
  }

  #run<Result>(action: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    return this.#calls.run(action, signal, async (abandoned) => {
      try {
        return await work(abandoned);
      } catch (error) {
        const { code = '', message } = error as NodeJS.ErrnoException;
        throw code in causes ? new Error(`${causes[code]} (${message})`) : error;
      }
    });
  }

  /** Removes the temporary files that crashes left behind. A file that cannot be removed must not fail a write. */
  async #sweep(): Promise<void> {
    if (performance.now() < this.#nextSweepMs) return;
    this.#nextSweepMs = performance.now() + sweepIntervalMs;
    for (const name of await readdir(this.#temporaries)) {
      const path = join(this.#temporaries, name);
      const stats = await stat(path).catch(() => undefined);
      if (stats !== undefined && Date.now() - stats.mtimeMs > staleAfterMs) await unlink(path).catch(() => {});
    }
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

function ignoreAbsent(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
