/**
 * The values that make up the metadata: brokers, topics, partitions and cluster-wide state. All are immutable, so a
 * change produces a new value. `controller/metadata_log.proto` defines the same shapes on the wire.
 *
 * Invariants:
 * - IDs are unique.
 * - `leaderId` is 0 or one of `replicas`.
 * - `inSyncReplicas` and `eligibleReplicas` are disjoint subsets of `replicas`.
 * - During a reassignment, `replicas` lists the target replicas, followed by the source replicas that will be removed
 *   (KIP-455).
 */

import {
  type BrokerEpoch,
  type BrokerId,
  DomainError,
  type LeaderEpoch,
  type MetadataVersion,
  type PartitionEpoch,
  type PartitionId,
  type TopicId,
} from '@fleetmq/shared';
import type { ImportPosition } from './imports.ts';
import { describeClosedTopic, importIdOf } from './imports.ts';
import type { RemoteLog } from './remote-log.ts';
import type { SecurityEntry } from './security.ts';
import type { ServerRegistry } from './servers.ts';

/** Which listener of a node an address belongs to. */
export type ListenerName = 'client' | 'internal' | 'ops';

export interface EndpointImage {
  readonly listener: ListenerName;
  readonly host: string;
  readonly port: number;
  readonly tls: boolean;
}

/**
 * A broker is in one of these states:
 * - `fenced`: it is registered, but has missed its heartbeats or has not caught up. It leads no partition and does not
 *   count towards any ISR.
 * - `active`: it is in service.
 * - `draining`: it is transferring its leaderships, because it is about to stop or an operator has drained it.
 */
export type BrokerState = 'fenced' | 'active' | 'draining';

export interface BrokerImage {
  readonly brokerId: BrokerId;
  /** The Raft index of the broker's registration. */
  readonly brokerEpoch: BrokerEpoch;
  /** A random ID of the broker's process. */
  readonly incarnationId: string;
  /** Empty if the broker has no rack. */
  readonly rackId: string;
  readonly endpoints: readonly EndpointImage[];
  readonly state: BrokerState;
  /** A random ID of the broker's data directory. */
  readonly diskId: string;
  /** The highest level of each feature that the broker supports. */
  readonly features: ReadonlyMap<string, number>;
  /**
   * This incarnation started with cleanly closed logs, or with no logs. Absent if that is unknown, and before
   * metadata.version 3.
   */
  readonly cleanStart?: true;
  /**
   * An operator has drained the broker. Until that is cancelled, it is `draining` whenever it is in service.
   */
  readonly drained?: true;
  /** The broker is about to stop, and joins no ISR. */
  readonly stopping?: true;
  /** The broker is demoted: it leads, and is in an ISR, only where it is needed. */
  readonly slow?: SlowPart;
}

export type SlowPart = 'disk' | 'network';

export interface TopicImage {
  readonly topicId: TopicId;
  readonly name: string;
  /** The settings that override the cluster's defaults. See `settings.ts`. */
  readonly config: ReadonlyMap<string, string>;
  /** Whether the cluster itself creates and writes the topic. */
  readonly internal: boolean;
  readonly partitionCount: number;
  /** Set while a restore or an import (imports.ts) fills the topic, which clients cannot use. */
  readonly restoreId?: string;
  /** The restore that has filled and opened the topic. */
  readonly restoredBy?: string;
  /** By partition, for an imported topic (imports.ts). */
  readonly importPositions?: readonly ImportPosition[];
  /** Oldest first. Absent if the topic has no schema. */
  readonly schemas?: readonly SchemaVersion[];
  /** The highest schema version that the topic has ever had, so that no number is reused. */
  readonly lastSchemaVersion?: number;
  /** The replication factor, if it was chosen explicitly. */
  readonly chosenReplicas?: number;
  /** An operator has assigned replicas, so the cluster keeps their order. */
  readonly manuallyPlaced?: true;
}

/** One version of the schema of a topic's values. `common/schema.proto` describes the fields. */
export interface SchemaVersion {
  readonly version: number;
  readonly format: 'protobuf' | 'json-schema';
  readonly content: Uint8Array;
  readonly message: string;
  readonly createdAtMs: number;
  readonly forced: boolean;
}

