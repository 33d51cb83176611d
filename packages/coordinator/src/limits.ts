/** A group coordinator's limits. A call that exceeds one fails with LIMIT_EXCEEDED and changes nothing. */
export interface GroupLimits {
  /** Groups of one coordinator. Default 10,000. */
  readonly groupsMax: number;
  /** Members of one group. Default 1,000. */
  readonly membersMax: number;
  /** Topics that one member subscribes to. Default 1,000. */
  readonly topicsMax: number;
  /** Partitions with a committed offset of one group. Default 100,000. */
  readonly offsetsMax: number;
  /** Memory of the offsets of all groups of one coordinator, with their metadata, as `memoryOf` reckons it. Default 64 MiB. */
  readonly offsetBytesMax: number;
  /** A member that has not been heard of for so long is removed. Default 45 s. */
  readonly sessionTimeoutMs: number;
  /** How often members are to call. Default 1 s. */
  readonly heartbeatMs: number;
  /** The same while partitions change hands. Default 200 ms. */
  readonly handoverHeartbeatMs: number;
  /** How long a member that names no time may take to give up a partition. Default 60 s. */
  readonly rebalanceTimeoutMs: number;
  /** What members ask for is moved between these. Default 1 s and 10 min. */
  readonly rebalanceTimeoutMinMs: number;
  readonly rebalanceTimeoutMaxMs: number;
  /** Offsets that are as old, and that no member has needed for so long, are removed. Default 7 days. */
  readonly offsetsRetentionMs: number;
}

export const defaultGroupLimits: GroupLimits = {
  groupsMax: 10_000,
  membersMax: 1_000,
  topicsMax: 1_000,
  offsetsMax: 100_000,
  offsetBytesMax: 67_108_864,
  sessionTimeoutMs: 45_000,
  heartbeatMs: 1_000,
  handoverHeartbeatMs: 200,
  rebalanceTimeoutMs: 60_000,
  rebalanceTimeoutMinMs: 1_000,
  rebalanceTimeoutMaxMs: 600_000,
  offsetsRetentionMs: 7 * 86_400_000,
};
