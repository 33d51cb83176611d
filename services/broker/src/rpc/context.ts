/** The dependencies of a broker's RPC handlers. Each listener has its own context. */

import type { ListenerName, MetadataImage } from '@fleetmq/metadata';
import type { ControllerCalls, LatestMetadata, MetadataWatch } from '@fleetmq/metadata/link';
import type { BufferPool, Checksum, Clock, Conditions, LimitLog, Random, Timers } from '@fleetmq/shared';
import type { BrokerConfig } from '../config.ts';
import type { FetchBounds } from '../domain/fetch.ts';
import type { Backup } from '../shell/backup/backup.ts';
import type { BrokerCalls } from '../shell/cluster/broker-calls.ts';
import type { ControllerLink } from '../shell/cluster/controller-link.ts';
import type { DeletionGuard } from '../shell/cluster/deletion-guard.ts';
import type { Migrations } from '../shell/cluster/migrations.ts';
import type { Barriers } from '../shell/coordinators/barriers.ts';
import type { GroupTransactions } from '../shell/coordinators/group-transactions.ts';
import type { Groups } from '../shell/coordinators/groups.ts';
import type { Participants } from '../shell/coordinators/participants.ts';
import type { PeerQuestions } from '../shell/coordinators/peer-questions.ts';
import type { TopicMatcher } from '../shell/coordinators/topic-matcher.ts';
import type { Transactions } from '../shell/coordinators/transactions.ts';
import type { Budgets } from '../shell/core-types.ts';
import type { ErasureAudit } from '../shell/erasure/audit.ts';
import type { ErasureHolders } from '../shell/erasure-status/holders.ts';
import type { Fetcher } from '../shell/fetch/fetcher.ts';
import type { ReaderAdmission } from '../shell/fetch/reader-admission.ts';
import type { RecordAges } from '../shell/fetch/record-ages.ts';
import type { ImportSpace } from '../shell/import/import-space.ts';
import type { KeyLookups } from '../shell/keys/key-lookups.ts';
import type { BrokerMetrics } from '../shell/metrics.ts';
import type { MetricsHistory } from '../shell/metrics-history.ts';
import type { Partitions } from '../shell/partitions/partitions.ts';
import type { Producer } from '../shell/produce/producer.ts';
import type { ProducerIds } from '../shell/produce/producer-ids.ts';
import type { Queues } from '../shell/queues/queues.ts';
import type { Repairs } from '../shell/repair/repairs.ts';
import type { ReplicationReceiver } from '../shell/replication/follower.ts';
import type { Replicator } from '../shell/replication/replicator.ts';
import type { DiskPressure } from '../shell/tiering/disk-pressure.ts';
import type { RemoteReader } from '../shell/tiering/remote-reader.ts';
import type { Tiering } from '../shell/tiering/tiering.ts';

export interface StreamLimits {
  /** The maximum number of requests in flight on one ProduceStream. */
  readonly requestsMax: number;
  /** The maximum bytes in flight on one ProduceStream. */
  readonly bytesMax: number;
  readonly subscriptionsMax: number;
  /** The maximum bytes in flight on one ReplicateStream. */
  readonly replicationBytesMax: number;
}

export interface RpcContext {
  readonly localId: number;
  /** The listener whose addresses appear in leader hints and metadata. */
  readonly listener: ListenerName;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly later: (run: () => void) => void;
  readonly checksum: Checksum;
  /** The pool that holds large requests. */
  readonly buffers: BufferPool;
  readonly image: MetadataImage;
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly latest: LatestMetadata;
  readonly link: ControllerLink;
  readonly brokers: BrokerCalls;
  readonly deletionGuard: DeletionGuard;
  readonly budgets: Budgets;
  readonly partitions: Partitions;
  readonly producer: Producer;
  readonly producerIds: ProducerIds;
  readonly fetcher: Fetcher;
  readonly auditErasure: ErasureAudit;
  readonly limitLog: LimitLog;
  readonly conditions: Conditions;
  readonly readerAdmission: ReaderAdmission;
  readonly recordAges: RecordAges;
  readonly keyLookups: KeyLookups;
  readonly groups: Groups;
  readonly barriers: Barriers;
  /** Generates an ID for a member that joins without one. */
  readonly newMemberId: () => string;
  readonly groupTransactions: GroupTransactions;
  readonly transactions: Transactions;
  readonly participants: Participants;
  readonly queues: Queues;
  readonly matcher: TopicMatcher;
  readonly peers: PeerQuestions;
  readonly receiver: ReplicationReceiver;
  readonly replicator: Replicator;
  readonly migrations: Migrations;
  readonly backup: Backup;
  readonly tiering: Tiering;
  readonly remoteReader: RemoteReader;
  readonly pressure: DiskPressure;
  readonly importSpace: ImportSpace;
  readonly repairs: Repairs;
  readonly erasureHolders: ErasureHolders;
  readonly config: BrokerConfig;
  readonly random: Random;
  readonly metrics: BrokerMetrics;
  readonly history: MetricsHistory;
  readonly fetchBounds: FetchBounds;
  readonly streams: StreamLimits;
  /** The number of open subscriptions across all listeners. */
  readonly subscriptions: { count: number };
  readonly securityMode: string;
  readonly serverVersion: string;
  /** Throws NOT_AVAILABLE or SHUTTING_DOWN while this broker may not serve. */
  readonly assertServing: () => void;
}
