/** A group consumer's events. */
import type { DomainError } from '@fleetmq/shared';
import type { PartitionRef } from '../../rpc/offsets.ts';

export interface PartitionLag extends PartitionRef {
  /** The distance from the consumer's position to the partition's high watermark. */
  readonly lag: number;
}

/** The events of `consumer.on`, with their payloads. */
export interface GroupEvents {
  /**
   * Partitions were assigned or are being revoked. A revoked partition is released only after the application has
   * finished its records and every listener has returned or resolved, so listeners can still commit for it. Kafka:
   * `onPartitionsAssigned` and `onPartitionsRevoked`.
   */
  readonly rebalance: { readonly assigned: readonly PartitionRef[]; readonly revoked: readonly PartitionRef[] };
  /**
   * The member lost these partitions before it finished with them, and their uncommitted records are redelivered.
   * Either the group removed the member, which rejoins automatically, or a revocation exceeded `rebalanceTimeoutMs`, in
   * which case `error.code` is `TIMEOUT`. Kafka: `onPartitionsLost`.
   */
  readonly stale: { readonly lost: readonly PartitionRef[]; readonly error: DomainError };
  /**
   * The member's lag, emitted every `commitIntervalMs`, even while the application is slow or partitions are paused.
   */
  readonly lag: { readonly total: number; readonly partitions: readonly PartitionLag[] };
}

export type GroupListener<Name extends keyof GroupEvents> = (event: GroupEvents[Name]) => void | Promise<void>;

export type GroupArguments = { [Name in keyof GroupEvents]: [GroupEvents[Name]] };
