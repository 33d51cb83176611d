/** A Raft core without I/O. packages/raft/README.md specifies it, and credits its sources. */

export { Log } from './log/log.ts';
export { MemoryStorage } from './log/memory-storage.ts';
export type { RaftStorage } from './log/storage.ts';
export type { RaftLogger } from './logger.ts';
export {
  type ConfChange,
  type ConfChangeSingle,
  type ConfChangeType,
  type ConfStep,
  operationsOf,
} from './membership/conf-change.ts';
export { decodeConfChange, encodeConfChange } from './membership/conf-change-codec.ts';
export { Configuration } from './membership/configuration.ts';
export { jointVote, majorityCommitted } from './membership/quorum.ts';
export type { RaftOptions } from './options.ts';
export { Protocol } from './protocol.ts';
export { Raft } from './raft.ts';
export { Follower } from './roles/follower.ts';
export { Leader } from './roles/leader.ts';
export { LeaderReads } from './roles/leader-reads.ts';
export { ProposalGate } from './roles/proposal-gate.ts';
export type { ProgressState, RaftStatus, RaftSummary } from './status.ts';
export { type Entry, type EntryId, type EntryType, payloadSize } from './values/entry.ts';
export { appendThread, applyThread, type NodeId, noIndex, noTerm } from './values/ids.ts';
export { createMessage, type Message, type MessageType } from './values/message.ts';
export {
  type ConfState,
  emptyConfState,
  type HardState,
  isMember,
  memberIds,
  type ReadState,
  type Role,
  type Snapshot,
} from './values/state.ts';
