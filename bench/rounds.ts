/**
 * Decides how many rounds a load gets, and in which order its systems run. Every round measures every system once, so
 * its figures form pairs that the machine's drift has affected alike.
 *
 * Whether to stop must never depend on who is ahead, but only on the width of the intervals and on the time.
 */
import type { Round } from './apps/app-case.ts';
import { type Row, ratiosIn, samplesOf } from './results.ts';
import { estimateOf } from './statistics.ts';

export interface RoundLimits {
  /** The least number of rounds. */
  readonly runs: number;
  /** How long a load may continue while its intervals are too wide. With 0, it gets exactly `runs` rounds. */
  readonly secondsMax: number;
}

/** Both ends of an interval must be within this fraction of the median. */
const precision = 0.15;
/** Fewer rounds too often agree by chance, and stopping then would make the intervals miss in over 5% of runs. */
const roundsToStopEarly = 10;

/** Returns the rows of each round. */
export async function repeat<Kind extends Row>(
  measure: Round<Kind>,
  { runs, secondsMax }: RoundLimits,
  nowMs: () => number = () => performance.now(),
): Promise<(readonly Kind[])[]> {
  const rounds: (readonly Kind[])[] = [];
  const endMs = nowMs() + 1_000 * secondsMax;
  const isEnough = (): boolean => {
    if (rounds.length < runs) return false;
    if (secondsMax === 0) return true;
    // Each order must have run equally often.
    if (rounds.length % 2 === 1) return false;
    return nowMs() >= endMs || (rounds.length >= roundsToStopEarly && arePrecise(rounds));
  };
  while (!isEnough()) rounds.push(await measure(rounds.length));
  return rounds;
}

function arePrecise(rounds: readonly (readonly Row[])[]): boolean {
  const deciding = samplesOf({ rounds }).filter(([first]) => !first.isSecondary);
  return deciding.flatMap(ratiosIn).every((ratios) => {
    const { median, low, high } = estimateOf(ratios);
    return low >= median * (1 - precision) && high <= median * (1 + precision);
  });
}

/** Reverses the order in every other round, so that each system runs before each other one in half of the rounds. */
export function inOrderOf<Item>(round: number, systems: readonly Item[]): readonly Item[] {
  return round % 2 === 0 ? systems : systems.toReversed();
}

/** Measures the systems one after another, in the round's order. The results have the order of `systems`. */
export async function measureInTurn<System, Result>(
  round: number,
  systems: readonly System[],
  measure: (system: System) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (const system of inOrderOf(round, systems)) results.push(await measure(system));
  return [...inOrderOf(round, results)];
}

/** Like `measureInTurn`, for two sides. */
export async function measurePair<Result>(
  round: number,
  value: () => Promise<Result>,
  baseline: () => Promise<Result>,
): Promise<[value: Result, baseline: Result]> {
  return (await measureInTurn(round, [value, baseline], (measure) => measure())) as [Result, Result];
}

/** Joins the rounds of several loads. A load that ended sooner has no rows in the later rounds. */
export function joinRounds(loads: readonly (readonly (readonly Row[])[])[]): Row[][] {
  const length = Math.max(...loads.map((rounds) => rounds.length));
  return Array.from({ length }, (_, round) => loads.flatMap((rounds) => rounds[round] ?? []));
}
