/** The limits on a broker's partitions, with their defaults. */
import type { LogConfig } from '@fleetmq/log';

export interface PartitionLimits {
  /** The limit on replicas, besides internal ones. New logs beyond it are reported as failed. Default 4,000. */
  readonly partitionsMax: number;
  /** The maximum number of logs that are opened or closed concurrently. Default 32. */
  readonly opensMax: number;
  /** The maximum number of requests waiting for acknowledgments, per partition and ack rule. Default 10,000. */
  readonly ackWaitersMax: number;
  /** The maximum bytes per log that are not durable yet. Default 32 MiB. */
  readonly pendingBytesPerLog: number;
  /** The maximum bytes per log after its checkpoint, which crash recovery must read again. Default 32 MiB. */
  readonly recoveryBytesPerLog: number;
  /** The maximum number of sealed segments with an open file, across all logs. Default 2,000. */
  readonly openSegmentsMax: number;
  /**
   * The memory that caches the newest frames of all logs led by this broker, for followers and readers that keep up.
   * Default 16 MiB.
   */
  readonly tailBytesMax: number;
  /** The unit of a log's limits on producer IDs (see `deduplicationLimits`). Default 10,000. */
  readonly producerIdsPerLog: number;
  /** The same for idempotency keys. Default 20,000. */
  readonly idempotencyKeysPerLog: number;
  /** How long a directory that belongs to no partition is kept. Default 1 h. */
  readonly strayRetentionMs: number;
  /** The delay before rebuilding a log that failed again after a rebuild. It doubles each time. Default 1 s. */
  readonly rebuildPauseMs: number;
  /** The longest such delay. A log that stays intact for this long starts again at the shortest. Default 1 min. */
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

export function deduplicationLimits({
  producerIdsPerLog: producers,
  idempotencyKeysPerLog: keys,
}: PartitionLimits): Partial<LogConfig> {
  return {
    producerIdsMax: producers * 10,
    producerIdsBurstMax: producers * 200,
    idempotencyKeysMax: keys * 5,
    // This is the space of that many keys of the maximum length, so more of the shorter ones fit.
    idempotencyBytesMax: keys * 16 * (30 + 256),
  };
}
