/** Finds the objects between the remote and the local log, of which controllers with older metadata do not know. */
import { hasRemoteRecords, type RemoteLog } from '@fleetmq/metadata';
import type { Replica } from '../partitions/replica.ts';
import type { Archive } from '../store/archive.ts';
import { firstPageSize, objectsPast, type RemoteObject } from '../store/remote-objects.ts';

/** Returns the first of them, which may start after the remote log's end. */
export async function firstForgotten(
  archive: Archive,
  replica: Replica,
  remote: RemoteLog,
  signal: AbortSignal,
): Promise<RemoteObject | undefined> {
  const { startOffset: localStart } = replica.openLog();
  if (!hasRemoteRecords(remote)) {
    // Offloading leaves the local start at the end of an object. Any other start is the result of a deletion.
    const { value: last } = await objectsPast(archive, replica, localStart - 1, signal).next();
    if (last?.endOffset !== localStart) return undefined;
  }
  const found: RemoteObject[] = [];
  for await (const each of objectsPast(archive, replica, remote.endOffset, signal))
    if (each.startOffset >= localStart || found.push(each) === firstPageSize) break;
  const startOf = ({ startOffset }: RemoteObject): number => Math.max(startOffset, remote.endOffset);
  // Of several attempts at the same offset, the last is the one that was committed.
  return found
    .filter(({ endOffset }) => endOffset <= replica.state.highWatermark)
    .sort((a, b) => startOf(a) - startOf(b) || b.metadataVersion - a.metadataVersion)[0];
}
