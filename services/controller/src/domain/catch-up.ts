/**
 * Decides whether a learner has caught up enough to vote. Its replication is divided into rounds, and a round ends when
 * the learner has everything that the log held when the round began. If a round is shorter than an election timeout, a
 * commit that waits for this member also waits less than that, so the quorum can safely depend on it.
 *
 * Source: Ongaro, dissertation (2014), section 4.2.1.
 */
export interface CatchUpRound {
  /** The log's last index when the round began. */
  readonly target: number;
  readonly startedAtMs: number;
}

export interface LearnerState {
  readonly matchIndex: number;
  readonly isActive: boolean;
  readonly lastIndex: number;
  readonly nowMs: number;
}

export type CatchUpVerdict = { readonly kind: 'ready' } | { readonly kind: 'wait'; readonly round: CatchUpRound };

/** Call this repeatedly, each time with the round that the previous call returned. */
export function judgeLearner(
  round: CatchUpRound | undefined,
  { matchIndex, isActive, lastIndex, nowMs }: LearnerState,
  roundMaxMs: number,
): CatchUpVerdict {
  const next: CatchUpRound = { target: lastIndex, startedAtMs: nowMs };
  if (round === undefined) return { kind: 'wait', round: next };
  if (matchIndex < round.target) return { kind: 'wait', round };
  const isShort = nowMs - round.startedAtMs <= roundMaxMs;
  return isShort && isActive ? { kind: 'ready' } : { kind: 'wait', round: next };
}
