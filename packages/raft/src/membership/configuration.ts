/**
 * A configuration, as an immutable value: who is a member, what a quorum has agreed to, and what follows from a change
 * (dissertation, chapter 4).
 *
 * It stores the outgoing voters, and for each node whether it is meant to be a voter or a learner. Such a learner counts as a voter for as
 * long as it is in the outgoing half, and a `ConfState` then lists it in `learnersNext`.
 */
import { assert } from '@fleetmq/shared';
import type { TrackerConfig } from '../status.ts';
import { type NodeId, noNode, sortedIds } from '../values/ids.ts';
import { type ConfState, memberIds } from '../values/state.ts';
import { type ConfChangeSingle, effectOf, type JointConfChange } from './conf-change.ts';
import { type AckedLookup, isVoter, type JointConfig, jointCommitted, jointVote, type VoteResult } from './quorum.ts';

type Standings = ReadonlyMap<NodeId, 'voter' | 'learner'>;

export class Configuration {
  readonly voters: JointConfig;
  /** In ascending order. */
  readonly members: readonly NodeId[];
  readonly autoLeave: boolean;
  readonly #standings: Standings;

  private constructor(standings: Standings, outgoing: Iterable<NodeId>, autoLeave: boolean) {
    this.#standings = standings;
    this.voters = { incoming: new Set(idsWith(standings, 'voter')), outgoing: new Set(outgoing) };
    this.members = sortedIds(standings.keys(), outgoing);
    this.autoLeave = autoLeave;
    assert(this.voters.incoming.size > 0 || this.members.length === 0, 'a configuration with members has a voter');
    assert(this.isJoint || !autoLeave, 'only a joint configuration is left automatically');
  }

  /** The caller must first check the state with `contradictionIn`. */
  static of(state: ConfState): Configuration {
    const standings = new Map<NodeId, 'voter' | 'learner'>();
    for (const id of state.voters) standings.set(id, 'voter');
    for (const id of [...state.learners, ...state.learnersNext]) standings.set(id, 'learner');
    return new Configuration(standings, state.votersOutgoing, state.autoLeave);
  }

  get isJoint(): boolean {
    return this.voters.outgoing.size > 0;
  }

  isVoter(id: NodeId): boolean {
    return isVoter(this.voters, id);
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
  after(change: JointConfChange): Configuration | string {
    const effect = effectOf(change);
    if (effect === 'leave')
      return this.isJoint
        ? new Configuration(this.#standings, [], false)
        : 'nothing is left to leave, because there is no outgoing half';
    if (this.isJoint) return 'the previous change still has its outgoing voters';
    if (effect !== 'simple' && this.members.length === 0) return 'there are no voters who could form an outgoing half';
    const standings = changed(this.#standings, change.changes);
    if (idsWith(standings, 'voter').length === 0) return 'no voter would remain';
    const outgoing = effect === 'simple' ? [] : this.voters.incoming;
    return new Configuration(standings, outgoing, effect === 'enter-and-leave');
  }

  toConfState(): ConfState {
    const { incoming, outgoing } = this.voters;
    const learners = idsWith(this.#standings, 'learner');
    return {
      voters: sortedIds(incoming),
      learners: learners.filter((id) => !outgoing.has(id)),
      votersOutgoing: sortedIds(outgoing),
      learnersNext: learners.filter((id) => outgoing.has(id)),
      autoLeave: this.autoLeave,
    };
  }

  toStatus(): TrackerConfig {
    const { voters, votersOutgoing, learners, learnersNext, autoLeave } = this.toConfState();
    return {
      voters: { incoming: new Set(voters), outgoing: new Set(votersOutgoing) },
      autoLeave,
      learners: new Set(learners),
      learnersNext: new Set(learnersNext),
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
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = state;
  const members = memberIds(state);
  const standings = [...voters, ...learners, ...learnersNext];
  if (members.includes(noNode)) return 'it has a node with ID 0';
  if (members.length > 0 && voters.length === 0) return 'it has members, but no voter';
  if (hasDuplicate(standings) || hasDuplicate(votersOutgoing)) return 'it lists a node twice';
  if (learners.some((id) => votersOutgoing.includes(id))) return 'a learner is also an outgoing voter';
  if (learnersNext.some((id) => !votersOutgoing.includes(id))) return 'a future learner is not an outgoing voter';
  if (autoLeave && votersOutgoing.length === 0) return 'it has autoLeave, but is not joint';
  return undefined;
}

function hasDuplicate(ids: readonly NodeId[]): boolean {
  return new Set(ids).size < ids.length;
}
