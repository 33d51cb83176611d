/**
 * Renames a file or directory. Windows refuses to replace an open file, or to move a directory that contains one. Callers close
 * the files that they keep open, and this waits for brief readers, such as a concurrent read or a virus scanner.
 */
import { promises as fs } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { errnoOf } from './disk-errors.ts';

const inUse = new Set(['EPERM', 'EACCES', 'EBUSY']);
const retryMs = 20;

export async function renameWhenClosed(source: string, target: string, timeoutMs = 5_000): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await fs.rename(source, target);
    } catch (error) {
      const mayBeOpen = process.platform === 'win32' && inUse.has(errnoOf(error) ?? '');
      if (!mayBeOpen || performance.now() >= deadlineMs) throw error;
      await sleep(retryMs);
    }
  }
}
