/**
 * Guards a controller's data directory against deletion. All of its Raft files can be restored, because there are few enough
 * to keep each in memory or open. One that was truncated cannot, and the directory then counts as lost.
 */
import { type FileRole, StorageGuard, type StorageGuardOptions } from '@fleetmq/shared';
import type { DataFolder } from '@fleetmq/shared/node';

export async function guardFolder(
  unguarded: DataFolder,
  options: Omit<StorageGuardOptions, 'disk' | 'roleOf'>,
): Promise<{ readonly folder: DataFolder; readonly guard: StorageGuard }> {
  const guard = await StorageGuard.open({ ...options, disk: unguarded.disk, roleOf });
  const folder: DataFolder = {
    disk: guard.disk,
    diskId: unguarded.diskId,
    fresh: unguarded.fresh,
    get clusterId() {
      return unguarded.clusterId;
    },
    bindCluster: (clusterId) => guard.changeMeta(() => unguarded.bindCluster(clusterId)),
    [Symbol.asyncDispose]: () => unguarded[Symbol.asyncDispose](),
  };
  return { folder, guard };
}

function roleOf(path: string): FileRole {
  return path.startsWith('raft/') ? 'kept' : undefined;
}
