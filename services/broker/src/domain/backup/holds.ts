/**
 * Decides whether a cluster may continue from the newest restore point in its store. It must not if the point has
 * metadata that the cluster's disks have never had, for example because the cluster was started from an old disk
 * snapshot. The backup is then held, which means that it writes no points. A crash, a failover or a network fault must
 * never cause a hold.
 *
 * Comparing metadata versions is not enough, because every restart raises the version, so older disks eventually catch
 * up. The backup compares editions instead. An edition is one version of the backed-up metadata, numbered by the round
 * that wrote it. Before the coordinator writes a point, it stores the point's edition in a note, which is a small file
 * on the disk of every broker in service (every broker that is not fenced). The point lists the last edition in each
 * disk's note, so a single broker can compare its own note with that list while the others are down.
 *
 * For example, a point says that broker 2's disk has noted edition 40. If broker 2 now only has a note of edition 31,
 * it runs on an older copy of that disk, and the backup is held.
 */
import type { BrokerImage } from '@fleetmq/metadata';

/** The reason why the coordinator refuses to write points. An administrator can override it with `backup resume`. */
export interface Hold {
  readonly message: string;
  /**
   * Set if no broker in service can confirm that the point is from this cluster, because the point lists none of their
   * disks. Either those disks are new, or release 0.4.0 wrote the point.
   */
  readonly awaitsBroker?: true;
  /** Set if the cause is that a partition's log lacks records that are in the backup. */
  readonly isDivergence?: true;
}

export interface Edition {
  readonly coordinatorId: number;
  readonly term: number;
  readonly edition: number;
}

/** The last edition known to be in the note of one data directory. The stored format calls this an `ArchiveWitness`. */
export interface DiskEdition extends Edition {
  readonly diskId: string;
}

type Broker = Pick<BrokerImage, 'state' | 'diskId'> & { readonly brokerId: number };

export interface Evidence {
  /** The newest point. Its `diskEditions` are empty if release 0.4.0 wrote it. */
  readonly point: Edition & { readonly isEditionNoted: boolean; readonly diskEditions: readonly DiskEdition[] };
  /** Whether the cluster has every topic, setting and security entry that the point has. */
  readonly hasAllContent: boolean;
  readonly brokers: readonly Broker[];
  /** The editions that the brokers in service have noted on their disks. */
  readonly notes: readonly Edition[];
}

/** Returns the hold for a cluster that is older than its backup. `what` completes the sentence "the backup has ...". */
export function olderData(what: string): Hold {
  return {
    message: `the backup has ${what}, so this cluster does not write to it. If the cluster was started from older disks, restore the backup into an empty cluster. If it is a copy, give it a backup.url of its own. To replace the backup's newest state with this cluster's, run "fleetmq backup resume"`,
  };
}

export function lostStore(storeName: string): Hold {
  return {
    message: `${storeName} no longer has this cluster's backup. Mount its disk or put the objects back, or run "fleetmq backup resume" to start a new backup there`,
  };
}

/**
 * Judges a point whose topics, settings or users differ from the cluster's. Returns undefined if the cluster's own
 * later changes explain the difference, and otherwise a hold.
 */
export function judgeEdition({ point, hasAllContent, brokers, notes }: Evidence): Hold | undefined {
  const isNoted = ({ coordinatorId, term, edition }: Edition): boolean =>
    notes.some(
      (note) =>
        note.coordinatorId === coordinatorId && (note.term > term || (note.term === term && note.edition >= edition)),
    );
  if (isNoted(point)) return undefined;
  const unknown = olderData('topics, settings or users that these brokers have never had');
  const present = point.diskEditions.filter(({ diskId }) => inService(brokers).some((each) => each.diskId === diskId));
  if (present.length > 0) return present.every(isNoted) ? undefined : unknown;
  if (!point.isEditionNoted) return undefined;
  const absent = brokers.find(({ state }) => state === 'fenced');
  if (absent === undefined) return unknown;
  // In a new cluster, the first broker can write a point before the others have started and noted anything.
  if (hasAllContent) return undefined;
  return {
    awaitsBroker: true,
    message: `the backup continues when broker ${absent.brokerId} is back, because no broker in service can confirm that its last restore point is from this cluster. If that broker is lost, and the cluster was not started from older disks, run "fleetmq backup resume"`,
  };
}

/**
 * Returns the list of each disk's edition for the next point. `noted` is that point's edition, or undefined if some
 * broker in service failed to note it. For example, if broker 3 is down while edition 41 is noted, brokers 1 and 2 are
 * listed with edition 41, and broker 3 keeps its entry from the `earlier` point.
 */
export function nextDiskEditions(
  earlier: readonly DiskEdition[],
  brokers: readonly Broker[],
  noted: Edition | undefined,
): DiskEdition[] {
  return brokers.flatMap(({ diskId, state }) =>
    noted && state !== 'fenced' ? { ...noted, diskId } : earlier.filter((each) => each.diskId === diskId).slice(0, 1),
  );
}

function inService(brokers: readonly Broker[]): Broker[] {
  return brokers.filter(({ state }) => state !== 'fenced');
}
