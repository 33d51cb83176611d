/**
 * The broker's exports for `@fleetmq/simulator` only: a node without listeners, its routes, the state that invariants
 * read, and the classes that mutants patch.
 */
export { type BrokerConfig, brokerSchema } from '../config.ts';
export { Cut } from '../domain/backup/cut.ts';
export { History } from '../domain/backup/history.ts';
export { Lineages } from '../domain/backup/lineage.ts';
export { type PointName, parsePoint } from '../domain/backup/names.ts';
export { OffsetRuns } from '../domain/backup/offset-runs.ts';
export { neverComplete } from '../domain/backup/position.ts';
export { shiftProducerId } from '../domain/backup/restamp.ts';
export { RewritePass } from '../domain/backup/rewrite.ts';
export { BoundedWall } from '../domain/bounded-wall.ts';
export { FollowerAccount } from '../domain/follower-account.ts';
export { IsrState } from '../domain/isr.ts';
export { LeaderState } from '../domain/leader.ts';
export { PartitionState } from '../domain/partition.ts';

export { borrowedSpans } from '../domain/tiering/borrowing.ts';
export { parseRemote, type RemoteName } from '../domain/tiering/names.ts';
export { brokerRoutes } from '../rpc/routes.ts';
export { Backup } from '../shell/backup/backup.ts';
export { BrokerFiles } from '../shell/backup/broker-files.ts';
export { type ClusterBackup, listBackups } from '../shell/backup/catalog.ts';
export { Continuity } from '../shell/backup/continuity/continuity.ts';
export { Identity } from '../shell/backup/continuity/identity.ts';
export { ExpirySchedule } from '../shell/backup/expiry/expiry-schedule.ts';
export { planRestore } from '../shell/backup/planning/planner.ts';
export { QueueStates } from '../shell/backup/planning/queue-states.ts';
export { Restores } from '../shell/backup/restoring/restores.ts';
export { Rounds } from '../shell/backup/rounds/rounds.ts';
export { Term } from '../shell/backup/rounds/term.ts';
export { UploadBatch } from '../shell/backup/rounds/upload-batch.ts';
export { Uploader } from '../shell/backup/rounds/uploader.ts';
export { verifyBackup } from '../shell/backup/verifier.ts';
export { BrokerCalls } from '../shell/cluster/broker-calls.ts';

export { CoordinatorHost } from '../shell/coordinators/coordinator-host.ts';
export { Enlister } from '../shell/coordinators/enlister.ts';
export { TopicMatcher } from '../shell/coordinators/topic-matcher.ts';

export { Fetcher } from '../shell/fetch/fetcher.ts';
export { Reading } from '../shell/fetch/reading.ts';
export { TrimmedRecords } from '../shell/maintenance/trimmed-records.ts';
export { type BrokerNode, type BrokerNodePorts, createBrokerNode } from '../shell/node.ts';
export { JournalRemains } from '../shell/partitions/journal-remains.ts';

export { Partitions } from '../shell/partitions/partitions.ts';
export { Replica } from '../shell/partitions/replica.ts';

export { Acknowledgments } from '../shell/produce/acknowledgments.ts';
export { AppendConditions } from '../shell/produce/append-conditions.ts';
export { NamedTransactions } from '../shell/produce/named-transactions.ts';
export { Producer } from '../shell/produce/producer.ts';
export { Sequencer } from '../shell/produce/sequencer.ts';
export { JobReader } from '../shell/queues/job-reader.ts';
export { QueuePeers } from '../shell/queues/queue-peers.ts';
export { QueueRunner } from '../shell/queues/queue-runner.ts';
export { Repairs } from '../shell/repair/repairs.ts';
export { CatchUpThrottles } from '../shell/replication/catch-up-throttles.ts';

export { ReplicationReceiver } from '../shell/replication/follower.ts';

export { IsrProposer } from '../shell/replication/isr-proposer.ts';
export { MessageGroup } from '../shell/replication/message-group.ts';
export { Archive } from '../shell/store/archive.ts';
export type { ListOptions, ObjectStore, StoredObject } from '../shell/store/object-store.ts';
export { readRanges } from '../shell/store/range-reader.ts';
export { ObjectWriter } from '../shell/tiering/object-writer.ts';
export { RemoteReader } from '../shell/tiering/remote-reader.ts';
export { RemoteRetention } from '../shell/tiering/remote-retention.ts';
export { TieredLeader } from '../shell/tiering/tiered-leader.ts';

export { openEnvelope } from '../wire/backup/envelope.ts';

export { rangeFromProto } from '../wire/backup/positions.ts';
export { createInlineInflater } from './inline-inflater.ts';
