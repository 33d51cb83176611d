/** The options and results of `admin.backup`. All times are milliseconds since the Unix epoch. */
import type { CallBounds } from '../options/call-bounds.ts';

/** Something that is missing from a backup, or cannot be read. */
export interface BackupProblem {
  /** The topic's name in the backup. Empty if the problem is not specific to a partition. */
  readonly topic: string;
  readonly partition: number;
  /** The first affected offset. */
  readonly startOffset: number;
  /** The offset after the last affected one. It equals `startOffset` if the offsets are unknown. */
  readonly endOffset: number;
  /** Describes the problem, and names the object if there is one. */
  readonly reason: string;
}

/** How far behind the backup is. */
export interface BackupStatus {
  /** The brokers' `backup.url`. */
  readonly url: string;
  /** The broker that coordinates the backup. */
  readonly coordinatorId: number;
  /** Everything that was committed before this time is in the store. Undefined until the first backup is complete. */
  readonly backupTimeMs: number | undefined;
  /** The time since `backupTimeMs` or, without that, since the coordinator started. */
  readonly lagMs: number;
  /** The lag of a healthy backup stays near or below this. */
  readonly intervalMs: number;
  /** How long deleted data can be restored. */
  readonly retentionMs: number;
  /** Why the backup as a whole cannot make progress. */
  readonly problem: string | undefined;
  /** The number of partitions that the last round could not back up completely. */
  readonly laggingPartitionCount: number;
  /** Up to 20 of them. */
  readonly laggingPartitions: readonly BackupProblem[];
  /** The restores that have not finished. */
  readonly restoreIds: readonly string[];
  /** The restores that need an operator because objects are missing or corrupt. */
  readonly blockedRestoreIds: readonly string[];
  /** Whether the problem is that the store does not match the cluster's data, which `resume` overrides. */
  readonly isHeld?: boolean;
  /** Up to 1,000 topics whose records are left out because of `backup.enable=false`. Absent if there are none. */
  readonly excludedTopics?: readonly string[];
  /** Why expired objects cannot be deleted. */
  readonly expiryProblem?: string | undefined;
  /** Describes the backups that ended when this cluster began, and from which it was not restored. */
  readonly unrestored?: string | undefined;
  /** Whether the cluster has no topics. */
  readonly isEmpty?: boolean;
  /** Whether the store is a directory on the same file system as the coordinator's data. */
  readonly sharesDisk?: boolean;
}

/** A topic in a backup. */
export interface BackupTopic {
  readonly name: string;
  readonly partitionCount: number;
  /** Transactions and compaction leave fewer records than offsets. */
  readonly offsetCount: number;
  /** Set if the topic was deleted: the latest time to which it can be restored. */
  readonly deletedTimeMs: number | undefined;
}

/** One cluster's backup. */
export interface ClusterBackup {
  readonly clusterId: string;
  /** The cluster's `backup.name`, or else the host on which its backup started. */
  readonly name?: string | undefined;
  /** The cluster from whose backup this one was restored, and the time to which it was. */
  readonly origin?: { readonly clusterId: string; readonly timeMs: number } | undefined;
  /** Whether the backup is at `backup.restore-url`. */
  readonly isAtRestoreUrl?: boolean;
  /** Whether the backup belongs to the cluster that the client is connected to. */
  readonly isOwn: boolean;
  /** The earliest time to which it can be restored. */
  readonly earliestTimeMs: number;
  /** The latest time at which it is complete, or undefined if it never was. */
  readonly latestTimeMs: number | undefined;
  /** Ordered by name, including the deleted ones that can still be restored. */
  readonly topics: readonly BackupTopic[];
  /** Why the topics cannot be listed. */
  readonly problem: string | undefined;
}

/** The options of `admin.backup.verify`. `timeoutMs` limits only the retries. */
export interface VerifyOptions extends CallBounds {
  /** A cluster's ID or `backup.name`. Default: this cluster if its backup has topics, and otherwise as in `plan`. */
  readonly clusterId?: string | undefined;
  /** Receives the totals so far while the backup is read. */
  readonly onProgress?: ((progress: VerifyProgress) => void) | undefined;
}

