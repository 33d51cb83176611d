/** The options and results of the calls in `admin.ts`. */
import type { MessageShape } from '@bufbuild/protobuf';
import type { GetClusterMetadataResponseSchema } from '@fleetmq/gen/client/metadata';
import type { ConfigEntry, TopicMetadata } from '@fleetmq/gen/common/metadata';
import type { DescribeClusterResponseSchema, FailedReplica } from '@fleetmq/gen/controller/admin';
import type { Offset } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import type { PartitionRef } from '../rpc/offsets.ts';

export interface CreateTopicOptions extends CallBounds {
  /** Default 1. The controllers' `limits.partitions-per-topic` caps it, by default at 10,000. */
  readonly partitions?: number;
  /** Default: the smaller of 3 and the number of brokers, including any that is down if the topic can take writes without it. */
  readonly replicationFactor?: number;
  /** Topic settings, such as `{ 'retention.ms': '86400000' }`. */
  readonly config?: Readonly<Record<string, string>>;
  /**
   * The broker IDs of each partition, preferred leader first, instead of `replicationFactor`. Default: spread over
   * racks and brokers.
   */
  readonly assignments?: readonly (readonly number[])[];
  /** Returns what would be created, without creating it. Default false. */
  readonly validateOnly?: boolean;
  /** Returns an existing topic, whatever its settings, instead of throwing. Default false. */
  readonly ifNotExists?: boolean;
}

export interface ConfigureTopicOptions extends CallBounds {
  /** New values of topic settings, such as `{ 'retention.ms': '86400000' }`. */
  readonly config?: Readonly<Record<string, string>>;
  /** The names of topic settings that revert to their inherited value. */
  readonly remove?: readonly string[];
  /** Returns the settings as they would be, without changing them. Default false. */
  readonly validateOnly?: boolean;
}

export interface TopicDescription {
  readonly topic: TopicMetadata;
  /** Every setting, with its source. */
  readonly config: readonly ConfigEntry[];
  /** Replicas whose log is corrupt or was closed after an error, as their brokers report them. */
  readonly failedReplicas: readonly FailedReplica[];
}

/** The address of a controller's internal listener. */
export interface ControllerAddress {
  readonly host: string;
  readonly port: number;
}

export interface AddControllerOptions extends CallBounds {
  /** The ID that the controller at the address must have. Default: any. */
  readonly id?: number;
  /** The controller's disk ID, for adding one that is not running yet. Default: the controller is asked. */
  readonly diskId?: string;
  /** Keeps it a learner, which does not vote. Default false. */
  readonly learnerOnly?: boolean;
}

export interface DrainOptions extends CallBounds {
  /** Also reassigns the broker's replicas to other brokers. Default false. */
  readonly moveReplicas?: boolean;
  /** Ends the drain, so that the broker may lead again. Default false. */
  readonly cancel?: boolean;
  /** Throttles each broker that sends replicas. Requires `moveReplicas`. Default: unlimited. */
  readonly bytesPerSecondMax?: number;
}

export interface DrainedBroker {
  /** The number of partitions that the broker still leads. */
  readonly remainingLeaders: number;
  /** The reassignment that moves its replicas, or empty if there is none. */
  readonly reassignmentId: string;
}

export type ClusterDescription = MessageShape<typeof DescribeClusterResponseSchema>;
export type ClusterMetadata = MessageShape<typeof GetClusterMetadataResponseSchema>;

export interface ListTopicsOptions extends CallBounds {
  /** Lists only topics whose name starts with this. */
  readonly prefix?: string;
  /** Also lists the cluster's internal topics. Default false. */
  readonly includeInternal?: boolean;
}

export interface ListOffsetsOptions extends CallBounds {
  /** Adds each partition's `sizeBytes`, `remoteBytes`, `tieringProblem` and `markerCount` to the results. Default false. */
  readonly sizes?: boolean;
  /**
   * With `'uncommitted'`, `'latest'` is the high watermark instead of the last stable offset. Default `'committed'`.
   */
  readonly isolation?: 'committed' | 'uncommitted';
}

export interface OffsetListing extends PartitionRef {
  readonly offset: Offset;
}
