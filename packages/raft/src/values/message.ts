/** The messages that nodes exchange with each other, and with their hosts' storage. */
import type { LogIndex, Term } from '@fleetmq/shared';
import type { Entry, EntryId } from './entry.ts';
import { type NodeId, noIndex, noNode, noTerm } from './ids.ts';
import type { Snapshot } from './state.ts';

export type MessageType =
  | 'MsgPreVote'
  | 'MsgPreVoteResp'
  | 'MsgVote'
  | 'MsgVoteResp'
  | 'MsgApp'
  | 'MsgAppResp'
  | 'MsgHeartbeat'
  | 'MsgHeartbeatResp'
  | 'MsgSnap'
  | 'MsgTimeoutNow'
  | 'MsgStorageAppend'
  | 'MsgStorageAppendResp'
  | 'MsgStorageApply'
  | 'MsgStorageApplyResp';

/**
 * All message types share one shape, so that the JavaScript engine sees a single hidden class. Fields that a type does
 * not use are zero, empty or undefined.
 */
export interface Message {
  readonly type: MessageType;
  readonly to: NodeId;
  readonly from: NodeId;
  /** The sender's term, which only a storage message may omit. A MsgPreVote carries the term that the sender would start. */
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
    responses: fields.responses ?? none,
  };
}
