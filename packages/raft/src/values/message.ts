/** The messages that nodes exchange with each other, and with their hosts' storage. */
import type { LogIndex, Term } from '@fleetmq/shared';
import type { Entry, EntryId } from './entry.ts';
import { type NodeId, noIndex, noNode, noTerm } from './ids.ts';
import type { Snapshot } from './state.ts';

/** A `local` type never comes from another node. A `response` is accepted from another node only if that is a member. */
const traits = {
  MsgPreVote: [],
  MsgPreVoteResp: ['response'],
  MsgVote: [],
  MsgVoteResp: ['response'],
  MsgApp: [],
  MsgAppResp: ['response'],
  MsgHeartbeat: [],
  MsgHeartbeatResp: ['response'],
  MsgSnap: [],
  MsgProp: [],
  MsgReadIndex: [],
  MsgReadIndexResp: ['response'],
  MsgTransferLeader: [],
  MsgTimeoutNow: [],
  MsgStorageAppend: ['local'],
  MsgStorageAppendResp: ['local', 'response'],
  MsgStorageApply: ['local'],
  MsgStorageApplyResp: ['local', 'response'],
  // The core never emits these, and a host has calls in their place.
  MsgHup: ['local'],
  MsgBeat: ['local'],
  MsgCheckQuorum: ['local'],
  MsgForgetLeader: ['local'],
  MsgSnapStatus: ['local'],
  MsgUnreachable: ['local', 'response'],
} as const;

export type MessageType = keyof typeof traits;

const traitsByType: ReadonlyMap<string, readonly string[]> = new Map(Object.entries(traits));

/** Whether this is a type that never comes from another node. */
export function isLocalType(type: MessageType): boolean {
  return traitsByType.get(type)?.includes('local') === true;
}

/** Whether this is a response type. Responses from other nodes are accepted only if the sender is a member. */
export function isResponseType(type: MessageType): boolean {
  return traitsByType.get(type)?.includes('response') === true;
}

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
  /** In a vote rejection from a non-voter, the last entry that it knows to be committed. */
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

export type MessageFields = Partial<Omit<Message, 'type'>>;

const none: readonly never[] = [];

/** Creates a message, using defaults for the omitted fields. */
export function createMessage(type: MessageType, fields: MessageFields = {}): Message {
  return {
    type,
    to: fields.to ?? noNode,
    from: fields.from ?? noNode,
    term: fields.term ?? noTerm,
    logTerm: fields.logTerm ?? noTerm,
    index: fields.index ?? noIndex,
    entries: fields.entries ?? none,
    commit: fields.commit ?? noIndex,
    vote: fields.vote ?? noNode,
    snapshot: fields.snapshot,
    reject: fields.reject ?? false,
    rejectHint: fields.rejectHint ?? noIndex,
    committedEntry: fields.committedEntry,
    transfer: fields.transfer ?? false,
    readSequence: fields.readSequence ?? 0,
    context: fields.context,
    responses: fields.responses ?? none,
  };
}
