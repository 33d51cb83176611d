/** A group coordinator's limits. A call that exceeds one fails with LIMIT_EXCEEDED and changes nothing. */
export interface GroupLimits {
  /** The maximum number of groups per coordinator. Default 10,000. */
  readonly groupsMax: number;
  /** The maximum number of members per group. Default 1,000. */
  readonly membersMax: number;
  /** The maximum number of topics that one member subscribes to by name. Default 1,000. */
  readonly topicsMax: number;
  /** The maximum number of partitions with a committed offset per group. Default 100,000. */
  readonly offsetsMax: number;
  /**
   * The maximum memory for the offsets of all the coordinator's groups, including their metadata, as estimated by
   * `memoryOf`. Default 64 MiB.
   */
  readonly offsetBytesMax: number;
  /** A member that sends no heartbeat or commit for this long is removed. Default 45 s. */
  readonly sessionTimeoutMs: number;
  /** The heartbeat interval that members are told to use. Default 1 s. */
  readonly heartbeatMs: number;
  /** The heartbeat interval while a member is waiting for partitions or releasing them. Default 200 ms. */
  readonly handoverHeartbeatMs: number;
  /** Replaces both intervals for `group.protocol=consumer`. librdkafka also uses it as the heartbeat's timeout. Default: none. */
  readonly consumerHeartbeatMs?: number | undefined;
  /** How long a member may take to release a revoked partition, unless it requests its own timeout. Default 60 s. */
  readonly rebalanceTimeoutMs: number;
  /** Rebalance timeouts are clamped to this range. Defaults 1 s and 10 min. */
  readonly rebalanceTimeoutMinMs: number;
  readonly rebalanceTimeoutMaxMs: number;
  /** How long an offset that no member needs outlasts the records that it points to. Default 7 days. */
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
