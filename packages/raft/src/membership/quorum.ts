/** The arithmetic of majorities (dissertation, section 4.3). Every decision reduces to the highest number that a quorum has reached. */
import type { NodeId } from '../values/ids.ts';

type MajorityConfig = ReadonlySet<NodeId>;

export interface JointConfig {
  readonly incoming: MajorityConfig;
  /** Empty unless a membership change is in progress. */
  readonly outgoing: MajorityConfig;
}

export type VoteResult = 'VotePending' | 'VoteLost' | 'VoteWon';

/** Returns the number that a voter has acknowledged, or undefined if it has not reported one. */
export type AckedLookup = (id: NodeId) => number | undefined;

/** Returns the largest number that a majority has acknowledged, or Infinity if there are no voters. */
export function majorityCommitted(config: MajorityConfig, acked: AckedLookup): number {
  const highestFirst = Array.from(config, (id) => acked(id) ?? 0).sort((left, right) => right - left);
  const majority = Math.floor(config.size / 2) + 1;
  return highestFirst[majority - 1] ?? Number.POSITIVE_INFINITY;
}

export function jointCommitted({ incoming, outgoing }: JointConfig, acked: AckedLookup): number {
  return Math.min(majorityCommitted(incoming, acked), majorityCommitted(outgoing, acked));
}

/** The vote is decided if the missing responses cannot change its result. */
export function jointVote(config: JointConfig, votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  const winsIfOthers = (grant: boolean): boolean => jointCommitted(config, (id) => Number(votes.get(id) ?? grant)) > 0;
  if (winsIfOthers(false)) return 'VoteWon';
  return winsIfOthers(true) ? 'VotePending' : 'VoteLost';
}