export interface PartitionImage {
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  /** 0 while the partition has no leader. */
  readonly leaderId: BrokerId;
  readonly leaderEpoch: LeaderEpoch;
  /** The first is the preferred leader. */
  readonly replicas: readonly BrokerId[];
  readonly inSyncReplicas: readonly BrokerId[];
  readonly partitionEpoch: PartitionEpoch;
  /**
   * The replicas that are not in the ISR but have every committed record (KIP-966). Absent if there are none, and
   * before metadata.version 3.
   */
  readonly eligibleReplicas?: readonly BrokerId[];
  /** Absent unless the partition is being reassigned. */
  readonly move?: PartitionMove;
  /** The latest unclean election. Absent if there has never been one. */
  readonly uncleanElection?: UncleanElection;
  /** Absent unless the partition has used tiered storage. */
  readonly remote?: RemoteLog;
}

/** An election in which an operator let an out-of-sync replica lead, so that the partition continued from its log. */
export interface UncleanElection {
  readonly leaderId: BrokerId;
  /** The leader epoch that the election started. */
  readonly leaderEpoch: LeaderEpoch;
}

/** One partition's reassignment to other brokers. */
export interface PartitionMove {
  readonly reassignmentId: string;
  /** The replicas before the reassignment. */
  readonly sourceReplicas: readonly BrokerId[];
  /** The replicas that the partition will have once all of them are in sync. */
  readonly targetReplicas: readonly BrokerId[];
}

/** A set of partition moves that were requested together. */
export interface ReassignmentImage {
  /** 32 hexadecimal digits. */
  readonly reassignmentId: string;
  /** Measured by the wall clock of the controller leader that proposed the reassignment. */
  readonly startedAtMs: number;
  readonly totalPartitions: number;
  readonly donePartitions: number;
  /** The partitions that were returned to their source replicas, or deleted with their topic. */
  readonly cancelledPartitions: number;
  /** 0 while the reassignment is running. */
  readonly endedAtMs: number;
  /** The rate at which each broker may send to the replicas that this reassignment adds. Absent if unthrottled. */
  readonly bytesPerSecondMax?: number;
  /** The cluster started it, because a server joined or is leaving. */
  readonly automatic?: true;
}

export interface ClusterImage {
  /** Empty until the cluster has been given an ID. */
  readonly clusterId: string;
  /** The cluster-wide defaults for topic settings, which override the built-in ones. */
  readonly config: ReadonlyMap<string, string>;
  /** The first producer ID that has not been allocated. */
  readonly nextProducerId: bigint;
  /** The feature levels in use. See `features.ts`. */
  readonly features: ReadonlyMap<string, number>;
  /** The metadata version at which `config` last changed. It is 0 before metadata.version 2. */
  readonly configVersion: MetadataVersion;
  /** The latest restore of another cluster's whole backup. */
  readonly origin?: ClusterOrigin;
  /** Absent until the first invitation has been created. */
  readonly servers?: ServerRegistry;
}

/** `controller/metadata_log.proto` describes the fields. */
export interface ClusterOrigin {
  readonly restoreId: string;
  readonly clusterId: string;
  readonly timeMs: bigint;
  readonly automatic: boolean;
}

/** Drops a message's other properties, which an image must not hold. */
export function copyOrigin({ restoreId, clusterId, timeMs, automatic }: ClusterOrigin): ClusterOrigin {
  return { restoreId, clusterId, timeMs, automatic };
}

/**
 * The complete metadata at one version. Brokers and topics are sorted by ID, partitions by topic ID and number, and
 * reassignments by start time.
 */
export interface MetadataSnapshotImage {
  readonly version: MetadataVersion;
  readonly cluster: ClusterImage;
  readonly brokers: readonly BrokerImage[];
  readonly topics: readonly TopicImage[];
  readonly partitions: readonly PartitionImage[];
  readonly reassignments: readonly ReassignmentImage[];
  /** Absent if there are none. */
  readonly security?: readonly SecurityEntry[];
}

/** The id that stands for "no broker". */
export const noBroker: BrokerId = 0 as BrokerId;

