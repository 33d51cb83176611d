/**
 * The values that Raft cores exchange with each other and with their host: entries, messages, snapshots and states.
 *
 * All are plain, immutable data. Neither side modifies a value after passing it, so the log, in-flight messages and
 * storage can share entries without copying. Zero means "not set" for node IDs, terms and indexes, and indexes start at
 * 1.
 *
 * Source: D. Ongaro's Raft dissertation, chapter 3. Message names follow etcd's Raft library.
 */
import type { LogIndex, Term } from '@fleetmq/shared';

/** The ID of a Raft node, which is a safe integer of 1 or more. */
export type NodeId = number;

/** Stands for the absence of a leader, vote or transfer target. */
export const noNode: NodeId = 0;
/** The target of MsgStorageAppend, which is the host's queue of log writes. No node may have this ID. */
export const appendThread: NodeId = Number.MAX_SAFE_INTEGER;
/** The target of MsgStorageApply, which is the host's queue of commands to apply. No node may have this ID. */
export const applyThread: NodeId = Number.MAX_SAFE_INTEGER - 1;

export const noTerm: Term = 0 as Term;
export const noIndex: LogIndex = 0 as LogIndex;

export function isLocalThread(id: NodeId): boolean {
  return id === appendThread || id === applyThread;
}

/**
 * `EntryNormal` carries a command, or empty data for the no-op at the start of a term. The other two carry a
 * configuration change (membership/conf-change.ts) in its one-step and joint forms respectively.
 */
export type EntryType = 'EntryNormal' | 'EntryConfChange' | 'EntryConfChangeV2';

export interface Entry {
  readonly term: Term;
  readonly index: LogIndex;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** An index and a term together identify an entry and all the entries before it (the log matching property). */
export interface EntryId {
  readonly index: LogIndex;
  readonly term: Term;
}

/**
 * A configuration as stored in snapshots. `votersOutgoing`, `learnersNext` and `autoLeave` are set only while it is
 * joint.
 */
export interface ConfState {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learnersNext: readonly NodeId[];
  readonly autoLeave: boolean;
}

export const emptyConfState: ConfState = {
  voters: [],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};

/** Whether `id` is a learner or a voter in either half. The outgoing half includes everyone in `learnersNext`. */
export function isMember(state: ConfState, id: NodeId): boolean {
  return state.voters.includes(id) || state.learners.includes(id) || state.votersOutgoing.includes(id);
}

/** Returns the IDs of all incoming and outgoing voters and all current and future learners, in ascending order. */
export function memberIds({ voters, votersOutgoing, learners, learnersNext }: ConfState): readonly NodeId[] {
  return [...new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext])].sort((left, right) => left - right);
}

/** The state machine's state after applying the entry at `index`. `data` is opaque to the core. */
export interface Snapshot {
  readonly index: LogIndex;
  readonly term: Term;
  readonly confState: ConfState;
  readonly data: Uint8Array;
}

/** The state that must be durable before any message that depends on it is sent. Only `commit` may lag. */
export interface HardState {
  readonly term: Term;
  readonly vote: NodeId;
  readonly commit: LogIndex;
}

export const emptyHardState: HardState = { term: noTerm, vote: noNode, commit: noIndex };

export type Role = 'StateFollower' | 'StateCandidate' | 'StateLeader' | 'StatePreCandidate';

/** The volatile state: the current leader and this node's role. */
export interface SoftState {
  readonly lead: NodeId;
  readonly role: Role;
}

/** The result of a ReadIndex request. The read identified by `context` may be served once `index` is applied. */
export interface ReadState {
  readonly index: LogIndex;
  readonly context: Uint8Array;
}

export type MessageType =
  | 'MsgHup'
  | 'MsgBeat'
  | 'MsgProp'
  | 'MsgApp'
  | 'MsgAppResp'
  | 'MsgVote'
  | 'MsgVoteResp'
  | 'MsgSnap'
  | 'MsgHeartbeat'
  | 'MsgHeartbeatResp'
  | 'MsgUnreachable'
  | 'MsgSnapStatus'
  | 'MsgCheckQuorum'
  | 'MsgTransferLeader'
  | 'MsgTimeoutNow'
  | 'MsgReadIndex'
  | 'MsgReadIndexResp'
  | 'MsgPreVote'
  | 'MsgPreVoteResp'
  | 'MsgStorageAppend'
  | 'MsgStorageAppendResp'
  | 'MsgStorageApply'
  | 'MsgStorageApplyResp'
  | 'MsgForgetLeader';

/**
 * All message types share one shape, so that the JavaScript engine sees a single hidden class. Fields that a type does
 * not use are zero, empty or undefined.
 */
