/** The limits on a broker's partitions, with their defaults. */
export interface PartitionLimits {
  /** Replicas on this broker; more are not opened and reported as failed. Default 4,000. */
  readonly partitionsMax: number;
  /** Logs that are opened or closed at the same time. Default 32. */
  readonly opensMax: number;
  /** Requests of one partition that may wait for acknowledgments under one ack rule. Default 10,000. */
  readonly ackWaitersMax: number;
  /** Bytes of one log that are not durable yet. Default 32 MiB. */
  readonly pendingBytesPerLog: number;
  /** Bytes of one log that may be newer than its checkpoint: a restart after a crash reads them again. Default 32 MiB. */
  readonly recoveryBytesPerLog: number;
  /** Sealed segments of all logs whose file is open. Default 2,000. */
  readonly openSegmentsMax: number;
  /** Memory of the newest frames of all logs that are led here, for followers and readers that keep up. Default 16 MiB. */
  readonly tailBytesMax: number;
  /** Producer ids that one log remembers. Default 10,000. What it knows of them and of the keys goes with a reset, in one message. */
  readonly producerIdsPerLog: number;
  /** Idempotency keys that one log remembers. Default 20,000. */
  readonly idempotencyKeysPerLog: number;
  /** A folder that belongs to no partition is removed after this. Default 1 h. */
  readonly strayRetentionMs: number;
  /** A log that fails again after it was rebuilt is left alone for this long, each time for twice as long. Default 1 s. */
  readonly rebuildPauseMs: number;
  /** ... and at most for this long; one that holds for as long begins anew with the short pause. Default 1 min. */
  readonly rebuildPauseMaxMs: number;
}

export const defaultPartitionLimits: PartitionLimits = {
  partitionsMax: 4_000,
  opensMax: 32,
  ackWaitersMax: 10_000,
  pendingBytesPerLog: 32 * 1024 * 1024,
  recoveryBytesPerLog: 32 * 1024 * 1024,
  openSegmentsMax: 2_000,
  tailBytesMax: 16 * 1024 * 1024,
  producerIdsPerLog: 10_000,
  idempotencyKeysPerLog: 20_000,
  strayRetentionMs: 3_600_000,
  rebuildPauseMs: 1_000,
  rebuildPauseMaxMs: 60_000,
};
