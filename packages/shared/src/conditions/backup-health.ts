/** Judges a backup's status, so that conditions, alerts, the command line and the console agree on when it is behind. */
import { countOf } from '../text/count-of.ts';

/** The fields of the client's `BackupStatus` that matter here. */
export interface BackupFacts {
  readonly problem?: string | undefined;
  readonly expiryProblem?: string | undefined;
  readonly unrestored?: string | undefined;
  readonly isEmpty?: boolean | undefined;
  readonly lagMs: number;
  readonly intervalMs: number;
  readonly backupTimeMs?: number | undefined;
  readonly restoreIds: readonly string[];
  readonly blockedRestoreIds: readonly string[];
  readonly laggingPartitionCount: number;
  readonly laggingPartitions: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly reason: string;
  }[];
}

interface BackupHealth {
  /**
   * `starting` means that the first backup is not complete, but not overdue either. `blocked` is about a restore.
   * `unrestored` means that the cluster is empty, and the store has a backup that it may be meant to restore.
   */
  readonly state: 'off' | 'starting' | 'current' | 'unrestored' | 'behind' | 'failing' | 'blocked';
  /** Whether the state is `behind`, `failing` or `blocked`. */
  readonly needsAttention: boolean;
  /** Completes "the backup is ...". It leaves out the lag, so it does not change with every reading. */
  readonly text: string;
}

const lagMinMs = 60_000;
const lagIntervals = 6;
/** A healthy round ends within this time. */
const roundMaxMs = 5_000;

/**
 * This is the only rule for when a backup is behind: its lag exceeds both a minute and six intervals. With an interval
 * of 5 s the limit is therefore 60 s, and with an interval of 1 h it is 6 h.
 */
export function isBackupBehind(lagMs: number, intervalMs: number): boolean {
  return lagMs > Math.max(lagMinMs, lagIntervals * intervalMs);
}

/** `status` is undefined if backup is off. */
export function backupHealthOf(status: BackupFacts | undefined): BackupHealth {
  if (status === undefined) return { state: 'off', needsAttention: false, text: 'off' };
  const { problem, expiryProblem, unrestored, lagMs, intervalMs, backupTimeMs } = status;
  if (problem !== undefined) return { state: 'failing', needsAttention: true, text: `failing: ${problem}` };
  if (isBackupBehind(lagMs, intervalMs)) {
    return { state: 'behind', needsAttention: true, text: `behind: ${whyBehind(status)}` };
  }
  const [blocked] = status.blockedRestoreIds;
  if (blocked !== undefined) {
    return { state: 'blocked', needsAttention: true, text: `missing objects that restore ${blocked} is waiting for` };
  }
  if (expiryProblem !== undefined) {
    return { state: 'failing', needsAttention: true, text: `failing to delete expired objects: ${expiryProblem}` };
  }
  if (unrestored !== undefined && status.isEmpty) {
    const text = `empty, and the store has a backup that has not been restored: ${unrestored}`;
    return { state: 'unrestored', needsAttention: false, text };
  }
  if (backupTimeMs === undefined) return { state: 'starting', needsAttention: false, text: 'starting' };
  const isLate = status.laggingPartitions.length > 0 || lagMs > 2 * intervalMs + roundMaxMs;
  const caveat =
    unrestored !== undefined && status.restoreIds.length === 0
      ? `, but the store has a backup that has not been restored: ${unrestored}`
      : '';
  return {
    state: 'current',
    needsAttention: false,
    text: (isLate ? `catching up: ${whyBehind(status)}` : 'up to date') + caveat,
  };
}

function whyBehind({ backupTimeMs, laggingPartitionCount, laggingPartitions: [first] }: BackupFacts): string {
  // biome-ignore lint/style/noRestrictedGlobals: this formats a given time, and reads no clock.
  const time = backupTimeMs === undefined ? undefined : new Date(backupTimeMs).toISOString();
  const since = time === undefined ? 'it has never been complete' : `it was last complete at ${time}`;
  if (first === undefined) return since;
  const example = `${first.topic}-${first.partition}: ${first.reason}`;
  return `${since}, with ${countOf(laggingPartitionCount, 'lagging partition')} (${example})`;
}