export interface Message {
  readonly type: MessageType;
  readonly to: NodeId;
  readonly from: NodeId;
  /**
   * The sender's term, or 0 in local messages and forwarded proposals and reads. A MsgPreVote carries the term that the
   * sender would start.
   */
  readonly term: Term;
  /** The term of the entry at `index`. */
  readonly logTerm: Term;
  /**
   * In MsgApp, the entry that precedes `entries`. In a vote request, the candidate's last entry. In a response, the
   * acknowledged or rejected entry.
   */
  readonly index: LogIndex;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
  /** In MsgStorageAppend, the hard state's vote. */
  readonly vote: NodeId;
  readonly snapshot: Snapshot | undefined;
  readonly reject: boolean;
  /** With `reject`, the highest index at which the logs may still match. Its term is in `logTerm`. */
  readonly rejectHint: LogIndex;
  /** In a vote rejection from a non-voter, the last entry that it knows to be committed (election.ts, refuseVote). */
  readonly committedEntry: EntryId | undefined;
  /** In MsgVote, marks an election caused by a leadership transfer, which overrides the check-quorum lease. */
  readonly transfer: boolean;
  /**
   * In heartbeats and their responses, a read sequence number, counted per term. The response confirms all reads up to
   * this number, and 0 means none.
   */
  readonly readSequence: number;
  /** In MsgReadIndex and its response, the caller's identifier for the read. */
  readonly context: Uint8Array | undefined;
  /** The messages that the host delivers once it has completed a MsgStorageAppend or MsgStorageApply. */
  readonly responses: readonly Message[];
}

const noEntries: readonly Entry[] = [];
const noMessages: readonly Message[] = [];
export const emptyBytes: Uint8Array = new Uint8Array(0);

/** Creates a message, using defaults for the omitted fields. */
export function createMessage(type: MessageType, fields: Partial<Omit<Message, 'type'>> = {}): Message {
  return {
    type,
    to: fields.to ?? noNode,
    from: fields.from ?? noNode,
    term: fields.term ?? noTerm,
    logTerm: fields.logTerm ?? noTerm,
    index: fields.index ?? noIndex,
    entries: fields.entries ?? noEntries,
    commit: fields.commit ?? noIndex,
    vote: fields.vote ?? noNode,
    snapshot: fields.snapshot,
    reject: fields.reject ?? false,
    rejectHint: fields.rejectHint ?? noIndex,
    committedEntry: fields.committedEntry,
    transfer: fields.transfer ?? false,
    readSequence: fields.readSequence ?? 0,
    context: fields.context,
    responses: fields.responses ?? noMessages,
  };
}

const localTypes: ReadonlySet<MessageType> = new Set([
  'MsgForgetLeader',
  'MsgHup',
  'MsgBeat',
  'MsgUnreachable',
  'MsgSnapStatus',
  'MsgCheckQuorum',
  'MsgStorageAppend',
  'MsgStorageAppendResp',
  'MsgStorageApply',
  'MsgStorageApplyResp',
]);

const responseTypes: ReadonlySet<MessageType> = new Set([
  'MsgAppResp',
  'MsgVoteResp',
  'MsgHeartbeatResp',
  'MsgUnreachable',
  'MsgReadIndexResp',
  'MsgPreVoteResp',
  'MsgStorageAppendResp',
  'MsgStorageApplyResp',
]);

/** Whether this is a type that never comes from another node. */
export function isLocalType(type: MessageType): boolean {
  return localTypes.has(type);
}

/** Whether this is a response type. Responses from other nodes are accepted only if the sender is a member. */
export function isResponseType(type: MessageType): boolean {
  return responseTypes.has(type);
}

export function isEmptyHardState(state: HardState): boolean {
  return state.term === 0 && state.vote === noNode && state.commit === 0;
}

export function isEqualHardState(left: HardState, right: HardState): boolean {
  return left.term === right.term && left.vote === right.vote && left.commit === right.commit;
}

export function isEmptySnapshot(snapshot: Snapshot | undefined): boolean {
  return snapshot === undefined || snapshot.index === 0;
}

/** Returns `index + count`, where `count` may be negative. */
export function shift(index: LogIndex, count: number): LogIndex {
  return (index + count) as LogIndex;
}

export function lowerIndex(left: LogIndex, right: LogIndex): LogIndex {
  return left < right ? left : right;
}

export function higherIndex(left: LogIndex, right: LogIndex): LogIndex {
  return left > right ? left : right;
}

/** Returns the index of the last entry. `entries` must not be empty. */
export function lastIndexOf(entries: readonly Entry[]): LogIndex {
  return (entries[entries.length - 1] as Entry).index;
}
