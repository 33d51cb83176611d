/** Space on the file system that holds a node's data directory. */
import { statfs } from 'node:fs/promises';
import { type DiskSpace, diskSpaceOf } from '../disk/disk-space.ts';
import { LinkedPath } from '../disk/linked-path.ts';
import type { MetricsRegistry } from './metrics.ts';

export function addDiskMetrics(metrics: MetricsRegistry, path: string): void {
  const directory = new LinkedPath(path);
  void directory.locate();
  const add = (name: string, help: string, field: keyof DiskSpace): void =>
    metrics.sampled({ name, help }, async () => {
      const stats = await statfs(await directory.locate());
      return diskSpaceOf(stats)[field];
    });
  add(
    'fleetmq_disk_free_bytes',
    "Space that this process may still use on the data directory's file system.",
    'freeBytes',
  );
  add('fleetmq_disk_size_bytes', "Size of the data directory's file system.", 'sizeBytes');
}
