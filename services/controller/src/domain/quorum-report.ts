/** One node's view of the quorum, as reported to operators. */
import type { ConfState, ProgressState } from '@fleetmq/raft';
import type { LogIndex, Term } from '@fleetmq/shared';

export interface MemberStatus {
  readonly controllerId: number;
  readonly host: string;
  readonly port: number;
  readonly isLeader: boolean;
  readonly isVoter: boolean;
  /** A learner that is promoted once it has caught up. */
  readonly isPromoting: boolean;
  /** Whether the member was heard from within an election timeout. Only the leader knows this. */
  readonly isActive: boolean;
  /** The member's log is durable up to this index. Only the leader knows this. */
  readonly matchIndex: number;
}

export interface MemberProgress {
  readonly controllerId: number;
  readonly state: ProgressState;
  readonly matchIndex: number;
  readonly isActive: boolean;
  /** Undefined if the member has never been heard from. */
  readonly lastContactMs: number | undefined;
}

export interface QuorumReport {
  /** The reporting node. */
  readonly controllerId: number;
  readonly confState: ConfState;
  /** Sorted by ID. */
  readonly members: readonly (MemberStatus & { readonly diskId: string })[];
  /** Sorted by ID. Empty unless this node is the leader. */
  readonly progress: readonly MemberProgress[];
  /** 0 if the leader is unknown. */
  readonly leaderId: number;
  readonly term: Term;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly firstIndex: LogIndex;
}
