/** A Raft core without I/O. packages/raft/README.md specifies it, and credits its sources. */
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
export type { RaftOptions } from './options.ts';
export { Raft } from './raft.ts';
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
