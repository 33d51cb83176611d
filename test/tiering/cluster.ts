/** Clusters in this process with a tiered topic, whose records leave the disks within a few rounds. */
import { basename } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { objectsOf, startBackedUp } from '../backup/cluster.ts';

export const topic = 'events';
export const tiered = { 'remote.storage.enable': 'true', 'local.retention.bytes': '4096', 'segment.bytes': '4096' };
export const patiently = { retryErrors: true };

export function startTiered(directory, { broker = {}, config = {}, replicationFactor = 1, ...options } = {}) {
  return startBackedUp(directory, {
    topics: { [topic]: { partitions: 1, replicationFactor, config: { ...tiered, ...config } } },
    broker: { 'broker.retention-check-ms': '100ms', 'backup.chunk-bytes': '8 KiB', ...broker },
    ...options,
  });
}

export const remoteObjects = (directory) => objectsOf(directory, 'remote').filter((path) => /\/\d{16}-/.test(path));

/** Returns an object's start and end offsets. */
export const offsetsOfObject = (path) => basename(path).split('-').slice(0, 2).map(Number).reverse();

export const startOf = async ({ admin }, name = topic) => (await admin.listOffsets(name, 'earliest'))[0].offset;

/** Waits until the leader's log is down to a few segments. */
export function untilOffloaded({ admin }, name = topic) {
  const isSmall = async () =>
    (await admin.listOffsets(name, 'latest', { sizes: true })).every(({ sizeBytes }) => sizeBytes < 12_000);
  return waitFor('old records to leave the disk', isSmall, patiently);
}
