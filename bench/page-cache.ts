/** Keeps the page cache from carrying work over between measurements. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);
const syncTimeoutMs = 60_000;

/** Flushes dirty pages, so that no target pays for the previous one's writes. */
export async function settleDisk(folder: string): Promise<void> {
  await run('sync', ['--file-system', folder], { timeout: syncTimeoutMs });
}