export const emptyCluster: ClusterImage = {
  clusterId: '',
  config: new Map(),
  nextProducerId: 1n,
  features: new Map(),
  configVersion: 0 as MetadataVersion,
};

/**
 * Returns the number of replicas that a partition's settings and acknowledgments may rely on. During a reassignment it
 * is the smaller of the source and target counts, so that no write waits for new replicas to catch up.
 */
export function replicationFactorOf({ replicas, move }: Pick<PartitionImage, 'replicas' | 'move'>): number {
  return move === undefined ? replicas.length : Math.min(move.sourceReplicas.length, move.targetReplicas.length);
}

/** Returns the replicas that the partition's reassignment adds. */
export function addingReplicas({ move }: PartitionImage): readonly BrokerId[] {
  return move === undefined ? [] : move.targetReplicas.filter((brokerId) => !move.sourceReplicas.includes(brokerId));
}

/** Returns the replicas that the partition's reassignment removes when it completes. */
export function removingReplicas({ move }: PartitionImage): readonly BrokerId[] {
  return move === undefined ? [] : move.sourceReplicas.filter((brokerId) => !move.targetReplicas.includes(brokerId));
}

/** Whether a leader may add the broker to its ISR. */
export function mayJoinIsr({ state, drained, stopping }: BrokerImage): boolean {
  return state === 'active' || (state === 'draining' && drained === true && stopping !== true);
}

/** Whether a demoted broker belongs in the ISR, because too few active brokers are there or a reassignment waits only for demoted ones. */
export function isNeededInIsr(
  brokerId: number,
  { inSyncReplicas, move }: Pick<PartitionImage, 'inSyncReplicas' | 'move'>,
  minInsync: number,
  image: { broker(brokerId: BrokerId): BrokerImage | undefined },
): boolean {
  const others = inSyncReplicas.filter((id) => id !== brokerId && image.broker(id)?.state === 'active');
  // A partition with a single in-sync replica could not fail over.
  if (others.length < Math.max(minInsync, 2)) return true;
  const targets = move?.targetReplicas ?? [];
  const isReady = (id: BrokerId): boolean =>
    id === brokerId || inSyncReplicas.includes(id) || image.broker(id)?.slow !== undefined;
  return targets.includes(brokerId as BrokerId) && targets.every(isReady);
}

/** Returns the broker that coordinates the backup. `brokers` must be ordered by ID. */
export function backupCoordinatorOf(brokers: readonly BrokerImage[]): BrokerImage | undefined {
  return brokers.find(({ state }) => state !== 'fenced');
}

/** Throws NOT_AVAILABLE while a restore or an import fills the topic. */
export function assertRestored(name: string, topic: Pick<TopicImage, 'restoreId'> | undefined): void {
  if (topic?.restoreId === undefined) return;
  throw new DomainError('NOT_AVAILABLE', describeClosedTopic(name, importIdOf(topic) !== undefined), {
    retryAfterMs: 500,
  });
}

/** Returns the broker's endpoint for this listener, if it has one. */
export function endpointOf(broker: BrokerImage, listener: ListenerName): EndpointImage | undefined {
  return broker.endpoints.find((endpoint) => endpoint.listener === listener);
}

/** Returns `host:port` as it appears in a URL, with an IPv6 address in brackets. */
export function authorityOf({ host, port }: { readonly host: string; readonly port: number }): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns `http(s)://host:port`. A gateway finds a listener in its own process by this exact string. */
export function urlOfEndpoint({ tls, host, port }: EndpointImage): string {
  return `${tls ? 'https' : 'http'}://${authorityOf({ host, port })}`;
}

/** Compares strings by UTF-16 code units, so the order is the same on every node, whatever its locale. */
export function compareText(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

/** Compares by topic ID, then by partition number. */
export function comparePartitions(left: PartitionImage, right: PartitionImage): number {
  return compareText(left.topicId, right.topicId) || left.partition - right.partition;
}

/** Compares by start time, then by ID. */
export function compareReassignments(left: ReassignmentImage, right: ReassignmentImage): number {
  return left.startedAtMs - right.startedAtMs || compareText(left.reassignmentId, right.reassignmentId);
}
