/**
 * Decides what on a broker's disk may still hold erased data, and for how long gateways may serve what they have read there.
 * A replica stops being a holder only when it has confirmed the removal, and never because its deadline has passed.
 */
import type { TopicConfig } from '@fleetmq/metadata';
import { workMinMs } from './deadlines.ts';
import { dated, type Holder, type Inquiry, listOf, undated, unknownFileHolders } from './holder.ts';

export interface ReplicaEvidence {
  readonly name: string;
  readonly config: TopicConfig;
  readonly isLeader: boolean;
  /** See `Replica.cleanTimeMs`. It is 0 if unknown. */
  readonly cleanTimeMs: number;
  /** False only if the log is known to have all the records that it ever had. */
  readonly mayHaveRemoved: boolean;
}

/** A log or file that no replica uses. */
export interface SetAside {
  /** Relative to the data directory. */
  readonly path: string;
  /** Infinite if the broker never deletes it. */
  readonly expiresMs: number;
}

export interface DiskEvidence {
  readonly brokerId: number;
  /** Whether compaction is turned off, or all deletions are paused. */
  readonly isPaused: boolean;
  readonly replicas: readonly ReplicaEvidence[];
  /** These include the logs of deleted topics, whose names are unknown. */
  readonly setAside: readonly SetAside[];
  /** See `JournalRemains`. */
  readonly isInJournal: boolean;
  /** The plans of restores that have the queue's state. */
  readonly plans: readonly SetAside[];
  /** The paths that have no row in file-kinds.ts. */
  readonly unknownPaths: readonly string[];
}

/** Returns whether brokers track the removals of such a topic. */
export function isTracked({ isErasable, isQueue, compacts }: TopicConfig): boolean {
  return isErasable === true || isQueue === true || compacts;
}

export function diskHolders(disk: DiskEvidence, inquiry: Inquiry): Holder[] {
  return [
    ...uncleanHolders(disk, inquiry),
    ...untrackedHolders(disk),
    ...setAsideHolders(disk, inquiry),
    ...journalHolders(disk, inquiry),
    ...planHolders(disk, inquiry),
    ...unknownFileHolders(`The data directory of broker ${disk.brokerId}`, disk.unknownPaths),
  ].map((holder) => ({ ...holder, brokerId: disk.brokerId }));
}

/** Even a broker without a replica may have a log that has been reassigned or set aside. */
export function unreachableHolder(brokerId: number): Holder {
  const text = `Broker ${brokerId} is down or does not respond, so its disk may have the data. Start it, or remove it from the cluster and wipe its disk.`;
  return { ...undated('disk', text), brokerId };
}

/** A gateway's copy expires by its age alone (the gateway's domain/cache-age.ts), so this holder does end by the clock. */
export function cacheHolders(config: TopicConfig, inquiry: Inquiry): Holder[] {
  const { compacts, isErasable, deleteRetentionMs, maxCompactionLagMs = 0 } = config;
  const ages = [...(compacts ? [deleteRetentionMs / 2] : []), ...(isErasable ? [maxCompactionLagMs] : [])];
  const untilMs = inquiry.disksMs + Math.min(...ages);
  if (ages.length === 0 || untilMs <= inquiry.nowMs) return [];
  return [dated('cache', 'Gateways may serve the data from memory to callers of Pull.', untilMs, inquiry)];
}

function uncleanHolders({ brokerId, replicas, isPaused }: DiskEvidence, inquiry: Inquiry): Holder[] {
  const unclean = replicas.filter(({ config, cleanTimeMs }) => isTracked(config) && cleanTimeMs <= inquiry.settledMs);
  if (unclean.length === 0) return [];
  const text = `Broker ${brokerId} may have the data in ${listOf(unclean.map(({ name }) => name))}.`;
  if (!isPaused) return [dated('disk', text, inquiry.disksMs, inquiry)];
  const advice = 'Set broker.compaction-bytes-per-second above 0, or see fleetmq cluster health for paused deletions.';
  return [undated('disk', `${text} It is not compacting its logs. ${advice}`)];
}

function untrackedHolders({ brokerId, replicas }: DiskEvidence): Holder[] {
  const untracked = replicas.filter(({ config, mayHaveRemoved }) => !isTracked(config) && mayHaveRemoved);
  if (untracked.length === 0) return [];
  const text = `Broker ${brokerId} and the backup may have deleted records of ${listOf(untracked.map(({ name }) => name))}.`;
  return [undated('disk', `${text} Set erasable=true on the topic to get a date.`)];
}

/** The first check may only request the segment's backup. */
function retentionDelayMs({ schedule }: Inquiry): number {
  return 2 * schedule.retentionCheckMs + 2 * schedule.backup.intervalMs + workMinMs;
}

function setAsideHolders({ brokerId, setAside }: DiskEvidence, inquiry: Inquiry): Holder[] {
  const groups = Map.groupBy(setAside, ({ expiresMs }) => Number.isFinite(expiresMs));
  return Array.from(groups.values(), (group) => {
    const text = `The data directory of broker ${brokerId} has ${listOf(group.map(({ path }) => path))}, which no replica uses.`;
    const untilMs = Math.max(...group.map(({ expiresMs }) => expiresMs)) + retentionDelayMs(inquiry);
    return dated('set-aside', text, untilMs, inquiry, { unlimited: 'Salvage what you need there, and delete it.' });
  });
}

function journalHolders({ brokerId, isInJournal }: DiskEvidence, inquiry: Inquiry): Holder[] {
  if (!isInJournal) return [];
  const text = `The journal of broker ${brokerId} may have records of a log that has left that broker.`;
  const untilMs = Math.max(inquiry.disksMs, inquiry.nowMs + 2 * inquiry.schedule.compactionCheckMs + workMinMs);
  return [dated('disk', text, untilMs, inquiry)];
}

function planHolders({ brokerId, plans }: DiskEvidence, inquiry: Inquiry): Holder[] {
  if (plans.length === 0) return [];
  const text = `Broker ${brokerId} has the queue's state in ${listOf(plans.map(({ path }) => path))}, which an earlier release has planned a restore with.`;
  const untilMs = Math.max(...plans.map(({ expiresMs }) => expiresMs)) + workMinMs;
  return [dated('restore-plan', text, untilMs, inquiry, { overdue: 'Finish or cancel that restore.' })];
}
