/**
 * Counts the backup's failed rounds, and decides when to show a failure in the status and when to log it. Failures that
 * usually end without help are tolerated for a few rounds, so a failover raises no alarm.
 */
import type { Hold } from './holds.ts';
import type { Outcome } from './round.ts';

/** Describes why a round did not run to its end. */
export interface Interruption extends Hold {
  /** The store failed, a broker (`peer`) did not respond, or the cluster must not continue this backup (`hold`). */
  readonly cause: 'store' | 'peer' | 'hold';
}

/** The change of state that the coordinator logs after a round, or undefined if there is nothing new. */
export type Change = 'stopped' | 'held' | 'resumed' | undefined;

/** The number of failed rounds to tolerate when the store refuses a leader's uploads. The next failure is reported. */
const storeFailuresMax = 2;
/**
 * The number of failed rounds to tolerate when a broker does not respond. It is higher, because the controllers will
 * soon fence that broker (take it out of service), which ends the failures.
 */
const peerFailuresMax = 6;
const reportIntervalMs = 60_000;

export class RoundFailures {
  /** The number of consecutive rounds that have failed. */
  count = 0;
  /** The reason why the backup cannot make progress, or undefined if it can. */
  problem: Interruption | undefined;
  /** The monotonic time at which the backup stopped making progress. */
  problemSinceMs = 0;
  #reportedAtMs = 0;

  /** Records a round that ran to its end. `storeFailure` is the store's error, if it refused one of the uploads. */
  onEnded(outcome: Outcome, storeFailure: string | undefined, nowMs: number): Change {
    const isLasting = storeFailure !== undefined && this.count >= storeFailuresMax;
    this.count = outcome === 'failed' ? this.count + 1 : 0;
    return this.#report(isLasting ? { cause: 'store', message: storeFailure } : undefined, nowMs);
  }

  onInterrupted(interruption: Interruption, nowMs: number): Change {
    const isTolerated = interruption.cause === 'peer' && this.count < peerFailuresMax;
    this.count++;
    return isTolerated ? undefined : this.#report(interruption, nowMs);
  }

  #report(problem: Interruption | undefined, nowMs: number): Change {
    const last = this.problem;
    this.problem = problem;
    if (problem === undefined) return last && 'resumed';
    if (last === undefined) this.problemSinceMs = nowMs;
    const isHeld = problem.cause === 'hold';
    const isNew = last === undefined || isHeld !== (last.cause === 'hold');
    // During one outage, each round's error may name a different object. Such a change is logged only once a minute.
    if (!isNew && (problem.message === last.message || nowMs - this.#reportedAtMs < reportIntervalMs)) return undefined;
    this.#reportedAtMs = nowMs;
    return isNew && isHeld ? 'held' : 'stopped';
  }
}
