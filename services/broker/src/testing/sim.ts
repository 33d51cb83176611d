/**
 * The broker's exports for `@fleetmq/simulator` only: a node without listeners, its routes, the state that invariants
 * read, and the classes that mutants patch.
 */
export { type BrokerConfig, brokerSchema } from '../config.ts';
export { Cut } from '../domain/backup/cut.ts';
export { History } from '../domain/backup/history.ts';
export { type PointName, parsePoint } from '../domain/backup/names.ts';
export { neverComplete } from '../domain/backup/position.ts';
export { BoundedWall } from '../domain/bounded-wall.ts';
export { FollowerAccount } from '../domain/follower-account.ts';
export { IsrState } from '../domain/isr.ts';
export { LeaderState } from '../domain/leader.ts';
export { PartitionState } from '../domain/partition.ts';
export { Progress } from '../domain/progress.ts';
export { brokerRoutes } from '../rpc/routes.ts';
export { Archive } from '../shell/backup/archive.ts';
export { Backup } from '../shell/backup/backup.ts';
export { type ClusterBackup, listBackups } from '../shell/backup/catalog.ts';
export type { ListOptions, ObjectStore, StoredObject } from '../shell/backup/object-store.ts';
export { planRestore } from '../shell/backup/planner.ts';
export { readRanges } from '../shell/backup/range-reader.ts';
export { UploadBatch } from '../shell/backup/upload-batch.ts';
export { verifyBackup } from '../shell/backup/verifier.ts';
export { BrokerCalls } from '../shell/cluster/broker-calls.ts';
export { ControllerLink } from '../shell/cluster/controller-link.ts';
export { CoordinatorHost } from '../shell/coordinators/coordinator-host.ts';
export { Enlister } from '../shell/coordinators/enlister.ts';
export { TopicMatcher } from '../shell/coordinators/topic-matcher.ts';
export { TransactionEnds } from '../shell/coordinators/transaction-ends.ts';
export { Fetcher } from '../shell/fetch/fetcher.ts';
export { type BrokerNode, type BrokerNodePorts, createBrokerNode, type NodeListener } from '../shell/node.ts';
export { LogFolders } from '../shell/partitions/log-folders.ts';
export { Partitions } from '../shell/partitions/partitions.ts';
export { Replica } from '../shell/partitions/replica.ts';
export { ReplicaLogs } from '../shell/partitions/replica-logs.ts';
export { WatermarkFile } from '../shell/partitions/watermarks.ts';
export { AckQueue } from '../shell/produce/ack-queue.ts';
export { Producer } from '../shell/produce/producer.ts';
export { QueuePeers } from '../shell/queues/queue-peers.ts';
export { QueueRunner } from '../shell/queues/queue-runner.ts';
export { CatchUpThrottles } from '../shell/replication/catch-up-throttles.ts';
export { Feed } from '../shell/replication/feed.ts';
export { ReplicationReceiver } from '../shell/replication/follower.ts';
export { FollowerLink } from '../shell/replication/follower-link.ts';
export { IsrProposer } from '../shell/replication/isr-proposer.ts';
export { openEnvelope } from '../wire/backup/envelope.ts';
export { toPlain } from '../wire/backup/numbers.ts';
export { createInlineInflater } from './inline-inflater.ts';
