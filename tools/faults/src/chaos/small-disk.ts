/** A small private disk (tmpfs) for a data directory, so that it can be filled. */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { diskSpaceOf } from '@fleetmq/shared/node';
import { run } from './command.ts';
import type { Slot } from './slot.ts';

const ballast = 'ballast';

/** Creates `target` and mounts the disk there. The disk is removed with the slot. */
export async function mountSmallDisk(slot: Slot, target: string, sizeMiB: number): Promise<void> {
  fs.mkdirSync(target, { recursive: true });
  await run('mount', ['-t', 'tmpfs', '-o', `size=${sizeMiB}m`, `${slot.prefix}-disk`, target]);
}

/** Fills the disk until only `leaveBytes` are free. */
export function fillDisk(target: string, leaveBytes: number): void {
  const file = fs.openSync(path.join(target, ballast), 'w');
  const chunk = Buffer.alloc(64 * 1024, 1);
  try {
    for (;;) {
      const freeBytes = diskSpaceOf(fs.statfsSync(target)).freeBytes - leaveBytes;
      if (freeBytes <= 0) return;
      fs.writeSync(file, chunk, 0, Math.min(chunk.length, freeBytes));
    }
  } catch (error) {
    // Another writer may have used the remaining space.
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  } finally {
    fs.closeSync(file);
  }
}

export function freeDisk(target: string): void {
  fs.rmSync(path.join(target, ballast), { force: true });
}
