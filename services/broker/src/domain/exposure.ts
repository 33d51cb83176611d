/**
 * Tracks how much of a log may have been sent to followers before it was durable locally. If such records are rolled
 * back, another replica may have them or may have followed a leader that had them, so this replica must not keep
 * leading in the same epoch.
 */
import type { LeaderState } from './leader.ts';

export class Exposure {
  #end = 0;
  /** 0: none. */
  #spoiltEpoch = 0;

  /** Followers are about to be sent what lies before `end`, durable or not. */
  onSent(end: number): void {
    if (end > this.#end) this.#end = end;
  }

  /** What lies behind `durableEnd` is gone from the log. Answers the end of what others may have all the same. */
  onRolledBack(durableEnd: number, leader: LeaderState | undefined): number {
    const end = this.#end;
    this.#end = Math.min(end, durableEnd);
    if (leader === undefined) return end;
    const mayBeElsewhere = end > durableEnd || leader.isr.maximal.length > 1;
    // What an earlier leader had sent is gone, too: this epoch began behind it, where followers may be.
    if (mayBeElsewhere || durableEnd < leader.epochStartOffset) this.#spoiltEpoch = leader.leaderEpoch;
    return end;
  }

  /** Another leader epoch has begun. */
  onEpoch(leaderEpoch: number): void {
    if (this.#spoiltEpoch !== leaderEpoch) this.#spoiltEpoch = 0;
  }

  /** Whether records were rolled back in this epoch that others may have. */
  isSpoilt(leaderEpoch: number): boolean {
    return leaderEpoch !== 0 && this.#spoiltEpoch === leaderEpoch;
  }
}
