/** The parts of a node's state that it reports to its host. All are plain, immutable data. */
import type { LogIndex, Term } from '@fleetmq/shared';
import { type NodeId, noIndex, noNode, noTerm, sortedIds } from './ids.ts';

/** The state that must be durable before any message that depends on it is sent. Only `commit` may lag. */
export interface HardState {
  readonly term: Term;
  readonly vote: NodeId;
  readonly commit: LogIndex;
}

export const emptyHardState: HardState = { term: noTerm, vote: noNode, commit: noIndex };

export function isEqualHardState(left: HardState, right: HardState): boolean {
  return left.term === right.term && left.vote === right.vote && left.commit === right.commit;
}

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

/** A configuration as stored in snapshots. `votersOutgoing` and `learnersNext` are set only while it is joint. */
export interface ConfState {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learnersNext: readonly NodeId[];
}

export const emptyConfState: ConfState = {
  voters: [],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
};

/** Whether `id` is a learner or a voter in either half. */
export function isMember({ voters, votersOutgoing, learners }: ConfState, id: NodeId): boolean {
  return [voters, votersOutgoing, learners].some((ids) => ids.includes(id));
}

/** Returns the IDs of all incoming and outgoing voters and all current and future learners, in ascending order. */
export function memberIds({ voters, votersOutgoing, learners, learnersNext }: ConfState): readonly NodeId[] {
  return sortedIds(voters, votersOutgoing, learners, learnersNext);
}

/** The state machine's state after applying the entry at `index`. `data` is opaque to the core. */
export interface Snapshot {
  readonly index: LogIndex;
  readonly term: Term;
  readonly confState: ConfState;
  readonly data: Uint8Array;
}