/** The progress of a verification. */
export interface VerifyProgress {
  /** The cluster whose backup is being verified. */
  readonly clusterId: string;
  readonly checkedObjects: number;
  readonly totalObjects: number;
  readonly checkedBytes: number;
  readonly totalBytes: number;
  /** All problems so far, up to 1,000. */
  readonly problems: readonly BackupProblem[];
}

/** The options of `admin.backup.plan`. */
export interface PlanRestoreOptions extends CallBounds {
  /** The ID or `backup.name` of the cluster whose backup to restore. It is needed only if several can be meant. */
  readonly clusterId?: string | undefined;
  /** The topic to restore, with its groups' offsets. Default: everything, which needs a cluster without topics. */
  readonly topic?: string | undefined;
  /** The name to give that topic. Default: its name in the backup. */
  readonly as?: string | undefined;
  /** The time to restore to. Default: the latest in the backup. */
  readonly at?: Date | number | undefined;
  /** Default: the original one, capped at the number of brokers. A single node's topics get up to three replicas. */
  readonly replicationFactor?: number | undefined;
  /** Topic settings that override those in the backup. */
  readonly config?: Readonly<Record<string, string>> | undefined;
  /** Confirms that another cluster's secured data is to be restored into this open cluster, where every client can read it. Default false. */
  readonly confirmOpen?: boolean | undefined;
}

/** A topic that a restore creates. */
export interface RestoredTopic {
  /** Its name in this cluster. */
  readonly name: string;
  /** Its name in the backup. */
  readonly sourceName: string;
  readonly partitionCount: number;
  /** Its number of replicas in this cluster. */
  readonly replicationFactor: number;
  /** The number of offsets in all partitions. */
  readonly offsetCount: number;
}

/** What a restore does. */
export interface RestorePlan {
  /** Identifies the restore in later calls. */
  readonly restoreId: string;
  /** The cluster whose backup is restored. */
  readonly clusterId: string;
  /** That backup, without its topics. */
  readonly source?: ClusterBackup | undefined;
  /** Everything that was committed before this time is restored, apart from the problems. */
  readonly timeMs: number;
  /** Whether it restores everything, rather than one topic. */
  readonly isWholeCluster: boolean;
  readonly topics: readonly RestoredTopic[];
  /** The number of groups whose offsets are restored. */
  readonly groupCount: number;
  /** The users, ACLs and quotas that the cluster already has are kept, and not counted. */
  readonly userCount: number;
  readonly aclCount: number;
  readonly quotaCount: number;
  /** Sentences that describe what was adjusted, and what else to know first. */
  readonly notes: readonly string[];
  /** What is known to be missing. Corrupt records, and most missing objects of tiered storage, are found only when they are read. */
  readonly problems: readonly BackupProblem[];
}

/** The options of `admin.backup.restore`. */
export interface RestoreOptions extends CallBounds {
  /** Skips whatever is missing or corrupt, and leaves those offsets without records. Default false. */
  readonly partial?: boolean | undefined;
  /** Receives the restore's progress while the call waits. */
  readonly onProgress?: ((progress: RestoreProgress) => void) | undefined;
}

/** The progress of a restore. */
export interface RestoreProgress {
  readonly plan: RestorePlan;
  /**
   * `inactive` means that it was never started, or that all its topics were deleted. `done` means that the
   * cluster no longer needs the backup that it was restored from.
   */
  readonly state: 'inactive' | 'running' | 'blocked' | 'done';
  /** Whether the topics can be read and written. With tiered topics, that is before their old records have been copied. */
  readonly isOpen?: boolean;
  /** The number of offsets that are committed in this cluster so far. */
  readonly restoredOffsets: number;
  /** The number of offsets to restore. */
  readonly totalOffsets: number;
  /** What blocks the restore or, if it is partial, what it has skipped. */
  readonly problems: readonly BackupProblem[];
  /** The latest failure that the cluster is retrying, such as an unreachable store. */
  readonly retrying: string | undefined;
}
