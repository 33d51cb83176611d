/** Summarizes runs as per-round ratios. */
import type { CaseResult } from './matrix.ts';
import { median } from './statistics.ts';

/** Statistics across all rounds. */
export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

function spreadOf(values: readonly number[]): Spread {
  return { median: median(values), min: Math.min(...values), max: Math.max(...values) };
}

/** Divides the runs round by round. Returns undefined if no round has both. */
export function ratioOf(ours: readonly number[] = [], theirs: readonly number[] = []): Spread | undefined {
  const rounds = Math.min(ours.length, theirs.length);
  if (rounds === 0) return undefined;
  return spreadOf(ours.slice(0, rounds).map((value, round) => value / (theirs[round] as number)));
}

/** Returns the ratios to the baselines, by phase and case. */
export function ratiosOf(results: readonly CaseResult[]): Record<string, Spread> {
  const ratios: Record<string, Spread> = {};
  for (const { bench, runs } of results) {
    const baseline = results.find((other) => other.bench.name === bench.baseline);
    for (const phase of ['produce', 'consume'] as const) {
      const ratio = ratioOf(
        runs.map((run) => run[phase]),
        baseline?.runs.map((run) => run[phase]),
      );
      if (ratio !== undefined) ratios[`${phase} ${bench.name}`] = ratio;
    }
  }
  return ratios;
}
