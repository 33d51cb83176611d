/**
 * A configuration, as an immutable value: who is a member, what a quorum has agreed to, and what follows from a change
 * (dissertation, chapter 4).
 *
 * It stores the outgoing voters, and for each node whether it is meant to be a voter or a learner. Such a learner counts as a voter for as
 * long as it is in the outgoing half, and a `ConfState` then lists it in `learnersNext`.
 */
import { assert } from '@fleetmq/shared';
import { type NodeId, noNode, sortedIds } from '../values/ids.ts';
import { type ConfState, memberIds } from '../values/state.ts';
import { type ConfChangeSingle, type ConfStep, operationsOf } from './conf-change.ts';
import { type AckedLookup, type JointConfig, jointCommitted, jointVote, type VoteResult } from './quorum.ts';

type Standings = ReadonlyMap<NodeId, 'voter' | 'learner'>;

export class Configuration {
  readonly voters: JointConfig;
  /** In ascending order. */
  readonly members: readonly NodeId[];
  readonly #standings: Standings;

  private constructor(standings: Standings, outgoing: Iterable<NodeId>) {
    this.#standings = standings;
    this.voters = { incoming: new Set(idsWith(standings, 'voter')), outgoing: new Set(outgoing) };
    this.members = sortedIds(standings.keys(), outgoing);
    assert(this.voters.incoming.size > 0 || this.members.length === 0, 'a configuration with members has a voter');
  }

  /** The caller must first check the state with `contradictionIn`. */
  static of(state: ConfState): Configuration {
    const standings = new Map<NodeId, 'voter' | 'learner'>();
    for (const id of state.voters) standings.set(id, 'voter');
    for (const id of [...state.learners, ...state.learnersNext]) standings.set(id, 'learner');
    return new Configuration(standings, state.votersOutgoing);
  }

  get isJoint(): boolean {
    return this.voters.outgoing.size > 0;
  }

  isVoter(id: NodeId): boolean {
    return this.voters.incoming.has(id) || this.voters.outgoing.has(id);
  }

  isMember(id: NodeId): boolean {
    return this.#standings.has(id) || this.isVoter(id);
  }

  /** Whether this node alone is a quorum, in a configuration that is not joint. */
  isSoleVoter(id: NodeId): boolean {
    return !this.isJoint && this.voters.incoming.size === 1 && this.isVoter(id);
  }

  tally(votes: ReadonlyMap<NodeId, boolean>): VoteResult {
    return jointVote(this.voters, votes);
  }

  /** Returns the highest number, such as an index, that a quorum has reached. */
  reachedByQuorum(reached: AckedLookup): number {
    return jointCommitted(this.voters, reached);
  }

  /** Returns the configuration that follows from the change, or the reason why it does not apply to this one. */
  after(change: ConfStep): Configuration | string {
    if (change.kind === 'leave-joint')
      return this.isJoint
        ? new Configuration(this.#standings, [])
        : 'nothing is left to leave, because there is no outgoing half';
    if (this.isJoint) return 'the previous change still has its outgoing voters';
    if (change.kind === 'enter-joint' && this.members.length === 0)
      return 'there are no voters who could form an outgoing half';
    const standings = changed(this.#standings, operationsOf(change));
    if (idsWith(standings, 'voter').length === 0) return 'no voter would remain';
    const outgoing = change.kind === 'one-step' ? [] : this.voters.incoming;
    return new Configuration(standings, outgoing);
  }

  toConfState(): ConfState {
    const { incoming, outgoing } = this.voters;
    const learners = idsWith(this.#standings, 'learner');
    return {
      voters: sortedIds(incoming),
      learners: learners.filter((id) => !outgoing.has(id)),
      votersOutgoing: sortedIds(outgoing),
      learnersNext: learners.filter((id) => outgoing.has(id)),
    };
  }
}

function idsWith(standings: Standings, standing: 'voter' | 'learner'): NodeId[] {
  return sortedIds(standings.keys()).filter((id) => standings.get(id) === standing);
}

function changed(before: Standings, operations: readonly ConfChangeSingle[]): Standings {
  const standings = new Map(before);
  for (const { type, nodeId } of operations) {
    if (nodeId === noNode) continue;
    if (type === 'ConfChangeAddNode') standings.set(nodeId, 'voter');
    if (type === 'ConfChangeAddLearnerNode') standings.set(nodeId, 'learner');
    if (type === 'ConfChangeRemoveNode') standings.delete(nodeId);
  }
  return standings;
}

/** Describes why no sequence of changes leads to this state, or returns undefined if it is valid. */
export function contradictionIn(state: ConfState): string | undefined {
  const { voters, votersOutgoing, learners, learnersNext } = state;
  const members = memberIds(state);
  const standings = [...voters, ...learners, ...learnersNext];
  if (members.includes(noNode)) return 'it has a node with ID 0';
  if (members.length > 0 && voters.length === 0) return 'it has members, but no voter';
  if (hasDuplicate(standings) || hasDuplicate(votersOutgoing)) return 'it lists a node twice';
  if (learners.some((id) => votersOutgoing.includes(id))) return 'a learner is also an outgoing voter';
  if (learnersNext.some((id) => !votersOutgoing.includes(id))) return 'a future learner is not an outgoing voter';
  return undefined;
}

function hasDuplicate(ids: readonly NodeId[]): boolean {
  return new Set(ids).size < ids.length;
}
