/**
 * The backup coordinator's state machine. `step` takes the result of the last action and returns the next action, which
 * `shell/backup/rounds/rounds.ts` performs. The transcripts in `testdata/` show whole rounds. All times are monotonic.
 *
 *     started -> read-watermarks -> upload -> write-point -> end
 *
 * Two more actions are inserted where they are needed. A term is one coordinator's time in office. `check-store`
 * confirms that no other coordinator has written a restore point. If one has, or if this broker has no term yet,
 * `begin-term` continues from the store's newest point, and the round starts again at `read-watermarks`. A round in
 * which nothing has changed skips `write-point`, and usually does not use the store at all.
 *
 * Invariants: only one action is in progress at a time, and a round uploads new records or writes a point only after it
 * has checked the store or begun a term.
 */
import { assert, backoffMs, type Random, unreachable } from '@fleetmq/shared';
import type { Outcome } from './round.ts';
import { type Change, type Interruption, RoundFailures } from './round-failures.ts';

/** What a caller requires of a round even if nothing has changed: `check` the store, or also `publish` a point. */
export type Demand = 'check' | 'publish';

export interface RoundLimits {
  readonly intervalMs: number;
  readonly retentionMs: number;
}

/** What a round is going to upload. The shell extends this type, and the machine passes the value on to `upload`. */
export interface RoundPlan {
  /** Whether any partition has records that are not in the store yet. */
  readonly hasBacklog: boolean;
}

/** The restore point that a round could write after its uploads. The shell extends this type too. */
export interface DraftPoint {
  readonly outcome: Outcome;
  /** Whether the point differs from the last one. */
  readonly hasChanged: boolean;
  /** The store's error, if it refused one of the uploads. */
  readonly storeFailure?: string | undefined;
}

export type RoundEvent<Plan, Draft> =
  | { readonly kind: 'started'; readonly demands: readonly Demand[]; readonly brokerCount: number }
  | { readonly kind: 'store-checked'; readonly isCurrent: boolean }
  | { readonly kind: 'term-begun'; readonly continuesCompletePoint: boolean }
  | { readonly kind: 'watermarks-read'; readonly plan: Plan }
  | { readonly kind: 'uploaded'; readonly draft: Draft; readonly isCoordinator: boolean }
  | { readonly kind: 'point-written'; readonly draft: Draft }
  | { readonly kind: 'interrupted'; readonly interruption: Interruption };

/**
 * The actions of a round. `isForced` means that an administrator has overridden a hold, so the cluster's data is
 * accepted whatever the store has.
 */
export type RoundAction<Plan, Draft> =
  | { readonly kind: 'check-store' }
  | { readonly kind: 'begin-term'; readonly isForced: boolean }
  | { readonly kind: 'read-watermarks' }
  | { readonly kind: 'upload'; readonly plan: Plan; readonly isForced: boolean; readonly mayUseStore: boolean }
  | { readonly kind: 'write-point'; readonly draft: Draft }
  | { readonly kind: 'end'; readonly outcome: Outcome; readonly change: Change; readonly draft: Draft | undefined };

/** The event that must follow each action, unless the action is interrupted. */
const eventAfter = {
  'check-store': 'store-checked',
  'begin-term': 'term-begun',
  'read-watermarks': 'watermarks-read',
  upload: 'uploaded',
  'write-point': 'point-written',
  end: 'started',
} as const;

/** The minimum time since the last complete round before an incomplete point is written. */
const incompleteMinMs = 30_000;
const never = Number.NEGATIVE_INFINITY;

/**
 * Returns how often an idle cluster writes a point, which is every 10 minutes by default. That point shows that the store
 * still works, and lets older points expire.
 */
export function idlePeriodMs({ intervalMs, retentionMs }: RoundLimits): number {
  return Math.min(60 * intervalMs, retentionMs / 4);
}

