/** What a node reports about itself. A status is a copy, so it does not change when the node does. */
import type { LogIndex } from '@fleetmq/shared';
import type { NodeId } from './values/ids.ts';
import type { ConfState, HardState, SoftState } from './values/state.ts';

/** The part of the status that can be reported without copying anything. */
export interface RaftSummary extends SoftState, HardState {
  readonly id: NodeId;
  readonly applied: LogIndex;
  readonly lastIndex: LogIndex;
}

export interface RaftStatus extends RaftSummary {
  /** The index of the snapshot that is being installed, or 0 if there is none. */
  readonly pendingSnapshot: LogIndex;
  /** The target of the leadership transfer in progress, or 0 if there is none. */
  readonly leadTransferee: NodeId;
  /** The active configuration. */
  readonly config: ConfState;
  /** Only a leader has entries here, one for each member. */
  readonly progress: ProgressMap;
}

export type ProgressMap = ReadonlyMap<NodeId, Progress>;

export type ProgressState = 'StateProbe' | 'StateReplicate' | 'StateSnapshot';

/** What a leader knows about one member. */
export interface Progress {
  /** The highest index that the member has acknowledged in this term. */
  match: LogIndex;
  /** Where the member's next append will start. */
  next: LogIndex;
  state: ProgressState;
  /** Whether the member has responded since the last quorum check. */
  recentActive: boolean;
  isLearner: boolean;
  /** Whether the leader waits for a response or for the outcome of a snapshot before it sends another append. */
  isPaused: boolean;
}
