/** A simulated node's data directory, which records its disk ID and cluster ID. */
import { type Disk, DomainError, type Random, randomId } from '@fleetmq/shared';
import type { DataFolder } from '@fleetmq/shared/node';

const path = 'meta.json';

interface Meta {
  readonly diskId: string;
  readonly clusterId: string;
}

export async function openSimFolder(disk: Disk, random: Random): Promise<DataFolder> {
  // The real implementation also syncs the directory, when it records its owner at each start.
  await disk.syncFolder('');
  const bytes = await disk.readFile(path);
  const fresh = bytes === undefined;
  let meta: Meta = fresh ? newMeta(random) : (JSON.parse(new TextDecoder().decode(bytes)) as Meta);
  const write = (): Promise<void> => disk.writeFileAtomic(path, new TextEncoder().encode(JSON.stringify(meta)));
  if (fresh) await write();
  return {
    disk,
    fresh,
    diskId: meta.diskId,
    get clusterId() {
      return meta.clusterId === '' ? undefined : meta.clusterId;
    },
    async bindCluster(clusterId: string): Promise<void> {
      if (meta.clusterId === clusterId) return;
      if (meta.clusterId !== '') throw new DomainError('WRONG_CLUSTER', `${meta.clusterId} is not ${clusterId}`);
      meta = { ...meta, clusterId };
      await write();
    },
    [Symbol.asyncDispose]: async () => undefined,
  };
}

function newMeta(random: Random): Meta {
  const diskId = randomId(random, 8);
  return { diskId, clusterId: '' };
}
