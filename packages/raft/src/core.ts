/**
 * The single state object of a Raft core. The other files are functions over it, grouped by topic: roles, election,
 * replication, proposals, reads, transfer and membership. There is no other state, so equal cores given equal calls
 * stay equal.
 *
 * Outgoing messages are in two lists. `messages` can be sent immediately. `messagesAfterAppend` (votes, vote requests
 * and append acknowledgments, including those to the node itself) depend on the term, vote or entries, and are sent
 * only once these are durable.
 */
import type { LogIndex, Term } from '@fleetmq/shared';
import type { RaftConfig } from './config.ts';
import { RaftLog } from './log.ts';
import {
  type HardState,
  type Message,
  type NodeId,
  noIndex,
  noNode,
  noTerm,
  type ReadState,
  type Role,
  type SoftState,
} from './messages.ts';
import { ReadQueue } from './read-queue.ts';
import { Tracker } from './tracker.ts';

export interface RaftCore {
  readonly id: NodeId;
  readonly config: RaftConfig;
  readonly log: RaftLog;
  readonly tracker: Tracker;
  term: Term;
  vote: NodeId;
  role: Role;
  lead: NodeId;
  /** The target of the leadership transfer in progress, or `noNode`. */
  leadTransferee: NodeId;
  /**
   * On a leader, there is no unapplied configuration change after this index. A new change is accepted only once the
   * state machine has applied this index, so that at most one change is in flight.
   */
  pendingConfIndex: LogIndex;
  /**
   * The active configuration includes all changes up to this index, which is that of the last applied change or of the
   * snapshot that the configuration came from.
   */
  configIndex: LogIndex;
  /**
   * The index of the change that added each member, if this node applied that change. Any snapshot is recent enough for
   * the other members.
   */
  readonly addedAt: Map<NodeId, LogIndex>;
  /** The payload size of the leader's uncommitted tail. It may be too low after a leader change, but never too high. */
  uncommittedBytes: number;
  /** The ticks since a follower's last contact with a leader, or since a leader's last quorum check. */
  electionElapsed: number;
  heartbeatElapsed: number;
  /** The ticks since the current leadership transfer began. */
  transferElapsed: number;
  /** A value in [electionTicks, 2 * electionTicks - 1], redrawn on becoming a follower, candidate or leader. */
  randomizedElectionTimeout: number;
  messages: Message[];
  messagesAfterAppend: Message[];
  readStates: ReadState[];
  /** The pending reads of this term. The queue is replaced when the term or role changes, which discards them. */
  reads: ReadQueue;
}

export function createCore(config: RaftConfig): RaftCore {
  return {
    id: config.id,
    config,
    log: new RaftLog(config.storage, config.logger, config.maxCommittedSizePerReady),
    tracker: new Tracker(),
    term: noTerm,
    vote: noNode,
    role: 'StateFollower',
    lead: noNode,
    leadTransferee: noNode,
    pendingConfIndex: noIndex,
    configIndex: noIndex,
    addedAt: new Map(),
    uncommittedBytes: 0,
    electionElapsed: 0,
    heartbeatElapsed: 0,
    transferElapsed: 0,
    randomizedElectionTimeout: config.electionTicks,
    messages: [],
    messagesAfterAppend: [],
    readStates: [],
    reads: new ReadQueue(),
  };
}

export function softStateOf(core: RaftCore): SoftState {
  return { lead: core.lead, role: core.role };
}

export function hardStateOf(core: RaftCore): HardState {
  return { term: core.term, vote: core.vote, commit: core.log.committed };
}

/** Whether this node may become leader: it is a voter in its own configuration and is not installing a snapshot. */
export function isPromotable(core: RaftCore): boolean {
  const own = core.tracker.progress.get(core.id);
  return own !== undefined && !own.isLearner && core.log.unstable.snapshot === undefined;
}

/** Until this is true, a new leader's commit index may lag what its predecessor acknowledged. */
export function hasCommittedInTerm(core: RaftCore): boolean {
  return core.log.term(core.log.committed) === core.term;
}
