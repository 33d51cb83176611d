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
import type { Logger, LogIndex, Timer, Timers } from '@fleetmq/shared';
import { isRetired, type Membership } from '../../domain/membership.ts';
import type { PeerAddress } from '../../domain/peers.ts';

export type NodeState = 'member' | 'joining' | 'removed';

/** What another controller knows of the quorum. */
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
  /** Asks a member; it may fail. */
  readonly ask: (address: PeerAddress, signal: AbortSignal) => Promise<QuorumNews>;
  /** Since anybody's message came, in ms. */
  readonly silenceMs: () => number;
  /** Called once, when this node has found out. */
  readonly onRemoved: () => void;
  readonly timers: Timers;
  readonly logger: Logger;
  /** A learner asks after this much silence, and as often. Default: three election timeouts. */
  readonly askAfterMs: number;
}

export class MemberStatus implements AsyncDisposable {
  readonly #options: MemberStatusOptions;
  readonly #ticker: Timer;
  readonly #stopping = new AbortController();
  #asking: Promise<void> | undefined;
  #isRemoved = false;

  constructor(options: MemberStatusOptions) {
    this.#options = options;
    this.#ticker = options.timers.every(options.askAfterMs, () => this.#maybeAsk());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ticker.cancel();
    this.#stopping.abort();
    await this.#asking;
  }

  get state(): NodeState {
    if (this.#isRemoved) return 'removed';
    return isMember(this.#options.confState(), this.#options.controllerId) ? 'member' : 'joining';
  }

  /** To be called at the start and after each change of the quorum: has this node applied its own removal? */
  check(): void {
    const { controllerId, diskId, confState, membership } = this.#options;
    const isOut = confState().voters.length > 0 && !isMember(confState(), controllerId);
    if (isOut || isRetired(membership(), controllerId, diskId)) this.removed('applied its own removal');
  }

  /** Somebody who must know says so. */
  removed(why: string): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    this.#ticker.cancel();
    this.#options.logger.warn({ why }, 'this controller was removed from the quorum and will stay idle');
    this.#options.onRemoved();
  }

  /** Voters learn it from those whom they ask for votes. */
  #maybeAsk(): void {
    const { controllerId, confState, silenceMs, askAfterMs } = this.#options;
    const isLearner = confState().learners.includes(controllerId);
    if (!isLearner || this.#isRemoved || this.#asking !== undefined || silenceMs() < askAfterMs) return;
    this.#asking = this.#ask().finally(() => {
      this.#asking = undefined;
    });
  }

  async #ask(): Promise<void> {
    const { controllerId, addresses, appliedIndex, ask, logger } = this.#options;
    for (const address of addresses()) {
      if (address.controllerId === controllerId || this.#stopping.signal.aborted) continue;
      try {
        const { appliedIndex: theirs, memberIds } = await ask(address, this.#stopping.signal);
        // One that counts this node may have been removed before it, and not know more: the others are asked, too.
        if (theirs < appliedIndex() || memberIds.length === 0 || memberIds.includes(controllerId)) continue;
        this.removed(`reported by controller ${address.controllerId}`);
        return;
      } catch (error) {
        logger.debug({ error, controller: address.controllerId }, 'quorum member not responding');
      }
    }
  }
}
