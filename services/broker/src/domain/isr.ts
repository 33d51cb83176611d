/**
 * A partition's ISR as its leader sees it: the set that the controllers have committed, plus any pending proposals. The
 * leader never changes the set itself. It proposes a change, and the controllers decide by compare-and-set on (leader
 * epoch, partition epoch) (P10).
 *
 * A proposal whose response is lost may still take effect. Until the partition epoch advances, the leader therefore
 * uses the maximal ISR: the committed members plus those of every proposal that may be in flight (P7, KIP-497). A
 * rejection removes a proposal's members only if the proposal was sent exactly once.
 *
 * Invariants: the leader is in every set; `maximal` contains `committed`; `partitionEpoch` never decreases.
 */
import { assert } from '@fleetmq/shared';

export interface IsrProposal {
  /** The complete new ISR, sorted and including the leader. */
  readonly members: readonly number[];
  /** The partition epoch that the compare-and-set expects. */
  readonly partitionEpoch: number;
  /** The registration under which each joining replica caught up. One that registers again may have lost records. */
  readonly joinerEpochs: ReadonlyMap<number, number>;
}

const noJoiners: IsrProposal['joinerEpochs'] = new Map();

export class IsrState {
  #committed: readonly number[];
  #partitionEpoch: number;
  #pending: IsrProposal | undefined;
  /** Set when the outcome of an attempt is unknown. A rejection can then no longer withdraw the proposal. */
  #uncertain = false;
  #maximal: readonly number[];

  constructor(committed: readonly number[], partitionEpoch: number) {
    this.#committed = sorted(committed);
    this.#partitionEpoch = partitionEpoch;
    this.#maximal = this.#committed;
  }

  /** The latest ISR that the controllers are known to have committed. */
  get committed(): readonly number[] {
    return this.#committed;
  }

  /** The members that the high watermark must wait for. */
  get maximal(): readonly number[] {
    return this.#maximal;
  }

  get partitionEpoch(): number {
    return this.#partitionEpoch;
  }

  /** The proposal that must be retried until the controllers respond. */
  get pending(): IsrProposal | undefined {
    return this.#pending;
  }

  has(brokerId: number): boolean {
    return this.#committed.includes(brokerId);
  }

  /** Proposes `members`. The members of earlier proposals, which may still take effect, stay in `maximal`. */
  propose(members: readonly number[], joinerEpochs: IsrProposal['joinerEpochs'] = noJoiners): IsrProposal {
    assert(members.length > 0, 'an empty ISR was proposed');
    const proposal: IsrProposal = { members: sorted(members), partitionEpoch: this.#partitionEpoch, joinerEpochs };
    this.#pending = proposal;
    this.#maximal = union(this.#maximal, proposal.members);
    return proposal;
  }

  /** Applies an ISR that the controllers have committed. Returns false and changes nothing unless it is newer. */
  commit(members: readonly number[], partitionEpoch: number): boolean {
    if (partitionEpoch <= this.#partitionEpoch) return false;
    this.#committed = sorted(members);
    this.#partitionEpoch = partitionEpoch;
    this.#maximal = this.#committed;
    this.#pending = undefined;
    this.#uncertain = false;
    return true;
  }

  /** Records that an attempt got no response, or a response that leaves its outcome unknown. */
  markUncertain(proposal: IsrProposal): void {
    if (proposal === this.#pending) this.#uncertain = true;
  }

  /**
   * Handles a rejection by the controllers. The proposal stays pending if an earlier attempt can still succeed, and is
   * dropped otherwise.
   */
  refuse(proposal: IsrProposal): void {
    if (proposal !== this.#pending || this.#uncertain) return;
    this.#pending = undefined;
    this.#maximal = this.#committed;
  }
}

function sorted(members: readonly number[]): readonly number[] {
  return [...new Set(members)].sort((left, right) => left - right);
}

function union(left: readonly number[], right: readonly number[]): readonly number[] {
  return right.every((member) => left.includes(member)) ? left : sorted([...left, ...right]);
}
