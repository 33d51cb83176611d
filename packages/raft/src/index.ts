/** A Raft core without I/O. packages/raft/README.md specifies it, and credits its sources. */
export type { Ready } from './host/ready.ts';
export { MemoryStorage } from './log/memory-storage.ts';
export type { RaftStorage } from './log/storage.ts';
export { type RaftLogFields, type RaftLogger, silentRaftLogger } from './logger.ts';
export {
  asJointChange,
  type ConfChange,
  type ConfChangeSingle,
  type ConfChangeTransition,
  type ConfChangeType,
  entersJoint,
  type JointConfChange,
  leaveJointChange,
  leavesJoint,
  type OneStepConfChange,
} from './membership/conf-change.ts';
export * from './membership/conf-change-codec.ts';
export * from './membership/quorum.ts';
export * from './options.ts';
export * from './raft.ts';
export type * from './status.ts';
export {
  type Entry,
  type EntryId,
  type EntryType,
  emptyBytes,
  entriesSize,
  entrySize,
  lastIndexOf,
  limitEntries,
  payloadSize,
} from './values/entry.ts';
export {
  appendThread,
  applyThread,
  higherIndex,
  isLocalThread,
  lowerIndex,
  type NodeId,
  noIndex,
  noNode,
  noTerm,
  shift,
} from './values/ids.ts';
export * from './values/message.ts';
export * from './values/state.ts';
