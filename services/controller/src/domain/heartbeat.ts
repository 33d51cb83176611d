/** The request and response of a broker heartbeat. Only a heartbeat's consequences are written to the log. */
import type { MetadataVersion, PartitionId, TopicId } from '@fleetmq/shared';
import type { BrokerLife } from './commands.ts';
import type { MovingPartition } from './copy-progress.ts';
import type { LogEnd } from './proven-logs.ts';

/** A log that is closed, or that accepts no more writes in this leader epoch. */
export interface FailedReplica {
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  /** A human-readable explanation. */
  readonly reason: string;
  /** The log is intact and can resume in a new leader epoch. */
  readonly needsNewEpoch: boolean;
}

/** See `BrokerSpeed` in the contract. */
export interface Speed {
  readonly disk: number | undefined;
  readonly network: number | undefined;
  readonly load: number;
}

/** See `LostPeer` in the contract. */
export interface LostPeer extends BrokerLife {
  readonly ageMs: number;
  readonly closed: boolean;
}

export interface Heartbeat extends BrokerLife {
  /** The version that the broker has applied. */
  readonly metadataVersion: number;
  /** The broker requests a controlled shutdown, which transfers its leadership before it stops. */
  readonly wantShutDown: boolean;
  /** Logs that were closed after an error. */
  readonly failedPartitions: readonly FailedReplica[];
  /** Set if the next heartbeat continues that list. */
  readonly hasMoreFailures?: true;
  /** The broker's log ends for leaderless partitions. */
  readonly logEnds: readonly LogEnd[];
  /** The progress of the partitions that the broker leads and that are being reassigned. */
  readonly moving: readonly MovingPartition[];
  /** Set only while the broker's disk is too full for producers. */
  readonly fullDiskFreeBytes?: number;
  /** Set only while the whole broker cannot be counted on. */
  readonly impairment?: string;
  /** Identifies the change that produced `metadataVersion`, if the broker knows it. */
  readonly metadataStamp?: number;
  /** Set only while the broker's retention and compaction are paused. */
  readonly deletionPaused?: true;
  /** The broker's `limits.partitions`. */
  readonly partitionsMax?: number;
  readonly speed?: Speed;
  readonly lostPeers?: readonly LostPeer[];
}

export interface HeartbeatAnswer {
  readonly fenced: boolean;
  /** The broker has applied the metadata up to its own registration. */
  readonly caughtUp: boolean;
  /**
   * The broker leads no partition that another replica could lead, and remains only in ISRs that no other replica is
   * catching up to join.
   */
  readonly mayShutDown: boolean;
  readonly metadataVersion: MetadataVersion;
}
