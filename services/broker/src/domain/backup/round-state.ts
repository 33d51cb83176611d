/**
 * The backup coordinator's state between rounds. It decides when a round runs, whether it uses the store and writes a point,
 * and which failure is the backup's problem. All times are monotonic.
 *
 * A round in which nothing has changed does not use the store. A round that some partition could not complete is published
 * only once that has lasted a while, so that after a failover the newest point is still a complete one.
 */
import { backoffMs, type Random } from '@fleetmq/shared';
import type { Hold } from './holds.ts';
import type { Outcome } from './round.ts';

/** What a round must do even if nothing has changed: check the store, or also write a point. */
export type Demand = 'check' | 'publish';

export interface RoundLimits {
  readonly intervalMs: number;
  readonly retentionMs: number;
}

export interface Round {
  readonly startedAtMs: number;
  readonly demand: Demand | undefined;
}

/** Why a round did not run to its end. */
export interface Interruption extends Hold {
  /** `peer` means that a broker did not respond. */
  readonly cause: 'store' | 'peer' | 'hold';
}

/** What the end of a round has changed. `stopped` is repeated once a minute if the problem's text changes. */
export type Change = 'stopped' | 'held' | 'resumed' | undefined;

/** Uploads that the store refuses become the backup's problem after this many failed rounds. */
const storeFailuresMax = 2;
/** A broker that does not respond is soon fenced, and callers should wait for that. */
const peerFailuresMax = 6;
const incompleteMinMs = 30_000;
const reportIntervalMs = 60_000;
const never = Number.NEGATIVE_INFINITY;

/** An idle cluster writes a point this often, which shows that the store works and lets older points expire. */
export function idlePeriodMs({ intervalMs, retentionMs }: RoundLimits): number {
  return Math.min(60 * intervalMs, retentionMs / 4);
}

export class RoundState {
  /** Why the backup cannot make progress, or undefined. */
  problem: Interruption | undefined;
  problemSinceMs = 0;
  /** This stays set, or deleting the topic that differs would let the older data through. */
  divergence: Hold | undefined;
  /** Whether the cluster's data is accepted whatever the store holds. It lasts until a round is complete. */
  isForced = false;
  readonly #limits: RoundLimits;
  /** The number of consecutive failed rounds. */
  #failures = 0;
  #isBehind = false;
  #termBegunAtMs = 0;
  /** When the store last had the expected point. */
  #checkedAtMs = never;
  #completeAtMs = never;
  #publishedAtMs = never;
  #reportedAtMs = 0;

  constructor(limits: RoundLimits) {
    this.#limits = limits;
  }

  /** Returns the next round's demand, given those of the callers that wait for it. */
  demandOf(waiting: readonly Demand[]): Demand | undefined {
    // Only a write shows that a problem is over.
    return this.problem !== undefined || waiting.includes('publish') ? 'publish' : waiting[0];
  }

  /** Whether the round starts by checking the store. Any other checks it only before it writes. */
  mustCheck({ startedAtMs, demand }: Round, brokerCount: number): boolean {
    // A deposed coordinator's point may still arrive, so a young term checks whenever its age has doubled.
    const isYoung = startedAtMs - this.#checkedAtMs >= this.#checkedAtMs - this.#termBegunAtMs && brokerCount > 1;
    return demand !== undefined || isYoung || this.#isPointDue(startedAtMs);
  }

  /** `hasChanged` is false if the round's point would only repeat the last one. */
  mustPublish(round: Round, outcome: Outcome, hasChanged: boolean, nowMs: number): boolean {
    const isWanted = hasChanged || this.#isPointDue(round.startedAtMs);
    if (outcome === 'complete') return isWanted || round.demand === 'publish';
    return isWanted && nowMs - this.#completeAtMs >= Math.max(3 * this.#limits.intervalMs, incompleteMinMs);
  }

  /** Whether a status would be outdated, because the backup has been idle. */
  isUnchecked(nowMs: number): boolean {
    return this.#failures === 0 && nowMs - this.#checkedAtMs >= 2 * this.#limits.intervalMs;
  }

  /** Returns the time until the round after one that began at `startedAtMs`. */
  delayMs(startedAtMs: number, nowMs: number, random: Random): number {
    const { intervalMs } = this.#limits;
    if (this.#failures > 0) return backoffMs(this.#failures, { baseMs: 200, maxMs: intervalMs }, random);
    return this.#isBehind ? 0 : Math.max(0, startedAtMs + intervalMs - nowMs);
  }

  onTermBegun(continuesCompletePoint: boolean, nowMs: number): void {
    [this.#termBegunAtMs, this.#checkedAtMs] = [nowMs, nowMs];
    this.#completeAtMs = continuesCompletePoint ? nowMs : never;
  }

  onChecked(nowMs: number): void {
    this.#checkedAtMs = nowMs;
  }

  onPublished({ startedAtMs }: Round): void {
    this.#publishedAtMs = startedAtMs;
  }

  onComplete({ startedAtMs }: Round): void {
    [this.#completeAtMs, this.isForced] = [startedAtMs, false];
  }

  /** `storeFailure` is why the store refused an upload. */
  onEnded(outcome: Outcome, storeFailure: string | undefined, nowMs: number): Change {
    const isLasting = storeFailure !== undefined && this.#failures >= storeFailuresMax;
    this.#count(outcome);
    return this.#report(isLasting ? { cause: 'store', message: storeFailure } : undefined, nowMs);
  }

  onInterrupted(interruption: Interruption, nowMs: number): Change {
    const isTolerated = interruption.cause === 'peer' && this.#failures < peerFailuresMax;
    this.#count('failed');
    return isTolerated ? undefined : this.#report(interruption, nowMs);
  }

  /** Call this when another broker coordinates. */
  onResigned(): void {
    this.problem = undefined;
    this.#count('complete');
  }

  #count(outcome: Outcome): void {
    this.#failures = outcome === 'failed' ? this.#failures + 1 : 0;
    this.#isBehind = outcome === 'behind';
  }

  #report(problem: Interruption | undefined, nowMs: number): Change {
    const last = this.problem;
    this.problem = problem;
    if (problem === undefined) return last && 'resumed';
    if (last === undefined) this.problemSinceMs = nowMs;
    const isHeld = problem.cause === 'hold';
    const isNew = last === undefined || isHeld !== (last.cause === 'hold');
    // The text of a lasting problem changes with the object that it names.
    if (!isNew && (problem.message === last.message || nowMs - this.#reportedAtMs < reportIntervalMs)) return undefined;
    this.#reportedAtMs = nowMs;
    return isNew && isHeld ? 'held' : 'stopped';
  }

  #isPointDue(nowMs: number): boolean {
    return nowMs - this.#publishedAtMs >= idlePeriodMs(this.#limits);
  }
}
