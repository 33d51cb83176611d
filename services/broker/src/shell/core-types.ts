/** The options and parts of the broker core that core.ts builds. */

import type { ControllerCalls, LatestMetadata, MetadataWatch } from '@fleetmq/metadata/link';
import type { LaneTransport } from '@fleetmq/rpc';
import type { SchemaChecker } from '@fleetmq/schema/jobs';
import type { AccessGate } from '@fleetmq/security/gate';
import type {
  BufferPool,
  Checksum,
  Clock,
  Conditions,
  Disk,
  LimitLog,
  Logger,
  MemoryBudget,
  MemoryShare,
  MessageBudget,
  Random,
  StorageGuard,
  Timers,
} from '@fleetmq/shared';
import type { MetricsRegistry } from '@fleetmq/shared/node';
import type { BrokerConfig } from '../config.ts';
import type { Alarm } from './alarm.ts';
import type { Backup, BackupPorts } from './backup/backup.ts';
import type { ByteBudget } from './byte-budget.ts';
import type { BrokerCalls } from './cluster/broker-calls.ts';
import type { ControllerLink, ControllerLinkOptions } from './cluster/controller-link.ts';
import type { Migrations } from './cluster/migrations.ts';
import type { PeerProbes } from './cluster/peer-probes.ts';
import type { SpeedMeter } from './cluster/speed-meter.ts';
import type { Barriers } from './coordinators/barriers.ts';
import type { GroupTransactions } from './coordinators/group-transactions.ts';
import type { Groups } from './coordinators/groups.ts';
import type { Participants } from './coordinators/participants.ts';
import type { PeerQuestions } from './coordinators/peer-questions.ts';
import type { TopicMatcher } from './coordinators/topic-matcher.ts';
import type { Transactions } from './coordinators/transactions.ts';
import type { DiskHeadroom } from './disk-headroom.ts';
import type { ErasureAudit } from './erasure/audit.ts';
import type { ErasureHolders } from './erasure-status/holders.ts';
import type { Fetcher } from './fetch/fetcher.ts';
import type { BatchInflater } from './fetch/inflater.ts';
import type { ReaderAdmission } from './fetch/reader-admission.ts';
import type { RecordAges } from './fetch/record-ages.ts';
import type { ImportSpace } from './import/import-space.ts';
import type { KeyIndexes } from './keys/key-indexes.ts';
import type { KeyLookups } from './keys/key-lookups.ts';
import type { Compactor } from './maintenance/compactor.ts';
import type { Retention } from './maintenance/retention.ts';
import type { Scrubber } from './maintenance/scrubber.ts';
import type { BrokerMetrics } from './metrics.ts';
import type { Partitions } from './partitions/partitions.ts';
import type { TimedDisk } from './partitions/timed-disk.ts';
import type { Producer } from './produce/producer.ts';
import type { ProducerIds } from './produce/producer-ids.ts';
import type { Purgatory } from './produce/purgatory.ts';
import type { Queues } from './queues/queues.ts';
import type { Repairs } from './repair/repairs.ts';
import type { ReplicationReceiver } from './replication/follower.ts';
import type { IsrProposer } from './replication/isr-proposer.ts';
import type { MoveProgress } from './replication/move-progress.ts';
import type { Replicator } from './replication/replicator.ts';
import type { DiskPressure } from './tiering/disk-pressure.ts';
import type { RemoteReader } from './tiering/remote-reader.ts';
import type { Tiering } from './tiering/tiering.ts';