export class RoundState<Plan extends RoundPlan = RoundPlan, Draft extends DraftPoint = DraftPoint> {
  readonly #limits: RoundLimits;
  #failures = new RoundFailures();
  #lastAction: RoundAction<Plan, Draft>['kind'] = 'end';
  /** The current round, or between rounds the last one. */
  #round = { startedAtMs: never, mustPublish: false, isChecked: false, isBehind: false };
  /** The action that waits for `check-store` to succeed. */
  #afterCheck: RoundAction<Plan, Draft> = { kind: 'read-watermarks' };
  /** When the current term began, or undefined if the broker has no term. */
  #termBegunAtMs: number | undefined;
  #checkedAtMs = never;
  #completeAtMs = never;
  #publishedAtMs = never;
  /**
   * The hold caused by a log that lacks backed-up records. It is remembered, so that deleting the topic does not end
   * it.
   */
  #divergence: Interruption | undefined;
  #isOverrideRequested = false;
  #isForced = false;

  constructor(limits: RoundLimits) {
    this.#limits = limits;
  }

  get failures(): Readonly<Pick<RoundFailures, 'problem' | 'problemSinceMs'>> {
    return this.#failures;
  }

  step(event: RoundEvent<Plan, Draft>, nowMs: number): RoundAction<Plan, Draft> {
    const isInTurn =
      event.kind === 'interrupted' ? this.#lastAction !== 'end' : event.kind === eventAfter[this.#lastAction];
    assert(isInTurn, `the backup got the event ${event.kind} after the action ${this.#lastAction}`);
    const action = this.#next(event, nowMs);
    const writes = action.kind === 'write-point' || (action.kind === 'upload' && action.plan.hasBacklog);
    assert(!writes || this.#round.isChecked, `the backup must check the store before the action ${action.kind}`);
    this.#lastAction = action.kind;
    return action;
  }

  /**
   * Ends a hold (a refusal to write points). The next round begins a new term, and the cluster's data is accepted
   * unconditionally until a round is complete.
   */
  override(): void {
    this.#isOverrideRequested = true;
  }

  /** Forgets the term and all failures. The coordinator calls this in place of a round while another broker coordinates. */
  resign(nowMs: number): void {
    assert(this.#lastAction === 'end', 'the backup coordinator resigned during a round');
    this.#endTerm(false);
    this.#failures = new RoundFailures();
    this.#round = { startedAtMs: nowMs, mustPublish: false, isChecked: false, isBehind: false };
  }

  /** Returns the time until the next round. A failed round is retried with backoff, and a backlog is continued at once. */
  delayMs(nowMs: number, random: Pick<Random, 'next'>): number {
    const { intervalMs } = this.#limits;
    const { count } = this.#failures;
    if (count > 0) return backoffMs(count, { baseMs: 200, maxMs: intervalMs }, random);
    return this.#round.isBehind ? 0 : Math.max(0, this.#round.startedAtMs + intervalMs - nowMs);
  }

  /** Returns whether the store has gone unchecked for two intervals, so that the status might be hiding an outage. */
  isUnchecked(nowMs: number): boolean {
    return this.#failures.count === 0 && nowMs - this.#checkedAtMs >= 2 * this.#limits.intervalMs;
  }

  #next(event: RoundEvent<Plan, Draft>, nowMs: number): RoundAction<Plan, Draft> {
    switch (event.kind) {
      case 'started':
        return this.#start(event.demands, event.brokerCount, nowMs);
      case 'store-checked':
        if (!event.isCurrent) return this.#beginTerm();
        this.#onChecked(nowMs);
        return this.#afterCheck;
      case 'term-begun':
        this.#termBegunAtMs = nowMs;
        this.#completeAtMs = event.continuesCompletePoint ? nowMs : never;
        this.#onChecked(nowMs);
        return { kind: 'read-watermarks' };
      case 'watermarks-read': {
        const { plan } = event;
        const mayUseStore = plan.hasBacklog || this.#round.isChecked;
        const upload = { kind: 'upload', plan, isForced: this.#isForced, mayUseStore } as const;
        return plan.hasBacklog ? this.#checkBefore(upload) : upload;
      }
      case 'uploaded':
        if (!this.#needsPoint(event.draft, nowMs)) return this.#end(event.draft, nowMs);
        if (!event.isCoordinator) return this.#end({ ...event.draft, outcome: 'failed' }, nowMs);
        return this.#checkBefore({ kind: 'write-point', draft: event.draft });
      case 'point-written':
        this.#publishedAtMs = this.#round.startedAtMs;
        return this.#end(event.draft, nowMs);
      case 'interrupted':
        return this.#interrupt(event.interruption, nowMs);
      default:
        return unreachable(event);
    }
  }

  #start(demands: readonly Demand[], brokerCount: number, nowMs: number): RoundAction<Plan, Draft> {
    // While there is a problem, every round writes a point, because only a successful write shows that it is over.
    const mustPublish = demands.includes('publish') || this.#failures.problem !== undefined;
    this.#round = { startedAtMs: nowMs, mustPublish, isChecked: false, isBehind: false };
    if (this.#isOverrideRequested) this.#endTerm(true);
    if (this.#divergence !== undefined) return this.#interrupt(this.#divergence, nowMs);
    if (this.#termBegunAtMs === undefined) return this.#beginTerm();
    // The previous coordinator's last point may still reach the store. Even an idle term therefore checks the store
    // whenever its age has doubled: for example after 10, 20, 40 and 80 seconds.
    const hasAgeDoubled = brokerCount > 1 && nowMs - this.#checkedAtMs >= this.#checkedAtMs - this.#termBegunAtMs;
    const mustCheck = mustPublish || demands.includes('check') || hasAgeDoubled || this.#isIdlePointDue();
    return mustCheck ? this.#checkBefore({ kind: 'read-watermarks' }) : { kind: 'read-watermarks' };
  }

  /** Returns the action itself if this round has already checked the store, and otherwise postpones it. */
  #checkBefore(action: RoundAction<Plan, Draft>): RoundAction<Plan, Draft> {
    if (this.#round.isChecked) return action;
    this.#afterCheck = action;
    return { kind: 'check-store' };
  }

  #onChecked(nowMs: number): void {
    this.#round.isChecked = true;
    this.#checkedAtMs = nowMs;
  }

  #beginTerm(): RoundAction<Plan, Draft> {
    this.#termBegunAtMs = undefined;
    return { kind: 'begin-term', isForced: this.#isForced };
  }

  #endTerm(isForced: boolean): void {
    this.#termBegunAtMs = undefined;
    this.#divergence = undefined;
    this.#isOverrideRequested = false;
    this.#isForced = isForced;
  }

  #needsPoint({ outcome, hasChanged }: Draft, nowMs: number): boolean {
    const isWanted = hasChanged || this.#isIdlePointDue();
    if (outcome === 'complete') return isWanted || this.#round.mustPublish;
    // An incomplete point waits until no round has been complete for a while, unless the term began without a complete
    // point. For example, if a partition has no leader for five seconds during a failover, the newest point remains the
    // last complete one.
    return isWanted && nowMs - this.#completeAtMs >= Math.max(3 * this.#limits.intervalMs, incompleteMinMs);
  }

  #isIdlePointDue(): boolean {
    return this.#round.startedAtMs - this.#publishedAtMs >= idlePeriodMs(this.#limits);
  }

  #end(draft: Draft, nowMs: number): RoundAction<Plan, Draft> {
    const { outcome, storeFailure } = draft;
    if (outcome === 'complete') {
      this.#completeAtMs = this.#round.startedAtMs;
      this.#isForced = false;
    }
    this.#round.isBehind = outcome === 'behind';
    return { kind: 'end', outcome, draft, change: this.#failures.onEnded(outcome, storeFailure, nowMs) };
  }

  #interrupt(interruption: Interruption, nowMs: number): RoundAction<Plan, Draft> {
    if (interruption.isDivergence) this.#divergence = interruption;
    const change = this.#failures.onInterrupted(interruption, nowMs);
    return { kind: 'end', outcome: 'failed', draft: undefined, change };
  }
}
