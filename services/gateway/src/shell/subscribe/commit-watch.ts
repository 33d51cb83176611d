/**
 * Follows a group member's commits, which may reach the coordinator through any gateway or in a transaction. It asks the coordinator
 * often while records or a rebalance wait for a commit, about once a second otherwise, and never while everything is committed.
 */
import { isDomainError, runningMs } from '@fleetmq/shared';
import type { MemberPartitions } from '../../domain/member-partitions.ts';
import { fetchCommitted, type MemberCalls } from '../routing/group-offsets.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import type { MemberDelivery } from './member-delivery.ts';
import type { Subscription } from './subscription.ts';

export interface CommitWatchOptions {
  readonly upstreams: Upstreams;
  readonly subscription: Pick<Subscription, 'resume'>;
  readonly partitions: MemberPartitions;
  readonly delivery: MemberDelivery;
  readonly member: () => MemberCalls;
  readonly isActive: () => boolean;
}

const hurriedMs = { min: 10, max: 250 };
/** The interval grows for a member that does not commit. */
const relaxedMs = { min: 1_000, max: 30_000 };

export class CommitWatch {
  readonly #options: CommitWatchOptions;
  #hurriedMs = hurriedMs.min;
  #wake: (() => void) | undefined;

  constructor(options: CommitWatchOptions) {
    this.#options = options;
    options.delivery.onBlocked = () => this.hurry();
  }

  /** Call this when something has begun to wait for a commit. */
  hurry(): void {
    this.#wake?.();
  }

  /** It rejects only if there is a bug. */
  async run(signal: AbortSignal): Promise<void> {
    const { upstreams, isActive } = this.#options;
    const listen = (wake: () => void): (() => void) => {
      this.#wake = wake;
      return () => {
        this.#wake = undefined;
      };
    };
    while (isActive()) {
      if (!this.#isHurried) await upstreams.pause(this.#relaxedMs, signal, listen);
      if (this.#isHurried) await upstreams.pause(this.#hurriedMs, signal);
      if (isActive()) await this.ask();
    }
  }

  get #isHurried(): boolean {
    const { delivery, partitions } = this.#options;
    return delivery.isBlocked || partitions.isRevoking;
  }

  get #relaxedMs(): number {
    const { upstreams, partitions } = this.#options;
    const waitedMs = partitions.uncommitted.length === 0 ? 0 : runningMs(upstreams.clock) - partitions.waitingSinceMs;
    return Math.min(relaxedMs.max, Math.max(relaxedMs.min, waitedMs / 2));
  }

  /** Looks up the commits now. Returns false if the coordinator did not respond. */
  async ask(): Promise<boolean> {
    const { upstreams, subscription, partitions, delivery, member } = this.#options;
    const targets = partitions.uncommitted;
    let hasResponse = true;
    try {
      const results = await fetchCommitted(member(), targets, { requireStable: false });
      const offsets = targets.map((target, index) => ({ ...target, offset: Number(results[index]?.offset ?? 0n) }));
      partitions.noteCommitted(offsets, runningMs(upstreams.clock));
    } catch (error) {
      // The heartbeats go to the same coordinator, and end the stream if the failure is permanent.
      if (!isDomainError(error)) throw error;
      hasResponse = false;
    }
    // A member that has run out of records must get the next ones quickly.
    const isStarved = targets.length > 0 && partitions.uncommitted.length === 0;
    this.#hurriedMs = isStarved ? hurriedMs.min : Math.min(hurriedMs.max, 2 * this.#hurriedMs);
    if (delivery.isBlocked) subscription.resume();
    return hasResponse;
  }
}
