/** The status of a core, for operators and callers. It consists of copies, so it cannot be used to modify the core. */
import type { LogIndex } from '@fleetmq/shared';
import type { RaftCore } from './core.ts';
import { type HardState, type NodeId, noIndex, type SoftState } from './messages.ts';
import type { Progress } from './progress.ts';
import type { ProgressMap, TrackerConfig } from './tracker.ts';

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
  readonly config: TrackerConfig;
  /** Each member's progress. It is empty unless this node is the leader. */
  readonly progress: ProgressMap;
}

export function summaryOf(core: RaftCore): RaftSummary {
  const { id, lead, role, term, vote, log } = core;
  return { id, lead, role, term, vote, commit: log.committed, applied: log.applied, lastIndex: log.lastIndex() };
}

export function statusOf(core: RaftCore): RaftStatus {
  const isLeader = core.role === 'StateLeader';
  const members: [NodeId, Progress][] = isLeader
    ? [...core.tracker.progress].map(([id, progress]) => [id, progress.clone()])
    : [];
  return {
    ...summaryOf(core),
    pendingSnapshot: core.log.unstable.snapshot?.index ?? noIndex,
    leadTransferee: core.leadTransferee,
    config: core.tracker.config,
    progress: new Map(members),
  };
}
