/**
 * The controller's exports for `@fleetmq/simulator` only: a node without its listeners, the calls that it serves, and
 * the classes that mutants patch from the outside.
 */
export { type ControllerConfig, controllerSchema } from '../config.ts';

export { BrokerLinks } from '../domain/broker-links.ts';
export type { MetadataCommand } from '../domain/commands.ts';
export { FullDisks } from '../domain/full-disks.ts';
export { Liveness } from '../domain/liveness.ts';
export { isRetired } from '../domain/membership.ts';
export { MinInsync } from '../domain/min-insync.ts';
export type { Evidence } from '../domain/servers/loss-risk.ts';
export type { Action } from '../domain/servers/planner.ts';
export type { Situation } from '../domain/servers/situation.ts';
export { Slowness } from '../domain/slowness.ts';
export { controllerRoutes } from '../rpc/routes.ts';
export { MetadataFeed } from '../shell/metadata/metadata-feed.ts';
export { StateMachine } from '../shell/metadata/state-machine.ts';
export { type ControllerNode, createNode, type NodePorts } from '../shell/node.ts';
export { ConfProposals } from '../shell/raft/conf-proposals.ts';
export type { Failpoint } from '../shell/raft/failpoint.ts';
export { LeadershipState } from '../shell/raft/leadership.ts';
export { Proposals } from '../shell/raft/propose.ts';
export { RaftDriver } from '../shell/raft/raft-driver.ts';
export { RaftIdentity } from '../shell/raft/raft-identity.ts';
export { RaftInbox } from '../shell/raft/raft-inbox.ts';
export { SnapshotReceiver } from '../shell/raft/snapshot-receiver.ts';
export { LossJudge } from '../shell/servers/loss-judge.ts';
export { ServerPlanner } from '../shell/servers/server-planner.ts';
export { HardStateFiles } from '../shell/storage/hard-state.ts';
export { DiskRaftStorage, type StorageWrite } from '../shell/storage/raft-storage.ts';
export { RaftWal } from '../shell/storage/raft-wal.ts';
export { SnapshotFiles } from '../shell/storage/snapshot-files.ts';
export { decodeCommand, encodeCommand } from '../wire/commands.ts';
export { joinEntryData, splitEntryData } from '../wire/entry-data.ts';
export { encodeImage } from '../wire/snapshot.ts';
