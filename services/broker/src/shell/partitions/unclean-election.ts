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
  /** Of the log's folder. */
  readonly path: string;
}

const markPrefix = 'unclean-';

/** Closes the log if it throws: CORRUPT_LOG for one of the history that was given up, and the errors of the disk. */
export async function joinHistory(log: PartitionLog, election: UncleanElection, place: LogLocation): Promise<void> {
  const { leaderId, leaderEpoch } = election;
  const { localId, disk, clock, path } = place;
  try {
    // Of a later election, too: the metadata of a broker that starts may be older than those of its last life.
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

/** Their markers may be among what is lost, and no coordinator sends those again: readers of committed records would wait for ever. */
async function abortOpen(log: PartitionLog, stamp: LeaderStamp): Promise<void> {
  for (const { producerId, producerEpoch } of [...log.openTransactions()]) {
    log.endTransaction({ producerId, producerEpoch: producerEpoch + 1, isAborted: true }, stamp);
  }
  await log.flush();
}
