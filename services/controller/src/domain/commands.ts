/**
 * The commands of the metadata state machine and their results, as plain values. Commands are the payload of the
 * controllers' log (`controller/metadata_log.proto`), and `wire/commands.ts` encodes and decodes them.
 *
 * A command states a change and its preconditions, such as epochs and counts, and `apply.ts` decides the outcome. The
 * command carries everything that depended on randomness or a clock when it was proposed, such as IDs and assignments,
 * so that every node reaches the same result.
 */

import type {
  ClusterOrigin,
  EndpointImage,
  FeatureLevels,
  ImportPosition,
  PartitionImage,
  RemoteLog,
  SchemaVersion,
  SecurityEntry,
  ServerRegistry,
  SlowPart,
  TopicImage,
} from '@fleetmq/metadata';
import type {
  BrokerEpoch,
  BrokerId,
  LeaderEpoch,
  MetadataVersion,
  PartitionEpoch,
  PartitionId,
  TopicId,
} from '@fleetmq/shared';

/** The brokers that hold one partition. The first is the preferred leader. */
export type Assignment = readonly BrokerId[];

export interface RegisterBroker {
  readonly kind: 'register-broker';
  readonly brokerId: BrokerId;
  /** The random ID of the broker process. Registering again with the same ID has no effect. */
  readonly incarnationId: string;
  readonly rackId: string;
  readonly endpoints: readonly EndpointImage[];
  /** The random ID of the data directory. */
  readonly diskId: string;
  /** The data directory was closed cleanly, so its logs are intact. */
  readonly cleanShutdown: boolean;
  /** The epoch of the incarnation that shut down cleanly, or 0 if it is unknown. */
  readonly previousBrokerEpoch: BrokerEpoch;
  readonly features: ReadonlyMap<string, number>;
}

/** Identifies one incarnation of a broker. A command for any but the current incarnation is rejected. */
export interface BrokerLife {
  readonly brokerId: BrokerId;
  readonly brokerEpoch: BrokerEpoch;
}

export interface FenceBroker extends BrokerLife {
  readonly kind: 'fence-broker';
}

/** Puts a fenced or draining broker into service. A broker that an operator has drained keeps draining. */
export interface UnfenceBroker extends BrokerLife {
  readonly kind: 'unfence-broker';
  /** Cancels the operator's drain. A fenced broker stays fenced. */
  readonly cancelDrain?: true;
}

export interface UnregisterBroker {
  readonly kind: 'unregister-broker';
  readonly brokerId: BrokerId;
}

export interface DrainBroker extends BrokerLife {
  readonly kind: 'drain-broker';
  /** The broker is about to stop, and leaves every ISR that is large enough without it. */
  readonly stopping?: true;
  /** The broker stays drained across restarts, until the drain is canceled. */
  readonly keep?: true;
}

export interface DemoteBroker extends BrokerLife {
  readonly kind: 'demote-broker';
  /** Absent to end the demotion. */
  readonly slow?: SlowPart;
}

export interface CreateTopic extends Pick<TopicImage, 'chosenReplicas' | 'manuallyPlaced'> {
  readonly kind: 'create-topic';
  readonly name: string;
  readonly topicId: TopicId;
  readonly assignments: readonly Assignment[];
  readonly config: ReadonlyMap<string, string>;
  readonly internal: boolean;
  /** The restore that fills the topic. */
  readonly restoreId?: string;
}

/** Opens a restore's topics to clients, all at once. */
export interface FinishRestore {
  readonly kind: 'finish-restore';
  readonly restoreId: string;
  /** Ignored below metadata.version 20. */
  readonly origin?: ClusterOrigin;
  /** With an empty `restoreId`, the command only advances these positions. */
  readonly imported?: readonly { readonly topicId: TopicId; readonly positions: readonly ImportPosition[] }[];
}

/** Has no effect unless `remote` has the next revision. */
export interface AlterRemoteLog {
  readonly kind: 'alter-remote-log';
  readonly topicId: TopicId;
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly remote: RemoteLog;
}

export interface DeleteTopic {
  readonly kind: 'delete-topic';
  readonly topicId: TopicId;
}

export interface AddPartitions {
  readonly kind: 'add-partitions';
  readonly topicId: TopicId;
  /** Precondition: the topic has this many partitions. */
  readonly currentCount: number;
  readonly assignments: readonly Assignment[];
}

export interface AlterConfig {
  readonly kind: 'alter-config';
  /** If undefined, the command changes the cluster defaults. */
  readonly topicId: TopicId | undefined;
  readonly set: ReadonlyMap<string, string>;
  readonly remove: readonly string[];
  /** Optional precondition, for cluster defaults only: they have not changed after this version. */
  readonly expectedVersion?: MetadataVersion | undefined;
}

export interface AlterSchemas {
  readonly kind: 'alter-schemas';
  readonly topicId: TopicId;
  /** Precondition: the topic has exactly these versions, and has never had one that is added. */
  readonly expectedVersions: readonly number[];
  readonly add: readonly SchemaVersion[];
  readonly remove: readonly number[];
  /** For a restore: the highest number that a deleted version has had. */
  readonly lastVersion?: number;
}

