/**
 * Quorum arithmetic, as pure functions shared by commits, elections, check-quorum and confirmed reads. A majority
 * configuration is a set of voters. A joint configuration is two such sets, and a decision needs a majority of both
 * (dissertation, section 4.3). An empty set agrees to everything, so a joint configuration with an empty outgoing half
 * behaves like its incoming half alone.
 */
import type { NodeId } from './messages.ts';

export type MajorityConfig = ReadonlySet<NodeId>;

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
  if (config.size === 0) return Number.POSITIVE_INFINITY;
  const numbers: number[] = [];
  for (const id of config) numbers.push(acked(id) ?? 0);
  numbers.sort((left, right) => left - right);
  // Take the (n/2+1)-th largest number, since a majority has acknowledged at least that much.
  return numbers[numbers.length - (Math.floor(numbers.length / 2) + 1)] as number;
}

export function jointCommitted(config: JointConfig, acked: AckedLookup): number {
  return Math.min(majorityCommitted(config.incoming, acked), majorityCommitted(config.outgoing, acked));
}

/**
 * A vote is won once a majority has granted it, lost once that is impossible, and pending otherwise. Votes from nodes
 * outside `config` do not count.
 */
export function majorityVote(config: MajorityConfig, votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  if (config.size === 0) return 'VoteWon';
  let granted = 0;
  let missing = 0;
  for (const id of config) {
    const vote = votes.get(id);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  const quorum = Math.floor(config.size / 2) + 1;
  if (granted >= quorum) return 'VoteWon';
  return granted + missing >= quorum ? 'VotePending' : 'VoteLost';
}

export function jointVote(config: JointConfig, votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  const incoming = majorityVote(config.incoming, votes);
  const outgoing = majorityVote(config.outgoing, votes);
  if (incoming === outgoing) return incoming;
  if (incoming === 'VoteLost' || outgoing === 'VoteLost') return 'VoteLost';
  return 'VotePending';
}

/** Returns the voters of both halves, in ascending order. */
export function jointVoters(config: JointConfig): NodeId[] {
  return sortedIds(new Set([...config.incoming, ...config.outgoing]));
}

export function isVoter(config: JointConfig, id: NodeId): boolean {
  return config.incoming.has(id) || config.outgoing.has(id);
}

export function sortedIds(ids: Iterable<NodeId>): NodeId[] {
  return [...ids].sort((left, right) => left - right);
}
