/** Converts a file system's block counts to bytes. */
import type { StatsFs } from 'node:fs';

export interface DiskSpace {
  /** What this process may still use, which leaves out the blocks that are reserved for root. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

/**
 * Blocks are counted in units of `frsize`. `bsize` is the preferred size of a transfer, which is 256 times larger on the mounts of
 * Docker Desktop. Every Node that servers support reports `frsize`, but the test kit also runs on earlier ones.
 */
export function diskSpaceOf({ bavail, blocks, bsize, frsize }: StatsFs): DiskSpace {
  const blockBytes = frsize || bsize;
  return { freeBytes: bavail * blockBytes, sizeBytes: blocks * blockBytes };
}
