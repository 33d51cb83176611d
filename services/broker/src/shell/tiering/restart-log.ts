/** Restarts a new leader's log at the end of the remote log, if it lacks records that are there. */
import type { LeaderStamp, PartitionLog } from '@fleetmq/log';
import type { RemoteLog } from '@fleetmq/metadata';
import type { Offset } from '@fleetmq/shared';
import { continuesRemote } from '../../domain/tiering/remote-log.ts';
import { followerView } from '../partitions/log-view.ts';

export function needsRestart(log: PartitionLog, remote: RemoteLog): boolean {
  // A crash may have interrupted an earlier restart before its markers were durable.
  const lacksMarkers = log.endOffset === remote.endOffset && remote.transactions.length > 0;
  return lacksMarkers || !continuesRemote(remote, followerView(log));
}

/** The markers that were lost are written again, or a restore would find their transactions open forever. */
export async function restartLog(log: PartitionLog, remote: RemoteLog, stamp: LeaderStamp): Promise<void> {
  await log.resetTo(remote.endOffset as Offset);
  for (const each of remote.transactions) log.endTransaction({ ...each, producerEpoch: each.producerEpoch + 1 }, stamp);
  await log.flush();
}
