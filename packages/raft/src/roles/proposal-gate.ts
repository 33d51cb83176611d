/**
 * Decides which proposals a leader turns into entries. It limits the bytes that are not applied yet, and lets only one
 * configuration change be in flight, because two could create quorums that do not overlap (dissertation, section 4.1).
 */
import { DomainError, isDomainError, type LogIndex } from '@fleetmq/shared';
import { asJointChange, type JointConfChange } from '../membership/conf-change.ts';
import { decodeConfChange } from '../membership/conf-change-codec.ts';
import type { NodeState } from '../node-state.ts';
import { type Entry, emptyBytes, isConfChange, type Proposal, payloadSize } from '../values/entry.ts';
import { shift } from '../values/ids.ts';

export const emptyProposal: Proposal = { type: 'EntryNormal', data: emptyBytes };

export class ProposalGate {
  readonly #node: NodeState;
  #unappliedBytes = 0;
  /** The index of the last change. Any inherited entry may be one, so a new leader waits until it has applied them all. */
  #changeIndex: LogIndex;

  constructor(node: NodeState) {
    this.#node = node;
    this.#changeIndex = node.log.lastIndex;
  }

  get isChangeInFlight(): boolean {
    return this.#node.applier.applied < this.#changeIndex;
  }

  /**
   * Returns the entries that the leader must now append, or the reason to refuse them all. A change that cannot be applied becomes an
   * empty entry, because it would stop every node once it was committed.
   */
  admit(proposals: readonly Proposal[]): readonly Entry[] | DomainError {
    const { log, term, logger } = this.#node;
    const entries: Entry[] = [];
    let changeIndex: LogIndex | undefined;
    for (const proposal of proposals) {
      const index = shift(log.lastIndex, entries.length + 1);
      const change = changeIn(proposal);
      if (isDomainError(change)) return change;
      const reason = change && this.#objectionTo(change, changeIndex !== undefined);
      if (reason !== undefined) logger.info('replaced a configuration change with an empty entry', { index, reason });
      else if (change !== undefined) changeIndex = index;
      const { type, data } = reason === undefined ? proposal : emptyProposal;
      entries.push({ term, index, type, data });
    }
    const bytes = payloadSize(entries);
    if (!this.#hasRoomFor(bytes)) return this.#refuseForSize(bytes);
    this.#unappliedBytes += bytes;
    this.#changeIndex = changeIndex ?? this.#changeIndex;
    return entries;
  }

  /** The entries may include inherited ones, which `admit` has not seen. */
  applied(entries: readonly Entry[]): void {
    this.#unappliedBytes = Math.max(0, this.#unappliedBytes - payloadSize(entries));
  }

  #objectionTo(change: JointConfChange, followsChange: boolean): string | undefined {
    const { configuration, options } = this.#node;
    if (options.disableConfChangeValidation) return undefined;
    if (followsChange || this.isChangeInFlight) return 'an earlier change may not be applied yet';
    if (change.changes.length === 0 && !configuration.isJoint) return 'it has no operations';
    const after = configuration.after(change);
    return typeof after === 'string' ? after : undefined;
  }

  /** Refusing helps only if waiting would change the result, and the proposal would add to the load. */
  #hasRoomFor(bytes: number): boolean {
    const exceedsLimit = this.#unappliedBytes + bytes > this.#node.options.maxUncommittedEntriesSize;
    return !exceedsLimit || this.#unappliedBytes === 0 || bytes === 0;
  }

  #refuseForSize(bytes: number): DomainError {
    const limit = this.#node.options.maxUncommittedEntriesSize;
    const waiting = this.#unappliedBytes;
    this.#node.logger.warn('refused a proposal, because too many bytes are not applied yet', { bytes, waiting, limit });
    const text = `a proposal of ${bytes} bytes does not fit: ${waiting} bytes are not applied yet, and the limit is ${limit}`;
    return new DomainError('PROPOSAL_DROPPED', text);
  }
}

function changeIn(proposal: Proposal): JointConfChange | DomainError | undefined {
  if (!isConfChange(proposal)) return undefined;
  try {
    return asJointChange(decodeConfChange(proposal.type, proposal.data));
  } catch (error) {
    if (isDomainError(error)) return error;
    throw error;
  }
}
