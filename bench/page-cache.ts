/**
 * Evicts files from the page cache, so that the next read goes to the disk. Node has no posix_fadvise, but GNU dd with
 * `iflag=nocache count=0` drops a file's clean pages. Unlike /proc/sys/vm/drop_caches, it needs no privileges and does
 * not affect other files. fincore (util-linux) verifies the result. If either tool is missing, cold reads are skipped.
 */
import { execFile } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
const syncTimeoutMs = 60_000;
/** A read is not cold if more than this fraction of the files' bytes is still cached. */
const residentShareMax = 0.02;

/** Flushes dirty pages, so that no target pays for the previous one's writes. */
export async function settleDisk(folder: string): Promise<void> {
  await run('sync', ['--file-system', folder], { timeout: syncTimeoutMs });
}

/** Resolves with false if eviction is unsupported or did not work. */
export async function evict(folder: string): Promise<boolean> {
  await settleDisk(folder);
  const files = await filesBelow(folder);
  try {
    for (const file of files) await run('dd', [`if=${file}`, 'iflag=nocache', 'count=0', 'status=none']);
    const { stdout } = await run('fincore', ['--bytes', '--noheadings', '--output', 'RES,SIZE', ...files]);
    let resident = 0;
    let size = 0;
    for (const line of stdout.trim().split('\n')) {
      const [inMemory = 0, whole = 0] = line.trim().split(/\s+/).map(Number);
      resident += inMemory;
      size += whole;
    }
    return resident <= size * residentShareMax;
  } catch {
    return false;
  }
}

async function filesBelow(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
}
