/**
 * Checks whether ratios to the baseline have dropped below the committed ones. Each figure's best round counts: other
 * load on a shared machine can only slow a round, so one good round suffices, and a real regression shows in all.
 */
import type { Spread } from './summary.ts';

/** Ratios to the baseline, by phase and case. */
export type Ratios = Readonly<Record<string, Spread>>;

export interface Baseline {
  readonly at: string;
  readonly machine: string;
  readonly node: string;
  /** Median ratios to the baseline, by phase and case. */
  readonly ratios: Readonly<Record<string, number>>;
}

export interface Verdict {
  readonly name: string;
  /** The committed ratio. */
  readonly usual: number;
  /** Undefined if nothing was measured, which counts as a failure. */
  readonly found: Spread | undefined;
  readonly isGood: boolean;
}

/** A larger drop is not noise. */
export const fallMax = 0.25;

/** One verdict per committed ratio. */
export function judge(baseline: Baseline, ratios: Ratios): readonly Verdict[] {
  return Object.entries(baseline.ratios).map(([name, usual]) => {
    const found = ratios[name];
    return { name, usual, found, isGood: found !== undefined && found.max >= usual * (1 - fallMax) };
  });
}

/** For each figure, keeps the verdict of the measurement with the better round. */
export function betterOf(first: readonly Verdict[], second: readonly Verdict[]): readonly Verdict[] {
  return first.map((verdict, position) => {
    const other = second[position];
    if (other?.found === undefined) return verdict;
    return verdict.found !== undefined && verdict.found.max >= other.found.max ? verdict : other;
  });
}
