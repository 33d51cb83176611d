/**
 * The broker's exports for `@fleetmq/simulator` only: a node without listeners, its routes, the state that invariants
 * read, and the classes that mutants patch.
 */
export { type BrokerConfig, brokerSchema } from '../config.ts';
export { BoundedWall } from '../domain/bounded-wall.ts';
export { FollowerAccount } from '../domain/follower-account.ts';
export { IsrState } from '../domain/isr.ts';
export { LeaderState } from '../domain/leader.ts';
export { PartitionState } from '../domain/partition.ts';
export { Progress } from '../domain/progress.ts';
export { brokerRoutes } from '../rpc/routes.ts';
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
export { CatchUpThrottles } from '../shell/replication/catch-up-throttles.ts';
export { Feed } from '../shell/replication/feed.ts';
export { ReplicationReceiver } from '../shell/replication/follower.ts';
export { FollowerLink } from '../shell/replication/follower-link.ts';
export { IsrProposer } from '../shell/replication/isr-proposer.ts';
export { createInlineInflater } from './inline-inflater.ts';
