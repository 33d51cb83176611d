/**
 * Decides whether a cluster may continue the newest restore point in its store. It may not if the backup has metadata that
 * these disks never had. No crash, failover or network fault may look like that.
 *
 * Metadata versions alone cannot show older disks, which catch up with every restart. A coordinator therefore notes each
 * edition on the disks of the brokers in service before it writes it, and each point lists the last edition that every disk has
 * noted. Any one broker can then testify, whichever others are down.
 */
import type { BrokerImage } from '@fleetmq/metadata';

/** Why the coordinator writes no point. `backup resume` overrides it. */
export interface Hold {
  readonly message: string;
  /** Set if the brokers in service cannot tell, because their disks are new or 0.4.0 wrote the point. */
  readonly awaitsBroker?: true;
  /** This is set if the cause is a partition's log that lacks records which the backup has. */
  readonly isDivergence?: true;
}

export interface Edition {
  readonly coordinatorId: number;
  readonly term: number;
  readonly edition: number;
}

/** The last edition that a data directory is known to have noted. */
export interface DiskEdition extends Edition {
  readonly diskId: string;
}

type Broker = Pick<BrokerImage, 'state' | 'diskId'> & { readonly brokerId: number };

export interface Evidence {
  /** The points of 0.4.0 have no diskEditions. */
  readonly point: Edition & { readonly isEditionNoted: boolean; readonly diskEditions: readonly DiskEdition[] };
  /** Whether the cluster has every topic, setting and security entry of the point. */
  readonly hasAllContent: boolean;
  readonly brokers: readonly Broker[];
  /** The notes of the brokers in service. */
  readonly notes: readonly Edition[];
}

/** `what` completes "the backup has ...". */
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

/** Judges a point whose topics, settings or users differ from the cluster's. */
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
  // The first broker of a new cluster may write a point before the others have started.
  if (hasAllContent) return undefined;
  return {
    awaitsBroker: true,
    message: `the backup continues when broker ${absent.brokerId} is back, because no broker in service can confirm that its last restore point is from this cluster. If that broker is lost, and the cluster was not started from older disks, run "fleetmq backup resume"`,
  };
}

/** Returns the diskEditions of the next point. `noted` is its edition, if the brokers in service have noted it. */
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
