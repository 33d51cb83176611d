/**
 * Opens the logs of a partition that has had an unclean election (P11), after which the elected replica's log is
 * authoritative. Truncating the other logs to match it is not enough, because their retention and compaction may have
 * acted on records that are now lost. They are treated as failed instead: like any failed log, they are set aside and
 * rebuilt, but only once a working leader confirms it.
 *
 * An empty `unclean-EPOCH` file in a log's directory marks the log as belonging to the history since that election.
 */
import type { LeaderStamp, PartitionLog } from '@fleetmq/log';
import type { UncleanElection } from '@fleetmq/metadata';
import { type Clock, type Disk, DomainError } from '@fleetmq/shared';

export interface LogLocation {
  readonly localId: number;
  readonly disk: Disk;
  readonly clock: Pick<Clock, 'wallMs'>;
  /** The path of the log's directory. */
  readonly path: string;
}

const markPrefix = 'unclean-';

/** Throws CORRUPT_LOG for a log from the abandoned history, and the disk's errors. Closes the log if it throws. */
export async function joinHistory(log: PartitionLog, election: UncleanElection, place: LogLocation): Promise<void> {
  const { leaderId, leaderEpoch } = election;
  const { localId, disk, clock, path } = place;
  try {
    // The marker of a later election counts too, because a starting broker's metadata may be older than that of its
    // previous incarnation.
    if ((await disk.list(path)).some((name) => epochOfMark(name) >= leaderEpoch)) return;
    if (leaderId === localId) await abortOpen(log, { leaderEpoch, appendTimeMs: Math.floor(clock.wallMs()) });
    else if (log.endOffset > 0) {
      const text = `the log predates the unclean election of broker ${leaderId} and must be rebuilt`;
      throw new DomainError('CORRUPT_LOG', text);
    }
    await disk.writeFileAtomic(`${path}/${markPrefix}${leaderEpoch}`, new Uint8Array(0));
  } catch (error) {
    await log.close();
    throw error;
  }
}

function epochOfMark(name: string): number {
  return name.startsWith(markPrefix) ? Number(name.slice(markPrefix.length)) : 0;
}

/**
 * Aborts the open transactions. Their markers may have been lost and no coordinator resends them, so READ_COMMITTED
 * consumers would otherwise wait forever.
 */
async function abortOpen(log: PartitionLog, stamp: LeaderStamp): Promise<void> {
  for (const { producerId, producerEpoch } of [...log.openTransactions()]) {
    log.endTransaction({ producerId, producerEpoch: producerEpoch + 1, isAborted: true }, stamp);
  }
  await log.flush();
}