export interface ChangeIsr extends BrokerLife {
  readonly kind: 'change-isr';
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: PartitionEpoch;
  readonly inSyncReplicas: readonly BrokerLife[];
}

export interface ElectLeader {
  readonly kind: 'elect-leader';
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  /** 0 selects the preferred leader. */
  readonly targetId: BrokerId;
  /** Optional precondition: the partition has this leader epoch. */
  readonly leaderEpoch: LeaderEpoch | undefined;
}

export interface AllocateProducerIds extends BrokerLife {
  readonly kind: 'allocate-producer-ids';
  readonly count: number;
}

export interface SetClusterId {
  readonly kind: 'set-cluster-id';
  readonly clusterId: string;
  /** The feature levels that the new cluster starts with. */
  readonly features: FeatureLevels;
  /** If undefined, producer IDs start at 1, as in older clusters. */
  readonly firstProducerId?: bigint | undefined;
}

export interface ReplicaMove {
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  readonly targetReplicas: Assignment;
  /** Precondition: the partition still has these replicas, which the plan was made for. */
  readonly sourceReplicas: Assignment;
}

export interface StartReassignment {
  readonly kind: 'start-reassignment';
  readonly reassignmentId: string;
  readonly moves: readonly ReplicaMove[];
  /** Limits the rate at which each broker sends to the new replicas. If absent, there is no throttle. */
  readonly bytesPerSecondMax?: number;
  /** Who chose the replicas. Absent for a drain, and in a cluster without registered servers. */
  readonly chosenBy?: 'operator' | 'planner';
}

/** Changes a running reassignment that could not finish otherwise. */
export interface AdjustReassignment {
  readonly kind: 'adjust-reassignment';
  readonly reassignmentId: string;
  readonly bytesPerSecondMax?: number;
  /** A broker that will not return, which is taken out of the target replicas. */
  readonly abandonedId?: BrokerId;
}

export interface AlterServers {
  readonly kind: 'alter-servers';
  /** Precondition: it has the next revision. */
  readonly registry: ServerRegistry;
}

export interface CancelReassignment {
  readonly kind: 'cancel-reassignment';
  readonly reassignmentId: string;
}

export interface SetFeatures {
  readonly kind: 'set-features';
  readonly levels: FeatureLevels;
}

/** A replica whose log was verified as intact by this incarnation of its broker. */
export interface ProvenReplica extends BrokerLife {
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  /** Precondition: the partition has this leader epoch. */
  readonly leaderEpoch: LeaderEpoch;
}

export interface ElectProven {
  readonly kind: 'elect-proven';
  readonly replicas: readonly ProvenReplica[];
}

/** Reports that a replica's log was closed after an error, or that a leader is cut off from its followers. */
export interface FailReplica extends BrokerLife {
  readonly kind: 'fail-replica';
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  /** The log is intact and can resume in a new leader epoch. */
  readonly needsNewEpoch: boolean;
  /** Other replicas that are known to be unfit too, so none is elected. */
  readonly alsoFailed: readonly BrokerId[];
}

/** Elects a replica that may lack committed records. */
export interface ElectUnclean {
  readonly kind: 'elect-unclean';
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  readonly targetId: BrokerId;
  /** Precondition: the partition has this partition epoch. */
  readonly partitionEpoch: PartitionEpoch;
}

/** Removes and then stores users, ACLs, quotas, token keys and revocations, in one step. */
export interface AlterSecurity {
  readonly kind: 'alter-security';
  readonly put: readonly SecurityEntry[];
  /** Keys from `securityKey`. */
  readonly remove: readonly string[];
  /** The command has no effect if a user exists. */
  readonly onlyIfNoUsers: boolean;
}

export type MetadataCommand =
  | RegisterBroker
  | FenceBroker
  | UnfenceBroker
  | UnregisterBroker
  | DrainBroker
  | DemoteBroker
  | CreateTopic
  | DeleteTopic
  | AddPartitions
  | AlterConfig
  | ChangeIsr
  | ElectLeader
  | AllocateProducerIds
  | SetClusterId
  | StartReassignment
  | CancelReassignment
  | AdjustReassignment
  | AlterServers
  | SetFeatures
  | ElectProven
  | ElectUnclean
  | FailReplica
  | AlterSecurity
  | AlterSchemas
  | FinishRestore
  | AlterRemoteLog;

export interface ProducerIdBlock {
  readonly first: bigint;
  readonly count: number;
}

/** Counts the partitions that revert to their source replicas, and those that cannot. */
export interface CancelledMoves {
  readonly cancelled: number;
  readonly remaining: number;
}

/** The result types of the commands that return a value. */
export interface CommandResults {
  'register-broker': BrokerEpoch;
  'change-isr': PartitionImage;
  'elect-leader': PartitionImage;
  'elect-unclean': PartitionImage;
  'allocate-producer-ids': ProducerIdBlock;
  'cancel-reassignment': CancelledMoves;
  /** The number of entries removed. */
  'alter-security': number;
}

export type ResultOf<Command extends MetadataCommand> = Command['kind'] extends keyof CommandResults
  ? CommandResults[Command['kind']]
  : undefined;
