/**
 * Decides which proposals a leader turns into entries. It limits the bytes that are not applied yet, and lets only one
 * configuration change be in flight, because two could create quorums that do not overlap (dissertation, section 4.1).
 */
import { DomainError, type LogIndex } from '@fleetmq/shared';
import type { ConfChange } from '../membership/conf-change.ts';
import { encodeConfChange } from '../membership/conf-change-codec.ts';
import type { NodeState } from '../node-state.ts';
import { type Entry, emptyBytes, isConfChange, payloadSize } from '../values/entry.ts';
import { shift } from '../values/ids.ts';

/** A command's data, or a configuration change. */
export type Proposal = Uint8Array | ConfChange;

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

  /** Returns the entry that the leader must now append, or the reason to refuse the proposal. */
  admit(proposal: Proposal): Entry | DomainError {
    const { log, term } = this.#node;
    const { type, data } = this.#contentOf(proposal);
    if (!this.#hasRoomFor(data.length)) return this.#refuseForSize(data.length);
    const entry = { term, index: shift(log.lastIndex, 1), type, data };
    this.#unappliedBytes += data.length;
    if (isConfChange(entry)) this.#changeIndex = entry.index;
    return entry;
  }

  /** The entries may include inherited ones, which `admit` has not seen. */
  applied(entries: readonly Entry[]): void {
    this.#unappliedBytes = Math.max(0, this.#unappliedBytes - payloadSize(entries));
  }

  /** A change that cannot be applied becomes an empty entry, because it would stop every node once it was committed. */
  #contentOf(proposal: Proposal): Pick<Entry, 'type' | 'data'> {
    if (!('kind' in proposal)) return { type: 'EntryNormal', data: proposal };
    const reason = this.#objectionTo(proposal);
    if (reason === undefined) return encodeConfChange(proposal);
    const { log, logger } = this.#node;
    logger.info('replaced a configuration change with an empty entry', { index: log.lastIndex + 1, reason });
    return { type: 'EntryNormal', data: emptyBytes };
  }

  #objectionTo(change: ConfChange): string | undefined {
    if (this.isChangeInFlight) return 'an earlier change may not be applied yet';
    if (change.kind === 'enter-joint' && change.changes.length === 0) return 'it has no operations';
    const after = this.#node.configuration.after(change);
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