export interface CoreOptions extends BackupPorts {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly conditions: Conditions;
  readonly memoryBudget: MemoryBudget;
  /** See `ServiceContext`. */
  readonly listServerDirectory?: (() => Promise<readonly string[]>) | undefined;
  readonly disk: Disk;
  readonly timedDisk: TimedDisk;
  readonly guard: StorageGuard;
  readonly freeBytes?: (() => Promise<number>) | undefined;
  readonly journal: { readonly backlogBytes: number; readonly hasFiles: boolean; scrub(): Promise<void> };
  readonly checksum: Checksum;
  readonly buffers: BufferPool;
  readonly inflater: BatchInflater;
  /** Simulations have none. */
  readonly schemaChecker?: SchemaChecker | undefined;
  readonly watch: MetadataWatch;
  readonly gate: AccessGate;
  readonly calls: ControllerCalls;
  readonly latest: LatestMetadata;
  readonly transportAt: (url: string) => LaneTransport;
  readonly metrics: BrokerMetrics;
  readonly registry: MetricsRegistry;
  readonly watermarks: ReadonlyMap<string, number>;
  readonly link: Pick<ControllerLinkOptions, 'diskId' | 'previousBrokerEpoch' | 'onEnded' | 'onStateChange'>;
}

export interface Core extends Handlers, Maintenance, ServingChecks {
  /** Registration, heartbeats and controlled shutdown. */
  readonly link: ControllerLink;
  readonly meter: SpeedMeter;
  readonly probes: PeerProbes;
  /** The leader's side of replication. */
  readonly replicator: Replicator;
  /** The replicas on this broker. */
  readonly partitions: Partitions;
  readonly budgets: Budgets;
  readonly migrations: Migrations;
  readonly backup: Backup;
  readonly tiering: Tiering;
  readonly remoteReader: RemoteReader;
  readonly pressure: DiskPressure;
  readonly importSpace: ImportSpace;
  readonly repairs: Repairs;
  readonly brokers: BrokerCalls;
  readonly erasureHolders: ErasureHolders;
  readonly auditErasure: ErasureAudit;
  /** Returns the progress of the reassignments of the partitions that this broker leads. */
  readonly moves: () => MoveProgress[];
  /** Opens this broker's replicas, and applies metadata changes from then on. */
  readonly follow: () => void;
  /** Refuses new requests from now on. */
  readonly beginStop: () => void;
}

/** The objects that handle requests from clients and from other brokers. */
export interface Handlers extends Coordinators {
  readonly producer: Producer;
  readonly producerIds: ProducerIds;
  readonly fetcher: Fetcher;
  readonly limitLog: LimitLog;
  readonly readerAdmission: ReaderAdmission;
  readonly recordAges: RecordAges;
  readonly keyIndexes: KeyIndexes;
  readonly keyLookups: KeyLookups;
  /** The follower's side of replication. */
  readonly receiver: ReplicationReceiver;
  /** Queries other brokers for offsets and groups. */
  readonly peers: PeerQuestions;
}

export interface Coordinators {
  /** The group coordinators. */
  readonly groups: Groups;
  readonly barriers: Barriers;
  readonly groupTransactions: GroupTransactions;
  /** Resolves the topic patterns of group members. */
  readonly matcher: TopicMatcher;
  readonly newMemberId: () => string;
  /** The transaction coordinators. */
  readonly transactions: Transactions;
  /** Applies the outcome of a transaction to the partitions and groups on this broker. */
  readonly participants: Participants;
  /** The queue coordinators. */
  readonly queues: Queues;
}

/** Background tasks, which run periodically or while something waits for them. */
export interface Maintenance {
  readonly isrProposer: IsrProposer;
  readonly retention: Retention;
  readonly compactor: Compactor;
  readonly scrubber: Scrubber;
  /** Times out produce requests that wait for acknowledgments. */
  readonly purgatory: Purgatory;
  /** Retries rebuilding failed logs from other replicas. */
  readonly rebuilding: Alarm;
}

export interface ServingChecks {
  /** Throws while the broker is stopping or has not caught up with the metadata. */
  readonly assertServing: () => void;
  /** Like `assertServing`, and also throws while the broker is fenced or its backup forbids writes. */
  readonly assertWritable: () => void;
}

export interface Budgets {
  /** Batches that are not on disk yet. */
  readonly pending: ByteBudget;
  readonly pendingShare: MemoryShare;
  /** Fetch responses that have not been sent yet. */
  readonly responses: MessageBudget;
  /** Free space on the disk. */
  readonly disk: DiskHeadroom;
}
