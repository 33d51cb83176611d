/**
 * Tracks how much of a log may have been sent to followers before it was durable locally. If such records are rolled
 * back, another replica may have them or may have followed a leader that had them, so this replica must not keep
 * leading in the same epoch.
 */
import type { LeaderState } from './leader.ts';

export class Exposure {
  #end = 0;
  /** The leader epoch in which exposed records were rolled back, or 0 if there is none. */
  #spoiltEpoch = 0;

  /** Records that everything before `end`, durable or not, is about to be sent to followers. */
  onSent(end: number): void {
    if (end > this.#end) this.#end = end;
  }

  /** Records that everything past `durableEnd` was rolled back. Returns the end of what followers may still have. */
  onRolledBack(durableEnd: number, leader: LeaderState | undefined): number {
    const end = this.#end;
    this.#end = Math.min(end, durableEnd);
    if (leader === undefined) return end;
    const mayBeElsewhere = end > durableEnd || leader.isr.maximal.length > 1;
    // If the rollback went below the start of this epoch, records from an earlier leader are gone too, and followers
    // may have them.
    if (mayBeElsewhere || durableEnd < leader.epochStartOffset) this.#spoiltEpoch = leader.leaderEpoch;
    return end;
  }

  onEpoch(leaderEpoch: number): void {
    if (this.#spoiltEpoch !== leaderEpoch) this.#spoiltEpoch = 0;
  }

  /** Whether records that other replicas may have were rolled back in this epoch. */
  isSpoilt(leaderEpoch: number): boolean {
    return leaderEpoch !== 0 && this.#spoiltEpoch === leaderEpoch;
  }
}
