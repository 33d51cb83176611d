/**
 * Tracks whether this node is a member of the quorum, is waiting to be added or has been removed.
 *
 * A removed node is usually not told, because the others stop sending to it. It finds out in one of three ways: it
 * applies its own removal, a member rejects its vote request and gives the reason, or, if it is not a voter, it queries
 * the members after a period of silence. Any member that has applied the removal reports it correctly, so one such
 * response is enough. The node then stays idle: it starts no elections and reports no leader, and its disk can never
 * rejoin.
 */

import { type ConfState, isMember } from '@fleetmq/raft';
import type { Clock, Logger, LogIndex, Timers } from '@fleetmq/shared';
import { SupervisedTask } from '@fleetmq/shared';
import { isRetired, type Membership } from '../../domain/membership.ts';
import type { PeerAddress } from '../../domain/peers.ts';

export type NodeState = 'member' | 'joining' | 'removed';

/** Another controller's view of the quorum. */
export interface QuorumNews {
  readonly appliedIndex: number;
  readonly memberIds: readonly number[];
}

export interface MemberStatusOptions {
  readonly controllerId: number;
  readonly diskId: string;
  readonly confState: () => ConfState;
  readonly membership: () => Membership;
  readonly appliedIndex: () => LogIndex;
  readonly addresses: () => readonly PeerAddress[];
  /** Queries a member. May reject. */
  readonly ask: (address: PeerAddress, signal: AbortSignal) => Promise<QuorumNews>;
  /** The time since the last message from any controller. */
  readonly silenceMs: () => number;
  /** Called once, when this node learns that it was removed. */
  readonly onRemoved: () => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** A learner queries the members after this much silence, and at this interval. Default: three election timeouts. */
  readonly askAfterMs: number;
}

export class MemberStatus implements AsyncDisposable {
  readonly #options: MemberStatusOptions;
  readonly #asking: SupervisedTask;
  #isRemoved = false;

  constructor(options: MemberStatusOptions) {
    const { clock, timers, logger, askAfterMs } = options;
    this.#options = options;
    this.#asking = new SupervisedTask({ name: 'querying the quorum', clock, logger }, (signal) => this.#ask(signal));
    this.#asking.start({ timers, delayMs: askAfterMs });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#asking.stop();
  }

  get state(): NodeState {
    if (this.#isRemoved) return 'removed';
    return isMember(this.#options.confState(), this.#options.controllerId) ? 'member' : 'joining';
  }

  /** Checks whether this node has applied its own removal. Call this at startup and after each membership change. */
  check(): void {
    const { controllerId, diskId, confState, membership } = this.#options;
    const isOut = confState().voters.length > 0 && !isMember(confState(), controllerId);
    if (isOut || isRetired(membership(), controllerId, diskId)) this.removed('applied its own removal');
  }

  /** Marks this node as removed. The caller must have an authoritative source. */
  removed(why: string): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    void this.#asking.stop();
    this.#options.logger.warn({ why }, 'this controller was removed from the quorum and will stay idle');
    this.#options.onRemoved();
  }

  /** Only learners need to ask. Voters learn of their removal from the responses to their vote requests. */
  async #ask(signal: AbortSignal): Promise<void> {
    const { controllerId, confState, silenceMs, askAfterMs, addresses, appliedIndex, ask, logger } = this.#options;
    if (!confState().learners.includes(controllerId) || silenceMs() < askAfterMs) return;
    for (const address of addresses()) {
      if (address.controllerId === controllerId || signal.aborted) continue;
      try {
        const { appliedIndex: theirs, memberIds } = await ask(address, signal);
        // A member that still lists this node may have been removed earlier and be stale, so ask the others too.
        if (theirs < appliedIndex() || memberIds.length === 0 || memberIds.includes(controllerId)) continue;
        this.removed(`reported by controller ${address.controllerId}`);
        return;
      } catch (error) {
        logger.debug({ error, controller: address.controllerId }, 'quorum member not responding');
      }
    }
  }
}
