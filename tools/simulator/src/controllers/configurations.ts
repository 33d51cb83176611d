/**
 * The sequence of committed quorum configurations, derived from each committed change by an independent implementation
 * of the rules. A configuration is in force from its entry until the next one, and a node uses it once it has applied
 * that entry.
 */
import type { StateMachine } from '@fleetmq/controller/sim';
import { type ConfChange, type ConfState, emptyConfState, operationsOf } from '@fleetmq/raft';

export type Membership = StateMachine['membership'];

export interface Configuration {
  /** The index of the entry that introduced this configuration. */
  readonly index: number;
  readonly confState: ConfState;
  /** The addresses, disks and pending promotions as of this entry. */
  readonly membership: Membership;
}

export class Configurations {
  readonly #chain: Configuration[];

  constructor(voters: readonly number[], membership: Membership, index: number) {
    this.#chain = [{ index, confState: { ...emptyConfState, voters }, membership }];
  }

  get newest(): Configuration {
    return this.#chain[this.#chain.length - 1] as Configuration;
  }

  get length(): number {
    return this.#chain.length;
  }

  /** Records a committed change. `membership` is the state after it. */
  add(index: number, change: ConfChange, membership: Membership): Configuration {
    const next = { index, confState: nextConfState(this.newest.confState, change), membership };
    this.#chain.push(next);
    return next;
  }

  /** Positions start at 0. */
  get(position: number): Configuration | undefined {
    return this.#chain[position];
  }

  /** The position of the latest configuration at or before this log index. */
  positionAt(index: number): number {
    let position = this.#chain.length - 1;
    while (position > 0 && (this.#chain[position] as Configuration).index > index) position--;
    return position;
  }

  at(index: number): Configuration {
    return this.#chain[this.positionAt(index)] as Configuration;
  }

  /** The configuration in force at `index`, and all later ones. */
  since(index: number): readonly Configuration[] {
    return this.#chain.slice(this.positionAt(index));
  }
}

export function isMemberOf({ confState }: Pick<Configuration, 'confState'>, controllerId: number): boolean {
  return membersOf(confState).includes(controllerId);
}

export function membersOf({ voters, votersOutgoing, learners, learnersNext }: ConfState): readonly number[] {
  return sorted(new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext]));
}

/**
 * Follows sections 4.1 and 4.3 of the dissertation. packages/raft/src/membership/conf-change.ts defines the kinds of
 * change.
 */
export function nextConfState(before: ConfState, change: ConfChange): ConfState {
  if (change.kind === 'leave-joint') {
    const learners = sorted(new Set([...before.learners, ...before.learnersNext]));
    return { ...emptyConfState, voters: before.voters, learners };
  }
  const outgoing = new Set(change.kind === 'one-step' ? [] : before.voters);
  const voters = new Set(before.voters);
  const learners = new Set(before.learners);
  const learnersNext = new Set(before.learnersNext);
  for (const { type, nodeId } of operationsOf(change)) {
    if (nodeId === 0 || type === 'ConfChangeUpdateNode') continue;
    voters.delete(nodeId);
    learners.delete(nodeId);
    learnersNext.delete(nodeId);
    if (type === 'ConfChangeAddNode') voters.add(nodeId);
    // A node cannot be both voter and learner, so one that still votes in the outgoing half has to wait.
    else if (type === 'ConfChangeAddLearnerNode') (outgoing.has(nodeId) ? learnersNext : learners).add(nodeId);
  }
  return {
    voters: sorted(voters),
    learners: sorted(learners),
    votersOutgoing: sorted(outgoing),
    learnersNext: sorted(learnersNext),
  };
}

export function isSameConfState(left: ConfState, right: ConfState): boolean {
  return describeConfState(left) === describeConfState(right);
}

/** Formats as `1 2 3`, or as `1 2 + 1 3 (learners 4)` for a joint configuration with learners. */
export function describeConfState({ voters, votersOutgoing, learners, learnersNext }: ConfState): string {
  const outgoing = votersOutgoing.length === 0 ? '' : ` + ${sorted(votersOutgoing).join(' ')}`;
  const learning = learners.length === 0 ? '' : ` (learners ${sorted(learners).join(' ')})`;
  const later = learnersNext.length === 0 ? '' : ` (then learners ${sorted(learnersNext).join(' ')})`;
  return `${sorted(voters).join(' ')}${outgoing}${learning}${later}`;
}

function sorted(ids: Iterable<number>): readonly number[] {
  return [...ids].sort((left, right) => left - right);
}
